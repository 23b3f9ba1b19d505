import { describe, expect, test } from 'vitest'
import { startBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import { parseRoute } from '../../../src/addons/mqtt/routes.ts'
import type { Listening } from '../../../src/net/network.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing, recordsOf, until } from '../../support/broker-client.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import { FakeMqttBroker } from './fake-mqtt-broker.ts'

const MQTT_PORT = 1883

async function start(
  routes: readonly string[],
  prepare: (mqtt: FakeMqttBroker, bench: BrokerHarness) => unknown = () => {},
  credentials: { username?: string; password?: string } = { username: 'ann', password: 'secret' },
) {
  const bench = await BrokerHarness.start()
  const { clock, network } = bench
  const mqtt = await FakeMqttBroker.start(clock, network, MQTT_PORT)
  await prepare(mqtt, bench)
  const said: string[] = []
  const failures: string[] = []
  const address = { host: 'localhost', port: MQTT_PORT }
  const bridge = startBridge({
    network,
    clock,
    bootstrap: [{ host: 'localhost', port: 9092 }],
    routes: routes.map((route) => parseRoute(route, '--route')),
    deadLetterTopic: 'dead',
    log: (_level, message) => said.push(message),
    mqtt: { network, address, clientId: 'bridge', ...credentials },
    failed: (sentence) => failures.push(sentence),
  })
  const texts = async (topic: string) =>
    (await passing(bench, recordsOf(await clientOf(bench), topic))).map(
      ({ key, value, headers }) => ({
        key: String(key),
        value: String(value),
        headers: headers.map((header) => `${header.key}=${String(header.value)}`),
      }),
    )
  return { bench, mqtt, bridge, said, failures, texts }
}

test('routes messages to records, and acknowledges them after they are written', async () => {
  const { bench, mqtt, bridge, texts } = await start(['cars/+/obd => obd key={1}'])
  await until(bench, () => mqtt.subscriptions().length > 0)
  expect(mqtt.received[0]).toMatchObject({ clientId: 'bridge', clean: false, username: 'ann' })
  for (let i = 0; i < 500; i++) mqtt.publish(`cars/v${i % 3}/obd`, `${i}`)
  expect(mqtt.waiting).toHaveLength(500)
  await until(bench, () => mqtt.waiting.length === 0)
  const records = await texts('obd')
  expect(records).toHaveLength(500)
  for (const car of ['v0', 'v1', 'v2']) {
    const mine = records.filter(({ key }) => key === car).map(({ value }) => Number(value))
    expect(mine).toEqual(mine.toSorted((a, b) => a - b))
  }
  expect(records[0]!.headers).toEqual([`mqtt.topic=cars/${records[0]!.key}/obd`])
  expect(bridge.traffic()).toEqual({ received: 500, delivered: 500, rejected: 0, waiting: 0 })
  await passing(bench, bridge.stop())
  expect(mqtt.received.at(-1)!.cmd).toBe('disconnect')
})

test('sends a message that a route cannot parse to the dead letter topic, with the reason', async () => {
  const { bench, mqtt, bridge, texts, said } = await start(['j/# => t.{1} value=$.a.b'])
  await until(bench, () => mqtt.subscriptions().length > 0)
  mqtt.publish('j/x', '{"a":{"b":"text"}}')
  mqtt.publish('j/x', '{"a":{"b":[1,null]}}')
  mqtt.publish('j/x', '{"a":{}}')
  mqtt.publish('j/x', 'text')
  mqtt.publish('j/ä', '{"a":{"b":1}}')
  await until(bench, () => mqtt.waiting.length === 0)
  expect((await texts('t.x')).map(({ value }) => value)).toEqual(['text', '[1,null]'])
  const dead = await texts('dead')
  expect(dead.map(({ value }) => value).toSorted()).toEqual(['text', '{"a":{"b":1}}', '{"a":{}}'])
  const reasons = dead.flatMap(({ headers }) =>
    headers.filter((header) => header.startsWith('mqtt.error')),
  )
  expect(reasons.toSorted()).toEqual([
    "mqtt.error='t.ä' is not a valid Kafka topic name",
    'mqtt.error=the payload has no field $.a.b',
    expect.stringContaining('mqtt.error=the payload is not JSON'),
  ])
  expect(bridge.traffic()).toMatchObject({ delivered: 2, rejected: 3, waiting: 0 })
  expect(said).toContain(
    'Sending a message from j/x to the dead-letter topic dead: the payload has no field $.a.b',
  )
})

test('the key of a record can be a field of the payload', async () => {
  const { bench, mqtt, texts } = await start([
    'sma => readings key=$.meter.name',
    'v => v key=$.id value=$.x',
  ])
  await until(bench, () => mqtt.subscriptions().length > 0)
  const reading = '{"meter":{"name":"90296857"},"time":1}'
  mqtt.publish('sma', reading)
  mqtt.publish('sma', '{"time":2}')
  mqtt.publish('v', '{"id":7,"x":"text"}')
  await until(bench, () => mqtt.waiting.length === 0)
  expect(await texts('readings')).toMatchObject([{ key: '90296857', value: reading }])
  expect(await texts('v')).toMatchObject([{ key: '7', value: 'text' }])
  expect(await texts('dead')).toMatchObject([
    { key: 'sma', headers: ['mqtt.topic=sma', 'mqtt.error=the payload has no field $.meter'] },
  ])
})

/** Accepts connections on the Kafka port and never responds. */
async function mute(bench: BrokerHarness) {
  await bench.stop()
  const nothing = () => undefined
  const events = { bytes: nothing, drained: nothing, ended: nothing, closed: nothing }
  return bench.network.listen({ host: 'localhost', port: 9092 }, () => events)
}

test('a numeric key field keeps its exact digits', async () => {
  const { bench, mqtt, texts } = await start(['v => v key=$.id value=$.x'])
  await until(bench, () => mqtt.subscriptions().length > 0)
  const ids = ['9007199254740993001', '9007199254740993002', '21.0', '21']
  for (const id of ids) mqtt.publish('v', `{"id": ${id}, "x": ${id}}`)
  await until(bench, () => mqtt.waiting.length === 0)
  const records = await texts('v')
  expect(records.map(({ key }) => key).toSorted()).toEqual(ids.toSorted())
  expect(records.every(({ key, value }) => key === value)).toBe(true)
})

test.each([
  ['refuses connections', (bench: BrokerHarness) => bench.stop().then(() => undefined)],
  ['is silent', mute],
])('stopping while Kafka %s is final, and nothing connects later', async (_what, away) => {
  let listening: Listening | undefined
  const { bench, mqtt, bridge } = await start(['a => t'], async (_mqtt, broker) => {
    listening = await away(broker)
  })
  bench.advance(3000)
  const begun = bench.clock.monotonic()
  await passing(bench, bridge.stop())
  expect(bench.clock.monotonic() - begun).toBeLessThan(100)
  await listening?.close()
  await bench.start()
  await passing(bench, (await clientOf(bench)).sleep(10_000))
  expect(mqtt.received).toEqual([])
})

test('unacknowledged messages are redelivered in order after a lost connection', async () => {
  const { bench, mqtt, bridge, texts, said } = await start(['a/+ => t'])
  await until(bench, () => mqtt.subscriptions().length > 0)
  for (let i = 0; i < 300; i++) {
    mqtt.publish('a/b', `${i}`)
    if (i % 100 === 50) {
      await until(bench, () => bridge.traffic().received > i - 10)
      mqtt.cut()
    }
  }
  await until(bench, () => mqtt.waiting.length === 0)
  const values = (await texts('t')).map(({ value }) => Number(value))
  const once = [...new Set(values)]
  expect(once).toEqual(Array.from({ length: 300 }, (_, i) => i))
  expect(said.filter((line) => line.startsWith('Cannot reach the MQTT broker'))).toHaveLength(3)
})

test('does not subscribe to filters that others cover, and warns about partial overlaps', async () => {
  const { bench, mqtt, said } = await start(['a/b => x', 'a/+ => y', '+/c => z'])
  await until(bench, () => mqtt.subscriptions().length > 0)
  expect(mqtt.subscriptions()).toEqual(['a/+', '+/c'])
  expect(said).toContain(
    'The MQTT broker may deliver messages twice if their MQTT topic matches both of the filters a/+ and +/c',
  )
})

test('unsubscribes from filters of earlier routes that remain in the MQTT session', async () => {
  const { bench, mqtt, texts } = await start(['sensors/+ => sensors'], (broker) => {
    broker.subscribed.add('#').add('sensors/old/+')
  })
  await until(bench, () => mqtt.subscriptions().length > 0)
  for (const topic of ['other/1', 'sensors/old/2', 'sensors/3', 'other/4']) {
    mqtt.publish(topic, topic)
    await until(bench, () => mqtt.waiting.length === 0)
    await passing(bench, (await clientOf(bench)).sleep(2000))
  }
  expect([...mqtt.subscribed]).toEqual(['sensors/+'])
  expect((await texts('dead')).map(({ value }) => value)).toEqual(['other/1', 'sensors/old/2'])
  expect((await texts('sensors')).map(({ value }) => value)).toEqual(['sensors/3'])
  const sizes = mqtt.received.flatMap((packet) =>
    packet.cmd === 'unsubscribe' ? [packet.unsubscriptions.length] : [],
  )
  expect(Math.max(...sizes)).toBe(8)
})

test.each(sampleAt([1], [1_048_588, 2000]))(
  'keeps all bytes of a message above a limit of %i',
  async (limit) => {
    const { bench, mqtt, texts } = await start(['a => t'], async (_, harness) => {
      const configs = [{ name: 'max.message.bytes', value: String(limit) }]
      const topics = ['t', 'dead'].map((name) => ({ name, numPartitions: 3, configs }))
      await passing(harness, createTopics(await clientOf(harness), topics))
    })
    await until(bench, () => mqtt.subscriptions().length > 0)
    const payloads = ['x', 'y'].map((letter) => `${letter.repeat(limit * 1.5)}.`)
    for (const payload of payloads) mqtt.publish('a', payload)
    await until(bench, () => mqtt.waiting.length === 0)
    const parts = await texts('dead')
    expect(parts.map(({ value }) => value).join('')).toBe(payloads.join(''))
    const count = parts.length / 2
    expect(parts.map(({ headers }) => headers.at(-1))).toEqual(
      parts.map((_, index) => `mqtt.part=${(index % count) + 1}/${count}`),
    )
  },
)

fullTest(
  'reads a burst while Kafka is down, because its MQTT broker may not queue it',
  async () => {
    const { bench, mqtt, bridge } = await start(['a => t'], (one) => (one.five = 'speaks'))
    await until(bench, () => mqtt.subscriptions().length > 0)
    expect(mqtt.received[0]).toMatchObject({ properties: { receiveMaximum: 65_535 } })
    await bench.stop()
    for (let i = 0; i < 20_000; i++) mqtt.publish('a', `${i}`.padEnd(200))
    await until(bench, () => bridge.traffic().received > 0 && mqtt.unsent() === 0)
    await bench.start()
    await until(bench, () => mqtt.waiting.length === 0)
    expect(bridge.traffic().delivered).toBe(20_000)
  },
)

sampledTest(3).each([
  { room: 1500, hasLater: true, connections: 3 },
  { room: 1500, hasLater: false, connections: 3 },
  { room: Infinity, hasLater: true, connections: 2 },
])('gets all of a burst, in order, if $room messages fit into the socket', async (one) => {
  const { bench, mqtt, said, texts } = await start(['a => t'], (own) =>
    Object.assign(own, { five: 'speaks', newSocketRoom: one.room }),
  )
  await until(bench, () => said.length > 0)
  const values = Array.from({ length: 3500 }, (_, i) => `${i}`)
  for (const value of values.slice(0, -1)) mqtt.publish('a', value)
  if (one.hasLater) mqtt.socketRoom = Infinity
  mqtt.publish('a', values.at(-1))
  await passing(bench, (await clientOf(bench)).sleep(40_000))
  expect((await texts('t')).map(({ value }) => value)).toEqual(values)
  expect(mqtt.levels).toHaveLength(one.connections)
  expect(said.filter((line) => /Cannot reach|Connected/.test(line))).toHaveLength(1)
})

test.each([
  [2, 1, 'rejected the connection: the client id is not valid.'],
  [0, 128, 'rejected the subscription to a.'],
  [0, 0, 'grants only QoS 0 for a, so messages could be lost. Allow QoS 1 there.'],
])(
  'with return code %i and granted QoS %i, the bridge fails with the reason',
  async (code, granted, why) => {
    const { bench, failures } = await start(['a => t'], (mqtt) => {
      mqtt.returnCode = code
      mqtt.granted = granted
    })
    await until(bench, () => failures.length > 0)
    expect(failures).toEqual([`The MQTT broker at localhost:1883 ${why}`])
  },
)

test.each([
  [5, {}, 'not authorized to connect. No user name or password was sent.'],
  [5, { username: 'ann' }, "No password was sent for user 'ann'."],
  [5, undefined, "Check the password and the permissions of user 'ann'."],
  [4, undefined, 'the user name or password is wrong. Check the password'],
])('explains how to pass credentials after return code %i for %j', async (code, given, why) => {
  const { bench, failures } = await start(['a => t'], (mqtt) => (mqtt.returnCode = code), given)
  await until(bench, () => failures.length > 0)
  expect(failures).toEqual([expect.stringContaining(why)])
  expect(failures[0]).toMatch(/--connect.*MQTT_PASSWORD/)
  expect(failures[0]).not.toContain('secret')
})

test('backs off when connections keep closing immediately, and suspects a duplicate client id', async () => {
  const { bench, mqtt, said } = await start(['a => b'])
  const connections = () => said.filter((line) => line.startsWith('Connected')).length
  const began = bench.clock.monotonic()
  for (let count = 1; count <= 7; count++) {
    await until(bench, () => connections() === count)
    mqtt.cut()
  }
  expect(bench.clock.monotonic() - began).toBeGreaterThan(10_000)
  expect(said.join('\n')).toContain('another client may also be using the client id bridge')
})

test('warns about a likely typo in a route', async () => {
  const { said } = await start(['a/* => c', 'b/+ => c'])
  expect(said.filter((line) => line.startsWith('Route'))).toEqual([
    "Route 'a/* => c': '*' is matched literally. The MQTT wildcards are + for one topic level and # for all remaining levels",
  ])
})

test('a live retained message gets the header mqtt.retain in MQTT 5', async () => {
  const { bench, mqtt, texts } = await start(['a => t'], (broker) => (broker.five = 'speaks'))
  await until(bench, () => mqtt.subscriptions().length > 0)
  mqtt.publish('a', 'passing')
  mqtt.publish('a', 'kept', {}, true)
  await until(bench, () => mqtt.waiting.length === 0)
  expect((await texts('t')).map(({ headers }) => headers)).toEqual([
    ['mqtt.topic=a'],
    ['mqtt.topic=a', 'mqtt.retain=1'],
  ])
})

describe.each(['speaks', 'refuses'])('with a broker that %s MQTT 5, a reconnect', (five) => {
  async function withRetained(window = Infinity, routes = ['a/+ => t key=k']) {
    const { bench, mqtt, texts } = await start(routes, (broker) => {
      Object.assign(broker, { five, window, needsSubscription: true })
      broker.publish('a/1', 'first', {}, true)
    })
    const client = await clientOf(bench)
    const pass = () => passing(bench, client.sleep(1000))
    await pass()
    return { mqtt, pass, values: async () => (await texts('t')).map(({ value }) => value) }
  }

  test('restores a lost subscription, and repeats no retained message', async () => {
    const { mqtt, pass, values } = await withRetained()
    mqtt.publish('a/2', 'live', {}, true)
    await pass()
    mqtt.cut()
    mqtt.publish('a/3', 'queued', {}, true)
    await pass()
    mqtt.crash({ keepsSession: true })
    await pass()
    mqtt.publish('a/1', 'later', {}, true)
    await pass()
    expect(await values()).toEqual(['first', 'live', 'queued', 'later'])
  })

  test('repeats no retained message that matches several filters', async () => {
    const routes = ['a/+ => t key=k', '+/1 => t key=k']
    const { mqtt, pass, values } = await withRetained(Infinity, routes)
    const before = await values()
    for (let i = 0; i < 2; i++) {
      mqtt.cut()
      await pass()
    }
    expect(await values()).toEqual(before)
  })

  test('keeps a retained message that the first connection did not receive', async () => {
    const { mqtt, pass, values } = await withRetained(0)
    mqtt.cut()
    mqtt.window = Infinity
    await pass()
    expect(await values()).toEqual(['first'])
  })

  test('reads the retained messages again if the whole session was lost', async () => {
    const { mqtt, pass, values } = await withRetained()
    mqtt.crash()
    mqtt.publish('a/1', 'missed', {}, true)
    await pass()
    expect(await values()).toEqual(['first', 'missed'])
  })
})

test('stopping cancels a connection attempt that is still pending', async () => {
  const bench = await BrokerHarness.start()
  const { clock, network } = bench
  let pending = 0
  const connect = () => {
    pending++
    return () => {
      pending--
    }
  }
  const address = { host: 'localhost', port: MQTT_PORT }
  const bridge = startBridge({
    network,
    clock,
    bootstrap: [{ host: 'localhost', port: 9092 }],
    routes: [parseRoute('a/# => a', '--route')],
    deadLetterTopic: 'dead',
    log: () => undefined,
    mqtt: { network: { listen: network.listen, connect }, address, clientId: 'bridge' },
    failed: () => undefined,
  })
  await until(bench, () => pending === 1)
  await passing(bench, bridge.stop())
  await until(bench, () => pending === 0)
  expect(pending).toBe(0)
})
