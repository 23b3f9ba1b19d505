import { assert, constantFrom, dictionary, jsonValue, property, string } from 'fast-check'
import { expect, test } from 'vitest'
import { fieldText } from '../../../src/addons/mqtt/json-text.ts'
import { sampleSize } from '../../support/sample.ts'

test.each([
  ['{"id":9007199254740993001}', 'id', '9007199254740993001'],
  ['{"id":9007199254740993002}', 'id', '9007199254740993002'],
  [' { "t" : 21.0 } ', 't', '21.0'],
  ['{"t":-1.50E+3,"u":0}', 't', '-1.50E+3'],
  ['{"a":{"b":[1, 2.0, "x y\\"", null]}}', 'a.b', '[1,2.0,"x y\\"",null]'],
  ['{"a":{"b":[1, {"c":7.10}]}}', 'a.b.1.c', '7.10'],
  ['{"a":1,"a":2}', 'a', '2'],
  ['{"\\u0061":"\\u00e4"}', 'a', 'ä'],
  ['{"a":{"x":"\\u00e4"}}', 'a', '{"x":"ä"}'],
  ['{"a":{}}', 'a', '{}'],
  ['{"a":"}"}', 'a', '}'],
  ['{"a":{"b":1}}', 'a.c', { depth: 1 }],
  ['{"a":1}', 'a.b', { depth: 1 }],
  ['[]', 'a', { depth: 0 }],
  ['true', 'a', { depth: 0 }],
])('%s: the field %s is %j', (json, field, text) => {
  expect(fieldText(json, field.split('.'))).toEqual(text)
})

test('extracts the same fields as JSON.parse for values that JavaScript can represent', async () => {
  const value = jsonValue({ maxDepth: 3 })
  const spaces = constantFrom(0, 1, '\t')
  await assert(
    property(dictionary(string(), value), spaces, (all, space) => {
      const json = JSON.stringify(all, null, space)
      for (const [name, expected] of Object.entries(JSON.parse(json) as object)) {
        const text = fieldText(json, [name]) as string
        expect(typeof expected === 'string' ? text : JSON.parse(text)).toEqual(expected)
      }
    }),
    { seed: 1, numRuns: sampleSize(300) },
  )
})
