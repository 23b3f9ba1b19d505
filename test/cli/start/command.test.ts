import { expect, test, vi } from 'vitest'
import { start } from '../../../src/cli/start/command.ts'
import type { RunningBroker, StartBroker } from '../../../src/cli/start/running-broker.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { fakeContext } from '../fake-context.ts'

function fakeBroker(port: number, dataDirectory: string | null = '/data') {
  const seen: { options?: Parameters<StartBroker>[0]; stopped: boolean } = { stopped: false }
  const startBroker: StartBroker = async (options) => {
    seen.options = options
    const broker: RunningBroker = {
      listeners: [{ name: 'PLAINTEXT', host: 'localhost', port }],
      nodeId: options.config.nodeId,
      dataDirectory,
      clusterId: 'MkU3OEVBNTcwNTJENDM2Qk',
      startedInMs: 5,
      async stop() {
        seen.stopped = true
      },
    }
    return broker
  }
  return { seen, startBroker }
}

test.each([
  ['kafka:29092', true],
  ['localhost:29092', true],
  ['127.0.0.1:9092', false],
])('the summary shows the advertised address %s: %s', async (address, isShown) => {
  const context = fakeContext()
  const set = ['--set', `advertised.listeners=PLAINTEXT://${address}`]
  const running = start(context, set, fakeBroker(9092).startBroker)
  context.signal('SIGTERM')
  await running
  expect(context.printed.out.includes(`clients    must reach ${address}. If not`)).toBe(isShown)
})

test('prints the startup summary, followed by two commands to try', async () => {
  const context = fakeContext()
  const { seen, startBroker } = fakeBroker(9092)
  const running = start(context, ['--set', 'node.id=3', '--data-dir', '/data'], startBroker)
  context.signal('SIGTERM')
  expect(await running).toBe(0)
  expect(seen.stopped).toBe(true)
  expect(context.printed.out).toMatch(/\[KafkaServer id=3\] started\n/)
  expect(context.printed.out).toContain(
    ' is ready after 48 ms.\n' +
      '  listening  localhost:9092 (PLAINTEXT)\n' +
      '  console    http://localhost:8092\n' +
      '  node       3 of cluster MkU3OEVBNTcwNTJENDM2Qk\n' +
      '  data       /data\n\n' +
      'Try it in another terminal:\n' +
      `  echo hello${process.platform === 'win32' ? '' : ' '}| bin/samsa produce greetings\n` +
      '  bin/samsa consume greetings --from-beginning\n',
  )
})

test('the suggested commands include a non-default port', async () => {
  const context = fakeContext()
  const running = start(context, ['--port', '0', '--memory'], fakeBroker(41_111, null).startBroker)
  context.signal('SIGINT')
  await running
  expect(context.printed.out).toContain('produce greetings --bootstrap-server localhost:41111\n')
  expect(context.printed.out).toContain('in memory, lost when the broker stops')
})

test('command-line options override the properties file', async () => {
  const context = fakeContext()
  context.addFile('/server.properties', 'log.dirs=/file\nlisteners=PLAINTEXT://:9092\n')
  const { seen, startBroker } = fakeBroker(1)
  const words = ['/server.properties', '--data-dir', '/mine', '--port', '5', '--memory']
  const running = start(context, [...words, '--log-level', 'error'], startBroker)
  context.signal('SIGTERM')
  await running
  expect(seen.options).toMatchObject({ memory: true })
  expect(seen.options!.config.logDirectories).toEqual(['/mine'])
  expect(seen.options!.config.listeners[0]!.port).toBe(5)
  expect(context.printed.out).not.toMatch(/INFO/)
})

test('with --log-format json every line is JSON', async () => {
  const context = fakeContext()
  const running = start(context, ['--log-format', 'json'], fakeBroker(9092).startBroker)
  context.signal('SIGTERM')
  await running
  const lines = context.printed.out.trim().split('\n')
  const messages = lines.map((line) => (JSON.parse(line) as { message: string }).message)
  expect(messages).toContain('[KafkaServer id=1] started')
})

test('propagates a startup failure and prints no summary', async () => {
  const context = fakeContext()
  const startBroker: StartBroker = () => Promise.reject(new StartFailure('Port 1 is taken.'))
  await expect(start(context, [], startBroker)).rejects.toThrow('Port 1 is taken.')
  expect(context.printed.out).toBe('')
})

test.each([
  [['--port', 'x'], "Invalid value 'x' for --port: expected an integer from 0 to 65535."],
  [
    ['--data-dir', ''],
    "Invalid value '' for --data-dir: expected a single directory whose path contains no comma.",
  ],
  [['--log-level', 'loud'], /'loud' for samsa\.log\.level .*expected debug, info, warn or error/],
  [['--set', 'authorizer.class.name=x'], /a custom Java authorizer that Samsa cannot run/],
  [
    ['--set', 'super.users=alice'],
    /'alice' in super\.users has no principal type\. Write User:alice/,
  ],
  [['--set', 'process.roles=broker'], /no controllers are configured/],
  [['--set', 'controller.quorum.voters=2@b:1'], /node 1 a controller, but .* lists only node 2/],
] as [string[], string | RegExp][])('rejects %j before anything starts', async (words, text) => {
  const { seen, startBroker } = fakeBroker(1)
  await expect(start(fakeContext(), words, startBroker)).rejects.toThrow(text)
  expect(seen.options).toBeUndefined()
})

test('stops the broker and exits with 1 after a fatal error', async () => {
  const context = fakeContext()
  const { seen, startBroker } = fakeBroker(9092)
  const running = start(context, [], startBroker)
  await vi.waitFor(() => expect(seen.options).toBeDefined(), { timeout: 60_000 })
  seen.options!.failed(new Error('disk'))
  expect(await running).toBe(1)
  expect(seen.stopped).toBe(true)
})

test.each([
  [['--route', 'a => b'], '--route requires --mqtt-port, the port that MQTT clients connect to.'],
  [['--mqtt-origin', 'https://a.example'], '--mqtt-origin requires --mqtt-port'],
  [
    ['--mqtt-port', '0', '--mqtt-origin', 'a.example:80'],
    "Invalid value 'a.example:80' for --mqtt-origin: expected",
  ],
  [['--mqtt-port', 'x'], "Invalid value 'x' for --mqtt-port: expected an integer from 0 to 65535."],
  [['--mqtt-port', '0', '--route', 'a'], "--route 'a', character 2: '=> TOPIC' is missing"],
  [['--mqtt-port', '0', '--routes', '/none'], 'Cannot read /none: no such file.'],
])('rejects %j before the broker starts', async (words, text) => {
  const { seen, startBroker } = fakeBroker(1)
  await expect(start(fakeContext(), words, startBroker)).rejects.toThrow(text)
  expect(seen.options).toBeUndefined()
})

test.each(['KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR', 'KAFKA_DEFAULT_REPLICATION_FACTOR'])(
  'a ZooKeeper broker with %s=2 starts only on existing data',
  async (variable) => {
    const context = fakeContext({
      environment: { [variable]: '2', KAFKA_ZOOKEEPER_CONNECT: 'zk:2181' },
    })
    context.signal('SIGTERM')
    const run = () => start(context, ['-d', '/data'], fakeBroker(9092).startBroker)
    await expect(run()).rejects.toThrow("run 'samsa compose'")
    context.addFile('/data/meta.properties', '')
    expect(await run()).toBe(0)
  },
)

test('starts one broker of a ZooKeeper cluster, and logs an error with the KRaft variables', async () => {
  const environment = { KAFKA_BROKER_ID: '2', KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181' }
  const context = fakeContext({ environment })
  context.signal('SIGTERM')
  expect(await start(context, [], fakeBroker(9092).startBroker)).toBe(0)
  expect(context.printed.out).toMatch(
    /is ready after.*ERROR NOT ONE CLUSTER.*ERROR +KAFKA_CONTROLLER_QUORUM_VOTERS=1@/s,
  )
})

test('--override only warns about removed and unknown keys, and rejects invalid values', async () => {
  const context = fakeContext({ environment: { KAFKA_NUM_PARTITIONS: '2' } })
  const { seen, startBroker } = fakeBroker(9092)
  const overrides = ['zookeeper.connect=localhost:2181', 'confluent.x=1', 'num.partitions=3']
  const words = overrides.flatMap((text) => ['--override', text])
  context.signal('SIGTERM')
  expect(await start(context, words, startBroker)).toBe(0)
  expect(seen.options!.config.get('num.partitions')).toBe(3)
  expect(context.printed.out).toMatch(/WARN +zookeeper.connect is ignored/)
  expect(context.printed.out).toMatch(
    /WARN +Unknown configuration key confluent.x \(from --override\)/,
  )
  await expect(start(context, ['--override', 'num.partitions=x'], startBroker)).rejects.toThrow(
    "Invalid value 'x' for num.partitions (from --override)",
  )
})

test('warns once about KAFKA_ZOOKEEPER_CONNECT', async () => {
  const context = fakeContext({ environment: { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181' } })
  context.signal('SIGTERM')
  await start(context, [], fakeBroker(9092).startBroker)
  expect(context.printed.out.match(/KAFKA_ZOOKEEPER_CONNECT/g)).toHaveLength(1)
})
