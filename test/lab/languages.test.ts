// The lab in other languages. Missing translations are listed and fail nothing, so that the
// English can change by itself.
import { readdirSync, readFileSync } from 'node:fs'
import { afterEach, describe, expect, test } from 'vitest'
import { speak, t, translated } from '../../src/lab/language.ts'
import { readLanguage } from '../../src/lab/phrase-book.ts'
import { TERMS } from '../../src/page/terms.ts'
import { markedSentences, sentencesIn } from './sentences.ts'

const FOLDER = 'src/lab/languages'
const BOOK = `language: Deutsch
# A comment
{1} reads {2}
  {2} wird von {1} gelesen
{1} reads nothing at all
  {1} liest gar nichts
it is too large
  er ist zu groß
`

afterEach(() => speak(new Map()))

describe('a sentence', () => {
  test('is English until a language is chosen, and where the language lacks it', () => {
    expect(t`${'ann'} reads ${0}`).toBe('ann reads 0')
    speak(readLanguage(BOOK).phrases)
    expect(t`${'ann'} writes`).toBe('ann writes')
    expect(translated('ann writes')).toBe('ann writes')
  })

  test('takes its values in the order of the language, and as they are', () => {
    speak(readLanguage(BOOK).phrases)
    expect(t`${'{2} $&'} reads ${'it is too large'}`).toBe(
      'it is too large wird von {2} $& gelesen',
    )
  })

  test('that was finished in English is translated later', () => {
    speak(readLanguage(BOOK).phrases)
    expect(translated('ann reads a-0')).toBe('a-0 wird von ann gelesen')
    expect(translated('ann reads nothing at all')).toBe('ann liest gar nichts')
    expect(translated('it is too large (TOO_LARGE)')).toBe('er ist zu groß (TOO_LARGE)')
  })

  test('is found in the source, also inside another', () => {
    const source = "say(t`A ${is ? t`b ${f({ x })}` : `c`} d`, phrase('e'), `cut`)\n// t`no`"
    expect(sentencesIn(source)).toEqual(['A {1} d', 'b {1}', 'e'])
  })
})

test('the file of a language names the line that is wrong', () => {
  expect(() => readLanguage('Write\n  Schreiben')).toThrow(/^Line 1: /)
  expect(() => readLanguage('language: x\n  Schreiben')).toThrow(/^Line 2: .*English/)
  expect(() => readLanguage('language: x\nNode {1}\n  Node {2}')).toThrow(/^Line 3: .*\{2\}/)
})

test.for(readdirSync(FOLDER))('%s can be read; what it lacks is listed', (file) => {
  const { phrases } = readLanguage(readFileSync(`${FOLDER}/${file}`, 'utf8'))
  const wanted = new Set([...markedSentences(), ...Object.entries(TERMS).flat()])
  const missing = [...wanted].filter((english) => !phrases.has(english))
  if (missing.length > 0) process.stdout.write(`Not in ${file}:\n${missing.join('\n')}\n`)
  expect(phrases.size).toBeGreaterThan(0)
})
