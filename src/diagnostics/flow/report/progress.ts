// Finds groups that restart at the same record, or that started after existing records.
import type { Problem } from '../../../telemetry/problem.ts'
import type { Partition } from '../../../broker/partition/partition.ts'
import type { Reader } from '../../consumers/reader.ts'
import { type Client, listIn } from './clients.ts'
import { joinNames } from './names.ts'
import { readersIn } from './reader-sums.ts'
import { batchesBetween } from './logs.ts'
import type { Survey } from './survey.ts'
import { MIN_FAILED_RUNS } from '../../consumers/partitions.ts'

/** The first run that fails on a record usually starts before it, and the others start at it. */
const MIN_DELIVERIES = MIN_FAILED_RUNS + 1

/** A group's reads of one partition. */
interface Read {
  readonly partition: Partition
  readonly topic: string
  readonly readers: readonly Reader[]
}

/** Caches `firstRecord`, so that the periodic check does not read the log again. */
const firstRecords = new WeakMap<Reader, number>()

export function progressProblems(survey: Survey, client: Client): Problem[] {
  const { group } = client
  if (group === undefined || group.isShare) return []
  const isSuspect = (one: Reader): boolean => one.failedRuns >= MIN_FAILED_RUNS || hasSkipped(one)
  if (![...client.reads.values()].some((pools) => readersIn(pools).some(isSuspect))) return []
  const byTopic = Array.from(client.reads.keys(), (topic) => readsOf(survey, client, topic))
  return [
    ...repeatedRecord(client, byTopic.flat()),
    ...(client.isConnected ? byTopic.flatMap((reads) => skippedRecords(group.id, reads)) : []),
  ]
}

function readsOf({ node }: Survey, { reads }: Client, topic: string): Read[] {
  const byIndex = new Map<number, Reader[]>()
  for (const reader of readersIn(reads.get(topic)!)) {
    if (reader.group !== undefined) listIn(byIndex, reader.partition.index).push(reader)
  }
  return [...byIndex].flatMap(([index, readers]) => {
    const partition = node.partitions.get(topic, index)
    return partition === undefined ? [] : { partition, topic, readers }
  })
}

function repeatedRecord({ name, group }: Client, reads: readonly Read[]): Problem[] {
  const stalled = reads.flatMap(({ partition, topic, readers }) => {
    const reader = readers.find(({ failedRuns }) => failedRuns >= MIN_FAILED_RUNS)
    if (reader === undefined || reader.startOffset < partition.log.logStartOffset) return []
    const { index } = partition
    const committed = group?.positions.find((one) => one.topic === topic && one.partition === index)
    if (committed !== undefined && committed.offset !== reader.startOffset) return []
    const offset = firstRecord(partition, reader)
    const times = reader.deliveries.count(offset)
    // A consumer that rebuilds its state reads from the beginning each time.
    const isResuming = (committed?.offset ?? 0) > partition.log.logStartOffset
    return times < MIN_DELIVERIES ? [] : { topic, index, offset, times, reader, isResuming }
  })
  const first = stalled.find(({ isResuming }) => isResuming) ?? stalled[0]
  if (first === undefined) return []
  const { topic, index, offset, times, reader, isResuming } = first
  // A short job may spend its runs on other partitions.
  const isAdvancing = reads.some(({ readers }) =>
    readers.some((one) => one.hasAdvanced && one.peer.closedAt > reader.peer.openedAt),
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
        (others.length === 0 ? '' : ` The same applies to ${joinNames(others)}.`),
      fix:
        `Check the consumer's log. If it fails on ${suspects} or a later one, handle the error, ` +
        'then skip that record or send it to a dead-letter topic.',
      clientId: reader.peer.clientId,
      group: name,
      topic,
      partition: index,
      offset,
      timestamp: reader.meter.lastAt,
    },
  ]
}

/** Returns the first offset that a closed reader's application can have received, or -1. */
function firstRecord(partition: Partition, reader: Reader): number {
  let offset = firstRecords.get(reader)
  if (offset === undefined) {
    const batch = batchesBetween(partition, reader.startOffset, partition.highWatermark).find(
      ({ isControl, isAborted }) => !isControl && !(isAborted && reader.peer.isReadCommitted),
    )
    offset = batch === undefined ? -1 : Math.max(batch.baseOffset, reader.startOffset)
    firstRecords.set(reader, offset)
  }
  return offset
}

function hasSkipped({ hadNoOffset, lowestStart, meter }: Reader): boolean {
  return hadNoOffset && lowestStart > 0 && meter.records === 0
}

/** A group that has received a record of the topic probably wanted only new ones. */
function skippedRecords(group: string, reads: readonly Read[]): Problem[] {
  if (reads.some(({ readers }) => readers.some(({ meter }) => meter.records > 0))) return []
  const skipping = reads.flatMap(({ partition, topic, readers }) => {
    const reader = readers.find(
      (one) => hasSkipped(one) && one.lowestStart > partition.log.logStartOffset,
    )
    return reader === undefined ? [] : { topic, index: partition.index, reader }
  })
  const [first] = skipping.sort((one, other) => one.index - other.index)
  if (first === undefined) return []
  const starts = skipping.map(
    ({ topic, index, reader }) => `${topic}-${index} at offset ${reader.lowestStart}`,
  )
  return [
    {
      kind: 'skipped-records',
      severity: 'notice',
      message:
        `Group ${group} had no committed offset and started ${joinNames(starts)}, so it skipped the ` +
        'earlier records.',
      fix:
        'To read them, use a new group.id with auto.offset.reset=earliest (fromBeginning: true ' +
        "in kafkajs), or reset the group's offsets.",
      clientId: first.reader.peer.clientId,
      group,
      topic: first.topic,
      timestamp: first.reader.peer.timestamp,
    },
  ]
}
