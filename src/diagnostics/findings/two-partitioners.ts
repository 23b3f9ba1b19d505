// Detects producers that send the same key to different partitions, because they hash it
// differently. A producer counts as using a hash only while every sampled key agrees with it, which
// tells hashing apart from explicit partitions and custom partitioners. The same samples show a
// single producer that sends one key to several partitions.
//
// The first 200 sampled keys of each connection and topic are compared. Keys above 128 bytes and
// compressed batches above 16 KiB are skipped. When a topic gains partitions, the connections that
// were already producing to it are no longer sampled. Empty keys, Kafka Streams and topics that
// gained partitions are exempt from key-in-several-partitions.
//
// Recognizing a hash function can take nine sampled keys.
import { isUtf8 } from 'node:buffer'
import type { Clock } from '../../../base/clock.ts'
import { BatchView, Codecs, RecordCursor, recordBytes } from '../../../protocol/records/index.ts'
import { type Partitioner, PARTITIONERS, partitionOfKey } from '../../client/partitioner.ts'
import type { Finding, Warning } from '../../telemetry/finding.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { TopicImage } from '../../broker/controller/image.ts'
import type { AppendedBatch } from '../../broker/handlers/dispatch/observer.ts'
import type { Library } from '../../net/client-software.ts'
import type { Peer } from '../consumers/peer.ts'
import { type DataSource, fixFor, partitionerFixFor } from './fixes.ts'

/**
 * The maximum number of (connection, topic) pairs to track. At the limit, the pairs of a closed
 * connection are evicted to make room.
 */
const MAX_WRITERS = 200
/** The maximum number of topics that are remembered to have grown. The oldest is dropped. */
const MAX_GROWN_TOPICS = 1000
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

const HASH_NAMES: Readonly<Record<Partitioner, string>> = {
  murmur2: 'murmur2',
  crc32: 'CRC-32',
  fnv1a: 'FNV-1a',
}
const DEFAULT_HASHES: Partial<Record<Library, Partitioner>> = {
  librdkafka: 'crc32',
  sarama: 'fnv1a',
}
/** The tools that are sampled, by client ID. The others only pass on records of other origins. */
const DATA_SOURCES: ReadonlyMap<string, DataSource> = new Map([
  ['samsa-seed', 'seed'],
  [FIXTURE_CLIENT_ID, 'fixture'],
  ['samsa-cli', 'command'],
])
const SOURCE_NAMES: Readonly<Record<DataSource, string>> = {
  seed: 'the seed',
  fixture: 'the test fixture',
  command: 'the command samsa produce',
}

interface Writer {
  readonly peer: Peer
  /** Undefined for an application. */
  readonly source: DataSource | undefined
  readonly topic: string
  readonly topicId: string
  readonly partitionCount: number
  /** The hashes that agree with all sampled keys. */
  hashes: readonly Partitioner[]
  /** The partition of each sampled key, whose bytes are stored as a Latin-1 string. */
  readonly keys: Map<string, number>
  /** The first key that was sampled in two partitions. */
  split: { readonly key: string; readonly partitions: readonly [number, number] } | undefined
  sampledRecords: number
  /** The monotonic time of the last sample. */
  sampledAt: number
  readonly since: number
}

export class TwoPartitioners {
  forgotten = 0
  readonly #clock: Clock
  readonly #writers = new Map<Peer, Map<string, Writer>>()
  #count = 0
  readonly #grownTopicIds = new Set<string>()
  /** The writers of the seed, from before the fixture's start or last reset had completed. */
  #seed: readonly Writer[] = []
  readonly #batch = new BatchView(new Uint8Array(0))
  readonly #cursor = new RecordCursor()
  #codecs: Codecs | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  appended(peer: Peer, topic: TopicImage, batch: AppendedBatch, now: number): void {
    if (peer.isTool && !DATA_SOURCES.has(peer.clientId)) return
    const writer = this.#writerOf(peer, topic)
    if (writer === undefined || writer.split !== undefined || writer.partitionCount < 2) return
    // After partitions were added, a producer uses the old count until it refreshes its metadata.
    if (writer.partitionCount !== topic.partitions.length || writer.topicId !== topic.id) return
    const isInitial = writer.sampledRecords < MAX_INITIAL_RECORDS
    if (!isInitial && now - writer.sampledAt < SAMPLE_INTERVAL_MS) return
    writer.sampledAt = now
    this.#sample(writer, batch)
  }

  /** Drops the writers of a closed connection if they have no keys, and so prove nothing. */
  closed(peer: Peer): void {
    const writers = this.#writers.get(peer)
    if (writers === undefined) return
    for (const { keys } of writers.values()) if (keys.size > 0) return
    this.#count -= writers.size
    this.#writers.delete(peer)
  }

  *findings(): Generator<Finding> {
    const writers = [...this.#seed, ...this.#allWriters()].flatMap((writer) => {
      const hash = hashOf(writer)
      return hash === undefined ? [] : [{ writer, hash, rank: rankOf(writer, hash) }]
    })
    for (const hashing of writers) {
      for (const other of writers) {
        const finding = other.rank < hashing.rank ? conflictOf(other, hashing) : undefined
        if (finding === undefined) continue
        yield finding
        break
      }
    }
  }

  /** Keys move when partitions are added, even on a new connection if its metadata is old. */
  grows({ id }: TopicImage): void {
    const ids = this.#grownTopicIds.add(id)
    if (ids.size > MAX_GROWN_TOPICS) ids.delete(ids.values().next().value!)
  }

  *warnings(): Generator<Warning> {
    for (const { split, peer, topic, topicId, since } of this.#allWriters()) {
      if (split === undefined || this.#grownTopicIds.has(topicId)) continue
      // A streams task writes each key to the changelog partition that has the task's number.
      if (peer.library === 'samsa' || peer.clientId.includes('-StreamThread-')) continue
      yield {
        kind: 'key-in-several-partitions',
        message:
          `Client ${peer.name} sent key ${keyText(split.key)} to partitions ` +
          `${split.partitions.join(' and ')} of ${topic}. Records with this key are not kept in order.`,
        fix: fixFor('key-in-several-partitions', peer.library),
        clientId: peer.clientId,
        topic,
        timestamp: since,
      }
    }
  }

  clear(): void {
    this.#writers.clear()
    this.#count = 0
    this.#seed = []
  }

  /**
   * Called when the fixture has started or has been reset. It writes the seed with its own client,
   * so everything that Samsa's tools have written since `clear` is the seed.
   */
  keepOnlySeed(): void {
    const seeded = this.#allWriters().filter(
      ({ source }) => source === 'seed' || source === 'fixture',
    )
    this.clear()
    this.#seed = seeded.map((writer) => ({ ...writer, source: 'seed' }))
  }

  #allWriters(): Writer[] {
    return [...this.#writers.values()].flatMap((byTopic) => [...byTopic.values()])
  }

  #writerOf(peer: Peer, topic: TopicImage): Writer | undefined {
    const known = this.#writers.get(peer)?.get(topic.name)
    if (known !== undefined || !this.#makeRoom()) return known
    const writer: Writer = {
      peer,
      source: peer.isTool ? DATA_SOURCES.get(peer.clientId) : undefined,
      topic: topic.name,
      topicId: topic.id,
      partitionCount: topic.partitions.length,
      hashes: PARTITIONERS,
      keys: new Map(),
      split: undefined,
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
      this.forgotten++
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
      while (cursor.index + 1 < count && writer.split === undefined && cursor.next()) {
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
  const agrees = (hash: Partitioner): boolean =>
    partitionOfKey(key, writer.partitionCount, hash) === partition
  if (!writer.hashes.every(agrees)) writer.hashes = writer.hashes.filter(agrees)
  const text = key.toString('latin1')
  const earlier = writer.keys.get(text) ?? partition
  if (earlier !== partition) writer.split = { key: text, partitions: [earlier, partition] }
  else if (writer.keys.size < MAX_KEYS_PER_WRITER) writer.keys.set(text, partition)
}

/** Returns the hash that the writer evidently uses, if there is one. */
function hashOf({ peer, hashes, keys, partitionCount }: Writer): Partitioner | undefined {
  if (keys.size === 0) return undefined
  const usual = DEFAULT_HASHES[peer.library] ?? 'murmur2'
  if (hashes.includes(usual)) return usual
  return partitionCount ** keys.size >= MIN_ODDS ? hashes[0] : undefined
}

/**
 * Of two writers, the one with the higher rank is asked to change. Test data should follow the
 * application, and applications should use murmur2. Among test data, a choice outranks the default.
 */
function rankOf({ source }: Writer, hash: Partitioner): number {
  const index = PARTITIONERS.indexOf(hash)
  return source === undefined ? index : 2 * PARTITIONERS.length - index
}

interface Hashing {
  readonly writer: Writer
  readonly hash: Partitioner
}

function conflictOf(
  { writer: other, hash: otherHash }: Hashing,
  { writer, hash }: Hashing,
): Finding | undefined {
  const { topic, topicId, partitionCount, peer, source } = writer
  if (other.topicId !== topicId || other.partitionCount !== partitionCount) return undefined
  for (const [key, partition] of writer.keys) {
    const otherPartition = other.keys.get(key)
    if (otherPartition === undefined || otherPartition === partition) continue
    const subject = nameOf(writer)
    return {
      kind: 'two-partitioners',
      message:
        `${subject[0]!.toUpperCase()}${subject.slice(1)} sent key ${keyText(key)} to partition ` +
        `${partition} of ${topic} (${HASH_NAMES[hash]}), but ${nameOf(other)} sent it to ` +
        `partition ${otherPartition} (${HASH_NAMES[otherHash]}). Records with this key are not ` +
        'kept in order.',
      topic,
      fix:
        source === undefined
          ? fixFor('two-partitioners', peer.library)
          : partitionerFixFor(source, otherHash),
      clientId: peer.clientId,
      timestamp: Math.max(writer.since, other.since),
    }
  }
  return undefined
}

function nameOf({ source, peer }: Writer): string {
  return source === undefined ? `client ${peer.name}` : SOURCE_NAMES[source]
}

function keyText(latin1: string): string {
  const bytes = Buffer.from(latin1, 'latin1')
  return isUtf8(bytes) ? JSON.stringify(bytes.toString()) : `0x${bytes.toString('hex')}`
}
