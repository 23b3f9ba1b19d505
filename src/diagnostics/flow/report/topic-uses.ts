// Lists the writers and readers of each topic.
import { append } from '../../../../base/maps.ts'
import { isStreamsTopic } from '../../../../protocol/streams-topics.ts'
import type { FlowTopic } from '../../../telemetry/flow.ts'
import type { Client } from './clients.ts'
import { sum } from './reader-sums.ts'
import type { Survey } from './survey.ts'

export interface TopicUse extends Omit<FlowTopic, 'problems'> {
  readonly writers: readonly Client[]
  /** Only those that are connected. */
  readonly readers: readonly Client[]
  /** The disconnected clients without a group that have read it. */
  readonly formerReaders: readonly Client[]
  /** Whether it was written by anyone, including hidden and forgotten clients. */
  readonly wasWritten: boolean
  /** Whether it was read by a group, or has a connected reader. */
  readonly wasRead: boolean
}

/** Includes the topics that do not exist, but have a connected reader. */
export function topicUses(survey: Survey): TopicUse[] {
  const { node, traffic, clients } = survey
  const writers = clientsByTopic(clients.all, writtenTopicsOf)
  const connected = clients.all.filter(({ isConnected }) => isConnected)
  const readers = clientsByTopic(connected, ({ reads }) => reads.keys())
  // A past look at the topic with a command does not make up for a missing consumer.
  const gone = clients.all.filter(({ isConnected, groupId }) => !isConnected && groupId === null)
  const formerReaders = clientsByTopic(gone, ({ reads }) => reads.keys())
  const groups = clients.all.filter(({ groupId }) => groupId !== null)
  const readByGroups = new Set(groups.flatMap(({ reads }) => [...reads.keys()]))

  const { topicsByName } = node.metadata.image()
  const names = new Set([...clients.topics.map(({ name }) => name), ...readers.keys()])
  return Array.from(names, (name): TopicUse => {
    const topic = topicsByName.get(name)
    return {
      name,
      partitions: topic?.partitions.length ?? 0,
      offsets: countOffsets(survey, name),
      writers: writers.get(name) ?? [],
      readers: readers.get(name) ?? [],
      formerReaders: formerReaders.get(name) ?? [],
      wasWritten: topic !== undefined && traffic.runs.has(topic.id),
      wasRead: readers.has(name) || readByGroups.has(name),
    }
  })
}

function clientsByTopic(
  clients: readonly Client[],
  topicsOf: (client: Client) => Iterable<string>,
): Map<string, Client[]> {
  const byTopic = new Map<string, Client[]>()
  for (const client of clients) {
    for (const topic of topicsOf(client)) append(byTopic, topic, client)
  }
  return byTopic
}

function writtenTopicsOf({ writes }: Client): string[] {
  return [...writes]
    .filter(([, meters]) => meters.some(({ records }) => records > 0))
    .map(([topic]) => topic)
}

function countOffsets({ node }: Survey, topic: string): number {
  const partitions = [...node.partitions.ofTopic(topic)].filter(({ state }) => state !== 'deleted')
  return sum(partitions.map(({ highWatermark, log }) => highWatermark - log.logStartOffset))
}

/** If active clients are missing from the survey, their topics wrongly look unused. */
export function isComplete({ tracker, groups }: Survey): boolean {
  return !tracker.partitions.isAtLimit && groups.hasAllActive
}

/** Streams applications read a changelog only to restore it, and write it only on a change. */
export function isUnread({ name, writers, wasRead }: TopicUse): boolean {
  return writers.length > 0 && !wasRead && !isStreamsTopic(name)
}

export function isUnwritten({ name, readers, wasWritten }: TopicUse): boolean {
  return readers.length > 0 && !wasWritten && !isStreamsTopic(name)
}
