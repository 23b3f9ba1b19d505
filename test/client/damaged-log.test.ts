// Readers of a partition whose log is damaged. The protocol lists CORRUPT_MESSAGE as retriable, but
// reading again does not help, and the Java consumer throws it too.
import { expect, test } from 'vitest'
import { Codecs } from '../../protocol/records/index.ts'
import { consume, Consumer } from '../../src/client/index.ts'
import { BrokerHarness, DATA } from '../support/broker-harness.ts'
import { clientOf, passing } from '../support/broker-client.ts'
import { append, createTopic } from '../support/requests.ts'

const codecs = new Codecs()

async function start() {
  const bench = await BrokerHarness.start()
  createTopic(bench.link(), 't')
  append(bench.link(), 't', ['one'])
  await bench.stop()
  await bench.start()
  const file = bench.memory.open(`${DATA}/t-0/00000000000000000000.log`, 'read-write')
  file.write(Buffer.alloc(20), 0, 20, 0)
  file.close()
  return { bench, client: await clientOf(bench) }
}

test.each([
  ['to the end', {}],
  ['following', { follow: true, onRetriableError: () => undefined }],
])('consume rejects with CORRUPT_MESSAGE without retrying: %s', async (_, options) => {
  const { bench, client } = await start()
  const began = bench.clock.monotonic()
  const first = consume(client, 't', { codecs, ...options }).next()
  await expect(passing(bench, first)).rejects.toThrow('fetch t-0: CORRUPT_MESSAGE')
  expect(bench.clock.monotonic() - began).toBeLessThan(1000)
})

test('a poll rejects with CORRUPT_MESSAGE', async () => {
  const { bench, client } = await start()
  const consumer = new Consumer({ client, codecs, reset: () => 'earliest' })
  consumer.assign([{ topic: 't', partition: 0 }])
  const polled = passing(bench, consumer.poll({ timeoutMs: 5000 }))
  await expect(polled).rejects.toThrow('fetch t-0: CORRUPT_MESSAGE')
  await passing(bench, consumer.close())
})
