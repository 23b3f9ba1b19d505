import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { connectMqtt } from '../../support/mqtt-client.ts'
import { sampleOf, sampleSize } from '../../support/sample.ts'
import { captureWarnings } from '../capture-warnings.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const mqttRoutes = ['up/+ => readings key={1}', 'down/{key} <= commands retain']

async function started(options = {}) {
  const kafka = await startKafka({ mqttRoutes, ...options })
  onTestFinished(() => kafka.stop())
  return {
    kafka,
    connect: (fields = {}) => connectMqtt(kafka.mqttUrl, fields),
    values: async (topic) => (await kafka.records(topic)).map(({ value }) => value),
  }
}

const TOPIC_SETUPS: [string, object][] = [
  ['declared topics', { topics: { readings: 1, commands: 1 } }],
  ['automatically created topics', {}],
  ['three brokers', { brokers: 3, topics: { readings: 1, commands: 1 } }],
]

describe.each(sampleOf(TOPIC_SETUPS))('a reset with %s', (_, options) => {
  test('clears retained messages, and connected clients keep working', async () => {
    const { kafka, connect, values } = await started(options)
    const device = await connect({ clientId: 'device', clean: false })
    await device.subscribe('+/+')
    for (const n of ['1', '2', '3'].slice(0, sampleSize(3, 2))) {
      const late = await connect()
      await late.subscribe('+/+')
      await device.publish(`up/${n}`, n, true)
      for (const one of [device, late]) expect(await one.until(`up/${n} ${n}`)).toHaveLength(1)
      await kafka.produce('commands', { key: n, value: n })
      for (const one of [device, late]) expect(await one.until(`down/${n} ${n}`)).toHaveLength(1)
      expect(await values('readings')).toEqual([n])
      await kafka.reset()
    }
  })
})

test('a reset ends disconnected sessions, and removes the last messages and wills', async () => {
  const { kafka, connect, values } = await started({ topics: { readings: 1 } })
  const session = { clientId: 'device', clean: false }
  const device = await connect({ ...session, will: { topic: 'up/a', payload: 'gone' } })
  await device.subscribe('up/+')
  device.send({ cmd: 'publish', topic: 'up/a', payload: 'last', qos: 0 })
  device.socket.end()
  await kafka.reset()
  const again = await connect(session)
  expect(again.connack.sessionPresent).toBe(false)
  await again.publish('up/a', 'new')
  expect(await values('readings')).toEqual(['new'])
})

sampledTest(2).each(['up/+', '$share/all/up/+'])(
  'a reset discards the queued and unacknowledged messages of %s',
  async (filter) => {
    const { kafka, connect } = await started()
    const properties = { receiveMaximum: 1, sessionExpiryInterval: 600 }
    const session = { clientId: 'slow', clean: false, protocolVersion: 5, properties }
    const [slow, device] = [await connect({ ...session, acknowledges: false }), await connect()]
    await slow.subscribe(filter)
    await device.subscribe('up/+')
    for (const text of ['sent', 'queued']) await device.publish('up/a', text)
    await device.until('up/a queued')
    await kafka.reset()
    const again = await connect(session)
    await device.publish('up/a', 'new')
    expect(await again.until('up/a new')).toEqual(['up/a new'])
  },
)

fullTest('a reset unblocks a device whose message cannot be written anywhere', async () => {
  const config = { 'auto.create.topics.enable': 'false' }
  const { kafka, connect, values } = await started({ config, topics: { readings: 1 } })
  const device = await connect()
  // The port warns of the dead letter.
  captureWarnings()
  await Promise.all([device.publish('unrouted', 'old'), kafka.reset()])
  await device.publish('up/a', 'new')
  expect(await values('readings')).toEqual(['new'])
})

fullTest("a route with retain has the seed's records at the start and after a reset", async () => {
  const seed = mkdtempSync(path.join(tmpdir(), 'samsa-mqtt-'))
  onTestFinished(() => rmSync(seed, { recursive: true }))
  writeFileSync(
    path.join(seed, 'seed.yaml'),
    'topics: { commands: { records: [{ key: a, value: "on" }] } }',
  )
  const { kafka, connect } = await started({ seed })
  for (let round = 0; round < 2; round++) {
    const device = await connect()
    await device.subscribe('down/+')
    await kafka.produce('commands', { key: 'a', value: 'off' })
    expect(await device.until('down/a off')).toEqual(['down/a on', 'down/a off'])
    await kafka.reset()
  }
})

test('clients stay connected while the broker restarts and its clock advances', async () => {
  const { kafka, connect, values } = await started({ mqttRoutes: undefined, mqtt: true })
  const device = await connect({ clientId: 'device', clean: false, keepalive: 600 })
  await device.subscribe('a')
  await kafka.clock.advance('1h')
  await kafka.stopBroker(1)
  await kafka.reset()
  await device.publish('a', '1')
  await device.until('a 1')
  expect(await values('mqtt')).toEqual(['1'])
  expect(kafka.requests()).toEqual([])
  expect(Object.keys(await kafka.declareCurrentTopics())).toEqual(['mqtt'])
})

fullTest("the port uses the broker's users, ACLs and certificate", async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice',
  }
  const { kafka, connect } = await started({ users: { alice: 'a', bob: 'b' }, tls: true, config })
  const { ca } = kafka.clientSettings().kafkajs.ssl
  const as = (username, password) => connect({ ca, username, password, protocolVersion: 5 })
  expect(kafka.mqttUrl).toMatch(/^mqtts:/)
  expect((await connect({ ca })).connack.returnCode).toBe(5)
  expect((await as('alice', 'b')).connack.reasonCode).toBe(0x86)
  expect(await (await as('alice', 'a')).publish('up/a', '1')).toMatchObject({ reasonCode: 0 })
  expect(await (await as('bob', 'b')).publish('up/a', '1')).toMatchObject({ reasonCode: 0x87 })
})

test('explains invalid options, a taken port and a missing port', async () => {
  await expect(started({ mqttRoutes: 'a => b' })).rejects.toThrow('expected an array of strings')
  await expect(started({ mqttRoutes: ['a'] })).rejects.toThrow("Invalid MQTT route 'a'")
  const mqttPort = Number(new URL((await started()).kafka.mqttUrl).port)
  await expect(started({ mqttPort })).rejects.toThrow(`Port ${mqttPort} is taken`)
  const { kafka } = await started({ mqttRoutes: undefined })
  expect(() => kafka.mqttUrl).toThrow('mqtt: true')
})

test('shows doubtful routes and dead letters once, at the level that `samsa run` prints', async () => {
  const lines: string[] = []
  const log = {
    ...silentLogger,
    warn: (line) => lines.push(`warn ${line}`),
    error: (line) => lines.push(line),
  }
  const { connect } = await started({ log, mqttRoutes: ['up => a key=$.id', 'x/* => b'] })
  await (await connect()).publish('up', 'not JSON')
  expect(lines).toEqual([
    expect.stringMatching(/^Route 'x\/\* => b'/),
    expect.stringMatching(/^Sending a message from up to the dead-letter topic/),
  ])
})

test('the port and produce() are ahead by the advance since the last reset', async () => {
  const { kafka, connect } = await started({ topics: ['readings', 'orders'] })
  const device = await connect()
  const daysAhead = async () => {
    await device.publish('up/1', 'x')
    await kafka.produce('orders', 'x')
    const records = await Promise.all(
      ['readings', 'orders'].map((topic) => kafka.waitFor(topic, { timeoutMs: 60_000 })),
    )
    return records.map(({ timestamp }) =>
      Math.abs(Math.round((timestamp - Date.now()) / 86_400_000)),
    )
  }
  await kafka.clock.advance('8d')
  expect(await daysAhead()).toEqual([8, 8])
  await kafka.reset()
  expect(await daysAhead()).toEqual([0, 0])
})
