// The lessons and the phrase book of 67f899a0, as teachers have copied them. Do not change these
// files: they must keep working. lesson-lines.json records how that commit parsed each line.
import { readdirSync, readFileSync } from 'node:fs'
import { afterEach, expect, test } from 'vitest'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { speak, translated } from '../../../src/addons/lab/language.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { readLanguage } from '../../../src/addons/lab/phrase-book.ts'
import { emptyView } from '../../../src/addons/lab/tables.ts'
import { translate } from '../../../src/addons/lab/translation.ts'
import { TERMS } from '../../../src/addons/ui/terms.ts'

const textOf = (name: string) => readFileSync(new URL(name, import.meta.url), 'utf8')
const recorded = JSON.parse(textOf('lesson-lines.json'))
const names = readdirSync(new URL('lessons', import.meta.url)).filter(
  (name) => !/\.de\./.test(name),
)

afterEach(() => speak(new Map()))

test.for(names)('%s parses, and its translation and the phrase book cover it', (name) => {
  const lesson = readLesson(textOf(`lessons/${name}`))
  const german = textOf(`lessons/${name.replace('.md', '.de.md')}`)
  expect(translate(lesson, german).missing).toEqual([])
  speak(readLanguage(textOf('de.txt')).phrases)
  const checks = lesson.steps.flatMap((step) => step.checks)
  expect(checks.filter((check) => translated(check) === check)).toEqual([])
})

test('parses every do: line to the same action as before', () => {
  const acts = Object.keys(recorded.acts).map((line) => [line, actOf(line, emptyView()) ?? null])
  expect(Object.fromEntries(acts)).toEqual(recorded.acts)
})

test('evaluates every check: line as before', () => {
  const checks = Object.keys(recorded.checks).map((line) => [line, holds(line, emptyView())])
  expect(Object.fromEntries(checks)).toEqual(recorded.checks)
})

test('knows every glossary term', () => {
  expect(Object.keys(TERMS)).toEqual(expect.arrayContaining(recorded.terms))
})
