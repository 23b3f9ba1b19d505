// Runs topologies on a real in-process broker, with kafkajs writing and reading the topics.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Kafka, logLevel } from 'kafkajs'
import kafkajs from 'kafkajs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type RunningBroker, startBroker } from '../../../src/index.ts'
import {
  KafkaStreams,
  type KafkaStreamsOptions,
  Serdes,
  StreamsBuilder,
  type Topology,
} from '../../../src/addons/streams/index.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'

const GUARANTEES = ['at_least_once', 'exactly_once_v2'] as const

const text = { key: Serdes.string, value: Serdes.string }

interface Cluster {
  readonly broker: RunningBroker
  readonly kafka: Kafka
  readonly bootstrapServers: string
}

async function cluster(topics: Record<string, number>, dataDir?: string): Promise<Cluster> {
  const broker = await startBroker({ port: 0, ...(dataDir ? { dataDir } : { memory: true }) })
  onTestFinished(() => broker.stop())
  const bootstrapServers = `127.0.0.1:${broker.listeners[0]!.port}`
  const kafka = new kafkajs.Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
  const admin = kafka.admin()
  await admin.connect()
  const wanted = Object.entries(topics).map(([topic, numPartitions]) => ({ topic, numPartitions }))
  await admin.createTopics({ topics: wanted })
  await admin.disconnect()
  return { broker, kafka, bootstrapServers }
}

async function run(
  { bootstrapServers }: Cluster,
  topology: Topology,
  options: Partial<KafkaStreamsOptions> = {},
): Promise<KafkaStreams> {
  const failures: unknown[] = []
  const failed = (error: unknown) => failures.push(error)
  const all = { applicationId: 'app', bootstrapServers, failed, ...options }
  const streams = new KafkaStreams(topology, all)
  onTestFinished(async () => {
    await streams.close()
    expect(failures).toEqual([])
  })
  await streams.start()
  return streams
}

async function send({ kafka }: Cluster, topic: string, records: [string | null, string][]) {
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  await producer.connect()
  await producer.send({ topic, messages: records.map(([key, value]) => ({ key, value })) })
  await producer.disconnect()
}

/** The first `count` records of a topic, as 'key=value'. */
async function take({ kafka }: Cluster, topic: string, count: number): Promise<string[]> {
  const consumer = kafka.consumer({ groupId: `reader of ${topic} ${count}`, maxWaitTimeInMs: 50 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const found: string[] = []
  await new Promise<void>((resolve, reject) => {
    const eachMessage = async ({
      message,
    }: {
      message: { key: Buffer | null; value: Buffer | null }
    }) => {
      found.push(`${message.key?.toString()}=${message.value?.toString()}`)
      if (found.length === count) resolve()
    }
    consumer.run({ eachMessage }).catch(reject)
  })
  await consumer.disconnect()
  return found
}

function wordCount(): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream('lines', text)
    .flatMapValues((line) => line.split(' '), Serdes.string)
    .groupBy((_key, word) => word, text)
    .count({ as: 'counts' })
    .toStream()
    .mapValues(String, Serdes.string)
    .to('words')
  return builder.build()
}

test.each(sampleAt([1], GUARANTEES))(
  'counts words through a repartition topic, and continues after a restart (%s)',
  async (processingGuarantee) => {
    const on = await cluster({ lines: 2, words: 1 })
    const first = await run(on, wordCount(), { processingGuarantee })
    await send(on, 'lines', [
      ['1', 'to be or'],
      ['2', 'not to be'],
    ])
    const counted = await take(on, 'words', 6)
    expect(counted.sort()).toEqual(['be=1', 'be=2', 'not=1', 'or=1', 'to=1', 'to=2'])
    await first.close()
    const second = await run(on, wordCount(), { processingGuarantee })
    const counts = second.getKeyValueStore('counts', Serdes.string, Serdes.long)
    expect([counts.get('be'), counts.get('or'), counts.get('never')]).toEqual([2, 1, null])
    await send(on, 'lines', [['3', 'be']])
    expect((await take(on, 'words', 7)).at(-1)).toBe('be=3')
  },
)

fullTest('`await using` closes the application', async () => {
  const streams = await run(await cluster({ lines: 1, words: 1 }), wordCount())
  {
    await using _ = streams
    expect(streams.state).not.toBe('NOT_RUNNING')
  }
  expect(streams.state).toBe('NOT_RUNNING')
})

fullTest.each(GUARANTEES)(
  'a second instance takes over tasks with their state, and hands them back (%s)',
  async (processingGuarantee) => {
    const on = await cluster({ lines: 2, words: 1 })
    const first = await run(on, wordCount(), { processingGuarantee })
    const words = Array.from({ length: 40 }, (_, i): [string, string] => [`${i}`, `word-${i}`])
    await send(on, 'lines', words)
    await take(on, 'words', 40)
    const second = await run(on, wordCount(), { processingGuarantee })
    const sizes = () =>
      [first, second].map(
        (each) => each.getKeyValueStore('counts', Serdes.string, Serdes.long).size,
      )
    // The first instance releases half of its tasks shortly after they are assigned to the second.
    await send(on, 'lines', words)
    expect((await take(on, 'words', 80)).slice(40).every((each) => each.endsWith('=2'))).toBe(true)
    expect(sizes().every((size) => size > 0 && size < 40)).toBe(true)
    await second.close()
    await send(on, 'lines', words)
    expect((await take(on, 'words', 120)).slice(80).every((each) => each.endsWith('=3'))).toBe(true)
    expect(first.getKeyValueStore('counts', Serdes.string, Serdes.long).size).toBe(40)
  },
)

fullTest.each(GUARANTEES)('a broker restart loses nothing (%s)', async (processingGuarantee) => {
  const dataDir = mkdtempSync(path.join(tmpdir(), 'samsa-streams-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }))
  const on = await cluster({ lines: 1, words: 1 }, dataDir)
  let again: RunningBroker | undefined
  // These hooks run in reverse order, so the application leaves its group before the broker
  // stops.
  onTestFinished(() => again?.stop())
  await run(on, wordCount(), { processingGuarantee })
  await send(on, 'lines', [['1', 'to be']])
  await take(on, 'words', 2)
  await on.broker.stop()
  const port = Number(on.bootstrapServers.split(':')[1])
  again = await startBroker({ port, dataDir })
  await send(on, 'lines', [['2', 'not to be']])
  expect((await take(on, 'words', 5)).slice(2).sort()).toEqual(['be=2', 'not=1', 'to=2'])
})

fullTest('existing table rows are loaded before the first stream record is processed', async () => {
  const on = await cluster({ prices: 1, orders: 1, names: 3, bills: 1 })
  await send(on, 'prices', [
    ['tea', '1'],
    ['tea', '2'],
    ['rum', '9'],
  ])
  await send(on, 'names', [
    ['tea', 'Tea'],
    ['rum', 'Rum'],
  ])
  await send(on, 'orders', [
    ['tea', 'A'],
    ['rum', 'B'],
    ['ale', 'C'],
  ])
  const builder = new StreamsBuilder()
  const names = builder.globalTable('names', text)
  builder
    .stream('orders', text)
    .leftJoin(builder.table('prices', text), (order, price) => `${order}:${price}`)
    .leftJoin(
      names,
      (key) => key,
      (order, name) => `${name}:${order}`,
    )
    .to('bills', text)
  await run(on, builder.build())
  expect(await take(on, 'bills', 3)).toEqual(['tea=Tea:A:2', 'rum=Rum:B:9', 'ale=null:C:null'])
})

fullTest('an unreadable record goes to the dead letter topic, with the reason', async () => {
  const on = await cluster({ numbers: 1, doubled: 1, dead: 1 })
  const builder = new StreamsBuilder()
  builder
    .stream('numbers', { key: Serdes.string, value: Serdes.json<{ n: number }>() })
    .mapValues(({ n }) => ({ n: n * 2 }), Serdes.json<{ n: number }>())
    .to('doubled')
  const dead = { deadLetterTopic: 'dead' }
  const warn = vi.fn()
  const options = { unreadableRecords: dead, failedRecords: dead, warn }
  const streams = await run(on, builder.build(), options)
  await send(on, 'numbers', [
    ['a', '{"n":1}'],
    ['b', 'n=2'],
    ['c', 'null'],
    ['d', '{"n":4}'],
  ])
  expect(await take(on, 'doubled', 2)).toEqual(['a={"n":2}', 'd={"n":8}'])
  expect(await take(on, 'dead', 2)).toEqual(['b=n=2', 'c=null'])
  expect(streams.dropped()).toMatchObject({ unreadable: 1, failed: 1 })
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('offset 1 of numbers-0 cannot be read')],
    [expect.stringContaining('offset 2 of numbers-0 could not be processed')],
  ])
})

test('by default an unreadable record stops the application, and the error locates it', async () => {
  const on = await cluster({ numbers: 1 })
  const builder = new StreamsBuilder()
  builder.stream('numbers', { key: Serdes.string, value: Serdes.json() }).foreach(() => undefined)
  const error = await new Promise<unknown>((resolve, reject) => {
    const failed = resolve
    run(on, builder.build(), { failed }).then(() => send(on, 'numbers', [['b', 'n=2']]), reject)
  })
  expect(error).toMatchObject({
    code: 'UNREADABLE_RECORD',
    message: expect.stringMatching(/^the record at offset 0 of numbers-0 cannot be read: /),
  })
})

/** Gives a topic more partitions, and writes to the last of them. */
async function grow({ kafka }: Cluster, topic: string, count: number, record: [string, string]) {
  const admin = kafka.admin()
  await admin.connect()
  await admin.createPartitions({ topicPartitions: [{ topic, count }] })
  await admin.disconnect()
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
  await producer.connect()
  const [key, value] = record
  await producer.send({ topic, messages: [{ key, value, partition: count - 1 }] })
  await producer.disconnect()
}

fullTest('reads partitions that are added at runtime, in a global table too', async () => {
  const on = await cluster({ in: 2, names: 1, out: 1 })
  const builder = new StreamsBuilder()
  const names = builder.globalTable('names', { ...text, as: 'names' })
  builder
    .stream('in', text)
    .leftJoin(
      names,
      (key) => key,
      (value, name) => `${value} ${name}`,
    )
    .to('out', text)
  const options = { metadataMaxAgeMs: 200 }
  const both = [await run(on, builder.build(), options), await run(on, builder.build(), options)]
  await send(on, 'in', [['a', '1']])
  expect(await take(on, 'out', 1)).toEqual(['a=1 null'])
  await grow(on, 'names', 2, ['b', 'Bo'])
  const name = (streams: KafkaStreams) =>
    streams.getKeyValueStore('names', Serdes.string, Serdes.string).get('b')
  await vi.waitUntil(() => both.every((streams) => name(streams) === 'Bo'), 60_000)
  await grow(on, 'in', 4, ['b', '2'])
  expect(await take(on, 'out', 2)).toEqual(['a=1 null', 'b=2 Bo'])
})

fullTest(
  'adding partitions stops a stateful application with an error that names the topic',
  async () => {
    const on = await cluster({ lines: 2, words: 1 })
    const error = await new Promise<unknown>((resolve, reject) => {
      run(on, wordCount(), { failed: resolve, metadataMaxAgeMs: 200 }).then(
        () => grow(on, 'lines', 4, ['a', 'b']),
        reject,
      )
    })
    expect(error).toMatchObject({
      code: 'NOT_COPARTITIONED',
      message: expect.stringMatching(
        /^lines has 4 partitions \(previously 2\), but app-counts-\w+ still has 2/,
      ),
    })
  },
)

test('reports missing or mismatched topics before processing starts', async () => {
  const on = await cluster({ one: 1, two: 2 })
  const missing = new StreamsBuilder()
  missing.stream(['one', 'three', 'four'], text).to('out')
  await expect(run(on, missing.build())).rejects.toMatchObject({
    code: 'MISSING_TOPIC',
    message: expect.stringContaining('three, four'),
  })
  const unequal = new StreamsBuilder()
  const two = unequal.table('two', text)
  unequal
    .stream('one', text)
    .join(two, (a, b) => a + b)
    .to('out', text)
  await expect(run(on, unequal.build())).rejects.toMatchObject({
    code: 'NOT_COPARTITIONED',
    message: expect.stringContaining('one has 1, two has 2'),
  })
})
