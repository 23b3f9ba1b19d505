// Tests the delivery of Kafka records to devices on the built-in MQTT port, including devices that
// are offline during a restart.
import { describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { produce, TransactionalProducer } from '../../../src/client/index.ts'
import { MAX_QUEUED_BYTES } from '../../../src/addons/mqtt/limits.ts'
import { passing, until } from '../../support/broker-client.ts'
import { recordsFrom, start } from './own-port.ts'
import { fullTest } from '../../support/full-test.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../../src/client/admin/topics.ts'

const ROUTES = ['d/{key}/cmd <= commands', 'd/+/ack => answers key={1}']
const KEPT = { clean: false }
const numbers = (count, from = 0) => Array.from({ length: count }, (_, i) => from + i)
const payloads = ({ messages }) => messages.map((message) => message.split(' ')[1])

/** Starts with device `a` subscribed to its commands and offline. */
async function startAsleep(routes = ROUTES) {
  const on = await start(routes)
  await on.write('commands', ['a before'])
  const wake = (clientId = 'a') => on.device().connect(clientId, KEPT)
  const sleep = async (device) => {
    device.link.send({ cmd: 'disconnect' })
    await until(on.bench, () => device.isClosed)
  }
  const first = await wake()
  await first.subscribe('d/a/cmd')
  await sleep(first)
  return { ...on, wake, sleep }
}

test("publishes a record under its route's MQTT topic, and does not ingest it again", async () => {
  const { device, write, pass, port, said } = await start([...ROUTES, '# => all'])
  const [a, wide] = [await device().connect('a'), await device().connect('wide')]
  await a.subscribe('d/a/cmd')
  await wide.subscribe('#')
  await write('commands', ['a open', 'b close', ' nobody'])
  await pass(2000)
  expect(a.messages).toEqual(['d/a/cmd open'])
  expect(wide.messages).toEqual(['d/a/cmd open', 'd/b/cmd close'])
  expect(port.traffic().received).toBe(0)
  expect(said.join()).toContain('skipped a record: the record has no key')
})

test('a topic that is routed in both directions delivers a message once', async () => {
  const { device, pass } = await start([ROUTES[0]!, '+/+/cmd => commands key={2}'])
  const a = await device().connect('a')
  await a.subscribe('#')
  a.publish('d/a/cmd', '1')
  a.publish('app/a/cmd', '2')
  await pass(2000)
  expect(a.messages).toEqual(['d/a/cmd 1', 'app/a/cmd 2', 'd/a/cmd 2'])
})

test('ignores an mqtt.topic header that is not a valid MQTT topic', async () => {
  const { device, write, pass } = await start(['# => all'])
  await write('all', ['k before'])
  const wide = await device().connect('wide')
  await wide.subscribe('#')
  for (const name of ['a/+', 'a\0', 'x'.repeat(70_000), 'fine']) {
    await write('all', ['k v'], { 'mqtt.topic': name })
  }
  await pass(1000)
  expect(wide.messages).toEqual(['fine v'])
})

test('delivers a transactional command only when its transaction commits', async () => {
  const { bench, client, device, wake, pass, port, restart } = await startAsleep()
  const awake = await device().connect('awake')
  await awake.subscribe('d/a/cmd')
  const producer = await passing(
    bench,
    TransactionalProducer.open({ client, transactionalId: 'shop' }),
  )
  for (const value of ['first', 'aborted', 'committed']) {
    const [record] = recordsFrom([`a ${value}`])
    await passing(
      bench,
      new Promise((resolve) => producer.send('commands', { ...record!, timestamp: 1 }, resolve)),
    )
    await pass(300)
    await passing(bench, value === 'aborted' ? producer.abort() : producer.commit())
  }
  await pass(1000)
  expect(payloads(awake)).toEqual(['first', 'committed'])
  await restart(port)
  const a = await wake()
  await pass(1000)
  expect(payloads(a)).toEqual(['first', 'committed'])
})

test('a route with retain keeps the last record of each key, and a null value clears it', async () => {
  const { device, write, pass, port, restart } = await start(
    ['d/{key}/config <= configs retain'],
    (bench, client) => passing(bench, produce(client, 'configs', recordsFrom(['a 1', 'b 1']))),
  )
  const retained = async () => {
    await pass(1500)
    const reader = await device().connect('reader')
    await reader.subscribe('d/#')
    await pass(500)
    return reader.messages
  }
  expect(await retained()).toEqual(['d/a/config 1', 'd/b/config 1'])
  await restart(port, 'kill', () => write('configs', ['a 2', 'a 3', 'b', 'c 1']))
  expect(await retained()).toEqual(['d/a/config 3', 'd/c/config 1'])
})

describe('an offline device', () => {
  test.each(['stop', 'kill'] as const)('gets each of its commands once after a %s', async (how) => {
    const { write, wake, sleep, pass, port, restart, device } = await startAsleep()
    await write('commands', ['a 1', 'b 1', 'a 2'])
    await pass(1500)
    const second = await restart(port, how, () => write('commands', ['a 3']))
    const stranger = await device().connect('stranger')
    await stranger.subscribe('d/#')
    const a = await wake()
    expect(a.received[0]).toMatchObject({ sessionPresent: true })
    await write('commands', ['a 4'])
    await pass(1500)
    expect([payloads(a), payloads(stranger)]).toEqual([['1', '2', '3', '4'], ['4']])
    await sleep(a)
    await restart(second, how)
    const again = await wake()
    await pass(1500)
    expect(again.messages).toEqual([])
  })

  fullTest('gets more commands than fit in memory, in order', async () => {
    const { bench, write, wake, pass } = await startAsleep()
    const commands = (from) => numbers(1500, from).map((i) => `a ${i}`)
    await write('commands', commands(0))
    await pass(500)
    const a = await wake()
    await write('commands', commands(1500))
    await until(bench, () => a.messages.length >= 3000)
    expect(payloads(a).map(Number)).toEqual(numbers(3000))
  })

  fullTest('has large commands queued in Kafka rather than in memory', async () => {
    const { bench, client, write, wake, pass } = await startAsleep()
    for (const number of numbers(12)) await write('commands', [`a ${number}`.padEnd(900_000, '.')])
    await pass(500)
    // After the deletion, the device can only get the commands that are in memory.
    const topics = [{ name: 'commands', partitions: [{ partitionIndex: 0, offset: 13 }] }]
    await passing(bench, client.send(DeleteRecords, { topics, timeoutMs: 1000 }))
    const a = await wake()
    await pass(1000)
    expect(a.messages).toHaveLength(Math.ceil(MAX_QUEUED_BYTES / 900_000))
  })

  test('gets no old commands for a filter that it adds while it catches up', async () => {
    const { write, device, pass, port, restart, wake } = await startAsleep()
    await write('commands', ['a 1', 'b old'])
    await pass(1500)
    const deaf = device()
    deaf.acknowledges = false
    await (await deaf.connect('a', KEPT)).subscribe('d/b/cmd')
    await write('commands', ['b new'])
    await restart(port, 'kill')
    const a = await wake()
    await pass(1500)
    expect(payloads(a)).toEqual(['1', 'new'])
  })

  test('gets the commands of a recreated topic and of new partitions', async () => {
    const { bench, client, write, wake, pass, port, restart } = await startAsleep()
    await write('commands', ['a deleted', 'a deleted'])
    await pass(1500)
    await restart(port, 'stop', async () => {
      await passing(bench, deleteTopics(client, ['commands']))
      await passing(bench, createTopics(client, [{ name: 'commands', numPartitions: 1 }]))
      client.invalidateTopic('commands')
      await write('commands', ['a 1', 'a 2', 'a 3', 'a 4'])
    })
    const a = await wake()
    await pass(1500)
    await passing(bench, increasePartitions(client, ['commands'], 2))
    client.invalidateTopic('commands')
    const [record] = recordsFrom(['a 5'])
    await passing(bench, produce(client, 'commands', [{ ...record!, partition: 1 }]))
    await pass(2500)
    expect(payloads(a)).toEqual(['1', '2', '3', '4', '5'])
  })

  test('does not resume from its offsets in a topic that was deleted in the meantime', async () => {
    const { bench, client, write, wake, pass, port, restart } = await startAsleep()
    await write('commands', ['b 1', 'b 2', 'b 3', 'a deleted'])
    await pass(1500)
    await passing(bench, deleteTopics(client, ['commands']))
    await passing(bench, createTopics(client, [{ name: 'commands', numPartitions: 2 }]))
    client.invalidateTopic('commands')
    await pass(2500)
    await restart(port, 'kill', () => write('commands', ['a 1', 'a 2']))
    await pass(1500)
    const a = await wake()
    await pass(1500)
    expect(payloads(a)).toEqual(['1', '2'])
  })

  test('needs no fetch of its own after a restart, because one at startup serves all sessions', async () => {
    const { bench, write, wake, pass, port, restart } = await startAsleep()
    await write('commands', ['a 1', 'a 2'])
    await pass(500)
    await restart(port)
    await pass(1000)
    await bench.stop()
    const a = await wake()
    await pass(100)
    expect(payloads(a)).toEqual(['1', '2'])
  })

  test('resumes after records that retention has deleted, and the gap is logged', async () => {
    const { bench, write, wake, pass, port, restart, said } = await startAsleep()
    await write('commands', ['a 1', 'a 2', 'a 3'])
    await pass(500)
    const topics = [{ name: 'commands', partitions: [{ partitionIndex: 0, offset: 3 }] }]
    await restart(port, 'stop', async () =>
      bench.link().sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 }),
    )
    const a = await wake()
    await pass(1500)
    expect(payloads(a)).toEqual(['3'])
    expect(said).toContain(
      'The records at offsets 1 to 2 of commands-0 were deleted before they could be delivered to an MQTT subscriber',
    )
  })
})

test('sessions and subscriptions that a client has ended stay ended after a restart', async () => {
  const { device, wake, write, pass, port, restart } = await startAsleep()
  const b = await wake('b')
  await b.subscribe('d/b/cmd')
  await device().connect('a')
  b.link.send({ cmd: 'unsubscribe', messageId: 9, unsubscriptions: ['d/b/cmd'] })
  await b.packet('unsuback')
  await restart(port, 'kill', () => write('commands', ['a 1', 'b 1']))
  const woken = [await wake('a'), await wake('b')]
  await pass(1500)
  expect(woken.map(({ received }) => received)).toMatchObject([
    [{ sessionPresent: false }],
    [{ sessionPresent: true }],
  ])
})

test('sessions survive invalid records in their topic, and its deletion', async () => {
  const { bench, client, wake, write, pass, port, restart, said } = await startAsleep()
  const foreign = ['1/session/x {"user":1}', '1/topic/y [', '2/session/a']
  const second = await restart(port, 'stop', () => write('__mqtt_sessions', foreign))
  expect(said).toContain(
    "Discarding the saved MQTT session state 'session/x' because it cannot be parsed",
  )
  await passing(bench, deleteTopics(client, ['__mqtt_sessions']))
  await write('commands', ['a 1'])
  await pass(4000)
  expect(said).toContain(
    'Topic __mqtt_sessions was deleted. Recreating it with the sessions that are held in memory',
  )
  await restart(second, 'kill')
  const a = await wake()
  await pass(1500)
  expect(payloads(a)).toEqual(['1'])
})

fullTest.each([2, 3])(
  'random kills and disconnects lose nothing and preserve order, %i',
  async (seed) => {
    const random = seededRandom(seed)
    const on = await start(ROUTES, (bench, client) =>
      passing(bench, createTopics(client, [{ name: 'commands', numPartitions: 2 }])),
    )
    const names = ['a', 'b', 'c']
    const connections = new Map<string, ReturnType<typeof on.device>[]>(names.map((n) => [n, []]))
    const wake = async (name) => {
      const device = on.device()
      connections.get(name)!.push(device)
      device.acknowledges = randomBelow(random, 3) > 0
      return device.connect(name, KEPT)
    }
    for (const name of names) await (await wake(name)).subscribe(`d/${name}/cmd`)
    const written = new Map(names.map((name) => [name, 0]))
    let { port } = on
    for (let step = 0; step < 30; step++) {
      const name = names[randomBelow(random, 3)]!
      const count = randomBelow(random, 8) === 0 ? 1200 : 1 + randomBelow(random, 5)
      await on.write(
        'commands',
        numbers(count, written.get(name)).map((i) => `${name} ${i}`),
      )
      written.set(name, written.get(name)! + count)
      const choice = randomBelow(random, 6)
      if (choice === 0) port = await on.restart(port, 'kill')
      else if (choice < 3) await wake(name)
      else if (choice === 3) connections.get(name)!.at(-1)!.link.destroy(null)
      await on.pass(randomBelow(random, 700))
    }
    for (const name of names) (await wake(name)).acknowledgeAll()
    await on.pass(3000)
    for (const name of names) {
      const once = new Set(connections.get(name)!.flatMap((device) => payloads(device).map(Number)))
      expect([...once]).toEqual(numbers(written.get(name)))
    }
  },
)

test('retained messages are rewritten to a compacted topic when theirs is deleted', async () => {
  const { bench, client, port, said, device, restart } = await start(['# => all'])
  const one = await device().connect('one')
  one.publish('a', 'old', 1, true)
  await until(bench, () => one.acknowledged().length === 1)
  await passing(bench, deleteTopics(client, ['mqtt-retained']))
  one.publish('b', 'new', 1, true)
  await until(bench, () => one.acknowledged().length === 2)
  expect(said).toContain(
    'Topic mqtt-retained was deleted. Recreating it with the retained messages that are held in memory',
  )
  await restart(port)
  const other = await device().connect('other')
  await other.subscribe('+')
  await until(bench, () => other.messages.length === 2)
  expect(other.messages.toSorted()).toEqual(['a old', 'b new'])
})

test('logs a client that does not speak MQTT', async () => {
  const { bench, said, device } = await start()
  const one = device()
  one.link.sendBytes(Buffer.of(0, 0, 0, 20))
  await until(bench, () => one.isClosed && said.length > 0)
  expect(said[0]).toMatch(
    /^A client \(.*\) was disconnected: the connection did not start with an MQTT CONNECT packet/,
  )
})

test('does not deliver a derived record with the topic, QoS or expiry of its message', async () => {
  const on = await start(['v/+/+ => {2} key={1}', 'alerts/{key} <= alerts'])
  const device = await on.device().connectFive('one')
  await device.subscribe('v/#', { topic: 'alerts/+', qos: 2 })
  const inherited = { 'mqtt.topic': 'v/a/obd', 'mqtt.qos': '2', 'mqtt.message-expiry': '60' }
  await on.write('alerts', ['a hot'], { ...inherited, 'mqtt.response-topic': 'back' })
  await on.pass(2000)
  expect(device.published()).toMatchObject([{ topic: 'alerts/a', qos: 1 }])
  expect(device.published()[0]!.properties).toEqual({ responseTopic: 'back' })
  expect(on.said.join()).toContain('To apply them, remove the header mqtt.topic')
})

test('warns once that subscribers get only the field of a payload', async () => {
  const on = await start(['v/+ => speed value=$.speed continue', 'v/+ => obd'])
  const device = await on.device().connect('one')
  await device.subscribe('v/+')
  for (const topic of ['v/a', 'v/b']) device.publish(topic, '{"speed":1}')
  await on.pass(2000)
  expect(on.said).toEqual([expect.stringContaining('subscribers of v/a get only this field')])
})

test('a session keeps its queued messages if a new route takes over their topic', async () => {
  const on = await start(['v/# => all'])
  const device = await on.device().connect('kept', { clean: false })
  await device.subscribe('v/#')
  device.link.destroy(null)
  await on.write('all', ['a queued'], { 'mqtt.topic': 'v/a/obd' })
  await on.pass(2000)
  await on.restart(on.port, 'stop', undefined, ['v/+/obd => obd', 'v/# => all'])
  const resumed = await on.device().connect('kept', { clean: false })
  await on.pass(2000)
  expect(resumed.messages).toEqual(['v/a/obd queued'])
})

test.each([
  ['edited', ['cfg/{key} <= configs retain']],
  ['added', []],
])('an %s route retains the newest record of a key that has changed partition', async (_, old) => {
  const { bench, client, device, pass, port, restart } = await start(old, (own, admin) =>
    passing(own, createTopics(admin, [{ name: 'configs', numPartitions: 2 }])),
  )
  const writeTo = async (partition: number, lines: string[]) => {
    const records = recordsFrom(lines).map((record) => ({ ...record, partition }))
    await passing(bench, produce(client, 'configs', records))
    await pass(300)
  }
  await writeTo(0, ['a old', 'gone-a old'])
  await writeTo(1, ['b old', 'gone-b old'])
  await writeTo(1, ['a new', 'gone-a'])
  await writeTo(0, ['b new', 'gone-b'])
  await restart(port, 'stop', undefined, ['config/{key} <= configs retain'])
  await pass(500)
  const reader = await device().connect('reader')
  await reader.subscribe('config/#')
  await pass(100)
  expect(reader.messages.toSorted()).toEqual(['config/a new', 'config/b new'])
})
