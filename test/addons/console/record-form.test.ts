import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { draftsOf, EMPTY, formOf, hintOf } from '../../../src/addons/console/page/record-form.ts'

const text = fc.oneof(fc.string(), fc.constantFrom('', 'a\nb', 'a\r\nb', '\r', ' '))
const content = fc.oneof(
  fc.constant(null),
  fc.constant({ base64: '/wCA' }),
  text.map((each) => ({ text: each })),
)

test('a record that nobody touches is sent again as it was', () => {
  const headers = fc.array(fc.tuple(text, content), { maxLength: 3 })
  const record = fc.record({ key: content, value: content, headers })
  fc.assert(
    fc.property(record, (each) => {
      expect(draftsOf(formOf(each))).toEqual([{ ...each, partition: null, timestamp: null }])
    }),
    { seed: 1, numRuns: 300 },
  )
})

test('fields get only text that they give back unchanged', () => {
  const lines = { text: 'a\r\nb' }
  const { key, value, headers } = formOf({ key: lines, value: lines, headers: [['h', lines]] })
  expect([key.text, value.text, headers[0].value.text]).toEqual(['', 'a\nb', ''])
})

test('what is large stays out of the fields, which say that it is there', () => {
  const large = { text: 'x'.repeat(5_000_000) }
  const form = formOf({ key: large, value: large, headers: [['h', large]] })
  for (const entry of [form.key, form.value, form.headers[0].value]) {
    expect([entry.text, hintOf(entry)]).toEqual(['', 'Original content (4.8 MB), sent unchanged'])
  }
  expect(draftsOf({ ...form, isLines: true })[0].value).toBe(large)
})

test('a header with a value and no name is sent, an empty row is not', () => {
  const headers = ['', 'v'].map((text) => ({ name: '', value: { text } }))
  expect(draftsOf({ ...EMPTY, headers })[0].headers).toEqual([['', { text: 'v' }]])
})

test('a binary number stays out of its field, although it is valid UTF-8', () => {
  const offset = { text: '\0\0\0\0\0\0\x03q' }
  const form = formOf({ key: null, value: null, headers: [['offset', offset]] })
  expect(hintOf(form.headers[0].value)).toBe('Original content (8 B), sent unchanged')
  expect(draftsOf(form)[0].headers).toEqual([['offset', offset]])
})
