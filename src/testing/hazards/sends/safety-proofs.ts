// Proves that an application has reacted correctly to a rejected write: with a retry, with a dead
// letter, or by stopping. A proof compares the run with the calm round at their shared checkpoints,
// or else matches the later records with the rejected ones. A single test has no calm round.
import {
  type Checkpoint,
  outputsIn,
  possibleRescues,
  sharedCheckpoints,
  labelCounter,
  type Trial,
} from './comparison.ts'
import type { Fingerprints } from './rescues.ts'
import type { Period, StoredRecord } from './send-recording.ts'

/** The output is as complete as in the calm round, or has copies that no other input explains. */
export function isResent(trial: Trial): boolean {
  const { own, writer } = trial
  // A batch that the broker has discarded as a duplicate looks sent, but was never stored.
  if (own.hasDiscardedRecord) return false

  const checkpoints = sharedCheckpoints(trial)
  const last = checkpoints.at(-1)
  if (last !== undefined && missingOutputsAt(last) > 0) return false

  const countLater = likenessCounter(possibleRescues(trial))
  if (own.sent.some(({ likeness }) => countLater(likeness) === 0)) return false

  if (last !== undefined && checkpoints.every((one) => isCompleteAt(one, own.sent))) return true

  // A copy proves nothing if the application writes equal records anyway.
  if (mayRepeatInCalmRound(trial)) return false
  return writer.periods.some((period) => hasCopies(trial, period))
}

function isCompleteAt(checkpoint: Checkpoint, sent: readonly Fingerprints[]): boolean {
  const missing = missingOutputsAt(checkpoint)
  if (missing > 0) return false
  // Binary records all look alike, so unrelated ones could make up the number.
  const hasSurplus = missing < 0
  if (hasSurplus && sent.some(({ isBinary }) => isBinary)) return false

  const countOwn = likenessCounter(checkpoint.own)
  const countCalm = likenessCounter(checkpoint.calm)
  return sent.every(
    ({ likeness }) => countCalm(likeness) > 0 && countOwn(likeness) >= countCalm(likeness),
  )
}

/** Whether the calm round has two equal outputs up to its first checkpoint. */
function mayRepeatInCalmRound(trial: Trial): boolean {
  const { calm } = trial
  if (calm === undefined) return false
  const checkpoint = calm.periods.find(({ isCommitted }) => isCommitted)
  if (checkpoint === undefined && calm.isTruncated) return true
  const outputs = outputsIn(calm.stored.slice(0, checkpoint?.stored))
  const labels = new Set(outputs.map((output) => copyLabelOf(trial, output)))
  return labels.size < outputs.length
}

/** Whether the rejected records have been stored by the end of the period. */
function hasCopies(trial: Trial, period: Period): boolean {
  const { sent } = trial.own
  const outputs = outputsIn(possibleRescues(trial, period.stored))
  const labelOf = (record: Fingerprints): string => copyLabelOf(trial, record)
  const countSent = labelCounter(sent, labelOf)
  const countStored = labelCounter(outputs, labelOf)

  // Each rejected record must be stored as often as it was sent, and each other output only once.
  const labels = [...sent, ...outputs].map(labelOf)
  if (labels.some((label) => countStored(label) !== Math.max(1, countSent(label)))) return false
  // A copy may be the output of another input, unless every input has had an output of its own.
  if (outputs.length < expectedOutputs(trial, period)) return false
  return coversTransaction(trial, period)
}

/** Returns a label that a record shares with its copies. */
function copyLabelOf({ writer }: Trial, record: Fingerprints): string {
  // An application that has read its input again may give the record a new ID.
  return writer.isReread ? record.likeness : record.exact
}

/** Counts the outputs of all inputs that may have produced one of the rejected records. */
function expectedOutputs(trial: Trial, period: Period): number {
  const { own, writer } = trial
  const inputs = inputsUntil(trial, period)
  if (writer.keys.length === 0) return inputs * own.sent.length

  // The write has the keys of its inputs, so an input with another key is ruled out.
  const sentKeys = new Set(own.sent.map(({ key }) => key))
  const ruledOut = writer.keys.slice(0, inputs).filter((key) => !sentKeys.has(key))
  const outputsPerInput = own.sent.length / sentKeys.size
  return (inputs - ruledOut.length) * outputsPerInput
}

/** Returns the topic that has a dead letter for each input whose output is missing, if any has. */
export function deadLetterTopicOf(trial: Trial): string | undefined {
  if (trial.own.hasDiscardedRecord) return undefined
  const last = deadLettersIn(trial).at(-1)
  return last !== undefined && isCoveredByDeadLetters(trial) ? last.topic : undefined
}

function isCoveredByDeadLetters(trial: Trial): boolean {
  const { writer, calm } = trial
  const checkpoints = sharedCheckpoints(trial)
  if (checkpoints.length > 0) return checkpoints.every((one) => hasEnoughDeadLetters(trial, one))
  // Without a checkpoint, the usual dead letters of a test cannot be told from additional ones.
  if (calm?.stored.some(({ role }) => role === 'dead-letter')) return false
  return writer.periods.some((period) => hasMatchingDeadLetters(trial, period))
}

/** Each input whose output is missing has a dead letter that the calm round does not have. */
function hasEnoughDeadLetters(trial: Trial, checkpoint: Checkpoint): boolean {
  const { own, calm, inputs } = checkpoint
  const countIn = (records: readonly StoredRecord[]): number =>
    records.filter((record) => isDeadLetter(trial, record)).length
  const additional = countIn(own) - countIn(calm)
  const afterWrite = deadLettersIn(trial, own.length).length

  const outputsPerInput = Math.max(1, Math.ceil(outputsIn(calm).length / inputs))
  const failedInputs = Math.max(1, Math.ceil(missingOutputsAt(checkpoint) / outputsPerInput))
  return additional >= failedInputs && afterWrite >= failedInputs
}

/** Each input has a dead letter, or each rejected record has one with its key or value. */
function hasMatchingDeadLetters(trial: Trial, period: Period): boolean {
  if (!coversTransaction(trial, period)) return false
  const deadLetters = deadLettersIn(trial, period.stored)
  const inputs = inputsUntil(trial, period)
  if (deadLetters.length >= inputs) return true

  const { sent } = trial.own
  const sentWithValue = labelCounter(sent, ({ value }) => value)
  const lettersWithValue = labelCounter(deadLetters, ({ value }) => value)
  const isValueMatched = ({ value }: Fingerprints): boolean =>
    value !== '' && lettersWithValue(value) >= sentWithValue(value)

  const sentWithKey = labelCounter(sent, ({ key }) => key)
  const lettersWithKey = labelCounter(deadLetters, ({ key }) => key)
  const inputsWithKey = labelCounter(trial.writer.keys.slice(0, inputs), (key) => key)
  const isKeyMatched = ({ key }: Fingerprints): boolean => {
    if (key === '') return false
    if (lettersWithKey(key) >= sentWithKey(key)) return true
    // One dead letter covers all outputs of its input.
    return inputsWithKey(key) > 0 && lettersWithKey(key) >= inputsWithKey(key)
  }
  return sent.every((record) => isKeyMatched(record) || isValueMatched(record))
}

function deadLettersIn(trial: Trial, end?: number): StoredRecord[] {
  return possibleRescues(trial, end).filter((record) => isDeadLetter(trial, record))
}

/** Another service may write a dead letter because the output is missing, but lacks its value. */
function isDeadLetter({ own }: Trial, { role, isOwn, value }: StoredRecord): boolean {
  return role === 'dead-letter' && (isOwn || own.sent.some((record) => record.value === value))
}

/**
 * A consumer that stops itself sends the same requests as one that its test closes. A single test
 * knows which it was. In a chaos run, the test must have sent input that the consumer missed, and
 * the consumer must have stayed for more input in the calm round.
 */
export function hasStopped({ own, writer, calm }: Trial): boolean {
  if (!writer.isGone || writer.hasContinued) return false
  const hasWrittenSince = outputsIn(own.stored).some(({ isLater }) => isLater)
  if (hasWrittenSince) return false
  if (calm === undefined) return writer.history.hasClosed

  if (!writer.hasMissedInput || calm.committedAt === undefined) return false
  const calmInputs = calm.periods.at(-1)?.inputs ?? 0
  return calmInputs > writer.periods.at(-1)!.inputs
}

/** An abort also discards the output for the transaction's other inputs, so each needs a result. */
function coversTransaction({ own, writer }: Trial, { stored }: Period): boolean {
  if (!own.isTransactional) return true
  const results = own.stored
    .slice(0, stored)
    .filter(({ isLater, role }) => isLater && (role === 'output' || role === 'dead-letter'))
  return results.length >= writer.held
}

/** Counts the records that the writer held at the write, or has received since. */
function inputsUntil({ writer }: Trial, { inputs }: Period): number {
  return writer.held + inputs - writer.periods[0]!.inputs
}

/** Negative if there are more outputs than in the calm round. */
function missingOutputsAt({ own, calm }: Checkpoint): number {
  return outputsIn(calm).length - outputsIn(own).length
}

/** Returns a function that says how many of the outputs among the records have a likeness. */
function likenessCounter(records: readonly StoredRecord[]): (likeness: string) => number {
  return labelCounter(outputsIn(records), ({ likeness }) => likeness)
}
