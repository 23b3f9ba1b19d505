// Every lesson can be done as its text says, and no step is done before somebody does it.
import { expect, test } from 'vitest'
import { holds } from '../../src/lab/conditions.ts'
import { Lab } from '../../src/lab/lab.ts'
import { readLesson } from '../../src/lab/lesson.ts'
import { playSteps } from '../../src/lab/script.ts'
import { lessonFiles } from './lesson-files.ts'

test.each(lessonFiles())('%s is played to its end', async (_, text) => {
  const { setup, steps } = readLesson(text)
  const lab = await Lab.start(setup)
  for (const step of steps) {
    const isDone = step.checks.every((check) => holds(check, lab.view) === true)
    expect(isDone && step.checks.length > 0, `${step.title} before it begins`).toBe(false)
    await playSteps(lab, [step], () => undefined)
  }
})
