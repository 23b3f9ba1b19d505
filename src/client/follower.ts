// Reads the committed records of many topics at once, for as long as it takes: one request at a
// time for each leader, whatever the number of topics. Knows neither groups nor commits; whoever
// takes the records may hold the reading up.
import { Fetch } from '../../protocol/api/01-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import { abortedAmong } from './aborted.ts'
import type { Client } from './client.ts'
import { decodedParts, EARLIEST, listOffsets } from './consume.ts'
import { KafkaError } from './errors.ts'
import type { TopicPartition } from './topic-partition.ts'

export interface FollowerOptions {
  /** For the reading alone: a request that waits for records holds up those behind it. */
  readonly client: Client
  /** For questions that must not wait. */
  readonly asking: Client
  readonly codecs: Codecs
  /** Takes the records of a partition; the next ones are read when it settles. */
  readonly take: (from: TopicPartition, records: readonly DecodedRecord[]) => Promise<void> | void
  /** A topic is not there any more. */
  readonly gone: (topic: string) => void
}

const MAX_WAIT_MS = 200
const RETRY_MS = 100
const MAX_BYTES = 8 * 1024 * 1024
const PARTITION_BYTES = 256 * 1024
const OF_A_DELETED_TOPIC: readonly number[] = [
  errors.UNKNOWN_TOPIC_OR_PARTITION,
  errors.UNKNOWN_TOPIC_ID,
  errors.INCONSISTENT_TOPIC_ID,
]

/** A topic as a Fetch asks for it. */
interface Wanted {
  readonly topic: string
  readonly topicId: string
  readonly partitions: readonly {
    readonly partition: number
    readonly fetchOffset: number
    readonly partitionMaxBytes: number
  }[]
}

export class Follower {
  readonly #options: FollowerOptions
  /** The next offset of each partition, by topic. */
  readonly #topics = new Map<string, Map<number, number>>()
  /** Leaders that are being read from. */
  readonly #reading = new Set<number>()
  #isClosed = false

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  /** `from`: the next offset of each partition; others are read from their beginning. */
  add(topic: string, from: ReadonlyMap<number, number>): void {
    if (this.#isClosed || this.#topics.has(topic)) return
    this.#topics.set(topic, new Map(from))
    void this.#spread()
  }

  remove(topic: string): void {
    this.#topics.delete(topic)
  }

  close(): void {
    this.#isClosed = true
    this.#topics.clear()
  }

  /** Starts to read from every leader that is not read from yet. Never rejects. */
  async #spread(): Promise<void> {
    const { client } = this.#options
    for (const name of this.#topics.keys()) {
      try {
        const { partitions } = await client.topicInService(name)
        for (const { leaderId } of partitions) {
          if (this.#reading.has(leaderId) || this.#isClosed) continue
          this.#reading.add(leaderId)
          void this.#readFrom(leaderId)
        }
      } catch (error) {
        if ((error as { errorCode?: unknown }).errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) {
          this.#lose(name)
        } else if (!this.#isClosed) {
          await client.sleep(RETRY_MS)
          void this.#spread()
          return
        }
      }
    }
  }

  /** Reads until nothing is left that this node leads. Never rejects. */
  async #readFrom(leader: number): Promise<void> {
    const { client } = this.#options
    while (!this.#isClosed) {
      try {
        const topics = await this.#wanted(leader)
        if (topics.length === 0) break
        await this.#read(leader, topics)
      } catch {
        // Whatever it was (a connection, a leader that moved), asking again finds the way.
        for (const topic of this.#topics.keys()) client.forget(topic)
        await client.sleep(RETRY_MS)
        break
      }
    }
    this.#reading.delete(leader)
    if (!this.#isClosed) void this.#spread()
  }

  async #wanted(leader: number): Promise<Wanted[]> {
    const wanted: Wanted[] = []
    for (const [name, positions] of this.#topics) {
      const { topicId, partitions } = await this.#options.client.topicInService(name)
      const led = partitions
        .filter(({ leaderId }) => leaderId === leader)
        .map(({ partitionIndex }) => ({
          partition: partitionIndex,
          // A partition that was added later is read from its beginning.
          fetchOffset: positions.get(partitionIndex) ?? 0,
          partitionMaxBytes: PARTITION_BYTES,
        }))
      if (led.length > 0) wanted.push({ topic: name, topicId, partitions: led })
    }
    return wanted
  }

  async #read(leader: number, topics: readonly Wanted[]): Promise<void> {
    const { client, codecs, take } = this.#options
    const limits = { maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes: MAX_BYTES, isolationLevel: 1 }
    const reply = await client.send(
      Fetch,
      { ...limits, topics, forgottenTopicsData: [] },
      { to: leader },
    )
    for (const { topic, topicId, partitions } of reply.responses) {
      // Up to version 12 a topic is answered by its name, from 13 on by its id.
      const name = topic === '' ? topics.find((each) => each.topicId === topicId)?.topic : topic
      const positions = name === undefined ? undefined : this.#topics.get(name)
      if (name === undefined || positions === undefined) continue
      for (const { partitionIndex, errorCode, records, abortedTransactions } of partitions) {
        if (errorCode !== errors.NONE) await this.#recover(name, partitionIndex, errorCode)
        if (errorCode !== errors.NONE || records === null) continue
        let found: DecodedRecord[] = []
        const from = positions.get(partitionIndex) ?? 0
        const source = { topic: name, partition: partitionIndex }
        const isAborted = abortedAmong(records, abortedTransactions ?? [])
        for (const part of decodedParts(records, codecs)) {
          const committed = isAborted(part.batch.baseOffset) ? [] : part.records
          for (const record of committed) if (record.offset >= from) found.push(record)
          if (part.goesOn) {
            if (found.length > 0) await take(source, found)
            found = []
            await client.pause()
          } else positions.set(partitionIndex, part.batch.nextOffset)
        }
        if (found.length > 0) await take(source, found)
      }
    }
  }

  async #recover(topic: string, partition: number, errorCode: number): Promise<void> {
    if (errorCode === errors.OFFSET_OUT_OF_RANGE) {
      const start = await listOffsets(this.#options.asking, topic, [partition], EARLIEST)
      this.#topics.get(topic)?.set(partition, start.get(partition) ?? 0)
    } else if (OF_A_DELETED_TOPIC.includes(errorCode)) this.#lose(topic)
    else throw new KafkaError(errorCode, `fetch ${topic}-${partition}`)
  }

  #lose(topic: string): void {
    const { client, asking, gone } = this.#options
    client.forget(topic)
    asking.forget(topic)
    if (this.#topics.delete(topic)) gone(topic)
  }
}
