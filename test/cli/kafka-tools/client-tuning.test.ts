// The client properties and options of the console tools and the producer performance test.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { BatchView, nextBatch } from '../../../protocol/records/index.ts'
import {
  consoleConsumer,
  consoleConsumerTool,
} from '../../../src/cli/kafka-tools/console-consumer.ts'
import { parseToolOptions } from '../../../src/cli/kafka-tools/options.ts'
import { withCommandConfig } from '../../../src/cli/shared/command-config.ts'
import { ROUND_ROBIN } from '../../../src/client/consumer/assignor.ts'
import { fetchBatches } from '../../../src/client/index.ts'
import { clientOf, passing } from '../../support/broker-client.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { failRequests } from '../../support/failing-requests.ts'
import { append, createTopic, readAll } from '../../support/requests.ts'
import { fakeContext } from '../fake-context.ts'
import { launch, run } from '../run-client-command.ts'
import { sayings } from './run-tool.ts'

const SET = '--command-property'
const PERF = 'producer-perf --topic t --num-records 6 --throughput'

async function start(partitions = 1, configs = {}) {
  const set = ['group.initial.rebalance.delay.ms=0', 'transaction.state.log.num.partitions=1']
  const broker = await BrokerHarness.start({ set })
  createTopic(broker.link(), 't', { partitions, configs })
  return {
    broker,
    tool: (line: string, input = '1\n2\n3\n4\n5\n6\n') =>
      sayings(broker, line, { input, text: 'a;b', takesTime: true }),
    contents: () =>
      Array.from({ length: partitions }, (_, i) => readAll(broker.link(), 't', i).join('')).sort(),
    batches: async () => {
      const client = await clientOf(broker)
      const from = { topic: await passing(broker, client.topic('t')), wanted: new Map([[0, 0]]) }
      const limits = { maxWaitMs: 0, maxBytes: 1e6, partitionMaxBytes: 1e6, committed: true }
      const [{ bytes }] = await passing(broker, fetchBatches(client, from, limits))
      const found: BatchView[] = []
      for (let at = 0; at < bytes.length; at += nextBatch(bytes, at, bytes.length))
        found.push(new BatchView(bytes, at))
      return found
    },
  }
}

test.each([
  ['client.id=x', ['', '', '123456']],
  ['partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner', ['14', '25', '36']],
])('the console producer places lines without keys with %s', async (property, expected) => {
  const { tool, contents } = await start(3)
  await tool(`producer --topic t ${SET} ${property}`)
  expect(contents()).toEqual(expected)
})

test('partitioner.ignore.keys keeps different keys together', async () => {
  const { tool, contents } = await start(3)
  await tool(
    `producer --topic t --reader-property parse.key=true ${SET} partitioner.ignore.keys=true`,
    'a\t1\nb\t2\nc\t3\nd\t4\n',
  )
  expect(contents()).toEqual(['', '', '1234'])
})

test.each([
  ['producer --topic t', 1],
  ['producer --topic t --sync', 6],
  ['producer --topic t --batch-size 0', 6],
  [`${PERF} -1 --record-size 9 ${SET} batch.size=0`, 6],
])('%s writes %i batches', async (line, count) => {
  const { tool, batches } = await start()
  await tool(line)
  expect(await batches()).toHaveLength(count)
})

test('linger.ms collects the records of a slow test, and does not delay its end', async () => {
  const { tool, batches } = await start()
  await tool(`${PERF} 10 --record-size 9 ${SET} linger.ms=100000`)
  expect((await batches()).length).toBeLessThanOrEqual(2)
})

test('applies enable.idempotence, max.request.size and retries, and rejects an unknown class', async () => {
  const { tool, batches } = await start()
  const { out } = await tool(`producer --topic t ${SET} partitioner.class=my.Own`)
  expect(out).toContain('Invalid value my.Own for configuration partitioner.class')
  await tool(
    `producer --topic t ${SET} enable.idempotence=false ${SET} metadata.max.age.ms=9000000000`,
  )
  expect((await batches())[0].producerId).toBe(-1)
  await expect(
    tool(`producer --topic t ${SET} max.request.size=200`, 'x'.repeat(200)),
  ).rejects.toThrow('max.request.size')
  failRequests('Produce')
  await expect(tool('producer --topic t --message-send-max-retries 1')).rejects.toThrow(
    'Produce failed',
  )
})

test.each([
  [`consumer --topic t ${SET} fetch.max.bytes=3000000000`, '3000000000 for configuration fetch'],
  ['producer --topic t --batch-size x', 'x for configuration batch.size'],
  [`producer --topic t ${SET} retries=-1`, '-1 for configuration retries'],
  [`producer --topic t ${SET} enable.idempotence=no`, 'no for configuration enable.idempotence'],
  [
    `consumer --topic t ${SET} heartbeat.interval.ms=9000 ${SET} session.timeout.ms=9000`,
    '9000 for configuration heartbeat.interval.ms',
  ],
  [`consumer --topic t ${SET} heartbeat.interval.ms=60000`, '60000 for configuration heartbeat'],
])('%s fails and writes nothing', async (line, message) => {
  const { tool, batches } = await start()
  expect((await tool(line)).out).toContain(`Invalid value ${message}`)
  expect(await batches()).toEqual([])
})

test.each(['--transactional-id x', '--transaction-duration-ms 900', `${SET} transactional.id=x`])(
  'the performance test commits a transaction with %s',
  async (words) => {
    const { tool, batches } = await start()
    await tool(`${PERF} -1 --record-size 9 ${words}`)
    expect((await batches()).map((one) => [one.isTransactional, one.isControl])).toEqual([
      [true, false],
      [true, true],
    ])
  },
)

test('the performance test varies its values, splits a file and reports the steady state', async () => {
  const { broker, tool, contents } = await start()
  const { out } = await tool(`${PERF} -1 --record-size 20 --warmup-records 2`)
  expect(out).toMatch(/^6 records sent.*\n4 steady state records sent/)
  expect(new Set(readAll(broker.link(), 't')).size).toBe(6)
  await tool(`${PERF} -1 --payload-file /file.json --payload-delimiter ;`)
  expect(contents()[0]).toMatch(/ababab$/)
})

test.each(['classic', 'consumer'])(
  'a static console consumer stays in its %s group',
  async (name) => {
    const { broker, tool } = await start()
    await tool(
      `consumer --topic t --group g --timeout-ms 2000 ${SET} group.instance.id=one ${SET} group.protocol=${name}`,
    )
    expect(JSON.parse((await run(broker, 'groups describe g --json')).out).members).toMatchObject([
      { instanceId: 'one' },
    ])
  },
)

test('the console consumer applies allow.auto.create.topics, its assignor and its session', async () => {
  const { tool } = await start()
  const line = `consumer --group g --timeout-ms 1000 ${SET}`
  await tool(`${line} allow.auto.create.topics=false --topic typo`)
  expect((await tool('topics --list')).out).not.toContain('typo')
  await expect(tool(`${line} session.timeout.ms=1 --topic t`)).rejects.toThrow(
    'INVALID_SESSION_TIMEOUT',
  )
  await tool(
    `${line} partition.assignment.strategy=a.RoundRobinAssignor ${SET} group.instance.id=x --topic t`,
  )
  expect((await tool('groups --describe --group g --state')).out).toContain('roundrobin')
})

test('the round-robin assignor skips members that do not subscribe to a topic', async () => {
  const members = [['x'], ['x', 'y']].map((topics, i) => ({
    memberId: `${i}`,
    topics,
    userData: null,
  }))
  const shares = await ROUND_ROBIN.assign(members, new Map(Object.entries({ x: 3, y: 2 })))
  expect([...shares.values()].map((one) => Object.fromEntries(one))).toEqual([
    { x: [0, 2] },
    { x: [1], y: [0, 1] },
  ])
})

test('after a broken pipe, the console consumer leaves without committing lost lines', async () => {
  const { broker } = await start()
  append(broker.link(), 't', ['a'])
  let handle: () => void
  const context = fakeContext({
    clock: broker.clock,
    network: async () => broker.network,
    onBrokenPipe: (given) => (handle = given),
    out: () => handle(),
  })
  const words = '--bootstrap-server localhost --topic t --group g --from-beginning'.split(' ')
  await passing(broker, consoleConsumer(context, parseToolOptions(consoleConsumerTool, words)))
  expect(JSON.parse((await run(broker, 'groups describe g --json')).out)).toMatchObject({
    members: [],
    lag: 1,
  })
})

test.each(['KAFKA_OPTS', 'SCHEMA_REGISTRY_OPTS'])('reads the JAAS file of %s', async (name) => {
  const context = fakeContext({
    environment: { [name]: '-Djava.security.auth.login.config=/jaas' },
  })
  context.addFile('/client', 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN')
  const network = () => withCommandConfig(context, '/client').network()
  await expect(network()).rejects.toThrow('/jaas does not exist')
  context.addFile(
    '/jaas',
    'KafkaClient { a.PlainLoginModule required username="a" password="b"; };',
  )
  await expect(network()).resolves.toHaveProperty('connect')
})

test('separate runs of samsa produce spread records without keys', async () => {
  const { broker, contents } = await start(3)
  const more = {
    random: seededRandom(1),
    input: async function* () {
      yield Buffer.from('x')
    },
  }
  for (let i = 0; i < 12; i++) await launch(broker, 'produce t', more).finished()
  expect(contents()).not.toContain('')
})

test('samsa produce says that a compacted topic needs keys', async () => {
  const { broker } = await start(1, { 'cleanup.policy': 'compact' })
  expect((await run(broker, 'produce t', 'x')).error).toContain('--key-field')
})

test.each(['session.timeout.ms=2000', 'fetch.max.bytes=2147483647'])(
  'the console consumer prints a record once with %s',
  async (property) => {
    const { broker, tool } = await start()
    append(broker.link(), 't', ['a'])
    const { out } = await tool(
      `consumer --topic t --group g --from-beginning --max-messages 2 --timeout-ms 12000 ${SET} ${property}`,
    )
    expect(out).toBe('a\n')
  },
)

test('a client key or a typo in --property gets a warning', async () => {
  const { tool } = await start()
  const written = await tool('producer --topic t --property acks=1 --property key.separator=:')
  expect(written.error).toContain('The line reader ignores acks. ')
  const read = await tool(
    'consumer --topic t --timeout-ms 100 --property print.keys=true --property print.key=true',
  )
  expect(read.error).toContain('The formatter ignores print.keys. ')
})
