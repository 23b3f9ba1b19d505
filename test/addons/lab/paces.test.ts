// Plays the lessons at seeded paces, from no pause between actions to 30 seconds. A pace may spoil
// a step, but a step that passes must agree with its text. `FULL_TESTS=1 SEEDS=0-49` plays 50 paces
// of each lesson.
import { expect, test } from 'vitest'
import { randomOf } from '../../../base/random.ts'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { readLesson, type Step } from '../../../src/addons/lab/lesson.ts'
import { playSteps } from '../../../src/addons/lab/script.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { seedsOf } from '../../support/seeds.ts'
import { type Claim, CLAIMS, seenBy, valuesOf } from './claims.ts'
import { lessonFiles } from './lesson-files.ts'
import { oneOf } from './slips.ts'

/** The seed selects the longest pause of a run, and each pause is one of those up to it. */
const PAUSES_MS = [0, 100, 1000, 4000, 30_000]
const PATIENCE_MS = 45_000

/** Replaces the claims that name records which depend on the pace, by the title of the step. */
const AT_ANY_PACE: Record<string, Claim> = {
  'At most once: skipped records': (view) => {
    const seen = seenBy(view, 'hasty').flat()
    expect(new Set(seen).size).toBe(seen.length)
    expect(seen.length).toBeLessThan(valuesOf(view, 'orders-0').length)
  },
  'A crash causes duplicates': (view) => {
    const [first, second] = seenBy(view, 'auto')
    expect(first).toContain(second![0])
  },
}

const cases = sampleAt([6], lessonFiles()).flatMap(([name, text]) =>
  seedsOf(0, 1).map((seed) => ({ name, text, seed })),
)

test.each(cases)('$name agrees with its text at pace $seed', { timeout: 300_000 }, async (one) => {
  const { setup, steps } = readLesson(one.text)
  const random = randomOf(one.seed, 'pace')
  const pauses = PAUSES_MS.slice(0, 1 + (one.seed % PAUSES_MS.length))
  let lab = await Lab.start(setup)
  for (const [i, step] of steps.entries()) {
    if (await attempt(lab, step, () => oneOf(random, pauses), one.seed % 2 === 0)) {
      const claim = AT_ANY_PACE[step.title] ?? CLAIMS[one.name]![step.title]
      // A claim with a second parameter is about the narration of the scripted run.
      if (claim?.length === 1) expect.soft(() => claim(lab.view, []), step.title).not.toThrow()
    } else {
      // The page offers to restart a step that does not pass.
      lab = await Lab.start(setup)
      await playSteps(lab, steps.slice(0, i + 1), () => undefined)
    }
  }
})

/**
 * Performs a step up to the event at which it passes, and returns whether it does. A hasty learner
 * does not wait for the `when` condition of a write.
 */
async function attempt(lab: Lab, step: Step, pauseMs: () => number, isHasty: boolean) {
  const isDone = () => step.checks.every((check) => holds(check, lab.view) === true)
  const pass = async (ms: number, isReady = () => false) => {
    const end = lab.now + ms
    while (!isDone() && !isReady()) {
      if (lab.nextAt > end) return lab.passTo(end)
      await lab.step()
    }
  }
  for (const full of step.does) {
    const line = isHasty ? full.replace(/^(write .*) when .*/, '$1') : full
    // A response can be dropped only while it is in flight.
    if (!line.startsWith('drop')) await pass(pauseMs())
    await pass(PATIENCE_MS, () => actOf(line, lab.view) !== undefined)
    const act = actOf(line, lab.view)
    if (isDone() || act === undefined) break
    await lab.act(act)
  }
  await pass(PATIENCE_MS)
  return isDone()
}
