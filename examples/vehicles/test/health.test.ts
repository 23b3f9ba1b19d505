// Tests the maintenance advice and the predictions without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { type Advice, buildHealth, type Health } from '../src/health.ts'
import { type Checkup, DAY_S } from '../src/obd.ts'
import type { Prediction } from '../src/prediction.ts'
import { checkupAt, read, send, START } from './samples.ts'

/** Sends one checkup per day. */
function examine(days: Partial<Checkup>[]): TopologyTestDriver {
  const driver = new TopologyTestDriver(buildHealth(Serdes.json()))
  send(driver, 'checkups', ...days.map((fields, day) => checkupAt(START + day * DAY_S, fields)))
  return driver
}

test('gives advice once per problem, although the sensor is noisy', () => {
  const driver = examine([26, 24, 26, 23, 100, 24].map((oilLevel) => ({ oilLevel })))
  assert.deepEqual(read<Advice>(driver, 'advice'), [
    { kind: 'check oil', time: START + DAY_S },
    { kind: 'check oil', time: START + 5 * DAY_S },
  ])
})

test('predicts the oil change from steady wear, and records the outcome', () => {
  // The oil is due on day 20, at 9 percent.
  const driver = examine(Array.from({ length: 21 }, (_, day) => ({ oilLife: 49 - 2 * day })))
  const health = read<Health>(driver, 'health')
  assert.deepEqual([health[0]?.daysToOilChange, health[10]?.daysToOilChange], [null, 10])
  assert.deepEqual(health.at(-1)?.due, ['change oil'])
  assert.deepEqual(read<Prediction>(driver, 'predictions'), [
    { time: START + 6 * DAY_S, predicted: 14, actual: 14 },
    { time: START + 13 * DAY_S, predicted: 7, actual: 7 },
  ])
})
