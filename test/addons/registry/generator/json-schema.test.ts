// Checks generated JSON with Ajv and ajv-formats.
import assert from 'node:assert/strict'
import { Ajv } from 'ajv'
import { Ajv2020 } from 'ajv/dist/2020.js'
import formats from 'ajv-formats'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Draw } from '../../../../src/addons/registry/generator/draw.ts'
import { STRING_FORMATS } from '../../../../src/addons/registry/generator/json-schema/string-formats.ts'
import { NOW, records, values } from './harness.ts'
import { sampleSize } from '../../../support/sample.ts'
import { fullTest, sampledTest } from '../../../support/full-test.ts'

const MODERN = 'https://json-schema.org/draft/2020-12/schema'
const [old, modern] = [Ajv, Ajv2020].map((Kind) =>
  formats.default(new Kind({ strict: false, logger: false })),
)
const object = (properties, more = {}) => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  ...more,
})
const text = (more = {}) => ({ type: 'string', ...more })
const SELF = { $ref: '#' }

function check(schema, generated = values('JSON', schema, { count: 15 })) {
  const validate = (schema.$schema === MODERN ? modern : old).compile(schema)
  for (const value of generated)
    if (!validate(value)) assert.fail(JSON.stringify({ schema, value, errors: validate.errors }))
}

sampledTest(3).each<object>([
  object(
    Object.fromEntries([...STRING_FORMATS.keys()].map((format) => [format, text({ format })])),
  ),
  text({ pattern: '^[a-f0-9]+$', minLength: 64, maxLength: 64 }),
  text({ pattern: '^(?=.*[A-Z])(?=.*\\d)(?=.*[!@#$%])(?!.*admin).{8,}$' }),
  text({ pattern: '^(0|[1-9]\\d*)\\.(0|[1-9]\\d*)(-[\\w.]+)?$', maxLength: 5 }),
  text({ pattern: '^(\\p{Script=Greek}{2})-\\1$' }),
  text({ format: 'uri', pattern: '\\.png$' }),
  text({ format: 'uri', pattern: '^s3://' }),
  text({ format: 'email', maxLength: 16 }),
  text({ format: 'date-time', pattern: '^[\\d-]+T\\d\\d:\\d\\d:\\d\\dZ$' }),
  text({ format: 'date-time', examples: ['yesterday', '2020-01-01 10:00:00'] }),
  text({ format: 'uri', default: 'no scheme' }),
  text({ allOf: [{ pattern: '^ab' }, { pattern: 'yz$' }] }),
  { type: 'number', multipleOf: 0.01, exclusiveMinimum: 0, maximum: 1, default: 0.07 },
  { type: 'number', exclusiveMinimum: 1e-7, exclusiveMaximum: 2e-7 },
  { type: 'integer', maximum: -1e12, allOf: [{ multipleOf: 6 }, { multipleOf: 35 }] },
  { type: 'integer', exclusiveMinimum: 1e18 },
  { type: 'array', uniqueItems: true, minItems: 4, items: { enum: [1, 2, 3, 4] } },
  { type: 'array', uniqueItems: true, minItems: 60, items: object({ a: text({ default: 'x' }) }) },
  { type: 'array', uniqueItems: true, minItems: 3, items: text({ format: 'date' }) },
  { items: [text(), { type: 'integer' }], additionalItems: false, contains: { const: 7 } },
  {
    patternProperties: { '^x-\\d+$': { type: 'null' } },
    additionalProperties: false,
    minProperties: 3,
  },
  { propertyNames: { enum: ['a', 'b'] }, minProperties: 2 },
  {
    properties: { a: text(), b: text(), c: false },
    oneOf: [{ required: ['a'] }, { required: ['b'] }],
  },
  object({ a: text() }, { dependencies: { a: ['b'], b: object({ c: { const: 1 } }) } }),
  object({ a: text() }, { if: object({ a: { const: 'rare' } }), else: false }),
  object(
    { kind: { enum: Array.from({ length: 30 }, (_, i) => i) } },
    {
      allOf: Array.from({ length: 30 }, (_, i) => ({
        if: object({ kind: { const: i } }),
        then: object({ data: { const: -i - 1 } }),
      })),
    },
  ),
  {
    oneOf: [
      ...['and', 'or', 'xor', 'add'].map((op) => object({ op: { const: op }, a: SELF, b: SELF })),
      text(),
    ],
  },
  object({ next: { anyOf: [SELF, { type: 'null' }] }, children: { type: 'array', items: SELF } }),
  object({ a: { $ref: '#/definitions/a', maxLength: 2 } }, { definitions: { a: text() } }),
  object({ schema: { $ref: 'http://json-schema.org/draft-07/schema#' } }),
  {
    $schema: MODERN,
    allOf: [object({ a: text() })],
    dependentRequired: { a: ['b'] },
    unevaluatedProperties: { type: 'null' },
  },
  { $schema: MODERN, prefixItems: [text()], contains: { type: 'integer' }, minContains: 2 },
])('generates valid values for schema %#', (schema) => check(schema))

const name = fc.constantFrom('id', 'email', 'createdAt', 'price', 'x')
const names = fc.uniqueArray(name, { maxLength: 3 })
const some = (type: string, keywords: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record({ type: fc.constant(type), ...keywords }, { requiredKeys: ['type'] })
const rarely = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined, freq: 2 })
const { schema: anySchema } = fc.letrec<{ schema: object }>((tie) => {
  const list = fc.array(tie('schema'), { minLength: 1, maxLength: 3 })
  return {
    schema: fc.oneof(
      { maxDepth: 3, depthSize: 'medium' },
      some('string', {
        format: rarely(fc.constantFrom(...STRING_FORMATS.keys())),
        default: fc.string(),
      }),
      some('string', {
        pattern: fc.constantFrom('^[A-Z]+$', '\\d{3}', '^(a|bc)*$'),
        minLength: fc.nat(9),
        maxLength: fc.integer({ min: 8, max: 30 }),
      }),
      ...['integer', 'number'].map((type) =>
        some(type, {
          minimum: fc.integer({ min: -50, max: 9 }),
          exclusiveMaximum: fc.nat(99),
          multipleOf: fc.constantFrom(0.25, 2, 7),
        }),
      ),
      fc.record({ enum: fc.subarray([null, true, 1, 'a', {}], { minLength: 1 }) }),
      some('array', {
        items: tie('schema'),
        minItems: fc.nat(3),
        uniqueItems: fc.boolean(),
        contains: rarely(tie('schema')),
      }),
      some('object', {
        properties: fc.dictionary(name, tie('schema')),
        required: names,
        additionalProperties: tie('schema'),
        dependencies: fc.dictionary(name, names),
      }),
      ...['allOf', 'anyOf', 'oneOf'].map((keyword) => fc.record({ [keyword]: list })),
      fc.record({
        if: tie('schema'),
        then: tie('schema'),
        else: tie('schema'),
        not: rarely(tie('schema')),
      }),
    ),
  }
})

fullTest('generates a valid value or reports an error for random schemas', async () => {
  let served = 0
  for (const part of await fc.sample(anySchema, { seed: 1, numRuns: sampleSize(200, 40) })) {
    const schema = JSON.parse(JSON.stringify(object({ field: part })))
    try {
      check(schema, values('JSON', schema, { count: 5 }))
      served++
    } catch (error) {
      assert.match(error.message, /^Cannot generate the field "field.* Set field/)
    }
  }
  // Many random combinations contradict themselves.
  expect(served).toBeGreaterThan(sampleSize(160, 32))
})

test('accepts no text in a format that ajv-formats rejects', () => {
  const draw = new Draw(1, 0, NOW)
  for (const [format, { generate, accepts }] of STRING_FORMATS) {
    const mutated = Array.from({ length: 1000 }, () => {
      const valid = generate('word', draw)
      const at = draw.integer(0, valid.length)
      const inserted = draw.characters('09aTZ:/?#@%~.-_ \'"{}[\\é', draw.integer(0, 3))
      return valid.slice(0, at) + inserted + valid.slice(at + draw.pick([0, 1, 2, 99]))
    })
    check(text({ format }), mutated.filter(accepts))
  }
})

test('follows examples and defaults, with fresh IDs and current times', () => {
  const schema = object(
    { id: text(), at: text({ format: 'date-time' }), plan: text(), unit: text({ default: 'kg' }) },
    { examples: [{ id: 'ORD-1', at: '2001-01-01T00:00:00Z', plan: 'gold' }] },
  )
  const all = values('JSON', schema)
  expect(all[0]).toEqual({
    id: expect.stringMatching(/^ORD-\d+$/),
    at: '2026-03-04T05:06:07Z',
    plan: 'gold',
    unit: 'kg',
  })
  expect(new Set(all.map(({ id }) => id)).size).toBe(all.length)
})

test('follows references, and the exclusive bounds and stray const of draft 4', () => {
  const $schema = 'http://json-schema.org/draft-04/schema#'
  const two = { type: 'integer', minimum: 1, exclusiveMinimum: true, maximum: 2 }
  const references = [{ name: 'two.json', text: JSON.stringify(two) }]
  const schema = object({ a: { $ref: 'two.json' }, b: { const: 'b' } }, { $schema })
  for (const value of values('JSON', schema, { references }))
    expect(value).toEqual({ a: 2, b: 'b' })
})

test('selects the branch that a fixed field belongs to', () => {
  const oneOf = Array.from({ length: 40 }, (_, i) =>
    object({ kind: { const: i }, [`f${i}`]: text() }),
  )
  for (const set of [{ kind: '33' }, { f33: 'x' }])
    for (const value of values('JSON', { oneOf }, { set })) expect(value.kind).toBe(33)
})

test('names a field that it cannot generate, and accepts a value for it', () => {
  const schema = object({
    list: { minItems: 1, items: object({ 'a.b': text({ pattern: '^(?=secret$)' }) }) },
  })
  expect(() => values('JSON', schema)).toThrow(
    /^Cannot generate the field .*pattern.* Set list\.a\\\.b\.$/,
  )
  check(schema, values('JSON', schema, { set: { 'list.a\\.b': 'secret' } }))
  expect(() => values('JSON', schema, { set: { 'list.a\\.b': 'x' } })).toThrow('Invalid value for')
  expect(() => values('JSON', schema, { set: { lsit: '1' } })).toThrow('Expected one of: list.')
})

test.each<object>([
  SELF,
  text({ minLength: 1e9 }),
  text({ pattern: '^((a{999}){999}){999}$' }),
  text({ minLength: 5, maxLength: 2 }),
  { type: 'integer', minimum: 1.2, maximum: 1.8 },
  { type: 'array', minItems: 1e9, items: { type: 'null' } },
  { $ref: 'missing.json' },
])('rejects the required field %j', (a) => {
  expect(() => values('JSON', object({ a }))).toThrow(/^Cannot generate the field "a"/)
})

test.each<object>([
  { type: 'object', allOf: [false] },
  { type: 'object', not: {} },
  { type: 'object', oneOf: [{}, {}] },
  { type: 'object', const: [] },
  { type: 'object', enum: [[]] },
  { type: 'object', minProperties: 1, additionalProperties: false },
  object({ a: text() }, { maxProperties: 0 }),
  object({ a: text() }, { propertyNames: false }),
  object({ a: text() }, { allOf: [{ unevaluatedProperties: false }] }),
  { type: 'array', minItems: 2, maxItems: 1 },
  { type: 'array', contains: {}, maxItems: 0 },
  { type: 'array', items: { const: 1 }, uniqueItems: true },
  { type: 'array', items: text(), examples: [[1]] },
  text({ not: { format: 'email' } }),
])('checks the nested value %j as a whole', (part) => {
  // With this many fields, retrying the whole record would not find a valid one.
  const properties = Object.fromEntries(Array.from({ length: 8 }, (_, i) => [`p${i}`, part]))
  const schema = { $schema: MODERN, properties }
  check(schema, values('JSON', schema, { count: 2 }))
})

test('generates the same record whether or not it has generated earlier ones', () => {
  const choice = { oneOf: [text(), { anyOf: [{ type: 'integer' }, object({ b: text() })] }] }
  const schema = object(
    { a: choice, on: { type: 'boolean' } },
    { if: object({ on: { const: true } }), then: { anyOf: [object({ c: choice }), object({})] } },
  )
  for (const [first, record] of records('JSON', schema).entries())
    expect(records('JSON', schema, { first, count: 1 })).toEqual([record])
})

test('omits an impossible optional field, and keeps wide recursive records small', () => {
  const properties = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`p${i}`, SELF]))
  const schema = { properties: { huge: text({ minLength: 1e9 }), ...properties } }
  for (const { value } of records('JSON', schema)) expect(value.length).toBeLessThan(10_000)
})

test('does not drop a fixed field by choosing an array that must be empty', () => {
  const empty = { type: 'array', maxItems: 0 }
  const stock = { type: 'object', properties: { count: { type: 'integer' } } }
  const set = { 'stock.count': '7' }
  for (const value of values('JSON', { properties: { stock: { oneOf: [empty, stock] } } }, { set }))
    expect(value).toEqual({ stock: { count: 7 } })
  expect(() => values('JSON', { properties: { stock: empty } }, { set })).toThrow('"stock.count"')
})

test('rejects a record that is nested too deeply to be read again', () => {
  const schema = { type: 'object', properties: { f: {} } }
  const nested = (depth: number) =>
    records('JSON', schema, { count: 1, set: { f: '['.repeat(depth) + ']'.repeat(depth) } })
  expect(nested(199)[0]!.value).toBe(`{"f":${'['.repeat(199)}${']'.repeat(199)}}`)
  expect(() => nested(200)).toThrow('more than 200 levels of nesting')
})
