import { describe, expect, test } from 'vitest'
import { increasePartitions } from '../../../src/client/admin/topics.ts'
import { base64, proxied, typeOf } from './harness.ts'

const as = (format) => ({ 'content-type': typeOf(format) })
const texts = (records) => records.map(({ key, value }) => `${key} ${value}`)

describe('topics', () => {
  test('lists brokers, topics, partitions and their offsets', async () => {
    const { sendRequest, whole, send, instance } = await proxied()
    await send('t', 1, 'a', 'b')
    await sendRequest(`GET ${await instance({}, 't')}/records`)
    expect(await whole('GET /topics')).toMatchObject({
      body: ['t'],
      type: 'application/vnd.kafka.v2+json',
    })
    expect(await sendRequest('GET /brokers')).toEqual({ brokers: [1] })
    const second = {
      partition: 1,
      leader: 1,
      replicas: [{ broker: 1, leader: true, in_sync: true }],
    }
    expect(await sendRequest('GET /topics/t')).toMatchObject({
      name: 't',
      configs: { 'cleanup.policy': 'delete' },
      partitions: [{ partition: 0 }, second],
    })
    expect(await sendRequest('GET /topics/t/partitions/1')).toEqual(second)
    expect(await sendRequest('GET /topics/t/partitions/1/offsets')).toEqual({
      beginning_offset: 0,
      end_offset: 2,
    })
    expect([
      await sendRequest('GET /topics/u'),
      await sendRequest('GET /topics/t/partitions/2'),
    ]).toEqual([40401, 40402])
  })

  test('returns 50302 when the broker is down', async () => {
    const { sendRequest, bench } = await proxied()
    await bench.stop()
    expect(await sendRequest('GET /topics')).toBe(50302)
  })
})

describe('producing', () => {
  test('partitions binary records by key as Java does, unless they name a partition', async () => {
    const { sendRequest, stored } = await proxied()
    // murmur2 of "abc" is 479470107, an odd number.
    const records = [{ key: base64('abc'), value: base64('x') }, { partition: 0 }]
    expect(await sendRequest('POST /topics/t', { records }, as('binary'))).toEqual({
      offsets: [1, 0].map((partition) => ({ partition, offset: 0, error_code: null, error: null })),
      key_schema_id: null,
      value_schema_id: null,
    })
    expect(texts(await stored('t')).toSorted()).toEqual(['abc x', 'null null'])
  })

  test('JSON keeps its digits and field order when produced and consumed', async () => {
    const { sendRequest, whole, stored, instance } = await proxied()
    const value = '{"b":9007199254740993,"1":1.10,"__proto__":"ä"}'
    await sendRequest(
      'POST /topics/t/partitions/0',
      `{"records":[{"value": ${value}}]}`,
      as('json'),
    )
    expect(texts(await stored('t'))).toEqual([`null ${value}`])
    expect((await whole(`GET ${await instance({}, 't')}/records`)).text).toBe(
      `[{"topic":"t","key":null,"value":${value},"partition":0,"offset":0}]`,
    )
  })

  test('a request with one invalid record writes nothing, and the error names that record', async () => {
    const { sendRequest, whole, stored } = await proxied()
    const records = [{ value: base64('x') }, { value: 'not base64' }]
    const { body } = await whole('POST /topics/t', { records }, as('binary'))
    expect(body).toMatchObject({
      error_code: 400,
      message: expect.stringMatching(/records.1.value/),
    })
    const codes = []
    for (const bad of ['', '{', '[]', {}, { records: [] }, { records: [{ valeu: 1 }] }]) {
      codes.push(await sendRequest('POST /topics/t', bad, as('json')))
    }
    expect(codes).toEqual([422, 400, 400, 422, 422, 400])
    expect(await sendRequest('POST /topics/t', { records }, { 'content-type': 'text/plain' })).toBe(
      415,
    )
    expect(await stored('t')).toEqual([])
  })

  test('a record that Kafka rejects does not fail the others', async () => {
    const { sendRequest } = await proxied({ set: ['message.max.bytes=2000'] })
    const records = [1, 'x'.repeat(3000), 3].map((value) => ({ value, partition: 0 }))
    const all = { records: [...records, { value: 4, partition: 7 }] }
    const { offsets } = await sendRequest('POST /topics/t', all, as('json'))
    expect(offsets.map((one) => one.error_code ?? one.offset)).toEqual([0, 50002, 1, 50003])
  })

  test('reports unknown topics and partitions, and finds new ones', async () => {
    const { sendRequest, send, client, play } = await proxied({
      set: ['auto.create.topics.enable=false'],
    })
    expect(await send('t', 0, 'a')).toBe(40401)
    await sendRequest('POST ~/topics', { topic_name: 't' })
    expect([await send('t', 2, 'a'), await send('a%20b', 0, 'a')]).toEqual([40402, 40401])
    await play(increasePartitions(client, ['t'], 3))
    expect((await send('t', 2, 'a')).offsets[0].offset).toBe(0)
  })

  test('a record that cannot be delivered fails in time, and is never written later', async () => {
    const { send, bench, stored, pass } = await proxied()
    await send('t', 0, 'a')
    await bench.stop()
    expect((await send('t', 0, 'b')).offsets[0].error_code).toBe(50003)
    await bench.start()
    await pass(2000)
    expect((await send('t', 0, 'c')).offsets[0].offset).toBe(1)
    expect(texts(await stored('t'))).toEqual(['null "a"', 'null "c"'])
  })
})

describe('schemas', () => {
  const fields = [
    { name: 'id', type: 'long' },
    { name: 'note', type: ['null', 'string'] },
  ]
  const AVRO = JSON.stringify({ type: 'record', name: 'Order', fields })
  const JSON_SCHEMA = '{"type":"object","properties":{"id":{"type":"integer"}}}'
  const PROTOBUF = 'syntax = "proto3"; message Order { int32 id = 1; }'

  test.each([
    ['avro', AVRO, { id: 1, note: { string: 'a' } }, '02020261'],
    ['jsonschema', JSON_SCHEMA, { id: 1 }, Buffer.from('{"id":1}').toString('hex')],
    ['protobuf', PROTOBUF, { id: 1 }, '000801'],
  ])(
    '%s is registered, written in the wire format and read',
    async (format, schema, value, hex) => {
      const { sendRequest, stored, instance } = await proxied()
      const post = (body) => sendRequest('POST /topics/t/partitions/0', body, as(format))
      const first = await post({ value_schema: schema, records: [{ value }] })
      expect(first).toMatchObject({ key_schema_id: null, value_schema_id: 1 })
      await post({ value_schema_id: 1, records: [{ value }, { value: null }] })
      const values = (await stored('t')).map(
        (one) => one.value && Buffer.from(one.value).toString('hex'),
      )
      expect(values).toEqual([`0000000001${hex}`, `0000000001${hex}`, null])
      const read = await sendRequest(`GET ${await instance({ format }, 't')}/records`)
      expect(read.map((one) => one.value)).toEqual([value, value, null])
      expect(await post({ value_schema_id: 1, records: [{ value: { id: 'one' } }] })).toBe(42203)
    },
  )

  test('rejects a schema that is missing, invalid, incompatible, unknown or of another format', async () => {
    const { sendRequest } = await proxied()
    const post = (body, format = 'avro') =>
      sendRequest('POST /topics/t', { records: [{ value: 1 }], ...body }, as(format))
    await post({ value_schema: '"int"' })
    expect([
      await post({ value_schema_id: 1, records: [{ key: 1 }] }),
      await post({}),
      await post({ value_schema: '"number"' }),
      await post({ value_schema: '"boolean"' }),
      await post({ value_schema_id: 9 }),
      await post({ value_schema_id: 1 }, 'protobuf'),
    ]).toEqual([42201, 42202, 42205, 42207, 42207, 42205])
  })

  test('without a registry, the error explains how to enable one', async () => {
    const { whole } = await proxied({ hasRegistry: false })
    const { status, body } = await whole('POST /consumers/g', { format: 'avro' })
    expect([status, body.message]).toEqual([422, expect.stringContaining('--schema-registry-port')])
  })
})
