// Tests the statistics without a broker, on the test driver's clock.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { DAY_MS, type Review, TOPICS } from '../src/review.ts'
import { buildStatistics } from '../src/statistics.ts'
import { NOW, reviewOf } from './reviews.ts'

function setUp() {
  const json = Serdes.json<Review>()
  const driver = new TopologyTestDriver(buildStatistics(json, 90), { initialWallClockTimeMs: NOW })
  const input = driver.createInputTopic(TOPICS.valid, Serdes.string, json)
  return {
    driver,
    send: (course: string, stars: number, daysAgo = 0) =>
      input.pipeInput(course, reviewOf({ course, stars, writtenAt: NOW - daysAgo * DAY_MS })),
    /** Returns the latest totals of the courses that have changed since the last call. */
    read: (topic: string) =>
      Object.fromEntries(
        driver.createOutputTopic(topic, Serdes.string, Serdes.json()).readKeyValuesToList(),
      ),
  }
}

test('totals each course separately', () => {
  const { send, read } = setUp()
  send('Kafka', 5)
  send('SQL', 1)
  send('Kafka', 3)
  const expected = { Kafka: { reviews: 2, stars: 8 }, SQL: { reviews: 1, stars: 1 } }
  assert.deepEqual(read(TOPICS.allTime), expected)
  assert.deepEqual(read(TOPICS.recent), expected)
})

test('the recent period is today and the 89 days before it', () => {
  const { send, read } = setUp()
  send('Kafka', 5, 89)
  send('Kafka', 1, 90)
  assert.deepEqual(read(TOPICS.allTime), { Kafka: { reviews: 2, stars: 6 } })
  assert.deepEqual(read(TOPICS.recent), { Kafka: { reviews: 1, stars: 5 } })
})

test('a day leaves the period even if no review arrives', () => {
  const { driver, send, read } = setUp()
  send('Kafka', 5, 89)
  send('Kafka', 2)
  send('SQL', 3)
  read(TOPICS.recent)
  driver.advanceWallClockTime(DAY_MS)
  assert.deepEqual(read(TOPICS.recent), { Kafka: { reviews: 1, stars: 2 } })
})
