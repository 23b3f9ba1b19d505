// Detects producers that send the same key to different partitions, because they hash it
// differently. A producer counts as using a hash only while every sampled key agrees with it, which
// tells hashing apart from explicit partitions and custom partitioners.
import { isUtf8 } from 'node:buffer'
import type { Clock } from '../../../base/clock.ts'
import { zlib } from '../../../protocol/records/native.ts'
import { BatchView, Codecs, RecordCursor, recordBytes } from '../../../protocol/records/index.ts'
import { partitionOfKey } from '../../client/partitioner.ts'
import type { Finding } from '../../telemetry/finding.ts'
import type { TopicImage } from '../controller/image.ts'
import type { AppendedBatch } from '../handlers/observer.ts'
import { fixFor } from './fixes.ts'
import type { Library, Peer } from './peer.ts'

/**
 * The maximum number of (connection, topic) pairs to track. At the limit, the pairs of a closed
 * connection are evicted to make room.
 */
const MAX_WRITERS = 200
const MAX_KEYS_PER_WRITER = 200
/** Longer keys are not sampled. */
const MAX_KEY_BYTES = 128
/** After this many records, a writer's batches are sampled only every SAMPLE_INTERVAL_MS. */
const MAX_INITIAL_RECORDS = 500
const SAMPLE_INTERVAL_MS = 1000
const MAX_RECORDS_PER_BATCH = 100
const MAX_COMPRESSED_BYTES = 16 * 1024
const MAX_DECOMPRESSED_BYTES = 256 * 1024
/**
 * A hash other than the library's default is attributed to a producer only if the probability that
 * all its keys match by chance is at most 1 in this number.
 */
const MIN_ODDS = 500

interface Hash {
  readonly name: string
  readonly partitionOf: (key: Uint8Array, partitionCount: number) => number
}

const MURMUR2: Hash = { name: 'murmur2', partitionOf: partitionOfKey }
const CRC32: Hash = { name: 'CRC-32', partitionOf: (key, count) => zlib().crc32(key) % count }
const FNV1A: Hash = { name: 'FNV-1a', partitionOf: (key, count) => Math.abs(fnv1a(key) % count) }
/** Of two producers, the one whose hash comes later in this list is asked to change. */
const HASHES = [MURMUR2, CRC32, FNV1A]
const DEFAULT_HASHES: Partial<Record<Library, Hash>> = { librdkafka: CRC32, sarama: FNV1A }

interface Writer {
  readonly peer: Peer
  readonly topic: string
  readonly topicId: string
  readonly partitionCount: number
  /** The hashes that agree with all sampled keys. */
  hashes: readonly Hash[]
  /** The partition of each sampled key, whose bytes are stored as a Latin-1 string. */
  readonly keys: Map<string, number>
  sampledRecords: number
  /** The monotonic time of the last sample. */
  sampledAt: number
  readonly since: number
}

export class TwoPartitioners {
  readonly #clock: Clock
  readonly #writers = new Map<Peer, Map<string, Writer>>()
  #count = 0
  readonly #batch = new BatchView(new Uint8Array(0))
  readonly #cursor = new RecordCursor()
  #codecs: Codecs | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  appended(peer: Peer, topic: TopicImage, batch: AppendedBatch, now: number): void {
    const writer = this.#writerOf(peer, topic)
    if (writer === undefined || writer.hashes.length === 0 || writer.partitionCount < 2) return
    // After partitions were added, a producer uses the old count until it refreshes its metadata.
    if (writer.partitionCount !== topic.partitions.length || writer.topicId !== topic.id) return
    const isInitial = writer.sampledRecords < MAX_INITIAL_RECORDS
    if (!isInitial && now - writer.sampledAt < SAMPLE_INTERVAL_MS) return
    writer.sampledAt = now
    this.#sample(writer, batch)
  }

  *findings(): Generator<Finding> {
    const writers = [...this.#writers.values()]
      .flatMap((byTopic) => [...byTopic.values()])
      .map((writer) => ({ writer, rank: HASHES.indexOf(hashOf(writer)!) }))
      .filter(({ rank }) => rank >= 0)
    for (const { writer, rank } of writers) {
      for (const other of writers) {
        const finding = other.rank < rank ? conflictOf(other.writer, writer) : undefined
        if (finding === undefined) continue
        yield finding
        break
      }
    }
  }

  clear(): void {
    this.#writers.clear()
    this.#count = 0
  }

  #writerOf(peer: Peer, topic: TopicImage): Writer | undefined {
    const known = this.#writers.get(peer)?.get(topic.name)
    if (known !== undefined || !this.#makeRoom()) return known
    const writer: Writer = {
      peer,
      topic: topic.name,
      topicId: topic.id,
      partitionCount: topic.partitions.length,
      hashes: HASHES,
      keys: new Map(),
      sampledRecords: 0,
      sampledAt: -Infinity,
      since: this.#clock.now(),
    }
    const byTopic = this.#writers.get(peer) ?? new Map<string, Writer>()
    this.#writers.set(peer, byTopic.set(topic.name, writer))
    this.#count++
    return writer
  }

  #makeRoom(): boolean {
    if (this.#count < MAX_WRITERS) return true
    for (const peer of this.#writers.keys()) {
      if (peer.isOpen) continue
      this.#count -= this.#writers.get(peer)!.size
      return this.#writers.delete(peer)
    }
    return false
  }

  #sample(writer: Writer, { bytes, partition }: AppendedBatch): void {
    const batch = this.#batch.at(bytes, 0)
    const count = Math.min(batch.recordCount, MAX_RECORDS_PER_BATCH)
    writer.sampledRecords += count
    const isTooLarge = batch.codec !== 0 && bytes.length > MAX_COMPRESSED_BYTES
    const records = isTooLarge
      ? undefined
      : recordBytes(batch, (this.#codecs ??= new Codecs()), MAX_DECOMPRESSED_BYTES)
    if (ArrayBuffer.isView(records)) {
      const cursor = this.#cursor.at(records, 0, records.length, batch.recordCount)
      while (cursor.index + 1 < count && writer.hashes.length > 0 && cursor.next()) {
        const { keyStart, keyLength } = cursor
        if (keyLength <= 0 || keyLength > MAX_KEY_BYTES) continue
        addKey(
          writer,
          Buffer.from(records.buffer, records.byteOffset + keyStart, keyLength),
          partition,
        )
      }
    }
    // Do not keep the request's bytes alive.
    this.#batch.at(NO_BYTES, 0)
    this.#cursor.at(NO_BYTES, 0, 0, 0)
  }
}

const NO_BYTES = new Uint8Array(0)

function addKey(writer: Writer, key: Buffer, partition: number): void {
  const agrees = (hash: Hash): boolean => hash.partitionOf(key, writer.partitionCount) === partition
  if (!writer.hashes.every(agrees)) writer.hashes = writer.hashes.filter(agrees)
  if (writer.keys.size < MAX_KEYS_PER_WRITER) writer.keys.set(key.toString('latin1'), partition)
}

/** Returns the hash that the writer evidently uses, if there is one. */
function hashOf({ peer, hashes, keys, partitionCount }: Writer): Hash | undefined {
  if (keys.size === 0) return undefined
  const usual = DEFAULT_HASHES[peer.library] ?? MURMUR2
  if (hashes.includes(usual)) return usual
  return partitionCount ** keys.size >= MIN_ODDS ? hashes[0] : undefined
}

function conflictOf(other: Writer, writer: Writer): Finding | undefined {
  const { topic, topicId, partitionCount, peer } = writer
  if (other.topicId !== topicId || other.partitionCount !== partitionCount) return undefined
  for (const [key, partition] of writer.keys) {
    const otherPartition = other.keys.get(key)
    if (otherPartition === undefined || otherPartition === partition) continue
    return {
      kind: 'two-partitioners',
      message:
        `Client ${peer.name} sent key ${keyText(key)} to partition ${partition} of ${topic} ` +
        `(${hashOf(writer)!.name}), but client ${other.peer.name} sent it to partition ` +
        `${otherPartition} (${hashOf(other)!.name}). Records with this key are not kept in order.`,
      topic,
      fix: fixFor('two-partitioners', peer.library),
      clientId: peer.clientId,
      timestamp: Math.max(writer.since, other.since),
    }
  }
  return undefined
}

function keyText(latin1: string): string {
  const bytes = Buffer.from(latin1, 'latin1')
  return isUtf8(bytes) ? JSON.stringify(bytes.toString()) : `0x${bytes.toString('hex')}`
}

/** Returns the 32-bit FNV-1a hash as a signed integer, as Sarama's default partitioner uses it. */
function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5 | 0
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193)
  return hash
}
