// Explains a failed test by following its records from link to link.
import { maxOf } from '../../../base/arrays.ts'
import { formatCount, plural } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'
import { MAX_JOURNAL_EVENTS } from '../clients/journal.ts'
import { absentService, type Goal, stopsOf } from './headline.ts'
import { type Links, linksOf } from './links.ts'
import { consumerStop } from './read-stops.ts'
import { readingsOf } from './reading.ts'
import { isIdle, Survey, type SurveySource } from './survey.ts'
import { capitalized, sinceText, type Stop } from './wording.ts'

const MAX_STOPS = 3
const MAX_LINK_LINES = 10
const MAX_FACT_LINES = 5
/** Keeps the memory and the time of an explanation small, whatever the size of the batches. */
const MAX_FOLLOWED_RECORDS = 200_000
const UNPROVEN_ERROR = /^(UNKNOWN_TOPIC_|no response$)/
const SEVERAL_STOPS = 'The broker cannot tell which of these matters:'

export interface Explanation {
  /** The most unusual first. */
  readonly stops: readonly Stop[]
  readonly headline: readonly string[]
  readonly links: readonly string[]
}

/** Explains a wait that has timed out. */
export function explainWait(source: SurveySource, goal: Goal): Explanation {
  const survey = new Survey(source, goal.topic)
  if (isTooLong(survey)) {
    const text =
      `Samsa cannot follow the records: it keeps ${formatCount(MAX_JOURNAL_EVENTS)} writes and ` +
      `deliveries with ${formatCount(MAX_FOLLOWED_RECORDS)} records ${sinceText(source.journal)}.`
    return { stops: [], headline: [text], links: [] }
  }
  const readings = readingsOf(survey)
  const all = stopsOf(survey, readings, goal)
  const stops = all
    .filter((one, i) => i < MAX_STOPS || one.id !== undefined)
    .slice(0, 2 * MAX_STOPS)
  const sentences = stops.map(({ lost, fact, guess, rank, mayBeHeld }) => {
    const isFair = all.length === 1 || rank !== 'usual' || mayBeHeld
    return [lost, capitalized(fact), isFair && guess].filter(Boolean).join(' ')
  })
  const more =
    all.length > stops.length ? [`- ${plural(all.length - stops.length, 'other place')}`] : []
  const listed =
    all.length > 1 ? [SEVERAL_STOPS, ...sentences.map((one) => `- ${one}`), ...more] : sentences
  const headline = [...listed, ...absentService(survey, all, goal)].map(printable)
  const links = topicsInOrder(survey, goal, stops).map((topic) => {
    // The message lists the records of the awaited topic below.
    const shown = stops.find(({ record }) => record?.topic === topic)?.record ?? { topic }
    return linksOf(survey, readings, topic, topic === goal.topic ? undefined : shown)
  })
  return { stops, headline, links: table(links, MAX_LINK_LINES) }
}

/** Lists the records without blame, keys or values. Returns nothing if none were written. */
export function recordFacts(source: SurveySource, since = -Infinity): string[] {
  const survey = new Survey(source)
  if (isTooLong(survey)) return []
  const topics = [...survey.writes].flatMap(([topic, all]) => (all.at(-1)!.at > since ? topic : []))
  if (topics.length === 0) return []
  const readings = readingsOf(survey)
  const links = topics.map((topic) => {
    const { label, lines } = linksOf(survey, readings, topic)
    return { label, lines: [lines.join('; ')] }
  })
  return [`Kafka records ${sinceText(source.journal)}:`, ...table(links, MAX_FACT_LINES)]
}

/**
 * Whether a consumer keeps failing on a record, or the last write to a topic was rejected. A write
 * to a missing topic does not count, because a reset may have deleted that topic.
 */
export function hasProvenCause(survey: Survey): boolean {
  if (isTooLong(survey)) return false
  const errors = Array.from(survey.writes.values(), (writes) => writes.at(-1)!.error)
  if (errors.some((error) => error !== undefined && !UNPROVEN_ERROR.test(error))) return true
  return readingsOf(survey).some((reading) => consumerStop(survey, reading)?.rank === 'broken')
}

/** A record counts once for each consumer that reads it. */
function isTooLong(survey: Survey): boolean {
  const counts = [...survey.writes].map(
    ([topic, writes]) =>
      writes.reduce((sum, { count }) => sum + count, 0) * (survey.subscribersOf(topic).length || 1),
  )
  const initial = Array.from(
    survey.source.initialEnds,
    ([place, end]) => end * (survey.subscribersOf(place.replace(/-\d+$/, '')).length || 1),
  )
  const all = [...counts, ...initial]
  return survey.journal.isFull || all.reduce((sum, count) => sum + count, 0) > MAX_FOLLOWED_RECORDS
}

/** Returns the topics on the way to the awaited one, then that one, and then the others. */
function topicsInOrder(survey: Survey, { topic, group }: Goal, stops: readonly Stop[]): string[] {
  const route =
    topic === undefined
      ? survey.consumers.filter((one) => (group ?? one.group) === one.group)
      : [...(survey.routeTo(topic) ?? survey.consumers)]
  const named = stops.flatMap(({ record }) => record?.topic ?? [])
  const isOnTheWay = (one: string): boolean =>
    named.includes(one) || route.some(({ topics }) => topics.has(one))
  const written = [...survey.writes.keys()]
  const idle = route.flatMap((one) => (isIdle(survey, one) ? [...one.topics] : []))
  const way = [...written.filter(isOnTheWay), ...named].filter((one) => one !== topic)
  if (topic === undefined) return [...new Set(way)]
  const awaited = survey.source.exists(topic) ? [topic] : []
  return [...new Set([...way, ...idle.filter((one) => one !== topic), ...awaited, ...written])]
}

function table(all: readonly Links[], maxLines: number): string[] {
  const rows = all.flatMap(({ label, lines }) =>
    lines.map((line, i) => [i === 0 ? label : '', line]),
  )
  const shown = rows.length > maxLines ? rows.slice(0, maxLines - 1) : rows
  const width = maxOf(shown.map(([label]) => label!.length))
  const lines = shown.map(([label, line]) => printable(`  ${label!.padEnd(width)}  ${line}`))
  const hidden = rows.length - shown.length
  return hidden > 0 ? [...lines, `  and ${plural(hidden, 'more line')}`] : lines
}
