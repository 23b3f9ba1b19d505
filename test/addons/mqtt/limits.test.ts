// Tests that the limits of the MQTT port leave room for a home automation hub.
import { expect, onTestFinished, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'
import { until } from '../../support/broker-client.ts'
import { connectMqtt } from '../../support/mqtt-client.ts'
import { start } from './own-port.ts'
import { fullTest } from '../../support/full-test.ts'

test('the packet size limit follows message.max.bytes', async () => {
  const kafka = await startKafka({ mqtt: true, config: { 'message.max.bytes': '2000000' } })
  onTestFinished(() => kafka.stop())
  const hub = await connectMqtt(kafka.mqttUrl, { protocolVersion: 5 })
  expect(hub.connack.properties.maximumPacketSize).toBe(1_998_976)
  const large = 'x'.repeat(1_998_900)
  await hub.subscribe('inventory')
  expect(await hub.publish('inventory', large, true)).toMatchObject({ reasonCode: 0 })
  await hub.until(`inventory ${large}`)
  expect(await kafka.records('mqtt-retained')).toHaveLength(1)
  await expect(hub.publish('inventory', 'x'.repeat(2_000_000))).rejects.toThrow()
  expect(await kafka.diagnostics()).toContain('message.max.bytes')
})

fullTest('a session with more than a megabyte of subscriptions survives a restart', async () => {
  const { bench, port, device, restart } = await start(['# => all'])
  const hub = await device().connect('hub', { clean: false })
  const filters = Array.from({ length: 5000 }, (_, n) => `${'x'.repeat(200)}/${n}`)
  for (const half of [filters.slice(0, 2500), filters.slice(2500)]) {
    expect(new Set((await hub.subscribe(...half)) as number[])).toEqual(new Set([1]))
  }
  await restart(port)
  const again = await device().connect('hub', { clean: false })
  again.publish(filters.at(-1), 'on')
  await until(bench, () => again.messages.length > 0)
  expect(again.messages).toEqual([`${filters.at(-1)} on`])
})
