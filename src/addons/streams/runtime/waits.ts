// Everything that an application can wait for, with the words that StallMonitor uses for it.
import { joinShortened } from '../../../../base/number-text.ts'
import { errors } from '../../../../protocol/errors.ts'
import { type Consumer, hasCode, type RecordBuffer } from '../../../client/index.ts'
import { type CommandTarget, printedCommand } from '../../../client/printed-command.ts'
import type { Topology } from '../topology.ts'
import { needsAssignment } from './failures.ts'
import type { Names, Plan, PlannedTask } from './plan.ts'

/** The kinds of wait that block the processing loop. One that occurs within another comes first. */
export const BLOCKING_KINDS = ['prepare', 'open', 'request', 'write', 'call'] as const

export interface Wait {
  readonly id: string
  readonly kind: (typeof BLOCKING_KINDS)[number] | 'read'
  /** Returns the words that follow "Waiting". */
  readonly what: () => string
  /** Returns the topics whose metadata may explain the wait. */
  readonly topics: () => readonly string[]
  /** Returns the advice for a wait that the metadata does not explain. */
  readonly remedy: (error: unknown) => string
  readonly error?: unknown
  /** The wait starts again when this number increases. */
  readonly progress?: number
  /** If true, the wait is reported again only if it lasts twice as long as before. */
  readonly canBeRoutine?: boolean
}

const MAX_LISTED = 5
/** Starting, joining and restoring are one wait, because no record is processed in between. */
export const STARTUP_WAIT_ID = 'open'

export function listOf(items: readonly string[]): string {
  return joinShortened([...new Set(items)], MAX_LISTED)
}

function brokerRemedy(error: unknown): string {
  if (hasCode(error, errors.NOT_ENOUGH_REPLICAS, errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND))
    return 'Start the brokers that are down, or lower min.insync.replicas'
  if (hasCode(error, errors.THROTTLING_QUOTA_EXCEEDED)) return "Raise the application's quota"
  if (hasCode(error, errors.CONCURRENT_TRANSACTIONS, errors.UNSTABLE_OFFSET_COMMIT))
    return 'The transaction of a crashed instance times out after a minute'
  if (needsAssignment(error))
    return 'Check for instances that keep restarting, and for callbacks that block the event loop'
  return 'Check that all brokers are running and reachable. The application keeps retrying'
}

function startupWait(what: string, topics: readonly string[], usually: string | null): Wait {
  const remedy = (error: unknown) => (error === undefined ? usually : null) ?? brokerRemedy(error)
  return { id: STARTUP_WAIT_ID, kind: 'open', what: () => what, topics: () => topics, remedy }
}

export function startWait(topology: Topology, names: Names): Wait {
  const topics = [
    ...topology.whole().topics.map((topic) => names.topic(topic)),
    ...topology.globalTables.flatMap(({ source }) => source.topics),
    ...topology.stores().map(({ name }) => names.changelog(name)),
  ]
  return startupWait('to start', topics, null)
}

export function joinWait(group: string, topics: readonly string[]): Wait {
  const usually =
    'Another instance may be busy, or the group coordinator unavailable. If an instance has ' +
    'crashed, the group continues after its session timeout (sessionTimeoutMs)'
  return startupWait(`for group ${group} to assign ${listOf(topics) || 'tasks'}`, topics, usually)
}

export function restoreWait(topics: readonly string[]): Wait {
  const usually = 'Check that all brokers are running. If the state is large, set stateDir'
  return startupWait(`to restore the state and offsets of ${listOf(topics)}`, topics, usually)
}

export function requestWait(what: string, topics: readonly string[]): Wait {
  return { id: what, kind: 'request', what: () => what, topics: () => topics, remedy: brokerRemedy }
}

export function prepareWait(id: number, topic: string): Wait {
  return {
    id: `prepare ${id}`,
    kind: 'prepare',
    what: () => `for serde.prepare() to deserialize a record of ${topic}`,
    topics: () => [],
    remedy: () => 'Check that the schema registry is running and reachable',
  }
}

export function writeWaitId(group: number | string): string {
  return `write ${group}`
}

/** The wait of a task group for its output to be written, and then for its commit. */
export function writeWait(
  group: number | string,
  buffers: readonly RecordBuffer[],
  inputs: readonly string[],
): Wait {
  const unwritten = () => buffers.filter(({ isWritten }) => !isWritten).map(({ topic }) => topic)
  return {
    id: writeWaitId(group),
    kind: 'write',
    what: () =>
      unwritten().length > 0
        ? `to write the results of ${listOf(inputs)} to ${listOf(unwritten())}`
        : `to commit the offsets of ${listOf(inputs)}`,
    topics: () => (unwritten().length > 0 ? unwritten() : inputs),
    remedy: brokerRemedy,
  }
}

export function callWait(task: string, inputs: readonly string[], progress: number): Wait {
  return {
    id: `call ${task}`,
    kind: 'call',
    what: () =>
      `for the function of mapValuesAsync or foreachAsync, on a record of ${listOf(inputs)}`,
    topics: () => [],
    remedy: () =>
      "Check the service that it calls. The record fails after the operator's timeoutMs",
    progress,
    canBeRoutine: true,
  }
}

/** The wait of a task's windows for the upstream tasks that are `behind`. */
export function upstreamWait(
  task: string,
  behind: readonly PlannedTask[],
  state: Pick<Wait, 'progress' | 'error'>,
): Wait {
  const partitions = behind.flatMap(({ topics, partition }) =>
    topics.map((topic) => `${topic}-${partition}`),
  )
  return {
    id: `upstream ${task}`,
    kind: 'read',
    what: () =>
      `for the unread records of ${listOf(partitions) || 'the input'} before windows close`,
    topics: () => behind.flatMap(({ topics }) => topics),
    remedy: (error) =>
      error === undefined ? 'Check the instance that processes them' : brokerRemedy(error),
    canBeRoutine: true,
    ...state,
  }
}

export function readWait(id: string, topics: readonly string[], error: unknown): Wait {
  const what = () => `to read ${listOf(topics)}`
  return { id, kind: 'read', what, topics: () => topics, remedy: brokerRemedy, error }
}

/** Returns the waits of a consumer's partitions. Those of an idle partition end with each Fetch. */
export function fetchWaits(consumer: Consumer, target: CommandTarget): Wait[] {
  return consumer
    .statuses()
    .flatMap(({ topic, partition, isPending, error, responses, blockedAt }) => {
      if (!isPending) return []
      const name = `${topic}-${partition}`
      const fetch = { ...readWait(`fetch ${name}`, [topic], error), progress: responses }
      if (blockedAt === undefined || error !== undefined) return [fetch]
      const transaction: Wait = {
        id: `transaction ${name}`,
        kind: 'read',
        what: () => `for an open transaction in ${topic}`,
        topics: () => [],
        remedy: () =>
          `The records from offset ${blockedAt} of ${name} cannot be read until its producer ` +
          `commits, aborts or times out. Find that producer with: ${printedCommand(target, 'transactions')}`,
        progress: blockedAt,
        canBeRoutine: true,
      }
      return [fetch, transaction]
    })
}

/** Returns a wait for each pattern that matches no topic. */
export function patternWaits(topology: Topology, names: Names, { tasks }: Plan): Wait[] {
  return topology.sources().flatMap((source): Wait[] => {
    const { pattern } = source
    if (pattern === undefined) return []
    for (const { topics } of tasks.values())
      if (topics.some((topic) => pattern.whole.test(topic) && names.isRead(source, topic)))
        return []
    const what = () => `for a topic that matches ${String(pattern.whole)}`
    const remedy = () =>
      'Correct the pattern, which must match the whole name, or create a topic that the ' +
      'application may describe. New topics are found within metadataMaxAgeMs'
    return [{ id: `pattern ${source.name}`, kind: 'read', what, topics: () => [], remedy }]
  })
}
