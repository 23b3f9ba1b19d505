// A consumer as applications have one: joins its group, reads its partitions record by record, and
// commits after each one, or hands them to an application that commits by itself. It is made of the
// client that Samsa's own programs use.
import { commitOffsets, committedOffsets } from '../client/group-offsets.ts'
import { consume, type ConsumedRecord, startingOffsets } from '../client/consume.ts'
import type { Client } from '../client/client.ts'
import { ConsumerProtocolMember } from '../client/consumer-protocol-member.ts'
import { GroupMember } from '../client/group-member.ts'
import { codecs } from './batches.ts'
import { shownText } from './shown-text.ts'

/** What an application does with its records beyond reading them. */
export interface Work {
  /** The partitions are others now. No record is taken before this resolves. */
  begin?(partitions: readonly number[]): Promise<void>
  take(record: ConsumedRecord): Promise<void>
}

/** An application with a poll loop, as on Apache Kafka's Java client. It commits by itself. */
export interface Polls {
  /** max.poll.records. */
  mostRecords(): number
  /** The records of one poll. Until this resolves the consumer sends heartbeats and does not join
   * again. After a rejection it joins again and reads from the committed offsets. */
  take(records: readonly ConsumedRecord[]): Promise<void>
  /** The last chance to commit for the partitions that the consumer had. Never rejects. */
  beforeJoin(): Promise<void>
}

export interface ConsumerOptions {
  readonly client: Client
  readonly group: string
  readonly topic: string
  /** After each batch: as most programs do, and too fast to look at. */
  readonly commits: 'after' | 'never' | 'after each batch'
  /** auto.offset.reset. Default: the oldest record. */
  readonly startsAt?: 'earliest' | 'latest'
  /** Gets the records; `commits`, `workMs` and `work` count for nothing then. */
  readonly polls?: Polls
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
  #member: GroupMember | ConsumerProtocolMember
  #now: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  #reading = new AbortController()
  #isLeaving = false
  /** It has left its group, and joins as a new member. */
  #isOut = false
  /** The records that `polls` has just now. */
  #polled: readonly ConsumedRecord[] | undefined
  /** When it sent the last request of a member that was answered. */
  #heardAt = 0
  /** In the consumer protocol a member reads on what it keeps, while others get the rest. */
  #kept: ReadonlySet<number> | undefined
  /** What it is to read from now on, when it has joined again meanwhile. */
  #next: readonly number[] | undefined
  /** The record that it works on. */
  #inWork: Promise<void> = Promise.resolve()
  #handover: Promise<void> = Promise.resolve()

  constructor(options: ConsumerOptions) {
    this.#options = options
    this.#member = memberOf(options)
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

  /** Leaves the group while `polls` still works, as after max.poll.interval.ms. The coordinator
   * refuses its commits, and the consumer joins again when the poll is over. */
  async stepOut(): Promise<void> {
    this.#isOut = true
    this.#reading.abort()
    await this.#member.leave().catch(() => undefined)
  }

  /** The topic has more partitions. In the classic protocol a member has to start the rebalance. */
  refresh(): void {
    this.#options.client.forget(this.#options.topic)
    if (this.#options.memberId === undefined) this.#reading.abort()
  }

  /** Commits the next offsets, by partition. Rejects with KafkaError. */
  commit(offsets: ReadonlyMap<number, number>): Promise<void> {
    const { client, group, topic } = this.#options
    const all = new Map([[topic, new Map(offsets)]])
    return commitOffsets(client, group, all, this.#member.committer())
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
    const { client, topic, polls } = this.#options
    if (polls !== undefined) await polls.beforeJoin()
    if (this.#isOut) this.#member = memberOf(this.#options)
    this.#isOut = false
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
    if (this.#isLeaving || this.#isOut) return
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

  /** A rebalance waits for a member in a long poll only while that member sends heartbeats. */
  async #beatDuring(records: readonly ConsumedRecord[]): Promise<void> {
    const { client, sessionTimeoutMs } = this.#options
    for (;;) {
      await client.sleep(sessionTimeoutMs / 3)
      if (this.#polled !== records || this.#isOut || this.#isLeaving) return
      const hasEnded = this.#reading.signal.aborted || this.#kept !== undefined
      if (hasEnded) await this.#member.heartbeat().catch(() => undefined)
    }
  }

  async #read(partitions: readonly number[], reading: AbortController): Promise<void> {
    const { client, group, topic, onlyCommitted, commits, work, polls, startsAt } = this.#options
    const known = (await committedOffsets(client, group)).get(topic)
    const start = { from: startsAt ?? 'earliest', committed: onlyCommitted }
    const starts = await startingOffsets(client, topic, partitions, start)
    if (work?.begin !== undefined) await work.begin(partitions)
    // It left meanwhile, or the partitions are others.
    if (reading.signal.aborted) return
    const own = [...starts].filter(([partition]) => this.#mayRead({ partition }))
    const from = new Map(
      own.map(([index, first]) => {
        const next = this.#now.reads[`${topic}-${index}`] ?? known?.get(index) ?? first
        return [index, startsAt === 'latest' ? next : Math.max(first, next)]
      }),
    )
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
    const options = { ...reader, committed: onlyCommitted, reset: () => startsAt }
    for await (const records of consume(client, topic, options)) {
      if (polls !== undefined) {
        await this.#poll(polls, records, signal)
        continue
      }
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

  async #poll(
    polls: Polls,
    fetched: readonly ConsumedRecord[],
    signal: AbortSignal,
  ): Promise<void> {
    const left = [...fetched]
    while (left.length > 0 && !signal.aborted) {
      const records = left.splice(0, polls.mostRecords()).filter((one) => this.#mayRead(one))
      if (records.length === 0) continue
      this.#polled = records
      void this.#beatDuring(records)
      await (this.#inWork = this.#hand(polls, records))
    }
  }

  async #hand(polls: Polls, records: readonly ConsumedRecord[]): Promise<void> {
    try {
      await polls.take(records)
    } finally {
      this.#polled = undefined
    }
    const reads = { ...this.#now.reads }
    for (const { partition, offset } of records) {
      const name = `${this.#options.topic}-${partition}`
      if (name in reads) reads[name] = offset + 1
    }
    this.#change({ reads })
  }

  #mayRead({ partition }: Pick<ConsumedRecord, 'partition'>): boolean {
    return this.#kept?.has(partition) ?? true
  }

  async #take(record: ConsumedRecord): Promise<void> {
    const { client, commits, topic, workMs, work } = this.#options
    const name = `${topic}-${record.partition}`
    this.#change({ state: 'working' })
    await client.sleep(workMs)
    await work?.take(record)
    const seen = [
      ...this.#now.seen,
      record.value === null ? 'a deletion' : shownText(record.value),
    ].slice(-MOST_SEEN)
    const reads = { ...this.#now.reads, [name]: record.offset + 1 }
    this.#change({ state: 'reading', reads, seen })
    if (commits === 'after') await this.#commit(record)
  }

  async #commit({ partition, offset }: ConsumedRecord): Promise<void> {
    await this.commit(new Map([[partition, offset + 1]]))
  }

  /** A record that was still in work when it left changes nothing any more. */
  #change(what: Partial<ConsumerState>): void {
    if (this.#isLeaving && what.state !== 'left') return
    this.#now = { ...this.#now, ...what }
    this.#options.changed(this.#now)
  }
}

function memberOf(options: ConsumerOptions): GroupMember | ConsumerProtocolMember {
  const { client, group, topic, sessionTimeoutMs, memberId } = options
  return memberId === undefined
    ? new GroupMember(client, group, [topic], { sessionTimeoutMs })
    : new ConsumerProtocolMember(client, group, { memberId, topics: [topic] })
}
