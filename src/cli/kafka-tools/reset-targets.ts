// Computes the new offsets for --reset-offsets, for all group types, without committing them. If an
// offset differs from the requested one, it prints the same warning as Apache Kafka's tools.
import { inHashMapOrder, partitionHash } from '../../../base/java-map.ts'
import { defaultMessage, errors } from '../../../protocol/errors.ts'
import {
  type Client,
  type GroupOffsets,
  type ResetTarget,
  type TargetOffset,
  targetOffsets,
} from '../../client/index.ts'
import { mapInBatches } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { durationMs } from '../../../base/duration.ts'
import type { CommandContext } from '../shared/context.ts'
import { javaError, JavaFailure } from './java-error.ts'
import { ToolFailure, type ToolOptions } from './options.ts'
import { rejectCombination } from './tool-client.ts'
import { partitionsNamed } from './topic-partitions.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

/** The reset options, in the order in which Apache Kafka's tools check them. */
const TARGETS = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'to-current',
  'shift-by',
  'from-file',
] as const

export type TargetName = (typeof TARGETS)[number]

/** The partitions to reset, by topic. */
export type Scope = ReadonlyMap<string, readonly number[]>

/** Throws ToolFailure if more than one reset option is given. */
export function checkSingleTarget(options: ToolOptions): void {
  for (const [i, target] of TARGETS.entries())
    rejectCombination(options, target, TARGETS.slice(i + 1))
}

/** Returns the reset option. Throws ToolFailure unless exactly one is given. */
export function targetIn(options: ToolOptions): TargetName {
  checkSingleTarget(options)
  const target = TARGETS.find((name) => options.has(name))
  if (target !== undefined) return target
  const names = TARGETS.map((name) => `[${name}]`).join(', ')
  const why = `requires one of the following scenarios: [${names}]`
  throw new ToolFailure(`Option '[reset-offsets]' ${why}`)
}

/**
 * Resolves arguments such as `orders` or `orders:0,1` to partitions. Throws JavaFailure if a
 * partition does not exist or has no leader.
 */
export async function partitionsOf(client: Client, words: readonly string[]): Promise<Scope> {
  const scope = new Map<string, number[]>()
  const wanted = words.map(partitionsNamed)
  const leadersIn = await leadersOf(
    client,
    wanted.map(({ topic }) => topic),
  )
  for (const { topic, partitions } of wanted) {
    const named = partitions ?? [...leadersIn(topic).keys()].sort((a, b) => a - b)
    scope.set(topic, [...new Set([...(scope.get(topic) ?? []), ...named])])
  }
  await checkPartitions(client, scope)
  return scope
}

/**
 * Returns a function that gives the leader of each partition of one of the topics, with -1 for no
 * leader. That function throws JavaFailure if the topic's metadata has an error.
 */
async function leadersOf(
  client: Client,
  names: Iterable<string>,
): Promise<(topic: string) => Map<number, number>> {
  const { topics } = await fetchMetadata(client, [...new Set(names)])
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  return (topic) => {
    const { errorCode, partitions } = byName.get(topic)!
    if (errorCode !== errors.NONE) throw new JavaFailure(defaultMessage(errorCode))
    return new Map(partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId]))
  }
}

/**
 * Throws JavaFailure if a selected partition does not exist or has no leader. Other partitions of
 * the same topics are not checked.
 */
async function checkPartitions(client: Client, scope: Scope): Promise<void> {
  const missing: string[] = []
  const offline: string[] = []
  const leadersIn = await leadersOf(client, scope.keys())
  for (const [topic, partitions] of scope) {
    const leaders = leadersIn(topic)
    for (const partition of partitions) {
      const leader = leaders.get(partition)
      if (leader === undefined) missing.push(`${topic}-${partition}`)
      else if (leader < 0) offline.push(`${topic}-${partition}`)
    }
  }
  if (missing.length > 0) throw new JavaFailure(`The partitions "${missing.join()}" do not exist`)
  if (offline.length > 0) throw new JavaFailure(`The partitions "${offline.join()}" have no leader`)
}

async function checkPlannedTopics(client: Client, scope: Scope): Promise<void> {
  for (const { name, errorCode } of (await fetchMetadata(client, [...scope.keys()])).topics) {
    if (errorCode === errors.NONE) continue
    const why =
      `Failed to fetch metadata for partition ${name}-${scope.get(name!)![0]} because metadata ` +
      `for topic \`${name}\` could not be found`
    throw new JavaFailure(`java.util.concurrent.ExecutionException: ${javaError(errorCode, why)}`)
  }
}

interface ResetRequest {
  readonly target: TargetName
  readonly scope: Scope
  /** The group's current offsets, or the offsets from --from-file. */
  readonly knownOffsets: GroupOffsets
}

/**
 * Computes the new offset of each selected partition. Throws JavaFailure or ToolFailure if a
 * partition or the reset option is invalid.
 */
export async function newOffsets(
  context: CommandContext,
  client: Client,
  options: ToolOptions,
  { target, scope, knownOffsets }: ResetRequest,
): Promise<GroupOffsets> {
  if (target === 'from-file') await checkPlannedTopics(client, scope)
  await checkPartitions(client, scope)
  const inLog = {
    target: lookupTargetOf(options, target, context.clock.now()),
    committed: new Map(),
  }
  const requests = new TopicRequests(client)
  const byTopic = await mapInBatches(
    [...scope],
    ([topic]) => topic,
    async ([topic, partitions]) =>
      (await targetOffsets(requests, topic, partitions, inLog)).map((one) => ({ ...one, topic })),
  )
  const found = byTopic.flat()
  const offsets: GroupOffsets = new Map(Array.from(scope.keys(), (topic) => [topic, new Map()]))
  for (const position of inHashMapOrder(found, (each) =>
    partitionHash(each.topic, each.partition),
  )) {
    const { topic, partition } = position
    const knownOffset = knownOffsets.get(topic)?.get(partition)
    // A lookup by time gives the log end offset only if there is no record at or after that time.
    if (inLog.target.to === 'time' && position.offset === position.end) {
      context.out(
        `\nWarn: Partition ${partition} from topic ${topic} is empty. ` +
          'Falling back to latest known offset.\n',
      )
    }
    const name = `${topic}-${partition}`
    const requested = requestedOffset(options, target, { name, knownOffset })
    // --to-current keeps the current offset, even if it is below the log start offset.
    const known = target === 'to-current' ? (knownOffset ?? position.offset) : position.offset
    const offset = requested === undefined ? known : withinLog(context, name, requested, position)
    offsets.get(topic)!.set(partition, offset)
  }
  return offsets
}

/**
 * Returns the position to look up in the log. For options such as --to-offset and --shift-by, it is
 * the log end, and the caller computes the new offset itself.
 */
function lookupTargetOf(options: ToolOptions, name: TargetName, now: number): ResetTarget {
  if (name === 'to-earliest') return { to: 'earliest' }
  if (name !== 'to-datetime' && name !== 'by-duration') return { to: 'latest' }
  const text = options.one(name)!
  const time = name === 'to-datetime' ? timeOf(text) : Math.floor(now - durationOf(text))
  // Clamp to 0, because negative timestamps have special meanings in ListOffsets.
  return { to: 'time', time: Math.max(0, time) }
}

/**
 * Returns the numeric offset that the option asks for, or undefined if the option does not give
 * one.
 */
function requestedOffset(
  options: ToolOptions,
  target: TargetName,
  { name, knownOffset }: { readonly name: string; readonly knownOffset: number | undefined },
): bigint | undefined {
  if (target === 'to-offset') return longOf(options, target)
  if (target === 'from-file') return BigInt(knownOffset!)
  if (target !== 'shift-by') return undefined
  if (knownOffset !== undefined) return BigInt(knownOffset) + longOf(options, target)
  const why = 'since there is no current committed offset'
  throw new ToolFailure(`Cannot shift offset for partition ${name} ${why}`)
}

/**
 * Parses a Java long as a bigint, because scripts pass Long.MAX_VALUE to mean the end of the log.
 */
function longOf(options: ToolOptions, name: string): bigint {
  const text = options.one(name)!
  if (/^[-+]?\d{1,19}$/.test(text)) return BigInt(text)
  throw new ToolFailure(`Cannot parse argument '${text}' of option ${name}`)
}

function withinLog(
  { error }: CommandContext,
  name: string,
  requested: bigint,
  { start, end }: TargetOffset,
): number {
  if (requested >= start && requested <= end) return Number(requested)
  const [offset, how] =
    requested > end ? [end, 'higher than latest'] : [start, 'lower than earliest']
  error(
    `WARN New offset (${requested}) is ${how} offset for topic partition ${name}. ` +
      `Value will be set to ${offset}\n`,
  )
  return offset
}

/** Parses an ISO 8601 timestamp. Without a time zone, it is taken as UTC. */
function timeOf(text: string): number {
  const [day, clock] = text.split('T')
  if (clock === undefined) {
    const why = "It does not contain a 'T' according to ISO8601 format"
    throw new JavaFailure(`java.text.ParseException: Error parsing timestamp. ${why}`)
  }
  const withZone = /[-+Z]/.test(clock) ? text : `${text}Z`
  const time = Date.parse(withZone.replace(/[-+]\d\d$/, '$&:00'))
  // Check the day, because Date.parse accepts February 30 and rolls it over into March.
  const isDay = new Date(`${day}T00:00Z`).getUTCDate() === Number(day!.slice(-2))
  if (isDay && !Number.isNaN(time)) return time
  throw new JavaFailure(`java.text.ParseException: Unparseable date: "${withZone}"`)
}

function durationOf(text: string): number {
  const duration = durationMs(text)
  if (duration === undefined) throw new JavaFailure('Text cannot be parsed to a Duration')
  return duration
}
