// Totals the stars of each course, for all time and for the last days.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  type Serde,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { DAY_MS, type Review, TOPICS, type Totals } from './review.ts'
import { reviewsByCourse } from './reviews-by-course.ts'

/** The length of the recent period, including today. The total of every day is kept in any case. */
export const DAYS = 90
const CHECK_INTERVAL_MS = 2000
const NONE: Totals = { reviews: 0, stars: 0 }

const serdes = { key: Serdes.string, value: Serdes.json<Totals>() }
/** The totals by course and day. */
const dayStore = keyValueStoreBuilder('days', serdes)
/** The last result of each course. */
const recentStore = keyValueStoreBuilder('recent', serdes)

export function buildStatistics(input: Serde<Review>, days = DAYS): Topology {
  const builder = new StreamsBuilder()
  const valid = reviewsByCourse(builder, TOPICS.valid, input)
  valid
    .groupByKey()
    .aggregate(
      () => NONE,
      (_course, { stars }, totals) => sum(totals, { reviews: 1, stars }),
      { as: 'all-time', value: serdes.value },
    )
    .toStream()
    .to(TOPICS.allTime)
  valid
    .process<string, Totals>((context) => totalRecentDays(context, days), {
      ...serdes,
      stores: [dayStore, recentStore],
    })
    .to(TOPICS.recent)
  return builder.build()
}

function totalRecentDays(context: ProcessorContext<string, Totals>, days: number) {
  const byDay = context.getStateStore(dayStore)
  const recent = context.getStateStore(recentStore)

  function forwardIfChanged(course: string): void {
    const now = context.currentSystemTimeMs()
    const period = byDay.range(dayKey(course, now - (days - 1) * DAY_MS), dayKey(course, now))
    const totals = Array.from(period, ([, ofDay]) => ofDay).reduce(sum, NONE)
    const last = recent.get(course)
    if (last?.reviews === totals.reviews && last.stars === totals.stars) return
    recent.put(course, totals)
    context.forward({ key: course, value: totals, timestamp: now, headers: [] })
  }

  // The period also moves while no review arrives.
  context.schedule(CHECK_INTERVAL_MS, 'wall-clock-time', () => {
    for (const [course] of Array.from(recent.all())) forwardIfChanged(course)
  })

  return ({ key: course, value: { stars, writtenAt } }: StreamRecord<string, Review>): void => {
    const day = dayKey(course, writtenAt)
    byDay.put(day, sum(byDay.get(day) ?? NONE, { reviews: 1, stars }))
    forwardIfChanged(course)
  }
}

function sum(a: Totals, b: Totals): Totals {
  return { reviews: a.reviews + b.reviews, stars: a.stars + b.stars }
}

/** The keys of a course sort by their date, which is that of UTC. */
function dayKey(course: string, timestamp: number): string {
  return JSON.stringify([course, new Date(timestamp).toISOString().slice(0, 10)])
}
