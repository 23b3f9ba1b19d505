// Reports who wrote one record, and which groups have received and committed it.
import type { RecordPlace, RecordWayReport, RecordWriter } from '../../../telemetry/flow.ts'
import type { TopicImage } from '../../../broker/controller/image.ts'
import type { Partition } from '../../../broker/partition/partition.ts'
import type { SentBatch } from '../../../broker/share/log-batches.ts'
import type { Reader } from '../../consumers/reader.ts'
import { type Client, isOwnTopic } from './clients.ts'
import { batchesBetween } from './logs.ts'
import { clientName } from './names.ts'
import { sumBoundsOf } from './reader-sums.ts'
import { describeReader, type TrackedRecord } from './record-readers.ts'
import type { Survey } from './survey.ts'

const NOTES = {
  internal: 'The writers and readers of internal topics are not tracked.',
  missing: 'The partition has no record at this offset.',
  marker: 'This offset is a transaction marker, which applications do not receive.',
  earlier:
    'The record was written before the broker was last started or reset, so its writer and ' +
    'earlier deliveries are not known.',
  untracked: 'The broker has more partitions or consumers than it tracks.',
  forgottenWriter: 'The writer is no longer known, because many other writers have followed.',
  forgottenReaders: 'Some consumers that have disconnected are no longer known.',
  aborted: 'The transaction was aborted, so read_committed consumers skip this record.',
  unstable: 'An open transaction holds this record back from read_committed consumers.',
} as const

interface StoredRecord {
  readonly place: RecordPlace
  readonly topic: TopicImage
  readonly partition: Partition
  readonly batch: SentBatch
}

export function recordWay(survey: Survey, place: RecordPlace): RecordWayReport {
  if (isOwnTopic(place.topic)) return onlyNote(NOTES.internal)
  const record = findRecord(survey, place)
  if (record === undefined) return onlyNote(NOTES.missing)
  if (record.batch.isControl) return onlyNote(NOTES.marker)

  const writer = writerOf(survey, record)
  const tracked = trackRecord(survey, record)
  const clients = survey.clients.all.filter(({ reads }) => reads.has(place.topic))
  const described = clients.map((client) => describeReader(client, tracked))
  const notes = new Set([
    ...notesOnLimits(survey, record, writer),
    ...notesOnTransaction(record),
    ...described.flatMap((description) => description.notes),
    ...clients.flatMap((client) => notesOnOwner(client, place)),
  ])
  return { writer, readers: described.map(({ reader }) => reader), notes: [...notes] }
}

function onlyNote(note: string): RecordWayReport {
  return { writer: null, readers: [], notes: [note] }
}

function findRecord({ node }: Survey, place: RecordPlace): StoredRecord | undefined {
  const { offset } = place
  if (!Number.isSafeInteger(offset)) return undefined
  const topic = node.metadata.image().topicsByName.get(place.topic)
  const partition = node.partitions.get(place.topic, place.partition)
  if (topic === undefined || partition === undefined) return undefined
  const [batch] = batchesBetween(partition, offset, offset + 1)
  if (batch === undefined || batch.baseOffset > offset) return undefined
  return { place, topic, partition, batch }
}

function writerOf(
  { traffic, clients }: Survey,
  { topic, place }: StoredRecord,
): RecordWriter | null {
  const run = traffic.runs.get(topic.id)?.get(place.partition)
  if (run === undefined) return null
  const source = traffic.sources.writer(traffic.history.writerOf(run, place.offset) ?? -1)
  if (source === undefined) return null
  const { clientId, software, host } = source.identity
  const client = clients.ofSource(source)
  const name = client?.name ?? clientName(clientId)
  return { id: client?.id ?? null, name, clientId, software, host }
}

function trackRecord(survey: Survey, record: StoredRecord): TrackedRecord {
  const { partitions } = survey.tracker
  const { topic, place, batch } = record
  const readers = partitions.ofTopic(topic).get(place.partition)?.readers ?? []
  const countDeliveries = ({ peer, deliveries }: Reader): number =>
    batch.isAborted && peer.isReadCommitted ? 0 : deliveries.count(place.offset)
  const withoutGroup = readers.filter(({ pool }) => pool.claims.size === 0)
  const hasGaps =
    partitions.isFull || isFromEarlierRun(survey, record) || hasForgottenReaders(survey, record)
  return {
    ...place,
    pools: new Set(readers.map(({ pool }) => pool)),
    strays: withoutGroup.filter((reader) => countDeliveries(reader) > 0),
    deliveries: sumBoundsOf(countDeliveries),
    isWatched: !hasGaps,
  }
}

/** Whether the record was written before the broker was last started or reset. */
function isFromEarlierRun({ traffic }: Survey, { topic, place }: StoredRecord): boolean {
  const run = traffic.runs.get(topic.id)?.get(place.partition)
  return run === undefined || place.offset < run.firstOffset
}

function hasForgottenReaders({ tracker }: Survey, { topic, place }: StoredRecord): boolean {
  if (tracker.partitions.forgottenTopics.has(topic.name)) return true
  const tracked = tracker.partitions.ofTopic(topic).get(place.partition)
  return place.offset < (tracked?.forgottenBelow ?? 0)
}

function notesOnLimits(
  survey: Survey,
  record: StoredRecord,
  writer: RecordWriter | null,
): string[] {
  const { groups, tracker } = survey
  const notes = groups.note === undefined ? [] : [groups.note]
  if (tracker.partitions.isFull) notes.push(NOTES.untracked)
  else if (isFromEarlierRun(survey, record)) notes.push(NOTES.earlier)
  else if (writer === null) notes.push(NOTES.forgottenWriter)
  if (hasForgottenReaders(survey, record)) notes.push(NOTES.forgottenReaders)
  return notes
}

function notesOnTransaction({ place, partition, batch }: StoredRecord): string[] {
  if (batch.isAborted) return [NOTES.aborted]
  return place.offset >= partition.lastStableOffset ? [NOTES.unstable] : []
}

/** Two services in one group can look like two instances, so the user has to tell them apart. */
function notesOnOwner({ group }: Client, place: RecordPlace): string[] {
  if (group === undefined || group.isShare || group.members.length < 2) return []
  const owner = group.members.find(({ assigned }) =>
    assigned.some((one) => one.topic === place.topic && one.partitions.includes(place.partition)),
  )
  if (owner === undefined) return []
  return [
    `Group ${group.id} has ${group.members.length} members, and each record goes to only one of ` +
      `them. This partition is now assigned to client ${clientName(owner.clientId)}. Different ` +
      'services need different groups.',
  ]
}
