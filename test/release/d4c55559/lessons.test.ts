// The lesson of d4c55559 that seeks, as teachers have copied it. Do not change these files.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { playSteps } from '../../../src/addons/lab/script.ts'
import { translate } from '../../../src/addons/lab/translation.ts'

const textOf = (name: string) => readFileSync(new URL(`lessons/${name}`, import.meta.url), 'utf8')

test('the lesson on replay plays to its end, and its translation fits', async () => {
  const lesson = readLesson(textOf('22-replay.md'))
  expect(translate(lesson, textOf('22-replay.de.md')).missing).toEqual([])
  const lab = await Lab.start(lesson.setup)
  for (const step of lesson.steps) {
    await playSteps(lab, [step], () => undefined)
    expect(step.checks.filter((check) => holds(check, lab.view) !== true)).toEqual([])
  }
})
