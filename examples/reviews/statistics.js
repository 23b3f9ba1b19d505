// Service 3: how many stars each course got, since ever and in the last 90 days (today and the 89 days before).
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { course, DAY_MS, reviewsOf, TOPICS } from './review.js'

const review = await reviewsOf(TOPICS.valid)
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

  // Sums of one day each, which can be left out one by one when their time is over.
  const days = keyValueStoreBuilder('days', { key: Serdes.string, value: sums })
  const lastDays = (context) => {
    const store = context.getStateStore(days)
    const today = () => Math.floor(context.currentSystemTimeMs() / DAY_MS)
    const send = (key) => {
      let total = { reviews: 0, stars: 0 }
      for (const [, { reviews, stars }] of store.range(place(key, today() - DAYS + 1), place(key, today()))) {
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
      const at = place(key, day)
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

/** Keys in the order of their days. */
function place(key, day) {
  return JSON.stringify([key, String(day).padStart(8, '0')])
}

const unreadableRecords = { deadLetterTopic: TOPICS.unreadable }
await runTopology(topology(), 'review-statistics', { unreadableRecords })
