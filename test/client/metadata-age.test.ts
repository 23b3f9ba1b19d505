import { expect, test } from 'vitest'
import { Producer } from '../../src/client/index.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { clientOf, passing } from '../support/broker-client.ts'
import { increasePartitions } from '../../src/client/admin/topics.ts'

test('by default, keys reach the new partitions of a topic within a minute', async () => {
  const bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  const producer = new Producer({ client: await clientOf(bench) })
  const send = (key: number) =>
    new Promise((resolve) => {
      const record = { timestamp: 1, key: Buffer.from(`${key}`), value: null }
      producer.send('t', record, (_error, _offset, partition) => resolve(partition))
    })
  const partitionsUsed = async () =>
    new Set(await passing(bench, Promise.all(Array.from({ length: 60 }, (_, i) => send(i))))).size
  expect(await partitionsUsed()).toBe(1)
  await passing(bench, increasePartitions(await clientOf(bench), ['t'], 6))
  bench.advance(60_000)
  expect(await partitionsUsed()).toBe(6)
})
