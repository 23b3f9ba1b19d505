// Finds the topics whose records a node would delete as soon as it starts with new settings. The
// static configuration of the previous process is not stored, so this reads the segments instead.
import type { Clock } from '../../../base/clock.ts'
import type { Uuid } from '../../../base/uuid.ts'
import {
  LOG_START_OFFSET_CHECKPOINT,
  readOffsetCheckpoint,
} from '../../../storage/directory/checkpoint.ts'
import { parsePartitionDirectory } from '../../../storage/directory/removal.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { scanHeaders } from '../../../storage/segment/batch-scan.ts'
import {
  LOG_SUFFIX,
  offsetsInNames,
  segmentFileName,
} from '../../../storage/segment/segment-file.ts'
import { inspectDirectory, type Inspection } from '../../broker/assembly/inspect-directory.ts'
import { storedLayers } from '../../broker/assembly/stored-layers.ts'
import { RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { BrokerKeyName } from '../../config/keys/index.ts'
import type { Overrides } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { topicConfig } from '../../config/topic.ts'
import { type Finding, listed, obstacle, risk } from './hand-over/findings.ts'

export interface NodeData {
  /** The settings that the node is about to start with. */
  readonly config: BrokerConfig
  readonly metadataDirectory: string
  readonly logDirectories: readonly string[]
}

interface Machine {
  readonly fs: FileSystem
  readonly clock: Clock
}

/** The limits that a topic takes from the static configuration; Infinity if there is none. */
interface Retention {
  readonly ms: number
  readonly bytes: number
  readonly agesByArrival: boolean
}

const TIME_KEYS = ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'] as const

/** The static keys that decide which records retention deletes. */
export const RETENTION_KEYS: ReadonlySet<string> = new Set([
  ...TIME_KEYS,
  'log.retention.bytes',
  'log.cleanup.policy',
  'samsa.record.age',
])

/** Losing records is an obstacle if the retention time is only the default, and a risk if the user
 * has chosen it. Throws StartFailure. */
export function retentionFindings(machine: Machine, nodes: readonly NodeData[]): Finding[] {
  const topics = [
    ...new Set(nodes.flatMap((node) => topicsLosingRecords(machine, node))),
  ].toSorted()
  if (topics.length === 0) return []
  const { config } = nodes[0]!
  const loss = `The node would delete records of ${listed(topics, MAX_TOPIC_NAMES)} right after it starts`
  const isSet = (key: BrokerKeyName): boolean => config.sourceOf(key) !== 'default'
  if (!TIME_KEYS.some(isSet)) {
    return [
      obstacle(
        `${loss}, because its retention time is the default of 7 days. Use --set ` +
          'log.retention.ms=-1 to keep them, or set the log.retention.* and log.cleanup.policy ' +
          'values that it had before. To accept the loss, use --set log.retention.hours=168.',
      ),
    ]
  }
  const limits = [...TIME_KEYS, 'log.retention.bytes' as const].filter(isSet)
  const settings = limits.map((key) => `${key}=${config.text(key)}`).join(', ')
  return [risk(`${loss}: they exceed the retention limits (${settings}).`)]
}

const MAX_TOPIC_NAMES = 50

/** Returns the names of the topics that would lose records to the node's static retention
 * settings. Limits in topic configs and dynamic broker configs are ignored: they are stored in the
 * metadata log and already applied before. Throws StartFailure. */
function topicsLosingRecords(machine: Machine, node: NodeData): string[] {
  const { fs } = machine
  const retentions = staticRetentions(fs, node)
  const losing = new Set<string>()
  for (const directory of node.logDirectories) {
    if (fs.stat(directory) === undefined) continue
    const starts = logStartOffsets(fs, directory)
    for (const name of fs.readdir(directory)) {
      const found = parsePartitionDirectory(name)
      if (found?.state !== 'live' || losing.has(found.topic)) continue
      const retention = retentions.get(found.topic)
      if (retention === undefined) continue
      if (losesRecords(machine, join(directory, name), starts.get(name) ?? 0, retention)) {
        losing.add(found.topic)
      }
    }
  }
  return [...losing]
}

/** By name, for each topic whose cleanup.policy includes delete. */
function staticRetentions(fs: FileSystem, node: NodeData): Map<string, Retention> {
  const inspection = inspectDirectory(fs, node.metadataDirectory, undefined)
  const layers = storedLayers(node.config, inspection)
  const agesByArrival = node.config.get('samsa.record.age') === 'arrival'
  const retentions = new Map<string, Retention>()
  for (const [topic, own] of topicOverrides(inspection)) {
    const config = topicConfig(layers, own)
    if (!config['cleanup.policy'].includes('delete')) continue
    const limit = (key: 'retention.ms' | 'retention.bytes'): number => {
      const isDynamic = [layers.brokerOverrides, layers.clusterOverrides].some((overrides) =>
        overrides.has(`log.${key}`),
      )
      return own.has(key) || isDynamic || config[key] < 0 ? Infinity : config[key]
    }
    retentions.set(topic, {
      ms: limit('retention.ms'),
      bytes: limit('retention.bytes'),
      agesByArrival,
    })
  }
  return retentions
}

/** The explicitly set configs of each topic, by its name. */
function topicOverrides(inspection: Inspection): Map<string, Overrides> {
  const names = new Map<Uuid, string>()
  const topics = new Map<string, Map<string, string>>()
  for (const { record } of inspection.records()) {
    if (record.name === 'TopicRecord') {
      names.set(record.value.topicId, record.value.name)
      topics.set(record.value.name, new Map())
    } else if (record.name === 'RemoveTopicRecord') {
      topics.delete(names.get(record.value.topicId) ?? '')
    } else if (record.name === 'ConfigRecord' && record.value.resourceType === RESOURCE_TOPIC) {
      const { resourceName, name, value } = record.value
      if (value === null) topics.get(resourceName)?.delete(name)
      else topics.get(resourceName)?.set(name, value)
    }
  }
  return topics
}

/** By the name of the partition's directory. */
function logStartOffsets(fs: FileSystem, directory: string): Map<string, number> {
  const entries = readOffsetCheckpoint(fs, join(directory, LOG_START_OFFSET_CHECKPOINT))
  if (entries === 'garbled') return new Map()
  return new Map(entries.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]))
}

/** Retention deletes from the start of a log, so the oldest segment with records decides. */
function losesRecords(
  { fs, clock }: Machine,
  directory: string,
  logStartOffset: number,
  retention: Retention,
): boolean {
  try {
    const bases = offsetsInNames(fs.readdir(directory), LOG_SUFFIX)
    const [oldest, ...newer] = bases.flatMap((base, i) => {
      if ((bases[i + 1] ?? Infinity) <= logStartOffset) return []
      const path = join(directory, segmentFileName(base, LOG_SUFFIX))
      const stat = fs.stat(path)
      return stat === undefined || stat.size === 0 ? [] : { path, ...stat }
    })
    if (oldest === undefined) return false
    if (newer.reduce((sum, { size }) => sum + size, 0) >= retention.bytes) return true
    if (retention.ms === Infinity) return false
    const cutoff = clock.now() - retention.ms
    if (retention.agesByArrival) return oldest.mtimeMs < cutoff
    const timestamp = largestTimestamp(fs, oldest.path, cutoff)
    // A segment without timestamps is as old as its file.
    return (timestamp < 0 ? oldest.mtimeMs : timestamp) < cutoff
  } catch (error) {
    // A broker that is still running has just deleted the segment or the topic.
    if (codeOf(error) === 'ENOENT') return false
    throw error
  }
}

const WINDOW_BYTES = 64 * 1024

/** Returns -1 if no batch has a timestamp. Stops at the first timestamp that reaches `enough`. */
function largestTimestamp(fs: FileSystem, path: string, enough: number): number {
  const file = fs.open(path, 'read')
  try {
    let largest = -1
    scanHeaders(file, { from: 0, to: file.size() }, Buffer.allocUnsafe(WINDOW_BYTES), (batch) => {
      largest = Math.max(largest, batch.maxTimestamp)
      return largest < enough
    })
    return largest
  } finally {
    file.close()
  }
}
