// Checks random chains of operators, with null keys and values, against their definitions.
import { expect, test } from 'vitest'
import { seedsOf } from '../../../support/seeds.ts'
import { isModelled, violationOf } from './model.ts'
import { describePlan, planOf } from './plan.ts'
import { runInSamsa } from './run.ts'

test.each(seedsOf(1, 100))(
  'with seed %i, each step equals the model, and undefined acts as null',
  (seed) => {
    const plan = planOf(seed)
    const run = runInSamsa(plan, null)
    const violations = plan.steps
      .filter(isModelled)
      .flatMap((step) => violationOf(plan, step, run) ?? [])
    expect(violations, describePlan(plan).join('; ')).toEqual([])
    expect(runInSamsa(plan, undefined)).toEqual(run)
  },
)
