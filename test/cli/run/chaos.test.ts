// Tests --chaos, --report and findings in `samsa run`, with real brokers and a function in place of
// the command.
import { readdirSync, readFileSync } from 'node:fs'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { afterEach, expect, test, vi } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import type { CommandContext } from '../../../src/cli/shared/context.ts'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { HAZARD_TEXTS } from '../../../src/cli/run/chaos/hazard-texts.ts'
import type { RunReport } from '../../../src/cli/run/report-file.ts'
import type { Environment } from '../../../src/config/environment.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'
import { fullTest } from '../../support/full-test.ts'

afterEach(() => vi.unstubAllEnvs())

type Command = (environment: Environment) => Promise<number>

async function samsaRun(flags: string, command: Command, more: Partial<CommandContext> = {}) {
  const run = vi.fn((_, environment: Environment) => command(environment))
  const context = fakeContext({ network: async () => tcpNetwork(), run, ...more })
  const words = ['run', ...flags.split(' '), '--topic', 'orders', '--', 'pytest']
  const exitCode = await runCommand(context, words)
  expect(context.printed.out).toBe('')
  const report = (): RunReport => JSON.parse(String(readFile(context.fs, '/out/report.json')))
  return { exitCode, error: context.printed.error, runs: run.mock.calls.length, report }
}

function clientOf(servers: string, clientId = 'shop'): Kafka {
  const retry = { initialRetryTime: 1 }
  return new Kafka({ brokers: [servers], clientId, retry, logLevel: logLevel.NOTHING })
}

/** Sends one record without idempotence, and returns 0 if the topic then has exactly one. */
async function sendOnce(servers: string, clientId?: string): Promise<number> {
  const client = clientOf(servers, clientId)
  const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  const [{ baseOffset }] = await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] })
  await producer.disconnect()
  return baseOffset === '0' ? 0 : 1
}

const onFirstBroker: Command = (environment) => sendOnce(environment['KAFKA_BROKERS'])

async function post(environment: Environment, path: string, body: object) {
  const headers = { 'content-type': 'application/json', connection: 'close' }
  const request = { method: 'POST', headers, body: JSON.stringify(body) }
  const text = await (await fetch(environment['SAMSA_CONTROL_URL'] + path, request)).text()
  return text === '' ? undefined : JSON.parse(text)
}

test('a hazard fails a wrong application, and the report says why', async () => {
  const { exitCode, runs, report } = await samsaRun(
    '--chaos --report /out/report.json',
    onFirstBroker,
  )
  expect([exitCode, runs]).toEqual([1, 3])
  expect(report()).toMatchObject({
    command: ['pytest'],
    outcome: 'failed',
    exitCode: 1,
    findings: [],
  })
  expect(report().rounds.map(({ name, outcome }) => `${name} ${outcome}`)).toEqual([
    'calm passed',
    'redeliver not-tried',
    'lost-ack failed',
    'skew-even not-tried',
    'skew-odd not-tried',
    'gaps not-tried',
  ])
  expect(report().rounds[2].failure).toMatchObject({
    messages: [expect.stringMatching(/orders-0@0.*orders-0@1/)],
    advice: [expect.stringMatching('idempoten')],
    repeat:
      'bin/samsa run --chaos-only lost-ack --report /out/report.json --topic orders ' +
      (process.platform === 'win32' ? '"--" pytest' : '-- pytest'),
  })
})

test('a spared client is not affected, and does not count as traffic', async () => {
  const alone = await samsaRun('--chaos --spare sh*', onFirstBroker)
  expect(alone).toMatchObject({
    exitCode: 1,
    runs: 1,
    error: expect.stringMatching('No hazard fired'),
  })
  const withApplication = await samsaRun('--chaos --spare test-*', async (environment) => {
    const exitCode = await sendOnce(environment['KAFKA_BROKERS'], 'test-1')
    await sendOnce(environment['KAFKA_BROKERS'])
    return exitCode
  })
  expect(withApplication).toMatchObject({ exitCode: 0, runs: 2 })
  expect(withApplication.error).toMatch(/lost-ack +passed .* fired 1 time\n/)
})

test('hazards and exemptions take topic patterns', async () => {
  const resultsWith = async (flags: string) =>
    (await samsaRun(`--chaos-only lost-ack ${flags}`, onFirstBroker)).error
  expect(await resultsWith('--chaos-topic ord*')).toMatch(/lost-ack +FAILED/)
  expect(await resultsWith('--chaos-topic pay*')).toMatch(/lost-ack +not tried/)
  expect(await resultsWith('--spare-topic ord?rs')).toMatch(/lost-ack +not tried/)
})

test('a run fails if no hazard has fired', async () => {
  const { exitCode, error } = await samsaRun('--chaos-only gaps', onFirstBroker)
  expect([exitCode, error]).toEqual([1, expect.stringMatching('No hazard fired')])
})

test('redeliver says which records arrived twice, and of how many', async () => {
  const { exitCode, error } = await samsaRun('--chaos-only redeliver', async (environment) => {
    const servers = environment['KAFKA_BROKERS']
    for (let sent = 0; sent < 3; sent++) await sendOnce(servers)
    const consumer = clientOf(servers).consumer({
      groupId: 'g',
      maxWaitTimeInMs: 50,
      heartbeatInterval: 50,
    })
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await new Promise<void>(
      (resolve) =>
        void consumer.run({
          eachMessage: async ({ message }) => {
            if (message.offset === '2') resolve()
          },
        }),
    )
    await consumer.disconnect()
    return 0
  })
  expect([exitCode, error]).toEqual([
    0,
    expect.stringMatching('1 of 3 records arrived twice: orders-0@0'),
  ])
})

fullTest(
  'a record that the application writes again gives a warning, even if it passes',
  async () => {
    const ship: Command = async (environment) => {
      const client = clientOf(environment['KAFKA_BROKERS'])
      const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner })
      await producer.connect()
      const [order] = await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] })
      // One shipment for each copy of the order.
      const shipment = { key: '7', value: `secret ${crypto.randomUUID()}` }
      const messages = Array.from({ length: Number(order.baseOffset) + 1 }, () => shipment)
      await producer.send({ topic: 'shipments', messages })
      await producer.disconnect()
      return 0
    }
    const flags = '--chaos-only lost-ack --topic shipments --report /out/report.json'
    const { exitCode, runs, error, report } = await samsaRun(flags, ship)
    expect([exitCode, runs]).toEqual([0, 3])
    expect(error).toMatch(
      '  lost-ack    shipments: 2 records for key 7, but 1 without the hazard.\n',
    )
    expect(report().outputWarnings).toMatchObject([
      { round: 'lost-ack', topic: 'shipments', change: 'more', records: 2, calmRecords: 1 },
    ])
    expect(JSON.stringify(report())).not.toMatch('secret')
    expect(await samsaRun(`${flags} --strict`, ship)).toMatchObject({ exitCode: 1 })
    const spared = await samsaRun(`${flags} --strict --spare-topic ship*`, ship)
    expect(spared).toMatchObject({ exitCode: 0, runs: 2 })
  },
)

fullTest('a named cluster gets the hazards, even if it is stopped early', async () => {
  const { error } = await samsaRun('--chaos-only lost-ack', async (environment) => {
    const { bootstrapServers } = await post(environment, '/clusters', { name: 'b' })
    const exitCode = await sendOnce(bootstrapServers)
    await fetch(`${environment['SAMSA_CONTROL_URL']}/clusters/b`, { method: 'DELETE' })
    return exitCode
  })
  expect(error).toMatch(/lost-ack +FAILED/)
})

fullTest("a parallel worker's broker gets the hazards", async () => {
  let pid = 0
  const behind = async () => [{ pid, startTime: '1', parent: 1, command: '[pytest-xdist idle]' }]
  const programs = async () => ({ behind, isRunning: async () => true })
  const command: Command = async (environment) => {
    pid = 11
    await post(environment, '/reset', {})
    pid = 12
    return onFirstBroker(environment)
  }
  const { error } = await samsaRun('--chaos-only lost-ack', command, { programs })
  expect(error).toMatch(/lost-ack +FAILED/)
})

/** Makes this process look like the child of `samsa run`, and starts a fixture in it. */
function inOwnFixture(
  use: (servers: string) => Promise<number>,
): [Command, Partial<CommandContext>] {
  const command: Command = async (environment) => {
    vi.stubEnv('SAMSA_RUN_ROUND', environment['SAMSA_RUN_ROUND'])
    const kafka = await startKafka({ topics: { orders: 1 } })
    return use(kafka.bootstrapServers).finally(() => kafka.stop())
  }
  return [command, { fs: nodeFileSystem(), machine: thisMachine() }]
}

fullTest('a broker that the tests start with samsa/testing gets the hazards', async () => {
  const listeners = process.listenerCount('exit')
  const { error, runs } = await samsaRun('--chaos', ...inOwnFixture(sendOnce))
  expect(error).toMatch(/lost-ack +FAILED .* fired 1 time, 2 attempts/)
  expect([runs, process.listenerCount('exit')]).toEqual([3, listeners])
})

fullTest('--may-hold adds a round for each declared kind', async () => {
  const flags = '--chaos-only tombstones,duplicates --may-hold orders:tombstones,duplicates'
  const seen: string[][] = []
  const { error } = await samsaRun(`${flags} --may-hold other:duplicates`, async (environment) => {
    const bootstrapServers = environment['KAFKA_BROKERS']
    const kafka = remoteKafka({ bootstrapServers, controlUrl: environment['SAMSA_CONTROL_URL'] })
    await kafka.produce('orders', { key: '7', value: 'tea' })
    const consumer = clientOf(bootstrapServers).consumer({ groupId: 'shop', maxWaitTimeInMs: 10 })
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    const values: string[] = []
    await consumer.run({ eachMessage: async ({ message }) => void values.push(`${message.value}`) })
    await kafka.waitForNoLag('shop', { timeoutMs: 60_000 })
    await consumer.disconnect()
    seen.push(values)
    return 0
  })
  expect(seen).toEqual([['tea'], ['null', 'tea'], ['tea', 'tea']])
  expect(error).toMatch(/duplicates +passed .*\n +Not tried: No consumer read a record from other/)
})

test('a failed calm round ends the run with its exit code, and is reported', async () => {
  const run = await samsaRun('--chaos --report /out/report.json', async () => 7)
  expect(run).toMatchObject({ exitCode: 7, runs: 1 })
  expect(run.error).toMatch('The command failed with exit code 7 in the calm round')
  expect(run.report().rounds[1]).toMatchObject({ reason: 'The calm round failed.', attempts: [] })
})

test('a command that cannot start is reported once', async () => {
  const message = 'Cannot run pytest: command not found.'
  const run = await samsaRun('--chaos --report /out/report.json', () =>
    Promise.reject(new StartFailure(message, 127)),
  )
  expect(run.error).toBe(
    `samsa: Round 1 of 6: calm (baseline, no simulated delivery problems)\nsamsa: ${message}\n`,
  )
  expect(run.report()).toMatchObject({ outcome: 'error', exitCode: 127, error: message })
})

test('--report works without --chaos, and is checked before the command runs', async () => {
  const failing: Command = (environment) => onFirstBroker(environment).then(() => 3)
  const run = await samsaRun('--report /out/report.json', failing)
  expect([run.exitCode, run.error]).toEqual([3, ''])
  expect(run.report()).toMatchObject({ outcome: 'failed', rounds: [{ name: 'calm' }] })
  const invalid = await samsaRun('--report /', async () => 0)
  expect(invalid).toMatchObject({ exitCode: 2, runs: 0 })
  expect(invalid.error).toMatch('Cannot write the report to /')
})

/** Writes to a topic whose name is one edit away from the topic that it reads. */
async function mistypeTopic(servers: string): Promise<number> {
  const client = clientOf(servers)
  const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  const consumer = client.consumer({ groupId: 'shop', maxWaitTimeInMs: 10 })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  const fetched = new Promise((resolve) => consumer.on(consumer.events.FETCH, resolve))
  await consumer.run({ eachMessage: async () => undefined })
  await fetched
  await producer.connect()
  await producer.send({ topic: 'ordres', messages: [{ value: 'tea' }] })
  await Promise.all([producer.disconnect(), consumer.disconnect()])
  return 0
}

fullTest('findings are printed after a run, and fail it only with --fail-on-findings', async () => {
  const command: Command = (environment) => mistypeTopic(environment['KAFKA_BROKERS'])
  const plain = await samsaRun('--report /out/report.json', command)
  expect(plain.error).toMatch(/^samsa: 1 finding .*\n +mistyped-topic\n/)
  expect(plain.report()).toMatchObject({ exitCode: 0, findings: [{ kind: 'mistyped-topic' }] })
  expect(await samsaRun('--fail-on-findings', command)).toMatchObject({ exitCode: 1 })
  const failing: Command = (environment) => command(environment).then(() => 5)
  expect(await samsaRun('--fail-on-findings', failing)).toMatchObject({ exitCode: 5 })
  expect(await samsaRun('--fail-on-findings', async () => 0)).toMatchObject({ exitCode: 0 })
})

test('findings include those of brokers that the tests start with samsa/testing', async () => {
  const { exitCode, error } = await samsaRun('--fail-on-findings', ...inOwnFixture(mistypeTopic))
  expect([exitCode, error]).toEqual([1, expect.stringMatching('mistyped-topic')])
})

test.each([
  ['--chaos-only redelivr', 'Did you mean redeliver?'],
  ['--chaos-only gaps,', "Invalid value '' for --chaos-only"],
  ['--chaos-only tombstones', 'to inject tombstones into. Add --may-hold TOPIC:tombstones.'],
  ['--chaos --may-hold prices', "Invalid value 'prices' for --may-hold"],
  ['--chaos --may-hold prices:gaps', 'expected one of tombstones, duplicates, malformed.'],
  ['--chaos --may-hold a/b:duplicates', 'Invalid topic name in --may-hold'],
  [
    '--may-hold prices:duplicates',
    'Option --may-hold requires --chaos, --chaos-basic, --chaos-quick or --chaos-only.',
  ],
  [
    '--spare test',
    'Option --spare requires --chaos, --chaos-basic, --chaos-quick or --chaos-only.',
  ],
  ['--chaos --spare=', "Invalid value '' for --spare"],
  ['--accept', 'Option --accept requires --chaos, --chaos-basic, --chaos-quick or --chaos-only.'],
  [
    '--spare-topic a',
    'Option --spare-topic requires --chaos, --chaos-basic, --chaos-quick or --chaos-only.',
  ],
  ['--chaos --chaos-topic a/*', 'Invalid topic name in --chaos-topic'],
  ['--chaos --accept --no-probes', 'Cannot use --accept with --no-probes'],
  ['--chaos --accept-file /missing.json', 'Cannot read /missing.json: no such file.'],
  ['--report=-', 'expected a file name'],
  ['--fail-on-findings --set samsa.findings.enable=false', 'Remove one of them.'],
])('rejects %s', async (flags, message) => {
  const { exitCode, runs, error } = await samsaRun(flags, async () => 0)
  expect([exitCode, runs, error]).toEqual([2, 0, expect.stringContaining(message)])
})

test.each(Object.entries(HAZARD_TEXTS))('the lesson and the guide for %s exist', (_, text) => {
  const lessons = 'src/addons/lab/lessons'
  const number = String(text.lesson.number).padStart(2, '0')
  const file = readdirSync(lessons).find((name) => new RegExp(`^${number}-[^.]+\\.md$`).test(name))
  expect(readFileSync(`${lessons}/${file}`, 'utf8')).toMatch(`# ${text.lesson.title}\n`)
  const [page, anchor] = text.guide.split('#')
  const heading = new RegExp(`^## ${anchor.replaceAll('-', ' ')}$`, 'im')
  expect(readFileSync(page, 'utf8')).toMatch(heading)
})

test('the commands in the chaos guides are valid', async () => {
  const guide = ['docs/guides/chaos.md', 'docs/reference/chaos-bugs.md']
    .map((page) => readFileSync(page))
    .join('')
  const commands = [...guide.matchAll(/^ *(?:\$ )?samsa (run .*)$/gm)].map(([, line]) => line)
  expect(commands.length).toBeGreaterThan(8)
  for (const command of commands) {
    const context = fakeContext({ run: async () => 0 })
    // A chaos run in which no hazard fires fails, and an invalid command exits with code 2.
    const exitCode = command.includes('--chaos') ? 1 : 0
    expect(await runCommand(context, command.split(' ')), context.printed.error).toBe(exitCode)
  }
})
