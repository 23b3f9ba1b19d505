import { expect, test } from 'vitest'
import { murmur2, partitionOfKey } from '../../src/client/partitioner.ts'
import { produce } from '../../src/client/producer/produce.ts'
import { Producer } from '../../src/client/producer/producer.ts'
import { startKafka } from '../../src/testing/index.ts'
import { closeAll, connect } from '../testing/hazards/clients.ts'

// The published values of Apache Kafka's own hash.
test.each([
  ['21', -973_932_308],
  ['foobar', -790_332_482],
  ['a-little-bit-long-string', -985_981_536],
  ['a-little-bit-longer-string', -1_486_304_829],
  ['lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8', -58_897_971],
  ['abc', 479_470_107],
])('murmur2 of %s', (text, expected) => {
  expect(murmur2(Buffer.from(text))).toBe(expected)
})

test('a negative hash still maps to a valid partition', () => {
  expect(partitionOfKey(Buffer.from('21'), 10)).toBe((-973_932_308 & 0x7fffffff) % 10)
})

// The partitions, out of seven, that kcat 1.7.1 with librdkafka 2.0.2 chose: by default, and with
// partitioner=fnv1a_random, which imitates Sarama.
test.each([
  ['crc32', [6, 6, 5, 3, 0, 4, 3, 0]],
  ['fnv1a', [3, 4, 5, 1, 6, 4, 6, 4]],
] as const)('%s chooses the partitions that librdkafka chooses', async (partitioner, expected) => {
  const customers = ['customer-1', 'customer-2', 'customer-3']
  const keys = ['21', 'foobar', 'abc', ...customers, 'größe', 'a-little-bit-longer-string']
  const records = keys.map((key) => ({ key: Buffer.from(key), value: null, timestamp: 1 }))
  const binaryKeys = records.map(({ key }) => key.toString('latin1'))
  expect(binaryKeys.map((key) => partitionOfKey(key, 7, partitioner))).toEqual(expected)

  await using kafka = await startKafka({ topics: { once: 7, streamed: 7 } })
  const client = await connect(kafka)
  await produce(
    client,
    'once',
    records.map((record) => ({ ...record, partitioner })),
  )
  const producer = new Producer({ client, partitioner })
  await Promise.all(
    records.map((one) => new Promise((sent) => producer.send('streamed', one, sent))),
  )
  await closeAll()
  for (const topic of ['once', 'streamed']) {
    const stored = await kafka.records(topic)
    expect(keys.map((key) => stored.find((one) => one.key === key).partition)).toEqual(expected)
  }
})
