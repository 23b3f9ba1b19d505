// The records that kaf prints, and that Kafka UI and Redpanda Console save. The samples follow the
// code with which each tool writes them.
import { expect, test } from 'vitest'
import { lines, load } from './harness.ts'

const TIME = 1_700_000_000_123

async function read(data: string, options = '') {
  const warnings: string[] = []
  const manifest = `topics: {t: {partitions: 3, records: {file: data, ${options}}}}`
  const seed = await load({ 'seed.yaml': manifest, data }, {}, warnings)
  const bytes = (part: Uint8Array | null) => part && Buffer.from(part).toString('latin1')
  const records = seed.topics[0].data.records.map((record) => ({
    ...record,
    key: bytes(record.key),
    value: bytes(record.value),
    headers: record.headers.map(({ key, value }) => [key, bytes(value)]),
  }))
  return { records, warnings }
}

const kaf = (more: object) =>
  lines([{ key: '', offset: 5, partition: 2, timestamp: '2023-11-14T23:13:20.123+01:00', ...more }])
const kafkaUi = (more: object) =>
  JSON.stringify(
    { Offset: 5, Partition: 2, Headers: {}, Timestamp: new Date(TIME), ...more },
    null,
    '\t',
  )
const payload = (content: unknown, encoding: string, size?: number, more = {}) => {
  return { payload: content, encoding, schemaId: 0, size, ...more }
}
const NULL = payload('', 'null', 0, { isPayloadNull: true, rawPayload: '' })
const redpanda = (more: object) => {
  const place = { partitionID: 2, offset: 5, timestamp: TIME }
  const batch = { compression: 'uncompressed', isTransactional: false }
  return JSON.stringify([{ ...place, ...batch, headers: [], key: NULL, ...more }], null, 4)
}

test.each([
  ['kaf', kaf({ key: 7, payload: { a: 1 }, headers: [{ Key: 'Ynk=', Value: 'd2Vi' }] })],
  [
    'kaf',
    kaf({ topic: 'x', key: '7', payload: '{"a":1}', headers: [{ key: 'by', value: 'web' }] }),
  ],
  ['kafka-ui', kafkaUi({ Key: '7', Value: '{"a":1}', Headers: { by: 'web' } })],
  ['kafka-ui', kafkaUi({ Key: '7', Content: '{"a":1}', Headers: { by: 'web' } })],
  [
    'redpanda-console',
    redpanda({
      key: payload(7, 'text', 1),
      value: payload({ a: 1 }, 'json', 7),
      headers: [{ key: 'by', value: payload('"web"', 'text', 3) }],
    }),
  ],
  [
    'redpanda-console',
    redpanda({
      key: payload('7', 'text'),
      value: payload({ a: 1 }, 'json'),
      headers: [{ key: 'by', value: payload('web', 'text') }],
    }),
  ],
])('reads the format %s, whether or not it is declared (%#)', async (format, data) => {
  const headers = [['by', 'web']]
  const records = [{ key: '7', value: '{"a":1}', headers, partition: 2, timestamp: TIME }]
  expect(await read(data)).toMatchObject({ records, warnings: [] })
  expect(await read(data, `format: ${format}`)).toMatchObject({ records, warnings: [] })
  await expect(read('{"value":1}', `format: ${format}`)).rejects.toThrow('expected a record as')
})

test.each([
  [null, kafkaUi({})],
  ['', kafkaUi({ Value: '', Timestamp: new Date(-1) })],
  ['null', kaf({ payload: null, timestamp: '0001-01-01T00:00:00Z' })],
  [null, redpanda({ value: NULL })],
  [null, redpanda({ value: payload({}, 'none') })],
  ['', redpanda({ value: payload('', 'text', 0) })],
  ['null', redpanda({ value: payload(null, 'text', 4) })],
  ['\xff\0', redpanda({ value: payload('\uFFFD\0', 'binary', 2, { rawPayload: '/wA=' }) })],
  ['\xff\0', redpanda({ value: payload('/wA=', 'binary') })],
  ['a\0', redpanda({ value: payload('a\0', 'utf8WithControlChars', 2) })],
  ['\0\0\x01\xff', redpanda({ value: payload(511, 'uint', 4) })],
])('restores the value %j (%#)', async (value, data) => {
  expect(await read(data)).toMatchObject({ records: [{ key: null, value }], warnings: [] })
})

test.each([
  ['read as a tombstone', kaf({ payload: '' }).repeat(2)],
  ['rounds long numbers', kaf({ payload: { id: 2 ** 60 } })],
  ['binary data', kaf({ payload: '\uFFFD' })],
  ['binary data', kafkaUi({ Value: '\uFFFD' }).repeat(2)],
  ['decoded avro', redpanda({ value: payload({ a: 1 }, 'avro', 6) })],
  ['reformatted', redpanda({ value: payload({ a: '12345678901234567890' }, 'json', 26) })],
])('warns once about what the tool has lost: %s', async (warning, data) => {
  expect((await read(data)).warnings).toEqual([expect.stringContaining(warning)])
})

test.each([
  [/Include raw data/, redpanda({ value: payload('\uFFFD', 'binary', 1) })],
  [/Include raw data/, redpanda({ value: payload('', 'json', 2_000_000) })],
  [/Include raw data/, redpanda({ value: payload(511, 'uint', 1) })],
  [/"payload"/, redpanda({ value: 7 })],
  [/base64/, kaf({ payload: 1, headers: [{ Key: '!', Value: null }] })],
  [/as JSON\.$/, 'timestamp,partitionID,offset,key,value,keySize,valueSize\n1,0,0,k,[1;2],1,5'],
])('rejects a record that it cannot restore (%#)', async (message, data) => {
  await expect(read(data)).rejects.toThrow(message)
})
