// Tests how MQTT 5 on the built-in port interacts with Kafka: headers, restarts, ACLs and shared
// subscriptions.
import { describe, expect, test } from 'vitest'
import { MAX_USER_PROPERTIES } from '../../../src/addons/mqtt/limits.ts'
import { produce } from '../../../src/client/index.ts'
import { passing, recordsOf, until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { fullTest } from '../../support/full-test.ts'

const ROUTES = ['d/{key}/cmd <= commands', 'd/+/ack => answers key={1}']
const HOUR = { sessionExpiryInterval: 3600 }
const RESUME = { clean: false }
const numbers = (count) => Array.from({ length: count }, (_, i) => i)
const payloads = ({ messages }) => messages.map((message) => message.split(' ')[1])

test('properties become headers, and a device cannot set a reserved header', async () => {
  const { bench, client, device } = await start(ROUTES)
  const a = await device().connectFive('a')
  await a.subscribe('d/a/ack')
  const properties = {
    payloadFormatIndicator: true,
    messageExpiryInterval: 60,
    contentType: 'text/plain',
    responseTopic: 'back',
    correlationData: Buffer.from('c1'),
    userProperties: { trace: ['1', '2'], 'mqtt.topic': 'forged' },
  }
  a.publish('d/a/ack', 'done', 1, false, properties)
  await until(bench, () => a.messages.length === 1)
  const [record] = await passing(bench, recordsOf(client, 'answers'))
  expect(record!.headers.map(({ key, value }) => `${key}=${String(value)}`)).toEqual([
    'mqtt.topic=d/a/ack',
    'mqtt.payload-format=1',
    'mqtt.message-expiry=60',
    'mqtt.content-type=text/plain',
    'mqtt.response-topic=back',
    'mqtt.correlation-data=c1',
    'trace=1',
    'trace=2',
    'mqtt.user.mqtt.topic=forged',
  ])
  expect(a.published()[0]!.properties).toMatchObject(properties)
})

test('headers of any Kafka client become properties, as far as MQTT can carry them', async () => {
  const { bench, client, device } = await start(ROUTES)
  const [five, old] = [await device().connectFive('five'), await device().connect('old')]
  for (const one of [five, old]) await one.subscribe('d/+/cmd')
  const headers = Object.entries({
    'mqtt.correlation-data': Buffer.of(0, 255),
    'mqtt.response-topic': Buffer.from('no/#'),
    'mqtt.message-expiry': Buffer.from('soon'),
    binary: Buffer.of(255),
    lines: Buffer.from('a\nb'),
    long: Buffer.alloc(70_000, 'x'),
    none: null,
    trace: Buffer.from('ä'),
  }).map(([key, value]) => ({ key, value }))
  const record = { key: Buffer.from('a'), value: Buffer.from('open'), headers }
  await passing(bench, produce(client, 'commands', [record]))
  await until(bench, () => five.messages.length + old.messages.length === 2)
  expect(five.published()[0]!.properties).toEqual({
    correlationData: Buffer.of(0, 255),
    userProperties: { none: '', trace: 'ä' },
  })
  expect(old.messages).toEqual(['d/a/cmd open'])
})

test('reason codes report a dead letter and an unauthorized message', async () => {
  const guard = {
    tls: undefined,
    identify: ({ password }) => (password === 'right' ? { type: 'User', name: 'ann' } : undefined),
    permissionsOf: () => ({
      mayWrite: (topic) => topic !== 'closed',
      mayRead: (topic) => topic === 'commands',
      mayCreate: () => true,
    }),
  }
  const { bench, device } = await start([...ROUTES, 'closed => closed'], undefined, guard)
  const wrong = await device().connectFive('a', {}, { username: 'ann' })
  expect(wrong.received).toMatchObject([{ reasonCode: 0x86 }])
  const a = await device().connectFive('a', {}, { username: 'ann', password: 'right' })
  const filters = ['d/a/cmd', 'd/a/ack', '$share/g/d/a/ack']
  expect(await a.subscribe(...filters)).toEqual([1, 0x87, 0x87])
  for (const topic of ['d/a/ack', 'closed', 'nowhere']) a.publish(topic, 'x')
  await until(bench, () => a.acknowledged().length === 3)
  expect(a.received.slice(1)).toMatchObject([0, 0x87, 0x10].map((reasonCode) => ({ reasonCode })))
  a.publish('closed', 'x', 0)
  expect(await a.packet('disconnect')).toMatchObject({ reasonCode: 0x87 })
})

test('options, properties, session expiry and message expiry survive a restart', async () => {
  const { bench, device, port, restart, write, pass, values } = await start([...ROUTES, 'r/# => r'])
  const a = await device().connectFive('a', HOUR)
  const subscriptions = [{ topic: 'd/a/#', qos: 1 as const, nl: true }]
  a.link.send({
    cmd: 'subscribe',
    messageId: 9,
    subscriptions,
    properties: { subscriptionIdentifier: 7 },
  })
  await a.packet('suback')
  a.publish('r/long', 'x', 1, true, { contentType: 'c', messageExpiryInterval: 500 })
  a.publish('r/short', 'x', 1, true, { messageExpiryInterval: 5 })
  const brief = await device().connectFive('brief', { sessionExpiryInterval: 5 })
  await until(bench, () => a.acknowledged().length === 2)
  const second = await restart(port, 'stop', async () => {
    await write('commands', ['a late'], { 'mqtt.message-expiry': '5' })
    await write('commands', ['a due'], { 'mqtt.message-expiry': '60' })
    bench.advance(10_000)
  })
  expect(brief.received.at(-1)).toMatchObject({ cmd: 'disconnect', reasonCode: 0x8b })
  expect((await device().connectFive('brief', {}, RESUME)).received).toMatchObject([
    { sessionPresent: false },
  ])
  const again = await device().connectFive('a', HOUR, RESUME)
  again.publish('d/a/ack', 'own')
  await pass(1500)
  await again.subscribe('r/#')
  await pass(100)
  expect(again.published()).toMatchObject([
    { payload: 'due', properties: { subscriptionIdentifier: 7, messageExpiryInterval: 50 } },
    { topic: 'r/long', properties: { contentType: 'c', messageExpiryInterval: 489 } },
  ])
  bench.advance(60_000)
  await pass(1000)
  expect(await values('mqtt-retained')).toEqual(['x', 'x', 'null'])
  await passing(bench, second.stop())
})

describe('a shared subscription', () => {
  const FILTER = '$share/workers/d/+/cmd'

  test('delivers messages round-robin to members of either MQTT version', async () => {
    const { device, write, pass } = await start(ROUTES)
    const members = [await device().connectFive('one'), await device().connect('two')]
    for (const member of members) await member.subscribe(FILTER)
    const other = await device().connectFive('other')
    await other.subscribe('$share/others/d/#')
    await write(
      'commands',
      numbers(4).map((i) => `a ${i}`),
    )
    await pass(1500)
    expect([...members, other].map((one) => payloads(one).join())).toEqual([
      '0,2',
      '1,3',
      '0,1,2,3',
    ])
  })

  test('skips a stuck member, and reassigns its messages when it leaves', async () => {
    const { device, write, pass } = await start(ROUTES)
    const stuck = await device().connectFive('stuck', { receiveMaximum: 2, ...HOUR })
    const quick = await device().connectFive('quick')
    stuck.acknowledges = false
    for (const member of [stuck, quick]) await member.subscribe(FILTER)
    await write(
      'commands',
      numbers(6).map((i) => `a ${i}`),
    )
    await pass(1500)
    stuck.link.destroy(null)
    await pass(100)
    const back = await device().connectFive('stuck', HOUR, RESUME)
    await pass(100)
    expect([stuck, quick, back].map((one) => payloads(one).join())).toEqual([
      '0,2',
      '1,3,4,5,0,2',
      '',
    ])
  })

  fullTest(
    'keeps more messages than fit in memory for offline members, across a kill',
    async () => {
      const { bench, device, write, pass, port, restart } = await start(ROUTES)
      const first = await device().connectFive('one', HOUR)
      first.acknowledges = false
      await first.subscribe(FILTER)
      await write(
        'commands',
        numbers(1300).map((i) => `a ${i}`),
      )
      await pass(2500)
      await restart(port, 'kill')
      const again = await device().connectFive('one', HOUR, RESUME)
      await until(bench, () => again.messages.length >= 1300)
      expect(payloads(again).map(Number)).toEqual(numbers(1300))
    },
  )

  test('delivers a message to a member that is authorized to read it', async () => {
    const guard = {
      tls: undefined,
      identify: ({ username }) => ({ type: 'User', name: username }),
      permissionsOf: ({ name }) => ({
        mayWrite: () => false,
        mayRead: (topic) => name === 'ann' && topic === 'commands',
        mayCreate: () => false,
      }),
    }
    const { device, write, pass } = await start(ROUTES, undefined, guard)
    const bob = await device().connectFive('bob', {}, { username: 'bob' })
    const ann = await device().connectFive('ann', {}, { username: 'ann' })
    for (const member of [bob, ann]) await member.subscribe('$share/g/#')
    await write('secrets', ['a 0'])
    await write('commands', ['a 1', 'a 2'])
    await pass(1500)
    expect([payloads(bob), payloads(ann)]).toEqual([[], ['1', '2']])
  })
})

test('limits the number of user properties, including empty ones and those of a will', async () => {
  const { device, pass } = await start()
  const empty = (count) => ({ userProperties: { '': Array.from({ length: count }, () => '') } })
  const one = await device().connectFive('one')
  one.publish('cars/a/obd', 'x', 1, false, empty(MAX_USER_PROPERTIES))
  await one.packet('puback')
  one.publish('cars/a/obd', 'x', 1, false, empty(MAX_USER_PROPERTIES + 1))
  const will = { topic: 'a', payload: 'x', properties: empty(MAX_USER_PROPERTIES + 1) }
  const other = device()
  const connecting = other.connectFive('other', {}, { will }).catch(() => undefined)
  await pass(500)
  await connecting
  expect([one.isClosed, other.isClosed]).toEqual([true, true])
})

test('an invalid payload format indicator closes the connection', async () => {
  const { device } = await start()
  const one = await device().connectFive('one')
  one.link.sendBytes(Buffer.of(0x30, 7, 0, 1, 0x61, 2, 1, 2, 0x78))
  expect(await one.packet('disconnect')).toMatchObject({ reasonCode: 0x82 })
})

fullTest('small packets that become large records wait for room', async () => {
  const { bench, port, device, pass } = await start(['d/+ => answers'])
  const a = await device().connectFive('a')
  await bench.stop()
  const ids = numbers(700).map((i) =>
    a.publish(i === 0 ? `d/${'x'.repeat(60_000)}` : '', 'v', 1, false, { topicAlias: 1 }),
  )
  await pass(1000)
  // Each record has the MQTT topic as its key and in a header.
  expect((port.traffic().waiting - 1) * 120_000).toBeLessThan(64 * 1024 * 1024)
  await bench.start()
  await until(bench, () => a.acknowledged().length === ids.length)
  expect([a.acknowledged(), port.traffic().rejected]).toEqual([ids, 0])
})
