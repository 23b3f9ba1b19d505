// Lists the normative statements of MQTT 5 by number, with how the built-in port satisfies each,
// and tests those that a client can observe. docs/add-ons/mqtt.md lists the deviations and their
// reasons.
import { expect, test } from 'vitest'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { documented, type On, packet, type Show, statementsOf, text } from './statements.ts'
import type { TestDevice } from './test-device.ts'

/** The number of the last statement of each section. */
const SECTIONS = {
  '1.5.4': 3,
  '1.5.5': 1,
  '1.5.7': 1,
  '2.1.3': 1,
  '2.2.1': 6,
  '2.2.2': 1,
  '3.1.0': 2,
  '3.1.2': 30,
  '3.1.3': 12,
  '3.1.4': 6,
  '3.2.0': 2,
  '3.2.2': 22,
  '3.3.1': 13,
  '3.3.2': 20,
  '3.3.4': 10,
  '3.4.2': 3,
  '3.5.2': 3,
  '3.6.1': 1,
  '3.6.2': 3,
  '3.7.2': 3,
  '3.8.1': 1,
  '3.8.3': 5,
  '3.8.4': 8,
  '3.9.2': 2,
  '3.9.3': 2,
  '3.10.1': 1,
  '3.10.3': 2,
  '3.10.4': 6,
  '3.11.2': 2,
  '3.11.3': 2,
  '3.12.4': 1,
  '3.14.0': 1,
  '3.14.1': 1,
  '3.14.2': 4,
  '3.14.4': 3,
  '3.15.1': 1,
  '3.15.2': 3,
  '4.1.0': 2,
  '4.2.0': 1,
  '4.3.1': 1,
  '4.3.2': 5,
  '4.3.3': 13,
  '4.4.0': 2,
  '4.5.0': 2,
  '4.6.0': 6,
  '4.7.0': 1,
  '4.7.1': 2,
  '4.7.2': 1,
  '4.7.3': 4,
  '4.8.2': 6,
  '4.9.0': 3,
  '4.12.0': 7,
  '4.12.1': 2,
  '4.13.1': 1,
  '4.13.2': 1,
  '6.0.0': 4,
}

/** Statements that apply to clients. The standard has no 2.2.1-1. */
const NOT_OURS =
  '2.2.1-1 3.1.2-20 3.1.2-21 3.1.2-30 3.2.2-4 3.2.2-5 3.2.2-11 3.2.2-14 3.2.2-18 3.2.2-21 ' +
  '3.3.2-10 3.3.4-7 3.3.4-8 4.5.0-2 4.6.0-1 4.6.0-2 4.6.0-3 4.6.0-4 ' +
  '4.12.0-3 4.12.1-1'

/** Statements that hold by design and that no client can observe. */
const BUILT_SO: Record<string, string> = {
  '3.1.3-2': 'sessions are found by the client id alone',
  '3.2.2-9 3.2.2-12 3.2.2-13': 'every QoS level and retained messages are supported',
  '3.3.4-5': 'a subscriber gets one copy of a message, and one for each shared subscription',
  '3.1.2-29 3.4.2-2 3.4.2-3 3.5.2-2 3.5.2-3 3.7.2-2 3.7.2-3 3.9.2-1 3.9.2-2 3.11.2-1 3.11.2-2':
    'these packets are sent without properties',
  '3.6.2-1 3.6.2-2 3.6.2-3': 'PUBREL has the reason code 0 or 0x92, and no properties',
  '3.2.2-20 3.14.2-2 3.14.2-4': 'CONNACK has no user property, DISCONNECT a reason string at most',
  '3.15.2-1 3.15.2-2 3.15.2-3 4.12.0-2 4.12.0-4 4.12.0-5 4.12.1-2': 'AUTH is never sent',
  '4.1.0-1': 'only sessions without a connection expire, or are dropped over the limit',
  '4.2.0-1': 'TCP',
  '4.3.3-1 4.3.3-2 4.3.3-3 4.3.3-4 4.3.3-5 4.3.3-6 4.3.3-7 4.8.2-4 4.8.2-5':
    'exactly-once.test.ts shows them for both versions',
  '4.7.3-3': 'a two-byte length cannot exceed the limit',
  '3.4.2-1 3.5.2-1 4.3.3-9': 'a rejection frees the identifier; five.test.ts checks the codes',
  '6.0.0-1 6.0.0-2 6.0.0-3 6.0.0-4': 'web-socket.test.ts shows them for both versions',
}

/** Deviations, which docs/add-ons/mqtt.md lists. */
const NOT_KEPT = '3.3.2-17 3.8.4-8 4.4.0-1 4.6.0-6'

const RESUME = { clean: false }
const HOUR = { sessionExpiryInterval: 3600 }
const properties = (...bytes: number[]): number[] => [bytes.length, ...bytes]
const head = (flags: number, ...own: number[]) => [
  ...text('MQTT'),
  5,
  flags,
  0,
  0,
  ...properties(...own),
]
/** Builds a CONNECT with these flags and these raw bytes after the client id. */
const connect = (flags: number, ...rest: number[]) =>
  packet(0x10, ...head(flags), ...text('c'), ...rest)
const connectWith = (...own: number[]) => packet(0x10, ...head(2, ...own), ...text('c'))
const subscribe = (filter, options = 1, ...own: number[]) =>
  packet(0x82, 0, 7, ...properties(...own), ...text(filter), options)
const publish = (topic, ...own: number[]) => packet(0x30, ...text(topic), ...properties(...own), 1)
const badText = Buffer.of(0x61, 0xed, 0xa0, 0x80)

/** Checks that each packet makes the port disconnect a connected client with this reason code. */
const closes =
  (reasonCode: number, ...packets: Buffer[]): Show =>
  async ({ bench, device }) => {
    for (const bytes of packets) {
      const one = await device().connectFive('one')
      one.link.sendBytes(bytes)
      await until(bench, () => one.isClosed)
      expect(one.received).toMatchObject([{ cmd: 'connack' }, { cmd: 'disconnect', reasonCode }])
    }
  }

/** Checks that each packet makes the port close a new connection without a response. */
const rejects =
  (...packets: Buffer[]): Show =>
  async ({ bench, device }) => {
    for (const bytes of packets) {
      const one = device()
      one.link.sendBytes(bytes)
      await until(bench, () => one.isClosed)
      expect(one.received).toEqual([])
    }
  }

const all =
  (...shows: Show[]): Show =>
  async (on) => {
    for (const show of shows) await show(on)
  }

/** Connects a subscriber with these CONNECT properties, and a publisher. */
async function pair({ device }: On, filters: Parameters<TestDevice['subscribe']>, own = {}) {
  const reader = await device().connectFive('reader', own)
  await reader.subscribe(...filters)
  return { reader, one: await device().connectFive('one') }
}

async function leave({ bench }: On, one: TestDevice, more = {}) {
  one.link.send({ cmd: 'disconnect', reasonCode: 0, ...more })
  await until(bench, () => one.isClosed)
}

const accepts: Show = async ({ device }) => {
  const one = await device().connectFive('0aZ', { requestResponseInformation: false })
  const limits = { receiveMaximum: 5000, maximumPacketSize: 1e6, topicAliasMaximum: 64 }
  expect(one.received).toMatchObject([{ cmd: 'connack', reasonCode: 0, sessionPresent: false }])
  expect(one.received[0]).toHaveProperty('properties', limits)
  const onlyPassword = device()
  onlyPassword.link.useMqtt5()
  onlyPassword.link.sendBytes(connect(0x42, ...text('token')))
  expect(await onlyPassword.packet('connack')).toMatchObject({ reasonCode: 0 })
}

const assignsIds: Show = async (on) => {
  const ids: string[] = []
  for (const flags of [2, 0]) {
    const one = on.device()
    one.link.useMqtt5()
    one.link.sendBytes(packet(0x10, ...head(flags, 0x11, 0, 0, 0, 60), 0, 0))
    ids.push((await one.packet('connack'))['properties'].assignedClientIdentifier)
  }
  expect(new Set(ids).size).toBe(2)
  const again = await on.device().connectFive(ids[0]!, {}, RESUME)
  expect(again.received).toMatchObject([{ sessionPresent: true }])
}

const rejectsMethods: Show = async ({ bench, device, port }) => {
  for (const maximumPacketSize of [1000, 10]) {
    const one = device()
    const connecting = one.connectFive('one', {
      authenticationMethod: 'GS2-KRB5',
      maximumPacketSize,
    })
    one.publish('a', 'x')
    await connecting
    await until(bench, () => one.isClosed)
    expect(one.received).toMatchObject([{ reasonCode: 0x8c, sessionPresent: false }])
    expect(one.frames[0]!.includes('enhanced authentication')).toBe(maximumPacketSize > 10)
  }
  expect(port.traffic().received).toBe(0)
}

const takesOver: Show = async ({ bench, device }) => {
  const first = await device().connectFive('one', { maximumPacketSize: 20 })
  const second = await device().connectFive('one')
  await until(bench, () => first.isClosed)
  expect([[...first.frames[1]!], second.isClosed]).toEqual([[0xe0, 2, 0x8e, 0], false])
}

const sessions: Show = async (on) => {
  const present = async (clean: boolean, sessionExpiryInterval: number, more = {}) => {
    const one = await on.device().connectFive('one', { sessionExpiryInterval }, { clean })
    await leave(on, one, more)
    return one.received[0]!['sessionPresent']
  }
  expect([await present(false, 10), await present(true, 10)]).toEqual([false, false])
  on.bench.advance(9000)
  expect(await present(false, 10)).toBe(true)
  on.bench.advance(11_000)
  expect([await present(false, 10), await present(false, 0)]).toEqual([false, true])
  const ending = { properties: { sessionExpiryInterval: 0 } }
  expect([await present(false, 10, ending), await present(false, 0)]).toEqual([false, false])
  await closes(0x82, packet(0xe0, 0, ...properties(0x11, 0, 0, 0, 1)))(on)
}

const wills: Show = async (on) => {
  const { reader } = await pair(on, ['#'])
  const own = { contentType: 'c', userProperties: { b: '1', a: '2' } }
  const leaveWith = async (reasonCode, topic, retain) => {
    const will = { topic, payload: 'gone', qos: 1, retain, properties: own }
    await leave(on, await on.device().connectFive(topic, {}, { will }), { reasonCode })
  }
  await leaveWith(0, 'polite', true)
  await leaveWith(4, 'passing', false)
  await leaveWith(4, 'kept', true)
  await on.pass(1500)
  expect(reader.messages).toEqual(['passing gone', 'kept gone'])
  expect(JSON.stringify(reader.published()[0]!.properties)).toBe(JSON.stringify(own))
  const later = await on.device().connectFive('later')
  await later.subscribe('#')
  await on.pass(100)
  expect(later.messages).toEqual(['kept gone'])
}

const delaysWills: Show = async (on) => {
  const { reader } = await pair(on, ['#'])
  const lose = async (name: string, sessionExpiryInterval: number) => {
    const will = { topic: name, payload: 'gone', properties: { willDelayInterval: 5 } }
    const one = await on.device().connectFive(name, { sessionExpiryInterval }, { will })
    one.link.destroy(null)
  }
  for (const name of ['back', 'anew', 'lost']) await lose(name, 60)
  await lose('brief', 2)
  await on.device().connectFive('back', HOUR, RESUME)
  await on.device().connectFive('anew')
  await on.pass(4000)
  expect(reader.messages).toEqual(['anew gone', 'brief gone'])
  await on.pass(2000)
  expect(reader.messages.slice(2)).toEqual(['lost gone'])
}

const staysAlive: Show = async ({ bench, device }) => {
  const one = await device().connectFive('one', {}, { keepalive: 10 })
  bench.advance(9000)
  one.link.send({ cmd: 'pingreq' })
  await one.packet('pingresp')
  bench.advance(14_000)
  expect(one.isClosed).toBe(false)
  bench.advance(2000)
  expect([one.isClosed, one.received.at(-1)]).toMatchObject([true, { reasonCode: 0x8d }])
}

const keepsSizes: Show = async (on) => {
  const { reader, one } = await pair(on, ['a'], { maximumPacketSize: 20, receiveMaximum: 1 })
  for (const size of [13, 12]) one.publish('a', 'x'.repeat(size))
  await until(on.bench, () => reader.messages.length === 1)
  expect(reader.frames.at(-1)).toHaveLength(20)
  await closes(0x95, Buffer.of(0x30, 0xff, 0xff, 0x7f))(on)
}

const aliases: Show = async (on) => {
  const { reader, one } = await pair(on, ['#'], { topicAliasMaximum: 1 })
  const plain = await on.device().connectFive('plain')
  await plain.subscribe('#')
  const sent = [
    ['a', 64],
    ['', 64],
    ['b', 64],
    ['', 64],
  ] as const
  for (const [topic, topicAlias] of sent) one.publish(topic, 'x', 1, false, { topicAlias })
  await until(on.bench, () => reader.messages.length + plain.messages.length === 8)
  const shown = (device: TestDevice) =>
    device.published().map((each) => `${each.topic}${each.properties?.topicAlias ?? ''}`)
  expect([shown(reader).join(), shown(plain).join()]).toEqual(['a1,1,b,b', 'a,a,b,b'])
  await closes(0x82, publish('', 0x23, 0, 64))(on)
  await closes(0x94, publish('a', 0x23, 0, 0), publish('a', 0x23, 0, 65))(on)
}

const forwardsProperties: Show = async (on) => {
  const { reader, one } = await pair(on, ['#'])
  const user = (name, value) => [0x26, ...text(name), ...text(value)]
  const own = [1, 1, 3, ...text('c'), 8, ...text('r'), 9, 0, 2, 0, 255]
  own.push(...user('b', ''), ...user('2', 'x'), ...user('b', 'y'), ...user('1', '\uFEFF'))
  const sent = [
    publish('a', ...own),
    publish('a'),
    Buffer.of(0x30, 0x80, 1, ...text('a'), 0, ...Buffer.alloc(124)),
  ]
  for (const bytes of sent) one.link.sendBytes(bytes)
  await until(on.bench, () => reader.messages.length === 3)
  expect(reader.frames.slice(-3)).toEqual(sent)
}

const expires: Show = async (on) => {
  const { reader, one } = await pair(on, ['a'], HOUR)
  await leave(on, reader)
  for (const seconds of [3, 30])
    one.publish('a', `${seconds}`, 2, false, { messageExpiryInterval: seconds })
  await on.pass(4500)
  const again = await on.device().connectFive('reader', HOUR, RESUME)
  one.link.send({ cmd: 'pubrel', messageId: 1, reasonCode: 0 })
  expect(await one.packet('pubcomp')).toMatchObject({ messageId: 1, reasonCode: 0 })
  expect(again.published()).toMatchObject([
    { payload: '30', properties: { messageExpiryInterval: 26 } },
  ])
}

const retains: Show = async (on) => {
  const one = await on.device().connectFive('one')
  for (const payload of ['first', 'last']) one.publish('a', payload, 1, true)
  one.publish('a', 'passing')
  for (const payload of ['x', '']) one.publish('gone', payload, 1, true)
  await until(on.bench, () => one.acknowledged().length === 5)
  const reader = await on.device().connectFive('reader')
  const counts: number[] = []
  for (const [topic, rh] of [
    ['#', 2],
    ['#', 1],
    ['#', 0],
    ['+', 1],
  ] as const) {
    await reader.subscribe({ topic, qos: 1, rh })
    await on.pass(50)
    counts.push(reader.messages.length)
  }
  expect(counts).toEqual([0, 0, 1, 2])
  await reader.subscribe({ topic: 'c', qos: 1, rap: true })
  for (const [topic, retain] of [
    ['b', true],
    ['c', true],
    ['c', false],
  ] as const) {
    one.publish(topic, 'live', 1, retain)
  }
  await until(on.bench, () => reader.messages.length === 5)
  const shown = reader
    .published()
    .map(({ topic, payload, retain }) => [topic, payload, retain].join(' '))
  expect(shown.slice(1)).toEqual(['a last true', 'b live false', 'c live true', 'c live false'])
}

const identifies: Show = async (on) => {
  const { reader, one } = await pair(on, [{ topic: '#', qos: 0 }])
  reader.link.sendBytes(subscribe('a/+', 1, 0x0b, 5))
  reader.link.sendBytes(subscribe('a/b', 0, 0x0b, 0x80, 1))
  await until(on.bench, () => reader.received.length === 3)
  for (const qos of [0, 1, 2] as const) one.publish('a/b', 'x', qos)
  one.publish('other', 'x')
  await until(on.bench, () => reader.messages.length === 4)
  const shown = reader
    .published()
    .map(({ qos, dup, properties: own }) => [qos, dup, own?.subscriptionIdentifier])
  const both = [128, 5]
  expect(shown).toEqual([
    [0, false, both],
    [1, false, both],
    [1, false, both],
    [0, false, undefined],
  ])
}

const leavesOwnOut: Show = async (on) => {
  const { reader, one } = await pair(on, [{ topic: 'a', qos: 1, nl: true }, 'b'])
  for (const topic of ['a', 'b']) reader.publish(topic, 'own')
  await until(on.bench, () => reader.messages.length === 1)
  one.publish('a', 'foreign')
  await until(on.bench, () => reader.messages.length === 2)
  expect(reader.messages).toEqual(['b own', 'a foreign'])
}

const keepsQuota: Show = async (on) => {
  const { reader, one } = await pair(on, ['a'], { receiveMaximum: 3, ...HOUR })
  reader.acknowledges = false
  for (let i = 0; i < 5; i++) one.publish('a', `${i}`)
  await on.pass(1000)
  reader.link.send({ cmd: 'pingreq' })
  await reader.packet('pingresp')
  reader.link.acknowledge(reader.published()[0]!.messageId!, 1, 0x80)
  await on.pass(100)
  const again = on.device()
  again.acknowledges = false
  await again.connectFive('reader', { receiveMaximum: 2, ...HOUR }, RESUME)
  await on.pass(100)
  expect(again.messages).toHaveLength(2)
  again.acknowledgeAll()
  await on.pass(100)
  const shown = (device: TestDevice) =>
    device
      .published()
      .map(({ payload, messageId, dup }) => `${String(payload)}/${messageId}${dup ? '!' : ''}`)
      .join(' ')
  expect([shown(reader), shown(again)]).toEqual(['0/1 1/2 2/3 3/4', '1/2! 2/3! 3/4! 4/5'])
}

const acknowledges: Show = async ({ bench, device, values }) => {
  const one = await device().connectFive('one')
  const send = async (sent, count: number) => {
    one.link.send({ topic: 'a', retain: false, dup: true, messageId: 9, reasonCode: 0, ...sent })
    await until(bench, () => one.received.length === 1 + count)
  }
  const steps = [1, 1, 2, 2, 'pubrel', 'pubrel', 2]
  for (const [index, qos] of steps.entries()) {
    await send(
      qos === 'pubrel' ? { cmd: qos, dup: false } : { cmd: 'publish', qos, payload: `${index}` },
      index + 1,
    )
  }
  const shown = one.received
    .slice(1)
    .map((each) => `${each.cmd} ${each.messageId} ${each['reasonCode']}`)
  expect(shown.join()).toBe(
    'puback 9 0,puback 9 0,pubrec 9 0,pubrec 9 0,pubcomp 9 0,pubcomp 9 146,pubrec 9 0',
  )
  expect(await values('all')).toEqual(['0', '1', '2', '6'])
}

const grants: Show = async ({ device }) => {
  const one = await device().connectFive('one')
  const wrong = ['a/#/b', 'a+', '', '$share//a', '$share/g', '$share/+/a', '$share/g/']
  const subscriptions = ['a', '$share/g/a', ...wrong].map((topic, i) => ({
    topic,
    qos: i === 0 ? (0 as const) : (2 as const),
  }))
  one.link.send({ cmd: 'subscribe', messageId: 700, subscriptions })
  const granted = [0, 2, ...wrong.map(() => 0x8f)]
  expect(await one.packet('suback')).toMatchObject({ messageId: 700, granted })
}

const unsubscribes: Show = async (on) => {
  const { reader, one } = await pair(on, ['a', 'a/+', 'b'], { receiveMaximum: 1 })
  await reader.subscribe({ topic: 'b', qos: 0 })
  reader.acknowledges = false
  for (const payload of ['begun', 'waiting']) one.publish('a', payload)
  await on.pass(500)
  reader.link.send({ cmd: 'unsubscribe', messageId: 701, unsubscriptions: ['a/b', 'a', 'a'] })
  expect(await reader.packet('unsuback')).toMatchObject({
    messageId: 701,
    granted: [0x11, 0, 0x11],
  })
  reader.acknowledgeAll()
  for (const topic of ['a', 'a/b', 'b']) one.publish(topic, 'later')
  await on.pass(500)
  const shown = reader.published().map(({ topic, payload, qos }) => [topic, payload, qos].join(' '))
  expect(shown.toSorted()).toEqual(['a begun 1', 'a waiting 1', 'a/b later 1', 'b later 0'])
}

const matches: Show = async (on) => {
  const { reader, one } = await pair(on, ['+/A', '/#', '\uFEFFx'])
  for (const topic of ['$s/A', 'b/A', 'b/a', '/', 'x', '\uFEFFx']) one.publish(topic, '1')
  await on.pass(1000)
  expect(reader.messages.toSorted()).toEqual(['/ 1', 'b/A 1', '\uFEFFx 1'])
}

const shares: Show = async (on) => {
  const { reader, one } = await pair(on, ['$share/g/a'])
  const low = await on.device().connectFive('low')
  await low.subscribe({ topic: '$share/g/a', qos: 0 })
  reader.acknowledges = false
  for (const payload of ['1', '2']) one.publish('a', payload)
  await on.pass(500)
  reader.link.acknowledge(reader.published()[0]!.messageId!, 1, 0x80)
  await leave(on, reader)
  await on.pass(500)
  expect([reader.published(), low.published()]).toMatchObject([
    [{ qos: 1 }],
    [{ payload: '2', qos: 0 }],
  ])
}

const will = [0, ...text('w'), ...text('w')]

const SHOWN: [statements: string, what: string, show: Show][] = [
  [
    '1.5.4-1 1.5.4-2 1.5.7-1 3.1.3-4 3.1.3-11 3.1.3-12 3.3.2-1 3.3.2-13 3.3.2-19 3.8.3-1 3.10.3-1 4.7.3-2',
    'text is well-formed UTF-8 without U+0000',
    all(
      closes(
        0x81,
        publish(badText),
        publish('a\0'),
        publish('a', 3, ...text(badText)),
        publish('a', 8, ...text(badText)),
        publish('a', 0x26, ...text('n'), ...text(badText)),
      ),
      closes(0x81, subscribe(badText), packet(0xa2, 0, 7, 0, ...text(badText))),
      rejects(
        packet(0x10, ...head(2), ...text(badText)),
        connect(0x06, 0, ...text(badText), 0, 0),
        connect(0x82, ...text(badText)),
      ),
    ),
  ],
  [
    '2.1.3-1 3.3.1-4 3.6.1-1 3.8.1-1 3.8.3-5 3.10.1-1 3.14.1-1 3.15.1-1 4.13.1-1 4.13.2-1 3.14.2-1',
    'rejects invalid reserved bits',
    closes(
      0x81,
      packet(0x36, ...text('a'), 0, 1, 0),
      packet(0x60, 0, 1),
      packet(0x80, 0, 7, 0, ...text('a'), 1),
      subscribe('a', 0x41),
      packet(0xa0, 0, 7, 0, ...text('a')),
      packet(0xe1),
      packet(0xf1, 0, 0),
    ),
  ],
  [
    '2.2.2-1 3.3.4-6',
    'rejects misplaced and duplicate properties',
    all(
      closes(0x81, packet(0x30, ...text('a')), publish('a', 0x11, 0, 0, 0, 1), publish('a', 2, 0)),
      closes(
        0x82,
        publish('a', 1, 0, 1, 0),
        publish('a', 1, 2),
        publish('a', 0x0b, 1),
        subscribe('a', 1, 0x0b, 0),
      ),
      rejects(connectWith(0x21, 0, 0), connectWith(0x27, 0, 0, 0, 0), connectWith(0x16, 0, 0)),
    ),
  ],
  [
    '2.2.1-3 3.1.0-2 3.2.0-2 3.3.1-2 3.8.3-2 3.8.3-4 3.10.3-2 4.12.0-6 4.12.0-7',
    'rejects packets that a client may not send',
    closes(
      0x82,
      packet(0x32, ...text('a'), 0, 0, 0),
      connect(2),
      packet(0x38, ...text('a'), 0),
      packet(0x82, 0, 7, 0),
      subscribe('$share/g/a', 5),
      packet(0xa2, 0, 7, 0),
      packet(0xf0, 0x19, 0),
    ),
  ],
  [
    '3.3.2-2 3.3.2-14 4.7.0-1 4.7.3-1',
    'topic names are not empty and have no wildcards',
    closes(0x82, publish('a/+'), publish(''), publish('a', 8, ...text('#'))),
  ],
  [
    '3.1.0-1 3.1.2-1 3.1.2-3 3.1.2-9 3.1.2-11 3.1.2-12 3.1.2-13 3.1.2-16 3.1.2-17 3.1.2-18 ' +
      '3.1.2-19 3.1.3-1 3.1.3-3 3.1.4-1 3.14.0-1',
    'CONNECT comes first, with consistent flags and fields',
    rejects(
      packet(0xc0),
      packet(0x10, ...text('MQIsdp'), 5, 2, 0, 0, 0, ...text('c')),
      ...[0x03, 0x06, 0x0a, 0x22, 0x82, 0x42].map((flags) => connect(flags)),
      connect(0x1e, ...will),
      connect(0x02, ...text('user')),
      connect(0x82, ...text('user'), ...text('password')),
      packet(0x10, ...head(2)),
    ),
  ],
  [
    '3.1.2-2',
    'rejects a newer protocol level',
    async ({ bench, device }) => {
      const one = device()
      one.link.sendBytes(packet(0x10, ...text('MQTT'), 6, 2, 0, 0, 0, ...text('c')))
      await until(bench, () => one.isClosed)
      expect(one.received).toMatchObject([{ cmd: 'connack', returnCode: 1 }])
    },
  ],
  ['3.1.2-28 3.1.3-5 3.1.4-5 3.2.0-1 3.2.2-1 3.2.2-8', 'CONNACK names the limits', accepts],
  ['3.1.3-6 3.1.3-7 3.2.2-16', 'a client without an id gets one', assignsIds],
  [
    '3.1.3-8 3.1.4-2 3.1.4-6 3.2.2-6 3.2.2-7 3.2.2-19 4.12.0-1',
    'ignores packets after a rejected CONNECT',
    rejectsMethods,
  ],
  [
    '3.1.4-3 3.14.2-3 3.14.4-1 3.14.4-2',
    'a second connection takes over from the first',
    takesOver,
  ],
  ['3.1.2-4 3.1.2-5 3.1.2-6 3.1.2-23 3.1.4-4 3.2.2-2 3.2.2-3 4.1.0-2', 'sessions expire', sessions],
  ['3.1.2-7 3.1.2-8 3.1.2-10 3.1.2-14 3.1.2-15 3.1.3-10 3.14.4-3', 'wills', wills],
  ['3.1.3-9', 'a will waits for its delay, or the end of its session', delaysWills],
  ['3.1.2-22 3.2.2-22 3.12.4-1', 'silent clients are disconnected', staysAlive],
  ['3.1.2-24 3.1.2-25 3.2.2-15', 'no packet is larger than its receiver allows', keepsSizes],
  [
    '3.1.2-26 3.1.2-27 3.2.2-17 3.3.2-7 3.3.2-8 3.3.2-9 3.3.2-11 3.3.2-12',
    'topic aliases',
    aliases,
  ],
  [
    '1.5.5-1 2.2.1-2 3.3.2-4 3.3.2-15 3.3.2-16 3.3.2-18 3.3.2-20',
    'properties arrive byte for byte',
    forwardsProperties,
  ],
  ['3.3.2-5 3.3.2-6 4.3.3-13 4.5.0-1', 'messages expire', expires],
  [
    '3.3.1-5 3.3.1-6 3.3.1-7 3.3.1-8 3.3.1-9 3.3.1-10 3.3.1-11 3.3.1-12 3.3.1-13 3.8.4-4',
    'retained messages',
    retains,
  ],
  ['3.3.4-2 3.3.4-3 3.3.4-4 4.3.1-1', 'QoS and identifiers of all subscriptions', identifies],
  ['3.8.3-3', 'No Local', leavesOwnOut],
  [
    '2.2.1-4 3.3.1-1 3.3.1-3 3.3.4-9 3.3.4-10 4.3.2-1 4.3.2-2 4.3.2-3 4.4.0-2 4.6.0-5 4.9.0-1 4.9.0-2 4.9.0-3',
    'Receive Maximum also applies to resent messages',
    keepsQuota,
  ],
  [
    '2.2.1-5 3.3.4-1 3.7.2-1 4.3.2-4 4.3.2-5 4.3.3-8 4.3.3-10 4.3.3-11 4.3.3-12',
    'QoS 1 and 2',
    acknowledges,
  ],
  [
    '2.2.1-6 3.2.2-10 3.8.4-1 3.8.4-2 3.8.4-5 3.8.4-6 3.8.4-7 3.9.3-1 3.9.3-2 4.7.1-1 4.7.1-2 4.8.2-1 4.8.2-2',
    'each filter has its reason code',
    grants,
  ],
  [
    '3.8.4-3 3.10.4-1 3.10.4-2 3.10.4-3 3.10.4-4 3.10.4-5 3.10.4-6 3.11.3-1 3.11.3-2',
    'subscriptions are replaced and removed',
    unsubscribes,
  ],
  ['1.5.4-3 3.3.2-3 4.7.2-1 4.7.3-4', 'topic filters match correctly', matches],
  ['4.8.2-3 4.8.2-6', 'shared subscribers get their own QoS and may reject', shares],
]

for (const [statements, what, show] of SHOWN) {
  test(`${what} (${statements})`, async () => {
    await show(await start(['# => all']))
  })
}

test('every statement is satisfied, applies only to clients, or is listed in docs/add-ons/mqtt.md', () => {
  const listed = [...SHOWN.map(([some]) => some), ...Object.keys(BUILT_SO), NOT_OURS, NOT_KEPT]
  expect(listed.join(' ').split(' ').toSorted()).toEqual(statementsOf(SECTIONS))
  expect(documented('5')).toEqual(NOT_KEPT.split(' ').toSorted())
})
