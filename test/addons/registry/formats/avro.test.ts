import { describe, expect, test } from 'vitest'
import { incompatibilities, parseSchema } from '../../../../src/addons/registry/formats/format.ts'

const text = (schema) => (typeof schema === 'string' ? schema : JSON.stringify(schema))
const parse = (schema, references: unknown[] = [], isNew = true) =>
  parseSchema(
    {
      type: 'AVRO',
      text: text(schema),
      references: references.map((each, i) => ({ name: `r${i}`, text: text(each) })),
    },
    { isNew },
  )
const record = (name, ...fields) => ({ type: 'record', name, fields })
const order = (type, more = {}) => record('Order', { name: 'id', type, ...more })
const reasons = (reader, writer) =>
  incompatibilities(parse(reader), parse(writer), { reader: 'v2', writer: 'v1' }).map(
    ({ message }) => message,
  )

describe('Avro schema text', () => {
  test("uses Java's order and formatting, and keeps the digits of a long", () => {
    const schema = parse(`{ "fields": [ // the key
      {"default": 9223372036854775807, "type": {"type": "long"}, "name": "id", "order": "ascending"},
      {"name": "rate", "type": "double", "default": 1e7},
      {"name": "next", "type": ["null", "shop.Order"]}],
      "aliases": ["shop.Old"], "x": 1.50, "name": "shop.Order", "type": "record" }`)
    expect(schema.canonical).toBe(
      '{"type":"record","name":"Order","namespace":"shop","fields":[' +
        '{"name":"id","type":"long","default":9223372036854775807},' +
        '{"name":"rate","type":"double","default":1.0E7},' +
        '{"name":"next","type":["null","Order"]}],"x":1.5,"aliases":["Old"]}',
    )
    expect(schema.name).toBe('shop.Order')
  })

  test('is normalized by sorting properties', () => {
    const schema = parse({ type: 'bytes', z: { b: 1, a: 2 }, precision: 4, logicalType: 'decimal' })
    const normalized = '{"type":"bytes","logicalType":"decimal","precision":4,"z":{"a":2,"b":1}}'
    expect(schema.normalized()).toBe(normalized)
    expect(parse(normalized).canonical).toBe(normalized)
  })

  test('refers to referenced types by name, or inlines them when resolved', () => {
    const money = { type: 'fixed', name: 'Money', size: 8 }
    const schema = parse(order('Money'), [money])
    expect(schema.canonical).toBe(text(order('Money')))
    expect(schema.formatted('resolved')).toBe(text(order(money)))
  })

  test('keeps __proto__ as a name', () => {
    const schema = `{"type":"record","name":"__proto__","fields":[{"name":"__proto__","type":"int"}],"__proto__":{"2":1,"1":2}}`
    expect(parse(schema).canonical).toBe(schema)
    expect(() => parse('"constructor"')).toThrow('The type "constructor" is not defined.')
  })
})

test.each([
  ['{"type": ', 'The schema is not valid JSON: expected a value at line 1, column 10.'],
  [order('nothing'), 'The type "nothing" is not defined (in Order.id).'],
  [order(['int', 'int']), 'The union contains "int" more than once (in Order.id).'],
  [
    order('int', { default: 2 ** 31 }),
    "The default value of Order.id, 2147483648, does not match the field's type.",
  ],
  [
    record('a-b'),
    'Invalid name "a-b": expected letters, digits and "_", not starting with a digit.',
  ],
  [order(record('Order')), 'The type "Order" is defined twice'],
  [
    order('Order', { default: {} }),
    'The default value of Order.id is too complex: validating it goes more than 400 levels deep.',
  ],
  [{ type: 'enum', name: 'E', symbols: ['A'], default: 'B' }, 'is not a symbol of E'],
  ['['.repeat(100_000), 'at most 200 levels of nesting'],
  [' ', 'The schema is empty.'],
])('rejects an invalid Avro schema with an explanation (%#)', (schema, sentence) => {
  expect(() => parse(schema)).toThrow(sentence)
})

test('tolerates an invalid default in a stored Avro schema', () => {
  expect(parse(order('int', { default: null }), [], false).canonical).toContain('"default":null')
})

describe('an Avro reader', () => {
  const suit = (symbols, more = {}) => ({ type: 'enum', name: 'Suit', symbols, ...more })
  test.each([
    [order('double'), order('int')],
    [order(['null', 'long']), order('int')],
    [order('string', { name: 'key', aliases: ['id'] }), order('bytes')],
    [order('int', { name: 'more', default: 1 }), order('int')],
    [{ ...order('int'), name: 'Sale', aliases: ['Order'] }, order('int')],
    [{ ...order('int'), namespace: 'other' }, order('int')],
    [suit(['A'], { default: 'A' }), suit(['A', 'B'])],
    [order(['null', 'Order']), order(['Order', 'null'])],
  ])('is compatible with a writer schema that resolves to it (%#)', (reader, writer) => {
    expect(reasons(reader, writer)).toEqual([])
  })

  const lines = (type) =>
    order(['null', { type: 'array', items: record('L', { name: 'n', type }) }])
  test.each([
    [order('string'), order('long'), 'Order.id is string in v2 and long in v1.'],
    [lines('int'), lines('long'), 'Order.id[].n is int in v2 and long in v1.'],
    [order('int'), record('Order'), 'Order.id has no default in v2 and is missing from v1.'],
    [record('A'), record('B'), 'A is named A in v2 and B in v1.'],
    [
      order(['int']),
      order(['null', 'int']),
      'Order.id can be null in v1, but the union in v2 has no matching branch.',
    ],
    [
      order(suit(['A'])),
      order(suit(['A', 'B'])),
      'Order.id can be B in v1, but the enum in v2 lacks these symbols and has no default.',
    ],
  ])('names the field that it cannot read (%#)', (reader, writer, sentence) => {
    expect(reasons(reader, writer)).toEqual([sentence])
  })

  test('limits the number of reasons, even if it would double with each type', () => {
    const doubling = (leaf) => {
      let type = record('T0', { name: 'a', type: leaf })
      for (let i = 1; i < 50; i++) {
        type = record(`T${i}`, { name: 'a', type }, { name: 'b', type: `T${i - 1}` })
      }
      return type
    }
    expect(reasons(doubling('int'), doubling('long'))).toHaveLength(100)
  })
})
