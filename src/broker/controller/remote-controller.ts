// Forwards requests to the active controller on another node, like Apache Kafka's
// NodeToControllerChannelManager. It follows leader changes and retries until the request times
// out. As in Apache Kafka, a request is resent even if the previous controller may already have
// executed it.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { Envelope } from '../../../protocol/api/58-envelope.ts'
import { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'
import { Unencodable } from '../../../protocol/wire/writer.ts'
import type { Link, LinkCall } from '../../net/link.ts'
import type { ServedApi } from './call.ts'
import { LEADER_CALLS, type LeaderKind, type ResponseTo, type RequestTo } from './calls.ts'
import { isNotLeader } from './describe-quorum.ts'
import {
  type Client,
  encodeEnvelopeRequest,
  type ForwardedRequest,
  decodeEnvelopeResponse,
} from './envelope.ts'

export interface RemoteControllerOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** Returns the node ID of the active controller, or -1 if it is unknown. */
  leaderId(): number
  /** Opens a new connection to the controller on that node. */
  connect(controllerId: number, lost?: () => void): Link
  /**
   * Called when the controller has changed or the heartbeat connection was lost, so that a
   * heartbeat is needed immediately.
   */
  heartbeatsLost(): void
  readonly retryBackoffMs: number
  /** The timeout for requests that have no timeout field. */
  readonly timeoutMs: number
  readonly maxOpenRequests: number
}

/**
 * Describes where a request came from. A client's request is forwarded in its own `version`,
 * because later versions lack some fields. If `client` is set, the request is sent in an Envelope.
 * The timeout counts from `requestedAt`, a monotonic time.
 */
interface Origin {
  readonly version?: number | undefined
  readonly client?: Client | undefined
  readonly requestedAt?: number
}

type ControllerCallback<Response> = (response: Response | { readonly rejected: number }) => void

export class RemoteController {
  readonly #options: RemoteControllerOptions
  /**
   * The connections by purpose and node. Each purpose has its own, because responses on a
   * connection arrive in order.
   */
  readonly #links = new Map<string, Link>()
  /** The active controller at the last leader change, or -1 before the first. */
  #leaderId = -1
  /** The callbacks of the requests that have no response yet. */
  readonly #pending = new Set<ControllerCallback<never>>()
  #isClosed = false

  constructor(options: RemoteControllerOptions) {
    this.#options = options
  }

  /**
   * Sends a request and calls `respond` exactly once. The error is REQUEST_TIMED_OUT if too many
   * requests are pending, or NOT_CONTROLLER if no controller responded in time. For a client's
   * request, it can also be UNSUPPORTED_VERSION if the controller is too old for the request, or
   * UNKNOWN_SERVER_ERROR if the controller does not accept forwarded requests from this node.
   */
  call<Kind extends LeaderKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    respond: ControllerCallback<ResponseTo<Kind>>,
    { version, client, requestedAt }: Origin = {},
  ): void {
    const { clock, maxOpenRequests } = this.#options
    if (this.#isClosed) return respond({ rejected: errors.NOT_CONTROLLER })
    if (this.#pending.size >= maxOpenRequests)
      return respond({ rejected: errors.REQUEST_TIMED_OUT })
    const requested = 'timeoutMs' in request ? request.timeoutMs : this.#options.timeoutMs
    const done: ControllerCallback<ResponseTo<Kind>> = (response) => {
      if (this.#pending.delete(done)) respond(response)
    }
    this.#pending.add(done)
    const until = (requestedAt ?? clock.monotonic()) + requested
    this.#attempt({ kind, request, version, client, until }, done)
  }

  /**
   * Sends a heartbeat without retries, on a dedicated connection so that other requests cannot
   * delay it.
   */
  heartbeat(
    request: RequestTo<'brokerHeartbeat'>,
    respond: ControllerCallback<ResponseTo<'brokerHeartbeat'>>,
    timeoutMs?: number,
  ) {
    const leaderId = this.#options.leaderId()
    if (leaderId < 0) {
      this.#options.clock.endOfTurn(() => respond({ rejected: errors.NOT_CONTROLLER }))
      return
    }
    const link = this.#linkTo(leaderId, 'heartbeats')
    // Controllers before Apache Kafka 4.3 do not support cordoned directories, and their request
    // versions lack the field.
    const draft = (version: number): typeof request =>
      version < 2 ? { ...request, cordonedLogDirs: null } : request
    link.call({ api: BrokerHeartbeat, draft, timeoutMs, isKept: true }, (result) => {
      if ('response' in result) respond(result.response)
      else respond({ rejected: errors.NOT_CONTROLLER })
    })
  }

  /**
   * Closes the connections to the previous controller, which may be hanging, so that pending
   * requests are retried on the new one. Also triggers a heartbeat, because the new controller
   * needs an open heartbeat connection to detect that this process has exited.
   */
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

  /** Fails the pending and all later requests with NOT_CONTROLLER. Heartbeats are still sent. */
  failRequests(): void {
    this.#isClosed = true
    for (const done of this.#pending) done({ rejected: errors.NOT_CONTROLLER })
  }

  /** Fails all requests, and closes all connections. */
  close(): void {
    this.failRequests()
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
    query: {
      readonly kind: Kind
      readonly request: RequestTo<Kind>
      readonly version: number | undefined
      readonly client: Client | undefined
      readonly until: number
    },
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void {
    const { clock, deadlines, retryBackoffMs } = this.#options
    const again = (): void => {
      const at = clock.monotonic() + retryBackoffMs
      if (this.#isClosed || at >= query.until) respond({ rejected: errors.NOT_CONTROLLER })
      else deadlines.set(at, () => this.#attempt(query, respond))
    }
    const leaderId = this.#options.leaderId()
    if (leaderId < 0 || this.#isClosed) return again()
    const link = this.#linkTo(leaderId, 'requests')
    const timeoutMs = Math.max(1, query.until - clock.monotonic())
    const onResponse = (response: ResponseTo<Kind> | undefined): void => {
      if (response === undefined || isFromFormerLeader(response)) again()
      else respond(response)
    }
    const { client, request, version } = query
    const { api }: ServedApi = LEADER_CALLS[query.kind]
    if (client !== undefined) {
      const enclosed = { api, version: version ?? api.versions.max, request }
      const call: LinkCall<
        (typeof Envelope)['request']['fields'],
        (typeof Envelope)['response']['fields']
      > = {
        api: Envelope,
        draft(_, theirs) {
          // Apache Kafka's brokers offer clients only the versions that the controller supports.
          // Samsa downgrades the request here instead, which also works for clients that connected
          // under a previous controller.
          enclosed.version = Math.min(enclosed.version, theirs.get(api.key)?.max ?? Infinity)
          return encodeEnvelopeRequest(enclosed, client)
        },
        timeoutMs,
        isKept: true,
        expectsOlder: true,
      }
      link.call(call, (result) => {
        if (result instanceof Unencodable) return respond({ rejected: errors.UNSUPPORTED_VERSION })
        if (!('response' in result)) return again()
        const { errorCode, responseData } = result.response
        if (errorCode === errors.NOT_CONTROLLER) return again()
        const response =
          responseData === null ? undefined : tryDecodeEnvelope(enclosed, responseData)
        if (response === undefined) respond({ rejected: errors.UNKNOWN_SERVER_ERROR })
        else onResponse(response as ResponseTo<Kind>)
      })
      return
    }
    // A decoded request is also valid input for the writer of the same message.
    const draft = () => request as never
    link.call({ api, draft, newest: version, timeoutMs, isKept: true }, (result) => {
      onResponse('response' in result ? (result.response as ResponseTo<Kind>) : undefined)
    })
  }
}

function tryDecodeEnvelope(
  enclosed: Omit<ForwardedRequest, 'request'>,
  bytes: Uint8Array,
): unknown {
  try {
    return decodeEnvelopeResponse(enclosed, bytes)
  } catch (error) {
    if (error instanceof MalformedFrame) return undefined
    throw error
  }
}

type Purpose = 'requests' | 'heartbeats'

function keyOf(controllerId: number, purpose: Purpose): string {
  return `${purpose} ${controllerId}`
}

/** Whether the response says that its sender is no longer the quorum leader. */
function isFromFormerLeader(response: object): boolean {
  if ('nodes' in response) return isNotLeader(response as ResponseTo<'describeQuorum'>)
  if (!('errorCode' in response)) return false
  const { NOT_CONTROLLER, NOT_LEADER_OR_FOLLOWER } = errors
  return response.errorCode === NOT_CONTROLLER || response.errorCode === NOT_LEADER_OR_FOLLOWER
}
