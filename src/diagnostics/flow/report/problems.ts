// The notices that only the map shows, and the titles of all problems. Warnings belong in
// diagnosis.ts, so that `samsa findings` lists them too.
import { plural } from '../../../../base/number-text.ts'
import { closestMatch } from '../../../../base/nearest.ts'
import type { FlowClient, FlowProblem } from '../../../telemetry/flow.ts'
import { STATUS_TITLES } from '../../../telemetry/group-status.ts'
import type { Problem } from '../../../telemetry/problem.ts'
import { isTypo, plainName } from '../../findings/mistyped-topic.ts'
import { namesOf } from './names.ts'
import { isUnread, isUnwritten, type TopicUse } from './topic-uses.ts'

const TITLES: Readonly<Record<Problem['kind'], string>> = {
  'broker-fault': 'Broker fault',
  'client-error': 'Connection closed',
  'missing-topic': 'Topic does not exist',
  'topic-auto-created': 'Auto-created',
  'member-lost': 'Member lost',
  'repeated-record': 'Exits at a record',
  'skipped-records': 'Skipped records',
  'similar-topics': 'Similar topic names',
  'shared-group': 'Mixed group',
  'unassigned-topic': 'Topic not assigned',
  'old-timestamp': 'Old timestamp',
  'idle-member': 'Idle member',
  'transaction-timeout': 'Transaction timeout',
  'stalled-group': STATUS_TITLES.stalled,
  'open-transaction': STATUS_TITLES['waiting-for-transaction'],
  'two-partitioners': 'Two partitioners',
  'began-at-end': 'Began at the end',
  'mistyped-topic': 'Probable typo',
  'stuck-on-record': 'Stuck on a record',
  'too-slow': 'Too slow',
  'commit-beyond-fetched': 'Commit too high',
}

/** Returns the problem of a topic that lacks readers or writers, or does not exist. */
export function useProblem(use: TopicUse, all: readonly TopicUse[]): FlowProblem | undefined {
  const { name: topic, readers } = use
  if (use.partitions === 0) {
    return {
      kind: 'missing-topic',
      severity: 'notice',
      title: TITLES['missing-topic'],
      message: `Topic ${topic} does not exist. It is requested by ${namesOf(readers)}.`,
      fix: `Check the name, or create the topic.${similarTopicsHint(topic, all, 'existing')}`,
      topic,
    }
  }
  if (isUnread(use)) {
    return {
      kind: 'no-reader',
      severity: 'notice',
      ...unreadText(use),
      fix: `If it should have a consumer, check its topic name.${similarTopicsHint(topic, all, 'unwritten')}`,
      topic,
    }
  }
  if (!isUnwritten(use)) return undefined
  // After a restart of the broker, the producers of a working topic may simply be idle.
  if (use.offsets > 0 && !hasSimilarUnreadTopic(topic, all)) return undefined
  const since = use.offsets > 0 ? ' since the broker was started or reset' : ''
  return {
    kind: 'no-writer',
    severity: 'notice',
    title: 'No writer',
    message: `No client has written to ${topic}${since}. It is read by ${namesOf(readers)}.`,
    fix:
      'If it should have a producer, check that it sends records, uses this topic name, and ' +
      `flushes before it exits.${similarTopicsHint(topic, all, 'unread')}`,
    topic,
  }
}

function unreadText(use: TopicUse): Pick<FlowProblem, 'title' | 'message'> {
  const { name, writers, formerReaders } = use
  if (formerReaders.length === 0) {
    const message = `No client reads ${name}, which is written by ${namesOf(writers)}.`
    return { title: 'No reader', message }
  }
  const readers = namesOf(formerReaders)
  const message = `No consumer group reads ${name}. It was read only by ${readers}, without a group.`
  return { title: 'No group', message }
}

const COUNTERPARTS = {
  existing: [({ partitions }: TopicUse) => partitions > 0, 'exists'],
  unread: [isUnread, 'is written but not read'],
  unwritten: [isUnwritten, 'has a reader but no writer'],
} as const

function similarTopicsHint(
  topic: string,
  all: readonly TopicUse[],
  kind: keyof typeof COUNTERPARTS,
): string {
  const [fits, text] = COUNTERPARTS[kind]
  const names = all.filter(fits).map(({ name }) => name)
  const found = closestMatch(topic, names)
  return found === undefined ? '' : ` The similar topic ${found} ${text}.`
}

function hasSimilarUnreadTopic(topic: string, all: readonly TopicUse[]): boolean {
  const plain = plainName(topic)
  return all.filter(isUnread).some(({ name }) => isTypo(name, topic) || plainName(name) === plain)
}

export function groupProblems({ group, reads, isConnected }: FlowClient): FlowProblem[] {
  const lag = reads.reduce((sum, read) => sum + (read.lag ?? 0), 0)
  if (!isConnected && lag > 0) {
    const bound = reads.some((read) => read.lag === null || read.isLagPartial) ? 'at least ' : ''
    const message = `Group ${group} has no members, and a lag of ${bound}${plural(lag, 'record')}.`
    const fix = 'Start its consumer. If the consumer has exited by itself, look at its log.'
    return [{ kind: 'no-members', severity: 'notice', title: 'No members', message, fix }]
  }
  return []
}

export function toFlowProblem(problem: Problem): FlowProblem {
  const { kind, severity, error, message, fix, topic, partition, offset } = problem
  return { kind, severity, title: error ?? TITLES[kind], message, fix, topic, partition, offset }
}
