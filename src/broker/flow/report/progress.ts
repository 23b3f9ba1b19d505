// Finds groups that restart at the same record, or that started after existing records.
import type { Problem } from '../../../telemetry/problem.ts'
import type { Partition } from '../../partition/partition.ts'
import type { Cursor } from '../attribution.ts'
import { type Client, listed } from './clients.ts'
import { batchesBetween } from './logs.ts'
import type { Survey } from './survey.ts'

/** The first run that fails on a record usually starts before it, and the others start at it. */
const MIN_DELIVERIES = 3
const MIN_FAILED_RUNS = MIN_DELIVERIES - 1

/** A group's reads of one partition. */
interface Read {
  readonly partition: Partition
  readonly topic: string
  readonly cursors: readonly Cursor[]
}

/** Caches `firstRecord`, so that the periodic check does not read the log again. */
const firstRecords = new WeakMap<Cursor, number>()

export function progressProblems(survey: Survey, client: Client): Problem[] {
  const { group } = client
  if (group === undefined || group.isShare) return []
  const isSuspect = (one: Cursor): boolean => one.failedRuns >= MIN_FAILED_RUNS || hasSkipped(one)
  if (![...client.reads.values()].some((cursors) => cursors.some(isSuspect))) return []
  const byTopic = Array.from(client.reads.keys(), (topic) => readsOf(survey, group.id, topic))
  return [
    ...repeatedRecord(client, byTopic.flat()),
    ...(client.isConnected ? byTopic.flatMap((reads) => skippedRecords(group.id, reads)) : []),
  ]
}

function readsOf({ node, traffic }: Survey, group: string, topic: string): Read[] {
  const image = node.metadata.image().topicsByName.get(topic)
  return [...(image === undefined ? [] : traffic.ofTopic(image))].flatMap(
    ([index, { readers }]) => {
      const partition = node.partitions.get(topic, index)
      const cursors = readers.cursors.filter((cursor) => cursor.group === group)
      return partition === undefined || cursors.length === 0 ? [] : { partition, topic, cursors }
    },
  )
}

function repeatedRecord({ name, group }: Client, reads: readonly Read[]): Problem[] {
  const stalled = reads.flatMap(({ partition, topic, cursors }) => {
    const cursor = cursors.find(({ failedRuns }) => failedRuns >= MIN_FAILED_RUNS)
    if (cursor === undefined || cursor.startOffset < partition.log.logStartOffset) return []
    const { index } = partition
    const committed = group?.positions.find((one) => one.topic === topic && one.partition === index)
    if (committed !== undefined && committed.offset !== cursor.startOffset) return []
    const offset = firstRecord(partition, cursor)
    const times = cursor.deliveries.count(offset)
    // A consumer that rebuilds its state reads from the beginning each time.
    const isResuming = (committed?.offset ?? 0) > partition.log.logStartOffset
    return times < MIN_DELIVERIES ? [] : { topic, index, offset, times, cursor, isResuming }
  })
  const first = stalled.find(({ isResuming }) => isResuming) ?? stalled[0]
  if (first === undefined) return []
  const { topic, index, offset, times, cursor, isResuming } = first
  // A short job may spend its runs on other partitions.
  const isAdvancing = reads.some(({ cursors }) =>
    cursors.some((one) => one.hasAdvanced && one.link.closedAt > cursor.link.openedAt),
  )
  const others = stalled
    .filter((one) => one !== first)
    .map((one) => `offset ${one.offset} of ${one.topic}-${one.index}`)
  const suspects = others.length === 0 ? 'this record' : 'any of these records'
  return [
    {
      kind: 'repeated-record',
      severity: isResuming && !isAdvancing ? 'warning' : 'notice',
      message:
        `Group ${name} has received the record in ${topic}-${index} at offset ${offset} ` +
        `(${times} times), and its consumers keep exiting without committing it.` +
        (others.length === 0 ? '' : ` The same applies to ${listed(others)}.`),
      fix:
        `Check the consumer's log. If it fails on ${suspects} or a later one, handle the error, ` +
        'then skip that record or send it to a dead-letter topic.',
      clientId: cursor.link.clientId,
      group: name,
      topic,
      partition: index,
      offset,
      timestamp: cursor.link.closedAt,
    },
  ]
}

/** Returns the first offset that a closed cursor's application can have received, or -1. */
function firstRecord(partition: Partition, cursor: Cursor): number {
  let offset = firstRecords.get(cursor)
  if (offset === undefined) {
    const batch = batchesBetween(partition, cursor.startOffset, partition.highWatermark).find(
      ({ isControl, isAborted }) => !isControl && !(isAborted && cursor.isReadCommitted),
    )
    offset = batch === undefined ? -1 : Math.max(batch.baseOffset, cursor.startOffset)
    firstRecords.set(cursor, offset)
  }
  return offset
}

function hasSkipped({ hadNoOffset, lowestStart, meter }: Cursor): boolean {
  return hadNoOffset && lowestStart > 0 && meter.records === 0
}

/** A group that has received a record of the topic probably wanted only new ones. */
function skippedRecords(group: string, reads: readonly Read[]): Problem[] {
  if (reads.some(({ cursors }) => cursors.some(({ meter }) => meter.records > 0))) return []
  const skipping = reads.flatMap(({ partition, topic, cursors }) => {
    const cursor = cursors.find(
      (one) => hasSkipped(one) && one.lowestStart > partition.log.logStartOffset,
    )
    return cursor === undefined ? [] : { topic, index: partition.index, cursor }
  })
  const [first] = skipping.sort((one, other) => one.index - other.index)
  if (first === undefined) return []
  const starts = skipping.map(
    ({ topic, index, cursor }) => `${topic}-${index} at offset ${cursor.lowestStart}`,
  )
  return [
    {
      kind: 'skipped-records',
      severity: 'notice',
      message:
        `Group ${group} had no committed offset and started ${listed(starts)}, so it skipped the ` +
        'earlier records.',
      fix:
        'To read them, use a new group.id with auto.offset.reset=earliest (fromBeginning: true ' +
        "in kafkajs), or reset the group's offsets.",
      clientId: first.cursor.link.clientId,
      group,
      topic: first.topic,
      timestamp: first.cursor.link.openedAt,
    },
  ]
}
