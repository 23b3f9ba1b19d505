// Stops an application if the input of a join or an aggregation has equal keys in different
// partitions, so that no task sees all records of a key. Any partitioner is right if all producers
// use it, but repartition topics always use murmur2.
//
// It needs proof from a sample (key-sample.ts): the same key in two partitions, or two topics of a
// join whose keys fit different hashes. A key that is in every partition is no proof, because users
// copy the rows of a table, or a record that closes windows, on purpose.
import { getOrCreate } from '../../../../base/maps.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import type { Client, PolledPartition } from '../../../client/index.ts'
import { describeNamed } from '../describe.ts'
import { StreamsError } from '../errors.ts'
import { describeKey } from '../failure-policy.ts'
import { windowBytesOf } from '../serdes.ts'
import type { Copartition, SourceNode, Topology } from '../topology.ts'
import { hasKey } from './evidence.ts'
import { KeySample, type SampledRecord } from './key-sample.ts'
import type { Names } from './plan.ts'
import type { Planner } from './planner.ts'
import type { StallMonitor } from './stall-monitor.ts'
import { START_AGAIN } from './topics.ts'
import { requestWait } from './waits.ts'

/** This many keys do not fit a hash by chance. */
const MIN_KEYS_FOR_HASH = 30
/** Once one side's hash is known, this many keys show that the other side has another. */
const MIN_KEYS_FOR_OTHER_HASH = 5
/** The time that a producer gets to write the remaining copies of a record. */
const COPY_MS = 1000
/** If this many keys are in every partition, all others are taken to be copies too. */
const MAX_COPIED_KEYS = 4
const AGGREGATION = /^(COGROUP)?KSTREAM-(AGGREGATE|REDUCE)-/
const TABLE = /^(KTABLE-SOURCE|KSTREAM-TOTABLE)-/
/** The nodes that pass on every record. */
const KEEPS_ALL = /^K(STREAM|TABLE)-(SOURCE|MAPVALUES|PEEK|MERGE|AGGREGATE|REDUCE|TOTABLE)-/

export interface KeyPartitionsOptions {
  readonly client: Client
  readonly topology: Topology
  readonly names: Names
  readonly planner: Planner
  readonly monitor: StallMonitor
  /** Retries an operation on retriable errors. */
  readonly persist: <T>(work: () => Promise<T>) => Promise<T>
}

/** An operator that needs all records of a key in one task. */
interface Operator extends Copartition {
  readonly isJoin: boolean
  /** A side of a join that the application itself has partitioned by its key. */
  readonly repartitioned?: SourceNode | undefined
  readonly allowsCopies: boolean
  /** Records of a key whose timestamps are further apart than this never meet in a window. */
  readonly retentionMs: number
  readonly samples: Map<string, KeySample>
}

interface Evidence {
  readonly text: string
  /** The topic whose key is not in its murmur2 partition. */
  readonly blamed: string
  /** If one of these keys is in every partition of its topic, the evidence is void. */
  readonly keys: readonly (readonly [KeySample, Uint8Array])[]
}

export class KeyPartitions {
  readonly #options: KeyPartitionsOptions
  readonly #operators: readonly Operator[]
  readonly #operatorsByTopic = new Map<string, readonly Operator[]>()
  readonly #copiedKeys = new WeakMap<KeySample, Set<string>>()

  constructor(options: KeyPartitionsOptions) {
    this.#options = options
    this.#operators = [...joinsOf(options.topology), ...aggregationsOf(options.topology)]
  }

  /** Rejects with the StreamsError NOT_COPARTITIONED if these records would give wrong results. */
  async check(polled: readonly PolledPartition[]): Promise<void> {
    // Sample the whole poll first, because it may have a key's copies in other partitions.
    const sampled = polled.flatMap((fetched) =>
      this.#operatorsOf(fetched).map((operator) => {
        const sample = this.#sampleOf(operator, fetched)
        const records = sample.add(fetched.records, fetched.partition)
        return { operator, sample, records, isResumed: fetched.fromOffset > 0 }
      }),
    )
    for (const { operator, sample, records, isResumed } of sampled) {
      if (!this.#startsAtEnd(sample.of.topic))
        await sample.survey(this.#options.client, { isResumed })
      for (const record of records) {
        const evidence = operator.isJoin
          ? joinEvidence(operator, sample, record)
          : splitEvidence(operator, sample, record)
        if (evidence === null || (await this.#isCopy(operator, evidence))) continue
        // This rejects with better advice if the cause is that partitions were added.
        await this.#options.persist(() => this.#options.planner.refresh())
        throw misplacedError(operator, evidence)
      }
    }
  }

  /** The earlier records of such a topic prove nothing, because no task may have processed them. */
  #startsAtEnd(topic: string): boolean {
    const { names, topology } = this.#options
    return topology.sources().some((one) => one.reset === 'latest' && names.isRead(one, topic))
  }

  #operatorsOf({ topic, records }: PolledPartition): readonly Operator[] {
    const { names, planner, topology } = this.#options
    if (records.length === 0 || planner.partitionCount(topic) < 2) return []
    return getOrCreate(this.#operatorsByTopic, topic, () => {
      if (names.isOwn(topic)) return []
      const readers = topology.sources().filter((source) => names.isRead(source, topic))
      return this.#operators.filter(({ sources }) => readers.some(({ name }) => sources.has(name)))
    })
  }

  #sampleOf(operator: Operator, { topic, topicId }: PolledPartition): KeySample {
    const partitionCount = this.#options.planner.partitionCount(topic)
    const known = operator.samples.get(topic)
    if (known?.of.topicId === topicId && known.of.partitionCount === partitionCount) return known
    const windowBytes = this.#windowBytes(operator, topic)
    const sample = new KeySample({ topic, topicId, partitionCount, windowBytes })
    operator.samples.set(topic, sample)
    return sample
  }

  /** `to()` hashes a windowed key without its window, but a repartition topic hashes all of it. */
  #windowBytes({ repartitioned }: Operator, topic: string): number {
    if (repartitioned !== undefined && windowBytesOf(repartitioned.key) > 0) return 0
    const { names, topology } = this.#options
    return windowBytesOf(topology.sources().find((source) => names.isRead(source, topic))!.key)
  }

  async #isCopy({ allowsCopies, isJoin }: Operator, { keys }: Evidence): Promise<boolean> {
    if (!allowsCopies) return false
    const copiesIn = (sample: KeySample) => {
      if (!this.#copiedKeys.has(sample)) this.#copiedKeys.set(sample, new Set())
      return this.#copiedKeys.get(sample)!
    }
    for (const [sample, key] of keys) {
      if (copiesIn(sample).has(binaryString(key))) return true
      // Of two partitions, every key that is split is in all. Few keys only close windows.
      if (copiesIn(sample).size >= MAX_COPIED_KEYS) return isJoin || sample.of.partitionCount > 2
    }
    const { client, monitor, persist } = this.#options
    const isEverywhere = (sample: KeySample, key: Uint8Array) =>
      sample.placesOf(key).size >= sample.of.partitionCount
    if (!keys.some(([sample, key]) => isEverywhere(sample, key))) await client.sleep(COPY_MS)
    for (const [sample, key] of keys) {
      const { topic } = sample.of
      const search = persist(() => isInAllPartitions(client, sample, key))
      if (!(await monitor.during(requestWait(`to check the keys of ${topic}`, [topic]), search)))
        continue
      copiesIn(sample).add(binaryString(key))
      return true
    }
    return false
  }
}

function joinsOf(topology: Topology): Operator[] {
  // The responses of a foreign-key join have `partitionOf`, which returns them to their row.
  const hashed = topology
    .whole()
    .nodes.flatMap((node) => (node.kind === 'sink' && !node.partitionOf ? [node.topic] : []))
  const repartitioned = topology
    .sources()
    .filter(({ topics }) =>
      topics.some((one) => topology.repartitionTopics.has(one) && hashed.includes(one)),
    )
  return topology.copartitions.map((join) => ({
    ...join,
    isJoin: true,
    repartitioned: repartitioned.find(({ name }) => join.sources.has(name)),
    allowsCopies: true,
    retentionMs: Infinity,
    samples: new Map(),
  }))
}

/** Returns the aggregations and tables. A custom processor may not need its keys together. */
function aggregationsOf(topology: Topology): Operator[] {
  return topology.stores().flatMap(({ name, retentionMs }) => {
    const writers = topology.writersOf(name)
    const isTable = TABLE.test(writers[0]!)
    if (!isTable && !AGGREGATION.test(writers[0]!)) return []
    const upstream = writers.flatMap((writer) => [...topology.upstreamOf(writer)])
    const sources = new Set(upstream.filter((node) => topology.node(node)!.kind === 'source'))
    const isJoined = topology.copartitions.some((join) =>
      upstream.some((one) => join.sources.has(one)),
    )
    if (isTable && isJoined) return []
    const isSuppressed = topology
      .whole()
      .nodes.some((node) => node.name.startsWith('KTABLE-SUPPRESS'))
    return {
      by: describeNamed(isTable ? 'the table' : 'the aggregation', name),
      sources,
      isJoin: false,
      allowsCopies:
        retentionMs !== null || isSuppressed || !upstream.every((node) => KEEPS_ALL.test(node)),
      retentionMs: retentionMs ?? Infinity,
      samples: new Map(),
    }
  })
}

function splitEvidence(
  { samples, retentionMs }: Operator,
  sample: KeySample,
  { key, partition, timestamp }: SampledRecord,
): Evidence | null {
  for (const other of samples.values()) {
    for (const [there, { from, to }] of other.placesOf(key)) {
      if (there === partition || timestamp < from - retentionMs || timestamp > to + retentionMs)
        continue
      return inTwoPartitions(key, [sample, partition], [other, there])
    }
  }
  return null
}

function joinEvidence(
  { samples, repartitioned }: Operator,
  sample: KeySample,
  { key, partition }: SampledRecord,
): Evidence | null {
  const { topic, partitionCount } = sample.of
  if (repartitioned !== undefined) {
    const expected = sample.partitionOf(key)
    if (expected === partition) return null
    const text = `the key ${describeKey(key)} is in ${topic}-${partition}, but belongs in partition ${expected}, as on the repartitioned side`
    return { text, blamed: topic, keys: [[sample, key]] }
  }
  for (const other of samples.values()) {
    if (other === sample || other.of.partitionCount !== partitionCount) continue
    const there = [...other.placesOf(key).keys()].find((one) => one !== partition)
    if (there !== undefined) return inTwoPartitions(key, [sample, partition], [other, there])
    if (
      Math.max(sample.size, other.size) < MIN_KEYS_FOR_HASH ||
      Math.min(sample.size, other.size) < MIN_KEYS_FOR_OTHER_HASH
    )
      continue
    if (!sample.hash || !other.hash || sample.hash === other.hash) continue
    return {
      text: `the keys of ${topic} fit the hash ${sample.hash}, but those of ${other.of.topic} fit ${other.hash}`,
      blamed: sample.hash === 'murmur2' ? other.of.topic : topic,
      keys: [
        [sample, key],
        [other, other.firstKey],
      ],
    }
  }
  return null
}

function inTwoPartitions(
  key: Uint8Array,
  [sample, partition]: readonly [KeySample, number],
  [other, there]: readonly [KeySample, number],
): Evidence {
  return {
    text: `the key ${describeKey(key)} is in ${sample.of.topic}-${partition} and in ${other.of.topic}-${there}`,
    blamed: (sample.partitionOf(key) === partition ? other : sample).of.topic,
    keys: Array.from(new Set([sample, other]), (one) => [one, key]),
  }
}

async function isInAllPartitions(
  client: Client,
  sample: KeySample,
  key: Uint8Array,
): Promise<boolean> {
  const { topic, partitionCount } = sample.of
  for (let partition = 0; partition < partitionCount; partition++) {
    if (sample.placesOf(key).has(partition)) continue
    if (!(await hasKey(client, { topic, partition }, key))) return false
  }
  return true
}

function misplacedError({ by }: Operator, { text, blamed }: Evidence): StreamsError {
  return new StreamsError(
    'NOT_COPARTITIONED',
    `The results of ${by} would be wrong, because ${text}. A producer of ${blamed} probably uses ` +
      'another partitioner than murmur2, unless the topic has gained partitions. Read it with ' +
      `stream('${blamed}').repartition(), and toTable() for a table. Or recreate it, and produce ` +
      'it with murmur2 (in kcat and other librdkafka clients, set partitioner=murmur2_random). ' +
      `Then, to start again, ${START_AGAIN}`,
  )
}
