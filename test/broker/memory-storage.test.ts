// Tests the limit of storage in memory.
import { Kafka, logLevel } from 'kafkajs'
import { connectAsync } from 'mqtt'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { createLogger, silentLogger } from '../../base/logger.ts'
import { Produce } from '../../protocol/api/00-produce.ts'
import { errors } from '../../protocol/errors.ts'
import { buildBatch } from '../../protocol/records/index.ts'
import { startBroker as startLocalBroker } from '../../src/broker/local-broker.ts'
import { defaultMaxBytes } from '../../src/broker/memory-storage.ts'
import { commitOffsets } from '../../src/client/admin/group-offsets.ts'
import { connectClient } from '../../src/client/index.ts'
import { loadConfig } from '../../src/config/load.ts'
import { startBroker } from '../../src/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { startKafka } from '../../src/testing/index.ts'
import { MemoryFileSystem } from '../../storage/fs/memory-fs.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { createTopic, produced, produceDraft } from '../support/requests.ts'
import { TxnProducer } from '../support/txn-producer.ts'
import { fullTest } from '../support/full-test.ts'

const MIB = 2 ** 20
const config = { 'samsa.memory.max.bytes': String(12 * MIB) }

// Starts a new count, because other test files may have left brokers in this process.
beforeEach(() => void Reflect.deleteProperty(globalThis, Symbol.for('samsa.memoryStorage')))

async function start(brokers = 1, more = {}) {
  const warnings: string[] = []
  const log = createLogger({ level: 'warn', write: (line) => warnings.push(line) })
  const kafka = await startKafka({
    brokers,
    config,
    log,
    topics: { loop: { partitions: 1 } },
    ...more,
  })
  onTestFinished(() => kafka.stop())
  return { kafka, warnings }
}

/** Produces records of half a MiB until one is rejected, and returns how many were accepted. */
async function fill(servers: string) {
  const producer = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING }).producer()
  await producer.connect()
  let count = 0
  const send = async () => {
    for (; count < 100; count++)
      await producer.send({ topic: 'loop', messages: [{ value: Buffer.alloc(MIB / 2) }] })
  }
  await expect(send().finally(() => producer.disconnect())).rejects.toMatchObject({
    type: 'POLICY_VIOLATION',
  })
  return count
}

fullTest.each([1, 3])('warns, rejects records and recovers with %d brokers', async (brokers) => {
  const { kafka, warnings } = await start(brokers)
  const count = await fill(kafka.bootstrapServers)
  expect(count * brokers).toBeGreaterThan(16)
  expect(count * brokers).toBeLessThanOrEqual(24)
  expect(warnings.filter((line) => line.includes('samsa.memory.max.bytes'))).toEqual([
    expect.stringContaining('uses 6.0 MB of'),
    expect.stringContaining('has reached its limit of 12.0 MB'),
  ])
  expect(await kafka.records('loop')).toHaveLength(count)
  await kafka.reset()
  expect(await fill(kafka.bootstrapServers)).toBeGreaterThanOrEqual(count - 1)
})

fullTest('accepts commits when full, and records again after retention or a deletion', async () => {
  const { kafka } = await start()
  const admin = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING }).admin()
  onTestFinished(() => admin.disconnect())
  await fill(kafka.bootstrapServers)
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  await commitOffsets(client, 'app', new Map([['loop', new Map([[0, 3]])]]))
  expect((await admin.fetchOffsets({ groupId: 'app' }))[0].partitions[0].offset).toBe('3')
  await kafka.clock.advance('8d')
  await expect.poll(() => fill(kafka.bootstrapServers), { timeout: 60_000 }).toBeGreaterThan(16)
  await admin.deleteTopics({ topics: ['loop'] })
  await expect.poll(() => fill(kafka.bootstrapServers), { timeout: 60_000 }).toBeGreaterThan(16)
})

fullTest.each([
  ['deletion', ['a', 'b', 'c']],
  ['reset', ['c']],
])('holds back MQTT messages until a %s frees space', async (remedy, expected) => {
  const { kafka, warnings } = await start(1, { mqttRoutes: ['up => readings'] })
  const admin = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING }).admin()
  onTestFinished(() => admin.disconnect())
  await fill(kafka.bootstrapServers)
  const device = await connectAsync(kafka.mqttUrl, { clientId: 'device', clean: false })
  onTestFinished(() => device.endAsync(true))
  for (const value of ['a', 'b']) device.publish('up', value, { qos: 1, retain: true })
  await expect.poll(() => warnings.join(), { timeout: 60_000 }).toMatch(/readings-0 \(Storage/)
  await (remedy === 'reset' ? kafka.reset() : admin.deleteTopics({ topics: ['loop'] }))
  await device.publishAsync('up', 'c', { qos: 1 })
  expect((await kafka.records('readings')).map(({ value }) => value)).toEqual(expected)
})

fullTest('counts the other brokers of the process until they stop for good', async () => {
  const [first, second] = [(await start()).kafka, (await start()).kafka]
  const embedded = await startBroker({ memory: true, port: 0, config })
  await fill(`127.0.0.1:${embedded.listeners[0].port}`)
  expect(await fill(first.bootstrapServers)).toBe(0)
  await embedded.stop()
  expect(await fill(first.bootstrapServers)).toBeGreaterThan(16)
  await first.stopBroker(1)
  expect(await fill(second.bootstrapServers)).toBe(0)
  await first.stop()
  expect(await fill(second.bootstrapServers)).toBeGreaterThan(16)
})

test('ends transactions and acknowledges the retry of a stored batch when full', async () => {
  let isFull = false
  const harness = await BrokerHarness.start({ storageLimit: () => (isFull ? 'Full.' : undefined) })
  const link = harness.link()
  createTopic(link, 'loop')
  const send = (baseSequence: number) => {
    const record = { key: null, value: null, timestamp: harness.clock.now() }
    const batch = buildBatch([record], { producerId: 77, producerEpoch: 0, baseSequence })
    return produced(link.sendRequest(Produce, 9, produceDraft('loop', batch)))
  }
  send(0)
  const producer = new TxnProducer(link, 'txn')
  producer.findCoordinator()
  producer.init()
  producer.add('loop')
  producer.produce('loop', ['a'])
  isFull = true
  expect(send(0)).toMatchObject({ errorCode: errors.NONE, baseOffset: 0 })
  expect(send(1)).toMatchObject({ errorCode: errors.POLICY_VIOLATION, errorMessage: 'Full.' })
  expect(producer.end(true)).toBe('NONE')
  harness.advance(100)
  expect(harness.parts.partitions.get('loop', 0).lastStableOffset).toBe(3)
})

test('stops counting the files of a broker that fails to start', async () => {
  const options = { config: loadConfig({ port: 0 }), log: silentLogger, memory: true }
  const starting = startLocalBroker(options, undefined, () => {
    throw new Error('failed late')
  })
  await expect(starting).rejects.toThrow('failed late')
  expect(Reflect.get(globalThis, Symbol.for('samsa.memoryStorage'))).toEqual({ bytes: 0 })
})

test('counts only the allocated bytes of existing files', () => {
  const usage = { bytes: 0 }
  const fs = new MemoryFileSystem({ defer: (run) => run(), now: () => 0, usage })
  const [a, b, c] = ['a', 'b', 'c'].map((name) => fs.open(name, 'create'))
  const write = (file = a, bytes = MIB) => file.write(Buffer.alloc(bytes), 0, bytes, file.size())
  for (const file of [a, b, c]) for (const bytes of [10, MIB - 10]) write(file, bytes)
  a.truncate(100 * MIB)
  expect(usage.bytes).toBe(3 * MIB)
  fs.rename('a', 'b')
  fs.unlink('c')
  write(c)
  b.truncate(0)
  a.truncate(MIB / 2)
  expect(usage.bytes).toBe(MIB / 2)
  fs.discard()
  expect(usage.bytes).toBe(0)
})

test.each([
  [10_000, 0, 9000],
  [10_000, 2 ** 44, 9000],
  [10_000, 1000, 900],
  [10_000, 512, 416],
  [10_000, 128, 64],
])('limits a machine of %d MiB with a container limit of %d to %d', (machine, container, limit) => {
  expect(defaultMaxBytes(machine * MIB, container * MIB)).toBe(limit * MIB)
})
