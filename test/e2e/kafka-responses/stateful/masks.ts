// The differences that the stateful comparison accepts. A mask checks the field, and as much of the
// values and their cause as the responses show. docs/reference/differences.md lists every mask.
import { isDeepStrictEqual } from 'node:util'
import { errors } from '../../../../protocol/errors.ts'
import type { Message } from '../codec.ts'
import type { Mismatch } from '../normalise.ts'
import { listAt, numberAt, pick } from '../pick.ts'
import { producedBatch } from './batches.ts'
import { joinsWithoutTopics } from './member.ts'
import { MAX_TIMESTAMP } from './reader.ts'
import { RESTART } from './sequence.ts'
import type { Exchange } from './session.ts'

/** A mismatch and its context. `left` is Apache Kafka's value, and `right` is Samsa's. */
export interface Case extends Mismatch {
  /** The API and the path without array indexes, such as `Fetch.responses.partitions.errorCode`. */
  readonly field: string
  readonly reference: Exchange
  readonly tested: Exchange
  /** Apache Kafka's earlier responses in this sequence. */
  readonly history: readonly Exchange[]
}

export interface Mask {
  readonly name: string
  /** True if the brokers' states differ afterwards, so that later steps cannot be compared. */
  readonly endsSequence?: true
  readonly covers: (seen: Case) => boolean
}

export const masks: readonly Mask[] = [
  { name: 'batched-verification', covers: isBatchedVerification },
  { name: 'extra-aborted-transactions', covers: isExtraAbortedTransaction },
  { name: 'stable-offset-below-start', covers: isStableOffsetBelowStart },
  { name: 'time-search-below-start', covers: isTimeSearchBelowStart },
  { name: 'time-search-in-empty-batch', covers: isTimeSearchInEmptyBatch },
  { name: 'newest-marker', covers: isNewestMarker },
  { name: 'retry-after-restart', covers: isRetryAfterRestart },
  { name: 'deleted-transaction-start', covers: isDeletedTransactionStart, endsSequence: true },
  { name: 'producers-of-emptied-log', covers: isProducerOfEmptiedLog, endsSequence: true },
  { name: 'late-duplicate', covers: followsLateDuplicate, endsSequence: true },
  { name: 'other-transaction-version', covers: followsOtherVersion, endsSequence: true },
  { name: 'empty-subscription', covers: isEmptySubscription, endsSequence: true },
]

/**
 * Apache Kafka verifies the writes of unrelated producers in one request, and the first producer's
 * version selects the error code for all. Samsa must return the code for the request's own version.
 */
function isBatchedVerification(seen: Case): boolean {
  const { field, tested } = seen
  if (!/^(Produce|TxnOffsetCommit)\..*\.(errorCode|errorMessage)$/.test(field)) return false
  const [left, right] = partitionsOf(seen).map(({ errorCode }) => errorCode)
  const knowsAbortable = tested.version >= (tested.api === 'Produce' ? 11 : 4)
  const codes = [errors.INVALID_TXN_STATE, errors.TRANSACTION_ABORTABLE]
  return isDeepStrictEqual(knowsAbortable ? [left, right] : [right, left], codes)
}

/** A broker may list aborted transactions that start after the last batch that it returns. */
function isExtraAbortedTransaction(seen: Case): boolean {
  if (!seen.field.startsWith('Fetch.responses.partitions.abortedTransactions')) return false
  const [left, right] = partitionsOf(seen).map((partition) => {
    const last = listAt(partition, 'batches').at(-1)
    if (last === undefined) return []
    const aborted = partition['abortedTransactions'] as readonly Message[] | null
    return aborted?.filter((one) => numberAt(one, 'firstOffset') <= numberAt(last, 'lastOffset'))
  })
  return isDeepStrictEqual(left, right)
}

/**
 * After DeleteRecords in an open transaction, both brokers raise the last stable offset to the log
 * start. If that is inside a batch, Apache Kafka then rounds it down to the batch's base offset.
 */
function isStableOffsetBelowStart(seen: Case): boolean {
  const { field, left, right, reference } = seen
  const isStableOffset =
    field === 'Fetch.responses.partitions.lastStableOffset' ||
    (field === 'ListOffsets.topics.partitions.offset' &&
      searchedTime(seen) === -1 &&
      reference.request['isolationLevel'] === 1)
  if (!isStableOffset || right !== logStartOffset(seen)) return false
  return appendedBatches(seen).some(
    ({ baseOffset, endOffset }) => baseOffset === left && baseOffset < right && right < endOffset,
  )
}

/**
 * Apache Kafka searches only the first segment with a large enough timestamp, and finds nothing if
 * DeleteRecords has removed the matching records from it.
 */
function isTimeSearchBelowStart(seen: Case): boolean {
  const found = offsetFoundOnlyBySamsa(seen)
  if (found === undefined) return false
  const start = logStartOffset(seen)
  return found >= start && Array.from({ length: start }).some((_, at) => wasMatch(seen, at))
}

/** The same happens if compaction has emptied a batch, which keeps its largest timestamp. */
function isTimeSearchInEmptyBatch(seen: Case): boolean {
  const found = offsetFoundOnlyBySamsa(seen)
  if (found === undefined) return false
  const [{ partitionIndex }] = partitionsOf(seen)
  return seen.history
    .filter(({ api }) => api === 'Fetch')
    .flatMap(({ result }) => listAt(result as Message, 'responses'))
    .flatMap((topic) => listAt(topic, 'partitions'))
    .filter((partition) => partition['partitionIndex'] === partitionIndex)
    .flatMap((partition) => listAt(partition, 'batches'))
    .filter((batch) => listAt(batch, 'records').length === 0)
    .map((batch) => numberAt(batch, 'lastOffset'))
    .some((offset) => offset < found && wasMatch(seen, offset))
}

/**
 * Returns whether the batch that was written at `offset` was late enough for the search. An offset
 * that no producer wrote is a marker, which has the broker's time and matches every search.
 */
function wasMatch(seen: Case, offset: number): boolean {
  const batch = appendedBatches(seen).find(
    ({ baseOffset, endOffset }) => baseOffset <= offset && offset < endOffset,
  )
  return batch === undefined || batch.maxTimestamp >= searchedTime(seen)
}

/** Returns Samsa's result of a search by time, if it is late enough and Apache Kafka has none. */
function offsetFoundOnlyBySamsa(seen: Case): number | undefined {
  if (!seen.field.startsWith('ListOffsets.topics.partitions.') || searchedTime(seen) < 0)
    return undefined
  const [left, right] = partitionsOf(seen)
  if (left['errorCode'] !== errors.NONE || left['offset'] !== -1) return undefined
  const isLate =
    right['timestamp'] === '<time>' || numberAt(right, 'timestamp') >= searchedTime(seen)
  return isLate ? numberAt(right, 'offset') : undefined
}

/** Markers carry the broker's time, so two of them can tie for the largest timestamp on one broker. */
function isNewestMarker(seen: Case): boolean {
  return (
    seen.field === 'ListOffsets.topics.partitions.offset' &&
    searchedTime(seen) === MAX_TIMESTAMP &&
    partitionsOf(seen).every(({ timestamp }) => timestamp === '<time>')
  )
}

/** After a restart, Apache Kafka remembers only a producer's last batch, and Samsa the last five. */
function isRetryAfterRestart(seen: Case): boolean {
  if (!isOutOfOrderOnlyIn(seen.reference, seen.tested)) return false
  const restart = seen.history.findIndex(({ api }) => api === RESTART)
  return seen.history.some(
    (earlier, at) =>
      at < restart &&
      earlier.request === seen.reference.request &&
      outcomeOf(earlier)['baseOffset'] === outcomeOf(seen.tested)['baseOffset'],
  )
}

/** In a restart, Samsa moves the start of an open transaction to its first remaining batch, if any. */
function isDeletedTransactionStart(seen: Case): boolean {
  if (!seen.field.endsWith('.currentTxnStartOffset') || !followsRestart(seen)) return false
  const start = logStartOffset(seen)
  const batches = appendedBatches(seen)
  const first = batches.find(({ baseOffset }) => baseOffset === seen.left)
  if (first === undefined || first.baseOffset >= start) return false
  const remaining = batches.find(
    (one) => one.producerId === first.producerId && one.endOffset > start,
  )
  return seen.right === (remaining?.baseOffset ?? -1)
}

/** In a restart, Apache Kafka discards the producer snapshot of a log that DeleteRecords has emptied. */
function isProducerOfEmptiedLog(seen: Case): boolean {
  if (!seen.field.endsWith('.activeProducers.length') || !followsRestart(seen)) return false
  const start = logStartOffset(seen)
  const batches = appendedBatches(seen)
  return seen.left === 0 && start > 0 && batches.every(({ endOffset }) => endOffset <= start)
}

/**
 * If the first batch that Apache Kafka verifies for a transaction is a duplicate from the previous
 * transaction, it keeps expecting that sequence and rejects the correct next batch.
 */
function followsLateDuplicate(seen: Case): boolean {
  if (!isOutOfOrderOnlyIn(seen.reference, seen.tested)) return false
  const { partition, producerId, producerEpoch, baseSequence } = producedBatch(
    seen.reference.request,
  )
  const last = appendedBatches(seen, partition).findLast((one) => one.producerId === producerId)
  if (last === undefined || last.baseSequence + last.recordCount !== baseSequence) return false
  return attemptsSinceAppend(seen)
    .filter((attempt) => outcomeOf(attempt)['errorCode'] === errors.NONE)
    .map(({ request }) => producedBatch(request))
    .some((batch) => batch.producerEpoch === producerEpoch && batch.baseSequence < baseSequence)
}

/**
 * Only transaction version 2 requires a first sequence of 0. Apache Kafka takes the version from
 * the producer ID's first unwritten batch, even if another instance sent it.
 */
function followsOtherVersion(seen: Case): boolean {
  const { reference, tested } = seen
  const isV2 = ({ version }: Exchange) => version >= 12
  const [strict, lenient] = isV2(tested) ? [tested, reference] : [reference, tested]
  return (
    isOutOfOrderOnlyIn(strict, lenient) &&
    producedBatch(reference.request).baseSequence > 0 &&
    attemptsSinceAppend(seen).some((attempt) => isV2(attempt) !== isV2(tested))
  )
}

/**
 * If a member joins without topics while an assignment is due, Apache Kafka still assumes equal
 * subscriptions. It gives all members the first member's topics, which may be none.
 */
function isEmptySubscription({ field, right, reference, tested, history }: Case): boolean {
  if (field === 'ConsumerGroupHeartbeat.assignment.topicPartitions.length') {
    return joinsWithoutTopics(reference.request) && right === 0
  }
  if (!/^ConsumerGroupDescribe.*(groupState|ssignment\.)/.test(field)) return false
  const join = history.at(-1)!.request
  const assignees = assigneesOf(reference)
  const isKafkaWrong = assignees.length === 0 || assignees.includes(join['memberId'])
  return joinsWithoutTopics(join) && isKafkaWrong && !assigneesOf(tested).includes(join['memberId'])
}

function assigneesOf(describe: Exchange): unknown[] {
  return listAt(describe.result as Message, 'groups.0.members')
    .filter((member) => listAt(member, 'targetAssignment.topicPartitions').length > 0)
    .map(({ memberId }) => memberId)
}

/** Returns the part of each broker's response for the partition that has the mismatch. */
function partitionsOf({ path, reference, tested }: Case): [Message, Message] {
  const at = path.split(/[.[\]]+/, 4).join('.')
  const partitionOf = ({ result }: Exchange) => (pick(result as Message, at) ?? {}) as Message
  return [partitionOf(reference), partitionOf(tested)]
}

/** Returns whether this is the first response of its API since the restart. */
function followsRestart({ history, reference }: Case): boolean {
  return history.findLast(({ api }) => api === RESTART || api === reference.api)?.api === RESTART
}

function outcomeOf(produce: Exchange): Message {
  return pick(produce.result as Message, 'responses.0.partitionResponses.0') as Message
}

function isOutOfOrderOnlyIn(rejected: Exchange, accepted: Exchange): boolean {
  return (
    rejected.api === 'Produce' &&
    accepted.api === 'Produce' &&
    outcomeOf(rejected)['errorCode'] === errors.OUT_OF_ORDER_SEQUENCE_NUMBER &&
    outcomeOf(accepted)['errorCode'] === errors.NONE
  )
}

/** Returns the transactional ID's rejected and duplicate batches since it last wrote to the partition. */
function attemptsSinceAppend({ reference, history }: Case): Exchange[] {
  const { transactionalId, partition } = producedBatch(reference.request)
  if (transactionalId === null) return []
  const attempts = history.filter(
    ({ api, request }) =>
      api === 'Produce' &&
      request['transactionalId'] === transactionalId &&
      producedBatch(request).partition === partition,
  )
  return attempts.slice(attempts.findLastIndex(isAppended) + 1)
}

/** The response to a duplicate has the original's timestamp as its append time. */
function isAppended(produce: Exchange): boolean {
  const { errorCode, logAppendTimeMs } = outcomeOf(produce)
  return errorCode === errors.NONE && logAppendTimeMs === -1
}

/** Returns the batches written to a partition, by default to the one that has the mismatch. */
function appendedBatches(seen: Case, partition = partitionsOf(seen)[0]['partitionIndex']) {
  return seen.history
    .filter((one) => one.api === 'Produce' && isAppended(one))
    .map((one) => {
      const batch = producedBatch(one.request)
      const baseOffset = numberAt(outcomeOf(one), 'baseOffset')
      return { ...batch, baseOffset, endOffset: baseOffset + batch.recordCount }
    })
    .filter((batch) => batch.partition === partition)
}

function searchedTime({ reference }: Case): number {
  return numberAt(reference.request, 'topics.0.partitions.0.timestamp')
}

function logStartOffset(seen: Case): number {
  const [{ partitionIndex }] = partitionsOf(seen)
  return seen.history
    .filter(({ api }) => api === 'DeleteRecords')
    .flatMap(({ result }) => listAt(result as Message, 'topics.0.partitions'))
    .filter((partition) => partition['partitionIndex'] === partitionIndex)
    .reduce((start, partition) => Math.max(start, numberAt(partition, 'lowWatermark')), 0)
}
