// The active controller where that is another node: passes requests on to it over a connection,
// finds it again after an election, and tries again while there is time. What a request means is
// unknown here; a request that the old controller may have carried out is sent once more, as Apache
// Kafka's brokers do.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { Envelope } from '../../../protocol/api/58-envelope.ts'
import { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'
import { Unencodable } from '../../../protocol/wire/writer.ts'
import type { Link, LinkCall } from '../../net/link.ts'
import type { Served } from './call.ts'
import { LEADER_CALLS, type LeaderKind, type ReplyTo, type RequestTo } from './calls.ts'
import { isNotLeader } from './describe-quorum.ts'
import { type Client, enclose, type Enclosed, openReply } from './envelope.ts'

export interface RemoteControllerOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** Node id of the active controller as far as this node knows, -1 while it does not. */
  leaderId(): number
  /** A new connection to the controller of that node. */
  connect(controllerId: number, lost?: () => void): Link
  /** The controller may not know that this process lives: there is a new one, or the connection for
   * heartbeats is gone. */
  heartbeatsLost(): void
  readonly retryBackoffMs: number
  /** For requests that do not say how long they may take. */
  readonly timeoutMs: number
  readonly maxOpenRequests: number
}

/** A client's request goes on in its own `version`, because later ones lack some of the fields;
 * with `client` in an Envelope. The time that it has counts from `askedAt` (monotonic). */
interface Origin {
  readonly version?: number | undefined
  readonly client?: Client | undefined
  readonly askedAt?: number
}

type Answer<Reply> = (reply: Reply | { readonly refused: number }) => void

export class RemoteController {
  readonly #options: RemoteControllerOptions
  /** By purpose and node: on one connection requests are answered in order. */
  readonly #links = new Map<string, Link>()
  /** The active controller when it last changed; -1 before the first. */
  #leaderId = -1
  #open = 0
  #isClosed = false

  constructor(options: RemoteControllerOptions) {
    this.#options = options
  }

  /** `answer` is called once: with the reply, NOT_CONTROLLER when none was found in time,
   * UNSUPPORTED_VERSION where the request needs a later release than the controller's, or
   * UNKNOWN_SERVER_ERROR where a controller takes no requests of clients from this node. */
  call<Kind extends LeaderKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    answer: Answer<ReplyTo<Kind>>,
    { version, client, askedAt }: Origin = {},
  ): void {
    const { clock, maxOpenRequests } = this.#options
    if (this.#open >= maxOpenRequests) return answer({ refused: errors.REQUEST_TIMED_OUT })
    this.#open++
    const asked = 'timeoutMs' in request ? request.timeoutMs : this.#options.timeoutMs
    const done: Answer<ReplyTo<Kind>> = (reply) => {
      this.#open--
      answer(reply)
    }
    const until = (askedAt ?? clock.monotonic()) + asked
    this.#attempt({ kind, request, version, client, until }, done)
  }

  /** One attempt, over the connection that nothing else holds up. */
  heartbeat(request: RequestTo<'brokerHeartbeat'>, answer: Answer<ReplyTo<'brokerHeartbeat'>>) {
    const leaderId = this.#options.leaderId()
    if (leaderId < 0) {
      this.#options.clock.endOfTurn(() => answer({ refused: errors.NOT_CONTROLLER }))
      return
    }
    const link = this.#linkTo(leaderId, 'heartbeats')
    // A controller older than Apache Kafka 4.3 knows no cordons, and its version has no such field.
    const draft = (version: number): typeof request =>
      version < 2 ? { ...request, cordonedLogDirs: null } : request
    link.call({ api: BrokerHeartbeat, draft, isKept: true }, (result) => {
      if ('reply' in result) answer(result.reply)
      else answer({ refused: errors.NOT_CONTROLLER })
    })
  }

  /** The former controller may stand still with its connections open: what waits for its answers
   * goes to the new one. That notices the end of this process by its connection, so it gets one
   * now. */
  leaderChanged(): void {
    const leaderId = this.#options.leaderId()
    if (leaderId < 0 || leaderId === this.#leaderId || this.#isClosed) return
    this.#leaderId = leaderId
    for (const [key, link] of this.#links) {
      if (key !== keyOf(leaderId, 'requests') && key !== keyOf(leaderId, 'heartbeats')) {
        link.close(false)
      }
    }
    this.#options.heartbeatsLost()
  }

  /** Nothing is tried again from now on. */
  close(): void {
    this.#isClosed = true
    for (const link of this.#links.values()) link.close()
  }

  #linkTo(controllerId: number, purpose: Purpose): Link {
    const key = keyOf(controllerId, purpose)
    const lost = (): void => {
      if (!this.#isClosed) this.#options.heartbeatsLost()
    }
    const link =
      this.#links.get(key) ??
      this.#options.connect(controllerId, purpose === 'heartbeats' ? lost : undefined)
    this.#links.set(key, link)
    return link
  }

  #attempt<Kind extends LeaderKind>(
    ask: {
      readonly kind: Kind
      readonly request: RequestTo<Kind>
      readonly version: number | undefined
      readonly client: Client | undefined
      readonly until: number
    },
    answer: Answer<ReplyTo<Kind>>,
  ): void {
    const { clock, deadlines, retryBackoffMs } = this.#options
    const again = (): void => {
      const at = clock.monotonic() + retryBackoffMs
      if (this.#isClosed || at >= ask.until) answer({ refused: errors.NOT_CONTROLLER })
      else deadlines.set(at, () => this.#attempt(ask, answer))
    }
    const leaderId = this.#options.leaderId()
    if (leaderId < 0 || this.#isClosed) return again()
    const link = this.#linkTo(leaderId, 'requests')
    const timeoutMs = Math.max(1, ask.until - clock.monotonic())
    const replied = (reply: ReplyTo<Kind> | undefined): void => {
      if (reply === undefined || isFromOther(reply)) again()
      else answer(reply)
    }
    const { client, request, version } = ask
    const { api }: Served = LEADER_CALLS[ask.kind]
    if (client !== undefined) {
      const enclosed = { api, version: version ?? api.versions.max, request }
      const call: LinkCall<
        (typeof Envelope)['request']['fields'],
        (typeof Envelope)['response']['fields']
      > = {
        api: Envelope,
        draft(_, theirs) {
          // Apache Kafka's brokers offer clients only the controller's versions. We step down here
          // instead, which also serves those who connected under another controller.
          enclosed.version = Math.min(enclosed.version, theirs.get(api.key)?.max ?? Infinity)
          return enclose(enclosed, client)
        },
        timeoutMs,
        isKept: true,
        expectsOlder: true,
      }
      link.call(call, (result) => {
        if (result instanceof Unencodable) return answer({ refused: errors.UNSUPPORTED_VERSION })
        if (!('reply' in result)) return again()
        const { errorCode, responseData } = result.reply
        if (errorCode === errors.NOT_CONTROLLER) return again()
        const reply = responseData === null ? undefined : opened(enclosed, responseData)
        if (reply === undefined) answer({ refused: errors.UNKNOWN_SERVER_ERROR })
        else replied(reply as ReplyTo<Kind>)
      })
      return
    }
    // The decoded request is a draft of the same message.
    const draft = () => request as never
    link.call({ api, draft, newest: version, timeoutMs, isKept: true }, (result) => {
      replied('reply' in result ? (result.reply as ReplyTo<Kind>) : undefined)
    })
  }
}

function opened(enclosed: Omit<Enclosed, 'request'>, bytes: Uint8Array): unknown {
  try {
    return openReply(enclosed, bytes)
  } catch (error) {
    if (error instanceof MalformedFrame) return undefined
    throw error
  }
}

type Purpose = 'requests' | 'heartbeats'

function keyOf(controllerId: number, purpose: Purpose): string {
  return `${purpose} ${controllerId}`
}

/** The node that answered does not lead the quorum any more. */
function isFromOther(reply: object): boolean {
  if ('nodes' in reply) return isNotLeader(reply as ReplyTo<'describeQuorum'>)
  if (!('errorCode' in reply)) return false
  const { NOT_CONTROLLER, NOT_LEADER_OR_FOLLOWER } = errors
  return reply.errorCode === NOT_CONTROLLER || reply.errorCode === NOT_LEADER_OR_FOLLOWER
}
