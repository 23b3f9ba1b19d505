// Lesson files of 9f0bcf9e, as teachers have copied them. Do not change them: they must keep playing.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { playSteps } from '../../../src/addons/lab/script.ts'
import { translate } from '../../../src/addons/lab/translation.ts'

const textOf = (name: string) => readFileSync(new URL(`lessons/${name}`, import.meta.url), 'utf8')

test('the lesson on groups plays to its end, and its translation fits', async () => {
  const lesson = readLesson(textOf('03-groups.md'))
  expect(translate(lesson, textOf('03-groups.de.md')).missing).toEqual([])
  const lab = await Lab.start(lesson.setup)
  for (const step of lesson.steps) {
    await playSteps(lab, [step], () => undefined)
    expect(step.checks.filter((check) => holds(check, lab.view) !== true)).toEqual([])
  }
})
