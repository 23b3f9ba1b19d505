// The expected texts were printed by Apache Kafka's own tools. test/e2e/kafka-tools compares many more.
import { expect, test } from 'vitest'
import { consoleProducerTool } from '../../../src/cli/kafka-tools/console-producer.ts'
import { parseToolOptions } from '../../../src/cli/kafka-tools/options.ts'
import { runKafkaTool } from '../../../src/cli/kafka-tools/tools.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fakeContext } from '../fake-context.ts'
import { run } from './run-tool.ts'

test('creates, lists, describes and deletes topics with Apache Kafka’s output', async () => {
  const bench = await BrokerHarness.start()
  const create = 'topics --create --config retention.ms=60000 --config cleanup.policy=compact'
  expect(await run(bench, `${create} --topic orders`)).toBe('Created topic orders.\n')
  expect(await run(bench, 'topics --create --topic orders')).toBe(
    "Error while executing topic command : Topic 'orders' already exists.",
  )
  expect(await run(bench, 'topics --create --topic a.b')).toMatch(/^WARNING: Due to limitations in/)
  expect(await run(bench, 'topics --list')).toBe('a.b\norders\n')
  const described = await run(bench, 'topics --describe --topic ord.*')
  expect(described.replace(/TopicId: \S+/, 'TopicId: ID')).toBe(
    'Topic: orders\tTopicId: ID\tPartitionCount: 2\tReplicationFactor: 1\t' +
      'Configs: min.insync.replicas=1,cleanup.policy=compact,retention.ms=60000,segment.index.bytes=4096\n' +
      '\tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: \n' +
      '\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: \n',
  )
  expect(await run(bench, 'topics --delete --topic orders')).toBe('')
  expect(await run(bench, 'topics --describe --topic orders')).toBe(
    "Error while executing topic command : Topic 'orders' does not exist as expected",
  )
  await bench.stop()
})

test('describes topics in the order of Apache Kafka’s tool on Java 25', async () => {
  const bench = await BrokerHarness.start()
  for (const name of ['orders', 'single', 'a.b_c'])
    await run(bench, `topics --create --topic ${name}`)
  const described = await run(bench, 'topics --describe')
  expect(described.match(/(?<=^Topic: )\S+/gm)).toEqual(['a.b_c', 'single', 'orders'])
  await bench.stop()
})

test('a group resumes from its committed offsets, which can be described and reset', async () => {
  const bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  const keys = '--reader-property parse.key=true --reader-property key.separator=:'
  await run(bench, `producer --topic t ${keys}`, { input: 'a:1\nb:2\nc:3\n' })
  const read = 'consumer --topic t --group g --formatter-property print.key=true'
  expect(await run(bench, `${read} --from-beginning --max-messages 2`)).toBe('a\t1\nb\t2\n')
  expect(await run(bench, `${read} --max-messages 1`)).toBe('c\t3\n')
  expect(
    await run(bench, 'groups --reset-offsets --group g --topic t --shift-by -2 --execute'),
  ).toBe(
    '\nGROUP           TOPIC           PARTITION  NEW-OFFSET\n' +
      'g               t               0          1\n',
  )
  expect(await run(bench, 'groups --describe --group g')).toBe(
    '\nGROUP           TOPIC           PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG             ' +
      'CONSUMER-ID     HOST            CLIENT-ID\n' +
      'g               t               0          1               3               2               ' +
      '-               -               -\n',
  )
  expect(await run(bench, 'groups --delete --group g')).toBe(
    "Deletion of requested consumer groups ('g') was successful.\n",
  )
  await bench.stop()
})

test('a reset to a time after the last record warns and uses the end offset', async () => {
  const bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  await run(bench, 'producer --topic t', { input: 'a\nb\n' })
  const reset = 'groups --reset-offsets --group g --topic t --dry-run --to-datetime'
  const table = (offset: number) =>
    '\nGROUP           TOPIC           PARTITION  NEW-OFFSET\n' +
    `g               t               0          ${offset}\n`
  expect(await run(bench, `${reset} 2970-01-01T00:00:00.000`)).toBe(
    '\nWarn: Partition 0 from topic t is empty. Falling back to latest known offset.\n' + table(2),
  )
  expect(await run(bench, `${reset} 1970-01-01T00:00:00.000`)).toBe(table(0))
  await bench.stop()
})

test('reports a line without a key and sends the lines before it', async () => {
  const bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  const sent = await run(bench, 'producer --topic t --reader-property parse.key=true', {
    input: 'a\t1\nb\n',
  })
  expect(sent).toBe(
    "org.apache.kafka.common.KafkaException: No key separator found on line number 2: 'b'",
  )
  expect(await run(bench, 'consumer --topic t --from-beginning --max-messages 1')).toBe('1\n')
  await bench.stop()
})

test.each([
  [['topics', '--zookeeper', 'localhost:2181', '--list'], 'zookeeper is not a recognized option'],
  [['topics', '--list'], '--bootstrap-server must be specified'],
  [['console-consumer', '--topic'], 'Option topic requires an argument'],
])('rejects %j with Apache Kafka’s message and exit code 1', async (words, sentence) => {
  const context = fakeContext()
  expect(await runKafkaTool(context, words)).toBe(1)
  expect(context.printed.error.split('\n')[0]).toBe(sentence)
})

test.each([
  ['topics', 'Kafka 3 removed'],
  ['configs', 'Kafka 4 removed'],
])('names the release that removed --zookeeper from kafka-%s', async (tool, sentence) => {
  const context = fakeContext()
  await runKafkaTool(context, [tool, '--zookeeper', 'localhost:2181'])
  expect(context.printed.error).toContain(sentence)
  expect(context.printed.error).toContain("'bin/samsa kafka-home ")
})

test('rejects an unsupported formatter', async () => {
  const bench = await BrokerHarness.start()
  const words = 'consumer --topic t --formatter com.example.AvroMessageFormatter'
  expect(await run(bench, words)).toMatch(
    /Unsupported formatter .*AvroMessageFormatter: expected one of/,
  )
  await bench.stop()
})

test.each([
  ['console-consumer', '--consumer-property'],
  ['console-producer', '--command-property'],
  ['producer-perf-test', '--num-records 1 --record-size 1 --throughput 1 --producer-props acks=1'],
])('%s also reads security settings from its command line', async (tool, option) => {
  const words = `${tool} --bootstrap-server localhost:9092 --topic t ${option}`.split(' ')
  await expect(runKafkaTool(fakeContext(), [...words, 'security.protocol=SASL'])).rejects.toThrow(
    "Invalid value 'SASL' for security.protocol",
  )
})

test('accepts the legacy --broker-list as an alias of --bootstrap-server', () => {
  const options = parseToolOptions(consoleProducerTool, ['--broker-list', 'a:1', '--topic=t'])
  expect([options.one('broker-list'), options.one('topic')]).toEqual(['a:1', 't'])
})

test.each([
  ['topics', 1],
  ['kafka-topics.sh', 1],
  ['kafka-topics', 1],
  ['kafka-topic.sh', 2],
  ['toString', 2],
])('the tool name %s exits with code %i', async (name, exitCode) => {
  const context = fakeContext()
  expect(await runKafkaTool(context, [name])).toBe(exitCode)
  const isUnknown = context.printed.error.includes(`Unknown Kafka tool '${name}'.`)
  expect(isUnknown).toBe(exitCode === 2)
})
