// Restarts the bridge with other routes, while its session keeps the earlier subscriptions.
import { expect, test } from 'vitest'
import { startBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import { parseRoute } from '../../../src/addons/mqtt/routes.ts'
import { clientOf, passing, recordsOf, until } from '../../support/broker-client.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { FakeMqttBroker } from './fake-mqtt-broker.ts'

/** Runs a bridge with the filter and stops it. */
async function afterRunWith(oldFilter, behavior = {}) {
  const harness = await BrokerHarness.start()
  const { clock, network } = harness
  const client = await clientOf(harness)
  const mqtt = await FakeMqttBroker.start(clock, network, 1883)
  Object.assign(mqtt, { five: 'speaks', sendsCopies: true, window: 5 }, behavior)
  const said: string[] = []
  const start = async (...filters) => {
    said.length = 0
    const bridge = startBridge({
      network,
      clock,
      bootstrap: [{ host: 'localhost', port: 9092 }],
      routes: filters.map((filter) => parseRoute(`${filter} => t`, '--route')),
      deadLetterTopic: 'dead',
      log: (_, message) => said.push(message),
      mqtt: { network, address: { host: 'localhost', port: 1883 }, clientId: 'bridge' },
      failed: (message) => expect.fail(message),
    })
    await until(harness, () => said.some((line) => line.startsWith('Connected')))
    return bridge
  }
  await passing(harness, (await start(oldFilter)).stop())
  const publish = (payloads) => payloads.forEach((payload) => mqtt.publish('a/b', payload))
  const values = async () => {
    await passing(harness, client.sleep(3000))
    return (await passing(harness, recordsOf(client, 't'))).map(({ value }) => String(value))
  }
  return { harness, mqtt, said, start, publish, values }
}

sampledTest(3).each([
  ['#', 'a/+'],
  ['a/+', '#'],
  ['a/+', '+/b'],
  ['a/+', '$share/g/a/+'],
  ['$share/g/#', '$share/g/a/+'],
])('writes queued and live messages once after %s became %s', async (before, after) => {
  const { mqtt, said, start, publish, values } = await afterRunWith(before)
  const queued = Array.from({ length: 50 }, (_, n) => `${n}`)
  const live = ['x', 'y', 'y', 'y', 'z']
  mqtt.publish('unrouted', '')
  publish(queued)
  await start(after)
  publish(live)
  expect(await values()).toEqual([...queued, ...live])
  expect([...mqtt.subscribed]).toEqual([after])
  expect(said).toContain(`Unsubscribed from ${before}, which no route needs`)
  publish(['z'])
  expect(await values()).toEqual([...queued, ...live, 'z'])
})

test.each([1, 50])(
  'keeps a message that equals the last of %i queued without an identifier',
  async (count) => {
    const properties = { subscriptionIdentifiersAvailable: false }
    const { mqtt, start, publish, values } = await afterRunWith('a/+', { properties })
    publish(Array(count).fill('pulse'))
    mqtt.properties = {}
    await start('a/+')
    publish(['pulse'])
    expect(await values()).toHaveLength(count + 1)
  },
)

test('writes one record if two current filters match', async () => {
  const { start, publish, values } = await afterRunWith('a/+')
  await start('a/+', '+/b')
  publish(['1', '1', '2'])
  expect(await values()).toEqual(['1', '1', '2'])
})

test('in MQTT 3.1.1, unsubscribes from the old filter after a message has arrived twice', async () => {
  const { mqtt, start, publish, values } = await afterRunWith('#', { five: 'refuses' })
  await start('a/+')
  publish(['1'])
  expect(await values()).toEqual(['1', '1'])
  expect([...mqtt.subscribed]).toEqual(['a/+'])
})

test('stopping between two copies of a message does not double it', async () => {
  const { harness, mqtt, start, publish, values } = await afterRunWith('#', { window: 1 })
  const bridge = await start('a/+', '+/b')
  publish(['1', '2'])
  const stopping = new Promise((resolve) => {
    const check = () =>
      bridge.traffic().received > 0 ? resolve(bridge.stop()) : harness.clock.endOfTurn(check)
    check()
  })
  await passing(harness, stopping)
  expect(mqtt.waiting.map(({ payload }) => payload)).toEqual(['2', '2', '2'])
  mqtt.window = 5
  await start('a/+', '+/b')
  expect(await values()).toEqual(['1', '2'])
})

test.each([
  ['replaced', 'a/+', { subscriptionIdentifiersAvailable: false }],
  ['removed', '#', {}],
])(
  'keeps a message that equals the last one queued by a %s subscription',
  async (how, before, properties) => {
    const { harness, mqtt, said, start, publish, values } = await afterRunWith(before, {
      properties,
    })
    const queued = Array.from({ length: 50 }, (_, n) => `${n}`)
    publish(queued)
    mqtt.properties = {}
    mqtt.window = 0
    await start('a/+')
    // The queue arrives late, so that the next message follows it closely.
    await passing(harness, (await clientOf(harness)).sleep(300))
    mqtt.widen(100)
    if (how === 'removed')
      await until(harness, () => said.some((line) => line.startsWith('Unsubscribed')))
    publish(['49'])
    expect(await values()).toEqual([...queued, '49'])
  },
)
