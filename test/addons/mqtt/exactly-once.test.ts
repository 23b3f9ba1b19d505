// QoS 2 delivery from Samsa's own port to subscribers.
import { describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { MAX_QUEUED_MESSAGES, MAX_WAITING_MESSAGES } from '../../../src/addons/mqtt/limits.ts'
import { passing, recordsOf, until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import type { TestDevice } from './test-device.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const HOUR = { sessionExpiryInterval: 3600 }
const exactlyOnce = (topic: string) => ({ topic, qos: 2 as const })
const numbers = (count: number) => Array.from({ length: count }, (_, i) => String(i))
const releases = ({ received }: TestDevice) => received.filter(({ cmd }) => cmd === 'pubrel')
const levels = (device: TestDevice) =>
  device.published().map(({ payload, qos }) => `${String(payload)} with ${qos}`)

async function setUp(version: 4 | 5, routes = ['# => all']) {
  const on = await start(routes)
  /** Connects with a persistent session. `behaviour` overrides fields of the test device. */
  const resume = (clientId: string, behaviour = {}, properties = {}) => {
    const device = Object.assign(on.device(), behaviour)
    return version === 5
      ? device.connectFive(clientId, { ...HOUR, ...properties }, { clean: false })
      : device.connect(clientId, { clean: false })
  }
  return { ...on, resume, publisher: await on.device().connect('publisher') }
}

/** The receiving side of QoS 2, whose state outlasts connections and restarts of the broker. */
class Receiver {
  readonly delivered: string[] = []
  readonly #held = new Map<number, string>()

  /** Processes the first `count` packets that the device has received, and responds to them. */
  process(device: TestDevice, count = Infinity): void {
    for (const packet of device.received.splice(0, count)) {
      const messageId = packet.messageId!
      if (packet.cmd === 'publish') {
        if (!this.#held.has(messageId)) this.#held.set(messageId, String(packet.payload))
        device.link.acknowledge(messageId, 2)
      } else if (packet.cmd === 'pubrel') {
        if (this.#held.has(messageId)) this.delivered.push(this.#held.get(messageId)!)
        this.#held.delete(messageId)
        device.link.send({ cmd: 'pubcomp', messageId, reasonCode: 0 })
      }
    }
  }
}
const MANUAL = { acknowledges: false, completes: false }

describe.each([4, 5] as const)('protocol level %i', (version) => {
  test('delivers with the lower QoS of message and subscription', async () => {
    const { resume, publisher, pass, bench, client } = await setUp(version)
    const [two, one] = [await resume('two'), await resume('one')]
    expect(await two.subscribe(exactlyOnce('a/#'), { topic: '#', qos: 0 })).toEqual([2, 0])
    await one.subscribe('a/#')
    for (const qos of [0, 1, 2] as const) publisher.publish('a/b', `${qos}`, qos)
    await pass(1500)
    expect(levels(two)).toEqual(['0 with 0', '1 with 1', '2 with 2'])
    expect(levels(one)).toEqual(['0 with 0', '1 with 1', '2 with 1'])
    expect(releases(two)).toMatchObject([{ messageId: two.published()[2]!.messageId }])
    const { headers } = (await passing(bench, recordsOf(client, 'all')))[2]!
    expect(headers.map(({ key, value }) => `${key}=${String(value)}`)).toContain('mqtt.qos=2')
  })

  test('keeps QoS 2 for retained messages, wills and subscriptions across a restart', async () => {
    const { resume, publisher, pass, device, restart, port } = await setUp(version)
    await (await resume('early')).subscribe(exactlyOnce('will'))
    publisher.publish('state', 'kept', 2, true)
    await pass(1500)
    await restart(port)
    const reader = await resume('early')
    await reader.subscribe(exactlyOnce('state'))
    const will = { topic: 'will', payload: 'gone', qos: 2 as const, retain: false }
    const dying = await device().connect('dying', { will })
    dying.link.destroy(null)
    await pass(1500)
    expect(levels(reader)).toEqual(['kept with 2', 'gone with 2'])
  })

  test('resends PUBLISH until PUBREC, and PUBREL until PUBCOMP', async () => {
    const { resume, publisher, pass } = await setUp(version)
    const first = await resume('reader', MANUAL)
    await first.subscribe(exactlyOnce('a'))
    for (const payload of ['x', 'y']) publisher.publish('a', payload, 2)
    await pass(1500)
    const [x, y] = first.published().map(({ messageId }) => messageId!)
    first.link.acknowledge(x!, 2)
    await first.packet('pubrel')
    const second = await resume('reader')
    await pass(100)
    expect(second.received.slice(1)).toMatchObject([
      { cmd: 'pubrel', messageId: x },
      { cmd: 'publish', messageId: y, payload: 'y', dup: true, qos: 2 },
      { cmd: 'pubrel', messageId: y },
    ])
    const third = await resume('reader')
    await pass(100)
    expect(third.received).toHaveLength(1)
  })

  fullTest('delivers a backlog exactly once and in order while connections break', async () => {
    const { resume, publisher, pass, bench } = await setUp(version)
    const random = seededRandom(version)
    const receiver = new Receiver()
    let reader = await resume('reader', MANUAL)
    await reader.subscribe(exactlyOnce('a'))
    const sent = numbers(MAX_QUEUED_MESSAGES + 100)
    for (const payload of sent) publisher.publish('a', payload, 2)
    await until(bench, () => publisher.acknowledged().length === sent.length)
    for (let round = 0; round < 2000 && receiver.delivered.length < sent.length; round++) {
      receiver.process(reader, randomBelow(random, 40))
      if (randomBelow(random, 2) === 0) await pass(20)
      if (randomBelow(random, 5) > 0) continue
      reader.link.destroy(null)
      reader = await resume('reader', MANUAL, { receiveMaximum: 1 + randomBelow(random, 30) })
    }
    expect(receiver.delivered).toEqual(sent)
  })

  sampledTest(2).each(['stop', 'kill'] as const)(
    'loses and repeats nothing after a %s, although the client still holds packet identifiers',
    async (how) => {
      const { resume, publisher, pass, restart, port } = await setUp(version)
      const receiver = new Receiver()
      const exchange = async (device: TestDevice) => {
        for (let step = 0; step < 8; step++) {
          await pass(300)
          receiver.process(device)
        }
      }
      const first = await resume('reader', MANUAL)
      await first.subscribe(exactlyOnce('a'))
      for (const payload of ['0', '1', '2', '3']) publisher.publish('a', payload, 2)
      await pass(1500)
      // Only the first message completes. The client keeps the identifiers of the other three.
      receiver.process(first)
      await pass(100)
      receiver.process(first, 1)
      publisher.publish('a', '4', 2)
      publisher.publish('a', '5', 2)
      await pass(1500)
      await restart(port, how)
      await exchange(await resume('reader', MANUAL))
      expect(receiver.delivered).toEqual(['0', '1', '2', '3', '4', '5'])
    },
  )

  describe('after a restart', () => {
    /** Restarts with a persistent session, then publishes `x` with QoS 2. */
    async function restarted(filter = 'a') {
      const on = await setUp(version)
      await (await on.resume('reader')).subscribe(exactlyOnce(filter))
      await on.restart(on.port)
      const publisher = await on.device().connect('publisher')
      publisher.publish('a', 'x', 2)
      await on.pass(1500)
      return { ...on, publisher }
    }

    fullTest('uses QoS 1 until a client responds to PUBREL for unknown identifiers', async () => {
      const { resume, pass, publisher, said } = await restarted()
      const reader = await resume('reader', { completes: false })
      await pass(3000)
      expect(reader.messages).toEqual([])
      await pass(10_000)
      expect(said.join('\n')).toMatch(/reader .*QoS 1/)
      reader.link.send({ cmd: 'pubcomp', messageId: releases(reader)[0]!.messageId! })
      await pass(100)
      publisher.publish('a', 'y', 2)
      await pass(1500)
      expect(levels(reader)).toEqual(['x with 1', 'y with 2'])
    })

    sampledTest(2).each(['a', '$share/g/a'])(
      'delivers %s to a client that disconnects on PUBREL for an unknown identifier',
      async (filter) => {
        const { resume, pass, publisher } = await restarted(filter)
        /** Reconnects as rumqttc does, and returns the first connection without a PUBREL. */
        const reconnect = async () => {
          for (let attempt = 0; attempt < 10; attempt++) {
            const reader = await resume('reader', { completes: false })
            await pass(100)
            if (releases(reader).length === 0) return reader
            reader.link.destroy(null)
          }
          throw new Error('every connection got a PUBREL')
        }
        expect(levels(await reconnect())).toEqual(['x with 1'])
        const second = await reconnect()
        publisher.publish('a', 'y', 2)
        await pass(1500)
        expect(levels(second)).toEqual(['y with 1'])

        // If only the network was at fault, the next connection has QoS 2 again.
        const third = await resume('reader')
        publisher.publish('a', 'z', 2)
        await pass(1500)
        expect(levels(third)).toEqual(['z with 2'])
      },
    )

    test('does not release the identifier of a message that it resends', async () => {
      const { resume, pass } = await restarted()
      const first = await resume('reader', MANUAL)
      await pass(13_000)
      const { messageId } = await first.packet('publish')
      const second = await resume('reader', MANUAL)
      await pass(100)
      // A PUBREL would end the exchange, and the client would take the resent message as new.
      expect(releases(second).map((one) => one.messageId)).not.toContain(messageId)
      expect(second.published()).toMatchObject([{ messageId, dup: true }])
    })
  })

  test('completes a shared delivery with the member that it was first sent to', async () => {
    const { resume, publisher, pass, device } = await setUp(version)
    const [kept, clean] = [await resume('kept', MANUAL), await device().connect('clean')]
    clean.acknowledges = false
    for (const member of [kept, clean]) await member.subscribe(exactlyOnce('$share/g/a'))
    for (const payload of ['1', '2']) publisher.publish('a', payload, 2)
    await pass(1500)
    const other = await resume('other')
    await other.subscribe(exactlyOnce('$share/g/a'))
    for (const member of [kept, clean]) member.link.destroy(null)
    await pass(500)
    const back = await resume('kept')
    await pass(500)
    expect([levels(kept), levels(clean), levels(other)]).toEqual([['1 with 2'], ['2 with 2'], []])
    expect(back.published()).toMatchObject([{ payload: '1', dup: true }])
  })

  test('closes the connection for an acknowledgement of the wrong QoS', async () => {
    const { resume, publisher, bench } = await setUp(version)
    for (const qos of [1, 2] as const) {
      const reader = await resume(`reader${qos}`, MANUAL)
      await reader.subscribe(exactlyOnce(`a/${qos}`))
      publisher.publish(`a/${qos}`, 'x', qos)
      reader.link.acknowledge((await reader.packet('publish')).messageId!, qos === 1 ? 2 : 1)
      await until(bench, () => reader.isClosed)
      const again = await resume(`reader${qos}`)
      expect(await again.packet('publish')).toMatchObject({ qos, dup: true })
    }
  })
})

test('a QoS 2 message counts against Receive Maximum until PUBCOMP or a failed PUBREC', async () => {
  const { resume, publisher, pass } = await setUp(5)
  const reader = await resume('reader', MANUAL, { receiveMaximum: 1 })
  await reader.subscribe(exactlyOnce('a'))
  for (const qos of [2, 2, 1] as const) publisher.publish('a', 'x', qos)
  await pass(1500)
  const counts: number[] = []
  const step = async (cmd: 'pubrec' | 'pubcomp', reasonCode: number) => {
    reader.link.send({ cmd, messageId: reader.published().at(-1)!.messageId!, reasonCode })
    await pass(100)
    counts.push(reader.messages.length)
  }
  await step('pubcomp', 0)
  await step('pubrec', 0)
  await step('pubcomp', 0)
  await step('pubrec', 0x80)
  expect([counts, releases(reader).length]).toEqual([[1, 1, 2, 3], 1])
})

test('a message that expires after it was sent is still completed', async () => {
  const { resume, pass } = await setUp(5)
  const first = await resume('reader', MANUAL)
  await first.subscribe(exactlyOnce('a'))
  first.publish('a', 'x', 2, false, { messageExpiryInterval: 3 })
  await pass(5000)
  const second = await resume('reader')
  await pass(100)
  expect([levels(second), releases(second).length]).toEqual([['x with 2'], 1])
})

test('an identifier is released before reuse if its message cannot be resent', async () => {
  const { resume, publisher, pass } = await setUp(5)
  const first = await resume('reader', MANUAL)
  await first.subscribe(exactlyOnce('a'))
  publisher.publish('a', 'x'.repeat(200), 2)
  const { messageId } = await first.packet('publish')
  const second = await resume('reader', MANUAL, { maximumPacketSize: 100 })
  publisher.publish('a', 'y', 2)
  await pass(500)
  expect(releases(second)).toMatchObject([{ messageId }])
  expect(second.published().map((one) => one.messageId === messageId)).toEqual([false])
})

test('responds to PUBREC for an unknown identifier with reason code 0x92', async () => {
  const reader = await (await setUp(5)).resume('reader')
  reader.link.acknowledge(77, 2)
  expect(await reader.packet('pubrel')).toMatchObject({ messageId: 77, reasonCode: 0x92 })
})

// MQTT.js sends such bursts. If it were disconnected, it would resend all the messages, and a clean
// session cannot recognise the duplicates.
fullTest('accepts a burst of QoS 2 messages beyond the Receive Maximum of the port', async () => {
  const { device, bench, port } = await setUp(5)
  const one = await device().connectFive('one')
  const count = MAX_WAITING_MESSAGES + 1
  for (let i = 0; i < count; i++) one.publish('a', 'x', 2)
  await until(bench, () => one.isClosed || one.acknowledged().length === count)
  expect([one.isClosed, port.traffic().delivered]).toEqual([false, count])
})

test('a Kafka producer chooses QoS 2 with a header', async () => {
  const { resume, write, pass } = await setUp(4, ['d/{key} <= commands'])
  const reader = await resume('reader')
  await reader.subscribe(exactlyOnce('#'))
  await write('commands', ['a plain'])
  for (const qos of ['1', '2']) await write('commands', [`a ${qos}`], { 'mqtt.qos': qos })
  await pass(1500)
  expect(levels(reader)).toEqual(['plain with 1', '1 with 1', '2 with 2'])
})

test('a record with several MQTT topics is not repeated when the inbox fills up', async () => {
  const routes = ['x', 'y', 'z'].map((name) => `${name}/{key} <= commands`)
  const { resume, write, pass } = await setUp(4, routes)
  const first = await resume('reader')
  await first.subscribe(exactlyOnce('+/a'))
  first.link.destroy(null)
  const lines = numbers(MAX_QUEUED_MESSAGES / 2).map((number) => `a ${number}`)
  await write('commands', lines, { 'mqtt.qos': '2' })
  await pass(1500)
  const second = await resume('reader')
  await pass(5000)
  expect([second.messages.length, new Set(second.messages).size]).toEqual([1500, 1500])
})
