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
import { readArrivals } from '../../../storage/log/arrivals-file.ts'
import { scanHeaders, type VisitBatch } from '../../../storage/segment/batch-scan.ts'
import {
  LOG_SUFFIX,
  offsetsInNames,
  segmentFileName,
} from '../../../storage/segment/segment-file.ts'
import { inspectDirectory, type Inspection } from '../../broker/lifecycle/inspect-directory.ts'
import { storedLayers } from '../../broker/lifecycle/stored-layers.ts'
import { RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { BrokerKeyName } from '../../config/keys/index.ts'
import type { Overrides } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { topicConfig } from '../../config/topic.ts'
import { type PreflightFinding, joinNames, obstacle, risk } from './hand-over/findings.ts'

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

/** The retention limits of a topic. Infinity means no limit. */
interface Retention {
  readonly ms: number
  /**
   * `ms` comes from a topic config or a dynamic broker config, so it also applied before the
   * settings changed.
   */
  readonly isTimeStored: boolean
  /** The size limit if it comes from the static configuration, and Infinity otherwise. */
  readonly bytes: number
  readonly agesByArrival: boolean
}

/**
 * Why records would be deleted. 'time' and 'size' mean that they exceed a limit of the static
 * configuration. 'timestamps' means that they exceed a topic's or dynamic retention time when their
 * age is measured by timestamp, but not when it is measured by arrival.
 */
type Cause = 'time' | 'size' | 'timestamps'

interface SegmentFile {
  readonly path: string
  readonly mtimeMs: number
  /** The base offset of the next segment, if there is one. */
  readonly nextBase: number | undefined
}

interface Loss {
  readonly topic: string
  readonly cause: Cause
}

const TIME_KEYS = ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'] as const

/** The static keys that decide which records retention deletes. */
export const RETENTION_KEYS: ReadonlySet<string> = new Set([
  ...TIME_KEYS,
  'log.retention.bytes',
  'log.cleanup.policy',
  'samsa.record.age',
  'samsa.profile',
  'samsa.shortcuts',
])

/**
 * Reports the topics that would lose records. The loss is an obstacle if a default causes it, and a
 * risk if the user has chosen the setting. Throws StartFailure.
 */
export function retentionFindings(
  machine: Machine,
  nodes: readonly NodeData[],
): PreflightFinding[] {
  const losses = nodes.flatMap((node) => lossesOf(machine, node))
  return [...new Set(losses.map(({ cause }) => cause))].toSorted().map((cause) => {
    const topics = new Set(losses.flatMap((loss) => (loss.cause === cause ? loss.topic : [])))
    return findingOf(cause, [...topics].toSorted(), nodes[0]!.config)
  })
}

const MAX_TOPIC_NAMES = 50

function findingOf(
  cause: Cause,
  topics: readonly string[],
  config: BrokerConfig,
): PreflightFinding {
  const loss =
    'As soon as it starts, the node would delete existing records from ' +
    joinNames(topics, MAX_TOPIC_NAMES)
  const isSet = (key: BrokerKeyName): boolean => config.sourceOf(key) !== 'default'
  if (cause === 'timestamps') {
    const text = `${loss}: they arrived recently, but their timestamps are older than retention.ms.`
    if (isSet('samsa.record.age')) {
      return risk(`${text} Raise retention.ms of these topics to keep them.`)
    }
    return obstacle(
      `${text} Use --set samsa.record.age=arrival to keep them, or --set ` +
        'samsa.record.age=timestamp to accept the loss.',
    )
  }
  const limits = cause === 'size' ? ['log.retention.bytes' as const] : TIME_KEYS.filter(isSet)
  if (limits.length === 0) {
    return obstacle(
      `${loss}, because its retention time is the default of 7 days. Use --set ` +
        'log.retention.ms=-1 to keep them, or set the log.retention.* and log.cleanup.policy ' +
        'values that it had before. To accept the loss, use --set log.retention.hours=168.',
    )
  }
  const settings = limits.map((key) => `${key}=${config.text(key)}`).join(', ')
  return risk(`${loss}: they exceed the retention limits (${settings}).`)
}

/** Returns an entry for each partition and cause. Throws StartFailure. */
function lossesOf(machine: Machine, node: NodeData): Loss[] {
  const { fs } = machine
  const retentions = retentionsOf(fs, node)
  return node.logDirectories.flatMap((directory) => {
    if (fs.stat(directory) === undefined) return []
    const starts = logStartOffsets(fs, directory)
    return fs.readdir(directory).flatMap((name) => {
      const found = parsePartitionDirectory(name)
      const retention = found?.state === 'live' ? retentions.get(found.topic) : undefined
      if (found === undefined || retention === undefined) return []
      const causes = causesOfLoss(machine, join(directory, name), starts.get(name) ?? 0, retention)
      return causes.map((cause) => ({ topic: found.topic, cause }))
    })
  })
}

/**
 * Returns the retention limits of each topic whose cleanup.policy includes delete, by topic name.
 */
function retentionsOf(fs: FileSystem, node: NodeData): Map<string, Retention> {
  // Only the records matter here. The node checks its voters and log directories when it starts.
  const anyLayout = { isObserver: true, hasSeveralDirectories: true }
  const inspection = inspectDirectory(fs, node.metadataDirectory, undefined, anyLayout)
  const layers = storedLayers(node.config, inspection)
  const agesByArrival = node.config.get('samsa.record.age') === 'arrival'
  const retentions = new Map<string, Retention>()
  for (const [topic, own] of topicOverrides(inspection)) {
    const config = topicConfig(layers, own)
    if (!config['cleanup.policy'].includes('delete')) continue
    const isStored = (key: 'retention.ms' | 'retention.bytes'): boolean =>
      own.has(key) ||
      [layers.brokerOverrides, layers.clusterOverrides].some((each) => each.has(`log.${key}`))
    const { 'retention.ms': ms, 'retention.bytes': bytes } = config
    retentions.set(topic, {
      ms: ms < 0 ? Infinity : ms,
      isTimeStored: isStored('retention.ms'),
      bytes: bytes < 0 || isStored('retention.bytes') ? Infinity : bytes,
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

/** Returns the log start offsets, keyed by the name of the partition directory. */
function logStartOffsets(fs: FileSystem, directory: string): Map<string, number> {
  const entries = readOffsetCheckpoint(fs, join(directory, LOG_START_OFFSET_CHECKPOINT))
  if (entries === 'garbled') return new Map()
  return new Map(entries.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]))
}

/**
 * Returns the reasons why retention would delete records of the partition. Retention deletes from
 * the start of a log, so only the oldest segment with records is tested.
 */
function causesOfLoss(
  machine: Machine,
  directory: string,
  logStartOffset: number,
  retention: Retention,
): Cause[] {
  const { fs } = machine
  try {
    const bases = offsetsInNames(fs.readdir(directory), LOG_SUFFIX)
    const [oldest, ...newer] = bases.flatMap((base, i) => {
      if ((bases[i + 1] ?? Infinity) <= logStartOffset) return []
      const path = join(directory, segmentFileName(base, LOG_SUFFIX))
      const stat = fs.stat(path)
      return stat === undefined || stat.size === 0 ? [] : { path, nextBase: bases[i + 1], ...stat }
    })
    if (oldest === undefined) return []
    const causes: Cause[] = []
    if (newer.reduce((sum, { size }) => sum + size, 0) >= retention.bytes) causes.push('size')
    if (isNewlyExpired(machine, directory, oldest, retention)) {
      causes.push(retention.isTimeStored ? 'timestamps' : 'time')
    }
    return causes
  } catch (error) {
    // A broker that is still running has just deleted the segment or the topic.
    if (codeOf(error) === 'ENOENT') return []
    throw error
  }
}

/**
 * Whether the segment would exceed the retention time. If that time also applied before the
 * settings changed (`isTimeStored`), returns false for a segment that arrived before it, because the
 * segment would have been deleted in any case.
 */
function isNewlyExpired(
  { fs, clock }: Machine,
  directory: string,
  segment: SegmentFile,
  { ms, isTimeStored, agesByArrival }: Retention,
): boolean {
  if (ms === Infinity) return false
  const cutoff = clock.now() - ms
  const isOldFile = segment.mtimeMs < cutoff
  const arrivals = readArrivals(fs, directory)
  const endOffset = arrivals === undefined ? 0 : (segment.nextBase ?? endOffsetOf(fs, segment.path))
  // Records without a stored arrival count as arriving at the next start.
  const arrivalMs = arrivals?.find((entry) => entry.endOffset >= endOffset)?.lastMs ?? Infinity
  if (agesByArrival) return !isTimeStored && arrivalMs < cutoff
  if (isTimeStored && (arrivals === undefined ? isOldFile : arrivalMs < cutoff)) return false
  const timestamp = largestTimestamp(fs, segment.path, cutoff)
  // A segment without timestamps is as old as its file.
  return timestamp < 0 ? isOldFile : timestamp < cutoff
}

const WINDOW_BYTES = 64 * 1024

/** Returns -1 if no batch has a timestamp. Stops at the first timestamp that reaches `enough`. */
function largestTimestamp(fs: FileSystem, path: string, enough: number): number {
  let largest = -1
  scanFile(fs, path, (batch) => {
    largest = Math.max(largest, batch.maxTimestamp)
    return largest < enough
  })
  return largest
}

function endOffsetOf(fs: FileSystem, path: string): number {
  let end = 0
  scanFile(fs, path, (batch) => {
    end = batch.nextOffset
  })
  return end
}

function scanFile(fs: FileSystem, path: string, visit: VisitBatch): void {
  const file = fs.open(path, 'read')
  try {
    scanHeaders(file, { from: 0, to: file.size() }, Buffer.allocUnsafe(WINDOW_BYTES), visit)
  } finally {
    file.close()
  }
}
