// The rule for outdated rows: an application stops if a lookup has used a row, although another
// task has a newer and different row from before the looked-up record. The table's topic is the
// proof. A key that is in every partition is a deliberate copy, and never counts.
import { isDeepStrictEqual } from 'node:util'
import { maxOf } from '../../../../base/arrays.ts'
import { bytesOf } from '../../../../protocol/records/binary.ts'
import type { ConsumedRecord } from '../../../client/index.ts'
import { timestampOf } from '../callback-results.ts'
import { START_AGAIN, StreamsError } from '../errors.ts'
import { describeKey } from '../failure-policy.ts'
import type { Meeting } from '../meetings.ts'
import type { SourceNode, Topology } from '../topology.ts'
import type { RowUse } from './row-uses.ts'

/** A record of a table's topic. */
export type Version = Pick<ConsumedRecord, 'key' | 'value' | 'partition' | 'timestamp'>

export interface Versions {
  readonly used: Version
  readonly newer: Version
}

/**
 * Returns the source of a looked-up table, if its records are the rows. After an operator,
 * different records can give the same row.
 */
export function tableSourceOf(topology: Topology, { rule, sides }: Meeting): SourceNode | null {
  if (rule !== 'lookup') return null
  const [table, parent, ...others] = topology.upstreamOf(sides[1]!.node)
  const source = topology.node(parent!)
  if (topology.operatorOf(table!) !== 'table' || others.length > 0) return null
  if (source?.kind !== 'source' || source.pattern || source.topics.length > 1) return null
  return topology.repartitionTopics.has(source.topics[0]!) ? null : source
}

/** Collects the records of one key that decide whether a lookup has used an outdated row. */
export class RowEvidence {
  readonly use: RowUse
  readonly #partitionCount: number
  /** The timestamp of each partition's last record. */
  readonly #lastTimes = new Map<number, number>()
  /** Each partition's last record from before the looked-up record. */
  readonly #before = new Map<number, Version>()
  /** The record with the row's time. An extractor can prevent that, so the last one stands in. */
  #used: Version | null = null

  constructor(use: RowUse, partitionCount: number) {
    this.use = use
    this.#partitionCount = partitionCount
  }

  add(version: Version): void {
    const { time, rowTime } = this.use
    const { partition, timestamp } = version
    this.#lastTimes.set(partition, timestamp)
    if (timestamp < time) this.#before.set(partition, version)
    if (partition !== this.use.partition) return
    if (timestamp === rowTime || this.#used?.timestamp !== rowTime) this.#used = version
  }

  /** True if no lookup of this key in this task can be outdated, until the key gets another row. */
  get isCurrent(): boolean {
    const usedAt = this.#used?.timestamp ?? -Infinity
    return this.#isEverywhere || maxOf(this.#lastTimes.values()) <= usedAt
  }

  /** Returns the used row and the newest one, if that is a newer row of another task. */
  versions(): Versions | null {
    const used = this.#used
    if (used === null || used.value === null || this.#isEverywhere) return null
    const isOwn = ({ partition }: Version) => Number(partition === used.partition)
    const [newer] = [...this.#before.values()].sort(
      (one, other) => other.timestamp - one.timestamp || isOwn(other) - isOwn(one),
    )
    if (newer === undefined || isOwn(newer) || newer.timestamp <= used.timestamp) return null
    // A producer that moves a row deletes the old copy, so a tombstone proves nothing.
    return newer.value === null ? null : { used, newer }
  }

  get #isEverywhere(): boolean {
    return this.#lastTimes.size >= this.#partitionCount
  }
}

/**
 * Returns null if the two rows have the same value, which two clients can encode differently, or if
 * the table's extractor dates the newer row after the lookup.
 */
export function outdatedRowError(
  { by }: Meeting,
  source: SourceNode,
  { used, newer }: Versions,
  { time }: RowUse,
): StreamsError | null {
  try {
    const [one, other] = [used, newer].map(({ value }) => source.value.deserialize(value!))
    if (isDeepStrictEqual(one, other)) return null
    const key = source.key.deserialize(newer.key!)
    if (timestampOf(source.timestamp?.(key, other, newer.timestamp) ?? newer.timestamp) >= time)
      return null
  } catch {
    // An unreadable record is not a row.
    return null
  }
  const topic = source.topics[0]!
  return new StreamsError(
    'NOT_COPARTITIONED',
    `The results of ${by} would be wrong, because it has used the row of the key ` +
      `${describeKey(bytesOf(used.key!))} in ${topic}-${used.partition}, although ` +
      `${topic}-${newer.partition} has a newer one. The producers of ${topic} probably use ` +
      `different partitioners, unless the topic has gained partitions. Read it with ` +
      `globalTable('${topic}'), which keeps the newest row. Or recreate it with the rows' ` +
      'timestamps, and produce it with murmur2 (in kcat and other librdkafka clients, set ' +
      'partitioner=murmur2_random). Some results may already have been written. To ' +
      `start again, ${START_AGAIN}`,
  )
}
