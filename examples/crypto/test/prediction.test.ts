// Tests the prediction model without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { buildPredictions, type Prediction } from '../src/prediction.ts'
import type { MeanPrice } from '../src/prices.ts'
import { TOPICS } from '../src/topics.ts'

const pair = 'BTC/USD'
/** A price that rises by 1 % in each of 100 rounds. */
const RISING = Array.from({ length: 100 }, (_, i) => {
  return { pair, time: 1 + i, price: 100 * 1.01 ** i, run: 1 }
})

function predictAfter(means: MeanPrice[]): Prediction {
  const driver = new TopologyTestDriver(buildPredictions())
  const input = driver.createInputTopic(TOPICS.means, Serdes.string, Serdes.json<MeanPrice>())
  for (const mean of means) input.pipeInput(pair, mean)
  const json = Serdes.json<Prediction>()
  return driver
    .createOutputTopic(TOPICS.predictions, Serdes.string, json)
    .readValuesToList()
    .at(-1)!
}

function assertClose(actual: number, expected: number): void {
  assert.ok(Math.abs(actual / expected - 1) < 1e-9, `expected ${expected}, but got ${actual}`)
}

test('uses the naive forecast until it has enough rounds', () => {
  const { price, predicted, error, naiveError } = predictAfter(RISING.slice(0, 10))
  assert.equal(predicted, price)
  assert.equal(error, naiveError)
})

test('learns a trend, and beats the naive forecast', () => {
  const { price, predicted, error, naiveError } = predictAfter(RISING)
  assertClose(predicted, price * 1.01)
  assertClose(naiveError, 0.01 / 1.01)
  assert.ok(error < naiveError / 2)
})

test('ignores prices that it has already seen', () => {
  assert.deepEqual(predictAfter([...RISING, ...RISING.slice(50)]), predictAfter(RISING))
})

test('neither scores nor learns the jump of the price between two runs', () => {
  const restart = { pair, time: 101, price: 50, run: 2 }
  const expected = { ...predictAfter(RISING), time: 101, price: 50, run: 2 }
  assert.deepEqual(predictAfter([...RISING, restart]), { ...expected, predicted: 50, change: 0 })

  const next = predictAfter([...RISING, restart, { ...restart, time: 102, price: 50.5 }])
  assertClose(next.predicted, 50.5 * 1.01)
})

test('neither scores nor learns an outlier', () => {
  const withOutlier = RISING.map((mean, i) => (i === 50 ? { ...mean, price: 1e6 } : mean))
  const { price, predicted, naiveError } = predictAfter(withOutlier)
  assertClose(predicted, price * 1.01)
  assertClose(naiveError, 0.01 / 1.01)
})
