// Tests that task output reaches its topics despite errors from the cluster.
import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { connectClient, consume, Producer } from '../../../src/client/index.ts'
import { partitionOfKey } from '../../../src/client/partitioner.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { KafkaStreams, Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { GUARANTEES, SAMPLED_GUARANTEES } from './stage.ts'
import { fullTest } from '../../support/full-test.ts'

const PATIENT = { timeoutMs: 300_000 }
const ABORTABLE = { error: 'TRANSACTION_ABORTABLE' } as const
const text = { key: Serdes.string, value: Serdes.string }

async function cluster(options) {
  const kafka = await startKafka(options)
  onTestFinished(() => kafka.stop())
  return kafka
}

/** `stopped` resolves with the error if the application fails. */
async function run({ bootstrapServers }, builder, options = {}) {
  let failed
  const stopped = new Promise((resolve) => (failed = resolve))
  const all = { applicationId: 'app', bootstrapServers, failed, ...options }
  const streams = new KafkaStreams(builder.build(), all)
  onTestFinished(() => streams.close())
  await streams.start()
  return { streams, stopped }
}

function keyFor(partition, partitions) {
  const keys = Array.from({ length: 50 }, (_, i) => `key ${i}`)
  return keys.find((key) => partitionOfKey(Buffer.from(key), partitions) === partition)
}

async function valuesOf(kafka, topic, count) {
  await kafka.waitFor(topic, (_record, all) => all.length >= count, PATIENT)
  return (await kafka.records(topic)).map(({ value }) => value)
}

fullTest.each(GUARANTEES)(
  "results for two partitions arrive after one moves to the other's leader (%s)",
  async (processingGuarantee) => {
    const kafka = await cluster({ brokers: 3, topics: { in: 1, out: 2 } })
    await kafka.moveLeader('out', 0, 1)
    await kafka.moveLeader('out', 1, 2)
    const builder = new StreamsBuilder()
    builder
      .stream('in', text)
      .flatMap((_key, value) => [0, 1].map((to) => [keyFor(to, 2), `${value} ${to}`]), text)
      .to('out')
    await run(kafka, builder, { processingGuarantee })
    await kafka.produce('in', 'before')
    await kafka.waitForNoLag('app', PATIENT)
    await kafka.moveLeader('out', 1, 1)
    await kafka.produce('in', 'after')
    await kafka.waitForNoLag('app', PATIENT)
    expect(await valuesOf(kafka, 'out', 4)).toEqual(['before 0', 'after 0', 'before 1', 'after 1'])
  },
)

test('headers pass through in order, with any name and with null values', async () => {
  const kafka = await cluster({ topics: { in: 1, out: 1 } })
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  const named = ['toString', 'constructor', '__proto__', '7', 'toString'].map((key, i) => [
    key,
    `${i}`,
  ])
  const headers = [...named, ['none', null]].map(([key, value]) => {
    return { key, value: value === null ? null : Buffer.from(value) }
  })
  const record = { timestamp: Date.now(), key: null, value: Buffer.from('x'), headers }
  await new Promise((resolve) => new Producer({ client }).send('in', record, resolve))
  const builder = new StreamsBuilder()
  const pairs = (all) => all.map(({ key, value }) => [key, value && Buffer.from(value).toString()])
  let seen
  builder
    .stream('in', text)
    .process(
      (context) => (received) => {
        seen = pairs(received.headers)
        context.forward(received)
      },
      text,
    )
    .to('out')
  const { stopped } = await run(kafka, builder)
  expect(await Promise.race([stopped, valuesOf(kafka, 'out', 1)])).toEqual(['x'])
  expect(seen).toEqual([...named, ['none', null]])
  const written = []
  for await (const records of consume(client, 'out', { codecs: new Codecs() })) {
    written.push(...records.map((each) => pairs(each.headers)))
  }
  expect(written).toEqual([[...named, ['none', null]]])
})

test('results reach a partition that was added while the application was running', async () => {
  const kafka = await cluster({ topics: { in: 1, out: 1 } })
  const builder = new StreamsBuilder()
  builder.stream('in', text).to('out')
  let skipped = 0
  const monotonic = () => performance.now() + skipped
  const clock = systemClock({ now: Date.now, monotonic, setImmediate })
  await run(kafka, builder, { clock })
  const key = keyFor(1, 2)
  await kafka.produce('in', { key, value: 'before' })
  await valuesOf(kafka, 'out', 1)
  const admin = new Kafka({ ...kafka.clientSettings().kafkajs, logLevel: logLevel.NOTHING }).admin()
  await admin.createPartitions({ topicPartitions: [{ topic: 'out', count: 2 }] })
  await admin.disconnect()
  // This makes the application's metadata expire.
  skipped = 300_000
  await kafka.produce('in', { key, value: 'after' })
  await kafka.waitForNoLag('app', PATIENT)
  expect((await kafka.records('out')).map(({ partition }) => partition)).toEqual([0, 1])
})

fullTest(
  'records that waited for another topic are read again after a failed transaction',
  async () => {
    const kafka = await cluster({ topics: { left: 1, right: 1, out: 1 } })
    const now = Date.now()
    await kafka.produce('left', { value: 'first', timestamp: now })
    await kafka.produce('right', { value: 'second', timestamp: now + 1 })
    const fault = kafka.faults.add({ api: 'EndTxn', times: 1, then: ABORTABLE })
    const builder = new StreamsBuilder()
    builder.stream('left', text).merge(builder.stream('right', text)).to('out')
    await run(kafka, builder, { processingGuarantee: 'exactly_once_v2' })
    expect(await valuesOf(kafka, 'out', 2)).toEqual(['first', 'second'])
    expect(fault.fired).toBe(1)
  },
)

fullTest('a task recovers after its transaction times out', async () => {
  const kafka = await cluster({ topics: { in: 1, out: 1 } })
  const builder = new StreamsBuilder()
  builder.stream('in', text).to('out')
  const { stopped } = await run(kafka, builder, { processingGuarantee: 'exactly_once_v2' })
  const then = { error: 'INVALID_PRODUCER_EPOCH' } as const
  const fault = kafka.faults.add({ api: 'EndTxn', times: 1, then })
  await kafka.produce('in', 'once')
  expect(await Promise.race([valuesOf(kafka, 'out', 1), stopped])).toEqual(['once'])
  expect(fault.fired).toBe(1)
})

/** Builds a topology that sends `value` once from a wall-clock punctuator. */
function punctuating(value) {
  const builder = new StreamsBuilder()
  const processor = (context) => {
    const schedule = context.schedule(1, 'wall-clock-time', (timestamp) => {
      schedule.cancel()
      context.forward({ key: null, value, timestamp, headers: [] })
    })
    return () => undefined
  }
  builder.stream('in', text).process(processor).to('out', text)
  return builder
}

test.each(SAMPLED_GUARANTEES)(
  'a punctuator result that Kafka rejects stops the application (%s)',
  async (processingGuarantee) => {
    const out = { config: { 'max.message.bytes': '100' } }
    const kafka = await cluster({ topics: { in: 1, out } })
    const { stopped } = await run(kafka, punctuating('x'.repeat(200)), { processingGuarantee })
    expect(await stopped).toMatchObject({ code: 'MESSAGE_TOO_LARGE' })
  },
)

fullTest.each([
  'NOT_COORDINATOR',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
] as const)(
  "a task resumes without new input after its punctuator's transaction fails with %s",
  async (error) => {
    const kafka = await cluster({ topics: { in: 1, out: 1 } })
    const fault = kafka.faults.add({ api: 'EndTxn', times: 1, then: { error } })
    await run(kafka, punctuating('tick'), { processingGuarantee: 'exactly_once_v2' })
    expect(await valuesOf(kafka, 'out', 1)).toEqual(['tick'])
    expect(fault.fired).toBe(1)
  },
)

fullTest(
  'a task that starts at the log end keeps that position if its first transaction fails',
  async () => {
    const kafka = await cluster({ topics: { in: 1, out: 1 } })
    await kafka.produce('in', 'old')
    const builder = new StreamsBuilder()
    builder.stream('in', { ...text, reset: 'latest' }).to('out')
    await run(kafka, builder, { processingGuarantee: 'exactly_once_v2' })
    const fault = kafka.faults.add({ api: 'Produce', topic: 'out', times: 1, then: ABORTABLE })
    await kafka.produce('in', 'new')
    expect(await valuesOf(kafka, 'out', 1)).toEqual(['new'])
    expect(fault.fired).toBe(1)
  },
)

test('truncates a fractional timestamp, and reports a header value that is not bytes', async () => {
  const kafka = await cluster({ topics: { in: 1, out: 1 } })
  const builder = new StreamsBuilder()
  const processor = (context) => (record) => {
    const headers = record.value === 'bad' ? [{ key: 'trace', value: 'text' }] : []
    context.forward({ ...record, timestamp: 1000.5, headers })
  }
  builder.stream('in', text).process(processor, text).to('out')
  const { stopped } = await run(kafka, builder)
  await kafka.produce('in', 'good')
  expect(await kafka.waitFor('out', () => true, PATIENT)).toMatchObject({ timestamp: 1000 })
  await kafka.produce('in', 'bad')
  expect(await stopped).toMatchObject({
    message: expect.stringContaining('Invalid header in a record for topic out'),
  })
})

fullTest('a task is reopened while the former leader of its changelog is still down', async () => {
  const kafka = await cluster({ brokers: 3, topics: { in: 1, out: 1 } })
  const builder = new StreamsBuilder()
  builder
    .stream('in', text)
    .groupByKey()
    .count({ as: 'counts' })
    .toStream()
    .mapValues(String, Serdes.string)
    .to('out')
  await kafka.createTopic('app-counts-changelog', { config: { 'cleanup.policy': 'compact' } })
  await kafka.moveLeader('app-counts-changelog', 0, 3)
  await run(kafka, builder, { processingGuarantee: 'exactly_once_v2' })
  await kafka.stopBroker(3)
  const fault = kafka.faults.add({ api: 'TxnOffsetCommit', times: 1, then: ABORTABLE })
  await kafka.produce('in', { key: 'word', value: 'once' })
  expect(await valuesOf(kafka, 'out', 1)).toEqual(['1'])
  expect(fault.fired).toBe(1)
})

test('a failed commit is retried without waiting for the next record', async () => {
  const kafka = await cluster({ topics: { in: 1, out: 1 } })
  const builder = new StreamsBuilder()
  builder.stream('in', text).to('out')
  // This clock never fires timers that are more than five seconds away.
  const real = systemClock()
  const at = (deadline, ring) =>
    real.at(deadline, deadline > real.monotonic() + 5000 ? () => undefined : ring)
  await run(kafka, builder, { clock: { ...real, at }, processingGuarantee: 'at_least_once' })
  const then = { error: 'REQUEST_TIMED_OUT' } as const
  const fault = kafka.faults.add({ api: 'OffsetCommit', times: 1, then })
  await kafka.produce('in', 'once')
  await kafka.waitForNoLag('app', PATIENT)
  expect([fault.fired, await valuesOf(kafka, 'out', 1)]).toEqual([1, ['once']])
})
