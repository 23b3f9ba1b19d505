// `samsa groups reset` sets the offsets from which a group without members resumes.
import { pushAll } from '../../../base/arrays.ts'
import { printable } from '../../../base/printable.ts'
import {
  type Client,
  commitOffsets,
  describeForReset,
  alterShareGroupOffsets,
  type ResetTarget,
  targetOffsets,
} from '../../client/index.ts'
import type { GroupFinder } from '../../client/admin/groups.ts'
import { groupPositions } from '../../client/admin/positions.ts'
import { mapInBatches } from '../../client/admin/topic-batches.ts'
import { byTopic } from '../../client/topic-partition.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { isRepartitionTopic } from '../../../protocol/streams-topics.ts'
import { splitList } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { inputOffsets } from '../kafka-tools/reset-streams-groups.ts'
import { unknownPartition, unknownTopic } from '../shared/connection.ts'
import { integerOption, timeOption } from '../shared/option-values.ts'
import { type GroupReport, reportGroup, unknownGroup } from './report.ts'
import { KafkaError } from '../../client/errors.ts'
import { shiftWarning } from '../../client/admin/share-offsets.ts'
import { notice } from '../shared/notice.ts'

interface ResetOptions {
  readonly 'to-earliest': boolean
  readonly 'to-latest': boolean
  readonly 'to-offset': string | undefined
  readonly 'to-time': string | undefined
  readonly 'shift-by': string | undefined
  readonly topic: readonly string[]
  readonly 'dry-run': boolean
}

export interface ResetRequest {
  readonly target: ResetTarget
  /**
   * If empty, the topics in which the group has offsets are selected. For a streams group, only its
   * input topics are.
   */
  readonly topics: readonly TopicScope[]
  readonly dryRun: boolean
}

interface TopicScope {
  readonly topic: string
  /** Undefined selects all partitions. */
  readonly partitions?: readonly number[] | undefined
}

/** `samsa groups reset --json` prints this report, so users' scripts read its fields. */
export interface ResetReport {
  readonly group: string
  readonly dryRun: boolean
  readonly partitions: readonly OffsetChange[]
}

interface OffsetChange {
  readonly topic: string
  readonly partition: number
  readonly oldOffset: number | null
  readonly offset: number
  readonly endOffset: number
}

/** Parses the options of the reset action. Throws StartFailure if they are invalid. */
export function parseReset(options: ResetOptions, now: number): ResetRequest {
  const targets: ResetTarget[] = []
  if (options['to-earliest']) targets.push({ to: 'earliest' })
  if (options['to-latest']) targets.push({ to: 'latest' })
  const offset = integerOption('--to-offset', options['to-offset'])
  if (offset !== undefined) targets.push({ to: 'offset', offset })
  const time = options['to-time']
  if (time !== undefined) targets.push({ to: 'time', time: timeOption('--to-time', time, now) })
  const by = options['shift-by']
  if (by !== undefined && !/^[+-]?\d{1,15}$/.test(by)) {
    throw usageFailure(`Invalid value '${by}' for --shift-by: expected an integer, such as -10.`)
  }
  if (by !== undefined) targets.push({ to: 'shift', by: Number(by) })
  if (targets.length !== 1) {
    throw usageFailure(
      'The reset action requires exactly one of --to-earliest, --to-latest, ' +
        '--to-offset, --to-time and --shift-by.',
    )
  }
  return { target: targets[0]!, topics: options.topic.map(parseScope), dryRun: options['dry-run'] }
}

function parseScope(text: string): TopicScope {
  const [, topic, partitions] = /^([^:,]+)(?::(\d{1,9}(?:[, ]\d{1,9})*))?$/.exec(text) ?? []
  if (topic !== undefined)
    return { topic, partitions: partitions ? splitList(partitions).map(Number) : undefined }
  throw usageFailure(
    `Invalid value '${text}' for --topic: expected a topic such as orders, or its ` +
      'partitions such as orders:0,1.',
  )
}

/**
 * Looks up the group's new offsets. `apply` commits them, unless `dryRun` is set.
 * Rejects with StartFailure or KafkaError.
 */
export async function planReset(
  context: CommandContext,
  client: Client,
  group: string,
  {
    target,
    topics,
    dryRun,
    isAlone,
    finder,
  }: ResetRequest & { readonly isAlone: boolean; readonly finder: GroupFinder },
): Promise<{ readonly report: ResetReport; readonly apply: () => Promise<void> }> {
  const find = () => reportGroup(client, group, finder)
  const report = await (dryRun || isAlone ? find() : describeForReset(client, group, find))
  const hasMembers = report !== undefined && report.members.length > 0
  const inUse = new StartFailure(
    `Cannot reset group ${group} while it has members. ${STOP_CONSUMERS}`,
  )
  // For a single group the broker decides, because it may evict members that have disconnected.
  if (hasMembers && !dryRun && !isAlone) throw inUse
  if (hasMembers && dryRun) {
    context.error(
      `Group ${printable(group)} has members. Stop its consumers before you reset its offsets.\n`,
    )
  }
  const scopes = topics.length > 0 ? topics : await defaultScopes(client, group, report)
  const changes = await findChanges(context, client, { group, report, scopes, target })
  if (changes.length === 0) throw new StartFailure(`Group ${group} has no offsets to shift.`)
  if (target.to === 'shift')
    await warnOfShift(context, client, { report: report!, changes, by: target.by })
  if (report === undefined) {
    context.error(
      `Group ${printable(group)} does not exist. The reset creates it as a consumer group.\n`,
    )
  }
  const apply = async (): Promise<void> => {
    if (dryRun) return
    const offsets = Array.from(byTopic(changes), ([topic, rows]) => {
      return [topic, new Map(rows.map(({ partition, offset }) => [partition, offset]))] as const
    })
    await (report?.type === 'share' ? alterShareGroupOffsets : commitOffsets)(
      client,
      group,
      new Map(offsets),
    ).catch((error: unknown) => {
      throw hasMembers && error instanceof KafkaError ? inUse : error
    })
  }
  return { report: { group, dryRun, partitions: changes }, apply }
}

interface ResetScope {
  readonly group: string
  readonly report: GroupReport | undefined
  readonly scopes: readonly TopicScope[]
  readonly target: ResetTarget
}

/** Looks up the new offsets, and warns of those that are skipped or moved into the log. */
async function findChanges(
  context: CommandContext,
  client: Client,
  { group, report, scopes, target }: ResetScope,
): Promise<OffsetChange[]> {
  const old = byTopic(report?.partitions ?? [])
  const requests = new TopicRequests(client)
  const lookUp = async ([topic, partitions]: readonly [string, number[]]) => {
    const oldOffsets = new Map(old.get(topic)?.map(({ partition, offset }) => [partition, offset]))
    const committed = new Map(
      [...oldOffsets].flatMap(([at, offset]) => (offset === null ? [] : [[at, offset]])),
    )
    // A partition without an offset has no position to shift.
    const moved = partitions.filter(
      (partition) => target.to !== 'shift' || committed.has(partition),
    )
    const found = await targetOffsets(requests, topic, moved, { target, committed })
    const skipped =
      moved.length < partitions.length ? partitions.filter((one) => !committed.has(one)) : []
    return { topic, oldOffsets, found, skipped }
  }
  const selected = [...(await partitionsIn(client, scopes))]
  const changes: OffsetChange[] = []
  for (const { topic, oldOffsets, found, skipped } of await mapInBatches(
    selected,
    ([name]) => name,
    lookUp,
  )) {
    if (skipped.length > 0) {
      context.error(
        `Skipping ${topic}:${skipped.join(',')}, where ${printable(group)} has no offset to shift.\n`,
      )
    }
    const ofTopic = found.map(({ partition, offset, isClamped, start, end }) => {
      if (isClamped)
        context.error(`${topic}-${partition} has offsets ${start} to ${end}. Using ${offset}.\n`)
      const oldOffset = oldOffsets.get(partition) ?? null
      return { topic, partition, oldOffset, offset, endOffset: end }
    })
    pushAll(changes, ofTopic)
  }
  return changes
}

/** This needs the broker's own count, because a report's lag also excludes deleted records. */
async function warnOfShift(
  context: CommandContext,
  client: Client,
  { report, changes, by }: { report: GroupReport; changes: OffsetChange[]; by: number },
): Promise<void> {
  if (report.type !== 'share') return
  const positions = await groupPositions(client, report)
  for (const { topic, partition, endOffset } of changes) {
    const { offset = 0, lag = null } = positions.get(topic)?.get(partition) ?? {}
    const warning = shiftWarning({ offset, lag }, endOffset, by)
    if (warning) context.error(notice(`${topic}-${partition}: ${warning}`))
  }
}

export const STOP_CONSUMERS =
  'Stop its consumers first. A consumer that was killed leaves the group after its session timeout.'

async function defaultScopes(
  client: Client,
  group: string,
  report: GroupReport | undefined,
): Promise<TopicScope[]> {
  if (report === undefined) throw unknownGroup(client, group, ', or pass --topic to create it')
  // For a streams application, reset only the input topics. Rewinding a repartition topic too
  // would make it process its records twice.
  const inputs = report.type === 'streams' ? await inputOffsets(client, group) : undefined
  const names = [...byTopic(report.partitions.filter(({ offset }) => offset !== null)).keys()]
  const topics = names.filter((topic) => inputs?.has(topic) ?? !isRepartitionTopic(topic, group))
  if (topics.length > 0) return topics.map((topic) => ({ topic }))
  throw new StartFailure(`Group ${group} has no offsets. Select the topics to reset with --topic.`)
}

/** Returns the selected partitions by topic, in ascending order. */
async function partitionsIn(
  client: Client,
  scopes: readonly TopicScope[],
): Promise<Map<string, number[]>> {
  const selected = new Map<string, number[]>()
  for (const { topic, partitions } of scopes) {
    const { partitions: all } = await client.topic(topic).catch((error: unknown) => {
      throw unknownTopic(client, error, topic)
    })
    const missing = partitions?.find((partition) => partition >= all.length)
    if (missing !== undefined) throw unknownPartition(topic, missing, all.length)
    const merged = new Set([...(selected.get(topic) ?? []), ...(partitions ?? all.keys())])
    selected.set(
      topic,
      [...merged].toSorted((a, b) => a - b),
    )
  }
  return selected
}
