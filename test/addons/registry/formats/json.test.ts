// Compares the lossless JSON parser and serializer with JavaScript's.
import { expect, test } from 'vitest'
import { jsonText, parseJson } from '../../../../src/addons/registry/formats/json.ts'

test('prints each kind of character as JSON.stringify does, in short and long texts', () => {
  for (const char of ['a', '"', '\\', '\n', '\0', '\u007F', 'ü', '€', '😀', '\uD800', '\uDFFF']) {
    for (const length of [0, 1, 63, 64, 65, 1020, 70_000, 2]) {
      const text = `${'x'.repeat(length)}${char}`
      const value = [{ [text]: [char.repeat(length), -1.5, null] }, {}, [], true]
      expect(jsonText(parseJson(JSON.stringify(value, null, '\t')))).toBe(JSON.stringify(value))
    }
  }
})

test('can print another value while it prints a number', () => {
  const text = jsonText(parseJson('{"a":[1,2]}'), { number: (number) => jsonText([number]) })
  expect(text).toBe('{"a":[[1],[2]]}')
})
