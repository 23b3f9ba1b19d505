// A consumer as applications have one: joins its group, reads its partitions record by record, and
// commits before or after each one. It is made of the client that Samsa's own programs use.
import { commitOffsets, committedOffsets } from '../client/group-offsets.ts'
import { consume, type ConsumedRecord, EARLIEST, listOffsets } from '../client/consume.ts'
import type { Client } from '../client/client.ts'
import { ConsumerProtocolMember } from '../client/consumer-protocol-member.ts'
import { GroupMember } from '../client/group-member.ts'
import type { Commits } from './acts.ts'
import { codecs } from './batches.ts'
import { shownText } from './shown-text.ts'

/** What an application does with its records beyond reading them. */
export interface Work {
  /** All records are read after each rebalance, not only those that the group has not committed. */
  readonly rereads: boolean
  /** The partitions are others now. */
  begin(): void
  /** `isRepeated`: it was committed before. */
  take(record: ConsumedRecord, isRepeated: boolean): Promise<void>
}

export interface ConsumerOptions {
  readonly client: Client
  readonly group: string
  readonly topic: string
  /** After each batch: as most programs do, and too fast to look at. */
  readonly commits: Commits | 'after each batch'
  readonly onlyCommitted: boolean
  /** In the consumer protocol that is a setting of the group. */
  readonly sessionTimeoutMs: number
  /** The id of a member in the consumer protocol; default: the classic one. */
  readonly memberId?: string
  /** The node whose answers count for `ownsUntil`; default: any. */
  readonly coordinator?: () => number | undefined
  /** What the application needs for one record. */
  readonly workMs: number
  readonly work?: Work
  /** Told of everything that changes. */
  changed(what: ConsumerState): void
}

export interface ConsumerState {
  readonly state: 'joining' | 'reading' | 'working' | 'left'
  readonly reads: Readonly<Record<string, number>>
  readonly seen: readonly string[]
}

const MOST_SEEN = 50
const RETRY_MS = 200

export class LabConsumer {
  readonly #options: ConsumerOptions
  readonly #member: GroupMember | ConsumerProtocolMember
  #now: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  #reading = new AbortController()
  #isLeaving = false
  /** When it sent the last request of a member that was answered. */
  #heardAt = 0
  /** In the consumer protocol a member reads on what it keeps, while others get the rest. */
  #kept: ReadonlySet<number> | undefined
  /** What it is to read from now on, when it has joined again meanwhile. */
  #next: readonly number[] | undefined
  /** The record that it works on. */
  #inWork: Promise<void> = Promise.resolve()
  #handover: Promise<void> = Promise.resolve()
  /** What the group had committed when its partitions were shared out. */
  #committed: ReadonlyMap<number, number> = new Map()

  constructor(options: ConsumerOptions) {
    const { client, group, topic, sessionTimeoutMs, memberId } = options
    this.#options = options
    this.#member =
      memberId === undefined
        ? new GroupMember(client, group, [topic], { sessionTimeoutMs })
        : new ConsumerProtocolMember(client, group, { memberId, topics: [topic] })
    void this.#live()
  }

  /** Before this time the group may not give its partitions to others: the broker has heard of
   * it. */
  get ownsUntil(): number {
    return this.#heardAt + this.#options.sessionTimeoutMs
  }

  /** Tells the group, so that others take over at once. */
  async leave(): Promise<void> {
    this.#isLeaving = true
    this.#reading.abort()
    this.#change({ state: 'left', reads: {} })
    await this.#member.leave().catch(() => undefined)
    await this.#options.client.close()
  }

  async #live(): Promise<void> {
    const { client, topic } = this.#options
    while (!this.#isLeaving) {
      try {
        await this.#handover.catch(() => undefined)
        const next = this.#next
        this.#next = undefined
        if (next === undefined) this.#change({ state: 'joining', reads: {} })
        const partitions = next ?? (await this.#join())
        this.#kept = undefined
        const reading = (this.#reading = new AbortController())
        void this.#beat(reading)
        await this.#read(partitions, reading)
      } catch {
        // A broker that is away or no coordinator any more: the next round asks anew.
        this.#reading.abort()
        client.forget(topic)
        await client.sleep(RETRY_MS)
      }
    }
  }

  async #join(): Promise<readonly number[]> {
    const { client, topic } = this.#options
    const joinedAt = client.clock.monotonic()
    const assignment = await this.#member.join()
    this.#heard(joinedAt)
    return assignment.get(topic) ?? []
  }

  #heard(sentAt: number): void {
    const { coordinator } = this.#options
    const counts = coordinator === undefined || coordinator() === this.#member.coordinator
    if (counts) this.#heardAt = sentAt
  }

  /** Others get what it gives up when it joins again, so nothing of that may be in work then. */
  async #giveUp(): Promise<void> {
    const { topic } = this.#options
    const kept = 'kept' in this.#member ? (this.#member.kept().get(topic) ?? []) : []
    if (kept.length === 0) return
    this.#kept = new Set(kept)
    await this.#inWork.catch(() => undefined)
    if (this.#isLeaving) return
    const names = kept.map((partition) => `${topic}-${partition}`)
    const reads = Object.entries(this.#now.reads).filter(([name]) => names.includes(name))
    this.#change({ reads: Object.fromEntries(reads) })
    this.#next = await this.#join()
  }

  /** Ends the reading when the group shares out anew. */
  async #beat(reading: AbortController): Promise<void> {
    const { client, sessionTimeoutMs } = this.#options
    try {
      while (!reading.signal.aborted) {
        await client.sleep(sessionTimeoutMs / 3)
        if (reading.signal.aborted) break
        const sentAt = client.clock.monotonic()
        if (!(await this.#member.heartbeat())) {
          await (this.#handover = this.#giveUp())
          break
        }
        this.#heard(sentAt)
      }
    } catch {
      // No answer: joining finds the coordinator, wherever it is.
    }
    reading.abort()
  }

  async #read(partitions: readonly number[], reading: AbortController): Promise<void> {
    const { client, group, topic, onlyCommitted, commits, work } = this.#options
    this.#committed = (await committedOffsets(client, group)).get(topic) ?? new Map()
    const oldest = await listOffsets(client, topic, partitions, EARLIEST)
    // It left meanwhile, or the partitions are others.
    if (reading.signal.aborted) return
    const known = work?.rereads === true ? new Map<number, number>() : this.#committed
    const own = [...oldest].filter(([partition]) => this.#mayRead({ partition }))
    const from = new Map(
      own.map(([index, start]) => {
        const next = this.#now.reads[`${topic}-${index}`] ?? known.get(index) ?? 0
        return [index, Math.max(start, next)]
      }),
    )
    work?.begin()
    const reads = Object.fromEntries(
      Array.from(from, ([index, offset]) => [`${topic}-${index}`, offset]),
    )
    this.#change({ state: 'reading', reads })
    if (from.size === 0) {
      while (!reading.signal.aborted) await client.sleep(RETRY_MS)
      return
    }
    const { signal } = reading
    const reader = { codecs, from, partitions: [...from.keys()], follow: true, signal }
    const options = { ...reader, committed: onlyCommitted }
    for await (const records of consume(client, topic, options)) {
      for (const record of records) {
        if (!this.#mayRead(record)) break
        await (this.#inWork = this.#take(record))
        if (signal.aborted) return
      }
      const last = records.at(-1)
      if (commits !== 'after each batch' || last === undefined || !this.#mayRead(last)) continue
      await (this.#inWork = this.#commit(last))
    }
  }

  #mayRead({ partition }: Pick<ConsumedRecord, 'partition'>): boolean {
    return this.#kept?.has(partition) ?? true
  }

  async #take(record: ConsumedRecord): Promise<void> {
    const { client, commits, topic, workMs, work } = this.#options
    const name = `${topic}-${record.partition}`
    const isRepeated = record.offset < (this.#committed.get(record.partition) ?? 0)
    if (!isRepeated) {
      if (commits === 'before') await this.#commit(record)
      this.#change({ state: 'working' })
      await client.sleep(workMs)
    }
    await work?.take(record, isRepeated)
    const seen = [
      ...this.#now.seen,
      record.value === null ? 'a deletion' : shownText(record.value),
    ].slice(-MOST_SEEN)
    const reads = { ...this.#now.reads, [name]: record.offset + 1 }
    this.#change({ state: 'reading', reads, seen })
    if (commits === 'after' && !isRepeated) await this.#commit(record)
  }

  async #commit({ partition, offset }: ConsumedRecord): Promise<void> {
    const { client, group, topic } = this.#options
    const offsets = new Map([[topic, new Map([[partition, offset + 1]])]])
    await commitOffsets(client, group, offsets, this.#member.committer())
  }

  /** A record that was still in work when it left changes nothing any more. */
  #change(what: Partial<ConsumerState>): void {
    if (this.#isLeaving && what.state !== 'left') return
    this.#now = { ...this.#now, ...what }
    this.#options.changed(this.#now)
  }
}
