// Tests fixtures that require authentication. Clients must be able to connect with the settings
// that the fixture provides.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { clientSecurity } from '../../../src/security/client-security.ts'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import {
  type ClientSettings,
  startKafka,
  type StartKafkaOptions,
} from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { fullTest } from '../../support/full-test.ts'

const users = { alice: 'secret', 'bob "the" builder': 'a\\b"c' }

/** Sends one record. Rejects if the broker rejects the client. */
async function send(settings, value) {
  const client = new Kafka({ ...settings, logLevel: logLevel.NOTHING, retry: { retries: 0 } })
  const producer = client.producer()
  try {
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value }] })
  } finally {
    await producer.disconnect()
  }
}

describe('users over TLS', () => {
  let kafka
  beforeAll(async () => {
    kafka = await startKafka({ users, tls: true, topics: { orders: 1 } })
  })
  afterAll(() => kafka.stop())

  test.each([
    {},
    { user: 'bob "the" builder' },
    { mechanism: 'SCRAM-SHA-256' },
    { user: 'bob "the" builder', mechanism: 'SCRAM-SHA-512' },
  ])('authenticates with %j', async (login) => {
    await kafka.reset()
    await send(kafka.clientSettings(login).kafkajs, 'in')
    expect((await kafka.records('orders')).map(({ value }) => value)).toEqual(['in'])
  })

  test('rejects a wrong password and an unauthenticated client', async () => {
    const { sasl, ...open } = kafka.clientSettings().kafkajs
    const wrong = { ...open, sasl: { ...sasl, password: 'wrong' } }
    await expect(send(wrong, 'x')).rejects.toThrow('Invalid username or password')
    await expect(send(open, 'x')).rejects.toThrow()
    await expect(send({ brokers: open.brokers, sasl }, 'x')).rejects.toThrow()
    expect(await kafka.records('orders')).not.toContainEqual(
      expect.objectContaining({ value: 'x' }),
    )
  })

  test('provides equivalent properties for Java and librdkafka', async () => {
    const { java, librdkafka } = kafka.clientSettings({ user: 'bob "the" builder' })
    const read = await clientSecurity(new Map(Object.entries(java)), () => undefined)
    expect(read.login).toMatchObject({ user: 'bob "the" builder', password: 'a\\b"c' })
    expect(read.tls().trusted.join('').trim()).toBe(librdkafka['ssl.ca.pem'].trim())
    expect(librdkafka).toMatchObject({
      'bootstrap.servers': kafka.bootstrapServers,
      'security.protocol': 'SASL_SSL',
      'sasl.mechanisms': 'PLAIN',
      'sasl.username': 'bob "the" builder',
      'sasl.password': 'a\\b"c',
    })
  })

  test('the control port serves the client settings and starts clusters with users', async () => {
    const here = { host: '127.0.0.1', port: 0 }
    const clusters = new Clusters(kafka)
    const port = await openControlPort({ clusters }, here, '1.0.0', 'token')
    const controlUrl = `http://127.0.0.1:${port.address.port}`
    const { bootstrapServers } = kafka
    const remote = remoteKafka({ controlUrl, bootstrapServers, token: 'token' })
    const choice = { mechanism: 'SCRAM-SHA-256' } as const
    expect(await remote.clientSettings(choice)).toEqual(kafka.clientSettings(choice))
    const other = { name: 'other', topics: { orders: 1 }, users: { carol: 'x' } }
    const headers = { authorization: 'Bearer token', 'content-type': 'application/json' }
    const body = JSON.stringify(other)
    await fetch(`${controlUrl}/clusters`, { method: 'POST', headers, body })
    const response = await fetch(`${controlUrl}/clusters/other/client-settings`, { headers })
    const { kafkajs } = (await response.json()) as ClientSettings
    await send(kafkajs, 'in')
    const rejected = await fetch(`${controlUrl}/client-settings`)
    expect([rejected.status, await rejected.text()]).toEqual([
      401,
      expect.stringContaining('SAMSA_TOKEN'),
    ])
    await port.stop()
    await clusters.stopOthers()
  })
})

fullTest('three brokers with users serve clients, also after one has stopped', async () => {
  const kafka = await startKafka({ users, tls: true, brokers: 3, topics: { orders: 1 } })
  const { kafkajs } = kafka.clientSettings({ mechanism: 'SCRAM-SHA-512' })
  expect(kafkajs.brokers).toHaveLength(3)
  await send(kafkajs, 'a')
  await kafka.moveLeader('orders', 0, 2)
  await kafka.stopBroker(3)
  await send(kafkajs, 'b')
  expect((await kafka.records('orders')).map(({ value }) => value)).toEqual(['a', 'b'])
  await kafka.stop()
})

test.each([1, 3])(
  'with an authorizer and %d brokers, the fixture has all permissions',
  async (brokers) => {
    const config = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:alice',
    }
    const kafka = await startKafka({ users, config, brokers, topics: { orders: 1 } })
    await kafka.produce('orders', 'own')
    await send(kafka.clientSettings().kafkajs, 'super')
    const bob = kafka.clientSettings({ user: 'bob "the" builder' })
    await expect(send(bob.kafkajs, 'x')).rejects.toThrow('Not authorized to access topics')
    await kafka.reset()
    expect(await kafka.records('orders')).toEqual([])
    await kafka.stop()
  },
)

test('supports TLS without users, and users without TLS', async () => {
  const encrypted = await startKafka({ tls: true, topics: { orders: 1 } })
  await send(encrypted.clientSettings().kafkajs, 'in')
  expect(encrypted.clientSettings().java['security.protocol']).toBe('SSL')
  await encrypted.stop()
  const open = await startKafka({ users, topics: { orders: 1 } })
  await send(open.clientSettings().kafkajs, 'in')
  expect(open.clientSettings().librdkafka['security.protocol']).toBe('SASL_PLAINTEXT')
  await open.stop()
})

test('without TLS or users, the settings contain only the address', async () => {
  const kafka = await startKafka()
  const { bootstrapServers } = kafka
  expect(kafka.clientSettings()).toEqual({
    kafkajs: { brokers: [bootstrapServers] },
    librdkafka: { 'bootstrap.servers': bootstrapServers },
    java: { 'bootstrap.servers': bootstrapServers },
  })
  expect(() => kafka.clientSettings({ user: 'alice' })).toThrow(
    'Unknown user alice: this broker was started without users. Declare them with the users option.',
  )
  await kafka.stop()
})

test.each([
  [
    { users: { alice: 7 } },
    "Invalid password for the user alice: expected a non-empty string, as in { alice: 'secret' }.",
  ],
  [{ users: ['alice'] }, /^Invalid value \["alice"\] for option users/],
  [{ tls: 'yes' }, /^Invalid value "yes" for option tls: expected a boolean/],
  [
    { tls: true, config: { listeners: 'A://:0' } },
    /^Cannot set `listeners` in config together with the users or tls option/,
  ],
])('startKafka(%j) fails and says what is expected', async (options, sentence) => {
  await expect(startKafka(options as StartKafkaOptions)).rejects.toMatchObject({
    message: typeof sentence === 'string' ? sentence : expect.stringMatching(sentence),
  })
})
