// Maintains standby replicas. It follows the changelogs of tasks that run on other instances, so
// that this instance can take them over without a full restore. It runs alongside the worker, with
// its own consumer.
import type { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  Consumer,
  isRetriableError,
  type PolledPartition,
} from '../../../client/index.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import type { Names, PlannedTask } from './plan.ts'
import { fetchTopicOffsets, type Replicas } from './replicas.ts'
import { apply, type Changelog, type LocalStore } from './restore.ts'
import { fetchWaits, readWait, type Wait } from './waits.ts'

export interface StandbysOptions {
  readonly client: Client
  readonly codecs: Codecs
  readonly names: Names
  readonly replicas: Replicas
  readonly fail: (error: unknown) => void
}

interface StandbyChangelog extends Changelog {
  readonly task: string
  readonly builder: StoreBuilder
  /** Null until the changelog's offsets have been fetched and the store is open. */
  kept: LocalStore | null
  /** `end` is the last known end offset of the changelog, and `next` is the next offset to read. */
  end: number
  next: number
}

const POLL_MS = 30_000
const POLL_BYTES = 1024 * 1024
const RETRY_MS = 500

export class Standbys {
  readonly #options: StandbysOptions
  #changelogs: readonly StandbyChangelog[] = []
  /** Created when the first standby task is assigned. */
  #consumer: Consumer | null = null
  /** Interrupts the current poll. */
  #interrupt = new AbortController()
  #isClosed = false
  /** The error of the last attempt to open the stores, if it failed. */
  #error: unknown

  constructor(options: StandbysOptions) {
    this.#options = options
  }

  /**
   * Replaces the set of standby tasks. After it returns, this class no longer modifies the stores
   * of tasks that are not in `tasks`.
   */
  follow(tasks: readonly PlannedTask[]): void {
    const { client, codecs, names } = this.#options
    this.#changelogs = tasks.flatMap(({ id, part, partition }) =>
      part.stores.map((builder) => {
        const topic = names.changelog(builder.name)
        const fresh = { task: id, topic, partition, builder, kept: null, end: 0, next: 0 }
        return this.#find(fresh) ?? fresh
      }),
    )
    this.#interrupt.abort()
    if (this.#consumer !== null || this.#changelogs.length === 0 || this.#isClosed) return
    const reset = () => 'earliest' as const
    this.#consumer = new Consumer({ client, codecs, onlyCommitted: true, reset })
    void this.#run(this.#consumer)
  }

  waits(): Wait[] {
    if (this.#consumer === null) return []
    const unopened = this.#changelogs.filter(({ kept }) => kept === null).map(({ topic }) => topic)
    return unopened.length > 0
      ? [readWait('standbys', unopened, this.#error)]
      : fetchWaits(this.#consumer, this.#options.client.target)
  }

  lags(): { id: string; lag: number | null }[] {
    return Array.from(new Set(this.#changelogs.map(({ task }) => task)), (id) => {
      const own = this.#changelogs.filter(({ task }) => task === id)
      if (own.some(({ kept }) => kept === null)) return { id, lag: null }
      return { id, lag: own.reduce((sum, { end, next }) => sum + Math.max(0, end - next), 0) }
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#changelogs = []
    await this.#consumer?.close()
  }

  #find({ topic, partition }: Changelog): StandbyChangelog | undefined {
    return this.#changelogs.find((one) => one.topic === topic && one.partition === partition)
  }

  /** Polls the changelogs until `close` is called. Never rejects. */
  async #run(consumer: Consumer): Promise<void> {
    const { client, fail } = this.#options
    while (!this.#isClosed) {
      try {
        const { signal } = (this.#interrupt = new AbortController())
        await this.#openAssigned(consumer)
        this.#error = undefined
        const polled = await consumer.poll({ timeoutMs: POLL_MS, maxBytes: POLL_BYTES, signal })
        for (const one of polled) await this.#receive(one)
      } catch (error) {
        if (this.#isClosed) return
        if (!isRetriableError(error)) return fail(error)
        this.#error = error
        await client.sleep(RETRY_MS).catch(() => undefined)
      }
    }
  }

  /**
   * Opens newly assigned stores, and positions the consumer at the next offset of each changelog.
   */
  async #openAssigned(consumer: Consumer): Promise<void> {
    const { client, replicas } = this.#options
    const assign = () => {
      const read = this.#changelogs.filter(({ kept }) => kept?.replica.isReusable === true)
      consumer.assign(read.map(({ topic, partition }) => ({ topic, partition })))
    }
    assign()
    for (const changelog of this.#changelogs.filter(({ kept }) => kept === null)) {
      const { topic, partition, builder } = changelog
      const extent = await fetchTopicOffsets(client, topic, partition)
      if (!this.#changelogs.includes(changelog)) continue
      replicas.requireKind(builder, partition, extent)
      await replicas.take(builder.name, partition, extent).verify(this.#options, topic)
      if (!this.#changelogs.includes(changelog)) continue
      const replica = replicas.take(builder.name, partition, extent)
      changelog.kept = { replica, store: replica.build(builder) }
      changelog.end = extent.ends.get(partition)!
      changelog.next = Math.min(
        changelog.end,
        replica.offsets.get(partition) ?? extent.starts.get(partition)!,
      )
      assign()
      if (replica.isReusable) consumer.seek({ topic, partition }, changelog.next)
    }
  }

  async #receive(polled: PolledPartition): Promise<void> {
    const changelog = this.#find(polled)
    if (changelog === undefined || changelog.kept === null) return
    if (polled.fromOffset !== changelog.next) {
      // The changelog was truncated or recreated. `#openAssigned` checks whether the local state is
      // still usable.
      changelog.kept = null
      return
    }
    changelog.next = polled.nextOffset
    changelog.end = polled.highWatermark
    await apply(changelog.kept, polled.records, changelog.partition, changelog.next)
  }
}
