// The diagnoses that repeat what the broker has already reported: a hazard or a finding.
import { type Diagnosis, recordText, type ShownEvent, type Timeline } from './document.ts'
import { positionText } from './events.ts'

/** The outcomes of hazards that often fail a test, the most harmful first. */
const HARMFUL_OUTCOMES = [
  'lost',
  'never-came-back',
  'written-twice',
  'not-retried',
  'redelivered',
  'overtaken',
]

/** The findings that an explanation states itself, if they concern the awaited record. */
const EXPLAINED_FINDINGS = new Set(['began-at-end', 'stuck-on-record', 'mistyped-topic'])

export function harmfulHazard(timeline: Timeline): Diagnosis | undefined {
  const hazards = timeline.events.filter(({ kind }) => kind === 'hazard')
  for (const outcome of HARMFUL_OUTCOMES) {
    const hazard = hazards.find((one) => one.outcome === outcome)
    if (hazard === undefined) continue
    const described = outcome === 'redelivered' ? redelivery(timeline, hazard) : undefined
    return described ?? quoted(timeline, hazard)
  }
  return undefined
}

/** Follows a redelivered record to its second delivery, and to any duplicate that this caused. */
function redelivery(timeline: Timeline, hazard: ShownEvent): Diagnosis | undefined {
  const { events, lanes, records } = timeline
  const repetitions = events.filter(({ nth }) => nth !== undefined)
  const again = repetitions.find(
    ({ kind, record }) => kind === 'delivery' && record === hazard.record,
  )
  if (again === undefined) return undefined
  // Another client may repeat itself for its own reasons.
  const duplicate = repetitions
    .slice(repetitions.indexOf(again))
    .find(({ kind, lane }) => kind === 'write' && lane === again.lane)
  const effect =
    duplicate === undefined
      ? ''
      : `, and ${lanes[duplicate.lane]} then wrote a duplicate to ${records[duplicate.record!]!.topic}`
  return {
    sentence:
      `Group ${hazard.group} received ${recordText(timeline, hazard.record!)} again after the ` +
      `redeliver hazard${effect}.`,
    advice: hazard.advice,
    event: events.indexOf(again),
  }
}

export function firstHazard(timeline: Timeline): Diagnosis | undefined {
  const hazard = timeline.events.find(({ kind }) => kind === 'hazard')
  return hazard && quoted(timeline, hazard)
}

/** A later finding is often a consequence of the first. */
export function firstFinding(timeline: Timeline): Diagnosis | undefined {
  const found = timeline.events.find(({ kind }) => kind === 'finding')
  if (found === undefined) return undefined
  const { name, group, topic, partition, offset, advice, record, lane } = found
  if (name === 'began-at-end') {
    const sentence =
      `Group ${group} started at the end of ${positionText({ topic, partition })} (offset ` +
      `${offset}), so it skipped the records that were written before it joined.`
    return { sentence, advice, event: timeline.events.indexOf(found) }
  }
  if (name !== 'stuck-on-record' || record === undefined) return quoted(timeline, found)
  const sentence =
    `Client ${timeline.lanes[lane]} keeps receiving ${recordText(timeline, record, 'value')} ` +
    'without committing it, so it probably cannot process this record.'
  return { sentence, advice, event: timeline.events.indexOf(found) }
}

/** Returns the first finding that the explanation of a wait does not cover. */
export function unexplainedFinding(timeline: Timeline): Diagnosis | undefined {
  const found = timeline.events.find(
    ({ kind, name = '' }) => kind === 'finding' && !EXPLAINED_FINDINGS.has(name),
  )
  return found && quoted(timeline, found)
}

/** Uses the first sentence of the event's own message. */
function quoted({ events }: Timeline, event: ShownEvent): Diagnosis {
  const [sentence = '', ...rest] = (event.text ?? '').split(/(?<=\.) (?=[A-Z])/)
  return { sentence, advice: [...rest, event.advice].join(' '), event: events.indexOf(event) }
}
