// Remembers in which partitions some keys of an input topic are, and which hashes explain that.
import { getOrCreate } from '../../../../base/maps.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  consume,
  type ConsumedRecord,
  LATEST,
  type Partitioner,
  PARTITIONERS,
  partitionOfKey,
  topicOffsets,
} from '../../../client/index.ts'

/** The first records of each poll are sampled. Of the others, only those that break the pattern. */
const SAMPLED_PER_POLL = 32
const MAX_KEYS = 10_000
const MAX_KEY_BYTES = 1024
/** A survey reads about this many of the topic's latest records, for at most SURVEY_MS. */
const SURVEY_RECORDS = 10_000
const SURVEY_MS = 1500

export interface SampledTopic {
  readonly topic: string
  readonly topicId: string
  readonly partitionCount: number
  /** The size of the window at the end of each key, which is not hashed. */
  readonly windowBytes: number
}

/** The lowest and the highest timestamp of a key's records in one partition. */
interface TimeRange {
  from: number
  to: number
}

export interface SampledRecord {
  readonly key: Uint8Array
  readonly partition: number
  readonly timestamp: number
}

export class KeySample {
  readonly of: SampledTopic
  /** The hashes that fit all sampled keys. */
  #hashes: readonly Partitioner[] = PARTITIONERS
  readonly #places = new Map<string, Map<number, TimeRange>>()
  #hasSurveyed = false
  #hasSurveyedMix = false

  constructor(of: SampledTopic) {
    this.of = of
  }

  get size(): number {
    return this.#places.size
  }

  /** The only known hash that fits all sampled keys, if there is one. */
  get hash(): Partitioner | undefined {
    return this.#hashes.length === 1 ? this.#hashes[0] : undefined
  }

  get firstKey(): Uint8Array {
    return Buffer.from(this.#places.keys().next().value!, 'latin1')
  }

  placesOf(key: Uint8Array): ReadonlyMap<number, Readonly<TimeRange>> {
    return this.#places.get(binaryString(key)) ?? new Map()
  }

  partitionOf(key: Uint8Array, hash?: Partitioner): number {
    const { windowBytes, partitionCount } = this.of
    const hashed = windowBytes === 0 ? key : key.subarray(0, key.length - windowBytes)
    return partitionOfKey(hashed, partitionCount, hash)
  }

  /** Samples the records of a poll, and returns those that it has chosen. */
  add(records: readonly ConsumedRecord[], partition: number): SampledRecord[] {
    const chosen: SampledRecord[] = []
    for (let i = 0; i < records.length; i++) {
      const hash = this.#hashes[0]
      if (i >= SAMPLED_PER_POLL && hash === undefined) break
      const { key, timestamp } = records[i]!
      if (key === null || key.length > MAX_KEY_BYTES) continue
      if (i >= SAMPLED_PER_POLL && this.partitionOf(key, hash) === partition) continue
      this.#remember({ key, partition, timestamp })
      chosen.push({ key, partition, timestamp })
    }
    return chosen
  }

  #remember({ key, partition, timestamp }: SampledRecord): void {
    const hashes = this.#hashes.filter((hash) => this.partitionOf(key, hash) === partition)
    const isTelling = hashes.length < this.#hashes.length
    this.#hashes = hashes
    const text = binaryString(key)
    if (this.size >= MAX_KEYS && !isTelling && !this.#places.has(text)) return
    const places = getOrCreate(this.#places, text, () => new Map())
    const range = getOrCreate(places, partition, () => ({ from: timestamp, to: timestamp }))
    range.from = Math.min(range.from, timestamp)
    range.to = Math.max(range.to, timestamp)
  }

  /**
   * Samples the latest records of all partitions, which an earlier run or another instance may have
   * processed. It does so once if the task has resumed, and once when no known hash fits any more.
   */
  async survey(shared: Client, { isResumed }: { isResumed: boolean }): Promise<void> {
    const isMixed = this.#hashes.length === 0
    const isDue = isMixed ? !this.#hasSurveyedMix : isResumed && !this.#hasSurveyed
    this.#hasSurveyed = true
    this.#hasSurveyedMix = isMixed
    if (!isDue) return
    const client = shared.fork()
    const { clock } = client
    const alarm = clock.at(clock.monotonic() + SURVEY_MS, () => void client.close())
    // An unavailable partition must not delay the others, so the sample may stay incomplete.
    await this.#readLatest(client).catch(() => undefined)
    alarm.cancel()
    await client.close()
    this.#hasSurveyedMix = this.#hashes.length === 0
  }

  async #readLatest(client: Client): Promise<void> {
    const { topic, partitionCount } = this.of
    const ends = (await topicOffsets(client, [await client.topic(topic)], LATEST)).get(topic) ?? []
    const count = Math.ceil(SURVEY_RECORDS / partitionCount)
    const from = new Map(
      Array.from(ends, ([partition, end]) => [partition, Math.max(0, end - count)]),
    )
    const options = {
      codecs: new Codecs(),
      committed: true,
      from,
      reset: () => 'earliest' as const,
    }
    for await (const records of consume(client, topic, options)) {
      for (const { key, partition, timestamp } of records) {
        if (key !== null && key.length <= MAX_KEY_BYTES)
          this.#remember({ key, partition, timestamp })
      }
    }
  }
}
