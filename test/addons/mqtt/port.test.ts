import { expect, test } from 'vitest'
import { type Client, produce } from '../../../src/client/index.ts'
import type { BrokerHarness } from '../../support/broker-harness.ts'
import { passing, until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import type { TestDevice } from './test-device.ts'
import { fullTest } from '../../support/full-test.ts'

test('sends PUBACKs in order, once Kafka has the messages', async () => {
  const { bench, device, values, port } = await start()
  const one = await device().connect('one')
  const sent = Array.from({ length: 300 }, (_, i) => one.publish(`cars/v${i % 3}/obd`, `${i}`))
  await until(bench, () => one.acknowledged().length === 300)
  expect(one.acknowledged()).toEqual(sent)
  expect((await values('obd')).map(Number).toSorted((a, b) => a - b)).toEqual(
    Array.from({ length: 300 }, (_, i) => i),
  )
  expect(port.traffic()).toEqual({ received: 300, delivered: 300, rejected: 0, waiting: 0 })
})

fullTest(
  'while Kafka is down, acknowledges nothing and eventually stops reading from devices',
  async () => {
    const { bench, device, port } = await start()
    const one = await device().connect('one')
    one.publish('cars/a/obd', 'before')
    await until(bench, () => one.acknowledged().length === 1)
    await bench.stop()
    const text = 'x'.repeat(100)
    for (let i = 0; i < 8000; i++) one.publish('cars/a/obd', text)
    bench.advance(20_000)
    expect(one.acknowledged()).toHaveLength(1)
    const { waiting } = port.traffic()
    expect(waiting).toBeGreaterThanOrEqual(5000)
    expect(waiting).toBeLessThan(8000)
    await bench.start()
    await until(bench, () => one.acknowledged().length === 8001)
    expect(port.traffic()).toMatchObject({ delivered: 8001, waiting: 0 })
  },
)

test.each(['cars/+/obd => obd', 'cars/+/# => {1}'])(
  'with %s, subscribers get the messages of clients and no other record',
  async (route) => {
    const { device, write, pass } = await start([route, 'kafka/shown <= shown'])
    const wide = await device().connect('wide')
    expect(await wide.subscribe('#')).toEqual([1])
    const one = await device().connect('one')
    one.publish('cars/v1/obd', 'a')
    one.publish('nowhere', 'b')
    await write('shown', ['k c'])
    await write('payments', ['k secret'])
    for (const topic of ['cars/v1/obd', 'nowhere'])
      await write('payments', ['k derived'], { 'mqtt.topic': topic, 'mqtt.delivered': '1' })
    await write('dead', ['k bridged'], { 'mqtt.topic': 'nowhere', 'mqtt.error': 'no route' })
    await pass(2500)
    expect(wide.messages.toSorted()).toEqual(['cars/v1/obd a', 'kafka/shown c', 'nowhere b'])
  },
)

test('a message without a route is reported unless a client has asked for its topic', async () => {
  const { device, pass, said, values } = await start()
  const [app, explorer] = [await device().connectFive('app'), await device().connect('explorer')]
  const one = await device().connectFive('one')
  await app.subscribe('cars/+/status')
  one.publish('cars/v1/status', 'online', 1, false, { userProperties: { by: 'one' } })
  await pass(500)
  expect(app.published()).toMatchObject([{ payload: 'online' }])
  expect(app.published()[0].properties).toEqual({ userProperties: { by: 'one' } })
  expect(await one.packet('puback')).toMatchObject({ reasonCode: 0 })
  expect(said).toEqual([])
  await explorer.subscribe('#')
  one.publish('cars/v1/odb', 'typo')
  await pass(500)
  expect(said).toEqual([expect.stringContaining('cars/v1/odb to the dead-letter topic')])
  expect(await values('dead')).toEqual(['online', 'typo'])
})

test.each([
  ['at once', 0],
  ['after a while', 2000],
])(
  'a client that subscribes %s after the last subscriber left gets new messages',
  async (_when, ms) => {
    const { bench, device } = await start()
    const one = await device().connect('one')
    for (const name of ['first', 'second', 'third']) {
      const reader = await device().connect(name)
      await reader.subscribe('cars/#')
      one.publish('cars/a/obd', name)
      await until(bench, () => reader.messages.length === 1)
      expect(reader.messages).toEqual([`cars/a/obd ${name}`])
      reader.link.send({ cmd: 'disconnect' })
      await until(bench, () => reader.isClosed)
      bench.advance(ms)
    }
  },
)

test('a subscription made while Kafka is down gets new messages but no old ones', async () => {
  const { bench, device, client } = await start()
  const one = await device().connect('one')
  one.publish('cars/a/obd', 'old')
  await until(bench, () => one.acknowledged().length === 1)
  await (await device().connect('other')).subscribe('other')
  await bench.stop()
  const reader = await device().connect('reader')
  const subscribed = reader.subscribe('cars/#')
  await passing(bench, client.sleep(3000))
  await bench.start()
  expect(await subscribed).toEqual([1])
  one.publish('cars/a/obd', 'new')
  await until(bench, () => reader.messages.length > 0)
  bench.advance(3000)
  expect(reader.messages).toEqual(['cars/a/obd new'])
})

test.each([
  ['mqtt-retained', 'is reserved for retained messages'],
  ['dead', 'is reserved for dead letters'],
  ['__consumer_offsets', "starts with '__', which is reserved for internal topics"],
])('a device cannot write to %s through a wildcard route', async (topic, why) => {
  const { bench, device, said, values, port } = await start(['site/+/# => {1}'])
  const one = await device().connect('one')
  one.publish(`site/${topic}/x`, 'forged')
  await until(bench, () => one.acknowledged().length === 1)
  expect(port.traffic()).toMatchObject({ delivered: 0, rejected: 1 })
  expect(said.at(-1)).toBe(
    `Sending a message from site/${topic}/x to the dead-letter topic dead: '${topic}' ${why}`,
  )
  expect(await values('dead')).toEqual(['forged'])
  expect(await values('mqtt-retained')).toEqual([])
})

fullTest('a fast stream reaches a subscriber completely and in order', async () => {
  const { bench, device } = await start()
  const reader = await device().connect('reader')
  await reader.subscribe('cars/#')
  const one = await device().connect('one')
  for (let i = 0; i < 2500; i++) one.publish('cars/a/obd', `${i}`)
  await until(bench, () => reader.messages.length === 2500)
  expect(reader.messages).toEqual(Array.from({ length: 2500 }, (_, i) => `cars/a/obd ${i}`))
})

fullTest('a stuck subscriber delays the others only temporarily', async () => {
  const { bench, device } = await start()
  const [stuck, reader] = [await device().connect('stuck'), await device().connect('reader')]
  stuck.acknowledges = false
  await stuck.subscribe('cars/#')
  await reader.subscribe('cars/#')
  const one = await device().connect('one')
  for (let i = 0; i < 3000; i++) one.publish('cars/a/obd', `${i}`)
  await until(bench, () => reader.messages.length === 3000)
  expect(stuck.messages).toHaveLength(100)
})

test('a persistent session gets missed and unacknowledged messages on reconnect', async () => {
  const { bench, device } = await start()
  const first = await device().connect('reader', { clean: false })
  expect(await first.packet('connack')).toMatchObject({ sessionPresent: false })
  await first.subscribe('cars/#')
  first.acknowledges = false
  const one = await device().connect('one')
  one.publish('cars/a/obd', '1')
  await until(bench, () => first.messages.length === 1)
  first.link.destroy(null)
  one.publish('cars/a/obd', '2')
  await until(bench, () => one.acknowledged().length === 2)
  bench.advance(1000)
  const second = await device().connect('reader', { clean: false })
  expect(await second.packet('connack')).toMatchObject({ sessionPresent: true })
  await until(bench, () => second.messages.length === 2)
  expect(second.messages).toEqual(['cars/a/obd 1', 'cars/a/obd 2'])
  const third = await device().connect('reader')
  expect(await third.packet('connack')).toMatchObject({ sessionPresent: false })
  await until(bench, () => second.isClosed)
  one.publish('cars/a/obd', '3')
  await until(bench, () => one.acknowledged().length === 3)
  bench.advance(1000)
  expect(third.messages).toEqual([])
})

test('retained messages and wills survive a restart, and an empty message clears them', async () => {
  const { bench, device, port, restart, values } = await start()
  const one = await device().connect('one', {
    will: { topic: 'cars/one/obd', payload: 'lost', qos: 1, retain: true },
  })
  one.publish('cars/a/obd', 'first', 1, true)
  one.publish('cars/a/obd', 'last', 1, true)
  one.publish('cars/b/obd', 'gone', 1, true)
  one.publish('cars/b/obd', '', 1, true)
  await until(bench, () => one.acknowledged().length === 4)
  one.link.destroy(null)
  await until(bench, () => port.traffic().delivered === 5)
  const again = await restart(port)
  const reader = await device().connect('reader')
  await reader.subscribe('cars/+/obd')
  await until(bench, () => reader.messages.length === 2)
  expect(reader.messages).toEqual(['cars/a/obd last', 'cars/one/obd lost'])
  expect(reader.received.at(-1)).toMatchObject({ retain: true })
  expect((await values('obd')).toSorted()).toEqual(['', 'first', 'gone', 'last', 'lost'])
  await passing(bench, again.stop())
})

const RETAINED = Array.from({ length: 5000 }, (_, i) => `home/${i}`)

/** Stores 2 MB of retained messages for 5,000 MQTT topics, which the port loads at startup. */
function retain(bench: BrokerHarness, client: Client): Promise<unknown> {
  const value = Buffer.from('x'.repeat(400))
  const records = RETAINED.map((topic) => ({ key: Buffer.from(topic), value, partition: 0 }))
  return passing(bench, produce(client, 'mqtt-retained', records))
}

fullTest.each([0, 1] as const)('a subscriber gets all retained messages, QoS %i', async (qos) => {
  const { bench, device } = await start(undefined, retain)
  const reader = await device().connect('reader')
  await reader.subscribe({ topic: '#', qos })
  await until(bench, () => reader.messages.length >= RETAINED.length)
  bench.advance(1000)
  expect(reader.messages.map((message) => message.split(' ')[0])).toEqual(RETAINED)
})

fullTest(
  'live messages overtake retained ones, except the retained message of their own topic',
  async () => {
    const { bench, device } = await start(['# => all'], retain)
    const [reader, one] = [await device().connect('reader'), await device().connect('one')]
    reader.acknowledges = false
    await reader.subscribe('#')
    await until(bench, () => reader.messages.length === 100)
    one.publish('home/4000', 'live')
    one.publish('home/50', 'live')
    await until(bench, () => one.acknowledged().length === 2)
    bench.advance(1000)
    reader.acknowledgeAll()
    await until(bench, () => reader.messages.length === RETAINED.length + 2)
    const next = reader.messages.slice(100, 103).map((message) => message.slice(0, 14))
    expect(next).toContain('home/50 live')
    expect(next.filter((message) => message.includes('4000'))).toEqual([
      'home/4000 xxxx',
      'home/4000 live',
    ])
    expect(new Set(reader.messages).size).toBe(RETAINED.length + 2)
  },
)

test('a shutdown publishes the wills, also delayed ones, except after DISCONNECT', async () => {
  const { bench, device, port, restart, pass } = await start()
  const will = (id, properties = {}) => ({
    will: { topic: `cars/${id}/obd`, payload: 'lost', qos: 1 as const, retain: true, properties },
  })
  const polite = await device().connect('polite', will('polite'))
  await device().connect('connected', will('connected'))
  const delay = will('delayed', { willDelayInterval: 600 })
  const delayed = await device().connectFive('delayed', { sessionExpiryInterval: 3600 }, delay)
  polite.link.send({ cmd: 'disconnect' })
  delayed.link.destroy(null)
  await until(bench, () => polite.isClosed && port.connections() === 1)
  await restart(port)
  const reader = await device().connect('reader')
  await reader.subscribe('#')
  await pass(500)
  expect(reader.messages.toSorted()).toEqual(['cars/connected/obd lost', 'cars/delayed/obd lost'])
})

test('writes a QoS 2 message once across a stop, and forgets its identifier at a crash', async () => {
  const { device, values, port, restart, pass } = await start()
  async function send(payload, { releases }) {
    const till = await device().connect('till', { clean: false })
    const messageId = till.publish('cars/a/obd', payload, 2)
    await till.packet('pubrec')
    if (releases) till.link.send({ cmd: 'pubrel', messageId })
    await pass(20)
  }
  await send('first', { releases: false })
  const second = await restart(port)
  await send('first', { releases: true })
  await restart(second, 'kill')
  await send('second', { releases: true })
  expect(await values('obd')).toEqual(['first', 'second'])
})

test('writes a QoS 2 message once, even if the device resends it before PUBREL', async () => {
  const { bench, device, values } = await start()
  const one = await device().connect('one')
  const messageId = one.publish('cars/a/obd', 'x', 2)
  await one.packet('pubrec')
  const again = { topic: 'cars/a/obd', payload: 'x', qos: 2 as const, retain: false, dup: true }
  one.link.send({ cmd: 'publish', messageId, ...again })
  await until(bench, () => one.acknowledged().length === 2)
  one.link.send({ cmd: 'pubrel', messageId })
  expect(await one.packet('pubcomp')).toMatchObject({ messageId })
  expect(await values('obd')).toEqual(['x'])
})

test.each([
  ['a first packet that is not CONNECT', (one: TestDevice) => one.link.send({ cmd: 'pingreq' })],
  ['data that is not MQTT', (one: TestDevice) => one.link.sendBytes(Buffer.from('GET / HTTP/1.1'))],
  ['no packet at all', () => undefined],
])("%s closes only that client's connection", async (_what, send) => {
  const { bench, device } = await start()
  const [one, other] = [device(), await device().connect('other')]
  send(one)
  await until(bench, () => one.isClosed)
  other.link.send({ cmd: 'pingreq' })
  await other.packet('pingresp')
})

test('disconnects a silent device after its keep-alive, but not one that sends pings', async () => {
  const { bench, device } = await start()
  const silent = await device().connect('silent', { keepalive: 10 })
  const talking = await device().connect('talking', { keepalive: 10 })
  for (let i = 0; i < 4; i++) {
    talking.link.send({ cmd: 'pingreq' })
    bench.advance(8000)
  }
  expect([silent.isClosed, talking.isClosed]).toEqual([true, false])
})

test('restarts the keep-alive after the machine has slept', async () => {
  const { bench, device } = await start()
  const silent = await device().connect('silent', { keepalive: 10 })
  bench.clock.suspend(300_000)
  bench.advance(8000)
  expect(silent.isClosed).toBe(false)
  bench.advance(8000)
  expect(silent.isClosed).toBe(true)
})

test('rejects invalid filters, and accepts the others in the same SUBSCRIBE', async () => {
  const { device } = await start()
  const one = await device().connect('one')
  expect(await one.subscribe('a/#/b', 'a/+', '$share/g')).toEqual([128, 1, 128])
})

test('an empty payload becomes a null value if the route has empty=null', async () => {
  const { bench, device, values } = await start([
    'n/+ => nulls value=$.x empty=null',
    'e/+ => empties',
  ])
  const one = await device().connect('one')
  await one.subscribe('n/#')
  one.publish('n/a', '{"x":1}')
  for (const topic of ['n/a', 'e/a']) one.publish(topic, '')
  await until(bench, () => one.acknowledged().length === 3 && one.messages.length === 2)
  expect([await values('nulls'), await values('empties')]).toEqual([['1', 'null'], ['']])
  expect(one.messages).toEqual(['n/a 1', 'n/a '])
})

test('a route with continue passes a message to the next route, and subscribers get it once', async () => {
  const routes = [
    'cars/# => raw continue',
    'other => no',
    'cars/+ => speeds value=$.v',
    '# => rest',
  ]
  const { bench, device, values, pass } = await start(routes)
  const one = await device().connect('one')
  await one.subscribe('cars/#')
  for (const payload of ['{"v":90}', 'text']) one.publish('cars/a', payload)
  await until(bench, () => one.acknowledged().length === 2)
  const found = [await values('raw'), await values('speeds'), await values('dead')]
  expect(found).toEqual([['{"v":90}', 'text'], ['90'], ['text']])
  await expect(values('rest')).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION')
  await pass(1500)
  expect(one.messages).toEqual(['cars/a {"v":90}', 'cars/a text'])
})
