// The place of one simulated member in its group, whichever protocol it speaks: its connection to
// the coordinator, the partitions that it reads, and until when the group has to respect them. It
// sees the cluster's metadata only to judge answers, never to find its way.
import { errorName, errors } from '../../../protocol/errors.ts'
import type { DraftOf, Read, Shape } from '../../../protocol/schema/field.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { coordinatorOf } from '../../client/admin.ts'
import type { Link } from '../../client/link.ts'
import { SESSION_TIMEOUT_MS } from '../simulation-settings.ts'

/** Longer than a session: a member that is heard is never out for being slow. */
export const REBALANCE_TIMEOUT_MS = 30_000
const RETRY_MS = 300

export interface SeatOptions {
  readonly name: string
  readonly client: Client
  readonly groupId: string
  /** How long the group respects the member after a connection of it has closed. */
  readonly unconnectedMs: number
  /** The node that leads the group in the newest metadata. A former one may answer for a while, as
   * in Apache Kafka, and promises nothing. */
  readonly coordinator: () => number | undefined
  /** `owned` or `ownsUntil` has changed. */
  readonly changed: () => void
  readonly note: (line: string) => void
  readonly broken: (what: string) => void
}

export class Seat {
  readonly #options: SeatOptions
  #owned: readonly number[] = []
  #ownsUntil = 0
  #way: { readonly node: number; readonly link: Link } | undefined
  /** Of the last request that was answered. */
  #last = { sentAt: 0, isBinding: false }
  #wake: () => void = () => undefined
  #isGone = false

  constructor(options: SeatOptions) {
    this.#options = options
  }

  get owned(): readonly number[] {
    return this.#owned
  }

  get ownsUntil(): number {
    return this.#ownsUntil
  }

  /** Calls `step` again and again, for the member's life. */
  async live(step: () => Promise<void>): Promise<void> {
    while (!this.#isGone) {
      try {
        await step()
      } catch {
        // No answer, or no coordinator: the next request looks for it anew.
        this.#way = undefined
        await this.#options.client.sleep(RETRY_MS)
      }
    }
  }

  /** Rejects where no coordinator answers, and when the member has gone meanwhile. */
  async ask<Q extends Shape, R extends Shape>(
    api: Api<Q, R>,
    draft: DraftOf<Q>,
    timeoutMs = this.#options.client.requestTimeoutMs,
  ): Promise<Read<R> & { readonly errorCode: number }> {
    const { client, groupId, coordinator } = this.#options
    const { node, link } = this.#way ?? (await this.#connect())
    const sentAt = client.clock.monotonic()
    const reply = (await link.call({ api, draft, timeoutMs })) as Read<R> & { errorCode: number }
    this.#stopIfGone()
    if (MOVED.has(reply.errorCode)) throw new KafkaError(reply.errorCode, groupId)
    this.#last = { sentAt, isBinding: node === coordinator() }
    return reply
  }

  /** The last answer has renewed the member's session, and it reads these partitions now. */
  heard(owned = this.#owned): void {
    const { sentAt, isBinding } = this.#last
    if (isBinding) this.#ownsUntil = sentAt + SESSION_TIMEOUT_MS
    // The coordinator that counts has promised nothing of what a former one gives.
    else if (owned.some((partition) => !this.#owned.includes(partition))) this.#ownsUntil = 0
    this.own(owned)
  }

  own(owned: readonly number[]): void {
    const { name, note, changed } = this.#options
    if (owned.join() !== this.#owned.join()) note(`${name} reads [${owned.join()}]`)
    this.#owned = owned
    changed()
  }

  /** The last answer was an error after which the member reads nothing. */
  refused(errorCode: number): void {
    const { name, client, note, broken } = this.#options
    note(`${name} is told ${errorName(errorCode)}`)
    const isAlive = this.#last.isBinding && client.clock.monotonic() < this.#ownsUntil
    if (isAlive && EXPELLED.has(errorCode)) broken(`${name} was expelled within its session`)
    this.#ownsUntil = 0
    this.own([])
  }

  /** Ends early for a new connection. Rejects when the member has gone meanwhile. */
  async rest(ms: number): Promise<void> {
    const { clock } = this.#options.client
    await new Promise<void>((resolve) => {
      this.#wake = resolve
      clock.at(clock.monotonic() + ms, resolve)
    })
    this.#stopIfGone()
  }

  /** Closes the connection to the coordinator, and goes on at once over a new one. */
  reconnect(): void {
    this.#way?.link.peer.close()
    this.#way = undefined
    this.#wake()
  }

  /** The member reads nothing any more; `farewell` is sent once, without a look at the answer. */
  async leave(farewell?: (link: Link) => Promise<unknown>): Promise<void> {
    this.vacate()
    const link = this.#way?.link
    if (link !== undefined) await farewell?.(link).catch(() => undefined)
    await this.#options.client.close()
  }

  /** The member's process has ended. */
  vacate(): void {
    this.#isGone = true
    this.#ownsUntil = 0
    this.own([])
  }

  #stopIfGone(): void {
    if (this.#isGone) throw new Error('the member has gone')
  }

  async #connect(): Promise<{ readonly node: number; readonly link: Link }> {
    const { client, groupId, unconnectedMs } = this.#options
    const node = await coordinatorOf(client, groupId)
    const link = await client.link(node)
    this.#stopIfGone()
    link.peer.whenClosed(() => {
      this.#ownsUntil = Math.min(this.#ownsUntil, client.clock.monotonic() + unconnectedMs)
    })
    this.#way = { node, link }
    return this.#way
  }
}

const MOVED: ReadonlySet<number> = new Set([
  errors.COORDINATOR_LOAD_IN_PROGRESS,
  errors.COORDINATOR_NOT_AVAILABLE,
  errors.NOT_COORDINATOR,
])

const EXPELLED: ReadonlySet<number> = new Set([errors.UNKNOWN_MEMBER_ID, errors.GROUP_ID_NOT_FOUND])
