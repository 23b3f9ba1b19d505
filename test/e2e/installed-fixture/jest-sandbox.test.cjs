// Runs under Jest with the packed package (`npx tsx test/e2e/installed-fixture/main.ts sandbox`). Each test makes
// Node create an error or a value that is not an instance of the sandbox's Error or Uint8Array.
const { mkdtempSync, rmSync, writeFileSync } = require('node:fs')
const { tmpdir } = require('node:os')
const path = require('node:path')
const { startBroker } = require('samsa')
const { KafkaStreams, Serdes, StreamsBuilder } = require('samsa/streams')
const { startKafka } = require('samsa/testing')

const PATIENT = { timeoutMs: 60_000 }
jest.setTimeout(120_000)

function upperCase(bootstrapServers, options = {}) {
  const builder = new StreamsBuilder()
  const value = {
    serialize: (text) => new TextEncoder().encode(text),
    deserialize: (bytes) => new TextDecoder().decode(bytes),
  }
  builder
    .stream('words', { key: Serdes.string, value })
    .mapValues((word) => word.toUpperCase())
    .to('loud', { key: Serdes.string, value })
  return new KafkaStreams(builder.build(), { applicationId: 'shout', bootstrapServers, ...options })
}

test("Node's errors are not instances of this realm's Error", () => {
  expect.assertions(1)
  try {
    Buffer.alloc(-1)
  } catch (error) {
    expect(error instanceof Error).toBe(false)
  }
})

test('the sample for several brokers in the documentation passes', async () => {
  const kafka = await startKafka({ brokers: 3, topics: { orders: 1 } })
  await kafka.moveLeader('orders', 0, 2)
  await kafka.stopBroker(2)
  await kafka.restartBroker(2)
  await kafka.produce('orders', 'a')
  expect(await kafka.records('orders')).toHaveLength(1)
  await kafka.stop()
})

test('a streams application continues after its broker was down', async () => {
  const kafka = await startKafka({ topics: { words: 1, loud: 1 } })
  const streams = upperCase(kafka.bootstrapServers)
  await streams.start()
  await kafka.produce('words', { key: 'k', value: 'before' })
  await kafka.waitFor('loud', ({ value }) => value === 'BEFORE', PATIENT)
  await kafka.stopBroker(1)
  await new Promise((resolve) => setTimeout(resolve, 1500))
  await kafka.restartBroker(1)
  await kafka.produce('words', { key: 'k', value: 'after' })
  await kafka.waitFor('loud', ({ value }) => value === 'AFTER', PATIENT)
  await streams.close()
  await kafka.stop()
})

test.each([false, true])('a refused connection is reported (TLS: %s)', async (tls) => {
  const kafka = await startKafka({ tls })
  const { brokers } = kafka.clientSettings().kafkajs
  await kafka.stop()
  const streams = upperCase(brokers[0], tls ? { security: { 'security.protocol': 'SSL' } } : {})
  await expect(streams.start()).rejects.toThrow(/ECONNREFUSED/)
  await streams.close()
})

test('a data directory that cannot be created is reported', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'samsa-jest-'))
  writeFileSync(path.join(folder, 'file'), '')
  const start = startBroker({ port: 0, dataDir: path.join(folder, 'file', 'data') })
  await expect(start).rejects.toMatchObject({ name: 'StartFailure' })
  rmSync(folder, { recursive: true })
})
