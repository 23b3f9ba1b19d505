// Tests fault rules against a client that is unaware of them.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { decode, encode, errors } from '../../../protocol/index.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { connectClient } from '../../../src/client/index.ts'
import { handlers } from '../../../src/broker/handlers/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { namesTopics, type rejectPartitions } from '../../../src/testing/requests/topic-fields.ts'
import { canReportError, errorResponse } from '../../../src/testing/requests/error-response.ts'
import { fullTest } from '../../support/full-test.ts'

let kafka
const open = []

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1, others: 1 } })
})
beforeEach(() => kafka.reset())
afterAll(async () => {
  for (const client of open) await client.disconnect()
  await kafka.stop()
})

async function producer(options = {}) {
  const shop = new Kafka({
    brokers: [kafka.bootstrapServers],
    clientId: 'shop',
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 10, retries: 8 },
  })
  const made = shop.producer(options)
  open.push(made)
  await made.connect()
  return made
}

/** Returns a client that sends single requests and does not retry. */
async function plain() {
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  open.push({ disconnect: () => client.close() })
  return client
}

async function values(topic) {
  return (await kafka.records(topic)).map(({ value }) => value)
}

describe('a fault rule', () => {
  test('fails the second Produce request, which the client retries', async () => {
    const rule = kafka.faults.add({
      api: 'Produce',
      topic: 'orders',
      nth: 2,
      then: { error: 'NOT_ENOUGH_REPLICAS' },
    })
    const sender = await producer()
    for (const value of ['a', 'b', 'c']) {
      await sender.send({ topic: 'orders', messages: [{ value }] })
    }
    expect(await values('orders')).toEqual(['a', 'b', 'c'])
    expect(rule.fired).toBe(1)
    expect(kafka.requests('Produce').map(({ error }) => error)).toEqual([
      null,
      'NOT_ENOUGH_REPLICAS',
      null,
      null,
    ])
  })

  test('affects only its topic, not other topics in the same request', async () => {
    kafka.faults.add({
      api: 'Produce',
      topic: 'orders',
      then: { error: 'TOPIC_AUTHORIZATION_FAILED' },
    })
    const sender = await producer()
    const messages = [{ value: 'x' }]
    const topicMessages = [
      { topic: 'orders', messages },
      { topic: 'others', messages },
    ]
    await expect(sender.sendBatch({ topicMessages })).rejects.toThrow(/authorized|authorization/i)
    expect([await values('orders'), await values('others')]).toEqual([[], ['x']])
  })

  test('drops a response, which duplicates the record without idempotence', async () => {
    for (const [idempotent, expected] of [
      [false, ['a', 'a']],
      [true, ['a']],
    ] as const) {
      await kafka.reset()
      const sender = await producer({ idempotent, maxInFlightRequests: 1 })
      kafka.faults.add({ api: 'Produce', times: 1, then: 'dropReply' })
      await sender.send({ topic: 'orders', messages: [{ value: 'a' }] })
      expect(await values('orders')).toEqual(expected)
    }
  })

  test('closes the connection without executing the request', async () => {
    const client = await plain()
    kafka.faults.add({ api: 'CreateTopics', then: 'disconnect' })
    const topics = [
      { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
    ]
    await expect(client.send(CreateTopics, { topics })).rejects.toThrow()
    await expect(kafka.records('new')).rejects.toThrow('UNKNOWN_TOPIC')
  })

  fullTest('delays a response by the given time', async () => {
    const client = await plain()
    await client.metadata([])
    kafka.faults.add({ api: 'Metadata', then: { delay: '1m' } })
    let hasResponse = false
    const requesting = client.send(Metadata, { topics: [] }).then(() => (hasResponse = true))
    await kafka.waitFor('orders', () => false, { timeoutMs: 20 }).catch(() => undefined)
    expect(hasResponse).toBe(false)
    await kafka.clock.advance('2m', { sessions: true })
    await requesting
  })

  fullTest('that hangs a request does not block the broker from stopping', async () => {
    const other = await startKafka()
    const [host, port] = other.bootstrapServers.split(':')
    const bootstrap = [{ host, port: Number(port) }]
    const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
    other.faults.add({ api: 'Metadata', then: 'hang' })
    const requesting = client.send(Metadata, { topics: [] }).catch((error) => error)
    while (other.requests('Metadata').length === 0) await new Promise(setImmediate)
    await other.stop()
    expect(await requesting).toBeInstanceOf(Error)
    await client.close()
  })

  test('throttles a request and reports the throttle time in the response', async () => {
    const client = await plain()
    kafka.faults.add({ api: 'Metadata', then: { throttle: '7ms' } })
    expect((await client.send(Metadata, { topics: [] })).throttleTimeMs).toBe(7)
  })

  test('rejects only the requests for its group', async () => {
    const client = await plain()
    const rule = kafka.faults.add({
      api: 'FindCoordinator',
      group: 'billing',
      then: { error: 'COORDINATOR_NOT_AVAILABLE' },
    })
    const send = async (coordinatorKeys) =>
      (await client.send(FindCoordinator, { coordinatorKeys })).coordinators[0].errorCode
    expect(await send(['billing'])).toBe(errors.COORDINATOR_NOT_AVAILABLE)
    expect(await send(['shipping'])).toBe(errors.NONE)
    rule.remove()
    expect(await send(['billing'])).toBe(errors.NONE)
    expect(rule.fired).toBe(1)
  })

  test('that is invalid is rejected with an error message', () => {
    const add = (rule) => () => kafka.faults.add(rule)
    expect(add({ api: 'Prodce', then: 'hang' })).toThrow(
      'Unknown Kafka API Prodce: did you mean Produce?',
    )
    expect(add({ api: 'Produce', topc: 'a', then: 'hang' })).toThrow('did you mean topic?')
    expect(add({ api: 'Produce', nth: 0, then: 'hang' })).toThrow(
      'Invalid nth: expected an integer of at least 1',
    )
    expect(add({ api: 'Heartbeat', topic: 'a', then: 'hang' })).toThrow('cannot have a topic')
    expect(add({ api: 'Produce', then: { error: 'NOT_ENOUGH' } })).toThrow('Unknown Kafka error')
    expect(add({ api: 'Produce', then: { delay: 'soon' } })).toThrow('Invalid duration for delay')
    expect(add({ api: 'Produce' })).toThrow('Invalid value undefined for `then` in a fault rule')
    expect(add({ api: 'DescribeConfigs', then: { error: 'NOT_CONTROLLER' } })).toThrow(
      "Set `then` to 'hang' or 'disconnect'",
    )
  })
})

test('every version of a request that can be failed has a valid error response', () => {
  const rejected = []
  const silent = []
  for (const { api, min, max } of handlers) {
    if (!canReportError(api.name) || namesTopics(api.name)) continue
    for (let version = min; version <= max; version++) {
      const topics = [{ name: 't', partitions: [0] }]
      const ids = { groups: ['g'], groupIds: ['g'], groupsNames: ['g'], coordinatorKeys: ['g'] }
      const request = { ...ids, v3AndBelowTopics: topics }
      const arrived = { api, version, request } as unknown as Parameters<typeof rejectPartitions>[0]
      const whole = errorResponse(arrived, errors.NOT_CONTROLLER)
      const response = decode(api.response, version, encode(api.response, version, whole as never))
      const hasCode = JSON.stringify(response, (_, value) =>
        typeof value === 'bigint' ? String(value) : value,
      ).includes(String(errors.NOT_CONTROLLER))
      // OffsetFetch v1 has only per-partition error codes.
      if (!hasCode) silent.push(`${api.name} ${version}`)
    }
    rejected.push(api.name)
  }
  // These old versions have no top-level error code.
  const old = ['OffsetFetch 1', 'DescribeLogDirs 1', 'DescribeLogDirs 2', 'ElectLeaders 0']
  expect(silent).toEqual(old)
  expect(rejected).toEqual(expect.arrayContaining(['JoinGroup', 'InitProducerId', 'Heartbeat']))
})

describe('the request log', () => {
  test('records the requests that a client sent', async () => {
    const sender = await producer()
    await sender.send({
      topic: 'orders',
      acks: 1,
      compression: 1,
      messages: [{ value: 'a' }, { value: 'b' }],
    })
    const [request] = kafka.requests('Produce')
    expect(request).toMatchObject({ clientId: 'shop', topics: ['orders'], error: null })
    expect(request.body.acks).toBe(1)
    expect(request.batches).toMatchObject([
      { topic: 'orders', partition: 0, records: 2, compression: 'gzip', producerId: -1 },
    ])
    expect(kafka.requests().map(({ api }) => api)).toEqual(['ApiVersions', 'Metadata', 'Produce'])
    await kafka.reset()
    expect(kafka.requests()).toEqual([])
  })
})
