// Finds a consumer that is stuck at a record, or has not received one. "Received" means that the
// client library has the record. A missing commit alone is no stop, because auto commit is slower
// than most waits.
import { maxOf } from '../../../base/arrays.ts'
import { durationText, positionText } from '../../addons/trace/events.ts'
import { commitKey, type Failure } from '../clients/journal.ts'
import { type Consumer, type Exit, isShareGroup, usesLibrary } from './consumers.ts'
import { failuresOf, MIN_RETRIES } from './failures.ts'
import { SILENCE_MS, whyMissed, whyNotReading } from './missed-record.ts'
import { type Reading, subjectOf } from './reading.ts'
import type { Receipt } from './receipts.ts'
import type { Survey } from './survey.ts'
import { capitalized, failureText, recordsText, type Stop, timesText } from './wording.ts'

/** The defaults of kafkajs, Spring and share groups all allow this many attempts. */
export const MIN_ATTEMPTS_TO_GIVE_UP = 5
/** A consumer that exits after this share of max.poll.interval.ms may have exceeded it. */
const POLL_INTERVAL_SHARE = 0.9

/** The received records at which a consumer may be stuck. */
interface Suspects {
  /** The first of the records. */
  readonly record: Receipt
  /** Such as 'group billing received orders-0@0 and 2 later records twice'. */
  readonly receivedText: string
  /** Such as 'committed them'. */
  readonly doneText: string
  /** Whether the commits cannot show which group is retrying, or that it never committed. */
  readonly isCommitAmbiguous: boolean
}

/** Returns the first record that the consumer has not got past, or has not received. */
export function consumerStop(survey: Survey, reading: Reading): Stop | undefined {
  // A consumer that is busy with an earlier record does not fetch the next one either.
  return unfinishedRecord(survey, reading) ?? missedRecord(survey, reading)
}

function missedRecord(survey: Survey, reading: Reading): Stop | undefined {
  const [record] = reading.missed
  if (record === undefined) return undefined
  const { text, guess, failure } = whyMissed(survey, reading, record)
  const subject = subjectOf(survey, reading, record)
  const fact = `${subject} has not received ${positionText(record)}: ${text}.`
  const rank = survey.isFormer(reading.consumer) ? 'usual' : 'unusual'
  return { fact, guess, failure, record, rank }
}

function unfinishedRecord(survey: Survey, reading: Reading): Stop | undefined {
  const suspects = suspectsOf(survey, reading)
  if (suspects === undefined) return undefined
  const { consumer } = reading
  const { record } = suspects

  const failure = failuresOf(survey, consumer).find(({ api }) => /Commit|Acknowledge/.test(api))
  if (failure !== undefined) return failedCommitStop(suspects, failure)

  const isRetrying = record.times >= MIN_RETRIES
  if (consumer.exit === undefined) {
    if (!isRetrying && isProgressing(survey, consumer, record)) return progressStop(suspects)
    if (hasMovedOn(survey, reading, record)) return undefined
  }
  if (isRetrying && consumer.group !== undefined) return retryStop(suspects)
  if (consumer.exit !== undefined) return exitStop(suspects, consumer, consumer.exit)
  return silenceStop(survey, reading, suspects)
}

function suspectsOf(survey: Survey, reading: Reading): Suspects | undefined {
  const { consumer, received, rivals } = reading
  const unfinished = received.filter((receipt) => isUnfinished(survey, consumer, receipt))
  const times = maxOf(unfinished.map((receipt) => receipt.times))
  // A response has many records, so the handler may have failed on any of these.
  const records = unfinished.filter((receipt) => receipt.times === times)
  const [record] = records
  if (record === undefined) return undefined

  const mayHaveCommitted = commitsBetweenRetries(consumer) && times >= MIN_RETRIES
  const isCommitAmbiguous = mayHaveCommitted && (record.isCommitted || rivals.length > 0)
  const subject = subjectOf(survey, reading, isCommitAmbiguous ? undefined : record)
  return {
    record,
    receivedText: `${subject} received ${recordsText(record, records.length)}${timesText(times)}`,
    doneText: `${doneWord(consumer)} ${records.length > 1 ? 'them' : 'it'}`,
    isCommitAmbiguous,
  }
}

/** Whether the record is uncommitted, or is still being retried despite its commit. */
function isUnfinished({ now }: Survey, consumer: Consumer, record: Receipt): boolean {
  if (!record.isCommitted) return true
  const isRetried = record.times >= MIN_ATTEMPTS_TO_GIVE_UP && now - record.last!.at < SILENCE_MS
  return isRetried && commitsBetweenRetries(consumer)
}

/** These libraries auto-commit in the background, and thus also between two retries of a record. */
function commitsBetweenRetries(consumer: Consumer): boolean {
  return usesLibrary(consumer, 'librdkafka') || usesLibrary(consumer, 'aiokafka')
}

/** Whether the consumer has committed several times, and has just done so again. */
function isProgressing({ journal, now }: Survey, consumer: Consumer, record: Receipt): boolean {
  const key = commitKey(consumer.group ?? '', record.topic, record.partition)
  const { steps = 0, movedAt = 0 } = journal.commits.get(key) ?? {}
  if (steps < MIN_RETRIES) return false
  // A consumer that has paused for longer than it had worked is hanging after some quick records.
  const workedMs = movedAt - record.write.at
  return now - movedAt < Math.min(2 * SILENCE_MS, workedMs)
}

/** Whether the consumer keeps fetching later records. It may commit only seconds after a retry. */
function hasMovedOn(survey: Survey, reading: Reading, record: Receipt): boolean {
  const { at, reader } = record.last!
  const isRecent = survey.now - at < SILENCE_MS
  const isFetching = silentMsOf(survey, reading, record) < SILENCE_MS
  return !isRecent && isFetching && reader.fetchOffset > record.offset
}

/** Returns how long an open connection has not fetched the record's partition. */
function silentMsOf(survey: Survey, reading: Reading, record: Receipt): number {
  const { at, reader } = record.last!
  if (!reader.isOpen) return 0
  // A client may keep fetching its other partitions while this one is blocked.
  if (isPartitionBlocked(survey, reading, record)) return survey.now - at
  return survey.now - (survey.journal.fetchedAt.get(reader.peer) ?? 0)
}

/** Whether another record of the partition has waited for longer than a Fetch would take. */
function isPartitionBlocked({ now }: Survey, { missed }: Reading, record: Receipt): boolean {
  return missed.some(
    ({ partition, write }) => partition === record.partition && now - write.at >= SILENCE_MS,
  )
}

function failedCommitStop({ record, receivedText }: Suspects, failure: Failure): Stop {
  const wasRemoved = /MEMBER|GENERATION/.test(failure.error)
  const guess = wasRemoved
    ? 'Its handler may have outlasted the session timeout or max.poll.interval.ms.'
    : undefined
  const fact = `${receivedText}, but its ${failureText(failure)}.`
  return { fact, guess, failure, record, rank: 'unusual' }
}

function progressStop({ record, receivedText }: Suspects): Stop {
  const fact = `${receivedText}, and is still committing earlier ones.`
  return { fact, guess: 'It may need a longer timeout.', record, rank: 'unusual' }
}

function retryStop({ record, receivedText, doneText, isCommitAmbiguous }: Suspects): Stop {
  const never = isCommitAmbiguous ? '' : ` and never ${doneText}`
  return { fact: `${receivedText}${never}, so its handler probably fails.`, record, rank: 'broken' }
}

function exitStop(suspects: Suspects, { group, subscription }: Consumer, exit: Exit): Stop {
  const { record, receivedText, doneText } = suspects
  const delayMs = exit.at - record.last!.at
  const delay = durationText(Math.max(0, delayMs))
  const uncommitted = group === undefined ? '' : ` without having ${doneText}`
  const fact = `${receivedText} and ${exit.how} ${delay} later${uncommitted}.`

  const pollIntervalMs = subscription?.rebalanceTimeoutMs ?? Infinity
  const guess =
    delayMs >= POLL_INTERVAL_SHARE * pollIntervalMs
      ? `Its handler may have outlasted its max.poll.interval.ms of ${pollIntervalMs}.`
      : 'It may have failed, so look for an error in its log.'
  return { fact, guess, record, rank: 'unusual' }
}

function silenceStop(survey: Survey, reading: Reading, suspects: Suspects): Stop | undefined {
  const { consumer } = reading
  const { record, receivedText, doneText } = suspects
  const silentMs = silentMsOf(survey, reading, record)
  if (silentMs < SILENCE_MS) return undefined

  const uncommitted = consumer.group === undefined ? '' : `has not ${doneText}, and `
  const what = isPartitionBlocked(survey, reading, record) ? 'that partition ' : ''
  const silence = `has not fetched ${what}for ${durationText(silentMs)}`
  const reason = whyNotReading(survey, consumer)
  const cause = reason === undefined ? '' : ` ${capitalized(reason.text)}.`
  const fact = `${receivedText}, but ${uncommitted}${silence}.${cause}`
  const guess = 'Its handler may still be running, or may have failed.'
  return { fact, guess, failure: reason?.failure, record, rank: 'unusual' }
}

/** The members of a share group acknowledge records, and the broker archives those that fail. */
export function doneWord(consumer: Consumer): string {
  return isShareGroup(consumer) ? 'finished' : 'committed'
}
