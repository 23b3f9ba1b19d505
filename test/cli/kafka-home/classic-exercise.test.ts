// Runs the Kafka 3 layout's files and commands on virtual time.
import { beforeAll, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { startBrokerOn } from '../../../src/broker/broker.ts'
import { configFiles } from '../../../src/cli/kafka-home/config-files.ts'
import { explainSecondStart, standInCommand } from '../../../src/cli/kafka-home/zookeeper.ts'
import { runKafkaTool, TOOLS } from '../../../src/cli/kafka-tools/tools.ts'
import { copiedConfigHint } from '../../../src/cli/shared/hints.ts'
import { start } from '../../../src/cli/start/command.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { fakeContext } from '../fake-context.ts'
import { stepUntil, tick } from '../../support/until.ts'
import { fullTest } from '../../support/full-test.ts'

beforeAll(() =>
  Promise.all(
    [
      'topics',
      'console-producer',
      'console-consumer',
      'consumer-groups',
      'log-dirs',
      'get-offsets',
      'configs',
    ].map((name) => TOOLS[name]!()),
  ),
)

function classroom() {
  const clock = new VirtualClock()
  const network = memoryNetwork(clock)
  const random = seededRandom(1)
  const environment = { SAMSA_KAFKA_LAYOUT: '3' }
  const shared = { clock, environment, network: async () => network }
  const newDisk = () =>
    new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
  async function pass<Value>(work: Promise<Value>): Promise<Value> {
    const state = { isDone: false }
    const finish = () => (state.isDone = true)
    work.then(finish, finish)
    const step = () => tick().then(() => clock.runTick() || clock.advance(5))
    await stepUntil(() => state.isDone, Infinity, step)
    return work
  }
  function server(id: number | 'zookeeper', { fs = newDisk(), more = '' } = {}) {
    const context = fakeContext(shared)
    const files = configFiles('3')
    const text =
      id === 'zookeeper'
        ? files['config/zookeeper.properties']!
        : `${files['config/server.properties']}broker.id=${id}\nlisteners=PLAINTEXT://:${9092 + id}\n`
    context.addFile('/config/file', text + more)
    const [own, words] =
      id === 'zookeeper'
        ? standInCommand(context, ['/config/file'])
        : [context, ['start', '/config/file']]
    let exit: Promise<number>
    const started = new Promise((ready, reject) => {
      exit = start({ ...own, ready }, [...words.slice(1), '--no-console'], (options) =>
        startBrokerOn({ clock, network, random, fs }, options),
      )
      exit.catch(reject)
    })
    const stop = () => {
      context.signal('SIGTERM')
      return pass(exit)
    }
    return { fs, printed: context.printed, ready: () => pass(started), stop }
  }
  async function running(...args: Parameters<typeof server>) {
    const node = server(...args)
    await node.ready()
    return node
  }
  async function tool(line: string, text = '', isInteractive = false) {
    const context = fakeContext({
      ...shared,
      isInteractive,
      async *input() {
        yield Buffer.from(text)
      },
    })
    const code = await pass(runKafkaTool(context, [...line.split(' '), '--zookeeper', 'localhost']))
    return { code, ...context.printed }
  }
  const wait = (ms: number) =>
    pass(new Promise<void>((done) => clock.at(clock.monotonic() + ms, done)))
  return { server, running, tool, wait }
}

fullTest.each([0, 1, 2])(
  'a group from before the copies continues without broker %i',
  async (id) => {
    const { running, tool, wait } = classroom()
    const read = async (topic: string) =>
      (
        await tool(
          `console-consumer --topic ${topic} --group g --from-beginning --max-messages 1 --timeout-ms 20000`,
        )
      ).out
    await running('zookeeper')
    const brokers = [await running(0)]
    await tool('console-producer --topic first', 'a\n')
    expect(await read('first')).toBe('a\n')
    brokers.push(await running(1), await running(2))
    await tool('topics --create --topic replicated --replication-factor 3')
    await tool('console-producer --topic replicated', 'b\nc\n')
    expect(await read('replicated')).toBe('b\n')
    await wait(2000)
    for (const { printed } of brokers) expect(printed.out).not.toMatch(/WARN|ERROR/i)
    await brokers[id]!.stop()
    expect(await read('replicated')).toBe('c\n')
  },
)

test('a broker waits for the controller, and applies its own topic defaults', async () => {
  const { server, running, tool, wait } = classroom()
  const broker = server(0, { more: 'num.partitions=4' })
  await wait(5000)
  expect(broker.printed.out).toContain('zookeeper-server-start')
  expect((await running('zookeeper')).printed.out).toContain('in place of ZooKeeper')
  await broker.ready()
  expect((await tool('topics --create --topic t')).error).toContain('Kafka 3 removed --zookeeper')
  expect((await tool('topics --describe --topic t')).out).toContain('PartitionCount: 4')
  const twin = server(1, { more: 'broker.id=0' })
  await wait(5000)
  expect(twin.printed.out).toMatch(/another broker with ID 0.*own ID and an empty data directory/)
})

test('--zookeeper accepts the broker IDs of --broker-list', async () => {
  const { running, tool } = classroom()
  for (const id of ['zookeeper', 0] as const) await running(id)
  expect((await tool('log-dirs --describe --broker-list 0')).out).toContain('"broker":0')
})

test('a terminal is told how to spread typed lines over partitions', async () => {
  const { running, tool } = classroom()
  for (const id of ['zookeeper', 0] as const) await running(id)
  await tool('topics --create --topic t --partitions 3')
  const type = async (options: string, isInteractive = true) =>
    (await tool(`console-producer --topic t${options}`, 'a\nb\nc\n', isInteractive)).error
  const [, option] = /All 3 lines went to partition \d.*add:\n (.*)\n/s.exec(await type(''))!
  expect(await type(option!)).not.toContain('lines went')
  expect((await tool('get-offsets --topic t')).out).not.toMatch(/:0$/m)
  expect(await type('', false)).not.toContain('lines went')
})

test('a terminal is told how to stop retrying below min.insync.replicas', async () => {
  const { running, tool } = classroom()
  for (const id of ['zookeeper', 0] as const) await running(id)
  const second = await running(1)
  await tool('topics --create --topic t --replica-assignment 0:1 --config min.insync.replicas=2')
  await second.stop()
  const waiting = tool('console-producer --topic t', 'kept\n', true)
  await expect(
    tool('console-producer --topic t --message-send-max-retries 3', 'lost\n', true),
  ).rejects.toThrow('NOT_ENOUGH_REPLICAS')
  await running(1, second)
  expect((await waiting).error).toContain('add:\n  --message-send-max-retries 3\n')
  expect((await tool('get-offsets --topic t')).out).toBe('t:0:1\n')
})

test('--zookeeper says which server is missing', async () => {
  const { running, tool } = classroom()
  const failure = (text: string) => ({ code: 1, error: expect.stringContaining(text) })
  expect(await tool('topics --list')).toMatchObject(failure('No controller responds'))
  await running('zookeeper')
  expect(await tool('topics --list')).toMatchObject(failure('No broker has joined'))
})

test('explains a deleted data directory of the controller', async () => {
  const { running } = classroom()
  const [controller, broker] = [await running('zookeeper'), await running(0)]
  await broker.stop()
  await controller.stop()
  await running('zookeeper')
  await expect(running(0, broker)).rejects.toThrow('delete /tmp/kafka-logs too')
})

test('explains a deleted data directory of a broker, whose topics work again', async () => {
  const { running, tool } = classroom()
  await running('zookeeper')
  const broker = await running(0)
  await tool('console-producer --topic t', 'old\n')
  await broker.stop()
  expect((await running(0)).printed.out).toContain('/tmp/kafka-logs is new')
  await tool('console-producer --topic t', 'new\n')
  expect(
    (await tool('console-consumer --topic t --from-beginning --max-messages 1 --timeout-ms 20000'))
      .out,
  ).toBe('new\n')
})

test('a secured broker rejects the metadata that it got from the stand-in', async () => {
  const { running } = classroom()
  await running('zookeeper')
  const { fs, stop } = await running(0)
  await stop()
  const more = 'authorizer.class.name=kafka.security.authorizer.AclAuthorizer'
  await expect(running(0, { fs, more })).rejects.toThrow('an empty log.dirs')
})

fullTest(
  'a broker warns once for each long outage of the controller, and logs its end',
  async () => {
    const { running, wait } = classroom()
    let controller = await running('zookeeper')
    const { printed } = await running(0)
    const count = (text: string) => printed.out.split(text).length - 1
    for (const [outageMs, lines] of [
      [1000, 0],
      [20_000, 1],
      [1000, 1],
      [20_000, 2],
    ] as const) {
      await controller.stop()
      await wait(outageMs)
      expect(count('No active controller')).toBe(lines)
      controller = await running('zookeeper', controller)
      await wait(5000)
      expect(count('controller responds again')).toBe(lines)
    }
    expect(printed.out).toMatch(/WARN.*No active controller.*localhost:2181/)
  },
)

test("explains --bootstrap-server with ZooKeeper's port", async () => {
  const { running, tool } = classroom()
  await running('zookeeper')
  await expect(tool('topics --list --bootstrap-server localhost:2181')).rejects.toThrow(
    "a broker's port",
  )
})

test('explains a subcommand that is typed as an option', async () => {
  const { code, error } = await classroom().tool(
    'metadata-quorum --bootstrap-server localhost:9092 --describe --status',
  )
  expect(code).toBe(1)
  expect(error).toContain('Write describe without dashes')
})

test('explains the dashes of a command that was copied from a web page', async () => {
  const { code, error } = await classroom().tool('topics –list --bootstrap-server localhost:9092')
  expect(code).toBe(1)
  expect(error).toContain('Retype the dash of –list as two hyphens')
})

test('names the keys to change in a copy of server.properties', async () => {
  const { running } = classroom()
  const hintFor = (...args: Parameters<typeof running>) => running(...args).catch(copiedConfigHint)
  await running('zookeeper')
  const broker = await running(0)
  expect(await hintFor(1, { more: 'listeners=PLAINTEXT://:9092' })).toContain('its own')
  expect(await hintFor(1, { more: 'num.partitions=x' })).toBe('')
  await broker.stop()
  expect(await hintFor(1, broker)).toContain('its own')
  const locking = await running(0)
  expect(await hintFor(0, locking)).toContain('its own')
})

test('names broker.id if the data directory belongs to another ID', async () => {
  const { running } = classroom()
  await running('zookeeper')
  const broker = await running(0)
  await broker.stop()
  await expect(running(1, broker)).rejects.toThrow('change broker.id or node.id to 0')
})

test('explains a second start of ZooKeeper, and keeps other errors', async () => {
  const { running } = classroom()
  const first = await running('zookeeper')
  await expect(running('zookeeper', first).catch(explainSecondStart)).rejects.toThrow(
    'ZooKeeper already runs',
  )
  await expect(running('zookeeper').catch(explainSecondStart)).rejects.toThrow('is taken')
})

fullTest('explains an unavailable coordinator until the last in-sync replica returns', async () => {
  const { running, tool, wait } = classroom()
  await running('zookeeper')
  const brokers = [await running(0), await running(1), await running(2)]
  await tool('console-producer --topic t', 'a\n')
  await tool('console-consumer --topic t --group g --from-beginning --max-messages 1')
  await wait(2000)
  for (const broker of brokers) await broker.stop()
  for (const id of [0, 1]) await running(id, brokers[id])
  const line = 'consumer-groups --describe --group g'
  await expect(tool(line)).rejects.toThrow('Start any stopped brokers')
  await running(2, brokers[2])
  expect((await tool(line)).out).toMatch(/^g +t +0 +1 +1 +0/m)
})

test('kafka-configs --zookeeper changes both SCRAM mechanisms of a user at once', async () => {
  const { running, tool } = classroom()
  for (const id of ['zookeeper', 0] as const) await running(id)
  const credentials = 'SCRAM-SHA-256=[password=a],SCRAM-SHA-512=[password=a]'
  const added = await tool(`configs --alter --user ann --add-config ${credentials}`)
  expect(added).toMatchObject({ code: 0, error: expect.stringContaining('Kafka 4 removed') })
  expect((await tool('configs --describe --user ann')).out).toMatch(/SHA-256.*SHA-512/)
  await tool('configs --alter --user ann --delete-config SCRAM-SHA-256,SCRAM-SHA-512')
  expect((await tool('configs --describe --user ann')).out).not.toContain('SCRAM-SHA')
})
