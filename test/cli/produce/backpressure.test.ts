// One chunk of input can exceed the producer's buffer, because options add to each of its lines.
import { expect, test } from 'vitest'
import { Sender } from '../../../src/cli/produce/sender.ts'
import { clientOf, passing, recordsOf } from '../../support/broker-client.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fakeContext } from '../fake-context.ts'

test('waits for room in the buffer, and keeps the order', async () => {
  const harness = await BrokerHarness.start({ set: ['num.partitions=1'] })
  const client = await clientOf(harness)
  const options = { hasOwnPartitions: false, maxPendingBytes: 50_000 }
  const sender = new Sender(fakeContext({ clock: harness.clock }), client, 't', options)
  const headers = [{ key: 'h', value: Buffer.alloc(10_000) }]
  const values = Array.from({ length: 30 }, (_, i) => `${i}`)
  const lines = values.map((value, line) => {
    return { line, record: { timestamp: 1, key: null, value: Buffer.from(value), headers } }
  })
  await passing(harness, sender.send(lines))
  const records = await passing(harness, recordsOf(client, 't'))
  expect(records.map(({ value }) => String(value))).toEqual(values)
})
