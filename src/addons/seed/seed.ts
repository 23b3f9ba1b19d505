// The contents of a seed folder, after they have been read and validated.
import type { RecordHeader } from '../../../protocol/records/index.ts'
import type { Partitioner } from '../../client/partitioner.ts'
import { type CommandTarget, printedCommand } from '../../client/printed-command.ts'
import type { Schema, SchemaType } from '../registry/formats/format.ts'
import type { Acl } from '../../client/admin/acls.ts'

export const MANIFEST = 'seed.yaml'

/** A seed is held in memory, so its size is limited. */
export const MAX_FILE_BYTES = 256 * 1024 * 1024
export const MAX_SEED_BYTES = 512 * 1024 * 1024
export const MAX_SEED_RECORDS = 2_000_000

/**
 * The largest value of message.timestamp.before.max.ms and message.timestamp.after.max.ms, which
 * means no limit.
 */
export const NO_TIME_LIMIT = '9223372036854775807'

/**
 * A seed's batches have producer IDs from here up, so they are known after a restart too. It is far
 * above the IDs that a controller allocates, and low enough to stay a safe integer.
 */
export const MIN_SEED_PRODUCER_ID = 2 ** 52

export interface Seed {
  readonly topics: readonly SeedTopic[]
  /** Each schema comes after the schemas that it references, and after its earlier versions. */
  readonly schemas: readonly SeedSchema[]
  /** The compatibility level of each subject that declares one. */
  readonly compatibility: ReadonlyMap<string, string>
  /** Maps user names to passwords. */
  readonly users: ReadonlyMap<string, string>
  readonly acls: readonly Acl[]
  readonly offsets: readonly SeedOffsets[]
}

export const EMPTY_SEED: Seed = {
  topics: [],
  schemas: [],
  compatibility: new Map(),
  users: new Map(),
  acls: [],
  offsets: [],
}

export interface SeedTopic {
  readonly name: string
  /** The seed folder that declares the topic. Undefined for a topic from the command line. */
  readonly folder?: string | undefined
  readonly partitions: number
  /** The partition count of an exported topic's source, to which the groups' offsets refer. */
  readonly sourcePartitions?: number | undefined
  /** The hash that maps keys to partitions. Default: murmur2. */
  readonly partitioner?: Partitioner | undefined
  /** Default: the broker's `default.replication.factor`. */
  readonly replicationFactor?: number | undefined
  readonly config: ReadonlyMap<string, string>
  readonly data?: TopicData | undefined
  /** Replaces `data` if the records were not read, because the topic has had records before. */
  readonly outline?: RecordOutline | undefined
}

/** The facts about a topic's seed records that are needed unless they are written. */
export interface RecordOutline extends Pick<TopicData, 'hash' | 'maxBatchBytes'> {
  readonly generated: 'none' | 'some' | 'all'
  /** Returns the number of records in each partition, or undefined if they need more partitions. */
  countsIn(partitions: number): readonly number[] | undefined
}

export interface TopicData {
  readonly records: readonly SeedRecord[]
  /** A hash of the files from which the records were read. */
  readonly hash: string
  /** The topic's effective `max.message.bytes`. */
  readonly maxBatchBytes: number
  /** Undefined unless some of the records are generated. */
  readonly generation?: Generation | undefined
}

export interface Generation {
  /** The time from which the times inside the generated keys and values count. */
  readonly timeMs: number
  /** The number of generated records. */
  readonly count: number
  /** Replaces the generated records with those of another time, keeping their schema IDs. */
  moveTo(timeMs: number): void
}

export interface SeedRecord {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly RecordHeader[]
  /** If null, the partition is chosen by key, or round-robin for records without a key. */
  readonly partition: number | null
  /** Milliseconds since the epoch or, if `isRelative`, since the time of seeding. */
  readonly timestamp: number
  readonly isRelative: boolean
  /** The schema that encoded the key. Its ID is filled in after registration. */
  readonly keySchema: SeedSchema | undefined
  readonly valueSchema: SeedSchema | undefined
  /** Set if the record or its topic names its source. */
  readonly origin?: RecordOrigin | undefined
}

/** The facts on which a record's partition in its source depended. */
export interface RecordOrigin {
  readonly partitions: number
  /** The schema ID with which the key started, if any. */
  readonly keyId: number | string | undefined
}

export interface SeedSchema {
  readonly subject: string
  readonly type: SchemaType
  readonly text: string
  readonly references: readonly { readonly name: string; readonly schema: SeedSchema }[]
  readonly parsed: Schema
}

/** The committed offsets of one group in one topic. */
export interface SeedOffsets {
  readonly group: string
  readonly topic: SeedTopic
  /** 'latest' is the offset after the seed's last record. A map has offsets by partition. */
  readonly position: 'earliest' | 'latest' | ReadonlyMap<number, number>
}

/** `registryUrl` is the registry that the seed's schemas need, if it is known. */
export function reloadAdvice(target: CommandTarget, seed: Seed, registryUrl?: string): string {
  const folder = seed.topics.find((topic) => topic.folder !== undefined)?.folder ?? 'DIR'
  const registry = registryUrl && seed.schemas.length > 0 ? ['--schema-registry', registryUrl] : []
  const command = printedCommand(target, 'seed', folder, '--reload', ...registry)
  return `To replace the seed's topics and their records, run: ${command}`
}
