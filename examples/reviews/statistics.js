// Service 3: totals each course's stars for all time and for the last 90 days (today and the previous 89 days).
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { course, DAY_MS, reviewSerde, TOPICS } from './review.js'

const review = await reviewSerde(TOPICS.valid)
const sums = Serdes.json()
const DAYS = 90

function topology() {
  const builder = new StreamsBuilder()
  const valid = builder.stream(TOPICS.valid, { key: course, value: review })
  valid
    .groupByKey()
    .aggregate(() => ({ reviews: 0, stars: 0 }), (_course, { stars }, sum) => add(sum, stars), {
      as: 'all-time',
      value: sums,
    })
    .toStream()
    .to(TOPICS.allTime)

  // Keep one total per day, so that each day can be removed when it leaves the 90-day window.
  const days = keyValueStoreBuilder('days', { key: Serdes.string, value: sums })
  const lastDays = (context) => {
    const store = context.getStateStore(days)
    const today = () => Math.floor(context.currentSystemTimeMs() / DAY_MS)
    const send = (key) => {
      let total = { reviews: 0, stars: 0 }
      for (const [, { reviews, stars }] of store.range(dayKey(key, today() - DAYS + 1), dayKey(key, today()))) {
        total = { reviews: total.reviews + reviews, stars: total.stars + stars }
      }
      context.forward({ key, value: total, timestamp: context.currentSystemTimeMs(), headers: [] })
    }
    context.schedule(10_000, 'wall-clock-time', () => {
      const changed = new Set()
      for (const [key] of store.all()) {
        const [of, day] = JSON.parse(key)
        if (Number(day) > today() - DAYS) continue
        store.delete(key)
        changed.add(of)
      }
      for (const key of changed) send(key)
    })
    return ({ key, value: { stars, writtenAt } }) => {
      const day = Math.floor(writtenAt / DAY_MS)
      if (day <= today() - DAYS) return
      const at = dayKey(key, day)
      store.put(at, add(store.get(at) ?? { reviews: 0, stars: 0 }, stars))
      send(key)
    }
  }
  valid.process(lastDays, { key: course, value: sums, stores: [days] }).to(TOPICS.recent)
  return builder.build()
}

function add({ reviews, stars }, more) {
  return { reviews: reviews + 1, stars: stars + more }
}

/** Returns the store key for a course and day. The day is zero-padded, so that the keys sort chronologically. */
function dayKey(key, day) {
  return JSON.stringify([key, String(day).padStart(8, '0')])
}

const unreadableRecords = { deadLetterTopic: TOPICS.unreadable }
await runTopology(topology(), 'review-statistics', { unreadableRecords })
