// Tests that samsa/testing/remote behaves over the control port as samsa/testing does in-process.
import http from 'node:http'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Clusters } from '../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../src/testing/control-port/control-port.ts'
import { fixtureOf } from '../../src/testing/fixture/fixture.ts'
import { startKafka } from '../../src/testing/index.ts'
import { remoteKafka } from '../../src/testing/remote.ts'

let local
let port
let kafka

beforeAll(async () => {
  local = await startKafka({ topics: { orders: 1 } })
  const address = { host: '127.0.0.1', port: 0 }
  port = await openControlPort({ clusters: new Clusters(local) }, address, '1.0.0')
  kafka = remoteKafka({
    controlUrl: `http://127.0.0.1:${port.address.port}`,
    bootstrapServers: local.bootstrapServers,
  })
})
beforeEach(() => kafka.reset())
afterAll(async () => {
  await port.stop()
  await local.stop()
})

test('transfers records unchanged', async () => {
  const bytes = Uint8Array.of(255, 0)
  await kafka.produce('orders', 'text', {
    key: bytes,
    value: { paid: true },
    headers: { from: 'test' },
  })
  const [plain, order] = await kafka.records('orders')
  expect(plain).toMatchObject({
    topic: 'orders',
    partition: 0,
    offset: 0,
    key: null,
    value: 'text',
  })
  expect(order.json()).toEqual({ paid: true })
  expect([...order.keyBytes()]).toEqual([...bytes])
  expect(order.headers).toEqual({ from: 'test' })
  expect(await kafka.records('orders')).toEqual(await local.records('orders'))
})

test('waitFor resolves with the matching record, or lists the records that it saw', async () => {
  const waiting = kafka.waitFor('orders', (_, all) => all.length === 2)
  await kafka.produce('orders', 'a')
  await kafka.produce('orders', 'b')
  expect((await waiting).value).toBe('b')
  const none = kafka.waitFor('orders', ({ value }) => value === 'c', { timeoutMs: 20 })
  await expect(none).rejects.toMatchObject({
    code: 'WAIT_TIMEOUT',
    message: expect.stringMatching(
      /^No record in topic orders matched within 20 ms\.\n.*\nThe topic has these records:/s,
    ),
  })
  const left = new AbortController()
  const given = kafka.waitFor('none', undefined, { signal: left.signal })
  left.abort(new Error('the test is over'))
  await expect(given).rejects.toThrow('the test is over')
  await expect(kafka.waitForNoLag('none', { timeoutMs: 1 })).rejects.toThrow('none does not exist')
  await expect(kafka.waitForGroup('none', { timeoutMs: 1 })).rejects.toThrow('none does not exist')
})

test('manages topics, the clock, faults and the request log', async () => {
  await kafka.createTopic('prices', { partitions: 2, config: { 'retention.ms': '1000' } })
  await expect(kafka.createTopic('prices')).rejects.toThrow('TOPIC_ALREADY_EXISTS')
  await kafka.produce('prices', 'old')
  const before = await kafka.clock.now()
  await kafka.clock.advance('8d')
  expect(await kafka.clock.now()).toBeGreaterThan(before + 600_000_000)
  expect(await kafka.records('prices')).toEqual([])
  const rule = { api: 'Produce', then: 'hang' }
  expect(await kafka.faults.add(rule)).toMatchObject({ fired: 0, rule })
  expect(await kafka.faults.list()).toHaveLength(1)
  await kafka.faults.clear()
  expect(await kafka.faults.list()).toEqual([])
  expect(await kafka.requests('Produce')).toEqual([])
})

test('explains how to start a broker if none is configured', () => {
  expect(() => remoteKafka()).toThrow(
    'No Samsa broker is configured for these tests. Run them with `samsa run -- npm test`.',
  )
})

test('names the setting that is missing', () => {
  expect(() => remoteKafka({ controlUrl: 'http://127.0.0.1:1' })).toThrow(
    'KAFKA_BOOTSTRAP_SERVERS is not set. Set it, pass the option bootstrapServers',
  )
  expect(() => remoteKafka({ bootstrapServers: '127.0.0.1:1' })).toThrow(
    'SAMSA_CONTROL_URL is not set. Set it, pass the option controlUrl',
  )
})

test('works while a test intercepts fetch and node:http', async () => {
  const intercept = () => {
    throw new Error('Intercepted')
  }
  const spies = [
    vi.spyOn(globalThis, 'fetch').mockImplementation(intercept),
    vi.spyOn(http, 'request').mockImplementation(intercept),
  ]
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()))
  const large = 'é'.repeat(200_000)
  await kafka.produce('orders', large)
  expect((await kafka.waitFor('orders')).value).toBe(large)
})

test("a cancelled wait rejects with the signal's reason, and later calls work", async () => {
  const stopper = new AbortController()
  const waiting = kafka.waitForGroup('nobody', { signal: stopper.signal })
  stopper.abort(new Error('Cancelled'))
  await expect(waiting).rejects.toThrow('Cancelled')
  expect(await kafka.records('orders')).toEqual([])
})

test('names the control port if it has stopped', async () => {
  const target = { clusters: new Clusters(local) }
  const other = await openControlPort(target, { host: '127.0.0.1', port: 0 }, '1.0.0')
  const controlUrl = `http://127.0.0.1:${other.address.port}`
  const remote = remoteKafka({ controlUrl, bootstrapServers: local.bootstrapServers })
  await remote.findings()
  await other.stop()
  await expect(remote.reset()).rejects.toThrow(`Cannot reach Samsa's control port at ${controlUrl}`)
})

test('passes on header pairs, the partitioner and keepRecords', async () => {
  await kafka.createTopic('keys', 3)
  const headers = [
    ['a', '1'],
    ['a', Uint8Array.of(255)],
    ['b', null],
  ]
  // The CRC-32 of "123456789" is 0xCBF43926, which is 2 modulo 3.
  await kafka.produce('keys', { key: '123456789', value: 'x', headers, partitioner: 'crc32' })
  await kafka.declareCurrentTopics({ keepRecords: true })
  onTestFinished(() => kafka.declareTopics({}))
  await kafka.reset()
  const [record] = await kafka.records('keys')
  expect([record.partition, [...record.headerBytes('a')], record.headers.b]).toEqual([
    2,
    [255],
    null,
  ])
  await expect(kafka.produce('keys', { value: 'x', partitioner: 'md5' })).rejects.toThrow(
    'Invalid partitioner: expected one of murmur2, crc32, fnv1a, got "md5".',
  )
})

test('waitFor sees each record once if several arrive in an earlier partition', async () => {
  await kafka.createTopic('split', 2)
  await kafka.produce('split', { value: 'a', partition: 1 })
  const seen: string[] = []
  await kafka.waitFor('split', ({ value }, all) => {
    seen.push(value)
    const later = ['b', 'c', 'd'].map((one) => ({ value: one, partition: 0 }))
    if (all.length === 1) void local.produce('split', later)
    return all.length === 4
  })
  expect(seen).toEqual(['a', 'b', 'c', 'd'])
})

test('waitFor reads the topic over one connection, however many records arrive', async () => {
  const connect = vi.spyOn(fixtureOf(local).cluster, 'connect')
  onTestFinished(() => connect.mockRestore())
  await kafka.produce('orders', Array(50).fill('x'))
  expect((await kafka.waitFor('orders', { count: 50 })).offset).toBe(49)
  // The second connection belongs to the wait that builds the message of a timeout.
  expect(connect.mock.calls.length).toBeLessThanOrEqual(2)
})

test('waitFor sees no record twice after a restart of the broker', async () => {
  await kafka.produce('orders', 'a', 'b')
  const seen: string[] = []
  let restarted: Promise<void>
  const matches = ({ value }) => {
    seen.push(value)
    if (value === 'b') restarted ??= local.restartBroker(1).then(() => local.produce('orders', 'c'))
    return value === 'c'
  }
  await kafka.waitFor('orders', matches, { timeoutMs: 20_000 })
  await restarted
  expect(seen).toEqual(['a', 'b', 'c'])
})
