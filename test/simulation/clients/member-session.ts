// The protocol-independent state of one simulated group member: its connection to the coordinator,
// its partitions, and the time until which the group must not reassign them. It uses the cluster's
// internal metadata only to evaluate responses, never to find the coordinator.
import { errorName, errors } from '../../../protocol/errors.ts'
import type { DraftOf, Read, Shape } from '../../../protocol/schema/field.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import type { Client } from '../../../src/client/client.ts'
import { KafkaError } from '../../../src/client/errors.ts'
import { COORDINATOR_ERRORS, coordinatorOf } from '../../../src/client/connection/coordinator.ts'
import type { Link } from '../../../src/client/connection/link.ts'
import { SESSION_TIMEOUT_MS } from '../../../src/simulation/simulation-settings.ts'

/**
 * This is longer than the session timeout, so that a member that keeps sending heartbeats is never
 * removed for being slow.
 */
export const REBALANCE_TIMEOUT_MS = 30_000
const RETRY_MS = 300

export interface MemberSessionOptions {
  readonly name: string
  readonly client: Client
  readonly groupId: string
  /** How long the group must keep the member after one of its connections has closed. */
  readonly unconnectedMs: number
  /**
   * Returns the group's coordinator according to the latest metadata. As in Apache Kafka, a former
   * coordinator may keep responding for a while, but its responses guarantee nothing.
   */
  readonly coordinator: () => number | undefined
  /**
   * Called after each update of `owned`, even if it stays the same. `ownsUntil` may have changed
   * too.
   */
  readonly changed: () => void
  readonly note: (line: string) => void
  readonly broken: (what: string) => void
}

export class MemberSession {
  readonly #options: MemberSessionOptions
  #ownedPartitions: readonly number[] = []
  #ownsUntil = 0
  #connection: { readonly node: number; readonly link: Link } | undefined
  /**
   * When the last request that got a response was sent, and whether the response came from the
   * current coordinator.
   */
  #lastResponse = { sentAt: 0, isBinding: false }
  #wake: () => void = () => undefined
  #isGone = false

  constructor(options: MemberSessionOptions) {
    this.#options = options
  }

  get owned(): readonly number[] {
    return this.#ownedPartitions
  }

  get ownsUntil(): number {
    return this.#ownsUntil
  }

  /** Calls `step` repeatedly until the member leaves or crashes. */
  async live(step: () => Promise<void>): Promise<void> {
    while (!this.#isGone) {
      try {
        await step()
      } catch {
        // There was no response or no coordinator, so the next request looks up the coordinator
        // again.
        this.#connection = undefined
        await this.#options.client.sleep(RETRY_MS)
      }
    }
  }

  /**
   * Sends a request to the coordinator. Rejects if no coordinator responds, or if the member has
   * left in the meantime.
   */
  async request<Q extends Shape, R extends Shape>(
    api: Api<Q, R>,
    draft: DraftOf<Q>,
    timeoutMs = this.#options.client.requestTimeoutMs,
  ): Promise<Read<R> & { readonly errorCode: number }> {
    const { client, groupId, coordinator } = this.#options
    const { node, link } = this.#connection ?? (await this.#connect())
    const sentAt = client.clock.monotonic()
    const response = (await link.call({ api, draft, timeoutMs })) as Read<R> & { errorCode: number }
    this.#throwIfGone()
    if (COORDINATOR_ERRORS.has(response.errorCode))
      throw new KafkaError(response.errorCode, groupId)
    this.#lastResponse = { sentAt, isBinding: node === coordinator() }
    return response
  }

  /**
   * Called after a successful response. Sets the member's partitions, and extends `ownsUntil` if
   * the response came from the current coordinator.
   */
  renew(owned = this.#ownedPartitions): void {
    const { sentAt, isBinding } = this.#lastResponse
    if (isBinding) this.#ownsUntil = sentAt + SESSION_TIMEOUT_MS
    // The current coordinator does not guarantee partitions that a former coordinator assigned.
    else if (owned.some((partition) => !this.#ownedPartitions.includes(partition)))
      this.#ownsUntil = 0
    this.own(owned)
  }

  own(owned: readonly number[]): void {
    const { name, note, changed } = this.#options
    if (owned.join() !== this.#ownedPartitions.join())
      note(`${name} owns partitions [${owned.join()}]`)
    this.#ownedPartitions = owned
    changed()
  }

  /** Records an error response that makes the member lose all its partitions. */
  rejected(errorCode: number): void {
    const { name, client, note, broken } = this.#options
    note(`${name} receives ${errorName(errorCode)}`)
    const isAlive = this.#lastResponse.isBinding && client.clock.monotonic() < this.#ownsUntil
    if (isAlive && UNKNOWN_MEMBER_ERRORS.has(errorCode))
      broken(`${name} was removed from the group before its session expired`)
    this.#ownsUntil = 0
    this.own([])
  }

  /**
   * Sleeps for `ms` or until `reconnect` is called. Rejects if the member has left in the meantime.
   */
  async rest(ms: number): Promise<void> {
    const { clock } = this.#options.client
    await new Promise<void>((resolve) => {
      this.#wake = resolve
      clock.at(clock.monotonic() + ms, resolve)
    })
    this.#throwIfGone()
  }

  /** Closes the connection to the coordinator and continues immediately on a new one. */
  reconnect(): void {
    this.#connection?.link.peer.close()
    this.#connection = undefined
    this.#wake()
  }

  /**
   * Releases all partitions and closes the client. The optional leave request is sent once, and its
   * response is ignored.
   */
  async leave(sendLeave?: (link: Link) => Promise<unknown>): Promise<void> {
    this.vacate()
    const link = this.#connection?.link
    if (link !== undefined) await sendLeave?.(link).catch(() => undefined)
    await this.#options.client.close()
  }

  /** Marks the member as gone and releases its partitions, without notifying the coordinator. */
  vacate(): void {
    this.#isGone = true
    this.#ownsUntil = 0
    this.own([])
  }

  #throwIfGone(): void {
    if (this.#isGone) throw new Error('the member has left the group or crashed')
  }

  async #connect(): Promise<{ readonly node: number; readonly link: Link }> {
    const { client, groupId, unconnectedMs } = this.#options
    const node = await coordinatorOf(client, groupId)
    const link = await client.link(node)
    this.#throwIfGone()
    link.peer.whenClosed(() => {
      this.#ownsUntil = Math.min(this.#ownsUntil, client.clock.monotonic() + unconnectedMs)
    })
    this.#connection = { node, link }
    return this.#connection
  }
}

const UNKNOWN_MEMBER_ERRORS: ReadonlySet<number> = new Set([
  errors.UNKNOWN_MEMBER_ID,
  errors.GROUP_ID_NOT_FOUND,
])
