// The stops on the side of the writers: a record that readers cannot see, and one that was written
// to a topic where nobody looks for it.
import { type ErrorName, errorFacts, errors } from '../../../protocol/errors.ts'
import { durationText, positionText } from '../../addons/trace/events.ts'
import { isTypo, plainName } from '../../diagnostics/findings/mistyped-topic.ts'
import type { Write } from '../clients/journal.ts'
import type { Consumer, Survey } from './survey.ts'
import { BY_FAULT_RULE, type Stop, timesText, writerName } from './wording.ts'

const FAILURE_TOPIC =
  /(^|[._-])(dlq|dlt|dead(letters?)?|retry|retries|errors?|failed|rejected|invalid)(?![a-z])/i
const OLD_TOPIC_ID =
  '. The topic was deleted after the client got its ID. A reset deletes undeclared topics, so ' +
  'declare this one in every test, with the same partition count'
const ENDS = {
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
    const end = transaction.end === undefined ? 'which is still open' : ENDS[transaction.end]
    return { text: `in transaction ${transaction.id}, ${end}`, isInTransaction: true }
  }
  const leader = source.logOf(topic, partition)
  if (leader === undefined)
    return { text: source.exists(topic) ? 'on a partition without a leader' : 'in a deleted topic' }
  const { log, lastStableOffset, highWatermark } = leader
  if (write.hasNoAcks && offset >= log.logEndOffset)
    return { text: 'with acks=0, but the broker did not store it' }
  if (offset + write.count <= log.logStartOffset || offset >= log.logEndOffset)
    return { text: 'at an offset that the log no longer has' }
  if (offset > lastStableOffset && lastStableOffset < highWatermark) {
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
  const readers = survey.subscribersOf(topic).flatMap((one) => [...one.readers])
  const isIsolated =
    isAwaited || readers.length === 0 || readers.some(({ peer }) => peer.isReadCommitted)
  const writes = survey.writes.get(topic)?.filter(({ error }) => error === undefined) ?? []
  const write = writes.findLast((candidate) => {
    const obstacle = obstacleOf(survey, candidate)
    const isAborted = candidate.transaction?.end === 'aborted'
    return obstacle?.isInTransaction
      ? isIsolated || isAborted
      : obstacle && (isAwaited || candidate.hasNoAcks)
  })
  // A later write of the same client is often the retry.
  const isLast = writes.findLast((one) => one.clientId === write?.clientId) === write
  if (write === undefined || (!isLast && !isAwaited && isIsolated)) return undefined
  const { text, isInTransaction } = obstacleOf(survey, write)!
  const who = isIsolated
    ? 'Readers with read_committed cannot'
    : 'Its readers use read_uncommitted, so they'
  const effect = isInTransaction ? ` ${who} see it.` : ''
  const fact = `${writerName(write)} wrote ${positionText(write)} ${text}.${effect}`
  return { fact, rank: isLast && isAwaited ? 'broken' : 'unusual', record: write }
}

/** Returns the last rejected write to a topic, unless its client has probably retried it. */
export function rejectedWrite(survey: Survey, topic: string): Stop | undefined {
  const writes = survey.writes.get(topic) ?? []
  const failed = writes.filter(({ error }) => error !== undefined)
  // The retry has a key, so a survey of other keys lacks it.
  const all = failed.length > 0 ? survey.journal.writes.filter((one) => one.topic === topic) : []
  const lastOf = new Map(all.map((one) => [one.clientId, one]))
  const write = failed.findLast(
    (one) => !isRetriable(one.error) || lastOf.get(one.clientId) === one,
  )
  if (write === undefined) return undefined
  const { error, reason, clientId, isInjected } = write
  const isLast = lastOf.get(clientId) === write
  const times = writes.filter((one) => one.error === error && one.clientId === clientId).length
  const outcome =
    error === 'no response'
      ? `has not responded for ${durationText(survey.now - write.at)}`
      : write.hasNoAcks
        ? 'did not store it (acks=0)'
        : `responded${timesText(times)} with ${error}${reason ? ` (${reason})` : ''}`
  const fact = `${writerName(write)} sent a record to ${topic}, but the broker ${outcome}`
  const rank = isLast && topic === survey.awaitedTopic ? 'broken' : 'unusual'
  const cause = isInjected ? BY_FAULT_RULE : error === 'UNKNOWN_TOPIC_ID' ? OLD_TOPIC_ID : ''
  return { fact: `${fact}${cause}.`, rank, record: { topic }, id: topic }
}

export function isRetriable(error: string | undefined): boolean {
  return error === 'no response' || errorFacts(errors[error as ErrorName])?.retriable === true
}

/** Returns the records in unread or misspelled topics, and the last dead letter. */
export function strayWrites(survey: Survey, goal: string, hidden: readonly Stop[]): Stop[] {
  const records = [...survey.writes].flatMap(([topic, writes]) =>
    topic === goal ||
    survey.journal.mqttTopics.has(topic) ||
    hidden.some(({ record }) => record?.topic === topic)
      ? []
      : (writes.findLast(({ error }) => error === undefined) ?? []),
  )
  const deadLetter = records.findLast(({ topic }) => FAILURE_TOPIC.test(topic))
  const route = survey.routeTo(goal)
  return records.flatMap((record): Stop[] => {
    const { topic } = record
    const wrote = `${writerName(record)} wrote ${positionText(record)}`
    if (FAILURE_TOPIC.test(topic)) {
      const guess = 'By its name, that topic is probably for records that have failed.'
      return record === deadLetter ? [{ fact: `${wrote}.`, guess, rank: 'unusual', record }] : []
    }
    const isRead = survey.subscribersOf(topic).length > 0
    const waiting = survey.consumers.filter((one) => (isRead ? isIdle(survey, one) : !one.exit))
    const expected = waiting
      .flatMap(({ name, topics }) => [...topics].map((to) => ({ to, by: `${name} subscribes to` })))
      .filter(({ to }) => to !== goal && !survey.writes.has(to))
    if (!isRead) expected.unshift({ to: goal, by: 'the test waits for' })
    const similar = expected.find(
      ({ to }) => isTypo(topic, to) || plainName(topic) === plainName(to),
    )
    if (similar !== undefined) {
      const guess = 'The names are similar, so one may be wrong.'
      return [
        { fact: `${wrote}, but ${similar.by} ${similar.to}.`, guess, rank: 'unusual', record },
      ]
    }
    const fact = `${wrote}, but no consumer reads ${topic}.`
    const writers = survey.linkedTo(record)
    const isOffRoute = route && writers.length > 0 && !writers.some((one) => route.has(one))
    return isRead || isOffRoute ? [] : [{ fact, rank: 'usual', record, unread: [topic] }]
  })
}

/** Whether the consumer is running, and none of its topics has had a write. */
export function isIdle({ writes }: Survey, { topics, exit }: Consumer): boolean {
  return exit === undefined && topics.size > 0 && [...topics].every((topic) => !writes.has(topic))
}
