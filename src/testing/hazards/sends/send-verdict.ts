// Judges a rejected write. Each outcome needs a proof that holds for every group that may have made
// the write. Without one, the outcome is 'undecided'.
//
// A chaos run rejects one write in each process that starts its own broker. Records are compared
// without their IDs and dates, and binary and random outputs are only counted. Aborted writes do
// not count. A consumer that replaces the writer's may belong to another test, so its writes do not
// count either.
import { maskedTopic } from '../../records/masking.ts'
import type { HazardEvent } from '../hazard.ts'
import type { Trial } from './comparison.ts'
import { isLost } from './loss-proof.ts'
import { deadLetterTopicOf, hasStopped, isResent } from './safety-proofs.ts'
import type { SendRecording, Writer } from './send-recording.ts'

export type SendVerdict = Pick<
  HazardEvent,
  'outcome' | 'group' | 'topic' | 'partition' | 'offset' | SendDetail
>
type SendDetail = 'deadLetterTopic' | 'isCommitted' | 'hasConsumerLeft' | 'mayHaveNoInput'

/** `calm` is the recording of the same output in the calm round. A single test has none. */
export function judgeSend(own: SendRecording, calm?: SendRecording): SendVerdict {
  const writers = possibleWriters(own, calm)
  if (hasInput(own, calm)) {
    return unanimousVerdict(writers.map((writer) => verdictOf(trialOf(own, writer, calm))))
  }
  return { ...inputOf(writers[0]!), outcome: 'undecided', mayHaveNoInput: true }
}

/**
 * A write has an input if it shares data with one, or if its producer writes only while input is
 * uncommitted. A client ID proves nothing here, because timers and HTTP handlers have it too.
 */
function hasInput(own: SendRecording, calm: SendRecording | undefined): boolean {
  // A retry may come at any time, so writes after this one count only in the calm round.
  const isUnprompted = calm?.producer.writesUnprompted
  return own.sharesData || !(own.followsUnprompted || isUnprompted)
}

/** Returns at least one group. A verdict names the input of the first. */
export function possibleWriters(own: SendRecording, calm?: SendRecording): readonly Writer[] {
  const suspects = own.writers.filter((one) => !isBystander(one, calm))
  return suspects.length > 0 ? suspects : own.writers
}

/** Returns the first verdict if all have its outcome, and otherwise 'undecided'. */
export function unanimousVerdict(verdicts: readonly SendVerdict[]): SendVerdict {
  const first = verdicts[0]!
  const shares = (field: 'outcome' | SendDetail): boolean =>
    verdicts.every((one) => one[field] === first[field])
  const { deadLetterTopic, isCommitted, hasConsumerLeft, mayHaveNoInput, ...rest } = first
  return {
    ...rest,
    ...(shares('outcome') ? deadLetterTopic && { deadLetterTopic } : { outcome: 'undecided' }),
    ...(isCommitted && shares('isCommitted') && { isCommitted }),
    ...(hasConsumerLeft && shares('hasConsumerLeft') && { hasConsumerLeft }),
    ...(mayHaveNoInput && shares('mayHaveNoInput') && { mayHaveNoInput }),
  }
}

function inputOf({ group, topic, partition, offset }: Writer): Omit<SendVerdict, 'outcome'> {
  return { group, topic, partition, offset }
}

function verdictOf(trial: Trial): SendVerdict {
  const { commit, isGone } = trial.writer
  const input = inputOf(trial.writer)
  if (trial.own.doubt !== undefined) return { ...input, outcome: 'undecided' }
  if (isResent(trial)) return { ...input, outcome: 'resent' }
  const deadLetterTopic = deadLetterTopicOf(trial)
  if (deadLetterTopic !== undefined) return { ...input, outcome: 'dead-lettered', deadLetterTopic }
  if (commit !== undefined) {
    return { ...input, outcome: isLost(trial) ? 'lost' : 'undecided', isCommitted: true }
  }
  if (hasStopped(trial)) return { ...input, outcome: 'stopped' }
  return { ...input, outcome: 'undecided', ...(isGone && { hasConsumerLeft: true }) }
}

function trialOf(own: SendRecording, writer: Writer, calm: SendRecording | undefined): Trial {
  if (calm === undefined) return { own, writer, calm: undefined }
  const twin = calmCounterparts(writer, calm)[0] ?? readersOfSameInput(writer, calm)[0]
  const periods = twin === undefined || own.isPartial || calm.isPartial ? [] : twin.periods
  const committedAt = periods[twin?.commit?.period ?? -1]?.inputs
  return { own, writer, calm: { ...calm, periods, committedAt } }
}

/**
 * A group that reads an output and shuts down without ever committing only watches, as a test's
 * reader does. On any other topic, it may be an application that rereads its input at each start.
 */
export function isObserver({ readsOutput, history }: Writer): boolean {
  return readsOutput && history.hasClosed && !history.hasCommitted
}

function isBystander(writer: Writer, calm: SendRecording | undefined): boolean {
  const twins = calm === undefined ? [] : calmCounterparts(writer, calm)
  return twins.length > 0 && twins.every(isObserver)
}

function calmCounterparts(writer: Writer, calm: SendRecording): Writer[] {
  const readers = readersOfSameInput(writer, calm)
  const same = readers.filter(({ group }) => group === writer.group)
  if (same.length > 0) return same
  return readers.filter(({ group }) => maskedTopic(group) === maskedTopic(writer.group))
}

/** Masking misses random letters, so an input topic also matches if it is the only one. */
function readersOfSameInput({ topic }: Writer, { writers }: SendRecording): readonly Writer[] {
  const same = writers.filter((one) => maskedTopic(one.topic) === maskedTopic(topic))
  return same.length === 0 && writers.length === 1 ? writers : same
}
