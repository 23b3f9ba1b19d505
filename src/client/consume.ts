// Consumes some or all partitions of a topic without a consumer group, and never commits offsets.
// It reads uncommitted records too, unless the `committed` option is set.
import { isMap } from '../../base/built-in-types.ts'
import { ListOffsets } from '../../protocol/api/02-list-offsets.ts'
import { errors } from '../../protocol/errors.ts'
import {
  type DecodedPart,
  decodePart,
  readParts,
  type RecordsPart,
} from '../../protocol/records/decode-parts.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import type { Client, TopicMetadata } from './client.ts'
import { createAbortedFilter } from './aborted.ts'
import { asError, ClientError, isRetriableError, KafkaError, readError } from './errors.ts'
import { type FetchedBatches, fetchBatches } from './fetch-batches.ts'
import { type OffsetAndMetadata, NO_EPOCH } from './group-offsets.ts'
import { hasOlderEpoch } from './leader-epochs.ts'
import { headerOf, RecordView } from './record-view.ts'

export const LATEST = -1
export const EARLIEST = -2
/**
 * Selects the last stable offset, which is where the log ends for read_committed consumers: the
 * start of the earliest open transaction.
 */
export const LAST_STABLE = 'last stable'

export interface ConsumedRecord extends DecodedRecord {
  readonly partition: number
  /** The producer id, or -1 if the producer is not idempotent. */
  readonly producerId: number
  readonly isTransactional: boolean
  /** Set if the broker assigned the timestamp (LogAppendTime). */
  readonly isLogAppendTime?: true
}

/**
 * Where to start reading: at the oldest record, at the end of the log, or at the first record at or
 * after a timestamp.
 */
export type StartingPoint = 'earliest' | 'latest' | { readonly timestamp: number }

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
  /**
   * Called with a partition's new position after the caller has consumed all records before it. The
   * position also moves past transaction markers and aborted records, and changes on an offset
   * reset.
   */
  readonly moved?: (partition: number, place: OffsetAndMetadata) => void
  /** The partitions to read. Default: all. */
  readonly partitions?: readonly number[]
  /**
   * Keep waiting for new records. By default, reading stops at the end offsets that the partitions
   * had when it started.
   */
  readonly follow?: boolean
  /**
   * Skip the records of aborted and open transactions (isolation.level=read_committed). Default:
   * false.
   */
  readonly committed?: boolean
  /** Ends the iteration when aborted. */
  readonly signal?: AbortSignal
  readonly maxWaitMs?: number
  readonly maxBytes?: number
  /**
   * With `follow`, new partitions are discovered within this many milliseconds
   * (metadata.max.age.ms). Default: 60,000.
   */
  readonly metadataMaxAgeMs?: number
  /**
   * Called with the error when reading stalls, and with null when it resumes. If this is set, the
   * reader waits out any outage once it has its starting offsets. If not, it fails immediately
   * after a lost connection, and retries a retriable error code only for the client's request
   * timeout.
   */
  readonly trouble?: (error: Error | null) => void
}

const RETRY_MS = 100
const MAX_RETRY_MS = 1000
const METADATA_MAX_AGE_MS = 60_000
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/**
 * Looks up an offset in each of the given partitions, by timestamp or by LATEST, EARLIEST or
 * LAST_STABLE. The result is -1 if no record is at or after the timestamp. Retries during leader
 * changes. Rejects with KafkaError, PeerError or ClientError.
 */
export async function listOffsets(
  client: Client,
  topic: string,
  partitions: readonly number[],
  place: number | typeof LAST_STABLE,
): Promise<Map<number, number>> {
  const deadline = client.clock.monotonic() + client.requestTimeoutMs
  for (;;) {
    try {
      return await askLeaders(client, topic, partitions, place)
    } catch (error) {
      const isLeaderChange = error instanceof KafkaError && LEADER_CHANGES.has(error.errorCode)
      if (!isLeaderChange || client.clock.monotonic() > deadline) throw error
      await client.sleep(RETRY_MS)
    }
  }
}

/**
 * Errors caused by a leader change. A new leader returns OFFSET_NOT_AVAILABLE until its high
 * watermark has caught up with the previous leader's.
 */
const LEADER_CHANGES: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.OFFSET_NOT_AVAILABLE,
])

async function askLeaders(
  client: Client,
  topic: string,
  partitions: readonly number[],
  place: number | typeof LAST_STABLE,
): Promise<Map<number, number>> {
  const timestamp = place === LAST_STABLE ? LATEST : place
  const found = await client.topic(topic)
  const offsets = new Map<number, number>()
  for (const [leader, group] of byLeader(found, partitions)) {
    const asked = group.map((partitionIndex) => ({ partitionIndex, timestamp }))
    const draft = {
      replicaId: -1,
      isolationLevel: place === LAST_STABLE ? 1 : 0,
      topics: [{ name: topic, partitions: asked }],
      timeoutMs: client.requestTimeoutMs,
    }
    const reply = await client.send(ListOffsets, draft, { to: leader })
    for (const { partitionIndex, errorCode, offset } of reply.topics[0]?.partitions ?? []) {
      if (errorCode === errors.NONE) offsets.set(partitionIndex, offset)
      else {
        client.forget(topic)
        throw new KafkaError(errorCode, `Failed to list offsets of ${topic}-${partitionIndex}`)
      }
    }
  }
  return offsets
}

/**
 * Yields a topic's records as they arrive, in order within each partition. When following all
 * partitions, it also reads partitions that are added later. If the topic is recreated, a reader
 * that has `follow` set and may reset its offsets reads the new topic from the beginning, and any
 * other reader fails. Rejects with KafkaError, PeerError or ClientError.
 */
export async function* consume(
  client: Client,
  topic: string,
  options: ConsumeOptions,
): AsyncGenerator<ConsumedRecord[], void, void> {
  const found = await client.topic(topic)
  const partitions = options.partitions ?? found.partitions.map((each) => each.partitionIndex)
  const positions = await startingOffsets(client, topic, partitions, options)
  const end = options.committed === true ? LAST_STABLE : LATEST
  const ends = options.follow === true ? null : await listOffsets(client, topic, partitions, end)
  yield* new TopicReader(client, { topic: found, positions, ends }, options).read()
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

/**
 * Groups partitions by the node id of their leader. Throws KafkaError if a partition does not
 * exist.
 */
export function byLeader(
  topic: TopicMetadata,
  partitions: readonly number[],
): Map<number, number[]> {
  const groups = new Map<number, number[]>()
  for (const partition of partitions) {
    const leader = topic.partitions.find((each) => each.partitionIndex === partition)?.leaderId
    if (leader === undefined) {
      const what = `Topic ${topic.name} has no partition ${partition}`
      throw new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, what)
    }
    const group = groups.get(leader)
    if (group === undefined) groups.set(leader, [partition])
    else group.push(partition)
  }
  return groups
}

/** The outcome of one Fetch. */
interface FetchResult {
  readonly leader: number
  readonly topicId: string
  readonly wanted: ReadonlyMap<number, number>
  readonly answers: readonly FetchedBatches[]
  /** Set if the whole request failed. */
  readonly error?: Error
}

/** Signals that the retry backoff of these failed partitions is over. */
interface BackoffEnded {
  readonly paused: readonly number[]
}

interface ReaderStart {
  readonly topic: TopicMetadata
  /** The next offset of each partition that is still to be read. */
  readonly positions: Map<number, number>
  /** The offset at which to stop in each partition, or null if `follow` is set. */
  readonly ends: ReadonlyMap<number, number> | null
}

/** The fetch loop of `consume`. Each leader and each partition has at most one Fetch in flight. */
class TopicReader {
  readonly #client: Client
  readonly #options: ConsumeOptions
  readonly #name: string
  readonly #positions: Map<number, number>
  readonly #ends: ReadonlyMap<number, number> | null
  #topic: TopicMetadata
  /** The id that the topic had before it was last recreated. */
  #formerId: string | undefined
  #refreshAt: number
  /**
   * In-flight fetches, keyed by leader, and running backoffs, keyed by their list of partitions.
   */
  readonly #running = new Map<number | readonly number[], Promise<FetchResult | BackoffEnded>>()
  /** Partitions that are in an in-flight Fetch or are backing off. */
  readonly #busy = new Set<number>()
  /** The monotonic time at which each failing partition started to fail. */
  readonly #failingSince = new Map<number, number>()
  #isReported = false

  constructor(client: Client, { topic, positions, ends }: ReaderStart, options: ConsumeOptions) {
    this.#client = client
    this.#options = options
    this.#name = topic.name!
    this.#topic = topic
    this.#positions = positions
    this.#ends = ends
    this.#refreshAt = this.#nextRefresh()
  }

  #nextRefresh(): number {
    return this.#client.clock.monotonic() + (this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS)
  }

  async *read(): AsyncGenerator<ConsumedRecord[], void, void> {
    const [positions, ends] = [this.#positions, this.#ends]
    for (;;) {
      for (const [partition, at] of positions) {
        if (ends !== null && at >= (ends.get(partition) ?? 0)) positions.delete(partition)
      }
      if (positions.size === 0 || this.#options.signal?.aborted === true) return
      if (this.#client.clock.monotonic() >= this.#refreshAt) await this.#refresh()
      this.#startFetches()
      const done = await Promise.race(this.#running.values())
      this.#running.delete('paused' in done ? done.paused : done.leader)
      for (const one of 'paused' in done ? done.paused : done.wanted.keys()) this.#busy.delete(one)
      if ('paused' in done) this.#refreshAt = -Infinity
      else if (done.topicId === this.#topic.topicId) {
        const answers = done.answers.filter(({ errorCode }) => errorCode === errors.NONE)
        yield* recordsOf(this.#client, { ...done, answers }, { positions, ends }, this.#options)
        await this.#recover(done)
      }
    }
  }

  #startFetches(): void {
    const { maxWaitMs = 500, maxBytes = 50 * 1024 * 1024, committed = false } = this.#options
    const limits = { maxWaitMs, maxBytes, partitionMaxBytes: 1024 * 1024, committed }
    const topic = this.#topic
    const idle = [...this.#positions.keys()].filter((partition) => !this.#busy.has(partition))
    for (const [leader, group] of byLeader(topic, idle)) {
      if (this.#running.has(leader)) continue
      for (const partition of group) this.#busy.add(partition)
      const wanted = new Map(group.map((partition) => [partition, this.#positions.get(partition)!]))
      const asked = { leader, topicId: topic.topicId, wanted }
      const what = `Failed to fetch ${this.#name}-${group[0]}`
      const response =
        leader < 0
          ? Promise.reject(new KafkaError(errors.LEADER_NOT_AVAILABLE, what))
          : fetchBatches(this.#client, { leader, topic, wanted }, limits)
      const fetching = response.then(
        (answers) => ({ ...asked, answers }),
        (error: unknown) => ({ ...asked, answers: [], error: asError(error) }),
      )
      this.#running.set(leader, fetching)
    }
  }

  /** Resets offsets that are out of range, and pauses the partitions that failed. */
  async #recover({ wanted, answers, error }: FetchResult): Promise<void> {
    const failures = new Map<number, Error>()
    if (error !== undefined) for (const partition of wanted.keys()) failures.set(partition, error)
    for (const answer of answers) {
      const failure = await this.#check(answer).catch(asError)
      if (failure !== undefined) failures.set(answer.partition, failure)
      else this.#failingSince.delete(answer.partition)
    }
    if (this.#isReported && this.#failingSince.size === 0) {
      this.#isReported = false
      this.#options.trouble?.(null)
    }
    if (failures.size === 0) return
    let failingMs = 0
    for (const [partition, failure] of failures) {
      failingMs = Math.max(failingMs, this.#failed(partition, failure))
      this.#busy.add(partition)
    }
    if (failingMs > 0) this.#client.rotateBroker()
    const paused = [...failures.keys()]
    const pause = this.#client.sleep(Math.min(RETRY_MS + failingMs / 2, MAX_RETRY_MS))
    this.#running.set(
      paused,
      pause.then(() => ({ paused })),
    )
  }

  /**
   * Returns the partition's error, if any. An out-of-range offset is not an error if the reset
   * policy provides a new offset.
   */
  async #check(answer: FetchedBatches): Promise<Error | undefined> {
    const { partition, errorCode, bytes, highWatermark } = answer
    const what = `Failed to fetch ${this.#name}-${partition}`
    if (errorCode === errors.NONE) {
      const end = this.#ends?.get(partition) ?? -1
      if (bytes.length > 0 || highWatermark >= end) return undefined
      // A new leader is still catching up, or the log was truncated and may never reach the offset
      // at which reading should stop.
      const why = `${what}, which ends at offset ${highWatermark} instead of ${end}`
      return new KafkaError(errors.OFFSET_NOT_AVAILABLE, why)
    }
    const from = errorCode === errors.OFFSET_OUT_OF_RANGE ? resetOf(this.#options) : undefined
    if (from === undefined) return readError(errorCode, what)
    const options = { ...this.#options, from }
    const offsets = await startingOffsets(this.#client, this.#name, [partition], options)
    this.#moveTo(partition, offsets.get(partition)!)
    return undefined
  }

  /** Returns how long the partition has been failing. Throws `error` if the reader gives up. */
  #failed(partition: number, error: Error): number {
    const { trouble } = this.#options
    const now = this.#client.clock.monotonic()
    const since = this.#failingSince.get(partition) ?? now
    this.#failingSince.set(partition, since)
    const hasErrorCode = 'errorCode' in error
    const isWithinTimeout = hasErrorCode && now - since < this.#client.requestTimeoutMs
    if (!isRetriableError(error) || (trouble === undefined && !isWithinTimeout)) {
      this.#client.forget(this.#name)
      throw error
    }
    // Leaders move all the time, so an error code is only reported if it persists.
    if (!this.#isReported && (!hasErrorCode || now - since >= MAX_RETRY_MS)) {
      this.#isReported = true
      trouble?.(error)
    }
    return now - since
  }

  /**
   * Refreshes the topic's metadata. If no broker responds, the old metadata is kept, and the next
   * fetch detects the outage.
   */
  async #refresh(): Promise<void> {
    const reply = await this.#client.metadata([this.#name]).catch(() => undefined)
    this.#refreshAt = this.#nextRefresh()
    const found = reply?.topics[0]
    if (found === undefined) return
    if (found.errorCode !== errors.NONE) {
      const error = new KafkaError(found.errorCode, `topic ${this.#name}`)
      if (error.isRetriable && found.errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION) return
      throw error
    }
    const isRecreated = found.topicId !== this.#topic.topicId
    // Ignore stale metadata from a broker that does not know the new topic, partitions or leaders
    // yet.
    const lacksPartitions = !isRecreated && found.partitions.length < this.#topic.partitions.length
    if (found.topicId === this.#formerId || lacksPartitions || hasOlderEpoch(found, this.#topic)) {
      this.#client.forget(this.#name)
      return this.#client.rotateBroker()
    }
    if (isRecreated) this.#formerId = this.#topic.topicId
    this.#topic = found
    // Other users of the client expect every partition of a cached topic to have a leader.
    if (found.partitions.some(({ leaderId }) => leaderId < 0)) this.#client.forget(this.#name)
    const { partitions, from } = this.#options
    const followsAll = this.#ends === null && partitions === undefined && !isMap(from)
    if (isRecreated) this.#restart(followsAll)
    if (!followsAll) return
    for (const { partitionIndex } of found.partitions) {
      if (!this.#positions.has(partitionIndex)) this.#moveTo(partitionIndex, 0)
    }
  }

  /**
   * Restarts at offset 0 after the topic was recreated, because the old offsets do not apply to the
   * new topic. Throws if the reader has fixed end offsets or may not reset its offsets.
   */
  #restart(followsAll: boolean): void {
    if (this.#ends !== null || resetOf(this.#options) === undefined) {
      const what = `Topic ${this.#name} was deleted and recreated while it was being read`
      throw new KafkaError(errors.UNKNOWN_TOPIC_ID, what)
    }
    this.#failingSince.clear()
    if (followsAll) this.#positions.clear()
    for (const partition of this.#positions.keys()) this.#moveTo(partition, 0)
  }

  #moveTo(partition: number, offset: number): void {
    this.#positions.set(partition, offset)
    this.#options.moved?.(partition, { offset, leaderEpoch: NO_EPOCH })
  }
}

/**
 * Yields the fetched records and advances the positions. A batch that is large after decompression
 * is yielded in several parts. Throws ClientError.
 */
async function* recordsOf(
  client: Client,
  { answers, wanted }: Pick<FetchResult, 'answers' | 'wanted'>,
  { positions, ends }: { positions: Map<number, number>; ends: ReadonlyMap<number, number> | null },
  { codecs, moved }: ConsumeOptions,
): AsyncGenerator<ConsumedRecord[], void, void> {
  const reached = new Map<number, OffsetAndMetadata>()
  let records: ConsumedRecord[] = []
  for (const { partition, bytes, aborted } of answers) {
    const isAborted = createAbortedFilter(bytes, aborted)
    const from = wanted.get(partition)!
    const end = ends === null ? Infinity : (ends.get(partition) ?? 0)
    for (const part of recordsParts(bytes, codecs)) {
      const { nextOffset, partitionLeaderEpoch } = part.batch
      const header = headerOf(part, partition)
      while (part.records.next()) {
        const view = new RecordView(header, part.records)
        if (view.offset < from || view.offset >= end || isAborted(view.offset)) continue
        records.push(view.toRecord())
      }
      if (part.hasMore) {
        if (records.length > 0) yield records
        records = []
        await client.pause()
      } else if (positions.has(partition)) {
        // Reinserting the partition at the end of the map puts the other partitions first in the
        // next fetch.
        positions.delete(partition)
        positions.set(partition, nextOffset)
        reached.set(partition, { offset: nextOffset, leaderEpoch: partitionLeaderEpoch })
      }
    }
  }
  if (records.length > 0) yield records
  for (const [partition, place] of reached) moved?.(partition, place)
}

/**
 * Decodes the complete batches in `bytes`, ignoring a truncated last batch. Throws ClientError if a
 * batch is invalid.
 */
export function* decodedParts(bytes: Uint8Array, codecs: Codecs): Generator<DecodedPart, void> {
  for (const part of recordsParts(bytes, codecs)) yield decodePart(part)
}

/** Like `decodedParts`, but leaves it to the caller to read the records from a cursor. */
export function* recordsParts(bytes: Uint8Array, codecs: Codecs): Generator<RecordsPart, void> {
  const fault = yield* readParts(bytes, codecs, MAX_DECOMPRESSED_BYTES)
  if (fault !== undefined) throw new ClientError('BAD_BATCH', fault.reason)
}

function resetOf({ from, reset }: ConsumeOptions): StartingPoint | undefined {
  if (reset !== undefined) return reset()
  if (isMap(from)) return undefined
  return from === 'latest' ? 'latest' : 'earliest'
}
