// Applies what a set-up has changed, from one snapshot to another, to a third state. This separates
// a set-up from the set-ups of narrower scopes, or the tests, that have run before it.
import { isDeepStrictEqual } from 'node:util'
import { BatchView } from '../../../protocol/records/index.ts'
import type { ClusterSettings } from '../../broker/controller/restore.ts'
import type { Disruptions } from './disruptions.ts'
import type { SavedLog } from './saved-logs.ts'
import {
  isPosition,
  mapParts,
  type SavedState,
  type SavedTopic,
  type SavedTopics,
  withTopics,
} from './saved-state.ts'

type Merge<Value> = (base: Value, from: Value, to: Value) => Value

/** The end offsets of a topic's partitions at one moment. */
export interface TopicEnds {
  readonly id: SavedTopic['id']
  readonly ends: ReadonlyMap<number, number>
}

const EMPTY_LOG: SavedLog = { start: 0, end: 0, batches: [] }

export const changedDisruptions: Merge<Disruptions> = (base, from, to) => ({
  faults: changedMap(base.faults, from.faults, to.faults),
  hazards: changedMap(base.hazards, from.hazards, to.hazards),
  stoppedBrokers: changedMap(base.stoppedBrokers, from.stoppedBrokers, to.stoppedBrokers),
})

export const changedSettings: Merge<ClusterSettings> = (base, from, to) => ({
  acls: changedMap(base.acls, from.acls, to.acls),
  quotas: changedMap(base.quotas, from.quotas, to.quotas),
  scramCredentials: changedMap(base.scramCredentials, from.scramCredentials, to.scramCredentials),
  delegationTokens: changedMap(base.delegationTokens, from.delegationTokens, to.delegationTokens),
  configs: changedMap(base.configs, from.configs, to.configs, (resources, type) => {
    const [ofBase, before] = [base, from].map(({ configs }) => configs.get(type))
    return changedMap(ofBase, before, resources, (config, name) =>
      changedMap(ofBase?.get(name), before?.get(name), config),
    )
  }),
})

export const changedState: Merge<SavedState> = (base, from, to) => {
  const topics = changedMap(base.topics, from.topics, to.topics, (topic, name) =>
    changedTopic(base.topics.get(name), from.topics.get(name), topic),
  )
  const parts = mapParts(to, (entries, name) =>
    changedMap(base[name], from[name], entries, (entry) => moved(entry, to.topics, topics)),
  )
  return withTopics(parts, topics)
}

/** Drops the records before these ends. The later records then start at offset 0. */
export function withoutRecords(
  state: SavedState,
  dropped: ReadonlyMap<string, TopicEnds>,
): SavedState {
  const topics = new Map(state.topics)
  for (const [name, { id, ends }] of dropped) {
    const topic = topics.get(name)
    if (topic?.id !== id) continue
    const logs = Array.from(topic.logs, ([partition, log]) => {
      const end = ends.get(partition) ?? 0
      const later = changedLog(EMPTY_LOG, { ...EMPTY_LOG, end }, log)
      return [partition, { ...later, start: Math.max(0, log.start - end) }] as const
    })
    topics.set(name, { ...topic, logs: new Map(logs.filter(([, { end }]) => end > 0)) })
  }
  const parts = mapParts(state, (entries) => {
    return new Map(Array.from(entries, ([key, one]) => [key, moved(one, state.topics, topics)]))
  })
  return { ...parts, topics }
}

/** Keeps a position's distance from the end of its log. Other entries stay as they are. */
function moved(entry: unknown, before: SavedTopics, after: SavedTopics): unknown {
  if (!isPosition(entry)) return entry
  const endIn = (topics: SavedTopics) =>
    topics.get(entry.topic)?.logs.get(entry.partition)?.end ?? 0
  return { ...entry, offset: Math.max(0, entry.offset + endIn(after) - endIn(before)) }
}

function changedTopic(
  base: SavedTopic | undefined,
  from: SavedTopic | undefined,
  to: SavedTopic,
): SavedTopic {
  if (from?.id !== to.id) return to
  const logs = changedMap(base?.logs, from.logs, to.logs, (log, partition) =>
    changedLog(base?.logs.get(partition), from.logs.get(partition), log),
  )
  const keepsLayout =
    base !== undefined &&
    isDeepStrictEqual(from.layout, to.layout) &&
    [...logs.keys()].every((partition) => partition < base.layout.replicas.length)
  return { id: to.id, layout: keepsLayout ? base.layout : to.layout, logs }
}

/** Appends the batches that `to` has after the end of `from`. */
function changedLog(base = EMPTY_LOG, from = EMPTY_LOG, to: SavedLog): SavedLog {
  const shift = base.end - from.end
  const added = to.batches.flatMap((bytes) => {
    const { baseOffset } = new BatchView(bytes)
    if (baseOffset < from.end) return []
    const copy = Uint8Array.from(bytes)
    new BatchView(copy).setBaseOffset(baseOffset + shift)
    return [copy]
  })
  const start = to.start > from.start ? Math.min(to.start, to.end + shift) : base.start
  return { start, end: to.end + shift, batches: [...base.batches, ...added] }
}

/** `convert` returns the new value of an entry that has been added or changed. */
function changedMap<Key, Value>(
  base: ReadonlyMap<Key, Value> | undefined,
  from: ReadonlyMap<Key, Value> | undefined,
  to: ReadonlyMap<Key, Value>,
  convert: (value: Value, key: Key) => Value = (value) => value,
): Map<Key, Value> {
  const result = new Map(base)
  for (const key of from?.keys() ?? []) if (!to.has(key)) result.delete(key)
  for (const [key, value] of to)
    if (!isDeepStrictEqual(from?.get(key), value)) result.set(key, convert(value, key))
  return result
}
