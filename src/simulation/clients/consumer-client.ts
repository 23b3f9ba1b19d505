// A consumer as applications have one: joins its group, reads its partitions record by record, and
// commits after each one, or hands them to an application that commits by itself. It is made of the
// client that Samsa's own programs use.
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/consume.ts'
import { Consumer } from '../../client/consumer.ts'
import { committedOffsets } from '../../client/group-offsets.ts'
import { nameOf, type TopicPartition } from '../../client/topic-partition.ts'
import { codecs } from './batches.ts'
import { shownText } from '../shown-text.ts'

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
  readonly #consumer: Consumer
  #now: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  #isLeaving = false
  /** When it sent the last request of a member that was answered. */
  #heardAt = 0

  constructor(options: ConsumerOptions) {
    const { client, group, topic, sessionTimeoutMs, memberId, coordinator } = options
    this.#options = options
    this.#consumer = new Consumer({
      client,
      codecs,
      groupId: group,
      protocol:
        memberId === undefined
          ? { name: 'classic', sessionTimeoutMs }
          : { name: 'consumer', memberId },
      heartbeatIntervalMs: sessionTimeoutMs / 3,
      // An application says by itself when its poll has taken too long.
      maxPollIntervalMs: Infinity,
      createsTopics: true,
      onlyCommitted: options.onlyCommitted,
      reset: () => options.startsAt ?? 'earliest',
      heard: (sentAt, node) => {
        if (coordinator === undefined || coordinator() === node) this.#heardAt = sentAt
      },
    })
    this.#consumer.subscribe([topic], {
      revoked: (partitions) => this.#giveUp(partitions),
      assigned: (partitions) => this.#begin(partitions),
    })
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
    this.#change({ state: 'left', reads: {} })
    await this.#consumer.close()
    await this.#options.client.close()
  }

  /** Leaves the group while `polls` still works, as after max.poll.interval.ms. The coordinator
   * refuses its commits, and the consumer joins again when the poll is over. */
  stepOut(): Promise<void> {
    return this.#consumer.stepOut()
  }

  /** The topic has more partitions. In the classic protocol a member has to start the rebalance. */
  refresh(): void {
    this.#options.client.forget(this.#options.topic)
    if (this.#options.memberId === undefined) this.#consumer.rejoin()
  }

  /** Commits the next offsets, by partition. Rejects with KafkaError. */
  commit(offsets: ReadonlyMap<number, number>): Promise<void> {
    const { topic } = this.#options
    return this.#consumer.commit(
      Array.from(offsets, ([partition, offset]) => ({ topic, partition, offset })),
    )
  }

  async #live(): Promise<void> {
    while (!this.#isLeaving) {
      try {
        await this.#poll()
      } catch {
        // A commit was refused, or a broker is away: it goes on from the committed offsets.
        this.#consumer.rejoin()
        await this.#options.client.sleep(RETRY_MS)
      }
    }
  }

  async #giveUp(partitions: readonly TopicPartition[]): Promise<void> {
    const names = partitions.map(nameOf)
    // In the consumer protocol a member reads on what it keeps, while others get the rest.
    const kept = Object.entries(this.#now.reads).filter(([name]) => !names.includes(name))
    this.#change({
      reads: Object.fromEntries(kept),
      ...(kept.length === 0 && { state: 'joining' }),
    })
    await this.#options.polls?.beforeJoin()
  }

  async #begin(added: readonly TopicPartition[]): Promise<void> {
    const { client, group, topic, startsAt = 'earliest', work } = this.#options
    const consumer = this.#consumer
    const known = (await committedOffsets(client, group)).get(topic)
    for (const one of added) consumer.seek(one, known?.get(one.partition) ?? startsAt)
    const all = consumer.assignment().sort((one, other) => one.partition - other.partition)
    const reads: Record<string, number> = {}
    for (const one of all) reads[nameOf(one)] = await consumer.position(one)
    await work?.begin?.(all.map(({ partition }) => partition))
    // The partitions may be others by now.
    if (consumer.isSettled()) this.#change({ state: 'reading', reads })
  }

  async #poll(): Promise<void> {
    const { commits, polls } = this.#options
    const maxRecords = polls?.mostRecords() ?? (commits === 'after each batch' ? Infinity : 1)
    // max.poll.records may be changed while no record comes.
    const timeoutMs = polls === undefined ? Infinity : RETRY_MS
    const polled = await this.#consumer.poll({ timeoutMs, maxRecords })
    const records = polled.flatMap((one) => one.records)
    if (records.length === 0) return
    if (polls !== undefined) {
      await polls.take(records)
      this.#change({ reads: this.#readsBehind(records) })
      return
    }
    for (const record of records) await this.#take(record)
    if (commits === 'never') return
    await this.commit(new Map(records.map(({ partition, offset }) => [partition, offset + 1])))
  }

  async #take(record: ConsumedRecord): Promise<void> {
    const { client, workMs, work } = this.#options
    this.#change({ state: 'working' })
    await client.sleep(workMs)
    await work?.take(record)
    const seen = [
      ...this.#now.seen,
      record.value === null ? 'a deletion' : shownText(record.value),
    ].slice(-MOST_SEEN)
    this.#change({ state: 'reading', reads: this.#readsBehind([record]), seen })
  }

  #readsBehind(records: readonly ConsumedRecord[]): Record<string, number> {
    const reads = { ...this.#now.reads }
    for (const { partition, offset } of records) {
      const name = nameOf({ topic: this.#options.topic, partition })
      if (name in reads) reads[name] = offset + 1
    }
    return reads
  }

  /** A record that was still in work when it left changes nothing any more. */
  #change(what: Partial<ConsumerState>): void {
    if (this.#isLeaving && what.state !== 'left') return
    this.#now = { ...this.#now, ...what }
    this.#options.changed(this.#now)
  }
}
