import { Ajv } from 'ajv'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { describe, expect, test } from 'vitest'
import { incompatibilities, parseSchema } from '../../../../src/addons/registry/formats/format.ts'
import type { JsonSchema } from '../../../../src/addons/registry/formats/json-schema/document.ts'
import { jsonValidator } from '../../../../src/addons/registry/formats/json-schema/validation.ts'
import { parseJson } from '../../../../src/addons/registry/formats/json.ts'

const text = (schema) => (typeof schema === 'string' ? schema : JSON.stringify(schema))
const parse = (schema, others = {}, isNew = true) => {
  const references = Object.entries(others).map(([name, each]) => ({ name, text: text(each) }))
  return parseSchema({ type: 'JSON', text: text(schema), references }, { isNew })
}
const problem = (schema, value, others = {}) => {
  const model = parse(schema, others).model as JsonSchema
  try {
    jsonValidator(model)(parseJson(value))
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}
const open = (properties, more = {}) => ({ type: 'object', properties, ...more })
const closed = (properties, more = {}) => open(properties, { additionalProperties: false, ...more })
const [string, integer, number] = ['string', 'integer', 'number'].map((type) => ({ type }))

test('JSON Schema text keeps its order and digits, and is normalized by sorting', () => {
  const schema = parse(
    '{ "title": "T", "properties": { "2": true, "1": {}, "__proto__": { "maximum": 9223372036854775807 } } }',
  )
  expect(schema.canonical).toBe(
    '{"title":"T","properties":{"2":true,"1":{},"__proto__":{"maximum":9223372036854775807}}}',
  )
  expect(schema.normalized()).toBe(
    '{"properties":{"1":{},"2":true,"__proto__":{"maximum":9223372036854775807}},"title":"T"}',
  )
  expect(schema.name).toBe('T')
})

test.each([
  ['[]', '# must be a schema (an object or a boolean), but is an array.'],
  [open({ a: { type: 'text' } }), '#/properties/a/type must be one of null, boolean,'],
  [{ required: true }, '#/required must be an array of names, but is true.'],
  [{ pattern: '(' }, 'The pattern "(" is not a valid regular expression: a group is not closed.'],
  [
    { $ref: '#/constructor' },
    'Cannot resolve the $ref "#/constructor" in the schema or its references.',
  ],
  [
    { $ref: 'https://example.invalid/a.json' },
    'Cannot resolve the $ref "https://example.invalid/a.json" in the schema or its references.',
  ],
])('rejects an invalid JSON Schema with an explanation (%#)', (schema, sentence) => {
  expect(() => parse(schema)).toThrow(sentence)
})

test('a $ref resolves by reference name or $id, and may be unresolved in a stored schema', () => {
  const others = {
    'money.json': { $id: 'urn:money', $defs: { 'a/b': integer, c: { $anchor: 'c', ...string } } },
  }
  const schema = {
    $id: 'https://example.invalid/order.json',
    ...open({ a: { $ref: 'money.json#/$defs/a~1b' }, c: { $ref: 'urn:money#c' } }),
  }
  expect(problem(schema, '{"a":""}', others)).toBe('$.a must be integer, but is "".')
  expect(problem(schema, '{"c":1}', others)).toBe('$.c must be string, but is 1.')
  expect(parse(schema, {}, false).canonical).toBe(text(schema))
})

describe('a JSON Schema as a reader', () => {
  const reasons = (reader, writer, isLenient = false) =>
    incompatibilities(parse(reader), parse(writer), { reader: 'v2', writer: 'v1', isLenient }).map(
      ({ message }) => message,
    )
  const tree = (leaf) => closed({ leaf, children: { type: 'array', items: { $ref: '#' } } })
  test.each([
    [closed({ a: number, b: string }), closed({ a: integer })],
    [open({}), open({ a: string }, { required: ['a'] })],
    [{ type: ['null', 'string'] }, string],
    [{ oneOf: [string, number] }, { oneOf: [integer, string] }],
    [
      { anyOf: [number, { type: 'integer', minimum: 0 }] },
      { anyOf: [{ type: 'integer', minimum: 1 }, number] },
    ],
    [
      { type: 'string', enum: ['a', 'b'] },
      { type: 'string', enum: ['a'] },
    ],
    [{ multipleOf: 0.1 }, { multipleOf: 0.3 }],
    [tree(number), tree(integer)],
  ])('is compatible with a writer schema that it only widens (%#)', (reader, writer) => {
    expect(reasons(reader, writer)).toEqual([])
  })

  test.each([
    [open({ a: string }), open({ a: integer }), '$.a is string in v2 and integer in v1.'],
    [
      open({ a: string }),
      open({}),
      '$.a is new in v2, and v1 allows any value there, since its additionalProperties is not false.',
    ],
    [
      closed({}),
      closed({ a: string }),
      '$.a is defined in v1, but v2 does not define it and allows no additional properties or items.',
    ],
    [
      open({ a: string }, { required: ['a'] }),
      open({ a: string }),
      '$.a is required in v2 and optional in v1.',
    ],
    [
      { items: { maxLength: 2 } },
      { items: { maxLength: 3 } },
      '$[] has a different maxLength: 2 in v2 and 3 in v1.',
    ],
    [
      { type: 'string', enum: ['a'] },
      { type: 'string', enum: ['a', 'b'] },
      '$ can be "b" in v1 but not in v2.',
    ],
    [
      '{"maximum":9007199254740992}',
      '{"maximum":9007199254740993}',
      '$ has a different maximum: 9007199254740992 in v2 and 9007199254740993 in v1.',
    ],
    [tree(integer), tree(number), '$.leaf is integer in v2 and number in v1.'],
  ])('names the field that it cannot read (%#)', (reader, writer, sentence) => {
    expect(reasons(reader, writer)).toEqual([sentence])
  })

  test('may add and remove optional properties if the policy is lenient', () => {
    expect(reasons(closed({ a: string }), open({ b: string }), true)).toEqual([])
  })

  test('discards a cached result that assumed a recursive pair which later failed', () => {
    const defs = (leaf) => ({
      a: closed({ b: { $ref: '#/$defs/b' }, leaf }),
      b: closed({ a: { $ref: '#/$defs/a' } }),
    })
    const [a, b] = [{ $ref: '#/$defs/a' }, { $ref: '#/$defs/b' }]
    const reader = { $defs: defs(integer), ...closed({ x: { anyOf: [a, true] }, y: b }) }
    expect(reasons(reader, { $defs: defs(number), ...closed({ x: a, y: b }) })).toEqual([
      '$.y.a.leaf is integer in v2 and number in v1.',
    ])
  })
})

describe('a JSON value', () => {
  const values =
    `null true 0 1 1.0 2.5 6 -3 "" "ab" "abc1" "😀😀" [] [1] [1,1.0] [1,"a"] ["a",1,2] {}
    {"a":1} {"a":"x"} {"a":1,"b":2} {"b":2} {"x1":"y"} {"a":{"a":1}}`.split(/\s+/)
  const both = [
    { type: ['integer', 'null'], minimum: 1, exclusiveMaximum: 6 },
    { multipleOf: 2, maxLength: 2, minLength: 1, minItems: 1, maxProperties: 1 },
    { pattern: '^a(?=b)\\w+\\d$', uniqueItems: true, propertyNames: { maxLength: 1 } },
    { enum: [1, 'ab', { b: 2, a: 1 }, [1]] },
    { oneOf: [integer, { minimum: 2 }], not: { const: 0 } },
    { if: { required: ['a'] }, then: { required: ['b'] }, else: string },
    { contains: string, anyOf: [{ maxItems: 2 }, { type: 'object' }] },
    closed({ a: { anyOf: [integer, { $ref: '#' }] } }, { patternProperties: { '^x': string } }),
  ]
  const old = [
    { items: [integer], additionalItems: false },
    { dependencies: { a: ['b'], b: { minProperties: 2 } } },
  ]
  const modern = [
    { prefixItems: [string], items: integer },
    { contains: integer, minContains: 2 },
    { allOf: [open({ a: true })], unevaluatedProperties: false, dependentRequired: { b: ['a'] } },
    { anyOf: [{ prefixItems: [integer] }, string], unevaluatedItems: string },
    { $defs: { n: number }, $ref: '#/$defs/n', maximum: 1 },
  ]
  test.each([
    ['draft 7', new Ajv({ strict: false }), [...both, ...old], {}],
    [
      '2020-12',
      new Ajv2020({ strict: false }),
      modern,
      { $schema: 'https://json-schema.org/draft/2020-12/schema' },
    ],
  ])('gets the same validation result as with Ajv in %s', (_, ajv, schemas, head) => {
    for (const schema of schemas.map((each) => ({ ...head, ...each }))) {
      const accepts = ajv.compile(schema)
      expect([schema, values.filter((value) => problem(schema, value) === undefined)]).toEqual([
        schema,
        values.filter((value) => accepts(JSON.parse(value))),
      ])
    }
  })

  test('cannot be validated endlessly because of a pathological schema', () => {
    expect(problem({ pattern: '^(a+)+$' }, `"${'a'.repeat(50)}b"`)).toContain('cannot be checked')
    expect(problem({ $ref: '#' }, '1')).toContain(
      '$ cannot be validated because its schema recurses too deeply (check for a circular $ref).',
    )
  })
})
