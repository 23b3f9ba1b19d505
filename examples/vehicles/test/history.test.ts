// Tests the trips without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { buildHistory, type Trip } from '../src/history.ts'
import type { Reading } from '../src/obd.ts'
import { CAR, deviceOf, readingAt, send, START } from './samples.ts'

/** Returns what compaction leaves of the topic. */
function tripsOf(...readings: Reading[]) {
  const driver = new TopologyTestDriver(buildHistory(Serdes.json()))
  send(driver, 'readings', ...readings)
  const trips = driver.createOutputTopic('trips', Serdes.string, Serdes.json<Trip>())
  return [...trips.readKeyValuesToMap()]
}

test('sums up the readings of a trip under one key', () => {
  const trips = tripsOf(
    readingAt(0, { km: 100, speed: 30 }),
    readingAt(20, { km: 100.2, speed: 55 }),
    readingAt(50, { km: 100.7, speed: 10 }),
  )
  const trip = { time: START, seconds: 50, km: 0.7, topSpeed: 55 }
  assert.deepEqual(trips, [[`${CAR}/${START}`, trip]])
})

test('does not count a jump of the odometer as distance', () => {
  const kms = [46_000, 46_000.5, 100, 46_000.6, 429_000_000, 46_001, 46_001.2]
  const [[, trip] = []] = tripsOf(...kms.map((km, i) => readingAt(i, { km })))
  assert.equal(trip?.km, 0.7)
})

test('starts a new trip when a moving car is reassigned', () => {
  const driver = new TopologyTestDriver(buildHistory(Serdes.json()))
  send(driver, 'readings', readingAt(0))
  send(driver, 'devices-valid', deviceOf({ user: 'omar', since: START + 2 }))
  send(driver, 'readings', readingAt(1), readingAt(2), readingAt(5))
  const trips = driver.createOutputTopic('trips', Serdes.string, Serdes.json<Trip>())
  assert.deepEqual(
    [...trips.readKeyValuesToMap()].map(([key, trip]) => [key, trip?.seconds]),
    [
      [`${CAR}/${START}`, 1],
      [`${CAR}/${START + 2}`, 3],
    ],
  )
})

test('starts a new trip after a gap of more than 30 seconds', () => {
  const keys = tripsOf(readingAt(0), readingAt(1), readingAt(32)).map(([key]) => key)
  assert.deepEqual(keys, [`${CAR}/${START}`, `${CAR}/${START + 32}`])
})
