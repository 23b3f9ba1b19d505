// Compares the whole log engine with a model under random operations, faults, kills and power
// losses.
import { test } from 'vitest'
import { seedsOf } from '../../support/seeds.ts'
import { LogRun } from './log-run.ts'

/** The number of steps per seed. */
const STEPS = 1000

test.each(seedsOf(1, 12, 1))(`seed %i: ${STEPS} random operations agree with the model`, play)

/** Runs one seed. On failure, the error lists the last steps. */
function play(seed: number): void {
  const run = new LogRun(seed)
  const steps: string[] = []
  try {
    while (steps.length < STEPS) {
      steps.push('…')
      steps[steps.length - 1] = run.step()
    }
    run.end()
  } catch (error) {
    const last = steps.slice(-12).join(' ')
    throw new Error(`seed ${seed}, step ${steps.length} (${last}): ${String(error)}`, {
      cause: error,
    })
  }
}
