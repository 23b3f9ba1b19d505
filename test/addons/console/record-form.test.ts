import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  draftsOf,
  applyEdit,
  EMPTY,
  formOf,
  hintOf,
} from '../../../src/addons/console/page/produce/record-form.ts'

const text = fc.oneof(fc.string(), fc.constantFrom('', 'a\nb', 'a\r\nb', '\r', ' '))
const content = fc.oneof(
  fc.constant(null),
  fc.constant({ base64: '/wCA' }),
  text.map((each) => ({ text: each })),
)

test('resends an unedited record unchanged', async () => {
  const headers = fc.array(fc.tuple(text, content), { maxLength: 3 })
  const record = fc.record({ key: content, value: content, headers })
  await fc.assert(
    fc.property(record, (each) => {
      expect(draftsOf(formOf(each))).toEqual([{ ...each, partition: null, timestamp: null }])
    }),
    { seed: 1, numRuns: 300 },
  )
})

test('resends to the same partition, until the key or the partition is changed', () => {
  const form = formOf({ key: { text: 'k' }, value: { text: 'v' }, headers: [], partition: 4 })
  const after = (...edits) =>
    draftsOf(edits.reduce((last, edit) => applyEdit(last, edit), form))[0].partition
  expect(after()).toBe(4)
  expect(after({ value: { text: 'other' } }, { isTombstone: true })).toBe(4)
  expect(after({ key: { text: 'other' } })).toBe(null)
  expect(after({ partition: '2' }, { key: { text: 'other' } })).toBe(2)
})

test('fills form fields only with text that they preserve', () => {
  const lines = { text: 'a\r\nb' }
  const { key, value, headers } = formOf({ key: lines, value: lines, headers: [['h', lines]] })
  expect([key.text, value.text, headers[0].value.text]).toEqual(['', 'a\nb', ''])
})

test('keeps large content out of the form fields and shows a hint instead', () => {
  const large = { text: 'x'.repeat(5_000_000) }
  const form = formOf({ key: large, value: large, headers: [['h', large]] })
  for (const entry of [form.key, form.value, form.headers[0].value]) {
    expect([entry.text, hintOf(entry)]).toEqual(['', 'Original content (4.8 MB), sent unchanged'])
  }
  expect(draftsOf({ ...form, isLines: true })[0].value).toBe(large)
})

test('sends a header with a value and no name, but skips an empty row', () => {
  const headers = ['', 'v'].map((text) => ({ name: '', value: { text } }))
  expect(draftsOf({ ...EMPTY, headers })[0].headers).toEqual([['', { text: 'v' }]])
})

test('keeps a binary number out of its form field, although it is valid UTF-8', () => {
  const offset = { text: '\0\0\0\0\0\0\x03q' }
  const form = formOf({ key: null, value: null, headers: [['offset', offset]] })
  expect(hintOf(form.headers[0].value)).toBe('Original content (8 B), sent unchanged')
  expect(draftsOf(form)[0].headers).toEqual([['offset', offset]])
})

test.each([
  ['b\na', '', ['2', '1']],
  ['b', '', ['2']],
  ['a\nedited', '', ['1', '2']],
  ['new\na\nb', '', [null, '1', '2']],
  ['a\nb', 'typed', ['typed', 'typed']],
])('samples keep their keys when the lines become %j with the key %j', (text, key, keys) => {
  const lineKeys = [{ text: '1' }, { text: '2' }]
  const form = { ...EMPTY, isLines: true, value: { text: 'a\nb' }, lineKeys }
  const drafts = draftsOf(applyEdit(form, { value: { text }, key: { text: key } }))
  expect(drafts.map((draft) => draft.key)).toEqual(keys.map((one) => one && { text: one }))
})
