import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { startBroker } from '../../../src/broker/local-broker.ts'
import { runExport } from '../../../src/cli/export/command.ts'
import { start } from '../../../src/cli/start/command.ts'
import { parseTopicOption, topicsInEnvironment } from '../../../src/addons/seed/topic-option.ts'
import { OtherPorts } from '../../../src/cli/start/other-ports.ts'
import { Seeding } from '../../../src/cli/start/seed.ts'
import { Client } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'
import { captureWarnings } from '../../testing/capture-warnings.ts'

function entriesOf(text: string, separator?: string) {
  const environment = { KAFKA_CREATE_TOPICS: text, KAFKA_CREATE_TOPICS_SEPARATOR: separator }
  return topicsInEnvironment(environment).map(({ name, partitions, replicationFactor, config }) =>
    [name, partitions, replicationFactor, ...config.values()].join(' '),
  )
}

test('reads KAFKA_CREATE_TOPICS as the wurstmeister image does', () => {
  expect(entriesOf('a:3:2, b:1:1:compact,c,')).toEqual(['a 3 2', 'b 1 1 compact', 'c 1 '])
  expect(entriesOf('"a:1:1:compact,delete,b:2:1"')).toEqual(['a 1 1 compact,delete', 'b 2 1'])
  expect(entriesOf('a:1:1;b:2:1', ';')).toEqual(['a 1 1', 'b 2 1'])
  expect(entriesOf('an:1:1\nb:2:1\n', "$'\\n'")).toEqual(['an 1 1', 'b 2 1'])
  expect(loadConfig({ environment: { KAFKA_CREATE_TOPICS: 'a:1:1' } }).warnings).toEqual([])
})

test('rejects invalid topic declarations', () => {
  expect(() => entriesOf('a:0:1')).toThrow("Invalid entry 'a:0:1' in KAFKA_CREATE_TOPICS")
  expect(() => entriesOf('a:1:1:squash')).toThrow("Invalid entry 'a:1:1:squash'")
  expect(() => parseTopicOption('a:x')).toThrow("Invalid value 'a:x' for --topic")
  expect(() => parseTopicOption('a/b')).toThrow('Invalid topic name in --topic')
})

async function startUnseeded(flags = {}) {
  const environment = { KAFKA_CREATE_TOPICS: 'replicated:2:3' }
  const context = fakeContext({
    network: async () => tcpNetwork(),
    clock: systemClock(),
    environment,
  })
  context.addFile('/seed/seed.yaml', 'topics: { orders: { records: orders.csv } }')
  context.addFile('/schemas/seed.yaml', 'schemas: { orders-value: order.avsc }')
  context.addFile('/schemas/order.avsc', '"int"')
  context.addFile('/seed/orders.csv', 'value\na\nb')
  const config = loadConfig({ set: ['listeners=PLAINTEXT://127.0.0.1:0'] })
  const options = { seed: '/seed', topic: ['plain:3'], memory: true, route: [], ...flags } as never
  const around = { context, config, log: silentLogger }
  const seeding = await Seeding.load(around, options)
  const ports = await OtherPorts.take({ ...around, seeding }, options)
  const broker = await ports.startBroker({ ...around, memory: true, failed: () => undefined })
  const [listener] = broker.listeners
  const client = new Client({ network: tcpNetwork(), clock: systemClock(), bootstrap: [listener] })
  onTestFinished(async () => {
    await client.close()
    await ports.stop()
    await broker.stop()
  })
  return { context, seeding, ports, listener, client }
}

test('a client that connects early sees the complete seed', async () => {
  const { ports, listener, client } = await startUnseeded()
  const early = client.metadata(null)
  await ports.serve(listener, { bootstrap: [listener] })
  const topics = (await early).topics.map(({ name, partitions }) => `${name}:${partitions.length}`)
  expect(topics.sort()).toEqual(['orders:1', 'plain:3', 'replicated:2'])
})

test('a broker without a control port lets go of the seed when it is written', async () => {
  const { seeding, ports, listener } = await startUnseeded()
  expect(seeding.seed.topics).toHaveLength(3)
  await ports.serve(listener, { bootstrap: [listener] })
  expect(seeding.seed.topics).toEqual([])
})

test('the control port resets to the seed, and export writes only to an empty folder', async () => {
  const { context, ports, listener } = await startUnseeded({ 'control-port': '0' })
  const warnings = captureWarnings()
  await ports.serve(listener, { bootstrap: [listener] })
  const reset = await fetch(`http://127.0.0.1:${ports.control.port}/reset`, { method: 'POST' })
  expect(reset.ok).toBe(true)
  expect(warnings).toEqual([expect.stringContaining('too few brokers for topic replicated')])
  const words = ['/out', '-b', `127.0.0.1:${listener.port}`]
  await expect(runExport(context, [...words, '-t', 'x*'])).rejects.toThrow("No topic matches 'x*'")
  await runExport(context, [...words, '--exclude', 'rep*,a|b', '--max', '1'])
  expect(context.printed.error.match(/--exclude \S+/g)).toEqual(["--exclude 'a|b'"])
  expect(context.printed.out).toContain(
    'orders: 1 record (raise --max to include older ones)\nplain: 0 records\n',
  )
  await expect(runExport(context, words)).rejects.toThrow('expected a new or empty folder')
})

test('export keeps a file that was created while the cluster was being read', async () => {
  const { context, ports, listener } = await startUnseeded()
  await ports.serve(listener, { bootstrap: [listener] })
  const log = () => context.addFile('/out/seed.yaml', 'mine')
  await expect(
    runExport({ ...context, log }, ['/out', '-b', `127.0.0.1:${listener.port}`]),
  ).rejects.toThrow('expected a new or empty folder')
  expect(String(readFile(context.fs, '/out/seed.yaml'))).toBe('mine')
})

test('records keep aging by arrival after a restart without --seed', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'samsa-seed-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(path.join(directory, 'seed.yaml'), 'topics: { t: { records: t.csv } }')
  writeFileSync(path.join(directory, 't.csv'), 'value,timestamp\na,2020-01-01')
  const words = [
    '--data-dir',
    path.join(directory, 'data'),
    '--port',
    '0',
    '--no-console',
    '--set=samsa.shortcuts=false',
  ]
  const machine = { fs: nodeFileSystem(), clock: systemClock(), network: async () => tcpNetwork() }
  const seeding = fakeContext({ ...machine, ready: () => seeding.signal('SIGINT') })
  await start(seeding, [...words, '--seed', directory], startBroker)
  const ageWith = (...more: string[]) =>
    start(fakeContext(machine), [...words, ...more], ({ config }) =>
      Promise.reject(new Error(config.get('samsa.record.age'))),
    )
  await expect(ageWith()).rejects.toThrow('arrival')
  await expect(ageWith('--set', 'samsa.record.age=timestamp')).rejects.toThrow('timestamp')
})

test('an early request to the registry waits for the schemas', async () => {
  const { ports, listener } = await startUnseeded({ seed: '/schemas', 'schema-registry-port': '0' })
  const { url } = ports.registry
  const early = fetch(`${url}/subjects/orders-value/versions`)
  await ports.serve(listener, { bootstrap: [listener] })
  expect(await (await early).json()).toEqual([1])
})
