// Warns if the inputs of a join have equal keys in different partitions, so that no task sees both.
// Any partitioner is right if all sides use it, but repartition topics always use murmur2.
//
// The first 32 keys that each poll returns for a partition are checked, but not the rows that are
// restored from a changelog. If neither side is repartitioned, the check must find the same key in
// both topics, or recognize two different hashes among murmur2, CRC32 and FNV-1a, which takes 30
// distinct keys of one topic and five of the other. Rows that are copied to every partition cause a
// false warning unless the copies arrive in one poll.
import { getOrCreate } from '../../../../base/maps.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import {
  type Partitioner,
  PARTITIONERS,
  partitionOfKey,
  type PolledPartition,
} from '../../../client/index.ts'
import { describeKey } from '../failure-policy.ts'
import { windowBytesOf } from '../serdes.ts'
import type { Copartition, SourceNode } from '../topology.ts'
import type { StateWarningsOptions } from './state-warnings.ts'

const MAX_CHECKED_PER_POLL = 32
const MAX_REMEMBERED_KEYS = 256
const MAX_KEY_BYTES = 1024
/** This many keys do not fit a hash by chance. */
const MIN_KEYS_FOR_HASH = 30
/** Once one side's hash is known, this many keys show that the other side has another. */
const MIN_KEYS_FOR_OTHER_HASH = 5

/** The sampled keys of an input topic. */
interface Sample {
  readonly topic: string
  readonly topicId: string
  readonly partitionCount: number
  /** The size of the window at the end of each key, which is not hashed. */
  readonly windowBytes: number
  /** A key is in several partitions if its producer copies it to each of them. */
  readonly partitions: Map<string, number[]>
  /** The hashes that fit all of these keys. */
  hashes: readonly Partitioner[]
}

interface Join extends Copartition {
  /** A side that the application itself has partitioned by its key. */
  readonly repartitioned: SourceNode | undefined
  readonly samples: Map<string, Sample>
}

export class JoinPartitions {
  readonly #options: StateWarningsOptions
  readonly #joins: readonly Join[]
  readonly #joinsByTopic = new Map<string, readonly Join[]>()

  constructor(options: StateWarningsOptions) {
    const { topology } = options
    // The responses of a foreign-key join have `partitionOf`, which returns them to their row.
    const hashed = topology
      .whole()
      .nodes.flatMap((node) => (node.kind === 'sink' && !node.partitionOf ? [node.topic] : []))
    const repartitioned = topology
      .sources()
      .filter(({ topics }) =>
        topics.some((one) => topology.repartitionTopics.has(one) && hashed.includes(one)),
      )
    this.#options = options
    this.#joins = topology.copartitions.map((join) => ({
      ...join,
      repartitioned: repartitioned.find(({ name }) => join.sources.has(name)),
      samples: new Map(),
    }))
  }

  /** Samples the whole poll first, because it may have a key's copies in other partitions. */
  check(polled: readonly PolledPartition[]): void {
    for (const one of polled)
      this.#visitKeys(one, (_, sample, key) => remember(sample, key, one.partition))
    for (const fetched of polled) {
      this.#visitKeys(fetched, (join, sample, key) =>
        this.#checkKey(join, sample, key, fetched.partition),
      )
    }
  }

  #visitKeys(
    { topic, topicId, records }: PolledPartition,
    visit: (join: Join, sample: Sample, key: Uint8Array) => void,
  ): void {
    const partitionCount = this.#options.planner.partitionCount(topic)
    if (partitionCount < 2) return
    for (const join of this.#joinsOf(topic)) {
      let sample = join.samples.get(topic)
      if (sample?.topicId !== topicId || sample.partitionCount !== partitionCount) {
        const shape = {
          topic,
          topicId,
          partitionCount,
          windowBytes: this.#windowBytes(join, topic),
        }
        sample = { ...shape, partitions: new Map(), hashes: PARTITIONERS }
        join.samples.set(topic, sample)
      }
      for (const { key } of records.slice(0, MAX_CHECKED_PER_POLL)) {
        if (key !== null && key.length <= MAX_KEY_BYTES) visit(join, sample, key)
      }
    }
  }

  #joinsOf(topic: string): readonly Join[] {
    return getOrCreate(this.#joinsByTopic, topic, () => {
      const { names, topology } = this.#options
      if (names.isOwn(topic)) return []
      const readers = topology.sources().filter((source) => names.isRead(source, topic))
      return this.#joins.filter(({ sources }) => readers.some(({ name }) => sources.has(name)))
    })
  }

  /** `to()` hashes a windowed key without its window, but a repartition topic hashes all of it. */
  #windowBytes({ repartitioned }: Join, topic: string): number {
    if (repartitioned !== undefined && windowBytesOf(repartitioned.key) > 0) return 0
    const { names, topology } = this.#options
    return windowBytesOf(topology.sources().find((source) => names.isRead(source, topic))!.key)
  }

  #checkKey(join: Join, sample: Sample, key: Uint8Array, partition: number): void {
    const { topic, partitionCount, partitions } = sample
    const text = binaryString(key)
    const here = partitions.get(text) ?? [partition]
    const expected = partitionIn(sample, key)
    const found = () => `the key ${describeKey(key)} is in ${topic}-${partition}`
    if (join.repartitioned !== undefined) {
      if (expected !== partition && !here.includes(expected))
        this.#warn(
          join,
          topic,
          `${found()}, but belongs in partition ${expected}, as on the repartitioned side`,
        )
      return
    }
    for (const other of join.samples.values()) {
      if (other === sample || other.partitionCount !== partitionCount) continue
      const there = other.partitions.get(text) ?? here
      const hash = hashOf(sample)
      const otherHash = hashOf(other)
      const isKnown = Math.max(partitions.size, other.partitions.size) >= MIN_KEYS_FOR_HASH
      if (!there.some((one) => here.includes(one))) {
        const evidence = `${found()} and in ${other.topic}-${there[0]}`
        this.#warn(join, expected === partition ? other.topic : topic, evidence)
      } else if (isKnown && hash && otherHash && hash !== otherHash) {
        const evidence = `the keys of ${topic} fit the hash ${hash}, but those of ${other.topic} fit ${otherHash}`
        this.#warn(join, hash === 'murmur2' ? other.topic : topic, evidence)
      }
    }
  }

  /** `topic` has a key that is not in its murmur2 partition. */
  #warn({ by }: Join, topic: string, evidence: string): void {
    this.#options.warnings.raise(
      `partitioner ${topic}`,
      `Results of ${by} can be missing, because ${evidence}. The producer of ${topic} probably ` +
        'uses another partitioner than murmur2, unless the topic has gained partitions. Recreate ' +
        `${topic} and produce it with murmur2 (in kcat and other librdkafka clients, set ` +
        `partitioner=murmur2_random), or read it with stream('${topic}').repartition(), and ` +
        'toTable() for a table. Then use a new applicationId. This warning is not repeated',
    )
  }
}

function remember(sample: Sample, key: Uint8Array, partition: number): void {
  const text = binaryString(key)
  const known = sample.partitions.get(text)
  if (
    known === undefined ? sample.partitions.size >= MAX_REMEMBERED_KEYS : known.includes(partition)
  )
    return
  sample.partitions.set(text, [...(known ?? []), partition])
  sample.hashes = sample.hashes.filter((hash) => partitionIn(sample, key, hash) === partition)
}

function partitionIn(sample: Sample, key: Uint8Array, hash?: Partitioner): number {
  const hashed = key.subarray(0, key.length - sample.windowBytes)
  return partitionOfKey(hashed, sample.partitionCount, hash)
}

function hashOf({ partitions, hashes }: Sample): Partitioner | undefined {
  return partitions.size >= MIN_KEYS_FOR_OTHER_HASH && hashes.length === 1 ? hashes[0] : undefined
}
