// Tests the alerts without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { seededRandom } from '../../lib/random.ts'
import { toDegrees } from '../src/city.ts'
import type { Reading } from '../src/obd.ts'
import { type Alert, buildRules } from '../src/rules.ts'
import { advance, type CarState, createCar, type Step } from '../src/simulation/driving.ts'
import { deviceOf, read, readingAt, send, START } from './samples.ts'

/** Returns the kind and the second of each alert. */
function alertsOf(readings: Reading[], speedLimit = 50): [string, number][] {
  const driver = new TopologyTestDriver(buildRules(Serdes.json()))
  send(driver, 'devices-valid', deviceOf({ speedLimit }))
  send(driver, 'readings', ...readings)
  return read<Alert>(driver, 'alerts').map(({ kind, time }) => [kind, time - START])
}

const atSpeeds = (...speeds: number[]) => speeds.map((speed, i) => readingAt(i, { speed }))

test('raises one alert for each time that a car speeds', () => {
  assert.deepEqual(alertsOf(atSpeeds(60, 61, 59, 62, 55, 61)), [
    ['speeding', 1],
    ['speeding', 5],
  ])
})

test("uses the device's own speed limit", () => {
  assert.deepEqual(alertsOf(atSpeeds(45), 30), [['speeding', 0]])
  assert.deepEqual(alertsOf(atSpeeds(100), 130), [])
})

test('raises another alert if the limit of a speeding car is lowered', () => {
  const driver = new TopologyTestDriver(buildRules(Serdes.json()))
  for (const [second, speedLimit] of [50, 50, 30, 30].entries()) {
    send(driver, 'devices-valid', deviceOf({ speedLimit }))
    send(driver, 'readings', readingAt(second, { speed: 70 }))
  }
  assert.deepEqual(
    read<Alert>(driver, 'alerts').map(({ speedLimit }) => speedLimit),
    [50, 30],
  )
})

test('detects a sudden change of speed, but not the same change over a gap', () => {
  assert.deepEqual(alertsOf(atSpeeds(40, 20, 40)), [
    ['harsh braking', 1],
    ['sudden acceleration', 2],
  ])
  assert.deepEqual(alertsOf([readingAt(0, { speed: 40 }), readingAt(10, { speed: 0 })]), [])
})

test('raises one alert when a car leaves the area', () => {
  const outside = toDegrees([9, 1])
  const readings = [readingAt(0), readingAt(1, outside), readingAt(2, outside)]
  assert.deepEqual(alertsOf(readings), [['left the area', 1]])
})

test("uses the device's own geofence, and raises an alert for each new one", () => {
  const driver = new TopologyTestDriver(buildRules(Serdes.json()))
  const square = (x: number) => [
    toDegrees([x, 0]),
    toDegrees([x + 2, 0]),
    toDegrees([x + 2, 2]),
    toDegrees([x, 2]),
  ]
  const geofences = [square(8), square(0), square(0), square(3), undefined]
  for (const [second, geofence] of geofences.entries()) {
    send(driver, 'devices-valid', { ...deviceOf(), geofence })
    send(driver, 'readings', readingAt(second, toDegrees([9, 1])))
  }
  assert.deepEqual(
    read<Alert>(driver, 'alerts').map(({ time }) => time - START),
    [1, 3, 4],
  )
})

test('finds exactly the injected events, also if the simulation restarts', () => {
  let car = createCar(seededRandom(0))
  const steps: Step[] = []
  for (let run = 0; run < 30; run++) {
    const random = seededRandom(run)
    for (let second = 0; second < 100; second++) {
      const step = advance(car, START + run * 100 + second, random)
      if (step) steps.push(step)
    }
    car = JSON.parse(JSON.stringify(car)) as CarState
  }
  const injected = steps.flatMap(({ reading, alerts }) =>
    alerts.map((kind) => [kind, reading.time - START]),
  )
  assert.ok(injected.length >= 10)
  assert.deepEqual(alertsOf(steps.map(({ reading }) => reading)), injected)
})
