// The steps of the smoke test, the same for every runtime. Brokers and commands run in the runtime
// under test. kafkajs and HTTP requests run in this process, as independent clients.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { MAX_LOG_BYTES } from '../../../src/cli/shared/background-log.ts'
import { signalTo } from '../../../src/platform/signals.ts'
import { type Child, expectExit, type Project } from './project.ts'

export interface Step {
  /** Replaces the default timeout for a long step. */
  readonly timeoutMs?: number
  readonly title: string
  readonly skipReason?: string | undefined
  run(this: void): Promise<void>
}

/** The controllers of a cluster listen 100 ports above its three brokers. */
export const PORT_COUNT = 103

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

export function smokeTest(project: Project, firstPort: number): Step[] {
  return [
    ...brokerSteps(project, firstPort + 10),
    {
      title: 'start --detach, status, logs and stop',
      run: () => runInBackground(project, firstPort + 20),
    },
    ...clusterSteps(project, firstPort),
    { title: 'samsa run passes arguments and the exit code', run: () => runCommand(project) },
    ...project.runtime.testFiles.map((file) => ({
      title: `samsa/testing in the runtime's test runner (${file})`,
      run: () => runTestFile(project, file),
    })),
  ]
}

function brokerSteps(project: Project, port: number): Step[] {
  const [consolePort, registryPort, unusedPort] = [port + 1, port + 2, port + 3]
  const address = `127.0.0.1:${port}`
  const cli = commandsFor(project, address)
  // The parent directory does not exist yet.
  const dataDir = ['--data-dir', project.runtime.isWindows ? '.\\tmp\\data' : './tmp/data']
  const list = (...names: string[]) => readdirSync(project.path('tmp', 'data', ...names))
  const orders = CODECS.flatMap((codec) => numbered(codec, 100))
  const large = largeValues()
  let broker: Child
  const start = async () => {
    broker = await project.startServer([
      'start',
      ...dataDir,
      `--port=${port}`,
      `--console-port=${consolePort}`,
      `--schema-registry-port=${registryPort}`,
      '--set=log.initial.task.delay.ms=0',
      '--set=log.retention.check.interval.ms=200',
      '--set=log.segment.delete.delay.ms=0',
      '--set=group.initial.rebalance.delay.ms=0',
    ])
  }
  return [
    { title: 'start', run: start },
    {
      title: 'produce and consume with every codec',
      async run() {
        await cli.topics('create', 'orders', '--partitions=3')
        for (const codec of CODECS) {
          await cli.produce('orders', numbered(codec, 100), `--compression=${codec}`)
        }
        assert.deepEqual(await cli.consume('orders'), orders.toSorted())
      },
    },
    {
      title: 'kafkajs produces 20 MB and consumes them in a group',
      async run() {
        await cli.topics('create', 'large')
        await produceWithKafkajs(address, 'large', large)
        await expectWithKafkajs(address, 'large', large)
      },
    },
    {
      title: 'the console serves its page, a search and metrics',
      async run() {
        const url = `http://127.0.0.1:${consolePort}`
        assert.match(await request(url), /<html/)
        const search = { topic: 'orders', partitions: null, text: 'gzip-42' }
        const result = (await request(`${url}/api/search`, search)).trimEnd().split('\n').at(-1)!
        const { found, isDone } = JSON.parse(result)
        assert.deepEqual({ found, isDone }, { found: 1, isDone: true }, result)
        assert.match(await request(`${url}/metrics`), /^process_cpu_seconds_total\b/m)
      },
    },
    {
      title: 'the schema registry registers a schema',
      async run() {
        const url = `http://127.0.0.1:${registryPort}/subjects/ids-value/versions`
        assert.equal(JSON.parse(await request(url, { schema: '"long"' })).id, 1)
      },
    },
    {
      title: 'a second broker cannot use the same data directory',
      skipReason: project.runtime.lockSkipReason,
      async run() {
        const args = [...dataDir, `--port=${unusedPort}`, '--no-console']
        const second = project.spawnSamsa(['start', ...args])
        await expectExit(second, 1)
        assert.match(second.describe(), /is in use by another broker/)
      },
    },
    {
      title: 'kill and restart: all acknowledged records are there',
      async run() {
        assert.doesNotMatch(broker.stdout(), / (WARN|ERROR) /)
        await broker.kill()
        await start()
        assert.deepEqual(await cli.consume('orders'), orders.toSorted())
        await expectWithKafkajs(address, 'large', large)
      },
    },
    {
      title: 'retention deletes segment files',
      async run() {
        await cli.topics('create', 'expiring', '--config=segment.bytes=1048576')
        await produceWithKafkajs(address, 'expiring', large.slice(0, 50))
        const segments = () => list('expiring-0').filter((name) => name.includes('.log'))
        assert.ok(segments().length > 2, `Too few segments: ${segments().join(' ')}`)
        const alter = ['--alter', '--topic', 'expiring', '--add-config', 'retention.ms=1']
        await project.samsa(['kafka', 'configs', '--bootstrap-server', address, ...alter])
        await project.eventually(() =>
          assert.deepEqual(segments(), [`${'50'.padStart(20, '0')}.log`]),
        )
      },
    },
    {
      title: 'a deleted topic leaves no files and is empty when recreated',
      async run() {
        await cli.topics('delete', 'orders')
        await project.eventually(() => assert.doesNotMatch(list().join(' '), /orders-/))
        await cli.topics('create', 'orders')
        await cli.produce('orders', ['new'])
        assert.deepEqual(await cli.consume('orders'), ['new'])
        assert.doesNotMatch(broker.stdout(), / (WARN|ERROR) /)
        await broker.kill()
      },
    },
  ]
}

function clusterSteps(project: Project, port: number): Step[] {
  const cli = commandsFor(project, [0, 1, 2].map((i) => `localhost:${port + i}`).join(','))
  const cluster = (...args: string[]) => project.samsa(['cluster', ...args])
  const written: string[] = []
  const produceAndConsume = async (prefix: string) => {
    await cli.produce('replicated', numbered(prefix, 100))
    written.push(...numbered(prefix, 100))
    assert.deepEqual(await cli.consume('replicated'), written.toSorted())
  }
  const partition = async (): Promise<{ leader: number; inSync: number[] }> => {
    const { partitions } = JSON.parse(await cluster('status', '--json'))
    return partitions.find(({ name }) => name === 'replicated-0')
  }
  const waitForIsr = (size: number) =>
    project.eventually(async () => assert.equal((await partition()).inSync.length, size))
  let launcher: Child
  return [
    {
      title: 'a three-node cluster replicates a topic',
      async run() {
        launcher = await project.startServer(['cluster', 'start', `--port=${port}`, '--no-console'])
        await cli.topics('create', 'replicated', '--partitions=1', '--replication-factor=3')
        await produceAndConsume('first')
        await waitForIsr(3)
      },
    },
    {
      title: 'the cluster fails over when the leader is killed, and the node rejoins',
      async run() {
        const { leader } = await partition()
        await cluster('kill', String(leader))
        await waitForIsr(2)
        await produceAndConsume('second')
        await cluster('restart', String(leader))
        await waitForIsr(3)
      },
    },
    {
      title: 'a paused node resumes',
      async run() {
        const { leader } = await partition()
        const { status } = JSON.parse(await cluster('status', '--json'))
        // A process stopped by SIGSTOP would outlive a failed run. On Windows a paused node exits
        // with its launcher.
        const wake = () => signalTo(status.nodes.find(({ id }) => id === leader).pid, 'SIGCONT')
        if (!project.runtime.isWindows) process.once('exit', wake)
        await cluster('pause', String(leader))
        await waitForIsr(2)
        await cluster('resume', String(leader))
        await waitForIsr(3)
        process.off('exit', wake)
        await produceAndConsume('third')
      },
    },
    {
      title: 'cluster stop shuts down every node cleanly',
      async run() {
        await cluster('stop')
        await expectExit(launcher, 0)
        const files = readdirSync(project.path('samsa-cluster'), { recursive: true })
        const markers = files.filter((name) => String(name).endsWith('.kafka_cleanshutdown'))
        assert.equal(markers.length, 3)
      },
    },
  ]
}

async function runInBackground(project: Project, port: number): Promise<void> {
  const samsa = (...args: string[]) => project.samsa([...args, '--data-dir', 'background'])
  const start = ['start', '--detach', `--port=${port}`, '--no-console']
  const cli = commandsFor(project, `localhost:${port}`)
  try {
    assert.match(await samsa(...start), /ready after[^]*running in the background/)
    await cli.produce('kept', ['one'])
    const { state, bootstrapServers } = JSON.parse(await samsa('status', '--json'))
    assert.deepEqual([state, bootstrapServers], ['running', `localhost:${port}`])
    assert.match(await samsa(...start), /already running/)
    const other = project.spawnSamsa([
      ...start,
      '--data-dir',
      'background',
      '--set=num.partitions=2',
    ])
    await expectExit(other, 1)
    assert.match(other.describe(), /already running/)
    const invalid = project.spawnSamsa([...start, '--data-dir', 'failing', '--rest-port=x'])
    await expectExit(invalid, 2)
    assert.match(invalid.describe(), /Invalid value 'x' for --rest-port/)
    assert.match(await samsa('stop'), /^Stopped/)
    assert.ok(readdirSync(project.path('background')).includes('.kafka_cleanshutdown'))
    assert.match(await samsa('logs', '--tail=1'), /shut down completed/)
    await expectExit(project.spawnSamsa(['status', '--data-dir', 'background']), 1)
    await samsa(...start)
    assert.deepEqual(await cli.consume('kept'), ['one'])
    await samsa('stop')
    rmSync(project.path('background'), { recursive: true })
    // The broker's first lines fill this log, which it must then rotate while it has it open.
    mkdirSync(project.path('background'))
    writeFileSync(project.path('background', 'samsa.log'), '\n'.repeat(MAX_LOG_BYTES - 1))
    assert.match(await samsa(...start, '--memory'), /ready after/)
    assert.ok(statSync(project.path('background', 'samsa.log')).size < 10_000)
    assert.match(await samsa('status'), /in memory/)
  } finally {
    await samsa('stop')
  }
}

async function runCommand(project: Project): Promise<void> {
  const args = ['a and b', 'x|y', 'say "hi"', 'a&b', '', 'C:\\dir\\']
  const command = [...project.runtime.run, 'run-child.mjs', ...args]
  const child = project.spawnSamsa(['run', '--topic', 'orders:3', '--', ...command])
  await expectExit(child, 7)
  assert.deepEqual(JSON.parse(child.stdout()), { args, topics: ['orders'] })
}

async function runTestFile(project: Project, file: string): Promise<void> {
  const child = project.spawn([...project.runtime.test, file])
  await expectExit(child, 0)
  // A runner also exits with 0 if it finds no tests. These are the summaries of the three runners.
  assert.match(child.describe(), /\bpass 4\b|\b4 pass(ed)?\b/)
}

function commandsFor(project: Project, servers: string) {
  const bootstrap = `--bootstrap-server=${servers}`
  return {
    topics: (...args: string[]) => project.samsa(['topics', ...args, bootstrap]),
    produce: (topic: string, values: readonly string[], ...args: string[]) =>
      project.samsa(['produce', topic, bootstrap, ...args], `${values.join('\n')}\n`),
    /** Returns all values of the topic, sorted. */
    async consume(topic: string): Promise<string[]> {
      const output = await project.samsa(['consume', topic, bootstrap, '--from-beginning'])
      return output.trimEnd().split('\n').toSorted()
    },
  }
}

function kafkajs(address: string): Kafka {
  return new Kafka({ brokers: [address], logLevel: logLevel.NOTHING, connectionTimeout: 30_000 })
}

async function produceWithKafkajs(address: string, topic: string, values: readonly Buffer[]) {
  const producer = kafkajs(address).producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  for (const value of values) await producer.send({ topic, messages: [{ value }] })
  await producer.disconnect()
}

let groupCount = 0

/**
 * Reads a topic with one partition in a new group. Large fetches fill the broker's socket buffer.
 */
async function expectWithKafkajs(address: string, topic: string, expected: readonly Buffer[]) {
  const limits = { maxBytesPerPartition: 8 << 20, maxWaitTimeInMs: 100 }
  const consumer = kafkajs(address).consumer({ groupId: `group-${groupCount++}`, ...limits })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  const values: Buffer[] = []
  await new Promise<void>((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
    const eachMessage = async ({ message }) => {
      if (values.push(message.value) === expected.length) resolve()
    }
    consumer.run({ eachMessage }).catch(reject)
  }).finally(() => consumer.disconnect())
  const firstDifference = expected.findIndex((value, i) => !value.equals(values[i]!))
  assert.equal(firstDifference, -1, `The record at offset ${firstDifference} differs`)
}

/** Sends a GET request, or a POST request if there is a body. Returns the response's text. */
async function request(url: string, body?: object): Promise<string> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, body && { method: 'POST', headers, body: JSON.stringify(body) })
  const text = await response.text()
  assert.equal(response.status, 200, text)
  return text
}

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}-${i}`)
}

/** 200 values of 100 KB that repeat no pattern, so that a reused buffer cannot go unnoticed. */
function largeValues(): Buffer[] {
  return numbered('value', 200).map((seed) =>
    createHash('shake256', { outputLength: 100_000 }).update(seed).digest(),
  )
}
