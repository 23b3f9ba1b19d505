// Checks that generated values suit the names and the conventions of their fields.
import { expect, test } from 'vitest'
import { NOW, values } from './harness.ts'

const PERSON = /^[A-Z][a-z]+ [A-Z][a-z]+$/
const WORD = /^[a-z]+$/
const UUID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/
const MILLIS = new RegExp(`^${NOW}$`)
const record = (name: string, field: string, type: unknown) => ({
  type: 'record',
  name,
  fields: [{ name: field, type }],
})

test.each([
  ['uid', 'string', UUID],
  ['regionid', 'string', UUID],
  ['paid', 'string', WORD],
  ['timeReceived', 'long', MILLIS],
  ['registertime', 'long', MILLIS],
  ['received', 'long', MILLIS],
  ['bytes_received', 'long', /^\d{1,4}$/],
  ['time_elapsed', 'long', /^\d{1,4}$/],
  ['uptime', 'long', /^\d{1,4}$/],
  ['first_seen', 'string', /^2026-03-04T/],
  ['time', 'double', /^1772600767\.89$/],
  ['time_ms', 'double', MILLIS],
  ['head_sha', 'string', /^[\da-f]{40}$/],
  ['contentType', 'string', /^\w+\/\w+$/],
  ['fileName', 'string', /^\w+\.\w+$/],
  ['addresses', 'string', /^\d+ \w+ \w+$/],
  ['probability', 'double', /^(0(\.\d+)?|1)$/],
  ['is_active', 'int', /^[01]$/],
  ['max_attempts', 'int', /^(\d|10)$/],
  ['side', { type: 'string', 'arg.properties': { options: ['BUY', 'SELL'] } }, /^(BUY|SELL)$/],
])('gives the field %s a plausible value', (name, type, pattern) => {
  for (const value of values('AVRO', record('A', name, type)))
    expect(String(value[name])).toMatch(pattern)
})

test.each([
  ['Customer', PERSON],
  ['UserCreated', PERSON],
  ['Bucket', WORD],
  ['Host', /\.example\.com$/],
])('chooses a name that suits a %s', (owner, pattern) => {
  const named = { properties: { name: { type: 'string' } }, required: ['name'] }
  const list = { properties: { [`${owner}s`]: { items: named, minItems: 1 } }, minProperties: 1 }
  for (const { name } of [
    ...values('AVRO', record(owner, 'name', 'string')),
    ...values('PROTOBUF', `package user; message ${owner} { required string name = 1; }`),
    ...values('JSON', { title: owner, ...named }),
    ...values('JSON', list).flatMap((value) => value[`${owner}s`]),
  ])
    expect(name).toMatch(pattern)
})

test('gives an ID of bytes a new value in each record', () => {
  for (const all of [
    values('AVRO', record('A', 'id', 'bytes'), { count: 100 }),
    values('PROTOBUF', 'message A { required bytes id = 1; }', { count: 100 }),
  ])
    expect(new Set(all.map(({ id }) => id)).size).toBe(100)
})

test('skips the types of a top-level Avro union that are only parts of other types', () => {
  const schema = [
    { type: 'enum', name: 'Kind', symbols: ['A'] },
    record('Line', 'kind', 'Kind'),
    record('Placed', 'lines', ['null', { type: 'array', items: 'Line' }]),
    record('Replaced', 'previous', ['null', 'Replaced']),
  ]
  const names = values('AVRO', schema).flatMap((value) => Object.keys(value))
  expect(new Set(names)).toEqual(new Set(['Placed', 'Replaced']))
  expect(values('AVRO', schema, { set: { kind: 'A' } })[0]).toEqual({ Line: { kind: 'A' } })
})

test('sets a oneof at every depth, and gives pairs readable keys', () => {
  const schema = `syntax = "proto3";
    message Pairs { repeated Pair pairs = 1; }
    message Pair { string key = 1; oneof value { Pairs nested = 2; Kind kind = 3; } }
    enum Kind { KIND_UNSET = 0; UNKNOWN_KIND = 1; SUNSET = 2; }`
  const all = values('PROTOBUF', schema).flatMap(({ pairs }) => pairs)
  for (const { key, nested, kind } of all) {
    expect(key).toMatch(WORD)
    if (nested) all.push(...nested.pairs)
    else expect(kind).toBe('SUNSET')
  }
  expect(all.length).toBeGreaterThan(20)
})

test('continues a pattern that is only a prefix', () => {
  for (const value of values('JSON', { type: 'string', pattern: '^urn:' }))
    expect(value).toMatch(/^urn:[a-z]+$/)
})

test.each([
  [String.raw`^\d{2}:\d{2}:\d{2}$`, '05:06:07'],
  [String.raw`^\d\d:\d\d$`, '05:06'],
  [String.raw`^\d{4}-\d{2}-\d{2}$`, '2026-03-04'],
  [String.raw`^\d{4}/\d{2}/\d{2} \d{2}:\d{2}$`, '2026/03/04 05:06'],
  [String.raw`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}\+\d{4}$`, '2026-03-04T05:06:07.890000+0000'],
])("uses the record's time for the pattern %s", (pattern, expected) => {
  expect(new Set(values('JSON', { type: 'string', pattern }))).toEqual(new Set([expected]))
})

test("satisfies a date pattern that excludes the record's time, or needs unique items", () => {
  for (const value of values('JSON', { type: 'string', pattern: String.raw`^19\d\d-01-01$` }))
    expect(value).toMatch(/^19\d\d-01-01$/)
  const items = { type: 'string', pattern: String.raw`^\d\d:\d\d$` }
  for (const value of values('JSON', { type: 'array', items, minItems: 3, uniqueItems: true }))
    expect(new Set(value).size).toBe(3)
})
