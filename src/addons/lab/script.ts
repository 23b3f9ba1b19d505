// Plays the steps of a lesson by themselves: does what their `do:` lines say, and lets time pass
// until their checks are true. So a page can open any moment of a lesson, and a test can play all.
import { holds } from './conditions.ts'
import type { LabEvent } from './events.ts'
import type { Lab } from './lab.ts'
import { actOf } from './instructions.ts'
import type { Step } from './lesson.ts'

/** Virtual time between two acts. */
const BETWEEN_MS = 400
/** A step whose checks are not true by then cannot be done as it is written. */
const MOST_MS = 90_000

export class StepNeverDone extends Error {
  override readonly name = 'StepNeverDone'
}

export async function playSteps(
  lab: Lab,
  steps: readonly Pick<Step, 'title' | 'does' | 'checks'>[],
  played: (event: LabEvent) => void,
): Promise<void> {
  for (const { title, does, checks } of steps) {
    const isDone = (): boolean => checks.every((check) => holds(check, lab.view) === true)
    const waitFor = async (isTrue: () => boolean, what: () => string): Promise<void> => {
      const end = lab.now + MOST_MS
      while (!isTrue()) {
        if (lab.nextAt > end)
          throw new StepNeverDone(`Step “${title}” timed out waiting for: ${what()}`)
        played(await lab.step())
      }
    }
    for (const line of does) {
      // Where it waits for something, it comes at that very moment.
      if (actOf(line, lab.view) !== undefined) await playTo(lab, lab.now + BETWEEN_MS, played)
      await waitFor(
        () => actOf(line, lab.view) !== undefined,
        () => line,
      )
      played(await lab.act(actOf(line, lab.view)!))
    }
    await waitFor(isDone, () => checks.filter((one) => holds(one, lab.view) !== true).join(', '))
  }
}

async function playTo(lab: Lab, time: number, played: (event: LabEvent) => void): Promise<void> {
  while (lab.nextAt <= time) played(await lab.step())
  lab.passTo(time)
}
