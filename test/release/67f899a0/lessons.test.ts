// The lessons and the phrase book of 67f899a0, as teachers have copied them. Do not change these
// files: they must keep working. lesson-lines.json records how that commit parsed each line.
import { readdirSync, readFileSync } from 'node:fs'
import { afterEach, expect, test } from 'vitest'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { setPhraseBook, translated, translatedCheck } from '../../../src/addons/lab/language.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { standardCheck } from '../../../src/addons/lab/old-spellings.ts'
import { readLanguage } from '../../../src/addons/lab/phrase-book.ts'
import { emptyView } from '../../../src/addons/lab/tables.ts'
import { translate } from '../../../src/addons/lab/translation.ts'
import { findTerm, TERMS } from '../../../src/addons/ui/terms.ts'
import { markedSentences } from '../../addons/lab/sentences.ts'

const textOf = (name: string) => readFileSync(new URL(name, import.meta.url), 'utf8')
const recorded = JSON.parse(textOf('lesson-lines.json'))
const names = readdirSync(new URL('lessons', import.meta.url)).filter(
  (name) => !/\.de\./.test(name),
)

afterEach(() => setPhraseBook(new Map()))

test.for(names)('%s parses, and its translation and the phrase book cover it', (name) => {
  const lesson = readLesson(textOf(`lessons/${name}`))
  const german = textOf(`lessons/${name.replace('.md', '.de.md')}`)
  expect(translate(lesson, german).missing).toEqual([])
  setPhraseBook(readLanguage(textOf('de.txt')).phrases)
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
  expect(recorded.terms.filter((name) => findTerm(name) === undefined)).toEqual([])
})

test('still shows every translation of the old phrase book', () => {
  const [texts, checks] = textOf('de.txt').split('# The check: lines of lessons')
  const { phrases } = readLanguage(textOf('de.txt'))
  const entriesOf = (part: string) => [...part.matchAll(/^(\S.*)\n {2}(.+)$/gm)]
  const shown = [...markedSentences(), ...Object.entries(TERMS).flat()]
  const translations = new Set(shown.map((english) => phrases.get(english)))
  const unused = entriesOf(texts!).filter(([, , german]) => !translations.has(german))
  expect(unused.map(([, english]) => english)).toEqual([])
  for (const [, english, german] of entriesOf(checks!)) {
    expect(phrases.get(standardCheck(english!))).toBe(german)
  }
})

test("translates the older spellings of checks with Samsa's own phrase book", () => {
  setPhraseBook(readLanguage(readFileSync('src/addons/lab/languages/de.txt', 'utf8')).phrases)
  const steps = names.flatMap((name) => readLesson(textOf(`lessons/${name}`)).steps)
  const checks = steps.flatMap((step) => step.checks)
  expect(checks.filter((check) => translatedCheck(check) === check)).toEqual([])
})
