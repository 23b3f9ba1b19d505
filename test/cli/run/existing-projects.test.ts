// Tests the parts of `samsa run` for tests that were not written for Samsa: --port, --env, and the
// warning that nothing used the broker.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { fullTest } from '../../support/full-test.ts'
import { freePorts } from '../../support/port.ts'
import { occupy } from '../../testing/free-ports.ts'
import { temporaryFolder } from '../exercise/temporary-folder.ts'
import { fakeContext } from '../fake-context.ts'

/** Runs `command` in place of a process. Its result is the exit code, by default 0. */
async function samsaRun(flags, command: (environment, context) => unknown = () => 0) {
  const context = fakeContext({
    fs: nodeFileSystem(),
    network: async () => tcpNetwork(),
    machine: {
      names: () => ['localhost'],
      absolute: (file) => file,
      changeDirectory: () => undefined,
      appendPrivateFile: () => undefined,
      writePrivateFile: () => undefined,
      temporary: () => {
        const folder = mkdtempSync(path.join(tmpdir(), 'samsa-run-'))
        return { path: folder, remove: () => rmSync(folder, { recursive: true }) }
      },
    },
    run: async (_, environment) => Number((await command(environment, context)) ?? 0),
  })
  const exitCode = await runCommand(context, ['run', ...flags.map(String), '--', 'tests'])
  return { exitCode, error: context.printed.error.replaceAll(/\s+/g, ' ') }
}

async function produceTo(address) {
  const producer = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING }).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }] })
  await producer.disconnect()
}

fullTest('serves a hard-coded address in every chaos round', async () => {
  const port = await freePorts(1)
  const command = vi.fn(() => produceTo(`localhost:${port}`))
  const flags = ['--port', port, '--topic', 'orders', '--chaos-only', 'lost-ack']
  expect(await samsaRun(flags, command)).toMatchObject({ exitCode: 0 })
  expect(command).toHaveBeenCalledTimes(2)
})

test('does not start the command if the port is taken', async () => {
  const port = await freePorts(1)
  await occupy('127.0.0.1', port)
  const command = vi.fn()
  const { exitCode, error } = await samsaRun(['--port', port], command)
  expect([exitCode, command.mock.calls]).toEqual([1, []])
  expect(error).toContain(`Port ${port} is taken, so the broker cannot listen on it.`)
})

fullTest('--env sets variables to the address or to a template', async () => {
  const templates = [
    'KAFKA',
    'URL=kafka://{host}:{port}',
    'JSON={"servers":"{servers}","home":"${home}"}',
    'REGISTRY={registry} {registry-port}',
    'KAFKA_BROKERS=a=b',
  ]
  let seen
  const flags = ['--brokers', 2, ...templates.flatMap((one) => ['--env', one])]
  await samsaRun(flags, (environment) => void (seen = environment))
  const { KAFKA_BOOTSTRAP_SERVERS: servers, SCHEMA_REGISTRY_URL: registry } = seen
  expect(seen).toMatchObject({
    KAFKA: servers,
    URL: `kafka://${servers.split(',')[0]}`,
    JSON: `{"servers":"${servers}","home":"\${home}"}`,
    REGISTRY: `${registry} ${registry.split(':')[2]}`,
    KAFKA_BROKERS: 'a=b',
  })
})

test.each([
  ['--env', 'A={Port}', 'Unknown placeholder {Port} in --env A. Did you mean {port}?'],
  ['--env', 'A={constructor}', 'Valid placeholders are {servers}, {host}, {port}, {registry}'],
  ['--env', '={port}', "Invalid variable name '' for --env"],
  ['--port', 'localhost:9092', "Invalid value 'localhost:9092' for --port"],
  ['--schema-registry-port', '70000', 'Invalid schema registry port 70000'],
])('rejects %s %s', async (flag, value, message) => {
  expect(await samsaRun([flag, value])).toEqual({
    exitCode: 2,
    error: expect.stringContaining(message),
  })
})

test('warns if nothing used the broker, which only --strict turns into a failure', async () => {
  const error = expect.stringMatching(/did not use Samsa's broker.*--port 9092.*--env NAME/)
  expect(await samsaRun(['--topic', 'orders', '--user', 'a:b'])).toEqual({ exitCode: 0, error })
  expect(await samsaRun(['--brokers', 2, '--strict'])).toEqual({ exitCode: 1, error })
  expect(await samsaRun(['--strict'], () => 7)).toEqual({ exitCode: 7, error })
})

test.each([0, 2, 143])('reports an interruption, and keeps the exit code %i', async (exitCode) => {
  const file = path.join(temporaryFolder(), 'report.json')
  const ended = await samsaRun(['--report', file], (_, context) => {
    context.signal('SIGTERM')
    return exitCode
  })
  expect(ended.exitCode).toBe(exitCode)
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({
    outcome: 'interrupted',
    exitCode,
    rounds: [{ outcome: 'interrupted' }],
  })
})

test('the warning names TLS first if the broker requires it', async () => {
  expect((await samsaRun(['--tls'])).error).toMatch(/Samsa's broker\. With --tls, clients must/)
  expect((await samsaRun([])).error).not.toContain('TLS')
})

test('the warning covers tests that start their own Kafka', async () => {
  expect((await samsaRun([])).error).toMatch(/--testcontainers.*samsa-embedded-kafka/)
})

test('a warning about commits fails only under --strict', async () => {
  const commitOneBehind = async ({ KAFKA_BROKERS }) => {
    const kafka = new Kafka({ brokers: [KAFKA_BROKERS], logLevel: logLevel.NOTHING })
    for (let i = 0; i < 3; i++) await produceTo(KAFKA_BROKERS)
    const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 10 })
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ topic, partition, message: { offset } }) => {
        await consumer.commitOffsets([{ topic, partition, offset }])
        if (offset === '2') resolve(undefined)
      }
      consumer.run({ autoCommit: false, eachMessage }).catch(reject)
    })
    await consumer.disconnect()
  }
  const run = (...flags) => samsaRun(['--topic', 'orders', ...flags], commitOneBehind)
  const error = expect.stringContaining('commit-one-behind')
  expect(await run('--fail-on-findings')).toEqual({ exitCode: 0, error })
  expect(await run('--strict')).toEqual({ exitCode: 1, error })
  const ignored = await run('--strict', '--set', 'samsa.findings.ignore=commit-one-behind')
  expect(ignored).toEqual({ exitCode: 0, error: '' })
})

test.each([
  ['a client', (environment) => produceTo(environment.KAFKA_BROKERS)],
  ['the control port', (environment) => fetch(`${environment.SAMSA_CONTROL_URL}/status`)],
  ['the registry', (environment) => fetch(`${environment.SCHEMA_REGISTRY_URL}/subjects`)],
  [
    "a fixture in the command's process",
    async (environment) => {
      vi.stubEnv('SAMSA_RUN_ROUND', environment.SAMSA_RUN_ROUND)
      onTestFinished(() => void vi.unstubAllEnvs())
      await (await startKafka()).stop()
    },
  ],
])('--strict passes silently if the command uses %s', async (_, use) => {
  const command = async (environment) => {
    await use(environment)
  }
  expect(await samsaRun(['--strict', '--schema-registry'], command)).toEqual({
    exitCode: 0,
    error: '',
  })
})

test("gives Python's workers a folder for locks, unless they should share the broker", async () => {
  const hasFolder = (environment) => Number(existsSync(environment.SAMSA_RUN_LOCK_FOLDER ?? ''))
  expect((await samsaRun([], hasFolder)).exitCode).toBe(1)
  expect((await samsaRun(['--shared'], hasFolder)).exitCode).toBe(0)
})

test.each([
  [[], 1, true],
  [[], 0, false],
  [['--topic', 'parcels'], 1, false],
  [['--set', 'samsa.findings.ignore=missing-topic'], 1, false],
])('with %j and exit code %i, naming a missing topic is %s', async (flags, code, isNamed) => {
  const { error } = await samsaRun(flags, async ({ KAFKA_BROKERS: address }) => {
    await produceTo(address)
    const admin = new Kafka({
      brokers: [address],
      logLevel: logLevel.NOTHING,
      retry: { retries: 0 },
      connectionTimeout: 30_000,
    }).admin()
    await admin.connect()
    await admin.fetchTopicMetadata({ topics: ['parcels'] }).catch(() => undefined)
    await admin.disconnect()
    return code
  })
  expect(/1 topic that did not exist: parcels.*--topic parcels/.test(error)).toBe(isNamed)
})
