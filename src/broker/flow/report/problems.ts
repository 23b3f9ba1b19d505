// Finds the problems that the map shows on topics and clients.
import { plural } from '../../../../base/number-text.ts'
import { nearest } from '../../../config/nearest.ts'
import type { FlowClient, FlowProblem, FlowTopic } from '../../../telemetry/flow.ts'
import type { Problem } from '../../../telemetry/problem.ts'
import { clientName } from './clients.ts'

const MAX_LISTED_NAMES = 3

const TITLES: Readonly<Record<Problem['kind'], string>> = {
  'client-error': 'Connection closed',
  'missing-topic': 'Topic does not exist',
  'topic-auto-created': 'Auto-created',
  'member-lost': 'Member lost',
  'two-partitioners': 'Two partitioners',
  'began-at-end': 'Began at the end',
  'mistyped-topic': 'Probable typo',
  'stuck-on-record': 'Stuck on a record',
  'too-slow': 'Too slow',
  'commit-beyond-fetched': 'Commit too high',
}

export interface TopicUse extends Omit<FlowTopic, 'problems'> {
  /** The names of the clients. */
  readonly writers: readonly string[]
  readonly readers: readonly string[]
  /** Whether it was written or read by anyone, including hidden and forgotten clients. */
  readonly wasWritten: boolean
  readonly wasRead: boolean
}

/** Returns the problem of a topic that lacks readers or writers, or does not exist. */
export function useProblem(use: TopicUse, all: readonly TopicUse[]): FlowProblem | undefined {
  const { name: topic, readers, writers } = use
  if (use.partitions === 0) {
    return {
      kind: 'missing-topic',
      severity: 'warning',
      title: TITLES['missing-topic'],
      message: `Topic ${topic} does not exist. It is requested by ${listed(readers)}.`,
      fix: `Check the name, or create the topic.${similar(topic, all, 'existing')}`,
      topic,
    }
  }
  if (isUnread(use)) {
    return {
      kind: 'no-reader',
      severity: 'notice',
      title: 'No reader',
      message: `No client reads ${topic}, which is written by ${listed(writers)}.`,
      fix: `If it should have a consumer, check its topic name.${similar(topic, all, 'unwritten')}`,
      topic,
    }
  }
  if (!isUnwritten(use)) return undefined
  const since = use.offsets > 0 ? ' since the broker was started or reset' : ''
  return {
    kind: 'no-writer',
    severity: 'notice',
    title: 'No writer',
    message: `No client has written to ${topic}${since}. It is read by ${listed(readers)}.`,
    fix: `If it should have a producer, check its topic name.${similar(topic, all, 'unread')}`,
    topic,
  }
}

/** Streams applications read a changelog only to restore it, and write it only on a change. */
const STREAMS_TOPIC = /-(changelog|repartition)$/

function isUnread({ name, writers, wasRead }: TopicUse): boolean {
  return writers.length > 0 && !wasRead && !STREAMS_TOPIC.test(name)
}

function isUnwritten({ name, readers, wasWritten }: TopicUse): boolean {
  return readers.length > 0 && !wasWritten && !STREAMS_TOPIC.test(name)
}

const COUNTERPARTS = {
  existing: [({ partitions }: TopicUse) => partitions > 0, 'exists'],
  unread: [isUnread, 'is written but not read'],
  unwritten: [isUnwritten, 'has a reader but no writer'],
} as const

/** Each name is compared with this many others at most, because the broker does it in one tick. */
const MAX_COMPARED_TOPICS = 200

function similar(topic: string, all: readonly TopicUse[], kind: keyof typeof COUNTERPARTS): string {
  if (all.length > MAX_COMPARED_TOPICS) return ''
  const [fits, text] = COUNTERPARTS[kind]
  const names = all.filter(fits).map(({ name }) => name)
  const found = nearest(topic, names)
  return found === undefined ? '' : ` The similar topic ${found} ${text}.`
}

/** `partitions` is the total of the topics that the group reads. */
export function groupProblems(
  { group, members, reads, isConnected }: FlowClient,
  partitions: number,
): FlowProblem[] {
  const lag = reads.reduce((sum, read) => sum + (read.lag ?? 0), 0)
  if (!isConnected && lag > 0) {
    const message = `Group ${group} has no members, and a lag of ${plural(lag, 'record')}.`
    const fix = 'Start its consumer. If the consumer has exited by itself, look at its log.'
    return [{ kind: 'no-members', severity: 'warning', title: 'No members', message, fix }]
  }
  const idle = members.filter((member) => member.partitions === 0)
  // If all members are idle, the problem is that their topics do not exist.
  if (idle.length === 0 || idle.length === members.length) return []
  const names = listed(idle.map(({ clientId }) => clientName(clientId)))
  return [
    {
      kind: 'idle-member',
      severity: 'notice',
      title: plural(idle.length, 'idle member'),
      message:
        `Group ${group} has ${members.length} members for ${plural(partitions, 'partition')}. ` +
        `No partition is assigned to ${names}.`,
      fix:
        'If these are different services, give each its own group.id. To share the work of one ' +
        'service, add partitions.',
    },
  ]
}

export function shownProblem(problem: Problem): FlowProblem {
  const { kind, severity, error, message, fix, topic, partition, offset } = problem
  return { kind, severity, title: error ?? TITLES[kind], message, fix, topic, partition, offset }
}

function listed(names: readonly string[]): string {
  const more = names.length - MAX_LISTED_NAMES
  return names.slice(0, MAX_LISTED_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '')
}
