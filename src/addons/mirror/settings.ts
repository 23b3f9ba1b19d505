// Which settings the copy of a topic gets: those under which it behaves as at the source, where the
// source's brokers have other defaults too.
import { errors } from '../../../protocol/errors.ts'
import { topicKey } from '../../config/keys/index.ts'
import { validateTopicConfig } from '../../config/topic.ts'
import type { Described } from './source.ts'

export interface CopiedSettings {
  readonly values: ReadonlyMap<string, string>
  /** Set on the topic at the source, and not here. */
  readonly leftOut: readonly string[]
  /** As in CopiedTopic. */
  readonly mayHaveGaps: boolean
  readonly isLimited: boolean
  readonly deleteRetentionMs: number
}

/** DescribeConfigs: the value is set on the topic itself. */
const OF_TOPIC = 1

/** They name brokers of the source, or its tiered storage. */
const OF_THE_CLUSTER = /\.throttled\.replicas$|^remote\.|^local\.retention\./

/** For a topic whose settings the source does not tell: only the source decides what is deleted. */
export const UNKNOWN_SETTINGS: CopiedSettings = {
  values: new Map([['retention.ms', '-1']]),
  leftOut: [],
  mayHaveGaps: true,
  isLimited: true,
  deleteRetentionMs: 0,
}

/** undefined where the source has refused to describe the topic. */
export function copiedSettings(described: Described | undefined): CopiedSettings | undefined {
  if (described?.errorCode !== errors.NONE) return undefined
  const values = new Map<string, string>()
  const leftOut: string[] = []
  for (const { name, value, configSource } of described.configs) {
    const isOwn = configSource === OF_TOPIC
    if (value === null || (!isOwn && value === topicKey(name)?.defaultValue)) continue
    const fits = !OF_THE_CLUSTER.test(name) && validateTopicConfig(name, value) === undefined
    if (fits) values.set(name, value)
    else if (isOwn) leftOut.push(name)
  }
  const policy = values.get('cleanup.policy') ?? 'delete'
  const mayHaveGaps = policy.includes('compact')
  const isLimited = !mayHaveGaps || policy.includes('delete')
  const retention =
    values.get('delete.retention.ms') ?? topicKey('delete.retention.ms')!.defaultValue
  return { values, leftOut, mayHaveGaps, isLimited, deleteRetentionMs: Number(retention) }
}
