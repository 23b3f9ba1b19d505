// Sends records that were partitioned and encoded in advance, and reads a backlog.
import { expect, test } from 'vitest'
import { Codecs } from '../../protocol/records/index.ts'
import { Consumer, partitionOfKey, Producer, type RecordBuffer } from '../../src/client/index.ts'
import type { RecordView } from '../../src/client/records/record-view.ts'
import { recordsOf } from '../support/broker-client.ts'
import { send, startHarness } from './cluster-harness.ts'

function filled(
  producer: Producer,
  keys: Iterable<string>,
  value: string,
  timestamp = 5,
): RecordBuffer {
  const buffer = producer.createBuffer('t')
  const headers = [{ key: 'h', value: Buffer.from(value) }]
  for (const key of keys) buffer.add({ timestamp, key, value, headers })
  return buffer
}

function sendAll(producer: Producer, buffer: RecordBuffer) {
  return new Promise((resolve) =>
    producer.sendAll(buffer, (error, offset) => resolve(error ?? offset)),
  )
}

test('buffers for one partition are combined, with their timestamps and headers', async () => {
  const { create, newClient, pass, admin } = await startHarness()
  await create('t', 1)
  const producer = new Producer({ client: newClient() })
  await pass(send(producer, 't', { value: 'first' }))
  const buffers = [filled(producer, 'ab', '1', 2 ** 35), filled(producer, 'c', '2', 7)]
  expect(await pass(Promise.all(buffers.map((one) => sendAll(producer, one))))).toEqual([2, 3])
  const records = (await pass(recordsOf(admin, 't'))).slice(1)
  expect(
    records.map((one) => `${one.key}${one.value}${one.headers[0].value} ${one.timestamp}`),
  ).toEqual([`a11 ${2 ** 35}`, `b11 ${2 ** 35}`, 'c22 7'])
})

test.each(['unknown', 'recreated'])(
  'a buffer for a topic that was %s is partitioned again',
  async (state) => {
    const { create, remove, newClient, pass } = await startHarness()
    const producer = new Producer({ client: newClient() })
    if (state === 'recreated') {
      await create('t', 2)
      await pass(send(producer, 't', { value: 'old' }))
      await remove('t')
    }
    const buffers = ['1', '2'].map((value) => filled(producer, 'abcdefgh', value))
    await create('t', 5)
    await pass(Promise.all(buffers.map((one) => sendAll(producer, one))))
    const records = await pass(recordsOf(newClient(), 't'))
    for (const key of 'abcdefgh') {
      const partition = partitionOfKey(Buffer.from(key), 5)
      const own = records.filter((one) => `${one.key}` === key)
      expect(own.map((one) => `${one.partition} ${one.value}`)).toEqual([
        `${partition} 1`,
        `${partition} 2`,
      ])
    }
  },
)

test('a record that is too large fails its buffer, and the other records are written', async () => {
  const { create, newClient, pass, admin } = await startHarness({ set: ['message.max.bytes=1000'] })
  await create('t', 1)
  const producer = new Producer({ client: newClient() })
  await pass(send(producer, 't', { key: 'a', value: '' }))
  const buffer = filled(producer, ['b', 'x'.repeat(2000), 'c'], '')
  expect(await pass(sendAll(producer, buffer))).toMatchObject({ code: 'MESSAGE_TOO_LARGE' })
  expect((await pass(recordsOf(admin, 't'))).map(({ key }) => `${key}`)).toEqual(['a', 'b', 'c'])
})

test('pollBacklog returns the records that are known to exist, and does not wait for more', async () => {
  const { cluster, create, newClient, pass, write } = await startHarness()
  await create('t', 1)
  // One Fetch returns at most two of these.
  for (const letter of 'abcde') await write('t', [letter.repeat(400_000)])
  const consumer = new Consumer({
    client: newClient(),
    codecs: new Codecs(),
    reset: () => 'earliest',
  })
  consumer.assign([{ topic: 't', partition: 0 }])
  const options = { timeoutMs: 10_000, maxRecords: 1, asViews: true }
  const letters: string[] = []
  const start = cluster.clock.monotonic()
  for (let polled = await pass(consumer.poll(options)); polled.length > 0;) {
    letters.push(String.fromCharCode(polled[0].records[0].value![0]))
    expect(consumer.hasBacklog()).toBe(letters.length < 5)
    polled = await pass(consumer.pollBacklog(options))
  }
  expect(letters.join('')).toBe('abcde')
  expect(cluster.clock.monotonic() - start).toBeLessThan(options.timeoutMs)
  await pass(consumer.close())
})

test('a view decodes its headers only when they are read, and they count towards maxBytes', async () => {
  const { create, newClient, pass } = await startHarness()
  await create('t', 1)
  const producer = new Producer({ client: newClient() })
  const value = 'v'.repeat(200)
  await pass(sendAll(producer, filled(producer, 'abc', value)))
  const codecs = new Codecs()
  const consumer = new Consumer({ client: newClient(), codecs, reset: () => 'earliest' })
  consumer.assign([{ topic: 't', partition: 0 }])
  const maxBytes = 3 * `ah${value}${value}`.length - 1
  const [{ records }] = await pass(consumer.poll({ timeoutMs: 10_000, maxBytes, asViews: true }))
  expect(records).toHaveLength(2)
  const { bytes, headersStart, headers } = Object.assign({}, records[0] as RecordView)
  expect(headers).toBeUndefined()
  bytes[headersStart + 1] = 'H'.charCodeAt(0)
  expect(records.map((one) => one.headers.map(({ key }) => key))).toEqual([['H'], ['h']])
  await pass(consumer.close())
})
