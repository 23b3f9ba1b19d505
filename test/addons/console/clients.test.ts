import { expect, test } from 'vitest'
import { adviceFor } from '../../../src/telemetry/advice.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { ConsoleHarness } from './console-harness.ts'

async function watched() {
  const bench = await ConsoleHarness.ofBroker()
  const link = bench.broker.link({ clientId: 'app' })
  const software = { clientSoftwareName: 'kafkajs', clientSoftwareVersion: '2.2.4' }
  link.sendRequest(ApiVersions, 3, software)
  return { bench, link }
}

test('lists a client with its library and its requests', async () => {
  const { bench, link } = await watched()
  for (let i = 0; i < 20; i++) link.sendRequest(Metadata, 9, { topics: [] })
  const { clients, refusals } = await bench.sendRequest('clients', {})
  expect(clients).toMatchObject([
    {
      clientId: 'app',
      software: 'kafkajs 2.2.4',
      connections: 1,
      asked: [
        { api: 'Metadata', count: 20, refused: 0 },
        { api: 'ApiVersions', count: 1, refused: 0 },
      ],
    },
  ])
  expect(refusals).toEqual([])
  link.close()
  expect((await bench.sendRequest('clients', {})).clients).toEqual([])
})

test('reports an error nested in a response with its topic, client and advice', async () => {
  const { bench, link } = await watched()
  const topic = { name: 'orders', numPartitions: 1, replicationFactor: 3 }
  link.sendRequest(CreateTopics, 5, {
    topics: [{ ...topic, assignments: [], configs: [] }],
    timeoutMs: 1000,
    validateOnly: false,
  })
  expect((await bench.sendRequest('clients', {})).refusals).toMatchObject([
    {
      error: 'INVALID_REPLICATION_FACTOR',
      api: 'CreateTopics',
      subject: { topic: 'orders' },
      client: { id: 'app', software: 'kafkajs 2.2.4' },
      isUsual: false,
      count: 1,
      advice: expect.stringContaining('Each replica needs its own broker'),
    },
  ])
  expect(await bench.sendRequest('cluster', {})).toMatchObject({ refused: 1 })
})

test('takes the subject of an error from the request if the response does not name it', async () => {
  const { bench, link } = await watched()
  const member = { groupId: 'billing', memberId: '', protocolType: 'consumer' }
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }]
  link.sendRequest(JoinGroup, 5, {
    ...member,
    sessionTimeoutMs: 1,
    rebalanceTimeoutMs: 1,
    protocols,
  })
  expect((await bench.sendRequest('clients', {})).refusals).toMatchObject([
    { error: 'INVALID_SESSION_TIMEOUT', subject: { group: 'billing' } },
  ])
})

test('reports a connection that the broker closed as an error, with the reason', async () => {
  const { bench, link } = await watched()
  link.bytes(Buffer.from('GET / HTTP/1.1\r\n\r\n'))
  bench.broker.settle()
  expect((await bench.sendRequest('clients', {})).refusals).toMatchObject([
    {
      error: null,
      message: expect.stringContaining('HTTP'),
      client: { id: 'app' },
      advice: expect.stringContaining('console'),
    },
  ])
})

test('has no client list for an external cluster', async () => {
  const bench = await ConsoleHarness.start()
  expect(await bench.sendRequest('clients', {})).toMatchObject({ clients: null, refusals: [] })
})

test('lists segments through the broker, so that in-memory files work too', async () => {
  const bench = await ConsoleHarness.ofBroker()
  await bench.create('t', 1, { 'segment.bytes': '1048576' })
  const value = Buffer.alloc(600_000)
  for (let i = 0; i < 3; i++) await bench.produce('t', [{ key: null, value }])
  const { partitions } = await bench.sendRequest('segments', { topic: 't' })
  expect(partitions![0]!.map(({ baseOffset }) => baseOffset)).toEqual([0, 1, 2])
  expect(partitions![0]![0]!.bytes).toBeGreaterThan(600_000)
})

test.each([
  [{ error: 'ILLEGAL_SASL_STATE', api: 'SaslHandshake' }, /not use SASL.*SASL_SSL to SSL/],
  [{ error: 'ILLEGAL_SASL_STATE', api: 'Metadata' }, /before it had authenticated/],
  [{ cause: 'unexpected-tls' }, /SASL_PLAINTEXT if the port requires/],
  [{ cause: 'missing-sasl' }, /requires SASL.*SSL to SASL_SSL/],
])('names the side that has to change its security protocol for %j', (rejection, advice) => {
  expect(adviceFor({ error: null, message: null, ...rejection } as never)).toMatch(advice)
})
