// Selects the events that match the toolbar's filters.
import { keyText, type ShownEvent, textOf, type Timeline } from '../document.ts'
import { positionText } from '../events.ts'
import { isProblem, labelOf } from './wording.ts'

/** An empty string matches everything. */
export interface Filter {
  readonly text: string
  readonly lane: string
  readonly topic: string
  readonly onlyProblems: boolean
}

export const NO_FILTER: Filter = { text: '', lane: '', topic: '', onlyProblems: false }

/** The searchable text of each event, built at the first search. */
const searchTexts = new WeakMap<Timeline, readonly string[]>()

/** Returns the indexes of the matching events. Every word of the text must occur. */
export function filterEvents(timeline: Timeline, filter: Filter): number[] {
  const { lane, topic, onlyProblems } = filter
  const words = filter.text.toLowerCase().split(/\s+/).filter(Boolean)
  const texts = words.length === 0 ? [] : searchTextsOf(timeline)
  const matching: number[] = []
  for (const [i, event] of timeline.events.entries()) {
    if (lane !== '' && timeline.lanes[event.lane] !== lane) continue
    if (topic !== '' && !topicsOf(event, timeline).includes(topic)) continue
    if (onlyProblems && !isProblem(event)) continue
    if (words.every((word) => texts[i]!.includes(word))) matching.push(i)
  }
  return matching
}

export function topicsOf(event: ShownEvent, { records }: Timeline): readonly string[] {
  const topic = event.record === undefined ? event.topic : records[event.record]!.topic
  return topic === undefined ? (event.topics ?? []) : [topic]
}

function searchTextsOf(timeline: Timeline): readonly string[] {
  const known = searchTexts.get(timeline)
  if (known !== undefined) return known
  const records = timeline.records.map((record) => {
    const headers = (record.headers ?? []).flatMap(([name, value]) => [name, textOf(value)])
    const key = record.key === null ? '' : `${textOf(record.key)}\n${keyText(record.key, Infinity)}`
    return [positionText(record), key, textOf(record.value), headers.join('\n')]
  })
  const texts = timeline.events.map((event) => {
    const { lane, text, group, error, name, record } = event
    const own = [labelOf(event), timeline.lanes[lane], text, group, error, name]
    return own
      .concat(record === undefined ? [] : records[record]!.map((part) => part ?? ''))
      .join('\n')
      .toLowerCase()
  })
  searchTexts.set(timeline, texts)
  return texts
}
