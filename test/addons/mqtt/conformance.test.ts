// Lists the normative statements of MQTT 3.1.1 by number, with how the built-in port satisfies
// each, and tests those that a client can observe. docs/add-ons/mqtt.md lists the deviations and
// their reasons.
import { expect, test } from 'vitest'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { documented, type On, packet, type Show, statementsOf, text } from './statements.ts'
import type { TestDevice } from './test-device.ts'

/** How many statements each section has. */
const SECTIONS: Record<string, number> = {
  '1.5.3': 3,
  '2.2.2': 2,
  '2.3.1': 7,
  '3.1.0': 2,
  '3.1.2': 24,
  '3.1.3': 11,
  '3.1.4': 5,
  '3.2.0': 1,
  '3.2.2': 6,
  '3.3.1': 12,
  '3.3.2': 3,
  '3.3.4': 1,
  '3.3.5': 2,
  '3.6.1': 1,
  '3.8.1': 1,
  '3.8.3': 4,
  '3.8.4': 6,
  '3.9.3': 2,
  '3.10.1': 1,
  '3.10.3': 2,
  '3.10.4': 6,
  '3.12.4': 1,
  '3.14.1': 1,
  '3.14.4': 3,
  '4.1.0': 2,
  '4.3.1': 1,
  '4.3.2': 2,
  '4.3.3': 2,
  '4.4.0': 1,
  '4.5.0': 2,
  '4.6.0': 6,
  '4.7.1': 3,
  '4.7.2': 1,
  '4.7.3': 4,
  '4.8.0': 2,
  '6.0.0': 4,
  '7.0.0': 2,
  '7.1.1': 1,
  '7.1.2': 1,
}

/** Statements that apply to clients. */
const NOT_OURS =
  '2.3.1-2 2.3.1-3 3.1.2-23 3.1.3-7 3.14.4-1 3.14.4-2 4.5.0-2 4.6.0-2 4.6.0-3 4.6.0-4 ' +
  '6.0.0-3 7.1.2-1'

/** Statements that hold by design and that no client can observe. */
const BUILT_SO: Record<string, string> = {
  '2.3.1-5': 'mqtt-packet writes no identifier with QoS 0',
  '3.1.2-1': 'another protocol name ends the connection',
  '3.1.3-2': 'sessions are found by the client id alone',
  '3.2.2-6': 'if no return code applies, the connection closes without CONNACK',
  '3.3.5-2': 'without ACLs, every publication is accepted',
  '4.1.0-1': 'a session is dropped when its client or its connection ends it',
  '4.1.0-2': 'only sessions without a connection are dropped over the limit',
  '4.7.3-3': 'a two-byte length cannot exceed the limit',
  '4.8.0-2': 'retriable Kafka errors are retried, and no other error is transient',
  '6.0.0-1': 'web-socket.test.ts: a frame of text ends the connection',
  '6.0.0-2': 'web-socket.test.ts: packets and frames are cut anywhere',
  '6.0.0-4': 'web-socket.test.ts: the subprotocol is mqtt',
  '7.0.0-1': 'samsa mqtt is a client of its own, tested in bridge.test.ts',
  '7.0.0-2': 'no extension is needed',
  '7.1.1-1': 'TCP',
}

/** Deviations, which docs/add-ons/mqtt.md lists. */
const NOT_KEPT = '3.8.4-6 4.4.0-1 4.6.0-6 4.7.1-2 4.7.1-3 4.8.0-1'

/** Builds a CONNECT with these flags and these raw bytes after the client id. */
const connect = (flags: number, ...rest: number[]): Buffer =>
  packet(0x10, ...text('MQTT'), 4, flags, 0, 0, ...text('c'), ...rest)
const subscribe = (filter: string | Buffer, options = 1): Buffer =>
  packet(0x82, 0, 7, ...text(filter), options)
const publish = (topic: string | Buffer, head = 0x30): Buffer => packet(head, ...text(topic), 1)

/** Checks that each packet makes the port disconnect a connected client. */
const closes =
  (...packets: Buffer[]): Show =>
  async ({ bench, device }) => {
    for (const bytes of packets) {
      const one = await device().connect('one')
      one.link.sendBytes(bytes)
      await until(bench, () => one.isClosed)
      expect(one.received.map(({ cmd }) => cmd)).toEqual(['connack'])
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

/** Returns the messages that a subscriber receives from those published after it subscribed. */
async function delivered(on: On, filters: Parameters<TestDevice['subscribe']>, count: number) {
  const reader = await on.device().connect('reader')
  await reader.subscribe(...filters)
  const one = await on.device().connect('one')
  for (const qos of [0, 1, 2] as const) one.publish('a/b', `${qos}`, qos, true)
  await until(on.bench, () => reader.messages.length >= count)
  return reader.received.filter((each) => each.cmd === 'publish')
}

const respondsWithTheId: Show = async ({ bench, device }) => {
  const one = await device().connect('one')
  one.publish('a', 'x', 1)
  one.publish('a', 'x', 2)
  one.link.send({ cmd: 'subscribe', messageId: 700, subscriptions: [{ topic: 'b', qos: 0 }] })
  one.link.send({ cmd: 'unsubscribe', messageId: 701, unsubscriptions: ['b', 'never'] })
  one.link.send({ cmd: 'unsubscribe', messageId: 702, unsubscriptions: ['b'] })
  await until(bench, () => one.received.length === 6)
  const responses = one.received.map(({ cmd, messageId }) => `${cmd} ${messageId}`)
  const expected = ['puback 1', 'pubrec 2', 'suback 700', 'unsuback 701', 'unsuback 702']
  expect(responses.slice(1).toSorted()).toEqual(expected.toSorted())
}

const minimumOfBoth: Show = async (on) => {
  const asWell = await on.device().connect('low')
  await asWell.subscribe({ topic: 'a/b', qos: 0 })
  const got = await delivered(on, [{ topic: '#', qos: 0 }, 'a/+'], 3)
  const levels = got.map(({ payload, qos }) => `${String(payload)} with ${qos}`)
  expect(levels.toSorted()).toEqual(['0 with 0', '1 with 1', '2 with 1'])
  await until(on.bench, () => asWell.messages.length === 3)
  const low = asWell.received.flatMap((each) => (each.cmd === 'publish' ? each.qos : []))
  expect(low).toEqual([0, 0, 0])
}

const retained: Show = async ({ bench, device, port, restart }) => {
  const one = await device().connect('one')
  for (const [topic, qos] of [['a/0', 0] as const, ['a/1', 1] as const]) {
    one.publish(topic, 'first', 1, true)
    one.publish(topic, 'last', qos, true)
    one.publish(topic, 'passing', 1, false)
  }
  one.publish('a/gone', 'x', 1, true)
  one.publish('a/gone', '', 1, true)
  await until(bench, () => port.traffic().delivered === 8)
  const look = async (name: string): Promise<void> => {
    const reader = await device().connect(name)
    await reader.subscribe('a/#')
    await until(bench, () => reader.messages.length === 2)
    const found = reader.received.filter((each) => each.cmd === 'publish')
    const shown = found.map(({ topic, payload, qos, retain }) =>
      [topic, payload, qos, retain].join(' '),
    )
    expect(shown.toSorted()).toEqual(['a/0 last 0 true', 'a/1 last 1 true'])
  }
  await look('reader')
  await restart(port)
  await look('after a restart')
}

const withWill = (qos: number, retain: boolean): Show => {
  return async ({ bench, device }) => {
    const reader = await device().connect('reader')
    await reader.subscribe('#')
    const will = { topic: 'will', payload: 'gone', qos: qos as 0 | 1 | 2, retain }
    const [one, polite] = [
      await device().connect('one', { will }),
      await device().connect('polite', { will: { ...will, payload: 'never' } }),
    ]
    polite.link.send({ cmd: 'disconnect' })
    await until(bench, () => polite.isClosed)
    one.link.destroy(null)
    await until(bench, () => reader.messages.length === 1)
    expect(reader.received.at(-1)).toMatchObject({ payload: 'gone', qos: Math.min(qos, 1) })
    const later = await device().connect('later')
    await later.subscribe('will')
    bench.advance(1000)
    expect(later.messages).toEqual(retain ? ['will gone'] : [])
  }
}

const sessions: Show = async ({ bench, device }) => {
  const present = async (clean: boolean): Promise<unknown> => {
    const one = await device().connect('one', { clean })
    if (clean) await one.subscribe('a')
    one.link.send({ cmd: 'disconnect' })
    await until(bench, () => one.isClosed)
    return (one.received[0] as { sessionPresent?: boolean }).sessionPresent
  }
  const seen = [await present(false), await present(false), await present(true)]
  expect([...seen, await present(false)]).toEqual([false, true, false, false])
}

const sendsAgain: Show = async ({ bench, device }) => {
  const first = await device().connect('reader', { clean: false })
  await first.subscribe('#')
  first.acknowledges = false
  const one = await device().connect('one')
  for (let i = 0; i < 5; i++) one.publish('a', `${i}`)
  await until(bench, () => first.messages.length === 5)
  const second = device()
  second.acknowledges = false
  await second.connect('reader', { clean: false })
  await until(bench, () => second.messages.length === 5 && first.isClosed)
  const sent = ({ received }: TestDevice) =>
    received.filter((each) => each.cmd === 'publish').map((each) => [each.messageId, each.payload])
  expect(sent(second)).toEqual(sent(first))
  expect(new Set(sent(first).map(([messageId]) => messageId)).size).toBe(5)
  const dup = ({ received }: TestDevice) =>
    received.flatMap((e) => (e.cmd === 'publish' ? e.dup : []))
  expect([...new Set(dup(first)), ...new Set(dup(second))]).toEqual([false, true])
}

const takesQos2Once: Show = async ({ bench, device, values }) => {
  const content = { topic: 'a', payload: 'x', qos: 2 as const, retain: false, messageId: 9 }
  const first = await device().connect('one', { clean: false })
  first.link.send({ cmd: 'publish', ...content, dup: false })
  // The session is taken over while the message is being written to Kafka.
  const one = await device().connect('one', { clean: false })
  one.link.send({ cmd: 'publish', ...content, dup: true })
  one.link.send({ cmd: 'publish', ...content, dup: true })
  await until(bench, () => one.acknowledged().length === 2)
  one.link.send({ cmd: 'pubrel', messageId: 9 })
  expect(await one.packet('pubcomp')).toMatchObject({ messageId: 9 })
  expect(await values('all')).toEqual(['x'])
  one.link.send({ cmd: 'publish', ...content, dup: false })
  await until(bench, () => one.acknowledged().length === 3)
  expect(await values('all')).toEqual(['x', 'x'])
}

const granted: Show = async ({ device }) => {
  const one = await device().connect('one')
  const topics = [{ topic: 'a', qos: 0 as const }, 'b', { topic: 'c/#', qos: 2 as const }, 'd/#/e']
  expect(await one.subscribe(...topics)).toEqual([0, 1, 2, 128])
}

const replaces: Show = async ({ bench, device }) => {
  const [reader, one] = [await device().connect('reader'), await device().connect('one')]
  one.publish('a', 'kept', 1, true)
  await until(bench, () => one.acknowledged().length === 1)
  for (const qos of [1, 0] as const) await reader.subscribe({ topic: 'a', qos })
  one.publish('a', 'new')
  await until(bench, () => reader.messages.length === 3)
  const got = reader.received.flatMap((e) => (e.cmd === 'publish' ? [[e.payload, e.qos]] : []))
  expect(got).toEqual([
    ['kept', 1],
    ['kept', 0],
    ['new', 0],
  ])
}

const unsubscribes: Show = async ({ bench, device }) => {
  const [reader, one] = [await device().connect('reader'), await device().connect('one')]
  await reader.subscribe('a', 'a/+', 'b')
  reader.acknowledges = false
  one.publish('a', 'begun')
  await until(bench, () => reader.messages.length === 1)
  reader.link.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['a', 'a/b'] })
  await reader.packet('unsuback')
  for (const topic of ['a', 'a/b', 'b']) one.publish(topic, 'later')
  await until(bench, () => one.acknowledged().length === 4)
  bench.advance(1000)
  expect(reader.messages.toSorted()).toEqual(['a begun', 'a/b later', 'b later'])
}

const matches: Show = async ({ bench, device }) => {
  const [reader, one] = [await device().connect('reader'), await device().connect('one')]
  await reader.subscribe('+/A', '/#', '\uFEFFx')
  for (const topic of ['$s/A', 'b/A', 'b/a', '/', 'x', '\uFEFFx']) one.publish(topic, '1')
  await until(bench, () => one.acknowledged().length === 6)
  bench.advance(1000)
  expect(reader.messages.toSorted()).toEqual(['/ 1', 'b/A 1', '\uFEFFx 1'])
}

const names: Show = async ({ bench, device }) => {
  const [one, other] = [await device().connect('0aZ'), await device().connect('0aZ')]
  await until(bench, () => one.isClosed)
  expect(other.isClosed).toBe(false)
  const [nameless, second] = [await device().connect(''), await device().connect('')]
  expect([nameless.isClosed, second.isClosed]).toEqual([false, false])
  const lasting = device()
  lasting.link.sendBytes(packet(0x10, ...text('MQTT'), 4, 0, 0, 0, 0, 0))
  lasting.link.send({ cmd: 'pingreq' })
  await until(bench, () => lasting.isClosed)
  expect(lasting.received).toMatchObject([{ returnCode: 2, sessionPresent: false }])
}

const level6: Show = async ({ bench, device }) => {
  const one = device()
  one.link.sendBytes(packet(0x10, ...text('MQTT'), 6, 2, 0, 0, ...text('c')))
  await until(bench, () => one.isClosed)
  expect(one.received).toMatchObject([{ cmd: 'connack', returnCode: 1 }])
}

const staysAlive: Show = async ({ bench, device }) => {
  const one = await device().connect('one', { keepalive: 10 })
  bench.advance(9000)
  one.link.send({ cmd: 'pingreq' })
  await one.packet('pingresp')
  bench.advance(14_000)
  expect(one.isClosed).toBe(false)
  bench.advance(2000)
  expect(one.isClosed).toBe(true)
}

const badText = Buffer.of(0x61, 0xed, 0xa0, 0x80)
const will = text('w')

const SHOWN: [statements: string, what: string, show: Show][] = [
  [
    '1.5.3-1 3.1.3-4 3.1.3-10 3.1.3-11 3.3.2-1 3.8.3-1 3.10.3-1',
    'text is well-formed UTF-8',
    async (on) => {
      await closes(publish(badText), subscribe(badText), packet(0xa2, 0, 7, ...text(badText)))(on)
      await rejects(
        packet(0x10, ...text('MQTT'), 4, 2, 0, 0, ...text(badText)),
        connect(0x06, ...text(badText), ...will),
        connect(0x82, ...text(badText)),
      )(on)
    },
  ],
  ['1.5.3-2 4.7.3-2', 'text has no U+0000', closes(publish('a\0'), subscribe('a\0'))],
  ['1.5.3-3 4.7.2-1 4.7.3-4 3.3.2-3 3.8.3-2', 'topic filters match correctly', matches],
  [
    '2.2.2-1 2.2.2-2 3.6.1-1 3.8.1-1 3.10.1-1 3.14.1-1',
    'rejects invalid reserved flags',
    closes(
      packet(0x60, 0, 1),
      packet(0x80, 0, 7, ...text('a'), 1),
      packet(0xa0, 0, 7, ...text('a')),
      packet(0xe1),
      packet(0xc4),
    ),
  ],
  [
    '2.3.1-1',
    'identifiers are not 0',
    closes(
      packet(0x32, ...text('a'), 0, 0),
      packet(0x82, 0, 0, ...text('a'), 1),
      packet(0xa2, 0, 0, ...text('a')),
    ),
  ],
  [
    '2.3.1-6 2.3.1-7 3.3.4-1 3.8.4-1 3.8.4-2 3.10.4-4 3.10.4-5 3.10.4-6 4.3.2-2',
    'a response has the packet identifier of its request',
    respondsWithTheId,
  ],
  ['3.1.0-1', 'the first packet is CONNECT', rejects(packet(0xc0), publish('a'))],
  ['3.1.0-2', 'rejects a second CONNECT', closes(connect(2))],
  [
    '3.1.2-3 3.1.2-9 3.1.2-11 3.1.2-13 3.1.2-14 3.1.2-15 3.1.2-18 3.1.2-19 3.1.2-20 3.1.2-21 ' +
      '3.1.2-22 3.1.3-1 3.1.3-3 3.1.4-1',
    'CONNECT has consistent flags and fields',
    rejects(
      connect(0x03),
      connect(0x06),
      connect(0x0a),
      connect(0x22),
      connect(0x1e, ...will, ...will),
      connect(0x02, ...text('user')),
      connect(0x82),
      connect(0xc2, ...text('user')),
      connect(0x42, ...text('password')),
      packet(0x10, ...text('MQTT'), 4, 2, 0, 0),
    ),
  ],
  [
    '3.1.2-4 3.1.2-5 3.1.2-6 3.1.4-3 3.1.4-4 3.2.2-1 3.2.2-2 3.2.2-3',
    'clean and persistent sessions',
    sessions,
  ],
  ['3.1.2-7 3.3.1-5 3.3.1-6 3.3.1-7 3.3.1-8', 'retained messages', retained],
  [
    '3.3.1-10 3.3.1-11 3.3.1-12',
    'empty and non-retained messages are not stored as retained',
    retained,
  ],
  [
    '3.1.2-8 3.1.2-10 3.1.2-12 3.1.2-16 3.14.4-3',
    'a will that is not retained',
    withWill(1, false),
  ],
  ['3.1.2-17', 'a will that is retained', withWill(0, true)],
  ['3.1.2-24 3.12.4-1', 'silent clients are disconnected', staysAlive],
  [
    '3.1.3-5 3.1.3-6 3.1.3-8 3.1.3-9 3.1.4-2 3.1.4-5 3.2.0-1 3.2.2-4 3.2.2-5',
    'client ids, and packets after a rejected CONNECT',
    names,
  ],
  [
    '3.3.1-1 3.3.1-3 2.3.1-4 4.3.2-1 4.3.3-1 4.4.0-1 4.6.0-1',
    'resends unacknowledged messages',
    sendsAgain,
  ],
  ['3.3.1-2', 'a duplicate has a QoS above 0', closes(publish('a', 0x38))],
  ['3.3.1-4', 'there is no QoS 3', closes(publish('a', 0x36))],
  [
    '3.3.1-9 4.3.1-1',
    'live messages are neither retained nor duplicates',
    async (on) => {
      const got = await delivered(on, ['#'], 3)
      expect(got.map(({ retain, dup }) => [retain, dup])).toEqual(Array(3).fill([false, false]))
    },
  ],
  [
    '3.3.2-2 4.7.1-1 4.7.3-1',
    'topic names are not empty and have no wildcards',
    closes(publish('a/+'), publish('')),
  ],
  ['3.3.5-1 4.5.0-1', 'the lower QoS of message and subscription', minimumOfBoth],
  ['3.8.3-3', 'SUBSCRIBE names a filter', closes(packet(0x82, 0, 7))],
  ['3.8.3-4', 'reserved bits of a subscription', closes(subscribe('a', 3), subscribe('a', 4))],
  ['3.8.4-3', 'a second subscription replaces the first', replaces],
  ['3.8.4-4 3.8.4-5 3.9.3-1 3.9.3-2', 'each filter has its return code', granted],
  ['3.10.3-2', 'UNSUBSCRIBE names a filter', closes(packet(0xa2, 0, 7))],
  ['3.10.4-1 3.10.4-2 3.10.4-3', 'UNSUBSCRIBE removes only identical filters', unsubscribes],
  ['4.3.3-2', 'a QoS 2 message is accepted once', takesQos2Once],
  ['4.6.0-5', 'every topic keeps its order', sendsAgain],
  ['3.1.2-2', 'rejects a newer protocol level with a return code', level6],
]

for (const [statements, what, show] of SHOWN) {
  test(`${what} (${statements})`, async () => {
    await show(await start(['# => all']))
  })
}

test('every statement is satisfied, applies only to clients, or is listed in docs/add-ons/mqtt.md', () => {
  const shown = SHOWN.flatMap(([statements]) => statements.split(' '))
  const notKept = NOT_KEPT.split(' ')
  const listed = [...shown, ...Object.keys(BUILT_SO), ...NOT_OURS.split(' '), ...notKept]
  expect([...new Set(listed)].toSorted()).toEqual(statementsOf(SECTIONS))
  expect(documented('3.1.1')).toEqual(notKept.toSorted())
})
