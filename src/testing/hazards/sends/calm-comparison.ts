// Gives a rejected write its final outcome in a chaos run, which has a calm round to compare with.
import type { HazardEvent } from '../hazard.ts'
import { describeEvent } from '../wording.ts'
import type { SendRecording } from './send-recording.ts'
import { unanimousVerdict, judgeSend, type SendVerdict } from './send-verdict.ts'

/** `calm` has the calm recordings of the same output. `own` is undefined if it is unknown. */
export function compareWithCalm(
  event: HazardEvent,
  own: SendRecording | undefined,
  calm: readonly SendRecording[],
): HazardEvent {
  if (own === undefined || calm.length === 0) {
    if (event.outcome !== 'stopped') return event
    return withVerdict(event, { ...event, outcome: 'undecided', hasConsumerLeft: true })
  }
  const ofSameTest = calm.filter(({ firstInput }) => firstInput === own.firstInput)
  const verdicts = (ofSameTest.length > 0 ? ofSameTest : calm).map((one) => judgeSend(own, one))
  // If it is unknown which test to compare with, the verdict must hold for all.
  return withVerdict(event, unanimousVerdict(verdicts))
}

function withVerdict(event: HazardEvent, verdict: SendVerdict): HazardEvent {
  const {
    deadLetterTopic: _topic,
    isCommitted: _commit,
    hasConsumerLeft: _left,
    mayHaveNoInput: _input,
    ...facts
  } = event
  const judged = { ...facts, ...verdict }
  return { ...judged, ...describeEvent(judged) }
}
