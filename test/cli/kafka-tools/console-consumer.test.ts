// Tests where kafka-console-consumer starts and what it commits. test/e2e/kafka-tools runs the same cases
// against Apache Kafka's tool.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { createTopic } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { launch, run } from './run-tool.ts'

let bench: BrokerHarness
beforeAll(async () => {
  const set = ['num.partitions=1', 'transaction.state.log.num.partitions=1']
  bench = await BrokerHarness.start({ set })
})
afterAll(() => bench.stop())

const TIMED = { takesTime: true }
const read = (words: string, more = {}) =>
  run(bench, `consumer --timeout-ms 200 ${words}`, { ...TIMED, ...more })
const send = (topic: string, input: string) => run(bench, `producer --topic ${topic}`, { input })

function committed(groupId: string) {
  const { groups } = bench
    .link()
    .sendRequest(OffsetFetch, 8, { groups: [{ groupId, topics: null }] })
  return groups[0]!.topics.flatMap(({ partitions }) =>
    partitions.map((one) => `${one.committedOffset} in epoch ${one.committedLeaderEpoch}`),
  )
}

function transactional(topic: string) {
  const link = bench.link()
  createTopic(link, topic)
  const producer = new TxnProducer(link, topic)
  producer.findCoordinator()
  producer.init()
  return producer
}

sampledTest(2).each(['classic', 'consumer'])(
  'a %s group that has read nothing receives records sent while it was stopped',
  async (protocol) => {
    const words = `--topic ${protocol} --group ${protocol} --command-property group.protocol=${protocol}`
    expect(await read(words)).toBe('')
    await send(protocol, 'a\nb\nc\n')
    expect(await read(words)).toBe('a\nb\nc\n')
    expect(committed(protocol)).toEqual(['3 in epoch 0'])
  },
)

test('commits past transaction markers and aborted records, leaving no lag', async () => {
  const producer = transactional('marked')
  producer.run('marked', ['kept'], true)
  producer.run('marked', ['dropped'], false)
  const words = '--topic marked --group marked --from-beginning --isolation-level read_committed'
  expect(await read(words)).toBe('kept\n')
  expect(committed('marked')).toEqual(['4 in epoch 0'])
})

test('a read_committed consumer starts before an open transaction', async () => {
  const producer = transactional('open')
  producer.add('open')
  producer.produce('open', ['late'])
  const words = '--topic open --group open --isolation-level read_committed'
  expect(await read(words)).toBe('')
  producer.end(true)
  expect(await read(words)).toBe('late\n')
})

test('applies auto.offset.reset when the committed offset has been deleted', async () => {
  await send('short', 'a\nb\nc\n')
  const words = '--topic short --group short --from-beginning'
  expect(await read(`${words} --max-messages 1`)).toBe('a\n')
  const file = { version: 1, partitions: [{ topic: 'short', partition: 0, offset: 2 }] }
  await run(bench, 'delete-records --offset-json-file /file.json', { file })
  expect(await read(words)).toBe('c\n')
})

test('reads group.id and other consumer properties from a file', async () => {
  await send('filed', 'a\nb\n')
  const file = { text: 'group.id=filed\nauto.offset.reset=earliest\n' }
  expect(await read('--topic filed --consumer.config /file.json --max-messages 1', file)).toBe(
    'a\n',
  )
  expect(await read('--topic filed --command-config /file.json', file)).toBe('b\n')
})

test('auto.offset.reset accepts by_duration and none', async () => {
  await send('aged', 'old\n')
  bench.advance(2000)
  await send('aged', 'young\n')
  const words = 'consumer --topic aged --timeout-ms 200 --command-property auto.offset.reset'
  expect(await run(bench, `${words}=by_duration:PT1S`, TIMED)).toBe('young\n')
  expect(await run(bench, `${words}=none`, TIMED)).toContain(
    'NoOffsetForPartitionException: Undefined offset with no reset policy for partitions: [aged-0]',
  )
})

test.each(['P', 'PT', 'P1DT'])('rejects auto.offset.reset=by_duration:%s', async (duration) => {
  const words = 'consumer --topic aged --timeout-ms 200 --command-property auto.offset.reset'
  expect(await run(bench, `${words}=by_duration:${duration}`, TIMED)).toContain(
    `Invalid value by_duration:${duration} for configuration auto.offset.reset`,
  )
})

fullTest('an anonymous group loses no records when a new topic matches its pattern', async () => {
  await send('wide-1', 'a\n')
  const reader = launch(bench, 'consumer --include wide-.* --from-beginning --max-messages 2')
  await reader.until(() => reader.printed.out !== '')
  await send('wide-2', 'b\n')
  await reader.until(() => reader.isOver(), 100)
  expect(reader.printed.out).toBe('a\nb\n')
})

fullTest('a consumer survives a broker restart and prints each record once', async () => {
  await send('steady', 'a\n')
  const reader = launch(
    bench,
    'consumer --topic steady --group s --from-beginning --max-messages 2',
  )
  await reader.until(() => reader.printed.out !== '')
  await bench.stop()
  await bench.start()
  await send('steady', 'b\n')
  await reader.until(() => reader.isOver(), 20)
  expect(reader.printed.out).toBe('a\nb\n')
  expect(committed('s')[0]).toMatch(/^2 in/)
})

test('consumer-perf --group commits offsets for that group', async () => {
  await send('load', 'a\nb\nc\n')
  const line = 'consumer-perf --topic load --group load --hide-header --num-records 2'
  expect((await run(bench, line, TIMED)).split(', ')[4]).toBe('2')
  expect(await read('--topic load --group load')).toBe('c\n')
})

test.each([
  ['--command-property auto.offset.reset=first', 'for configuration auto.offset.reset'],
  ['--isolation-level committed', 'for configuration isolation.level'],
  ['--group g --partition 0', 'Options group and partition cannot be specified together.'],
  ['--from-beginning --offset 1', 'The partition is required when offset is specified.'],
  ['--from-beginning --partition 0 --offset 1', 'from-beginning and offset cannot be specified'],
  ['--group a --command-property group.id=b', 'do not match'],
  ['--from-beginning --command-property auto.offset.reset=latest', "Can't simultaneously specify"],
])('rejects %s instead of ignoring it', async (words, sentence) => {
  expect(await read(`--topic t ${words}`)).toContain(sentence)
})
