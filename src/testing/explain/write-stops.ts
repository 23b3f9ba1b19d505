// The stops on the side of the writers: a write that the broker has rejected, and one that it has
// accepted, but that readers cannot see.
import { durationText, positionText } from '../../addons/trace/events.ts'
import type { Write } from '../clients/journal.ts'
import { isRetriable } from './failures.ts'
import type { Survey } from './survey.ts'
import { BY_FAULT_RULE, type Stop, timesText, writerName } from './wording.ts'

const OLD_TOPIC_ID =
  '. The topic was deleted after the client got its ID. A reset deletes undeclared topics, so ' +
  'declare this one in every test, with the same partition count'
const TRANSACTION_STATES = {
  open: 'which is still open',
  aborted: 'which it then aborted',
  fenced: 'which the broker aborted when a producer initialized the same transactional ID',
  'timed out': 'which the broker aborted after transaction.timeout.ms',
}

interface Obstacle {
  /** A clause such as 'in transaction billing, which is still open'. */
  readonly text: string
  /** Whether only readers with read_committed are affected. */
  readonly isInTransaction?: true
}

/** Returns why readers cannot see a write that the broker has accepted. */
export function obstacleOf({ source }: Survey, write: Write): Obstacle | undefined {
  const { topic, partition, offset, transaction } = write
  if (transaction !== undefined && transaction.end !== 'committed') {
    const state = TRANSACTION_STATES[transaction.end ?? 'open']
    return { text: `in transaction ${transaction.id}, ${state}`, isInTransaction: true }
  }

  const leader = source.logOf(topic, partition)
  if (leader === undefined)
    return { text: source.exists(topic) ? 'on a partition without a leader' : 'in a deleted topic' }

  const { log, lastStableOffset, highWatermark } = leader
  const isAfterEnd = offset >= log.logEndOffset
  const isBeforeStart = offset + write.count <= log.logStartOffset
  if (isAfterEnd && write.hasNoAcks) return { text: 'with acks=0, but the broker did not store it' }
  if (isAfterEnd || isBeforeStart) return { text: 'at an offset that the log no longer has' }

  const hasOpenTransaction = lastStableOffset < highWatermark
  if (hasOpenTransaction && offset > lastStableOffset) {
    const start = positionText({ topic, partition, offset: lastStableOffset })
    return { text: `after the open transaction at ${start}`, isInTransaction: true }
  }
  return undefined
}

/** Returns the last write to a topic that was rejected, or else that its readers cannot see. */
export function hiddenWrite(survey: Survey, topic: string): Stop | undefined {
  const rejected = rejectedWrite(survey, topic)
  if (rejected !== undefined) return rejected

  const isAwaited = topic === survey.awaitedTopic
  const isReadCommitted = mayBeReadCommitted(survey, topic)
  const accepted = survey.writes.get(topic)?.filter(({ error }) => error === undefined) ?? []
  const write = accepted.findLast((one) => hasRelevantObstacle(survey, one, isReadCommitted))
  if (write === undefined) return undefined

  // A later write of the same client is often the retry.
  const isLast = accepted.findLast(({ clientId }) => clientId === write.clientId) === write
  if (!isLast && !isAwaited && isReadCommitted) return undefined

  const obstacle = obstacleOf(survey, write)!
  const wrote = `${writerName(write)} wrote ${positionText(write)} ${obstacle.text}.`
  const effect = isReadCommitted
    ? 'Readers with read_committed cannot see it.'
    : 'Its readers use read_uncommitted, so they see it.'
  const fact = obstacle.isInTransaction ? `${wrote} ${effect}` : wrote
  return { fact, rank: isLast && isAwaited ? 'broken' : 'unusual', record: write }
}

/** Returns false only if all readers of the topic are known to use read_uncommitted. */
function mayBeReadCommitted(survey: Survey, topic: string): boolean {
  // The wait itself reads only committed records.
  if (topic === survey.awaitedTopic) return true
  const readers = survey.subscribersOf(topic).flatMap((consumer) => [...consumer.readers])
  return readers.length === 0 || readers.some(({ peer }) => peer.isReadCommitted)
}

function hasRelevantObstacle(survey: Survey, write: Write, isReadCommitted: boolean): boolean {
  const obstacle = obstacleOf(survey, write)
  if (obstacle === undefined) return false
  // With read_uncommitted, the problem is the opposite: the readers process an aborted record.
  if (obstacle.isInTransaction) return isReadCommitted || write.transaction?.end === 'aborted'
  return write.topic === survey.awaitedTopic || write.hasNoAcks === true
}

/** Returns the last rejected write to a topic, unless its client has probably retried it. */
export function rejectedWrite(survey: Survey, topic: string): Stop | undefined {
  const failed = survey.writes.get(topic)?.filter(({ error }) => error !== undefined) ?? []
  if (failed.length === 0) return undefined

  // Search the whole journal for retries, because a survey of other keys lacks them.
  const allWrites = survey.journal.writes.filter((one) => one.topic === topic)
  const lastByClient = new Map(allWrites.map((one) => [one.clientId, one]))
  const isLast = (write: Write): boolean => lastByClient.get(write.clientId) === write
  const write = failed.findLast((one) => !isRetriable(one.error) || isLast(one))
  if (write === undefined) return undefined

  const outcome = outcomeText(survey, write, failed) + causeText(write)
  const fact = `${writerName(write)} sent a record to ${topic}, but the broker ${outcome}.`
  const rank = isLast(write) && topic === survey.awaitedTopic ? 'broken' : 'unusual'
  return { fact, rank, failure: write, record: { topic }, id: topic }
}

function outcomeText({ now }: Survey, write: Write, failed: readonly Write[]): string {
  const { error, reason, clientId } = write
  if (error === 'no response') return `has not responded for ${durationText(now - write.at)}`
  if (write.hasNoAcks) return 'did not store it (acks=0)'
  const times = failed.filter((one) => one.error === error && one.clientId === clientId).length
  const responded = `responded${timesText(times)} with ${error}`
  return reason ? `${responded} (${reason})` : responded
}

function causeText({ isInjected, error }: Write): string {
  if (isInjected) return BY_FAULT_RULE
  return error === 'UNKNOWN_TOPIC_ID' ? OLD_TOPIC_ID : ''
}
