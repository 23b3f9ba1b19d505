// Proves that a rejected write is lost: its input is committed, and each record that was stored
// after the write has another explanation than a retry or a dead letter.
import { maskedTopic } from '../../records/masking.ts'
import { outputsIn, possibleRescues, labelCounter, type Trial } from './comparison.ts'
import type { Period, StoredRecord } from './send-recording.ts'

type RecordLabels = Pick<StoredRecord, 'role' | 'topic' | 'likeness' | 'isBinary'>

/** The writer must have committed the write's own input. */
export function isLost(trial: Trial): boolean {
  const { own, writer } = trial
  // The second processing of an input may rightly write nothing, as after a transient failure.
  if (own.hasPendingWrites || own.hasUngroupedReader || writer.isReread) return false
  const horizon = lastComparablePeriod(trial)
  const compared = new Set(own.stored.slice(0, horizon.stored))
  const isInCalmRound = calmMatcher(trial, horizon)
  return possibleRescues(trial).every(
    (record) =>
      isTestInput(record) ||
      (compared.has(record) ? isInCalmRound(record) : isForLaterInput(record, trial)),
  )
}

/** Returns the last period that the calm round can explain, but none before the input's commit. */
function lastComparablePeriod({ writer, calm }: Trial): Period {
  const calmInputs = calm?.periods.at(-1)?.inputs ?? 0
  return writer.periods.findLast(
    ({ inputs, isCommitted }, index) =>
      index === writer.commit?.period || (isCommitted && inputs <= calmInputs),
  )!
}

function isTestInput({ role, isOwn, isRelated }: StoredRecord): boolean {
  return role === 'input' && !isOwn && !isRelated
}

/** Beyond the horizon, a record in a usual topic counts only if it resembles the write. */
function isForLaterInput(record: StoredRecord, { own, calm }: Trial): boolean {
  const { role, topic, isRelated, likeness } = record
  const isUsual = role === 'other' ? calm?.stored.some(isInTopic(topic)) : role !== 'dead-letter'
  return isUsual === true && !isRelated && !own.sent.some((one) => one.likeness === likeness)
}

/**
 * Returns a test for the records that the calm round wrote at least as often for the same inputs.
 * The rejected records count as written, so a retry is one record too many.
 */
function calmMatcher(trial: Trial, horizon: Period): (one: RecordLabels) => boolean {
  const { own, calm } = trial
  // The calm round's records for an input that this execution has not finished explain nothing.
  const finished = horizon.isCommitted ? horizon.inputs : 0
  const period = calm?.periods.findLast(({ inputs }) => inputs <= finished)
  if (calm === undefined || period === undefined) return () => false
  const known = new Set(outputsIn(calm.stored).map(({ likeness }) => likeness))
  const isRandom = own.sent.some(({ likeness }) => !known.has(likeness))
  const labelOf = ({ role, topic, likeness }: RecordLabels): string =>
    [role === 'other' ? maskedTopic(topic) : role, isRandom ? '' : likeness].join(' ')
  const sent = own.sent.map((one): RecordLabels => ({ ...one, role: 'output', topic: own.output }))
  const written = labelCounter([...own.stored.slice(0, horizon.stored), ...sent], labelOf)
  const expected = labelCounter(calm.stored.slice(0, period.stored), labelOf)
  const mayHaveMerged = hasWithheldCommit(trial)
  return (record) => {
    const surplus = written(labelOf(record)) - expected(labelOf(record))
    if (record.role !== 'output' || !(isRandom || record.isBinary)) return surplus <= 0
    // Only the number of such outputs is known, so it must match exactly. Even then, an
    // application that withheld its commit may have merged the retry into its next record.
    return surplus === 0 && !mayHaveMerged
  }
}

/** Whether the commit waited for the output of an input for which the calm round did not wait. */
function hasWithheldCommit({ own, writer: { periods, commit }, calm }: Trial): boolean {
  const isLate = periods[commit!.period]!.inputs > (calm?.committedAt ?? Infinity)
  return isLate && outputsIn(own.stored.slice(periods[0]!.stored, commit!.stored)).length > 0
}

function isInTopic(topic: string): (record: StoredRecord) => boolean {
  const name = maskedTopic(topic)
  return (record) => record.role === 'other' && maskedTopic(record.topic) === name
}
