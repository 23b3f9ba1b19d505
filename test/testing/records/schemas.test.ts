// Tests records with schemas, in the fixture's process and through its control port.
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const seed = 'test/testing/records/schemas'
const id = 2n ** 63n - 1n
const order = { id, code: '/wA=' }
let local
let port
let controlUrl

beforeAll(async () => {
  local = await startKafka({ seed, topics: { orders: 1 } })
  port = await openControlPort(
    { clusters: new Clusters(local) },
    { host: '127.0.0.1', port: 0 },
    '1',
  )
  controlUrl = `http://127.0.0.1:${port.address.port}`
})
beforeEach(() => local.reset())
afterAll(async () => {
  await port.stop()
  await local.stop()
})

async function send(url, body: string, method = 'POST') {
  const request = { method, headers: { 'content-type': 'application/json' }, body }
  return JSON.parse(await (await fetch(url, request)).text())
}

async function register(subject, type, more = {}): Promise<number> {
  const body = JSON.stringify({ schema: JSON.stringify(type), ...more })
  return (await send(`${local.schemaRegistryUrl}/subjects/${subject}/versions`, body)).id
}

describe.each(['in-process', 'remote'])('%s', (kind) => {
  let kafka
  beforeAll(() => {
    kafka = kind === 'remote' ? remoteKafka({ controlUrl, bootstrapServers: '' }) : local
  })

  test('json() keeps the digits of a 64-bit ID, and produce writes them back', async () => {
    await kafka.produce('orders', '{"id":9007199254740993}')
    const value = (await kafka.waitFor('orders')).json()
    expect(value).toEqual({ id: 9_007_199_254_740_993n })
    await kafka.produce('orders', { value })
    expect((await kafka.records('orders'))[1].value).toBe('{"id":9007199254740993}')
  })

  test('writes bytes as bytes, and never as their base64 text', async () => {
    const typeOf = (type) => ({ type: 'record', name: 'R', fields: [{ name: 'body', type }] })
    await register('text-value', typeOf('string'))
    await register('either-value', typeOf({ type: 'array', items: ['string', 'bytes'] }))
    const body = Buffer.from('hi')
    await expect(kafka.produce('text', { value: { body } })).rejects.toThrow('a string')
    await expect(
      kafka.produce('orders', { value: { body }, valueSchema: 'text-value' }),
    ).rejects.toThrow('a string')
    const value = { body: [body, 'hi'] }
    await kafka.produce('either', { value }, { value, valueSchema: 'either-value' })
    const stored = (await kafka.records('either')).map((one) =>
      Buffer.from(one.valueBytes()).toString('hex', 5),
    )
    expect(stored).toEqual(['04020468690004686900', '04020468690004686900'])
    await kafka.produce('orders', { value: { body, id } })
    expect((await kafka.waitFor('orders')).value).toBe(
      `{"body":${JSON.stringify(body)},"id":${id}}`,
    )
  })

  test("encodes an object with the topic's subject, and leaves strings and bytes alone", async () => {
    await register('users-value', {
      type: 'record',
      name: 'U',
      fields: [{ name: 'n', type: 'int' }],
    })
    await register('users-key', 'int')
    await kafka.produce('users', { key: 7, value: { n: 1 } }, '{"n":2}', {
      value: Buffer.from('x'),
    })
    const [encoded, ...others] = await kafka.records('users')
    expect([encoded.decodedKey(), encoded.decoded()]).toEqual([7, { n: 1 }])
    expect(others.map(({ value }) => value)).toEqual(['{"n":2}', 'x'])
    await expect(kafka.produce('users', { value: { m: 1 } })).rejects.toThrow('subject users-value')
    await kafka.produce('orders', { key: 7, value: { n: 1 } })
    expect(await kafka.records('orders')).toMatchObject([{ key: '7', value: '{"n":1}' }])
  })

  test('encodes a string key, which a record and a wait see decoded', async () => {
    await register('users-key', 'string')
    await register('counts-key', 'long')
    await kafka.produce(
      'users',
      { key: 'ann', value: 'a' },
      { key: 'bob', keySchema: null, value: 'b' },
    )
    const ann = await kafka.waitFor('users', ({ key }) => key === 'ann')
    expect(Buffer.from(ann.keyBytes()).toString('hex', 5)).toBe('06616e6e')
    const bob = await kafka.waitFor('users', ({ key }) => key === 'bob')
    expect(Buffer.from(bob.keyBytes()).toString()).toBe('bob')
    expect(await send(`${controlUrl}/topics/users/wait`, '{"key":"ann"}')).toMatchObject({
      value: 'a',
    })
    await kafka.produce('counts', { key: '7', value: 'c' })
    expect((await kafka.waitFor('counts', ({ key }) => key === '7')).decodedKey()).toBe(7)
  })

  sampledTest(3).each([
    ['avro', 'feffffffffffffffff0104ff00'],
    ['protobuf', '0008ffffffffffffffff7f1202ff00'],
    ['json', Buffer.from(`{"id":${id},"code":"/wA="}`).toString('hex')],
  ])(
    'writes and reads %s keys and values, with 64-bit integers and bytes',
    async (subject, hex) => {
      const waiting = kafka.waitFor('orders', (record) => record.decoded().id === id)
      const value = { id, code: Buffer.of(255, 0) }
      await kafka.produce('orders', { key: order, keySchema: subject, value, valueSchema: subject })
      for (const record of [await waiting, (await kafka.records('orders'))[0]]) {
        expect([record.decodedKey(), record.decoded()]).toEqual([order, order])
        expect(Buffer.from(record.valueBytes()).toString('hex', 5)).toBe(hex)
        expect(() => record.json()).toThrow('it has a schema ID. Use decoded().')
        expect(record.value).toBe(Buffer.from(record.valueBytes()).toString())
      }
      const json = `{"id":${id},"code":"/wA="}`
      await expect(kafka.waitFor('orders', () => false, { timeoutMs: 0 })).rejects.toThrow(
        `key=${json} value=${json}`,
      )
    },
  )

  test('supports tombstones, versions, messages and logical types', async () => {
    await register('count', 'int')
    await register('count', 'long')
    const sum = '1.00000000000000000001'
    await kafka.produce(
      'orders',
      { value: null, keySchema: 'avro', valueSchema: 'avro' },
      { value: id, valueSchema: 'count' },
      { value: { reason: 'late' }, valueSchema: { subject: 'protobuf', message: 'Refund' } },
      { value: { at: new Date(0), sum, rate: NaN }, valueSchema: 'payment' },
    )
    const records = await kafka.records('orders')
    expect(records[0]).toMatchObject({ key: null, value: null })
    const payment = { at: '1970-01-01T00:00:00.000Z', sum, rate: 'NaN' }
    expect(records.map((one) => one.decoded())).toEqual([null, id, { reason: 'late' }, payment])
    const old = { value: id, valueSchema: { subject: 'count', version: 1 } }
    await expect(kafka.produce('orders', old)).rejects.toThrow('Cannot encode the value')
  })

  sampledTest(4).each([
    ['avro', /value of record 2 with subject avro\. .*\bid\b/],
    ['missing', /subject does not exist.*seed/],
    ['order.avsc', /The registry has these subjects: avro, json, payment, protobuf\./],
    [{ subject: 'protobuf', message: 'X' }, /Order, Refund/],
    [{ subject: 'avro', message: 'X' }, /Only a Protobuf schema/],
    [{ subjekt: 'avro' }, /Did you mean subject/],
    [true, /Expected a subject such as/],
  ])('sends nothing if a record cannot be encoded with %j', async (valueSchema, error) => {
    const record = { value: { ...order, id: 'x' }, valueSchema }
    await expect(kafka.produce('orders', 'first', record)).rejects.toThrow(error)
    expect(await kafka.records('orders')).toEqual([])
  })

  test('returns undecodable records, and decodes them once their schema exists', async () => {
    const known = await register('a', { type: 'fixed', name: kind[0], size: 9 })
    const framed = [known, known + 1].map((one) => ({ value: Buffer.of(0, 0, 0, 0, one, 0) }))
    await kafka.produce('orders', '{}', ...framed)
    const [plain, truncated, unknown] = await kafka.records('orders')
    expect(() => plain.decoded()).toThrow('orders-0 at offset 0. It has no schema ID.')
    expect(() => truncated.decoded()).toThrow(`Schema ${known}: `)
    expect(() => unknown.decoded()).toThrow('which is not in the registry')
    expect(await kafka.diagnostics('orders')).toContain(`(not decoded) Schema ${known}: `)
    await register('b', { type: 'enum', name: kind[0], symbols: ['PAID'] })
    expect((await kafka.records('orders'))[2].decoded()).toBe('PAID')
  })
})

test('decodes an ID from before a reset, also in a header', async () => {
  const headers = { __value_schema_id: Buffer.of(0, 0, 0, 0, await register('a', 'int')) }
  await local.reset()
  await local.produce('orders', { value: Buffer.of(14), headers })
  expect((await local.waitFor('orders')).decoded()).toBe(7)
})

fullTest('decodes values whose keys only look like schema IDs', async () => {
  const keys = Array.from({ length: 250 }, (_, i) => Buffer.of(0, 1, 0, 0, i))
  await local.produce('orders', ...keys.map((key) => ({ key, value: order, valueSchema: 'avro' })))
  const last = (await local.records('orders')).at(-1)
  expect(last.decoded()).toEqual(order)
  expect(() => last.decodedKey()).toThrow('50 schema IDs that are not in the registry')
})

test('the control port compares all digits, and adds decoded fields only on request', async () => {
  const records = [id - 1n, id].map((one) => ({
    value: { ...order, id: one },
    valueSchema: 'avro',
  }))
  await local.produce('orders', 'text', ...records)
  const found = await send(`${controlUrl}/topics/orders/wait`, `{"decoded":{"id":${id}}}`)
  expect(found.offset).toBe(2)
  expect(found).not.toHaveProperty('decoded')
})

test('uses the new schema of an ID that is imported again after a reset', async () => {
  for (const value of ['OLD', 'NEW']) {
    await local.reset()
    await send(`${local.schemaRegistryUrl}/mode/a`, '{"mode":"IMPORT"}', 'PUT')
    const type = { type: 'enum', name: 'E', symbols: [value] }
    expect(await register('a', type, { id: 100, version: 1 })).toBe(100)
    await local.produce('orders', { value, valueSchema: 'a' })
    expect((await local.waitFor('orders')).decoded()).toBe(value)
  }
})

test('works with users, TLS and fake timers', async () => {
  const kafka = await startKafka({ seed, users: { alice: 'secret' }, tls: true })
  onTestFinished(() => kafka.stop())
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  await kafka.produce('orders', { value: order, valueSchema: 'avro' })
  expect((await kafka.waitFor('orders')).decoded()).toEqual(order)
})

test('explains that no registry is running', async () => {
  const kafka = await startKafka()
  onTestFinished(() => kafka.stop())
  await expect(kafka.produce('t', { value: 1, valueSchema: 'a' })).rejects.toThrow(
    'No schema registry',
  )
  await kafka.produce('t', { value: Buffer.of(0, 0, 0, 0, 1, 2) })
  const record = await kafka.waitFor('t')
  expect(() => record.decoded()).toThrow('No schema registry')
})
