// Runs segment rolls, retention, compaction and log reopening on demand, for applications that
// embed a broker and for tests that cannot wait for its timers. These operations never affect the
// metadata log.
import { isError } from '../../../base/built-in-types.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { isInternalTopic } from '../handlers/metadata/internal-topics.ts'
import type { LogCleaner } from '../partition/log-cleaner.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { Retention } from '../partition/retention.ts'
import type { CompactionRound } from '../partition/rounds.ts'
import type { LogTriggers } from '../lifecycle/running.ts'

export interface LogTriggerDeps {
  readonly partitions: ReplicaManager
  readonly maintenance: { readonly retention: Retention; readonly cleaner: LogCleaner }
  /** Set for a test fixture, which clears the replicas on all brokers together. */
  readonly mayClearReplicas: boolean
  isRunning(): boolean
  /**
   * Wakes the requests that wait for the partition. Called after its log is cleared, rolled or
   * reopened, and after a failed attempt to clear or roll it.
   */
  wakeWaiters(partition: Partition): void
  /**
   * Called after all records of these topics were removed, which invalidates the groups' offsets in
   * them.
   */
  cleared(topics: readonly { readonly name: string; readonly id: Uuid }[]): void
}

export function logTriggers(deps: LogTriggerDeps): LogTriggers {
  return {
    roll: (topic, partition) =>
      attempt(() => {
        const found = selectReplicas(deps, topic, partition)
        return { segments: rollAll(deps, found, topic === undefined ? 'any replica' : 'leader') }
      }),
    retain: (topic, partition) =>
      attempt(() => {
        const partitions = selectReplicas(deps, topic, partition)
        return new Promise((resolve) => deps.maintenance.retention.run(partitions, resolve))
      }),
    compact: (topic, partition) =>
      attempt(() => {
        const partitions = selectReplicas(deps, topic, partition)
        if (!partitions.every(({ settings }) => settings.compacted)) {
          throw new Error(`Cannot compact ${topic}: its cleanup.policy does not include 'compact'.`)
        }
        return compactReplicas(deps.maintenance.cleaner, partitions)
      }),
    reopen: (topic, partition) =>
      attempt(() => ({ partitions: reopenAll(deps, topic, partition) })),
    clear: async (topic) => ({ partitions: await clearLogs(deps, topic) }),
  }
}

export function compactReplicas(
  cleaner: LogCleaner,
  partitions: readonly Partition[],
): Promise<CompactionRound> {
  return new Promise((resolve, reject) => {
    cleaner.compact(partitions, (round) => (isError(round) ? reject(round) : resolve(round)))
  })
}

function isUserPartition({ topic }: Partition): boolean {
  return !isInternalTopic(topic)
}

/** The records of the `kept` replicas stay, although the groups' offsets in them go. */
export async function clearLogs(
  deps: LogTriggerDeps,
  topic?: string,
  kept?: ReadonlySet<Partition>,
): Promise<number> {
  const partitions = selectReplicas(deps, topic).filter(isUserPartition)
  const replicated = partitions.find((one) => one.isReplicated && one.log.logEndOffset > 0)
  if (replicated !== undefined && !deps.mayClearReplicas)
    throw new Error(`Cannot clear ${replicated.name}: other brokers have replicas of it.`)
  const topics = new Map<string, { readonly name: string; readonly id: Uuid }>()
  let cleared = 0
  for (const partition of partitions) {
    const { topic: name, topicId: id } = partition
    topics.set(name, { name, id })
    if (partition.log.logEndOffset === 0 || kept?.has(partition) === true) continue
    const failure = partition.clear()
    deps.wakeWaiters(partition)
    if (failure !== undefined) throw failure
    cleared++
  }
  deps.cleared([...topics.values()])
  // Rewrite the checkpoints, because their offsets refer to the removed records and would be wrong
  // after a crash.
  const isWritten =
    cleared === 0 ||
    (await new Promise((resolve) => deps.partitions.directories.writeLater(partitions, resolve)))
  if (!isWritten)
    throw new Error('The logs were cleared, but their checkpoints could not be written.')
  return cleared
}

function reopenAll(deps: LogTriggerDeps, topic?: string, index?: number): number {
  const opened = deps.isRunning() ? deps.partitions.openOffline(topic, index) : 0
  const fenced = selectReplicas(deps, topic, index).filter(({ state }) => state === 'failed')
  for (const partition of fenced) {
    deps.partitions.reopen(partition)
    deps.wakeWaiters(partition)
  }
  return opened + fenced.length
}

/**
 * Returns this broker's replicas, as leader or follower, optionally limited to one topic or
 * partition. Throws if the broker is not running, or has no replica of the given topic or
 * partition.
 */
function selectReplicas(deps: LogTriggerDeps, topic?: string, index?: number): Partition[] {
  if (!deps.isRunning()) throw new Error('The broker is not running.')
  const partitions = deps.partitions
  const found = topic === undefined ? [...partitions.all()] : partitions.ofTopic(topic)
  if (topic !== undefined && found.length === 0)
    throw new Error(`Topic ${topic} does not exist on this broker.`)
  if (index === undefined) return found
  const matching = found.filter((partition) => partition.index === index)
  if (matching.length === 0)
    throw new Error(`Partition ${index} of topic ${topic} does not exist on this broker.`)
  return matching
}

function rollAll(
  deps: LogTriggerDeps,
  partitions: readonly Partition[],
  by: 'leader' | 'any replica',
): number {
  let rolled = 0
  for (const partition of partitions) {
    const { log, name } = partition
    if (by === 'any replica' && partition.state === 'truncating') continue
    const unusable = partition.check(-1, by)
    if (unusable !== errors.NONE)
      throw new Error(`Cannot roll a new segment for ${name}: ${errorName(unusable)}.`)
    const before = log.segmentCount
    const failure = log.roll()
    deps.wakeWaiters(partition)
    if (failure !== undefined) throw failure
    rolled += log.segmentCount - before
  }
  return rolled
}

/** Turns synchronous exceptions into rejections. */
function attempt<Value>(work: () => Value | Promise<Value>): Promise<Value> {
  return new Promise((resolve) => resolve(work()))
}
