// Compares partial parsing with the full parser.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseExact } from '../../../base/exact-json.ts'
import { recordMatcher } from '../../../src/addons/record-search/matcher.ts'
import { pickMembers } from '../../../src/addons/record-search/member-picker.ts'
import { sampleSize } from '../../support/sample.ts'

const NAMES = ['a', 'ab']
const SAMPLE = String.raw`{"a":1, "x":[-0.5e+3,true,false,null,{"a":"\u00e9\n"},[],{}],"ab":9007199254740993,"a":"é"}`

function parsed(text: string) {
  const members = Object.entries(parseExact(text) as object)
  return Object.fromEntries(members.filter(([name]) => NAMES.includes(name)))
}

test('picks the members of generated objects', async () => {
  const names = fc.constantFrom('a', 'ab', 'abc', 'b', '')
  const objects = fc.dictionary(names, fc.jsonValue({ maxDepth: 4, stringUnit: 'binary' }), {
    minKeys: 1,
  })
  for (const [i, object] of (
    await fc.sample(objects, { seed: 1, numRuns: sampleSize(300) })
  ).entries()) {
    const text = JSON.stringify(object, null, i % 2)
    assert.deepEqual(pickMembers(Buffer.from(text), NAMES), parsed(text), text)
  }
})

test('accepts no edit of an object that the full parser rejects or reads differently', () => {
  let accepted = 0
  for (let at = 0; at <= SAMPLE.length; at++) {
    for (const inserted of ['', ...'{}[]",:\\ \n\f01.-+eEugé'.split('')]) {
      for (const removed of [0, 1, Infinity]) {
        const text = SAMPLE.slice(0, at) + inserted + SAMPLE.slice(at + removed)
        const picked = pickMembers(Buffer.from(text), NAMES)
        if (picked === undefined) continue
        accepted++
        assert.deepEqual(picked, parsed(text), text)
      }
    }
  }
  expect(accepted).toBeGreaterThan(500)
})

test.each([
  ['value.a == 1', String.raw`{"\u0061":1}`],
  ['value.a == 1', `{"a":1,"x":${'['.repeat(100)}${']'.repeat(100)}}`],
  ['value[value.a] == 2', '{"a":"b","b":2}'],
  ['value.a == 1 && [value].some(all => all.b == 2)', '{"a":1,"b":2}'],
  ['value.a.some(value => value.b == 2)', '{"a":[{"b":2}]}'],
  ["value['é'] == 1 && value.__proto__ == 2", '{"é":1,"__proto__":2}'],
  ['value.a == undefined && value.length == 7', '{"a":1,'],
])('finds a match for %s', (expression, text) => {
  expect(recordMatcher({ expression }).matches({ value: Buffer.from(text) } as never)).toBe(true)
})
