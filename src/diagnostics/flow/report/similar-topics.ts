// Finds the writers and readers that miss each other, because their topic names differ slightly.
import { maxOf } from '../../../../base/arrays.ts'
import type { Problem } from '../../../telemetry/problem.ts'
import { isTypo, plainName } from '../../findings/mistyped-topic.ts'
import type { Client } from './clients.ts'
import { namesOf } from './names.ts'
import type { Survey } from './survey.ts'
import { isComplete, isUnread, isUnwritten, type TopicUse } from './topic-uses.ts'

/** The limit on pairs of names in one check. Topics that were written last have priority. */
const MAX_COMPARISONS = 10_000

type Assessment = Pick<Problem, 'severity' | 'message'>

/** Returns at most one problem for each unread topic whose name is like that of a read one. */
export function similarTopics(survey: Survey, uses: readonly TopicUse[]): Problem[] {
  const unread = uses.filter(isUnread)
  if (unread.length === 0 || !isComplete(survey)) return []
  const candidates = uses
    .filter(({ wasRead, partitions }) => wasRead && partitions > 0)
    .map((read) => ({ read, plain: plainName(read.name) }))

  unread.sort((a, b) => lastWriteAt(a) - lastWriteAt(b))
  const compared = unread.slice(-Math.ceil(MAX_COMPARISONS / candidates.length))
  return compared.flatMap((written) => {
    const writtenPlain = plainName(written.name)
    const [problem] = candidates
      .filter(({ read, plain }) => plain === writtenPlain || isTypo(read.name, written.name))
      .flatMap(({ read }) => problemOfPair(survey, written, read) ?? [])
    return problem ?? []
  })
}

/** Whether `similarTopics` stays within its limit. */
export function comparesAll(uses: readonly TopicUse[]): boolean {
  const read = uses.filter(({ wasRead }) => wasRead)
  return uses.filter(isUnread).length * read.length <= MAX_COMPARISONS
}

function problemOfPair(survey: Survey, written: TopicUse, read: TopicUse): Problem | undefined {
  // A service may name its output after its input.
  if (written.writers.every(({ reads }) => reads.has(read.name))) return undefined

  const autoCreations = survey.node.telemetry?.autoCreations.list() ?? []
  const autoCreatedAt = autoCreations.findLast(({ topic }) => topic === written.name)?.timestamp
  const assessment =
    read.offsets === 0
      ? besideEmptyTopic(survey, written, read)
      : besideWorkingTopic(written, read, autoCreatedAt)
  if (assessment === undefined) return undefined

  const [identity] = written.writers[0]!.identities
  return {
    kind: 'similar-topics',
    fix: 'If these should be one topic, use the same name in the producer and the consumer.',
    clientId: identity?.clientId ?? '',
    topic: written.name,
    timestamp: autoCreatedAt ?? survey.traffic.since,
    ...assessment,
  }
}

function besideEmptyTopic(
  survey: Survey,
  written: TopicUse,
  read: TopicUse,
): Assessment | undefined {
  if (!isUnwritten(read)) return undefined
  // The finding mistyped-topic covers a typo between an unread and an empty topic.
  if (isTypo(written.name, read.name)) return undefined
  // Both names are intended if both topics were created explicitly.
  if (survey.wasCreated(written.name) && survey.wasCreated(read.name)) return undefined
  const message =
    `${unreadText(written)} Topic ${read.name} is read by ${namesOf(read.readers)}, but is ` +
    'empty. The names differ only in separators or case.'
  return { severity: 'warning', message }
}

function besideWorkingTopic(
  written: TopicUse,
  read: TopicUse,
  autoCreatedAt: number | undefined,
): Assessment | undefined {
  if (autoCreatedAt === undefined) return undefined
  const isStillWritten =
    read.writers.some(({ isConnected }) => isConnected) || lastWriteAt(read) >= autoCreatedAt
  const message =
    `${unreadText(written)} It was auto-created, and the similar topic ${read.name} already has ` +
    'records and a consumer.'
  return { severity: isStillWritten ? 'notice' : 'warning', message }
}

function unreadText({ name, writers }: TopicUse): string {
  return `Topic ${name} is written by ${namesOf(writers)}, but no client reads it.`
}

function lastWriteAt({ name, writers }: TopicUse): number {
  const meters = writers.flatMap(({ writes }) => writes.get(name)!)
  return maxOf(meters.map(({ lastAt }) => lastAt))
}

/**
 * Finds the groups that have switched from a topic in use to an empty one with a similar name.
 * `similarTopics` misses them, because their earlier reads make the right topic look read.
 */
export function mistypedSwitches(survey: Survey, uses: readonly TopicUse[]): Problem[] {
  const written = new Set(uses.filter(({ writers }) => writers.length > 0).map(({ name }) => name))
  const suspects = uses.filter(
    (use) => use.offsets === 0 && isUnwritten(use) && !survey.wasCreated(use.name),
  )
  return suspects.flatMap(({ name, readers }) =>
    readers.flatMap((reader) => switchProblem(survey, reader, name, written) ?? []),
  )
}

function switchProblem(
  survey: Survey,
  { group, reads }: Client,
  topic: string,
  written: ReadonlySet<string>,
): Problem | undefined {
  if (group === undefined) return undefined
  const former = [...reads.keys()].find((name) => written.has(name) && isTypo(name, topic))
  if (former === undefined) return undefined
  const subscribed = group.members.flatMap((member) => member.subscribed)
  if (subscribed.includes(former) || !subscribed.includes(topic)) return undefined
  return {
    kind: 'similar-topics',
    severity: 'warning',
    message:
      `Group ${group.id} no longer reads ${former}, but ${topic}, which no client has written ` +
      'to. The topic names are similar, so one may be a typo.',
    fix: 'Correct the topic name in the consumer.',
    clientId: group.members[0]!.clientId,
    topic,
    timestamp: survey.traffic.since,
  }
}
