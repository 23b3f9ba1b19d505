// Tests applications on a cluster that requires authentication over TLS.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { CreateDelegationToken } from '../../../protocol/api/38-create-delegation-token.ts'
import { connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { KafkaStreams, Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { secureNetwork } from '../../../src/addons/streams/runtime/login.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { impatientClock } from './stage.ts'
import { fullTest } from '../../support/full-test.ts'

const text = { key: Serdes.string, value: Serdes.string }

function application(security, options = {}) {
  const builder = new StreamsBuilder()
  const words = builder.stream('lines', text)
  words
    .groupByKey()
    .count({ as: 'counts' })
    .toStream()
    .to('counted', { ...text, value: Serdes.long })
  const { 'bootstrap.servers': bootstrapServers, ...rest } = security
  return new KafkaStreams(builder.build(), {
    applicationId: 'counts',
    bootstrapServers,
    security: rest,
    ...options,
  })
}

test('accepts Java client properties', async () => {
  const topics = { lines: 1, counted: 1 }
  const kafka = await startKafka({ users: { ann: 'secret' }, tls: true, topics })
  const { java } = kafka.clientSettings({ mechanism: 'SCRAM-SHA-256' })
  const streams = application(java)
  await streams.start()
  await kafka.produce('lines', { key: 'a', value: 'x' })
  const counted = await kafka.waitFor('counted', ({ key }) => key === 'a', { timeoutMs: 10_000 })
  expect([...counted.valueBytes()]).toEqual([0, 0, 0, 0, 0, 0, 0, 1])
  await streams.close()
  const wrong = { ...java, 'sasl.jaas.config': java['sasl.jaas.config'].replace('secret', 'no') }
  await expect(application(wrong).start()).rejects.toThrow(/authentication/i)
  await expect(application({ ...java, 'security.protocol': 'TLS' }).start()).rejects.toThrow(
    "security: Invalid value 'TLS' for security.protocol: expected one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL.",
  )
  await kafka.stop()
})

async function withUser(config = {}) {
  const topics = { lines: 1, counted: 1 }
  const kafka = await startKafka({ users: { ann: 'secret' }, topics, config })
  onTestFinished(() => kafka.stop())
  const counted = () => kafka.waitFor('counted', ({ key }) => key === 'a', { timeoutMs: 300_000 })
  return { kafka, counted, java: kafka.clientSettings({ mechanism: 'SCRAM-SHA-256' }).java }
}

test('authenticates with a delegation token', async () => {
  const { kafka, java, counted } = await withUser({ 'delegation.token.secret.key': 'a secret' })
  const [host, port] = java['bootstrap.servers'].split(':')
  const clock = systemClock()
  const network = await secureNetwork(tcpNetwork(), java, clock)
  const client = await connectClient({ network, clock, bootstrap: [{ host, port: Number(port) }] })
  const { tokenId, hmac } = await client.send(CreateDelegationToken, {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: [],
    maxLifetimeMs: -1,
  })
  await client.close()
  const module = 'org.apache.kafka.common.security.scram.ScramLoginModule'
  const login = `username="${tokenId}" password="${Buffer.from(hmac).toString('base64')}"`
  const jaas = `${module} required ${login} tokenauth="true";`
  const streams = application({ ...java, 'sasl.jaas.config': jaas })
  onTestFinished(() => streams.close())
  await streams.start()
  await kafka.produce('lines', { key: 'a', value: 'x' })
  expect(await counted()).toMatchObject({ key: 'a' })
})

fullTest('survives a disconnect during authentication', async () => {
  const { kafka, java, counted } = await withUser()
  const cut = () => kafka.faults.add({ api: 'SaslHandshake', times: 1, then: 'disconnect' })
  let failed
  const stopped = new Promise((resolve) => (failed = resolve))
  const streams = application(java, { failed })
  onTestFinished(() => streams.close())
  const atStart = cut()
  await streams.start()
  // The application's producer does not connect until it has a result to send.
  const later = cut()
  await kafka.produce('lines', { key: 'a', value: 'x' })
  expect(await Promise.race([counted(), stopped])).toMatchObject({ key: 'a' })
  expect([atStart.fired, later.fired]).toEqual([1, 1])
})

fullTest(
  'an application without credentials gets a hint that authentication may be required',
  async () => {
    const { kafka } = await withUser()
    const real = impatientClock()
    let skipped = 0
    const monotonic = () => real.monotonic() + skipped
    const clock = { ...real, monotonic, at: (deadline, run) => real.at(deadline - skipped, run) }
    const options = { clock, warn: () => (skipped = 30_001) }
    const streams = application({ 'bootstrap.servers': kafka.bootstrapServers }, options)
    await expect(streams.start()).rejects.toThrow('set the security option')
  },
)
