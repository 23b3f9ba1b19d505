// Elects the leader, the only registry that writes to the schemas topic. Registries join a group
// with Confluent's "sr" protocol, so Samsa and Confluent instances can be mixed. The eligible
// member with the smallest URL leads. Membership is static, so a restarted member does not wait for
// its old session to expire.
import { Backoff } from '../../../base/retry.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { Heartbeat } from '../../../protocol/api/12-heartbeat.ts'
import { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client, type ClientOptions } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { REBALANCE_ERRORS } from '../../client/consumer/group-member.ts'
import { isJsonObject } from '../../net/rest/exchange.ts'
import type { Logger } from '../../../base/logger.ts'
import { coordinatorOf } from '../../client/connection/coordinator.ts'
import { Conditions } from './conditions.ts'
import { messageOf, restError } from './errors.ts'

/** The address at which other registries reach a registry, and whether it may lead. */
export interface Identity {
  readonly scheme: string
  readonly host: string
  readonly port: number
  readonly isEligible: boolean
}

export interface ElectionOptions {
  readonly groupId: string
  readonly identity: Identity
  readonly log: Logger
}

export interface Term {
  readonly leader: Identity
  readonly isOwn: boolean
}

const SESSION_MS = 10_000
const HEARTBEAT_MS = 1000
const REBALANCE_MS = 15_000
const LEAVE_MS = 1000
const DUPLICATE_URLS = 1

export function urlOf({ scheme, host, port }: Omit<Identity, 'isEligible'>): string {
  return `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`
}

export class Election {
  readonly #options: ElectionOptions
  readonly #clientOptions: ClientOptions
  readonly #client: Client
  readonly #conditions: Conditions
  readonly #member: { readonly groupId: string; memberId: string; readonly groupInstanceId: string }
  #state: 'running' | 'fenced' | 'closed' = 'running'
  #coordinator: number | undefined
  #term: Term | undefined
  /** The earliest monotonic time at which the coordinator can expire this member's session. */
  #sessionEnd = 0
  #problem = 'the leader election is still in progress'

  constructor(client: ClientOptions, options: ElectionOptions) {
    const { groupId, identity } = options
    this.#options = options
    this.#clientOptions = client
    this.#client = new Client(client)
    this.#conditions = new Conditions(client.clock)
    // A static member that rejoins keeps its old metadata, so the instance ID must encode the whole
    // identity.
    const name = `${urlOf(identity)}${identity.isEligible ? '' : '-follower'}`
    this.#member = { groupId, memberId: '', groupInstanceId: name.replaceAll(/[^\w.-]+/g, '-') }
    // The loop runs until close() and never rejects.
    void this.#run()
  }

  /**
   * Returns the current term, which is a new object after each election, or undefined if no leader
   * is known for certain.
   */
  term(): Term | undefined {
    return this.#client.clock.monotonic() < this.#sessionEnd ? this.#term : undefined
  }

  /** Waits for a term. Rejects with RestError if there is none by the deadline. */
  async awaited(deadline: number): Promise<Term> {
    const isDecided = (): boolean => this.term() !== undefined || this.#state !== 'running'
    await this.#conditions.until(isDecided, deadline)
    const term = this.term()
    if (term !== undefined) return term
    throw restError(
      'unknownLeader',
      `The schema registry has no known leader to handle writes: ${this.#problem}.`,
    )
  }

  async close(): Promise<void> {
    const isMember = this.#state === 'running' && this.#member.memberId !== ''
    this.#state = 'closed'
    this.#end('this registry is shutting down')
    await this.#client.close()
    if (!isMember || this.#coordinator === undefined) return
    // Use a new connection, because the first may have been blocked by a JoinGroup request.
    const client = new Client({ ...this.#clientOptions, requestTimeoutMs: LEAVE_MS })
    const { groupId, ...member } = this.#member
    await client
      .send(LeaveGroup, { groupId, members: [member] }, { to: this.#coordinator })
      // If the request fails, the session expires anyway.
      .catch(() => undefined)
    await client.close()
  }

  async #run(): Promise<void> {
    const { log, groupId } = this.#options
    const backoff = new Backoff(this.#client.clock, { maxMs: 200 })
    let generationId: number | undefined
    while (this.#state === 'running') {
      try {
        this.#coordinator ??= await coordinatorOf(this.#client, groupId)
        generationId ??= await this.#join(this.#coordinator)
        await this.#heartbeat(this.#coordinator, generationId)
        backoff.succeeded()
        await this.#pause(HEARTBEAT_MS)
      } catch (error) {
        const { errorCode, code } = error as Partial<KafkaError>
        const { isRetriable = code !== 'UNSUPPORTED_VERSION' } = error as Partial<KafkaError>
        const why = messageOf(error)
        if (errorCode === errors.FENCED_INSTANCE_ID) return this.#onFenced()
        if (errorCode === errors.UNKNOWN_MEMBER_ID) this.#member.memberId = ''
        if (errorCode !== undefined && REBALANCE_ERRORS.includes(errorCode)) {
          generationId = undefined
          this.#end('the leader election is still in progress')
          continue
        }
        if (!isRetriable && why !== this.#problem)
          log.error('Schema registry leader election failed', { why })
        this.#problem = why
        this.#coordinator = undefined
        await this.#pause(isRetriable ? backoff.failed() : HEARTBEAT_MS)
      }
    }
  }

  #pause(ms: number): Promise<boolean> {
    const deadline = this.#client.clock.monotonic() + ms
    return this.#conditions.until(() => this.#state !== 'running', deadline)
  }

  async #join(to: number): Promise<number> {
    const { identity, log } = this.#options
    const draft = {
      ...this.#member,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: REBALANCE_MS,
      protocolType: 'sr',
      protocols: [{ name: 'v0', metadata: Buffer.from(JSON.stringify(fieldsOf(identity))) }],
    }
    // The timeout is long because Confluent's registries may take up to five minutes to rejoin the
    // group.
    const joined = await this.#client.send(JoinGroup, draft, { to, timeoutMs: 305_000 })
    this.#check(joined.errorCode)
    const { memberId, generationId, protocolName } = joined
    this.#member.memberId = memberId
    const assigns = joined.leader === memberId && !joined.skipAssignment
    const assignments = assigns ? assignmentsOf(joined.members) : []
    const sync = { ...this.#member, generationId, protocolType: 'sr', protocolName, assignments }
    const synced = await this.#client.send(SyncGroup, sync, { to })
    this.#check(synced.errorCode)
    const { error, master_identity: fields } = objectIn(synced.assignment)
    const leader = error === DUPLICATE_URLS ? undefined : identityOf(fields)
    if (leader === undefined) {
      this.#end(
        error === DUPLICATE_URLS
          ? 'two registries have the same URL'
          : 'no registry is eligible to be the leader',
      )
      log.warn('No schema registry leader was elected', { why: this.#problem })
    } else {
      const isOwn = urlOf(leader) === urlOf(identity)
      // The term takes effect after the first successful heartbeat.
      this.#term = { leader, isOwn }
      log[isOwn && joined.members.length === 1 ? 'debug' : 'info'](
        'Elected a schema registry leader',
        {
          leader: urlOf(leader),
        },
      )
    }
    return generationId
  }

  async #heartbeat(to: number, generationId: number): Promise<void> {
    const sentAt = this.#client.clock.monotonic()
    const draft = { ...this.#member, generationId }
    this.#check(
      (await this.#client.send(Heartbeat, draft, { to, timeoutMs: SESSION_MS / 2 })).errorCode,
    )
    this.#sessionEnd = sentAt + SESSION_MS
    this.#conditions.changed()
  }

  #check(errorCode: number): void {
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, `group ${this.#options.groupId}`)
  }

  /**
   * Leaves the election after being fenced. Rejoining would fence the other registry in turn, and
   * both would write in the meantime.
   */
  #onFenced(): void {
    const why = `another registry has the same URL ${urlOf(this.#options.identity)}`
    this.#state = 'fenced'
    this.#end(`${why}. Give each registry its own host name and restart this one`)
    this.#options.log.error(
      'This schema registry is now read-only. Give each registry its own host name and restart ' +
        'this one',
      { why },
    )
  }

  #end(problem: string): void {
    this.#term = undefined
    this.#sessionEnd = 0
    this.#problem = problem
    this.#conditions.changed()
  }
}

function assignmentsOf(
  members: ResponseOf<typeof JoinGroup>['members'],
): { memberId: string; assignment: Uint8Array }[] {
  const known = members.flatMap(({ memberId, metadata }) => {
    const identity = identityOf(objectIn(metadata))
    return identity === undefined ? [] : [{ memberId, identity, url: urlOf(identity) }]
  })
  const [first] = known
    .filter(({ identity }) => identity.isEligible)
    .sort((one, other) => (one.url < other.url ? -1 : 1))
  const hasDuplicates = new Set(known.map(({ url }) => url)).size < known.length
  const fields = {
    error: hasDuplicates ? DUPLICATE_URLS : 0,
    master: first?.memberId,
    master_identity: first && fieldsOf(first.identity),
    version: 1,
  }
  const assignment = Buffer.from(JSON.stringify(fields))
  return members.map(({ memberId }) => ({ memberId, assignment }))
}

function fieldsOf({ host, port, isEligible, scheme }: Identity): object {
  return { host, port, master_eligibility: isEligible, scheme, version: 1 }
}

function identityOf(fields: unknown): Identity | undefined {
  if (!isJsonObject(fields)) return undefined
  const { host, port, scheme = 'http', master_eligibility: isEligible } = fields
  if (typeof host !== 'string' || typeof port !== 'number' || typeof scheme !== 'string') {
    return undefined
  }
  return { host, port, scheme, isEligible: isEligible === true }
}

/**
 * Parses a group member's metadata or assignment. Returns an empty object for anything but a JSON
 * object, which means that the bytes did not come from a registry.
 */
function objectIn(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(Buffer.from(bytes).toString())
    return isJsonObject(value) ? value : {}
  } catch {
    return {}
  }
}
