// Runs the simulations with lasting faults on fixed seeds. `npm run sim -- --lasting --seed N` shows
// one run, and test/e2e/safety-rules runs this file with more seeds.
import { expect, test } from 'vitest'
import { playLastingRun } from './lasting/lasting-run.ts'
import { lastingScenes } from './lasting/scenes.ts'
import { seedsOf } from '../support/seeds.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'

test.each(sampleAt([3], seedsOf(0, lastingScenes.length, 4)))(
  'seed %i: the cluster keeps working while the faults last',
  async (seed) => {
    const { failure, timeline } = await playLastingRun(seed)
    if (failure === undefined) return
    throw new Error(`${failure.message}\n${timeline.slice(-60).join('\n')}`, { cause: failure })
  },
)

fullTest('the same seed reproduces the same run with lasting faults', async () => {
  const { timeline } = await playLastingRun(4)
  expect((await playLastingRun(4)).timeline).toEqual(timeline)
})
