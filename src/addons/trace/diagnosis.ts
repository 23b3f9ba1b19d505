// Names the most likely cause of a failed test. For a wait of the fixture, that is the explanation
// in its message. The other rules serve tests that fail without one, and state only what the
// timeline shows. They are ordered by the strength of their evidence.
import {
  rejectedWrite,
  silence,
  similarTopic,
  unfinishedTransaction,
  unresolvedError,
} from './client-causes.ts'
import type { Diagnosis, ShownEvent, Timeline } from './document.ts'
import { EXPLANATION } from './events.ts'
import { firstFinding, firstHazard, harmfulHazard, unexplainedFinding } from './reported-causes.ts'
import { earlyRead, lastStep, sharedGroup } from './test-causes.ts'

type Rule = (timeline: Timeline, wait: ShownEvent | undefined) => Diagnosis | undefined

/** The words of a failure that may be about a missing record. */
const MISSING = /time[d ]*out|within \d|record|message|kafka|length|size|empty|\[ ?\]|\b0\b/i
const NO_VALUE = /\b(undefined|null|None|false)\b/i

/** The times and durations of events are rounded. */
const ROUNDING_MS = 2

/**
 * `isComplete` is false if earlier events were left out, so that an absence proves nothing.
 * `thrown` is the message of the error that the test's code threw, if that is known.
 */
export function diagnose(
  timeline: Timeline,
  isComplete: boolean,
  thrown?: string,
): Diagnosis | undefined {
  const wait = failedWait(timeline.events, isComplete, thrown)
  // A test that has continued after a timeout has probably expected it.
  const hasEndedAtWait = wait !== undefined && (thrown !== undefined || lastStep(timeline) === wait)
  const explanation = hasEndedAtWait ? explanationOf(timeline, wait) : undefined
  if (explanation !== undefined) return fromExplanation(timeline, explanation)

  // A test may abort a transaction or cause an error on purpose, and then fail for another reason.
  const mayLackRecord = wait !== undefined || mayBeAboutRecord(thrown)
  const rules: Rule[] = [harmfulHazard, firstFinding]
  if (mayLackRecord) rules.push(unfinishedTransaction, rejectedWrite)
  rules.push(firstHazard)
  if (mayLackRecord) rules.push(unresolvedError)
  if (isComplete) rules.push(earlyRead, sharedGroup, silence, similarTopic)
  for (const rule of rules) {
    const found = rule(timeline, wait)
    if (found !== undefined) return found
  }
  return undefined
}

function mayBeAboutRecord(thrown: string | undefined): boolean {
  return thrown === undefined || MISSING.test(thrown) || NO_VALUE.test(thrown)
}

/** Returns the last wait, if it timed out or was still running. A test may expect earlier ones. */
function failedWait(
  events: readonly ShownEvent[],
  isComplete: boolean,
  thrown: string | undefined,
): ShownEvent | undefined {
  // If the runner times a test out, its wait keeps running and ends during a later test.
  const isOwn = ({ at, durationMs = 0 }: ShownEvent): boolean =>
    !isComplete || durationMs <= at + ROUNDING_MS
  const last = events.findLast(
    (event) => ['wait', 'wait-end', 'timeout'].includes(event.kind) && isOwn(event),
  )
  if (last === undefined || last.kind === 'wait-end') return undefined
  return thrown === undefined || canCause(last, thrown) ? last : undefined
}

/** An unrelated error shows that the test caught the timeout, or that another test was waiting. */
function canCause({ topic, group }: ShownEvent, thrown: string): boolean {
  return thrown.includes(topic ?? group ?? '') || /timeout|timed out|within \d/i.test(thrown)
}

/** Returns the fixture's note on the wait. `wait` is its start or its timeout. */
function explanationOf({ events }: Timeline, wait: ShownEvent): ShownEvent | undefined {
  const start = events
    .slice(0, events.indexOf(wait) + 1)
    .findLastIndex(({ kind }) => kind === 'wait')
  return events
    .slice(start + 1)
    .findLast(({ kind, name }) => kind === 'note' && name === EXPLANATION)
}

/** A harmful hazard wins over any explanation. Other reports win only over an uncertain one. */
function fromExplanation(timeline: Timeline, explanation: ShownEvent): Diagnosis {
  const hazard = harmfulHazard(timeline)
  if (hazard !== undefined) return hazard
  const isClear = explanation.outcome !== undefined
  if (!isClear) {
    const reported = unexplainedFinding(timeline) ?? firstHazard(timeline)
    if (reported !== undefined) return reported
  }
  const { events } = timeline
  const { text: sentence = '', advice, record } = explanation
  const firstOfRecord = events.find((event) => record !== undefined && event.record === record)
  return { sentence, advice, event: events.indexOf(firstOfRecord ?? explanation) }
}
