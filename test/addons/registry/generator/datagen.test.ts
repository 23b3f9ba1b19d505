// Tests the hints of Kafka Connect Datagen, and the notice about unused parts of a schema.
import { expect, test } from 'vitest'
import { records, values } from './harness.ts'

const hinted = (type, hints, more = {}) => ({ type, 'arg.properties': hints, ...more })
const recordOf = (fields, name = 'R') => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})

test.each([
  [hinted('int', { options: [11, 12] }), /^1[12]$/],
  [hinted('string', { options: ['u1', 'u2'] }), /^u[12]$/],
  [hinted('string', { regex: 'User_[1-9]' }), /^User_[1-9]$/],
  [hinted('long', { range: { min: -3, max: 0 } }), /^-[123]$/],
  [hinted('double', { range: { min: 0.1, max: 0.2 } }), /^0\.1/],
  [hinted('int', { range: { min: 1, max: 3 } }, { logicalType: 'date' }), /^1970-01-0[23]$/],
  [hinted('int', { iteration: { start: 9, restart: 3, step: -2 } }), /^[975]$/],
])('%j wins over the name, also in a union or an array', (type, pattern) => {
  for (const id of [type, ['null', type], { type: 'array', items: type }]) {
    const found = values('AVRO', recordOf({ id })).flatMap((value) => value.id ?? [])
    expect(new Set(found).size).toBeGreaterThan(1)
    for (const one of found) expect(String(one)).toMatch(pattern)
  }
})

test('a hint leaves the other fields of a random seed unchanged', () => {
  const emails = (id) => values('AVRO', recordOf({ id, email: 'string' })).map((one) => one.email)
  expect(emails(hinted('string', { regex: 'a+' }))).toEqual(emails('string'))
})

test("a record's options combine with a key field and a fixed field", () => {
  const options = [{ code: 200, label: 'fine', note: '' }]
  const fields = recordOf({ code: 'int', label: 'string', note: 'string' })
  const chosen = { count: 1, keyField: 'code', set: { note: 'x' } }
  expect(records('AVRO', hinted('record', { options }, fields), chosen)).toEqual([
    { key: '200', value: '{"code":200,"label":"fine","note":"x"}' },
  ])
})

test.each([
  [
    'AVRO',
    recordOf({ a: hinted('boolean', { odds: 1 }), b: hinted('string', { regex: '(' }) }),
    'odds of a, regex of b.',
  ],
  ['JSON', { properties: { a: { $ref: 'address.json' } } }, 'address.json'],
  ['JSON', { customer: 'Ann' }, 'may be a sample record'],
] as const)('one notice names what %s schema %j does not use', (type, schema, expected) => {
  const notices: string[] = []
  records(type, schema, { warn: (notice) => notices.push(notice) })
  expect(notices).toEqual([expect.stringContaining(expected)])
})

test('reads a name together with its earlier words and its record', () => {
  const address = recordOf({ state: 'string' }, 'A')
  const schema = recordOf({ macAddress: 'string', delivery_time_secs: 'int', address })
  for (const value of values('AVRO', schema)) {
    expect(value.macAddress).toMatch(/^\d\d(:\d\d){5}$/)
    expect(value.delivery_time_secs).toBeLessThan(86_400)
    expect(value.address.state).toMatch(/^[A-Z]/)
  }
})

test('a released value stays if it is a time within the range', () => {
  const times = (hints) =>
    values('AVRO', recordOf({ at: hinted('long', hints, { logicalType: 'timestamp-millis' }) }))
  expect(times({ range: { min: 0, max: 4e12 } })).toEqual(times({}))
})

test.each(['Allocation', 'Relocation'])('a released value stays for the state of %s', (name) => {
  const fields = { state: 'string' }
  expect(values('AVRO', recordOf(fields, name))).toEqual(values('AVRO', recordOf(fields)))
})
