// Chooses the configuration of a mirrored topic so that it behaves as it does at the source, even
// if the source's brokers have different defaults.
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { topicKey } from '../../config/keys/index.ts'
import { validateTopicConfig } from '../../config/topic.ts'
import type { Described } from './source.ts'

export interface CopiedSettings {
  readonly values: ReadonlyMap<string, string>
  /** The keys that are set on the source topic but not copied. */
  readonly leftOut: readonly string[]
  /** This field and the next two are documented in `CopiedTopic`. */
  readonly mayHaveGaps: boolean
  readonly isLimited: boolean
  readonly deleteRetentionMs: number
}

/** Matches keys that refer to the source's brokers or tiered storage. */
const CLUSTER_SPECIFIC_KEYS = /\.throttled\.replicas$|^remote\.|^local\.retention\./

/**
 * Used if the source topic's configuration cannot be read. Retention is unlimited, so that only the
 * source decides which records are deleted.
 */
export const UNKNOWN_SETTINGS: CopiedSettings = {
  values: new Map([['retention.ms', '-1']]),
  leftOut: [],
  mayHaveGaps: true,
  isLimited: false,
  deleteRetentionMs: 0,
}

/** Every schema registry compacts its topic. */
export const UNKNOWN_SCHEMAS_SETTINGS: CopiedSettings = {
  ...UNKNOWN_SETTINGS,
  values: new Map([['cleanup.policy', 'compact']]),
}

/**
 * Returns the configuration for the local topic, or undefined if the source did not describe the
 * topic.
 */
export function copiedSettings(described: Described | undefined): CopiedSettings | undefined {
  if (described?.errorCode !== errors.NONE) return undefined
  const values = new Map<string, string>()
  const leftOut: string[] = []
  for (const { name, value, configSource } of described.configs) {
    const isOwn = configSource === CONFIG_SOURCE.topic
    if (value === null || (!isOwn && value === topicKey(name)?.defaultValue)) continue
    const fits = !CLUSTER_SPECIFIC_KEYS.test(name) && validateTopicConfig(name, value) === undefined
    if (fits) values.set(name, value)
    else if (isOwn) leftOut.push(name)
  }
  const policy = values.get('cleanup.policy') ?? 'delete'
  const mayHaveGaps = policy.includes('compact')
  const isLimited = !mayHaveGaps || policy.includes('delete')
  return { values, leftOut, mayHaveGaps, isLimited, deleteRetentionMs: deleteRetentionOf(values) }
}

export function deleteRetentionOf(values: ReadonlyMap<string, string>): number {
  return Number(values.get('delete.retention.ms') ?? topicKey('delete.retention.ms')!.defaultValue)
}
