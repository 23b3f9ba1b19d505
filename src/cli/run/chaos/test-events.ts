// Matches hazard events to tests by their times.
import { tookEffect } from '../../../testing/hazards/hazard-log.ts'
import type { HazardEvent, HazardOutcome } from '../../../testing/hazards/hazard.ts'
import { type TestResult, testsAt } from '../../../testing/runners/test-run.ts'
import type { ProbedResult } from '../with-probes.ts'
import { firedIn } from './verdict.ts'

/**
 * How sure it is that events belong to a test.
 * - `'exact'`: they fired during the test, and no other test was running.
 * - `'overlapping'`: they fired during the test, but so did other tests.
 * - `'earlier'`: none fired during the test. These are the latest ones before it.
 * - `'unknown'`: the times are unknown, so these are the events of the whole round.
 */
export type Attribution = 'exact' | 'overlapping' | 'earlier' | 'unknown'

export interface TestEvents {
  readonly attribution: Attribution
  /** The most suspect first. */
  readonly events: readonly HazardEvent[]
  /** The test that received the first event's record, if it arrived again in this one. */
  readonly earlierTest?: string
}

/** How many tests were running when a hazard fired. A test that passed needs a real redelivery. */
export interface HazardCoverage {
  readonly tests: number
  /** 'at-most' if tests overlapped, and 'at-least' if the oldest events were dropped. */
  readonly bound: 'exact' | 'at-most' | 'at-least'
}

/** The outcomes of events that often fail a test, the most harmful first. */
export const SUSPECTS: readonly HazardOutcome[] = [
  'never-came-back',
  'written-twice',
  'not-retried',
  'overtaken',
  'redelivered',
]

const MAX_EARLIER_EVENTS = 3

export function eventsOfTest({ span }: TestResult, result: ProbedResult): TestEvents {
  const all = eventsIn(result)
  const unknown = { attribution: 'unknown', events: sortByLikelyCause(all) } as const
  if (span === undefined || !all.every(hasTime)) return unknown
  const isDuring = (time = NaN): boolean => span.start <= time && time <= span.end
  const own = sortByLikelyCause(all.filter(({ time }) => isDuring(time)))
  const isShared = own.some(({ time }) => testsAt(result.tests.tests, time).length > 1)
  const attribution = own.length === 0 ? 'earlier' : isShared ? 'overlapping' : 'exact'
  for (const event of all.filter(({ redeliveredAt }) => isDuring(redeliveredAt))) {
    const { time, deliveredAt = time } = event
    const [source, ...others] = testsAt(result.tests.tests, deliveredAt)
    if (source === undefined || others.length > 0 || isDuring(deliveredAt)) continue
    return { attribution, events: [...new Set([event, ...own])], earlierTest: source.name }
  }
  if (own.length > 0) return { attribution, events: own }
  const earlier = all.filter(({ time }) => time < span.start).sort((a, b) => b.time - a.time)
  if (earlier.length === 0 && firedIn(result) > all.length) return unknown
  return { attribution: 'earlier', events: sortByLikelyCause(earlier.slice(0, MAX_EARLIER_EVENTS)) }
}

/** Returns null if the times are unknown. */
export function coverageOf(result: ProbedResult): HazardCoverage | null {
  const { tests } = result.tests
  const events = eventsIn(result)
  if (tests.some(({ span }) => span === undefined) || !events.every(hasTime)) return null
  // A test can end before the consumer that received its record is removed.
  const running = events.map((event) => {
    const { time, deliveredAt = time } = event
    const receivers = testsAt(tests, deliveredAt)
    const hit = receivers.length > 0 ? receivers : testsAt(tests, time)
    return hit.filter(({ status }) => status === 'failed' || tookEffect(event))
  })
  const isShared = running.some(({ length }) => length > 1)
  const bound = firedIn(result) > events.length ? 'at-least' : isShared ? 'at-most' : 'exact'
  return { tests: new Set(running.flat()).size, bound }
}

export function eventsIn({ hazards }: ProbedResult): HazardEvent[] {
  return hazards.flatMap(({ events }) => events)
}

export function sortByLikelyCause(events: readonly HazardEvent[]): HazardEvent[] {
  const rank = ({ outcome }: HazardEvent): number =>
    SUSPECTS.includes(outcome) ? SUSPECTS.indexOf(outcome) : SUSPECTS.length
  const sorted = events.toSorted((a, b) => rank(a) - rank(b))
  // The lists are cut short, so many similar events must not push out those of another client.
  return [...new Set([...distinctEvents(sorted), ...sorted])]
}

/** Returns the first event for each outcome, consumer or producer, and topic. */
export function distinctEvents(events: readonly HazardEvent[]): HazardEvent[] {
  const first = new Map<string, HazardEvent>()
  for (const event of events) {
    const key = JSON.stringify([event.outcome, event.group ?? event.clientId, event.topic])
    if (!first.has(key)) first.set(key, event)
  }
  return [...first.values()]
}

/** The events of a fixture from an older installation of Samsa have no time. */
function hasTime({ time }: HazardEvent): boolean {
  return Number.isFinite(time)
}
