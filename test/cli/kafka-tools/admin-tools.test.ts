// The expected texts were printed by Apache Kafka's own tools. test/e2e/kafka-tools compares many more.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { javaDouble } from '../../../src/config/value.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { run } from './run-tool.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

let bench: BrokerHarness

beforeEach(async () => {
  bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  await run(bench, 'producer --topic pay', { input: 'a\nb\nc\n' })
})

afterEach(() => bench.stop())

test('kafka-configs alters, describes and deletes topic configs', async () => {
  const add = 'retention.ms=5000,cleanup.policy=[compact,delete]'
  expect(await run(bench, `configs --alter --topic pay --add-config ${add}`)).toBe(
    'Completed updating config for topic pay.\n',
  )
  expect(await run(bench, 'configs --describe --entity-type topics --entity-name pay')).toBe(
    'Dynamic configs for topic pay are:\n' +
      '  cleanup.policy=compact,delete sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:' +
      'cleanup.policy=compact,delete, DEFAULT_CONFIG:log.cleanup.policy=delete}\n' +
      '  retention.ms=5000 sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:retention.ms=5000}\n',
  )
  await run(bench, 'configs --alter --topic pay --delete-config retention.ms,cleanup.policy')
  expect(await run(bench, 'configs --describe --topic pay')).toBe(
    'Dynamic configs for topic pay are:\n',
  )
})

sampledTest(3).each([
  [
    '--alter --topic pay --add-config retention=5',
    /InvalidConfigurationException: Unknown topic config name: retention/,
  ],
  ['--alter --topic pay --add-config retention.ms', /must be in the format "key=val"/],
  ['--alter --topic pay', /At least one of --add-config/],
  [
    '--alter --entity-type topics --add-config a=b',
    /An entity name must be specified with --alter of topics/,
  ],
  ['--describe --entity-type topic', /Invalid entity type topic/],
  ['--describe --topic pay --user ann', /Only 'users' and 'clients' .* together/],
  ['--alter --user ann --add-config x=7', /Unexpected config names: Set\(x\)/],
  ['--alter --user ann --delete-config producer_byte_rate', /Invalid config\(s\): producer_byte/],
  ['--alter --user ann --add-config SCRAM-SHA-256=x', /Invalid credential property/],
  ['--alter --user ann --add-config SCRAM-SHA-256=[password=${A}]', /unresolved placeholder/],
])('kafka-configs %s reports an error', async (words, sentence) => {
  expect(await run(bench, `configs ${words}`)).toMatch(sentence)
})

test('sets quotas for a user, a client ID, both, or the defaults', async () => {
  const add = (who: string, quota: string) =>
    run(bench, `configs --alter ${who} --add-config ${quota}`)
  expect(await add('--user ann', 'producer_byte_rate=20480000')).toMatch(/for user ann/)
  expect(await add('--user-defaults', 'producer_byte_rate=99')).toMatch(/default config for users/)
  const pair = '--entity-type clients --entity-name app --entity-type users --entity-default'
  expect(await add(pair, 'request_percentage=50')).toMatch(/for client app/)
  expect(await add('--user bob', 'SCRAM-SHA-256=[iterations=8192,password=x]')).toMatch(/user bob/)
  expect(await run(bench, 'configs --describe --entity-type users')).toBe(
    'Quota configs for the default user-principal are producer_byte_rate=99.0\n' +
      "Quota configs for user-principal 'ann' are producer_byte_rate=2.048E7\n" +
      "SCRAM credential configs for user-principal 'bob' are SCRAM-SHA-256=iterations=8192\n",
  )
  expect(await run(bench, `configs --describe ${pair}`)).toBe(
    "Quota configs for the default user-principal, client-id 'app' are request_percentage=50.0\n",
  )
})

test('formats doubles as Java does', () => {
  const texts = [0, 1024, 0.5, 1e7, 12_345_678, 0.0001].map(javaDouble)
  expect(texts.join(' ')).toBe('0.0 1024.0 0.5 1.0E7 1.2345678E7 1.0E-4')
})

test('prints offsets by topic, partition and timestamp', async () => {
  expect(await run(bench, 'offsets')).toBe('pay:0:3\n')
  expect(await run(bench, 'offsets --topic p.* --time earliest')).toBe('pay:0:0\n')
  expect(await run(bench, 'offsets --topic-partitions pay:0-1 --time 5')).toBe('pay:0:0\n')
  expect(await run(bench, 'offsets --topic-partitions pay:1-')).toMatch(/Could not match any/)
  expect(await run(bench, 'offsets --time x')).toMatch(/Malformed time argument x/)
})

test('deletes the records before an offset', async () => {
  const file = { partitions: [{ topic: 'pay', partition: 0, offset: 2 }] }
  const words = 'delete-records --offset-json-file /file.json'
  expect(await run(bench, words, { file })).toBe(
    'Executing records delete operation\nRecords delete operation completed:\n' +
      'partition: pay-0\tlow_watermark: 2\n',
  )
  expect(await run(bench, 'offsets --time earliest')).toBe('pay:0:2\n')
  expect(await run(bench, words, { file: { partitions: [{ topic: 'pay' }] } })).toMatch(
    /an entry for topic pay needs an integer "partition"/,
  )
  expect(await run(bench, 'delete-records --offset-json-file /none')).toBe(
    'Unable to read file /none',
  )
})

test('kafka-log-dirs prints replica sizes as JSON after two status lines', async () => {
  const lines = (await run(bench, 'log-dirs --describe')).split('\n')
  const { brokers } = JSON.parse(lines[2]!) as { brokers: unknown }
  const partitions = [{ partition: 'pay-0', size: 85, offsetLag: 0, isFuture: false }]
  expect(brokers).toEqual([
    { broker: 1, logDirs: [{ partitions, error: null, logDir: expect.any(String) }] },
  ])
  expect(await run(bench, 'log-dirs --describe --broker-list 7')).toMatch(/existent brokers: 1$/)
})

test('reports a leader election that is unnecessary or impossible', async () => {
  const elect = 'election --election-type preferred'
  expect(await run(bench, `${elect} --all-topic-partitions`)).toBe('')
  expect(await run(bench, `${elect} --topic pay --partition 0`)).toBe(
    'Valid replica already elected for partitions pay-0\n',
  )
  expect(await run(bench, `${elect} --topic pay --partition 9`)).toBe(
    'Error completing leader election (PREFERRED) for partition: pay-9: org.apache.kafka.common.' +
      'errors.UnknownTopicOrPartitionException: No such partition as pay-9\n' +
      '1 replica(s) could not be elected',
  )
})

test('describes the metadata quorum and the cluster', async () => {
  const status = await run(bench, 'quorum describe --status')
  expect(status).toMatch(/^ClusterId: {14}\S+\nLeaderId: {15}1\n/)
  expect(status).toMatch(/CurrentVoters: {10}\[\{"id": 1\}\]\nCurrentObservers: {7}\[\]\n$/)
  expect(await run(bench, 'quorum describe --replication')).toMatch(/\n1 .*\tLeader\t\n$/)
  expect(await run(bench, 'quorum vote')).toMatch(/requires a subcommand: describe, add-contr/)
  expect(await run(bench, 'cluster cluster-id')).toMatch(/^Cluster ID: \S{22}\n$/)
  expect(await run(bench, 'cluster unregister --id 7')).toMatch(/Broker ID 7 is not currently/)
})

test('executes, verifies and throttles a reassignment to the current replicas', async () => {
  const file = { partitions: [{ topic: 'pay', partition: 0, replicas: [1] }] }
  const reassign = (action: string, content: unknown = file) =>
    run(bench, `reassign --${action} --reassignment-json-file /file.json`, { file: content })
  expect(await reassign('execute')).toMatch(/Successfully started partition reassignment for pay-0/)
  expect(await reassign('verify')).toMatch(/Reassignment of partition pay-0 is completed\./)
  expect(await run(bench, 'reassign --list')).toBe('No partition reassignments found.\n')
  const elsewhere = { partitions: [{ topic: 'pay', partition: 0, replicas: [2] }] }
  expect(await reassign('execute', elsewhere)).toMatch(/Error reassigning partition\(s\):\npay-0: /)
  expect(await reassign('verify', elsewhere)).toMatch(/replica set is 1 rather than 2\./)

  expect(await reassign('execute --throttle 5000')).toMatch(/throttle limit was set to 5000 B\/s\n/)
  const limits = async () => {
    const described = ['topics --entity-name pay', 'brokers --entity-name 1'].map(
      (entity) => `configs --describe --entity-type ${entity}`,
    )
    const texts = [await run(bench, described[0]!), await run(bench, described[1]!)]
    return texts.join('').match(/[a-z.]+\.throttled\.\w+=[\d:]*/g)
  }
  const set = [
    'leader.replication.throttled.replicas=0:1',
    'leader.replication.throttled.rate=5000',
    'follower.replication.throttled.rate=5000',
  ]
  expect(await limits()).toEqual(expect.arrayContaining(set))
  await reassign('verify --preserve-throttles')
  expect(await limits()).toEqual(expect.arrayContaining(set))
  await reassign('verify')
  expect(await limits()).toBeNull()
  const topics = { topics: [{ topic: 'pay' }] }
  const generate = 'reassign --generate --topics-to-move-json-file /file.json --broker-list 1'
  expect(await run(bench, generate, { file: topics })).toMatch(
    /Proposed .*\n\{"version":1,"partitions":\[\{"topic":"pay","partition":0,"replicas":\[1\]/,
  )
})

test('producer-perf is throttled by the quota of its client.id', async () => {
  const took = { takesTime: true }
  await run(bench, 'configs --alter --client slow --add-config producer_byte_rate=1000')
  const load = 'producer-perf --topic pay --num-records 50 --record-size 1000 --throughput 1000'
  const msOf = async (clientId: string): Promise<number> => {
    const start = bench.clock.now()
    const line = `${load} --command-property acks=1 client.id=${clientId}`
    expect(await run(bench, line, took)).toMatch(/^50 records sent/)
    return bench.clock.now() - start
  }
  expect(await msOf('quick')).toBeLessThan(100)
  expect(await msOf('slow')).toBeGreaterThan(900)
})

fullTest(
  'producer-perf sends at the requested rate, and consumer-perf reads the records',
  async () => {
    const took = { takesTime: true }
    const start = bench.clock.now()
    const load = '--topic pay --num-records 600 --record-size 100 --throughput 1000'
    const properties = '--command-property acks=1 linger.ms=0'
    expect(await run(bench, `producer-perf ${load} ${properties}`, took)).toMatch(
      /^600 records sent, [\d.]+ records\/sec \(0\.\d\d MB\/sec\), .* 99th, \d+ ms 99\.9th\.\n$/,
    )
    expect(bench.clock.now() - start).toBeGreaterThanOrEqual(590)
    const read = 'consumer-perf --topic pay --hide-header --num-records'
    expect((await run(bench, `${read} 603`, took)).split(', ')[4]).toBe('603')
    expect(await run(bench, `${read} 9999 --timeout 200`, took)).toMatch(/^WARNING: Exiting before/)
    expect(await run(bench, 'producer-perf --topic pay --num-records 1 --throughput 1')).toMatch(
      /exactly one of --record-size/,
    )
  },
)

test('"log_dirs" moves a replica to another log directory, and --cancel reverts the move', async () => {
  await bench.stop()
  await bench.start(['log.dirs=/data,/b'])
  const reassign = (action, path = '/b') => {
    const file = { partitions: [{ topic: 'pay', partition: 0, replicas: [1], log_dirs: [path] }] }
    return run(bench, `reassign --${action} --reassignment-json-file /file.json`, { file })
  }
  const begun = await reassign('execute --replica-alter-log-dirs-throttle 1')
  expect(begun).toContain('"log_dirs":["/data"]')
  expect(begun).toContain('The replica-alter-dir throttle limit was set to 1 B/s\n')
  expect(begun).toContain('moving log directory to /b for replica pay-0 with broker 1 \n')
  expect(await reassign('verify')).toMatch(/replica pay-0-1 is still in progress\.\n$/)
  expect(await reassign('cancel')).toContain('moving log directory to /data for replica pay-0')
  expect(await reassign('verify')).toContain('is not being moved from log dir /data to /b.')
  await reassign('execute')
  bench.advance(5000)
  expect(await reassign('verify')).toMatch(/pay-0-1 completed successfully\.\nClearing broker/)
  expect(await reassign('execute', '/nowhere')).toMatch(/Failed to alter dir for pay-0-1: .*LogDir/)
})
