// A simulated consumer application, built on Samsa's own Consumer. It joins a group and either
// processes and commits records itself, or passes them to a poll loop that does its own commits.
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import { committedOffsets } from '../../client/admin/group-offsets.ts'
import { formatTopicPartition, type TopicPartition } from '../../client/topic-partition.ts'
import { codecs } from './batches.ts'
import type { Seek } from './seek-result.ts'
import { displayText } from '../shown-text.ts'

/** Hooks for the application's processing of records. */
export interface Work {
  /** Called when the assignment has changed. No record is processed until it resolves. */
  begin?(partitions: readonly number[]): Promise<void>
  take(record: ConsumedRecord): Promise<void>
}

/**
 * An application with its own poll loop and commits, like one written for Apache Kafka's Java
 * client.
 */
interface Polls {
  /** Returns the current value of max.poll.records. */
  maxRecords(): number
  /**
   * Processes the records of one poll. Until it resolves, the consumer sends heartbeats but does
   * not rejoin. If it rejects, the consumer rejoins and resumes from the committed offsets.
   */
  take(records: readonly ConsumedRecord[]): Promise<void>
  /**
   * Called before a rejoin, as the last chance to commit for the current partitions. Must not
   * reject.
   */
  beforeJoin(): Promise<void>
  /** Called when a seek, or the reset after it, has moved a position. */
  moved(partition: number, seek: Seek): void
}

export interface ConsumerOptions {
  readonly client: Client
  readonly group: string
  readonly topic: string
  /**
   * When to commit. 'after' commits after each record. 'after each batch' is what most applications
   * do, but is too fast to watch in the lab.
   */
  readonly commits: 'after' | 'never' | 'after each batch'
  /** The auto.offset.reset policy. Default: 'earliest'. */
  readonly startsAt?: 'earliest' | 'latest'
  /**
   * A poll loop that receives the records. If it is set, `commits`, `workMs` and `work` do not
   * apply to them.
   */
  readonly polls?: Polls
  readonly onlyCommitted: boolean
  /** The session timeout. In the consumer protocol, the group's configuration determines it. */
  readonly sessionTimeoutMs: number
  /** Setting a member id selects the consumer protocol. By default the classic protocol is used. */
  readonly memberId?: string
  /**
   * Returns the only broker whose responses extend `ownsUntil`. By default, any broker's responses
   * do.
   */
  readonly coordinator?: () => number | undefined
  /** The processing time per record. */
  readonly workMs: number
  readonly work?: Work
  /** Called whenever the consumer's state changes. */
  changed(what: ConsumerState): void
}

export interface ConsumerState {
  readonly state: 'joining' | 'reading' | 'working' | 'left'
  readonly reads: Readonly<Record<string, number>>
  /** The committed offsets that the coordinator reported for the latest assignment. */
  readonly committed?: Readonly<Record<string, number | undefined>> | undefined
  readonly seen: readonly string[]
}

const MAX_SEEN = 50
const RETRY_MS = 200
const MAX_SEEK_RETRIES = 10

export class LabConsumer {
  readonly #options: ConsumerOptions
  readonly #consumer: Consumer
  #now: ConsumerState = { state: 'joining', reads: {}, seen: [] }
  #isLeaving = false
  /** The seeks that wait for the current poll to end, by partition. */
  readonly #dueSeeks = new Map<number, Seek['to']>()
  /** The seeks whose offset no Fetch response has confirmed yet, by partition. */
  readonly #openSeeks = new Map<number, Seek>()
  /** When the consumer sent the last join or heartbeat that the coordinator accepted. */
  #sessionRenewedAt = 0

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
      // The application calls `leaveUntilNextPoll` itself when its poll has taken too long.
      maxPollIntervalMs: Infinity,
      createsTopics: true,
      onlyCommitted: options.onlyCommitted,
      reset: () => options.startsAt ?? 'earliest',
      onSessionRenewed: (sentAt, node) => {
        if (coordinator === undefined || coordinator() === node) this.#sessionRenewedAt = sentAt
      },
    })
    this.#consumer.subscribe([topic], {
      revoked: (partitions) => this.#revoke(partitions),
      assigned: (partitions) => this.#startPartitions(partitions),
    })
    void this.#run()
  }

  /**
   * The earliest time at which the session can expire. The group must not reassign the consumer's
   * partitions before then.
   */
  get ownsUntil(): number {
    return this.#sessionRenewedAt + this.#options.sessionTimeoutMs
  }

  /** Leaves the group explicitly, so that other members take over immediately. */
  async leave(): Promise<void> {
    this.#isLeaving = true
    this.#updateState({ state: 'left', reads: {} })
    await this.#consumer.close()
    await this.#options.client.close()
  }

  /**
   * Leaves the group while `Polls.take` is still processing records, as if max.poll.interval.ms had
   * expired. The coordinator rejects the consumer's commits, and the consumer rejoins when the poll
   * is over.
   */
  stepOut(): Promise<void> {
    return this.#consumer.leaveUntilNextPoll()
  }

  /**
   * Call this after the topic has gained partitions. In the classic protocol, a member must trigger
   * the rebalance.
   */
  refresh(): void {
    this.#options.client.invalidateTopic(this.#options.topic)
    if (this.#options.memberId === undefined) this.#consumer.rejoin()
  }

  /**
   * Commits the next offset to read for each partition. Rejects with KafkaError, PeerError or
   * ClientError.
   */
  commit(offsets: ReadonlyMap<number, number>): Promise<void> {
    const { topic } = this.#options
    return this.#consumer.commit(
      Array.from(offsets, ([partition, offset]) => ({ topic, partition, offset })),
    )
  }

  /** Seeks before the next poll, in one assigned partition (such as orders-0) or in all. */
  seek(to: Seek['to'], name?: string): void {
    for (const assigned of this.#consumer.assignment())
      if (name === undefined || name === formatTopicPartition(assigned))
        this.#dueSeeks.set(assigned.partition, to)
  }

  async #run(): Promise<void> {
    while (!this.#isLeaving) {
      try {
        await this.#poll()
      } catch {
        // A commit was rejected or a broker is unavailable, so rejoin and resume from the committed
        // offsets.
        this.#consumer.rejoin()
        await this.#options.client.sleep(RETRY_MS)
      }
    }
  }

  async #revoke(partitions: readonly TopicPartition[]): Promise<void> {
    for (const { partition } of partitions) {
      this.#dueSeeks.delete(partition)
      this.#openSeeks.delete(partition)
    }
    const names = partitions.map(formatTopicPartition)
    // In the consumer protocol, a member continues to read the partitions that are not revoked.
    const kept = Object.entries(this.#now.reads).filter(([name]) => !names.includes(name))
    this.#updateState({
      reads: Object.fromEntries(kept),
      ...(kept.length === 0 && { state: 'joining' }),
    })
    await this.#options.polls?.beforeJoin()
  }

  async #startPartitions(added: readonly TopicPartition[]): Promise<void> {
    const { client, group, topic, startsAt = 'earliest', work } = this.#options
    const consumer = this.#consumer
    const known = (await committedOffsets(client, group)).get(topic)
    for (const one of added) consumer.seek(one, known?.get(one.partition) ?? startsAt)
    const all = consumer.assignment().sort((one, other) => one.partition - other.partition)
    const reads: Record<string, number> = {}
    for (const one of all) reads[formatTopicPartition(one)] = await consumer.position(one)
    await work?.begin?.(all.map(({ partition }) => partition))
    const committed = Object.fromEntries(
      all.map((one) => [formatTopicPartition(one), known?.get(one.partition)]),
    )
    // Another rebalance may have started in the meantime.
    if (consumer.isSettled()) this.#updateState({ state: 'reading', reads, committed })
  }

  async #poll(): Promise<void> {
    const { commits, polls, topic } = this.#options
    for (const [partition, to] of this.#dueSeeks) {
      this.#dueSeeks.delete(partition)
      this.#consumer.seek({ topic, partition }, to)
      const seek = { to, offset: await this.#position({ topic, partition }) }
      this.#openSeeks.set(partition, seek)
      this.#reportSeek(partition, seek)
    }
    const maxRecords = polls?.maxRecords() ?? (commits === 'after each batch' ? Infinity : 1)
    // Use a short timeout, because max.poll.records may change while no records arrive.
    const timeoutMs = polls === undefined ? Infinity : RETRY_MS
    const polled = await this.#consumer.poll({ timeoutMs, maxRecords })
    for (const { partition, fromOffset } of polled) {
      const seek = this.#openSeeks.get(partition)
      this.#openSeeks.delete(partition)
      if (seek !== undefined && seek.offset !== fromOffset)
        this.#reportSeek(partition, { ...seek, resetTo: fromOffset })
    }
    const records = polled.flatMap((one) => one.records)
    if (records.length === 0) return
    if (polls !== undefined) {
      await polls.take(records)
      this.#updateState({ reads: this.#positionsAfter(records) })
      return
    }
    for (const record of records) await this.#processRecord(record)
    if (commits === 'never') return
    await this.commit(new Map(records.map(({ partition, offset }) => [partition, offset + 1])))
  }

  /** Repeats a failed lookup, because the rejoin after a failure would discard the seek. */
  #position(partition: TopicPartition, retries = MAX_SEEK_RETRIES): Promise<number> {
    const position = this.#consumer.position(partition)
    return retries === 0 ? position : position.catch(() => this.#position(partition, retries - 1))
  }

  #reportSeek(partition: number, seek: Seek): void {
    const name = formatTopicPartition({ topic: this.#options.topic, partition })
    this.#updateState({ reads: { ...this.#now.reads, [name]: seek.resetTo ?? seek.offset } })
    this.#options.polls?.moved(partition, seek)
  }

  async #processRecord(record: ConsumedRecord): Promise<void> {
    const { client, workMs, work } = this.#options
    this.#updateState({ state: 'working' })
    await client.sleep(workMs)
    await work?.take(record)
    const seen = [
      ...this.#now.seen,
      record.value === null ? 'a deletion' : displayText(record.value),
    ].slice(-MAX_SEEN)
    this.#updateState({ state: 'reading', reads: this.#positionsAfter([record]), seen })
  }

  #positionsAfter(records: readonly ConsumedRecord[]): Record<string, number> {
    const reads = { ...this.#now.reads }
    for (const { partition, offset } of records) {
      const name = formatTopicPartition({ topic: this.#options.topic, partition })
      if (name in reads) reads[name] = offset + 1
    }
    return reads
  }

  /**
   * Updates the state and reports it. After the consumer has left, updates from a record that was
   * still being processed are ignored.
   */
  #updateState(what: Partial<ConsumerState>): void {
    if (this.#isLeaving && what.state !== 'left') return
    this.#now = { ...this.#now, ...what }
    this.#options.changed(this.#now)
  }
}
