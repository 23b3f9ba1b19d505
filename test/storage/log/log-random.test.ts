// Compares the whole log engine with a model under random operations, faults, kills and power
// losses.
import { test } from 'vitest'
import { seedsOf } from '../../support/seeds.ts'
import { STEPS, play } from './log-run.ts'

test.each(seedsOf(1, 12))(`seed %i: ${STEPS} random operations agree with the model`, play)
