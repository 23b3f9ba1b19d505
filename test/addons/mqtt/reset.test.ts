// Resets the fixture while QoS 2 exchanges and wills are pending.
import { connectAsync } from 'mqtt'
import { expect, onTestFinished, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'
import { connectMqtt } from '../../support/mqtt-client.ts'
import { fullTest } from '../../support/full-test.ts'

const properties = { sessionExpiryInterval: 600 }
const session = { clientId: 'device', clean: false, protocolVersion: 5, properties }

async function started() {
  const kafka = await startKafka({ mqttRoutes: ['up/+ => readings'], topics: { readings: 1 } })
  onTestFinished(() => kafka.stop())
  return {
    kafka,
    connect: (fields = {}) => connectMqtt(kafka.mqttUrl, fields),
    values: async () => (await kafka.records('readings')).map(({ value }) => value),
  }
}

test.each(['up/+', '$share/g/up/+'])(
  'a QoS 2 message for %s is neither resent nor rewritten after a reset',
  async (topic) => {
    const { kafka, connect, values } = await started()
    const device = await connect(session)
    device.send({ cmd: 'subscribe', messageId: 8, subscriptions: [{ topic, qos: 2 }] })
    await device.subscribe('other')
    const old = { cmd: 'publish', topic: 'up/a', payload: 'old', qos: 2, messageId: 9 }
    device.send(old)
    await device.until('up/a old')
    await kafka.reset()
    const again = await connect(session)
    again.send({ ...old, dup: true })
    await again.publish('up/a', 'new')
    expect(await again.until('up/a new')).toEqual(['up/a new'])
    expect(await values()).toEqual(['new'])
  },
)

test.each([0, 300])('a reset discards a retained will with a delay of %i s', async (delay) => {
  const { kafka, connect, values } = await started()
  const will = { topic: 'up/a', payload: 'gone', qos: 1, retain: true }
  const device = await connect({
    ...session,
    will: { ...will, properties: { willDelayInterval: delay } },
  })
  device.socket.end()
  await kafka.reset()
  const again = await connect({ ...session, clean: true })
  await again.subscribe('up/+')
  await again.publish('up/b', 'new')
  expect(await again.until('up/b new')).toEqual(['up/b new'])
  expect(await values()).toEqual(['new'])
})

fullTest(
  'a reset discards the QoS 0 messages that are still in the socket of their client',
  async () => {
    const { kafka, values } = await started()
    const device = await connectAsync(kafka.mqttUrl)
    onTestFinished(() => device.endAsync(true))
    for (const count of [300, 300, 300, 2]) {
      for (let n = 0; n < count; n++) await device.publishAsync('up/a', 'old')
      await kafka.reset()
      await device.publishAsync('up/a', 'new', { qos: 1 })
      expect(await values()).toEqual(['new'])
    }
  },
)
