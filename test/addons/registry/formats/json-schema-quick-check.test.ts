// The validator has a shortcut for plain values, which must never accept an invalid one.
import { describe, expect, test } from 'vitest'
import { parseSchema } from '../../../../src/addons/registry/formats/format.ts'
import type { JsonSchema } from '../../../../src/addons/registry/formats/json-schema/document.ts'
import { quickCheck } from '../../../../src/addons/registry/formats/json-schema/quick-check.ts'
import { jsonValidator } from '../../../../src/addons/registry/formats/json-schema/validation.ts'

function documentOf(schema: object | string): JsonSchema {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema)
  return parseSchema({ type: 'JSON', text }).model as JsonSchema
}

const validatorOf = (schema: object | string) => jsonValidator(documentOf(schema))

const MODERN = 'https://json-schema.org/draft/2020-12/schema'
const STRING = { type: 'string' }

test('accepts a typical record without the rules of the full validator', () => {
  const document = documentOf({
    properties: {
      id: { type: 'string', minLength: 1 },
      status: { enum: ['OPEN', 'PAID'] },
      note: { type: ['string', 'null'] },
      items: { type: 'array', items: { $ref: '#/definitions/item' } },
    },
    required: ['id'],
    additionalProperties: false,
    definitions: { item: { properties: { quantity: { type: 'integer', minimum: 1 } } } },
  })
  const accepts = quickCheck(document, () => ({ check: () => 'rejected' }))
  expect(accepts({ status: 'PAID', id: 'a', note: null, items: [{ quantity: 1 }] })).toBe(true)
})

describe.each<[schema: object | string, valid: unknown, invalid: unknown]>([
  [{ type: 'integer' }, 1, 1.5],
  [{ type: 'number' }, Number.MAX_VALUE, Infinity],
  [{ type: 'boolean' }, true, null],
  [{ type: 'null' }, null, false],
  [{ minimum: 1 }, 1, 1 - 2 ** -53],
  [{ exclusiveMinimum: 0 }, Number.MIN_VALUE, 0],
  [{ maximum: -1, exclusiveMaximum: true }, -1 - 2 ** -52, -1],
  ['{"minimum":0.10000000000000000001}', 0.2, 0.1],
  ['{"minimum":1e400}', 'a', Number.MAX_VALUE],
  [{ multipleOf: 2 }, 4, 3],
  [{ minLength: 2 }, 'ab', '😀'],
  [{ maxLength: 1 }, '😀', 'ab'],
  [{ pattern: '^a' }, 'a', 'b'],
  [{ enum: ['a', 'bc'], maxLength: 1 }, 'a', 'bc'],
  [{ enum: ['a', 1], type: 'number' }, 1, 'a'],
  [{ const: 1 }, 1, 2],
  [{ allOf: [STRING] }, 'a', 1],
  [{ anyOf: [STRING] }, 'a', 1],
  [{ oneOf: [STRING] }, 'a', 1],
  [{ not: STRING }, 1, 'a'],
  [{ if: STRING, else: false }, 'a', 1],
  [{ items: STRING }, ['a'], ['a', undefined]],
  [{ items: [STRING] }, ['a', 1], [1]],
  [{ prefixItems: [STRING] }, ['a'], [1]],
  [{ unevaluatedItems: false }, [], [1]],
  [{ contains: STRING }, ['a'], [1]],
  [{ uniqueItems: true }, [1, 2], [1, 1]],
  [{ minItems: 1 }, [1], []],
  [{ maxItems: 1 }, [1], [1, 2]],
  [{ required: ['a', 'a'] }, { a: 1 }, { a: undefined }],
  [{ required: ['a'] }, new Map([['a', 1]]), Object.create({ a: 1 })],
  [{ required: ['a'], additionalProperties: STRING }, { a: 'a' }, { a: 1 }],
  [{ properties: { a: STRING, b: true } }, { b: 1, a: 'a' }, { b: 'a', a: 1 }],
  [{ additionalProperties: false }, { a: undefined }, new Map([['a', 1]])],
  [{ type: 'object' }, {}, { toJSON: () => 1 }],
  [{ patternProperties: { '^a': STRING } }, { b: 1 }, { a: 1 }],
  [{ unevaluatedProperties: false }, {}, { a: 1 }],
  [{ propertyNames: { maxLength: 1 } }, { a: 1 }, { ab: 1 }],
  [{ minProperties: 1 }, { a: 1 }, {}],
  [{ maxProperties: 0 }, {}, { a: 1 }],
  [{ dependencies: { a: ['b'] } }, { b: 1 }, { a: 1 }],
  [{ dependentRequired: { a: ['b'] } }, { b: 1 }, { a: 1 }],
  [{ dependentSchemas: { a: false } }, { b: 1 }, { a: 1 }],
])('%j', (schema, valid, invalid) => {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema)

  test('applies to the root and to an item', () => {
    const [root, list] = [validatorOf(text), validatorOf(`{"items":${text}}`)]
    expect(() => root(valid)).not.toThrow()
    expect(() => root(invalid)).toThrow(/^\$/)
    expect(() => list([valid, invalid])).toThrow(/^\$\[1\]/)
  })
})

test('applies the keywords next to a reference in a newer draft', () => {
  const items = { $ref: '#/$defs/text', maxLength: 1 }
  const validate = validatorOf({ $schema: MODERN, items, $defs: { text: STRING } })
  expect(() => validate(['a', 'ab'])).toThrow('$[1] must have at most 1 characters')
  expect(() => validate(['a', 1])).toThrow('$[1] must be string')
})

test('applies the limit on values to a value that shares its parts', () => {
  let value: unknown = 1
  for (let i = 0; i < 30; i++) value = i % 2 === 0 ? [value, value] : { a: value, b: value }
  const validate = validatorOf({ items: { $ref: '#' }, additionalProperties: { $ref: '#' } })
  expect(() => validate(value)).toThrow('The record has more than 2000000 values.')
})

test('counts the levels above a subschema that needs the full validator', () => {
  const nested = (levels: number): unknown[] => (levels === 0 ? [] : [nested(levels - 1)])
  const validate = validatorOf({
    items: { items: { $ref: '#/definitions/list' } },
    definitions: { list: { items: { $ref: '#/definitions/list' }, not: false } },
  })
  expect(() => validate(nested(199))).not.toThrow()
  expect(() => validate(nested(200))).toThrow('more than 200 levels of nesting')
})
