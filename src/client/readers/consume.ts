// Consumes some or all partitions of a topic without a consumer group, and never commits offsets.
// It reads uncommitted records too, unless the `committed` option is set.
import { pushAll } from '../../../base/arrays.ts'
import { isMap } from '../../../base/built-in-types.ts'
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/index.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { isRetriableError, KafkaError, noPartitionError, recreatedError } from '../errors.ts'
import { Fetcher, type FetcherOptions } from '../fetch/fetcher.ts'
import { byLeader } from '../connection/leaders.ts'
import { Notifier } from '../connection/notifier.ts'
import type { ConsumedRecord } from '../records/record-view.ts'
import { LAST_STABLE, type StartingPoint } from '../admin/topic-offsets.ts'
import { offsetsFromLeaders, type OffsetsQuery, sendListOffsets } from '../admin/topic-offsets.ts'
import type { TopicStatus } from '../connection/topic-tracker.ts'
import { TimeMerge } from './time-merge.ts'

export { type ConsumedRecord, EARLIEST, LAST_STABLE, LATEST, type StartingPoint }

export interface ConsumeOptions {
  readonly codecs: Codecs
  /**
   * Where to start: 'earliest', 'latest', a timestamp, or an offset for each partition. Default:
   * 'earliest'.
   */
  readonly from?: StartingPoint | Map<number, number>
  /**
   * Returns where to resume when an offset is out of range, or undefined to fail instead. By
   * default, the reader resumes at the end if `from` is 'latest', fails if `from` holds explicit
   * offsets, and otherwise resumes at the oldest record.
   */
  readonly reset?: () => StartingPoint | undefined
  /** Without `follow`, the end offsets of the partitions in `from`, if they are already known. */
  readonly until?: Map<number, number>
  /** The partitions to read. Default: all. */
  readonly partitions?: readonly number[]
  /**
   * Keep waiting for new records. By default, reading stops at the end offsets that the partitions
   * had when it started.
   */
  readonly follow?: boolean
  /**
   * Merge the partitions by timestamp, unless `follow` is set. Partitions that have no leader at the
   * start come last. Default: false.
   */
  readonly byTime?: boolean
  /**
   * Skip the records of aborted and open transactions (isolation.level=read_committed). Default:
   * false.
   */
  readonly committed?: boolean
  /** Ends the iteration when aborted. */
  readonly signal?: AbortSignal
  /** Yield the records as RecordView objects instead of plain objects. Default: false. */
  readonly asViews?: boolean
  readonly maxWaitMs?: number
  readonly maxBytes?: number
  /** Overrides the options of the fetcher, such as its size limits. */
  readonly fetching?: Partial<FetcherOptions>
  /**
   * With `follow`, new partitions are discovered within this many milliseconds
   * (metadata.max.age.ms). Default: 60,000.
   */
  readonly metadataMaxAgeMs?: number
  /**
   * Called with the error when reading stalls, and with null when it resumes. If this is set, the
   * reader waits out any outage once it has its starting offsets. If not, it retries transient
   * errors for the client's request timeout.
   */
  readonly onRetriableError?: (error: Error | null) => void
}

type Starts = Map<number, number | StartingPoint>

const METADATA_MAX_AGE_MS = 60_000
/** A merge holds one response of each partition, so the partitions share this limit. */
const MAX_MERGE_BYTES = 64 * 1024 * 1024
const MAX_PARTITION_BYTES = 1024 * 1024
/** The partitions share this many decoded records, so that few survive a garbage collection. */
const MERGE_RECORDS = 8192
const MERGE_STEP = { minRecords: 16, maxRecords: 512, bytes: 8 * 1024 * 1024 }

/**
 * Looks up an offset in each of the given partitions, by timestamp or by LATEST, EARLIEST or
 * LAST_STABLE. The result is -1 if no record is at or after the timestamp. Retries during leader
 * changes. Rejects with KafkaError, PeerError or ClientError.
 */
export function listOffsets(
  client: Client,
  topic: string,
  partitions: readonly number[],
  place: number | typeof LAST_STABLE,
): Promise<Map<number, number>> {
  const send = async (query: OffsetsQuery) => (await sendListOffsets(client, [query]))[0]
  return offsetsFromLeaders(client, { name: topic, partitions, place }, send)
}

/**
 * Yields a topic's records as they arrive, in order within each partition. When following all
 * partitions, it also reads partitions that are added later. If the topic is recreated, a reader
 * that has `follow` set and may reset its offsets reads the new topic from the beginning, and any
 * other reader fails. A partition without a leader does not delay the others.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export async function* consume(
  client: Client,
  topic: string,
  options: ConsumeOptions,
): AsyncGenerator<ConsumedRecord[], void, void> {
  const found = await client.topic(topic)
  const all = options.partitions ?? found.partitions.map((each) => each.partitionIndex)
  const offline = isMap(options.from) ? [] : (byLeader(found, all).get(-1) ?? [])
  const led = all.filter((partition) => !offline.includes(partition))
  if (options.follow === true) {
    const starts: Starts = await startingOffsets(client, topic, led, options)
    for (const one of offline) starts.set(one, (options.from ?? 'earliest') as StartingPoint)
    return yield* new TopicReader(client, topic, options).read(found, starts, null)
  }
  const end = options.committed === true ? LAST_STABLE : LATEST
  for (const partitions of [led, offline]) {
    if (partitions.length === 0 || options.signal?.aborted === true) continue
    const starts = await startingOffsets(client, topic, partitions, options)
    const ends = options.until ?? (await listOffsets(client, topic, partitions, end))
    if (options.byTime !== true || starts.size === 1) {
      yield* new TopicReader(client, topic, options).read(found, starts, ends)
      continue
    }
    const share = Math.min(MAX_PARTITION_BYTES, Math.ceil(MAX_MERGE_BYTES / starts.size))
    const merging = { ...options, fetching: { partitionMaxBytes: share, ...options.fetching } }
    yield* new TopicReader(client, topic, merging).readByTime(found, starts, ends)
  }
}

/**
 * Resolves the `from` option to an offset for each partition. Rejects with KafkaError, PeerError or
 * ClientError.
 */
export async function startingOffsets(
  client: Client,
  topic: string,
  partitions: readonly number[],
  options: Pick<ConsumeOptions, 'from' | 'committed'>,
): Promise<Map<number, number>> {
  const from = options.from ?? 'earliest'
  if (isMap(from)) return new Map(from)
  if (from === 'earliest') return listOffsets(client, topic, partitions, EARLIEST)
  // A read_committed consumer must not skip the records of a transaction that is still open.
  const end = options.committed === true ? LAST_STABLE : LATEST
  const latest = await listOffsets(client, topic, partitions, end)
  if (from === 'latest') return latest
  const byTime = await listOffsets(client, topic, partitions, from.timestamp)
  for (const [partition, at] of byTime) if (at < 0) byTime.set(partition, latest.get(partition)!)
  return byTime
}

/** Decides which partitions `consume` reads, when it stops, and which errors it gives up on. */
class TopicReader {
  readonly #client: Client
  readonly #topic: string
  readonly #options: ConsumeOptions
  readonly #fetcher: Fetcher
  readonly #notifier: Notifier
  #isReported = false

  constructor(client: Client, topic: string, options: ConsumeOptions) {
    this.#client = client
    this.#topic = topic
    this.#options = options
    this.#notifier = new Notifier(client.clock)
    const owner = {
      client,
      fetching: client,
      notifier: this.#notifier,
      isFatal: (error: Error, failingMs: number) =>
        options.onRetriableError === undefined
          ? !client.isTransient(error) || failingMs >= client.requestTimeoutMs
          : !isRetriableError(error),
      onTopicMetadata: (found: TopicMetadata, status: TopicStatus) => this.#update(found, status),
    }
    this.#fetcher = new Fetcher(owner, {
      codecs: options.codecs,
      reset: () => resetOf(options),
      onlyCommitted: options.committed,
      fetchMaxWaitMs: options.maxWaitMs,
      fetchMaxBytes: options.maxBytes,
      ...options.fetching,
      metadataMaxAgeMs: options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS,
      onRetriableError: (error) => this.#report(error),
    })
  }

  /** Reads from `positions` to `ends`, or without an end if `ends` is null. */
  async *read(
    found: TopicMetadata,
    positions: Starts,
    ends: ReadonlyMap<number, number> | null,
  ): AsyncGenerator<ConsumedRecord[], void, void> {
    const fetcher = this.#fetcher
    const topic = this.#topic
    const { signal } = this.#options
    for (const [partition, offset] of positions) {
      const end = ends === null ? Infinity : (ends.get(partition) ?? 0)
      if (typeof offset !== 'number') {
        fetcher.add({ topic, partition })
        fetcher.seek({ topic, partition }, offset)
      } else if (offset < end) fetcher.addAt({ topic, partition }, offset, end)
    }
    fetcher.setMetadata([found])
    try {
      for (;;) {
        if (signal?.aborted === true) return
        const polled = fetcher.step(this.#options.asViews)
        if (polled.length === 0) fetcher.throwIfFailed()
        if (this.#isReported && !fetcher.isFailing()) this.#report(null)
        const records: ConsumedRecord[] = []
        for (const one of polled) pushAll(records, one.records)
        if (records.length > 0) yield records
        else if (polled.length === 0 && fetcher.isAtEnd()) return
        await fetcher.ready(signal)
      }
    } catch (error) {
      this.#client.invalidateTopic(topic)
      throw error
    } finally {
      fetcher.clear()
    }
  }

  /** Like `read`, but pauses each partition until the merge needs its next records. */
  async *readByTime(
    found: TopicMetadata,
    starts: ReadonlyMap<number, number>,
    ends: ReadonlyMap<number, number>,
  ): AsyncGenerator<ConsumedRecord[], void, void> {
    const fetcher = this.#fetcher
    const topic = this.#topic
    const { signal, asViews = false } = this.#options
    const endOf = (partition: number): number => ends.get(partition) ?? 0
    const unread = [...starts].filter(([partition, start]) => start < endOf(partition))
    for (const [partition, start] of unread)
      fetcher.addAt({ topic, partition }, start, endOf(partition))
    fetcher.setMetadata([found])
    const merge = new TimeMerge<ConsumedRecord>(unread.map(([partition]) => partition))
    const { minRecords, maxRecords, bytes } = MERGE_STEP
    const share = Math.max(minRecords, Math.floor(MERGE_RECORDS / unread.length))
    const budget = { records: Math.min(share, maxRecords), bytes, isEmpty: true, asViews }
    const name = (partition: number) => ({ topic, partition })
    let records: ConsumedRecord[] = []
    let unpaused = [...merge.awaited]
    try {
      while (merge.awaited.size > 0) {
        if (signal?.aborted === true) return
        if (records.length === 0) fetcher.throwIfFailed()
        let hasMoved = false
        for (const partition of merge.awaited) {
          const polled = fetcher.takeOf(name(partition), { ...budget })
          // Retention can move the position to the end without a poll result.
          const position = polled?.nextOffset ?? fetcher.offsetAndEpochOf(name(partition))?.offset
          merge.add(partition, polled?.records ?? [], (position ?? -1) >= endOf(partition))
          hasMoved ||= polled !== undefined
        }
        hasMoved ||= merge.awaited.size === 0
        pushAll(records, merge.take())
        if (hasMoved && merge.awaited.size > 0 && records.length < maxRecords) continue
        for (const partition of unpaused) fetcher.pause(name(partition), true)
        unpaused = [...merge.awaited]
        for (const partition of unpaused) fetcher.pause(name(partition), false)
        const isStalled = !hasMoved && records.length === 0
        if (records.length > 0) yield records
        records = []
        if (isStalled) fetcher.throwIfFailed()
        fetcher.startLookups()
        fetcher.fetch()
        await (isStalled ? this.#notifier.wait(Infinity, signal) : this.#client.yieldToEventLoop())
      }
    } catch (error) {
      this.#client.invalidateTopic(topic)
      throw error
    } finally {
      fetcher.clear()
    }
  }

  #report(error: Error | null): void {
    if (this.#isReported === (error !== null) && error?.name !== 'StaleMetadata') return
    this.#isReported = error !== null
    this.#options.onRetriableError?.(error)
  }

  /** Applies new metadata: the topic may be deleted or recreated, or have more partitions. */
  #update(found: TopicMetadata, status: TopicStatus): void {
    const fetcher = this.#fetcher
    const topic = this.#topic
    const { follow = false, partitions, from } = this.#options
    if (status === 'deleted') fetcher.clear(new KafkaError(found.errorCode, `topic ${topic}`))
    if (found.errorCode !== errors.NONE) return
    const isRecreated = status === 'recreated'
    if (isRecreated && (!follow || resetOf(this.#options) === undefined)) {
      return fetcher.clear(recreatedError(topic))
    }
    const followsAll = follow && partitions === undefined && !isMap(from)
    const existing = new Set(found.partitions.map(({ partitionIndex }) => partitionIndex))
    for (const partition of existing) {
      const isRead = fetcher.has({ topic, partition })
      if (isRead ? isRecreated : followsAll) fetcher.addAt({ topic, partition }, 0)
    }
    for (const missing of fetcher
      .partitions()
      .filter(({ partition }) => !existing.has(partition))) {
      if (followsAll) fetcher.remove(missing)
      else fetcher.clear(noPartitionError(topic, missing.partition))
    }
  }
}

function resetOf({ from, reset }: ConsumeOptions): StartingPoint | undefined {
  if (reset !== undefined) return reset()
  if (isMap(from)) return undefined
  return from === 'latest' ? 'latest' : 'earliest'
}
