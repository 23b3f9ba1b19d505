// The bridge with an MQTT broker that says "try again later", in each packet that can say so.
import { describe, expect, onTestFinished, test } from 'vitest'
import { committedOffsets } from '../../../src/client/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'
import type { FakeMqttBroker } from './fake-mqtt-broker.ts'
import { prepareBridge } from './faulty-bridge.ts'

const ROUTES = ['in/+ => doors', 'lamp/+ => lamps', 'out/{key} <= commands retain']
const KEYS = ['a', 'b', 'c']
const COMMANDS = Array.from({ length: 12 }, (_, index) => ({
  key: KEYS[index % KEYS.length],
  value: String(index),
}))
const NEWEST = { 'out/a': '9', 'out/b': '10', 'out/c': '11' }

/** Makes the broker respond with `code` whenever `strikes` returns true. */
type Fault = (mqtt: FakeMqttBroker, code: number, strikes: () => boolean) => void

const endsAt =
  (cmd: string, encode: (code: number) => number[]): Fault =>
  (mqtt, code, strikes) => {
    mqtt.endsWith = (packet) =>
      packet.cmd === cmd && strikes() ? Buffer.from(encode(code)) : undefined
  }
const disconnect = (code) => [0xe0, 2, code, 0]

const FAULTS = {
  CONNACK: endsAt('connect', (code) => [0x20, 3, 0, code, 0]),
  'CONNACK of 3.1.1': endsAt('connect', (code) => [0x20, 2, 0, code]),
  'DISCONNECT after SUBSCRIBE': endsAt('subscribe', disconnect),
  'DISCONNECT after PUBLISH': endsAt('publish', disconnect),
  SUBACK: (mqtt, code, strikes) => (mqtt.rejects = () => (strikes() ? code : undefined)),
  PUBACK: (mqtt, code, strikes) => (mqtt.reasonOf = () => (strikes() ? code : 0)),
} satisfies Record<string, Fault>

const DISCONNECT_CODES = [0x89, 0x8b, 0x8d, 0x93, 0x96, 0x97, 0x98, 0x9c, 0x9f, 0xa0]
/** From sections 3.2.2.2, 3.4.2.1, 3.9.3 and 3.14.2.1 of MQTT 5, and 3.2.2.3 of MQTT 3.1.1. */
const CODES: [keyof typeof FAULTS, number[]][] = [
  ['CONNACK', [0x88, 0x89, 0x97, 0x9c, 0x9f]],
  ['CONNACK of 3.1.1', [3]],
  ['SUBACK', [0x91, 0x97]],
  ['PUBACK', [0x91, 0x97]],
  ['DISCONNECT after SUBSCRIBE', DISCONNECT_CODES],
  ['DISCONNECT after PUBLISH', DISCONNECT_CODES],
]

async function prepare(isFive = true) {
  const on = await prepareBridge(isFive)
  for (const { key, value } of COMMANDS) await on.command(key, value)
  const start = (routes = ROUTES) => {
    const bridge = on.start(routes, { version: isFive ? 5 : 4 })
    onTestFinished(() => on.done(bridge.stop()))
    return bridge
  }
  const committed = async () =>
    (await on.done(committedOffsets(on.client, 'bridge'))).get('commands')?.get(0) ?? 0
  const retained = () =>
    Object.fromEntries([...on.mqtt.retained].map(([topic, { payload }]) => [topic, payload]))
  /** Checks that all commands have arrived, and that a value without its topic is no dead letter. */
  const expectComplete = async () => {
    const expected = COMMANDS.map(({ key, value }) => `out/${key} ${value}`)
    expect(new Set(await on.delivered())).toEqual(new Set(expected))
    expect([retained(), await committed()]).toEqual([NEWEST, COMMANDS.length])
    expect([...on.mqtt.subscribed].toSorted()).toEqual(['in/+', 'lamp/+'])
    expect(on.lines.filter(({ level }) => level === 'error')).toEqual([])
  }
  return { ...on, start, committed, expectComplete }
}

describe.each(sampleAt([0, 3, 4], CODES))('%s', (packet, codes) => {
  const isFive = packet !== 'CONNACK of 3.1.1'

  sampledTest(8).each(codes)('with code %i at times loses and reorders nothing', async (code) => {
    const on = await prepare(isFive)
    const struck = packet.endsWith('PUBLISH') || packet === 'PUBACK' ? [2, 5, 14] : [1, 2, 4]
    let count = 0
    FAULTS[packet](on.mqtt, code, () => struck.includes(++count))
    on.start()
    await on.pass(3000)
    expect(count).toBeGreaterThan(struck[1])
    await on.expectComplete()
  })

  test(`with a code that does not end is reported, and nothing is skipped`, async () => {
    const code = isFive ? 0x97 : 3
    const on = await prepare(isFive)
    let isOver = false
    let count = 0
    FAULTS[packet](on.mqtt, code, () => ++count > 0 && !isOver)
    on.start()
    await on.pass(10_000)
    expect(on.warnings().join()).toContain(isFive ? 'quota exceeded (0x97)' : 'unavailable')
    await on.pass(20_000)
    expect([await on.delivered(), await on.committed()]).toEqual([[], 0])
    expect(count).toBeLessThan(150)
    isOver = true
    await on.pass(7000)
    await on.expectComplete()
  })
})

describe('PUBACK with "quota exceeded"', () => {
  sampledTest(4).each([1, 2, 3, 4, 5, 6, 7, 8])(
    'keeps the order in random run %i',
    async (seed) => {
      const on = await prepare()
      let state = seed
      const chance = (share) => (state = (state * 48_271) % 0x7fff_ffff) % 100 < share * 100
      on.mqtt.reasonOf = () => (chance(0.4) ? 0x97 : 0)
      on.mqtt.endsWith = ({ cmd }) =>
        cmd === 'publish' && chance(0.05) ? Buffer.from(disconnect(0x89)) : undefined
      on.start()
      await on.pass(8000)
      await on.expectComplete()
    },
  )

  test('for one record is a stall, which no commit passes, also at a stop', async () => {
    const on = await prepare()
    on.mqtt.reasonOf = (payload) => (payload === '4' ? 0x97 : 0)
    const first = on.start()
    await on.pass(10_000)
    await on.done(first.stop())
    expect(on.warnings()).toEqual([
      expect.stringMatching(/^Cannot publish .* commands-0 at offset 4 and later .*quota exceeded/),
    ])
    expect([await on.committed(), first.traffic().rejected]).toEqual([4, 0])
    on.mqtt.reasonOf = () => 0
    on.start()
    await on.pass(2000)
    await on.expectComplete()
  })

  test('repeats the later messages even if their PUBACKs came first', async () => {
    const on = await prepare()
    on.mqtt.acknowledges = 0
    on.mqtt.reasonOf = (payload) => (payload === '0' ? 0x97 : 0)
    on.start()
    await on.pass(1000)
    Object.assign(on.mqtt, { acknowledges: Infinity, reasonOf: () => 0 })
    for (const packet of on.mqtt.received.toReversed()) {
      if (packet.cmd !== 'publish') continue
      on.mqtt.sendBytes(Buffer.of(0x40, 3, 0, packet.messageId!, packet.payload === '0' ? 0x97 : 0))
    }
    await on.pass(1000)
    await on.expectComplete()
  })
})

sampledTest(3).each([
  [1, true],
  [1, false],
  [2, true],
])('each topic ends with its newest value after %i lost PUBACKs (5: %s)', async (lost, isFive) => {
  const on = await prepare(isFive)
  let attempts = 0
  on.mqtt.reasonOf = (payload) => {
    on.mqtt.acknowledges = payload === '4' && ++attempts <= lost ? 0 : 1
    return 0
  }
  on.start()
  await on.pass(lost * 20_000)
  await on.expectComplete()
})

sampledTest(3).each([0x80, 0x83, 0x87, 0x90, 0x99])(
  'PUBACK with code %i is final',
  async (code) => {
    const on = await prepare()
    on.mqtt.reasonOf = (payload) => (payload === '4' ? code : 0)
    const bridge = on.start()
    await on.pass(2000)
    const counts = [on.mqtt.published.length, bridge.traffic().rejected, await on.committed()]
    expect(counts).toEqual([11, 1, 12])
  },
)

sampledTest(4).each([0x80, 0x83, 0x87, 0x8f, 0x9e, 0xa1, 0xa2])(
  'SUBACK with code %i stops the bridge',
  async (code) => {
    const on = await prepare()
    on.mqtt.rejects = () => code
    on.start()
    await on.pass(1000)
    expect(on.warnings()).toEqual([expect.stringContaining('rejected the subscription to in/+')])
  },
)

test.each([[[1]], [[2]], [[1, 2]], [[1, 3, 5]]])(
  'a changed route imports once and ends its old subscription if packets %j are rejected',
  async (struck) => {
    const on = await prepare()
    on.mqtt.publish('in/a', 'open', {}, true)
    on.mqtt.publish('new/a', 'shut', {}, true)
    const first = on.start(['in/+ => doors'])
    await on.pass(2000)
    await on.done(first.stop())
    const counts = { subscribe: 0, unsubscribe: 0 }
    on.mqtt.rejects = ({ cmd }) => (struck.includes(++counts[cmd]) ? 0x91 : undefined)
    const second = on.start(['new/+ => doors'])
    await on.pass(3000)
    expect([...on.mqtt.subscribed]).toEqual(['new/+'])
    expect([(await on.delivered()).toSorted(), on.warnings()]).toEqual([['open', 'shut'], []])
    expect(second.traffic().delivered).toBe(1)
  },
)
