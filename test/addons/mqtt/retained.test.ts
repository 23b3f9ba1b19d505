// Retained messages on Samsa's own port agree with what live subscribers get.
import { describe, expect, test } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { produce, TransactionalProducer } from '../../../src/client/index.ts'
import { passing, until } from '../../support/broker-client.ts'
import { recordsFrom, start } from './own-port.ts'
import type { On } from './statements.ts'
import type { TestDevice } from './test-device.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleOf } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { createTopics, deleteTopics } from '../../../src/client/admin/topics.ts'

const flagged = (device: TestDevice) =>
  device.published().map(({ payload, retain }) => `${String(payload)}${retain ? ' retained' : ''}`)

/** Returns the messages that a new subscriber gets. */
async function served({ device, pass }: On, filter = '#'): Promise<string[]> {
  const reader = await device().connect('later')
  await reader.subscribe(filter)
  await pass(1500)
  reader.link.destroy(null)
  return reader.messages
}

/** Runs this many ticks of the event loop. Time advances only when there is nothing to run. */
async function ticks({ bench }: On, count: number): Promise<void> {
  for (let tick = 0; tick < count; tick++) {
    for (let i = 0; i < 10; i++) await Promise.resolve()
    if (!bench.clock.runTick()) bench.advance(1)
  }
}

test('live and later subscribers get the value that the route extracts', async () => {
  const on = await start(['temp/+ => temp value=$.t continue', 'temp/+ => raw'])
  const live = await on.device().connect('live')
  await live.subscribe('temp/+')
  live.publish('temp/hall', '{"t":21.5,"h":40}', 1, true)
  await on.pass(1500)
  expect([live.messages, await served(on)]).toEqual([['temp/hall 21.5'], ['temp/hall 21.5']])
  await on.restart(on.port)
  expect(await served(on)).toEqual(['temp/hall 21.5'])
})

test('a dead letter is retained whole, like any other message', async () => {
  const on = await start(['temp/+ => temp value=$.t', 'small/+ => small'], (bench, client) => {
    const configs = [{ name: 'max.message.bytes', value: '300' }]
    const small = { name: 'small', numPartitions: 1, replicationFactor: 1, configs }
    return passing(bench, createTopics(client, [small]))
  })
  const one = await on.device().connect('one')
  one.publish('temp/hall', '{"t":1}', 1, true)
  one.publish('temp/hall', 'not JSON', 1, true)
  one.publish('unrouted', 'x', 1, true)
  one.publish('small/a', 'x'.repeat(1000), 1, true)
  await until(on.bench, () => one.acknowledged().length === 4)
  expect(on.port.traffic().rejected).toBe(3)
  const expected = [`small/a ${'x'.repeat(1000)}`, 'temp/hall not JSON', 'unrouted x']
  expect((await served(on)).toSorted()).toEqual(expected)
})

fullTest('an update that exceeds the limit clears the older retained message', async () => {
  const records = Array.from({ length: 67 }, (_, i) => `big/${i} ${'x'.repeat(999_000)}`)
  const on = await start(['# => all'], async (bench, client) => {
    const topic = { name: 'mqtt-retained', numPartitions: 1 }
    await passing(bench, createTopics(client, [topic]))
    await passing(bench, produce(client, topic.name, recordsFrom([...records, 'state old'])))
  })
  const one = await on.device().connect('one')
  expect(await served(on, 'state')).toEqual(['state old'])
  one.publish('state', 'x'.repeat(500_000), 1, true)
  await one.packet('puback')
  expect(await served(on, 'state')).toEqual([])
})

test('an empty message clears in publishing order, even if it is a dead letter', async () => {
  const on = await start(['temp/+ => temp value=$.t'])
  const one = await on.device().connect('one')
  // The first write to a topic is the slower one, so each pair completes in reverse order.
  one.publish('unrouted', 'x')
  await until(on.bench, () => one.acknowledged().length === 1)
  for (const payload of ['{"t":1}', '']) one.publish('temp/cleared', payload, 1, true)
  await until(on.bench, () => one.acknowledged().length === 3)
  await passing(on.bench, deleteTopics(on.client, ['dead']))
  for (const payload of ['', '{"t":2}']) one.publish('temp/set', payload, 1, true)
  await until(on.bench, () => one.acknowledged().length === 5)
  expect(await served(on, 'temp/+')).toEqual(['temp/set 2'])
})

describe('a retained message that races a subscription arrives once', () => {
  /** The subscription is sent this many ticks after the message, or before it if negative. */
  const DELAYS = sampleOf(
    Array.from({ length: 20 }, (_, i) => i - 6),
    2,
  )

  async function race(on: On, publish: (topic: string) => void, qos: 0 | 2): Promise<string[][]> {
    const results: string[][] = []
    for (const delay of DELAYS) {
      const reader = await on.device().connect('reader')
      const topic = `race/${delay}`
      const subscriptions = [{ topic, qos }]
      const steps = [
        () => publish(topic),
        () => reader.link.send({ cmd: 'subscribe', messageId: 1, subscriptions }),
      ]
      if (delay < 0) steps.reverse()
      steps[0]!()
      await ticks(on, Math.abs(delay))
      steps[1]!()
      await on.pass(1200)
      results.push(reader.published().map(({ payload }) => String(payload)))
      reader.link.destroy(null)
      await on.pass(1100)
    }
    return results
  }

  test.each(
    sampleAt([2, 3], [
      [0, 'nobody else subscribes', '# => all'],
      [0, 'the topic is already being read', '# => all'],
      [2, 'the topic is already being read', '# => all'],
      [0, 'the Kafka topic is new', 'race/+ => race{1}'],
    ] as const),
  )('with QoS %i, when %s', async (qos, when, route) => {
    const on = await start([route])
    const one = await on.device().connect('one')
    if (when !== 'nobody else subscribes') await one.subscribe({ topic: 'other', qos: 0 })
    const results = await race(on, (topic) => one.publish(topic, 'x', qos, true), qos)
    expect(results).toEqual(DELAYS.map(() => ['x']))
  })

  test('when a route retains it', async () => {
    const on = await start(['{key} <= configs retain'])
    await on.write('configs', ['first x'])
    await on.pass(1500)
    const write = (topic: string) => void produce(on.client, 'configs', recordsFrom([`${topic} x`]))
    expect(await race(on, write, 0)).toEqual(DELAYS.map(() => ['x']))
  })
})

test('a subscriber gets no older message after the retained one while the feed lags', async () => {
  const on = await start(['# => all'])
  const slow = await on.device().connect('slow')
  slow.acknowledges = false
  await slow.subscribe('flood')
  const one = await on.device().connect('one')
  for (let i = 0; i < 1200; i++) one.publish('flood', 'x')
  await until(on.bench, () => one.acknowledged().length === 1200)
  await on.pass(1100)
  for (const payload of ['old', 'new']) one.publish('state', payload, 1, true)
  await until(on.bench, () => one.acknowledged().length === 1202)
  const reader = await on.device().connect('reader')
  await reader.subscribe('state')
  one.publish('state', 'live')
  await on.pass(4000)
  expect(flagged(reader)).toEqual(['new retained', 'live'])
})

test('a retained message hides no records of a recreated Kafka topic', async () => {
  const on = await start(['# => all'])
  const one = await on.device().connect('one')
  for (const payload of ['1', '2', '3']) one.publish('state', payload, 1, true)
  await until(on.bench, () => one.acknowledged().length === 3)
  await passing(on.bench, deleteTopics(on.client, ['all']))
  await on.write('all', ['other x'])
  const reader = await on.device().connect('reader')
  await reader.subscribe('state')
  await on.pass(100)
  for (const payload of ['a', 'b']) one.publish('state', payload)
  await on.pass(3000)
  expect(flagged(reader)).toEqual(['3 retained', 'a', 'b'])
})

describe.each([
  ['3.1.1', { protocolId: 'MQTT', protocolVersion: 4 }],
  ['3.1', { protocolId: 'MQIsdp', protocolVersion: 3 }],
] as const)('a bridge that connects with MQTT %s', (_name, version) => {
  const BRIDGE = { ...version, bridgeMode: true, clean: false }

  test('does not get its own messages back, and gets the retain flag as published', async () => {
    const on = await start(['# => all'])
    const bridge = await on.device().connect('bridge', BRIDGE)
    // Mosquitto sends its retained messages without waiting for SUBACK.
    const subscribed = bridge.subscribe('x/#')
    bridge.publish('x/own', 'early', 1, true)
    await subscribed
    bridge.publish('x/own', 'late')
    const other = await on.device().connect('other')
    other.publish('x/foreign', 'passing')
    other.publish('x/foreign', 'kept', 1, true)
    await on.pass(1500)
    expect(flagged(bridge)).toEqual(['passing', 'kept retained'])
    expect((await served(on)).toSorted()).toEqual(['x/foreign kept', 'x/own early'])
  })

  test('keeps these options across a restart, and does not get its own will', async () => {
    const on = await start(['# => all'])
    const will = { topic: 'x/state', payload: 'lost', qos: 1 as const, retain: false }
    const first = await on.device().connect('bridge', { ...BRIDGE, will })
    await first.subscribe('x/#')
    first.link.destroy(null)
    await on.pass(1500)
    await on.restart(on.port)
    const bridge = await on.device().connect('bridge', BRIDGE)
    bridge.publish('x/own', 'own')
    const other = await on.device().connect('other')
    other.publish('x/foreign', 'kept', 1, true)
    await on.pass(1500)
    expect(flagged(bridge)).toEqual(['kept retained'])
    expect(await on.values('all')).toContain('lost')
  })
})

test.each(['typo/{key} <= limits retain', 'temp/{key} <= limits'])(
  'a route that replaces %s retains the earlier records, and repeats none to a session',
  async (before) => {
    const on = await start([before])
    const device = await on.device().connect('kept', { clean: false })
    await device.subscribe('+/hall')
    await on.write('limits', ['hall 1', 'hall 2'])
    await on.pass(2000)
    device.acknowledgeAll()
    await on.pass(100)
    await on.restart(on.port, 'stop', undefined, ['temp/{key} <= limits retain'])
    expect(await served(on, 'temp/+')).toEqual(['temp/hall 2'])
    const resumed = await on.device().connect('kept', { clean: false })
    await on.write('limits', ['hall 3'])
    await on.pass(2000)
    expect(resumed.published().map(({ payload }) => String(payload))).toEqual(['3'])
  },
)

test('a route that returns does not retain its earlier records again', async () => {
  const on = await start(['cfg/{key} <= cfg retain'])
  await on.write('cfg', ['a old'])
  await on.pass(1500)
  const one = await on.device().connect('one')
  one.publish('cfg/a', 'newer', 1, true)
  await one.packet('puback')
  const without = await on.restart(on.port, 'stop', undefined, ['# => all'])
  await on.write('cfg', ['b meanwhile'])
  await on.restart(without)
  await on.pass(500)
  expect(await served(on)).toEqual(['cfg/a newer', 'cfg/b meanwhile'])
})

test('a new route does not delay the start if the earlier records were deleted', async () => {
  const on = await start(['typo/{key} <= limits retain'])
  await on.write('limits', ['hall 1'])
  await on.pass(2000)
  const { partitions } = await passing(on.bench, on.client.topic('limits'))
  const topics = [{ name: 'limits', partitions: partitions.map((one) => ({ ...one, offset: -1 })) }]
  await passing(on.bench, on.client.send(DeleteRecords, { topics, timeoutMs: 1000 }))
  expect(await on.values('limits')).toEqual([])
  const before = on.bench.clock.monotonic()
  await on.restart(on.port, 'stop', undefined, ['temp/{key} <= limits retain'])
  expect(on.bench.clock.monotonic() - before).toBeLessThan(2000)
})

test('a new route finishes its reread at a transaction marker', async () => {
  const on = await start(['temp/{key} <= limits'])
  await on.write('limits', ['hall 1'])
  const opening = TransactionalProducer.open({ client: on.client, transactionalId: 'tx' })
  const producer = await passing(on.bench, opening)
  producer.send('limits', { ...recordsFrom(['hall 2'])[0]!, timestamp: on.bench.clock.now() })
  await passing(on.bench, producer.commit())
  await on.pass(1000)
  await (await on.device().connect('kept', { clean: false })).subscribe('temp/+')
  await on.pass(2000)
  const retaining = ['temp/{key} <= limits retain']
  const port = await on.restart(on.port, 'stop', undefined, retaining)
  expect(await served(on, 'temp/+')).toEqual(['temp/hall 2'])
  const before = on.bench.clock.monotonic()
  await on.restart(port, 'stop', undefined, retaining)
  expect(on.bench.clock.monotonic() - before).toBeLessThan(2000)
})

test('a stop at any tick after a record neither loses its retained message nor warns', async () => {
  const on = await start(['temp/{key} <= limits retain'])
  await on.write('limits', ['hall first'])
  let { port } = on
  for (let count = 0; count < 12; count++) {
    await on.pass(2000)
    const writing = produce(on.client, 'limits', recordsFrom([`hall ${count}`]))
    await ticks(on, count * 2)
    port = await on.restart(port, 'stop', () => passing(on.bench, writing))
    await on.pass(2000)
    expect(await served(on, 'temp/+')).toEqual([`temp/hall ${count}`])
  }
  expect(on.said.filter((line) => line.includes('retained'))).toEqual([])
})

test('warns if Kafka rejects the retained message of an outbound route', async () => {
  const on = await start(['temp/{key} <= limits retain'], (bench, client) => {
    const configs = [{ name: 'max.message.bytes', value: '300' }]
    const small = { name: 'mqtt-retained', numPartitions: 1, replicationFactor: 1, configs }
    return passing(bench, createTopics(client, [small]))
  })
  await on.write('limits', [`hall ${'x'.repeat(1000)}`])
  await on.pass(2000)
  expect(on.said.join()).toContain('message of temp/hall, so it will be lost on restart')
})
