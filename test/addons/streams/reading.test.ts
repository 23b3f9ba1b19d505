// Tests reading compressed records, and logs whose oldest records were deleted.
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import {
  commitOffsets,
  connectClient,
  Producer,
  TransactionalProducer,
} from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { KafkaStreams, Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { purge } from '../../../src/addons/streams/runtime/topics.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest } from '../../support/full-test.ts'

const PATIENT = { timeoutMs: 300_000 }
const text = { key: Serdes.string, value: Serdes.string }
const recordOf = (value) => ({
  timestamp: Date.now(),
  key: Buffer.from('key'),
  value: Buffer.from(value),
})

async function start() {
  const kafka = await startKafka({ topics: { in: 1, out: 1, table: 1 } })
  onTestFinished(() => kafka.stop())
  const { bootstrapServers } = kafka
  const [host, port] = bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  const run = async (builder, options = {}) => {
    const all = { applicationId: 'app', bootstrapServers, ...options }
    const streams = new KafkaStreams(builder.build(), all)
    onTestFinished(() => streams.close())
    await streams.start()
    return streams
  }
  const results = async () => {
    await kafka.waitForNoLag('app', PATIENT)
    return (await kafka.records('out')).map(({ value }) => value)
  }
  return { kafka, client, run, results }
}

function copying(source = {}) {
  const builder = new StreamsBuilder()
  builder.stream('in', { ...text, ...source }).to('out')
  return builder
}

test('reads records with every compression type', async () => {
  const { client, run, results } = await start()
  const compressions = ['gzip', 'snappy', 'lz4', 'zstd'] as const
  const valueOf = (compression) => compression.repeat(100)
  for (const compression of compressions) {
    const producer = new Producer({ client, compression, codecs: new Codecs() })
    await new Promise((resolve) => producer.send('in', recordOf(valueOf(compression)), resolve))
  }
  await run(copying())
  expect(await results()).toEqual(compressions.map(valueOf))
})

fullTest(
  "a source with reset 'latest' skips only the records that retention has deleted",
  async () => {
    const { kafka, client, run, results } = await start()
    await kafka.produce('in', 'read', 'gone', 'kept')
    await commitOffsets(client, 'app', new Map([['in', new Map([[0, 1]])]]))
    await purge(client, 'in', 0, 2)
    const warn = vi.fn()
    await run(copying({ reset: 'latest' }), { warn })
    expect(await results()).toEqual(['kept'])
    expect(warn).toHaveBeenCalledWith(
      expect.stringContaining('Skipping the records at offsets 1 to 1 of partition in-0'),
    )
  },
)

test('a global table continues when the log start offset moves past its last record', async () => {
  const { kafka, client, run } = await start()
  const producer = await TransactionalProducer.open({ client, transactionalId: 'x' })
  producer.send('table', recordOf('old'))
  await producer.commit()
  await kafka.waitFor('table', () => true, PATIENT)
  const builder = copying()
  builder.globalTable('table', { ...text, as: 'all' })
  const warn = vi.fn()
  const streams = await run(builder, { warn, metadataMaxAgeMs: 50 })
  // This deletes the transaction marker too.
  await purge(client, 'table', 0, 2)
  const fault = kafka.faults.add({ api: 'Fetch', topic: 'table', times: 1, then: 'disconnect' })
  await vi.waitFor(() => expect(fault.fired).toBe(1), { timeout: PATIENT.timeoutMs })
  await kafka.produce('table', { key: 'key', value: 'new' })
  const store = streams.getKeyValueStore('all', Serdes.string, Serdes.string)
  const isStuck = () => warn.mock.calls.join().includes('OFFSET_OUT_OF_RANGE')
  await vi.waitUntil(() => store.get('key') === 'new' || isStuck(), PATIENT.timeoutMs)
  expect(store.get('key')).toBe('new')
})

test('a global table does not wait for the fetches of another', async () => {
  const { kafka, run } = await start()
  const builder = new StreamsBuilder()
  builder.globalTable('in', text)
  builder.globalTable('table', { ...text, as: 'all' })
  const streams = await run(builder)
  const fault = kafka.faults.add({ api: 'Fetch', topic: 'in', then: 'hang' })
  await vi.waitUntil(() => fault.fired > 0, PATIENT.timeoutMs)
  const store = streams.getKeyValueStore('all', Serdes.string, Serdes.string)
  for (const value of ['one', 'two']) {
    await kafka.produce('table', { key: 'key', value })
    // The fetch that hangs is sent again when it has timed out.
    await vi.waitUntil(() => store.get('key') === value || fault.fired > 1, PATIENT.timeoutMs)
  }
  expect([store.get('key'), fault.fired]).toEqual(['two', 1])
})

test('a join does not wait for an open transaction on its other input', async () => {
  const { kafka, client, run } = await start()
  await kafka.produce('table', { key: 'key', value: 'committed', timestamp: 1 })
  const producer = await TransactionalProducer.open({ client, transactionalId: 'open' })
  await new Promise((resolve) => producer.send('table', recordOf('uncommitted'), resolve))
  await kafka.produce('in', { key: 'key', value: 'order' })
  const builder = new StreamsBuilder()
  const prices = builder.table('table', text)
  builder
    .stream('in', text)
    .join(prices, (order, price) => `${order} ${price}`)
    .to('out', text)
  await run(builder)
  expect((await kafka.waitFor('out', () => true, PATIENT)).value).toBe('order committed')
  // This fails if the join had to wait until the transaction timed out.
  await producer.commit()
})
