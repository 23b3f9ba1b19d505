import { expect, test } from 'vitest'
import { ConsoleHarness } from './console-harness.ts'

const texts = (...pairs) => pairs.map(([name, text]) => [name, { text }] as const)
const STREAMS = texts(
  ['__streams.errors.topic', 'orders'],
  ['__streams.errors.partition', '1'],
  ['__streams.errors.exception', 'Bad'],
)

async function withLetters(...all) {
  const harness = await ConsoleHarness.start()
  await harness.create('orders', 2)
  await harness.create('dead', 1)
  const records = all.map((headers, i) => ({
    key: null,
    value: { text: `letter ${i}` },
    headers,
    partition: 0,
    timestamp: null,
  }))
  await harness.sendRequest('produce', { topic: 'dead', records })
  const requestFor = (offsets) => ({
    topic: 'dead',
    records: offsets.map((offset) => ({ partition: 0, offset, to: 'orders' })),
  })
  return {
    harness,
    sendBack: (offsets, more = {}) =>
      harness.sendRequest('sendBack', { ...requestFor(offsets), ...more }),
    preview: (offsets) => harness.sendRequest('previewSendBack', requestFor(offsets)),
    copy: (offset = 0) => harness.sendRequest('record', { topic: 'orders', partition: 1, offset }),
  }
}

test.each([
  [
    'names another topic',
    texts(['__connect.errors.topic', 'payments']),
    'is not a dead letter from orders',
  ],
  [
    'was already aggregated',
    [...STREAMS, ...texts(['__samsa.errors.result.timestamp', '1'])],
    'is an input that',
  ],
  ['came from MQTT', texts(['mqtt.error', 'not JSON']), 'is not a dead letter from orders'],
])('writes nothing if one record %s', async (_, headers, reason) => {
  const { sendBack, copy } = await withLetters(STREAMS, headers)
  await expect(sendBack([0, 1])).rejects.toThrow(`offset 1 of dead-0 ${reason}`)
  await expect(copy()).rejects.toThrow('no record')
})

test('writes nothing if one record no longer exists', async () => {
  const { sendBack, copy } = await withLetters(STREAMS)
  await expect(sendBack([0, 1])).rejects.toThrow('offset 1 of dead-0 was deleted')
  await expect(copy()).rejects.toThrow('no record')
})

test('sends only the chosen dead letters, and again only by choice', async () => {
  const { sendBack, preview, copy } = await withLetters(STREAMS, STREAMS, STREAMS)
  expect((await sendBack([2, 0])).targets).toEqual([{ topic: 'orders', count: 2 }])
  expect((await preview([0, 1, 2])).found).toEqual({ new: 1, sent: 2, unknown: 0 })
  await sendBack([0, 1, 2])
  await sendBack([0], { resend: 'all' })
  const values = await Promise.all([0, 1, 2, 3].map(async (offset) => (await copy(offset)).value))
  expect(values).toEqual([0, 2, 1, 0].map((i) => ({ text: `letter ${i}` })))
  await expect(copy(4)).rejects.toThrow('no record')
})

test('sends an edited dead letter to its partition, and counts it as sent back', async () => {
  const { sendBack, preview, copy } = await withLetters(STREAMS)
  const record = {
    key: { text: 'k' },
    value: { text: '6869' },
    headers: texts(['fixed', 'yes']),
    partition: 0,
    timestamp: null,
  }
  await sendBack([0], { edit: { record, encoders: { value: { as: 'hex' } } } })
  expect(await copy()).toMatchObject({
    key: { text: 'k' },
    value: { text: 'hi' },
    headers: [
      ['fixed', { text: 'yes' }],
      ['samsa.dead-letter', { text: expect.stringMatching(/:0:0$/) }],
    ],
  })
  expect((await preview([0])).found.sent).toBe(1)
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
  const send = (records) =>
    harness.sendRequest('sendBack', {
      topic,
      records: records.map((one) => ({ ...one, to: 'orders' })),
    })
  await expect(send(old)).rejects.toThrow('dead-0 now has another record')
  expect((await send(current)).targets).toEqual([{ topic: 'orders', count: 1 }])
})
