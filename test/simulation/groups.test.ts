// Runs the short group simulations with fixed seeds. `npm run sim -- --groups --seed N` shows one
// run, and test/e2e/safety-rules runs this file with more seeds.
import { expect, test } from 'vitest'
import { scenes } from './scenes/scenes.ts'
import { playShortRun } from './short-run.ts'
import { seedsOf } from '../support/seeds.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'

test.each(sampleAt([0, 4, 5], seedsOf(1, 4 * scenes.length, scenes.length)))(
  'seed %i: clients recover automatically',
  async (seed) => {
    const { failure, timeline } = await playShortRun(seed)
    if (failure === undefined) return
    throw new Error(`${failure.message}\n${timeline.slice(-40).join('\n')}`, { cause: failure })
  },
)

fullTest('the same seed reproduces the same short run', async () => {
  const { timeline } = await playShortRun(1)
  expect((await playShortRun(1)).timeline).toEqual(timeline)
})
test('accepts a reused sequence number that is appended after the producer was forgotten', async () => {
  const scene = scenes.find(({ name }) => name === 'sequences')
  expect((await playShortRun(7_310_453, scene)).failure).toBeUndefined()
})

fullTest(
  'a leader that returns accepts the batch after one that it had failed to verify',
  async () => {
    const scene = scenes.find(({ name }) => name === 'transactions')
    expect((await playShortRun(44, scene)).failure).toBeUndefined()
  },
)
