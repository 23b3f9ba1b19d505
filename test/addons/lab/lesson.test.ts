// Tests the text formats of lessons and of shared-run URLs.
import { describe, expect, test } from 'vitest'
import { readAction } from '../../../src/addons/lab/acts.ts'
import { decodeSharedRun, encodeSharedRun } from '../../../src/addons/lab/address.ts'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { readLesson, firstStepShowing } from '../../../src/addons/lab/lesson.ts'
import { indexOfLesson, readLibrary } from '../../../src/addons/lab/library.ts'
import { emptyView } from '../../../src/addons/lab/tables.ts'
import { HEADINGS, TERMS } from '../../../src/addons/ui/terms.ts'
import { readManual } from '../../support/manual.ts'
import { lessonFiles } from './lesson-files.ts'

const OWN = lessonFiles()

describe('lessons', () => {
  test.each(OWN)('%s parses, and the checks of each step can fail', (_, text) => {
    const { steps } = readLesson(text)
    for (const { checks } of steps.filter((step) => step.checks.length > 0)) {
      expect(checks.every((check) => holds(check, emptyView()) === true)).toBe(false)
    }
  })

  test.each(OWN)('%s marks only terms that are in the glossary', (_, text) => {
    const said = text.replaceAll(/^ {4}.*$/gm, '')
    const marked = [...said.matchAll(/\[([^\]]+)\]/g)].map((match) => match[1])
    for (const word of marked) expect(TERMS).toHaveProperty([word])
  })

  test('a lesson is found by its name or by its number in the lesson list', () => {
    const files = OWN.map(([file, text]) => ({ name: file.replace('.md', ''), text }))
    const library = readLibrary({ version: '1', files })
    const wanted = ['08-acks', '08', '8', '1', '10', '0', '99', '']
    expect(wanted.map((name) => indexOfLesson(library, name))).toEqual([7, 7, 7, 0, 9, -1, -1, -1])
  })

  test('every glossary term is shown at some point', () => {
    const lessons = OWN.map(([, text]) => readLesson(text))
    const words = Object.keys(TERMS).filter((term) => !HEADINGS.includes(term))
    const hidden = words.filter((term) => firstStepShowing(lessons, term) === undefined)
    expect(hidden).toEqual([])
    const shown = lessons.flatMap(({ steps }) => steps.flatMap(({ shows }) => shows))
    expect(shown.filter((term) => !Object.hasOwn(TERMS, term))).toEqual([])
  })

  test('an invalid lesson is rejected with the line number', () => {
    const head = '# A title\ntopic: orders\n\n## A step\n'
    expect(() => readLesson(`${head}check: the moon is full`)).toThrow(
      /^Line 5: .*the moon is full/,
    )
    expect(() => readLesson(`${head}do: wait`)).toThrow(/^Line 5: .*wait/)
    expect(() => readLesson('# A title\ntopic: orders, many')).toThrow(/^Line 2: .*many/)
    expect(() => readLesson('# A title')).toThrow('steps')
  })

  test('Windows line endings are accepted', () => {
    const text = '# A title\r\ntopic: orders, 2 partitions\r\n\r\n## A step\r\nTwo\r\nlines.\r\n'
    const { setup, steps } = readLesson(text)
    expect(setup.topics).toEqual([{ name: 'orders', partitions: 2, replicas: 3, settings: {} }])
    expect(steps[0]!.text).toEqual(['Two lines.'])
  })

  test('answer: lines are recognized only after an ask: line', () => {
    const [requesting, plain] = readLesson(
      '# A\n## B\nText\nask: Which?\nanswer: This.\nanswer: And that.\n## C\nanswer: no',
    ).steps
    expect(requesting).toMatchObject({
      text: ['Text'],
      question: 'Which?',
      answer: 'This. And that.',
    })
    expect(plain).toMatchObject({ text: ['answer: no'], question: '', answer: '' })
  })

  test('do: lines are parsed into actions', () => {
    const view = { partitions: new Map([['a-0', { topic: 'a', leader: 2 }]]) } as never
    expect(actOf('write "x y" with key k and acks=1', view)).toEqual({
      do: 'write',
      topic: 'a',
      key: 'k',
      value: 'x y',
      acks: '1',
      idempotent: false,
    })
    expect(actOf('kill the leader of a-0', view)).toEqual({ do: 'kill', node: 2 })
  })
})

test('the actions and checks that the manual lists can be parsed', () => {
  const manual = readManual('docs/reference/lesson-files.md')
  const [acts, checks] = ['## Actions', '## Checks'].map((head) => {
    const block = manual.slice(manual.indexOf(head)).split('```')[1]!
    const cells = block.trim().split(/\n+| {2,}/)
    return cells.filter((cell) => !cell.startsWith('also: '))
  })
  expect(acts!.length).toBeGreaterThan(20)
  for (const line of acts!) expect(() => actOf(line, emptyView())).not.toThrow()
  for (const line of checks!.flatMap((cell) => cell.split(', '))) {
    expect(holds(line, emptyView()), line).toBeTypeOf('boolean')
  }
})

describe('a shared-run URL', () => {
  const place = {
    version: '1.2.3',
    lesson: '08-acks',
    step: 2,
    time: 1234,
    acts: [{ event: 7, at: 80.5, act: { do: 'kill', node: 1 } as const }],
  }

  test('encodes a whole run', () => {
    expect(decodeSharedRun(encodeSharedRun(place))).toEqual(place)
  })

  test('decodes to undefined if it is corrupt', () => {
    const text = encodeSharedRun(place)
    expect(decodeSharedRun(text.slice(0, -9))).toBeUndefined()
    expect(decodeSharedRun('')).toBeUndefined()
    expect(decodeSharedRun(btoa('[1,2,3]'))).toBeUndefined()
  })

  test('can contain only valid actions', () => {
    expect(readAction({ do: 'kill', node: 1, more: 'x' })).toEqual({ do: 'kill', node: 1 })
    expect(readAction({ do: 'kill', node: 'all' })).toBeUndefined()
    expect(readAction({ do: 'constructor' })).toBeUndefined()
    expect(readAction(null)).toBeUndefined()
  })
})
