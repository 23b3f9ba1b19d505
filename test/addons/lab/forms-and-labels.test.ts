// Tests the group that the consumer form suggests, the hint for a typo, and the labels under a log.
import { expect, test } from 'vitest'
import { suggestedGroup } from '../../../src/addons/lab/instructions.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { nearMiss, suggestedValue } from '../../../src/addons/lab/near-miss.ts'
import { checkText } from '../../../src/addons/lab/check-text.ts'
import { placeLabels } from '../../../src/addons/lab/sign-layout.ts'
import { emptyView } from '../../../src/addons/lab/tables.ts'
import { lessonFiles } from './lesson-files.ts'

test.each([
  ['13-nothing.md', 'Cause 1: auto.offset.reset is latest', 'shop'],
  ['14-auto-commit.md', 'Enable auto commit', 'auto'],
  ['14-auto-commit.md', 'The commit gets ahead of processing', 'pool'],
  ['10-raft.md', 'Use the consumer protocol', 'modern'],
  ['14-auto-commit.md', 'Use auto commit safely', 'readers'],
])('in %s, the step "%s" offers the group %s', (file, title, group) => {
  const { steps } = readLesson(new Map(lessonFiles()).get(file))
  const { does } = steps.find((step) => step.title === title)
  expect(suggestedGroup(does, emptyView())).toBe(group)
})

test('the producer suggests the next value of the step that has not been written', () => {
  const does = [
    'kill node 1 when "tea" is replicated',
    'write "cake" with key anna unless "pie" is lost',
    'write "soup", "rice" at once',
  ]
  const view = { ...emptyView(), writes: new Map() }
  for (const value of ['cake', 'soup', 'rice']) {
    expect(suggestedValue(does, view)).toBe(value)
    view.writes.set(value, { value })
  }
  expect(suggestedValue(does, view)).toBeUndefined()
})

test.each([
  ['"tea" has the key anna', null, 'anna'],
  ['"tea" has no key', 'anna', null],
])('the producer suggests a value again until %s', (check, wrong, right) => {
  const view = { ...emptyView(), writes: new Map() }
  const { writes } = view
  writes.set(1, { value: 'tea', key: wrong })
  expect(suggestedValue(['write "tea"'], view, [check])).toBe('tea')
  expect(suggestedValue(['write "tea"'], view, ['"tea" is acknowledged'])).toBeUndefined()
  writes.set(2, { value: 'tea', key: right })
  expect(suggestedValue(['write "tea"'], view, [check])).toBeUndefined()
})

test('a JSON value keeps its quotes in a check and in the suggestion', () => {
  const json = '{"title":"Up","cast":{"lead": "Ed", "dog": "Dug"}}'
  expect.soft(checkText(`"${json}" has the key up`)).toBe(`“${json}” has the key up`)
  expect(suggestedValue([`write "${json}" with key up`], emptyView())).toBe(json)
})

test('values that only start and end with brackets stay separate, as in 0.6.0', () => {
  const values = ['[INFO] started', '{name} left', '[WARN] disk [sda]', 'hello {name}']
  const does = [`write ${values.map((one) => `"${one}"`).join(', ')}`]
  const view = { ...emptyView(), writes: new Map() }
  for (const value of values) {
    expect(suggestedValue(does, view)).toBe(value)
    view.writes.set(value, { value })
  }
})

test('labels that would overlap get different lanes, and the last one is flipped', () => {
  const labels = [
    { leftPx: 0, text: 'auto @25' },
    { leftPx: 48, text: 'c1' },
    { leftPx: 96, text: 'c2' },
    { leftPx: 288, text: 'c3' },
    { leftPx: 336, text: 'latecomers' },
  ]
  expect(placeLabels(labels, 384)).toEqual([
    { lane: 0, isFlipped: false },
    { lane: 1, isFlipped: false },
    { lane: 0, isFlipped: false },
    { lane: 0, isFlipped: false },
    { lane: 1, isFlipped: true },
  ])
})

test.each([
  [0, ['Coffee'], { written: 'Coffee', expected: 'coffee' }],
  [0, ['"cofee"', 'milk'], { written: '"cofee"', expected: 'coffee' }],
  [0, ['Coffee', 'coffee'], undefined],
  [0, ['milk'], undefined],
  [1, ['coffee', 'Tea.'], { written: 'Tea.', expected: 'tea' }],
  [1, ['coffee', 'pea'], undefined],
])('in step %i of the first lesson, the writes %j have the typo %j', (step, values, expected) => {
  const lesson = readLesson(new Map(lessonFiles()).get('01-log.md'))
  const writes = new Map(values.map((value, id) => [`${id}`, { value }]))
  expect(nearMiss(lesson, lesson.steps[step], { ...emptyView(), writes } as never)).toEqual(
    expected,
  )
})
