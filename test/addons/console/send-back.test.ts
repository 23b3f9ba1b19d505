import { expect, test } from 'vitest'
import { deadLetterOf } from '../../../src/addons/console/dead-letter.ts'
import { ConsoleHarness } from './console-harness.ts'

const texts = (...pairs) => pairs.map(([name, text]) => [name, { text }] as const)
const BINARY = { base64: '/wAB' }
const STREAMS = texts(
  ['__streams.errors.topic', 'orders'],
  ['__streams.errors.partition', '1'],
  ['__streams.errors.exception', 'Bad'],
)

async function withLetters(...all) {
  const harness = await ConsoleHarness.start()
  await harness.create('orders', 2)
  await harness.create('dead', 1)
  const records = all.map((headers) => ({
    key: null,
    value: BINARY,
    headers,
    partition: 0,
    timestamp: null,
  }))
  await harness.sendRequest('produce', { topic: 'dead', records })
  const places = all.map((_, offset) => ({ partition: 0, offset }))
  return {
    sendBack: () =>
      harness.sendRequest('sendBack', { topic: 'dead', to: 'orders', records: places }),
    copy: () => harness.sendRequest('record', { topic: 'orders', partition: 1, offset: 0 }),
  }
}

test.each([
  [
    'Spring',
    texts(
      ['kafka_dlt-original-topic', 'orders'],
      ['kafka_dlt-original-partition', '\0\0\0\x01'],
      ['kafka_dlt-original-topic', 'second'],
      ['kafka_dlt-exception-fqcn', 'Wrapper'],
      ['kafka_dlt-exception-cause-fqcn', 'Bad'],
    ),
  ],
  [
    "Spring's retry topics",
    texts(
      ['kafka_original-topic', 'orders'],
      ['kafka_original-partition', '\0\0\0\x01'],
      ['kafka_dlt-original-consumer-group', 'g'],
      ['kafka_exception-fqcn', 'Bad'],
      ['retry_topic-attempts', '\0\0\0\x03'],
    ),
  ],
  [
    'Connect',
    texts(
      ['__connect.errors.topic', 'orders'],
      ['__connect.errors.partition', '1'],
      ['__connect.errors.exception.class.name', 'Bad'],
    ),
  ],
  ['Streams', STREAMS],
  [
    'Spring Cloud Stream',
    texts(
      ['x-original-topic', 'orders'],
      ['x-original-partition', '\0\0\0\x01'],
      ['x-original-timestamp-type', 'CreateTime'],
      ['x-exception-fqcn', 'Bad'],
    ),
  ],
  [
    "an application that writes Spring Cloud Stream's headers as text",
    texts(
      ['x-original-topic', 'orders'],
      ['x-original-partition', '1'],
      ['x-exception-fqcn', 'Bad'],
    ),
  ],
])('sends a dead letter of %s to its partition, with only its own headers', async (_, headers) => {
  const own = texts(['kafka_correlationId', '7'], ['x-original-url', '/'], ['x-exception-id', '7'])
  expect(deadLetterOf(headers)?.exception).toBe('Bad')
  const { sendBack, copy } = await withLetters([...own, ...headers])
  expect(await sendBack()).toMatchObject({ left: [], failure: null })
  expect(await copy()).toMatchObject({ key: null, value: BINARY, headers: own })
})

test.each([
  ['names another topic', texts(['__connect.errors.topic', 'payments'])],
  ['was already aggregated', [...STREAMS, ...texts(['__samsa.errors.result.timestamp', '1'])]],
  ['came from MQTT', texts(['mqtt.error', 'not JSON'])],
])('writes nothing if one record %s', async (_, headers) => {
  const { sendBack, copy } = await withLetters(STREAMS, headers)
  await expect(sendBack()).rejects.toThrow('offset 1 of dead-0 is not a dead letter from orders')
  await expect(copy()).rejects.toThrow('no record')
})

test('reads a partition number whose bytes are not UTF-8', () => {
  const partition = ['kafka_original-partition', { base64: 'AAAAyA==' }] as const
  expect(
    deadLetterOf([...texts(['kafka_original-topic', 'a']), partition])?.origin?.partition,
  ).toBe(200)
})

test('undoes only the last failure of a record that has failed in two frameworks', async () => {
  const earlier = texts(['kafka_dlt-original-topic', 'carts'], ['kafka_dlt-exception-fqcn', 'Old'])
  expect(deadLetterOf([...earlier, ...STREAMS])?.exception).toBe('Bad')
  const { sendBack, copy } = await withLetters([...earlier, ...STREAMS])
  await sendBack()
  expect((await copy()).headers).toEqual(earlier)
})

test('rejects a dead letter whose offset now has another record', async () => {
  const harness = await ConsoleHarness.start()
  const topic = 'dead'
  const fill = async (text) => {
    await harness.create(topic, 1)
    const letter = { key: null, value: { text }, headers: STREAMS, partition: 0, timestamp: 5 }
    await harness.sendRequest('produce', { topic, records: [letter] })
    const place = { topic, partition: 0, offset: 0 }
    return [{ ...place, fingerprint: (await harness.sendRequest('record', place)).fingerprint }]
  }
  await harness.create('orders', 2)
  const old = await fill('anna')
  await harness.sendRequest('deleteTopic', { topic })
  const current = await fill('bert')
  expect(await harness.sendRequest('hasRecords', { records: old })).toBe(false)
  expect(await harness.sendRequest('hasRecords', { records: current })).toBe(true)
  const send = (records) => harness.sendRequest('sendBack', { topic, to: 'orders', records })
  await expect(send(old)).rejects.toThrow('dead-0 now has another record')
  expect((await send(current)).written).toEqual([{ partition: 1, offset: 0, count: 1 }])
})
