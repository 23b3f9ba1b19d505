// The bridge as an MQTT 5 client: every property of CONNACK (section 3.2.2.3), and every reason
// code of CONNACK (3.2.2.2) and DISCONNECT (3.14.2.1) that ends a connection.
import { describe, expect, onTestFinished, test } from 'vitest'
import type { Packet } from '../../../src/addons/mqtt/protocol/packets.ts'
import { sampledTest } from '../../support/full-test.ts'
import { type FaultyBridge, prepareBridge } from './faulty-bridge.ts'
import { format } from './test-device.ts'

const IN = 'in/+ => doors'
const OUT = 'out/{key} <= commands'
const CONNACK = 0x20
const DISCONNECT = 0xe0
const CONFLICT = 'another client may also'

async function run(setUp = {}, routes = [IN, OUT], more = {}, isFive = true) {
  const on = await prepareBridge(isFive)
  Object.assign(on.mqtt, setUp)
  const bridge = on.start(routes, more)
  onTestFinished(() => on.done(bridge.stop()))
  await on.pass(2000)
  return { ...on, bridge }
}

const sent = <Cmd extends Packet['cmd']>({ mqtt }: FaultyBridge, cmd: Cmd) =>
  mqtt.received.filter((packet): packet is Extract<Packet, { cmd: Cmd }> => packet.cmd === cmd)
const errors = ({ lines }: FaultyBridge) =>
  lines.filter(({ level }) => level === 'error').map(({ text }) => text)
const hex = (code) => `0x${code.toString(16)}`

/** Encodes a CONNACK or DISCONNECT with the Reason String `why` and the Server Reference `b:1`. */
function ending(head, code): Buffer {
  const properties = [0x1f, 0, 3, ...Buffer.from('why'), 0x1c, 0, 3, ...Buffer.from('b:1')]
  const body = [...(head === CONNACK ? [0] : []), code, properties.length, ...properties]
  return Buffer.of(head, body.length, ...body)
}

const endsAt = (cmd, head, code) => ({
  endsWith: (packet) => (packet.cmd === cmd ? ending(head, code) : undefined),
})

describe('the properties of CONNACK', () => {
  sampledTest(8).each([
    { assignedClientIdentifier: 'other' },
    { reasonString: 'welcome' },
    { userProperties: { region: 'eu' } },
    { responseInformation: 'replies/bridge' },
    { serverReference: 'b:1' },
    { authenticationMethod: 'token', authenticationData: Buffer.from('x') },
    { sessionExpiryInterval: 0xffff_ffff },
    { maximumQoS: 1 },
    { retainAvailable: false },
    { wildcardSubscriptionAvailable: true },
    { sharedSubscriptionAvailable: false },
    { subscriptionIdentifiersAvailable: false },
    { serverKeepAlive: 0 },
    { topicAliasMaximum: 0 },
  ])('%j lets both directions work', async (properties) => {
    const on = await run({ properties })
    on.mqtt.publish('in/a', 'open')
    await on.command('a', 'shut')
    await on.pass(10_000)
    expect([await on.delivered(), on.warnings()]).toEqual([['open', 'out/a shut'], []])
    const hasId = sent(on, 'subscribe')[0].properties?.subscriptionIdentifier !== undefined
    expect(hasId).toBe(!('subscriptionIdentifiersAvailable' in properties))
  })

  test.each([
    [{ maximumQoS: 0 }, OUT, 'does not support QoS 1'],
    [{ retainAvailable: false }, `${OUT} retain`, 'does not support retained messages'],
    [{ wildcardSubscriptionAvailable: false }, IN, 'does not support wildcards, which in/+'],
    [{ wildcardSubscriptionAvailable: false }, '# => doors', 'does not support wildcards'],
    [{ sharedSubscriptionAvailable: false }, '$share/g/a => doors', 'shared subscriptions'],
    [{ maximumPacketSize: 30 }, `${'a'.repeat(30)} => doors`, 'maximum packet size'],
  ])('%j stops the bridge before it uses the route %s', async (properties, route, why) => {
    const on = await run({ properties }, [route])
    expect([errors(on), sent(on, 'subscribe')]).toEqual([[expect.stringContaining(why)], []])
  })

  test('a filter without wildcards works on a broker that has none', async () => {
    const on = await run({ properties: { wildcardSubscriptionAvailable: false } }, ['a => doors'])
    on.mqtt.publish('a', 'open')
    await on.pass(1000)
    expect([await on.delivered(), on.warnings()]).toEqual([['open'], []])
  })

  test('Receive Maximum, Topic Alias Maximum and Maximum Packet Size limit PUBLISH', async () => {
    const properties = { receiveMaximum: 2, topicAliasMaximum: 1, maximumPacketSize: 100 }
    const on = await run({ properties, acknowledges: 0 })
    await on.command('large', 'x'.repeat(100))
    for (const key of ['a', 'b', 'c']) await on.command(key, 'shut')
    await on.pass(2000)
    const aliases = sent(on, 'publish').map((one) => [one.topic, one.properties?.topicAlias])
    expect(aliases).toEqual([
      ['out/a', 1],
      ['out/b', undefined],
    ])
    expect(await on.delivered()).toContain('x'.repeat(100))
  })

  test('Maximum Packet Size limits UNSUBSCRIBE', async () => {
    const old = ['a', 'b', 'c'].map((name) => `${name.repeat(20)} => doors`)
    const on = await run({ properties: { maximumPacketSize: 60 } }, old)
    await on.done(on.bridge.stop())
    const next = on.start([IN])
    await on.pass(5000)
    await on.done(next.stop())
    expect([...on.mqtt.subscribed]).toEqual(['in/+'])
    expect(sent(on, 'unsubscribe').map((one) => one.unsubscriptions.length)).toEqual([2, 1])
  })

  sampledTest(2).each([1, 65_535])(
    'Server Keep Alive %i sets only the rate of PINGREQ',
    async (seconds) => {
      const on = await run({ properties: { serverKeepAlive: seconds } })
      await on.pass(10_000)
      expect(sent(on, 'pingreq').length).toBeGreaterThan(10 / seconds)
      on.mqtt.isFrozen = true
      await on.pass(3000)
      on.mqtt.isFrozen = false
      await on.pass(5000)
      expect(on.mqtt.levels).toHaveLength(1)
      on.mqtt.isFrozen = true
      await on.pass(25_000)
      on.mqtt.isFrozen = false
      await on.pass(20_000)
      expect(on.mqtt.levels).toHaveLength(2)
    },
  )

  test.each([
    [0, 'as soon as the bridge disconnects'],
    [3600, '3600 seconds after the bridge disconnects'],
  ])('Session Expiry Interval %i gets one warning', async (sessionExpiryInterval, when) => {
    const on = await run({ properties: { sessionExpiryInterval } })
    on.mqtt.cut()
    await on.pass(2000)
    expect(on.warnings().filter((text) => text.includes(when))).toHaveLength(1)
  })

  describe('with Session Expiry Interval 0', () => {
    const properties = { sessionExpiryInterval: 0 }

    test('neither a skipped packet identifier nor a burst makes the bridge reconnect', async () => {
      const on = await run({ properties })
      for (let index = 0; index < 1200; index++) {
        if (index === 1100) on.mqtt.skipId()
        on.mqtt.publish('in/a', `m${index}`)
      }
      await on.pass(20_000)
      expect([(await on.delivered()).length, on.mqtt.levels]).toEqual([1200, [5]])
    })

    test('a stopping bridge writes the messages that it has received', async () => {
      const on = await run({ properties }, [IN])
      for (let index = 0; index < 5000; index++) on.mqtt.publish('in/a', `m${index}`)
      await on.done(on.bridge.stop())
      expect((await on.delivered()).length).toBe(5000)
    })
  })
})

describe('the reason codes of CONNACK', () => {
  test.each([
    [0x84, 'does not support MQTT 5'],
    [0x85, 'the client id is not valid (why)'],
    [0x86, 'the user name or password is wrong (why)'],
    [0x87, 'not authorized to connect (why)'],
    [0x8a, 'banned (why)'],
    [0x8c, 'a different authentication method (why)'],
  ])('%i stops the bridge: %s', async (code, why) => {
    const on = await run(endsAt('connect', CONNACK, code), [IN], { version: 5 })
    expect([errors(on), on.mqtt.levels]).toEqual([[expect.stringContaining(why)], [5]])
  })

  sampledTest(4).each([
    [0x80, 'unspecified error'],
    [0x81, 'malformed packet'],
    [0x82, 'protocol error'],
    [0x83, 'implementation specific error'],
    [0x88, 'server unavailable'],
    [0x89, 'server busy'],
    [0x90, 'topic name invalid'],
    [0x95, 'packet too large'],
    [0x97, 'quota exceeded'],
    [0x99, 'payload format invalid'],
    [0x9a, 'retain not supported'],
    [0x9b, 'qos not supported'],
    [0x9c, 'use another server'],
    [0x9d, 'server moved'],
    [0x9f, 'connection rate exceeded'],
  ])('%i is reported as %s, and retried', async (code, name) => {
    const on = await run(endsAt('connect', CONNACK, code), [IN])
    await on.pass(8000)
    expect(on.warnings()).toEqual([
      expect.stringContaining(`${name} (${hex(code)}): why; it refers to the server b:1`),
    ])
    on.mqtt.endsWith = () => undefined
    await on.pass(7000)
    expect([[...on.mqtt.subscribed], new Set(on.mqtt.levels)]).toEqual([['in/+'], new Set([5])])
  })

  test('return code 3 of MQTT 3.1.1 is reported as server unavailable', async () => {
    const on = await run({ returnCode: 3 }, [IN], {}, false)
    await on.pass(8000)
    expect(on.warnings()).toEqual([expect.stringContaining('server unavailable')])
  })
})

describe('the reason codes of DISCONNECT', () => {
  /** The last column says what the code can be about. */
  const CODES = [
    [0x00, 'normal disconnection', 'message'],
    [0x80, 'unspecified error', 'message'],
    [0x81, 'malformed packet', 'message'],
    [0x82, 'protocol error', 'message'],
    [0x83, 'implementation specific error', 'message'],
    [0x87, 'not authorized', 'message'],
    [0x89, 'server busy', 'connection'],
    [0x8b, 'server shutting down', 'connection'],
    [0x8c, 'bad authentication method', 'connection'],
    [0x8d, 'keep alive timeout', 'connection'],
    [0x8e, 'session taken over', 'connection'],
    [0x8f, 'topic filter invalid', 'filter'],
    [0x90, 'topic name invalid', 'message'],
    [0x93, 'receive maximum exceeded', 'connection'],
    [0x94, 'topic alias invalid', 'connection'],
    [0x95, 'packet too large', 'message'],
    [0x96, 'message rate too high', 'connection'],
    [0x97, 'quota exceeded', 'connection'],
    [0x98, 'administrative action', 'connection'],
    [0x99, 'payload format invalid', 'message'],
    [0x9a, 'retain not supported', 'message'],
    [0x9b, 'qos not supported', 'message'],
    [0x9c, 'use another server', 'connection'],
    [0x9d, 'server moved', 'connection'],
    [0x9e, 'shared subscriptions not supported', 'filter'],
    [0x9f, 'connection rate exceeded', 'connection'],
    [0xa0, 'maximum connect time', 'connection'],
    [0xa1, 'subscription identifiers not supported', 'filter'],
    [0xa2, 'wildcard subscriptions not supported', 'filter'],
  ] as const

  sampledTest(7).each(CODES)('%i after SUBSCRIBE is reported as %s', async (code, name, about) => {
    const on = await run(endsAt('subscribe', DISCONNECT, code), [IN])
    await on.pass(8000)
    const text = on.warnings().join('\n')
    expect(text).toContain(`${name} (${hex(code)}): why; it refers to the server b:1`)
    expect(text.includes(CONFLICT)).toBe(code === 0x8e)
    expect(errors(on)).toHaveLength(about === 'filter' ? 1 : 0)
  })

  sampledTest(14).each(CODES)(
    '%i (%s) after PUBLISH is about the %s',
    async (code, _name, about) => {
      const on = await run(endsAt('publish', DISCONNECT, code), [OUT])
      await on.command('a', 'shut')
      await on.pass(12_000)
      on.mqtt.endsWith = () => undefined
      await on.pass(7000)
      // A value without its MQTT topic is a dead letter.
      expect(await on.delivered()).toEqual([about === 'message' ? 'shut' : 'out/a shut'])
    },
  )

  test('the bridge slows down if each working connection ends at once', async () => {
    const on = await run(endsAt('pingreq', DISCONNECT, 0x89), [IN])
    await on.pass(20_000)
    expect(on.mqtt.levels.length).toBeLessThan(12)
    expect(on.warnings().join()).not.toContain(CONFLICT)
  })

  test('a busy broker is not mistaken for a second bridge with the default client ID', async () => {
    const on = await run({}, [IN], { isDefaultId: true })
    await on.done(on.bridge.stop())
    const next = on.start(['new/+ => doors'], { isDefaultId: true })
    for (let count = 0; count < 8; count++) {
      await on.pass(300)
      on.mqtt.sendBytes(ending(DISCONNECT, 0x89))
    }
    await on.pass(15_000)
    await on.done(next.stop())
    expect([errors(on), [...on.mqtt.subscribed]]).toEqual([[], ['new/+']])
  })
})

describe.each([4, 5] as const)('at protocol level %i', (version) => {
  const start = (setUp, more = {}) => run(setUp, [IN, OUT], { version, ...more }, version === 5)

  test('completes the QoS 2 messages of an inherited session [MQTT-4.3.3-11]', async () => {
    const on = await start({})
    const message = { topic: 'in/a', payload: 'open', qos: 2, dup: false, retain: false } as const
    on.mqtt.sendBytes(format.generate({ cmd: 'publish', messageId: 7, ...message }, version))
    await on.pass(1000)
    // The previous client has already received message 6.
    for (const messageId of [6, 7]) on.mqtt.sendBytes(Buffer.of(0x62, 2, 0, messageId))
    await on.pass(1000)
    const ids = (cmd: 'pubrec' | 'pubcomp') => sent(on, cmd).map(({ messageId }) => messageId)
    expect([ids('pubrec'), ids('pubcomp'), await on.delivered()]).toEqual([[7], [6, 7], ['open']])
  })

  test.each([true, false])('resends with DUP = Session Present = %s', async (keepsSession) => {
    const on = await start({ acknowledges: 0 })
    for (const key of ['a', 'b']) await on.command(key, 'shut')
    await on.pass(1000)
    on.mqtt.received.length = 0
    on.mqtt.crash({ keepsSession })
    await on.pass(1000)
    const resent = sent(on, 'publish')
    expect(resent.map(({ dup }) => dup)).toEqual([keepsSession, keepsSession])
    // SUBSCRIBE must not take the identifier of a message in flight [MQTT-2.2.1-3].
    expect(resent.map(({ messageId }) => messageId)).not.toContain(
      sent(on, 'subscribe')[0].messageId,
    )
  })

  test('sends a password without a user name', async () => {
    const [{ username, password }] = sent(await start({}, { password: 'token' }), 'connect')
    expect([username, String(password)]).toEqual([version === 5 ? undefined : '', 'token'])
  })
})

test('a rejected subscription is reported with its reason code', async () => {
  expect(errors(await run({ granted: 0x87 }))).toEqual([
    expect.stringContaining('rejected the subscription to in/+ with not authorized (0x87).'),
  ])
})
