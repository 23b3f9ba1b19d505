// Judges a rejected write by comparing what was stored with the calm round. Totals would mislead,
// because a failing test stops early or sends more input. The comparison is therefore made at the
// checkpoints at which the group had committed the same number of inputs in both executions.
import { maskedTopic } from '../../output/masking.ts'
import type { HazardEvent } from '../hazard.ts'
import { describeEvent } from '../wording.ts'
import type { Fingerprints } from './rescues.ts'
import type { Checkpoint, SendRecording, StoredRecord } from './send-recording.ts'

type Finding = Pick<HazardEvent, 'outcome' | 'deadLetterTopic' | 'isCommitted'>

/** The records that each execution had stored at one point. */
interface Stored {
  readonly inputs: number
  readonly own: readonly StoredRecord[]
  readonly calm: readonly StoredRecord[]
}

const LOST: Finding = { outcome: 'lost', isCommitted: true }
const UNDECIDED: Finding = { outcome: 'undecided' }

/** Returns the event with its final outcome. `calm` has the calm recordings of the same output. */
export function comparedWithCalm(
  event: HazardEvent,
  own: SendRecording,
  calm: readonly SendRecording[],
): HazardEvent {
  if (calm.length === 0 || own.doubt !== undefined) return event
  const ofSameTest = calm.filter(({ firstInput }) => firstInput === own.firstInput)
  const findings = (ofSameTest.length > 0 ? ofSameTest : calm).map((one) => judge(event, own, one))
  const decided = findings.filter(({ outcome }) => outcome !== 'undecided')
  const outcomes = new Set(decided.map(({ outcome }) => outcome))
  // If it is unknown which test to compare with, the verdict must hold for all, or without any.
  const isCertain =
    outcomes.size === 1 && (decided.length === findings.length || outcomes.has(event.outcome))
  const { deadLetterTopic: _, ...facts } = event
  const judged = {
    ...facts,
    ...(isCertain
      ? decided[0]!
      : { ...findings.find((one) => !decided.includes(one)), ...UNDECIDED }),
  }
  return { ...judged, ...describeEvent(judged) }
}

function judge(event: HazardEvent, own: SendRecording, calm: SendRecording): Finding {
  const points = sharedPoints(own, calm, calm.checkpoints)
  if (own.hasDiscardedRecord && !(points.length > 0 && isLost(own, calm, points))) {
    return { ...UNDECIDED, ...(own.isCommitted && { isCommitted: true }) }
  }
  const hasSameBytes = event.outcome === 'resent' || isResentAtOnce(own)
  const hasAll = points.length === 0 || deficitAt(points.at(-1)!) <= 0
  if (hasSameBytes && hasAll && hasUniqueBytes(own.sent, calm)) return { outcome: 'resent' }
  if (points.length === 0) {
    // A passing test may end before its auto-commit. Its output is then still a lower bound.
    const ends = sharedPoints(own, calm, [{ inputs: calm.inputs, stored: calm.stored.length }])
    return ends.length > 0 && isLost(own, calm, ends) ? LOST : withoutCheckpoint(event, own, calm)
  }
  if (points.every((point) => isComplete(own.sent, point))) return { outcome: 'resent' }
  const deadLetterTopic = grownDeadLetterTopic(event, own, points)
  if (deadLetterTopic !== undefined) return { outcome: 'dead-lettered', deadLetterTopic }
  if (!own.isCommitted) return withoutCheckpoint(event, own, calm)
  return isLost(own, calm, points) ? LOST : { ...UNDECIDED, isCommitted: true }
}

/** Returns the first and the last checkpoint that both executions have, or none. */
function sharedPoints(
  own: SendRecording,
  calm: SendRecording,
  ofCalm: readonly Checkpoint[],
): Stored[] {
  const shared = own.checkpoints.flatMap(({ inputs, stored }): Stored[] => {
    const other = ofCalm.find((one) => one.inputs === inputs)
    if (other === undefined) return []
    return [{ inputs, own: own.stored.slice(0, stored), calm: calm.stored.slice(0, other.stored) }]
  })
  return shared.filter((_, index) => index === 0 || index === shared.length - 1)
}

/** Unless the dead letters match the rejected records, there must be enough of them. */
function grownDeadLetterTopic(
  event: HazardEvent,
  own: SendRecording,
  points: readonly Stored[],
): string | undefined {
  const { inputs, own: stored } = points[0]!
  const matched = stored.find(({ topic }) => topic === event.deadLetterTopic)
  const letter = matched ?? stored.findLast(({ role }) => role === 'dead-letter')
  const needed = matched ? 1 : Math.min(own.sent.length, inputs)
  const hasEnough = (point: Stored): boolean =>
    growthOf(letter!, point) >= Math.max(needed, inputsWithoutOutput(own, point))
  return letter && points.every(hasEnough) ? letter.topic : undefined
}

/** Returns 0 if only the rejected records are missing. An aborted transaction loses others too. */
function inputsWithoutOutput({ sent }: SendRecording, point: Stored): number {
  const deficit = deficitAt(point)
  const outputsPerInput = Math.ceil(outputsIn(point.calm).length / point.inputs)
  return deficit > sent.length ? Math.ceil(deficit / outputsPerInput) : 0
}

function isLost(own: SendRecording, calm: SendRecording, points: readonly Stored[]): boolean {
  if (!own.isCommitted || own.isReread || own.hasUngroupedReader) return false
  // An application that withholds its commit may merge the retry into its next record.
  const mayHaveMerged = calm.checkpoints.some(({ inputs }) => inputs < own.checkpoints[0]!.inputs)
  return (
    points.every((point) => isShort(own, point, mayHaveMerged)) &&
    !mayBeSavedElsewhere(own, calm, points)
  )
}

/** Keeps the outcome that the requests alone show, unless the calm round explains it otherwise. */
function withoutCheckpoint(event: HazardEvent, own: SendRecording, calm: SendRecording): Finding {
  const { outcome, deadLetterTopic } = event
  if (deadLetterTopic !== undefined) {
    const isRoutine = calm.stored.some(
      ({ topic }) => maskedTopic(topic) === maskedTopic(deadLetterTopic),
    )
    return isRoutine ? UNDECIDED : { outcome, deadLetterTopic }
  }
  // A group that does not commit in the calm round either may not have noticed the error.
  if (outcome === 'stopped' && calm.checkpoints.length > 0) return { outcome }
  const since = own.stored.slice(own.storedBefore, own.checkpoints[0]?.stored)
  return outcome === 'lost' && since.every(({ role }) => role === 'input') ? LOST : UNDECIDED
}

/** Whether equal bytes can only be a retry, because the calm round never repeats such a record. */
function hasUniqueBytes(sent: readonly Fingerprints[], calm: SendRecording): boolean {
  const all = outputsIn(calm.stored)
  const alike = all.filter(({ likeness }) => sent.some((one) => one.likeness === likeness))
  const compared = alike.length > 0 ? alike : all
  return !calm.isTruncated && new Set(compared.map(({ exact }) => exact)).size === compared.length
}

/** A later copy may be the output for an input that the test has sent again. */
function isResentAtOnce({
  sent,
  stored,
  storedBefore,
  storedBeforeNextInput,
}: SendRecording): boolean {
  const since = outputsIn(stored.slice(storedBefore, storedBeforeNextInput))
  return sent.every(({ exact }) => since.some((one) => one.exact === exact))
}

function isComplete(sent: readonly Fingerprints[], point: Stored): boolean {
  const deficit = deficitAt(point)
  // Binary records all look alike, so unrelated ones could make up the number.
  if (deficit > 0 || (deficit < 0 && sent.some(({ isBinary }) => isBinary))) return false
  return sent.every((one) => {
    const expected = copiesOf(one, outputsIn(point.calm))
    return expected > 0 && copiesOf(one, outputsIn(point.own)) >= expected
  })
}

function isShort(
  { sent, storedBefore }: SendRecording,
  point: Stored,
  mayHaveMerged: boolean,
): boolean {
  const deficit = deficitAt(point)
  const [own, calm] = [outputsIn(point.own), outputsIn(point.calm)]
  // An unfamiliar record may be a retry. If the records differ in every execution, only their
  // number can tell, and it must match exactly, because the outputs per input may vary.
  const hasUnfamiliar = outputsIn(point.own.slice(storedBefore)).some((one) => !isAmong(one, calm))
  const isCountable = deficit === sent.length && !sent.some((one) => isAmong(one, calm))
  if (deficit <= 0 || (hasUnfamiliar && (mayHaveMerged || !isCountable))) return false
  return sent.some((one) => copiesOf(one, own) < Math.max(1, copiesOf(one, calm)))
}

function mayBeSavedElsewhere(
  own: SendRecording,
  calm: SendRecording,
  points: readonly Stored[],
): boolean {
  const [first, last] = [points[0]!, points.at(-1)!]
  const since = (point: Stored): StoredRecord[] =>
    point.own.slice(own.storedBefore).filter(({ role }) => role !== 'output')
  const topics = [...new Map(since(last).map((one) => [one.topic, one])).values()]
  // The next input of a test is stored just before it ends a checkpoint, in batches of any size.
  const hasMore = topics.some(
    (one) => growthOf(one, last) > 0 || (one.role !== 'input' && growthOf(one, first) > 0),
  )
  // The application may have recorded the failure in place of its usual record.
  const hasOther = since(first).some(
    (one) => one.role !== 'input' && copiesOf(one, calm.stored) === 0,
  )
  const later = outputsIn(own.stored.slice(last.own.length))
  const isResentLater = own.sent.some(
    (one) =>
      later.some(({ exact }) => exact === one.exact) ||
      (copiesOf(one, later) > 0 &&
        copiesOf(one, outputsIn(calm.stored)) <= copiesOf(one, own.sent)),
  )
  return hasMore || hasOther || isResentLater
}

function growthOf({ topic, role }: StoredRecord, { own, calm }: Stored): number {
  // A name may be random, so topics with a role are counted together.
  const name = maskedTopic(topic)
  const names = new Set([...own, ...calm].map((one) => one.topic))
  const same = new Set([...names].filter((one) => maskedTopic(one) === name))
  const isSame = (one: StoredRecord): boolean =>
    (one.role === role && role !== 'other') || (one.role !== 'output' && same.has(one.topic))
  return own.filter(isSame).length - calm.filter(isSame).length
}

function isAmong(
  { exact, likeness, isBinary }: Fingerprints,
  records: readonly Fingerprints[],
): boolean {
  return records.some((one) => (isBinary ? one.exact === exact : one.likeness === likeness))
}

function deficitAt({ own, calm }: Stored): number {
  return outputsIn(calm).length - outputsIn(own).length
}

function outputsIn(records: readonly StoredRecord[]): StoredRecord[] {
  return records.filter(({ role }) => role === 'output')
}

function copiesOf({ likeness }: Fingerprints, records: readonly Fingerprints[]): number {
  return records.filter((one) => one.likeness === likeness).length
}
