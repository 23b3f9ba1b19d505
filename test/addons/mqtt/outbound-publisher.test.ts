// Tests publishing Kafka records to an external MQTT broker.
import { describe, expect, test } from 'vitest'
import { committedOffsets, produce } from '../../../src/client/index.ts'
import { startBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import { parseAnyRoute } from '../../../src/addons/mqtt/routes.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing, recordsOf, until } from '../../support/broker-client.ts'
import { failRequests } from '../../support/failing-requests.ts'
import { deleteTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { FakeMqttBroker } from './fake-mqtt-broker.ts'
import { mortal, recordsFrom } from './own-port.ts'

const OUT = 'd/{key}/cmd <= commands'

async function start(routes = [OUT], version?: 4 | 5) {
  const bench = await BrokerHarness.start()
  const { clock } = bench
  const mqtt = await FakeMqttBroker.start(clock, bench.network, 1883)
  const client = await clientOf(bench)
  const said: string[] = []
  const counts: unknown[] = []
  const run = (current = routes) => {
    const { network, kill } = mortal(bench.network)
    const bridge = startBridge({
      network,
      clock,
      bootstrap: [{ host: 'localhost', port: 9092 }],
      routes: current.map((route) => parseAnyRoute(route, '--route')),
      deadLetterTopic: 'dead',
      log: (_level, message, facts) =>
        facts?.['in'] ? counts.push([message, facts]) : said.push(message),
      mqtt: { network, address: { host: 'localhost', port: 1883 }, clientId: 'bridge', version },
      failed: (sentence) => said.push(sentence),
    })
    return { bridge, kill, stop: () => passing(bench, bridge.stop()) }
  }
  return {
    bench,
    client,
    mqtt,
    said,
    counts,
    run,
    write: (lines, headers = {}, topic = 'commands') =>
      passing(bench, produce(client, topic, recordsFrom(lines, headers))),
    pass: (ms) => passing(bench, client.sleep(ms)),
    committed: async () =>
      (await passing(bench, committedOffsets(client, 'bridge'))).get('commands')?.get(0),
    records: async (topic) =>
      (await passing(bench, recordsOf(client, topic))).map(({ key, value, headers }) =>
        [key, value, ...headers.map((one) => `${one.key}=${String(one.value)}`)].join(' '),
      ),
  }
}

test('publishes records once across a stop, including those of a topic created later', async () => {
  const { mqtt, run, write, pass, committed } = await start([OUT, 'c/{key} <= configs retain'])
  await write(['a 1'])
  const first = run()
  await pass(1000)
  await write(['a 2', 'b'], {}, 'configs')
  await pass(2000)
  await first.stop()
  await write(['b 3'])
  run()
  await pass(2000)
  expect(mqtt.published).toEqual(['d/a/cmd 1', 'c/a 2', 'c/b ', 'd/b/cmd 3'])
  const flags = mqtt.received.flatMap((one) =>
    one.cmd === 'publish' ? [[one.qos, one.retain]] : [],
  )
  expect(flags.join(' ')).toBe('1,false 1,true 1,true 1,false')
  expect([mqtt.subscriptions(), await committed()]).toEqual([[], 2])
})

test('resends unacknowledged messages after a lost connection and after a kill', async () => {
  const { bench, mqtt, run, write, pass, committed } = await start()
  const all = Array.from({ length: 1500 }, (_, i) => i)
  await write(all.map((i) => `a ${i}`))
  mqtt.acknowledges = 30
  const first = run()
  await pass(2000)
  expect([mqtt.published.length, await committed()]).toEqual([130, 30])
  mqtt.cut()
  mqtt.acknowledges = 20
  await pass(2000)
  expect([mqtt.published[130], await committed()]).toEqual(['d/a/cmd 30', 50])
  first.kill()
  await first.stop()
  mqtt.acknowledges = Infinity
  const before = mqtt.published.length
  run()
  await until(bench, () => mqtt.published.at(-1) === 'd/a/cmd 1499')
  expect(mqtt.published.slice(before)).toEqual(all.slice(50).map((i) => `d/a/cmd ${i}`))
})

test('a record without a valid MQTT topic becomes a dead letter and blocks no others', async () => {
  const { mqtt, run, write, pass, records, committed } = await start([OUT, 'e/{header.x} <= dead'])
  await write(['a/b 1', 'a 2'])
  run()
  await pass(3000)
  expect([mqtt.published, await committed()]).toEqual([['d/a/cmd 2'], 2])
  expect(await records('dead')).toEqual([
    "a/b 1 mqtt.error=the key contains '/', which is allowed only in the last level of the MQTT topic (commands-0 at offset 0)",
  ])
})

test('in MQTT 3.1.1, drops its own messages and no others', async () => {
  const { bench, mqtt, run, write, pass, records } = await start([OUT, '# => all'])
  run()
  await write(['a open'])
  await until(bench, () => mqtt.published.length === 1)
  mqtt.publish('d/a/cmd', 'opened')
  mqtt.publish('d/a/cmd', 'open')
  await pass(2000)
  expect(await records('all')).toEqual([
    'd/a/cmd opened mqtt.topic=d/a/cmd',
    'd/a/cmd open mqtt.topic=d/a/cmd',
  ])
  expect(mqtt.waiting).toEqual([])
})

test('does not republish an ingested message under the same MQTT topic', async () => {
  const { mqtt, run, write, pass } = await start([OUT, '+/+/cmd => commands key={2}'])
  await write(['a 1'], { 'mqtt.topic': 'd/a/cmd' })
  await write(['a 2'], { 'mqtt.topic': 'app/a/cmd' })
  run()
  await pass(2000)
  expect(mqtt.published).toEqual(['d/a/cmd 2'])
})

describe('MQTT 5', () => {
  test.each([
    ['speaks', 0, [5]],
    ['refuses', 0, [5, 4]],
    ['closes', 0, [5, 4, 5, 4]],
    ['speaks', 1, [5, 4, 5]],
    ['speaks', 2, [5, 4, 5]],
  ] as const)(
    'with a broker that %s it and %i lost connections, tries protocol levels %j',
    async (five, silences, levels) => {
      const { mqtt, run, write, pass } = await start()
      Object.assign(mqtt, { five, silences })
      run()
      await write(['a 1'])
      await pass(3000)
      expect([mqtt.levels, mqtt.published]).toEqual([levels, ['d/a/cmd 1']])
    },
  )

  test.each([
    ['refuses', {}, 'rejected the connection: it does not support MQTT 5.'],
    [
      'speaks',
      { retainAvailable: false },
      "does not support retained messages. Remove 'retain' from the routes.",
    ],
    ['speaks', { maximumQoS: 0 }, 'does not support QoS 1, which routes with <= require.'],
  ] as const)(
    'the bridge fails if the broker %s it with the properties %j',
    async (five, properties, why) => {
      const { mqtt, run, pass, said } = await start([`${OUT} retain`], 5)
      Object.assign(mqtt, { five, properties })
      run()
      await pass(1000)
      expect(said).toEqual([`The MQTT broker at localhost:1883 ${why}`])
    },
  )

  test("maps properties to headers and back, and skips only the bridge's own messages", async () => {
    const { bench, mqtt, run, write, pass, records } = await start([OUT, '$share/g/d/# => all'])
    mqtt.five = 'speaks'
    run()
    await write(['a open'], { 'mqtt.response-topic': 'd/a/ack', trace: '7' })
    await until(bench, () => mqtt.published.length === 1)
    const { properties } = mqtt.received.find((packet) => packet.cmd === 'publish')!
    expect(properties).toMatchObject({ responseTopic: 'd/a/ack', userProperties: { trace: '7' } })
    mqtt.publish('d/a/ack', 'opened', { userProperties: properties!.userProperties })
    mqtt.publish('d/a/cmd', 'foreign', { contentType: 'text/plain' })
    await pass(2000)
    expect(mqtt.subscriptions()).toEqual(['$share/g/d/#'])
    expect(await records('all')).toEqual([
      expect.stringContaining('d/a/ack opened mqtt.topic=d/a/ack trace=7'),
      'd/a/cmd foreign mqtt.topic=d/a/cmd mqtt.content-type=text/plain',
    ])
  })

  test("respects the broker's limits, and turns rejected messages into dead letters", async () => {
    const { mqtt, run, write, pass, records, committed } = await start()
    mqtt.five = 'speaks'
    mqtt.properties = { receiveMaximum: 2, maximumPacketSize: 50 }
    mqtt.reasonOf = (payload) => (payload === 'no' ? 0x87 : 0)
    mqtt.acknowledges = 1
    await write(['a late'], { 'mqtt.message-expiry': '1' })
    await write(['a no', `a ${'x'.repeat(50)}`, 'a 1', 'a 2', 'a 3'])
    await pass(2000)
    run()
    await pass(2000)
    expect([mqtt.published, await committed()]).toEqual([['d/a/cmd 1', 'd/a/cmd 2'], 3])
    expect((await records('dead')).map((line) => line.split('=')[1])).toEqual([
      "the message exceeds the MQTT broker's maximum packet size (commands-0 at offset 2)",
      'the MQTT broker rejected the message: not authorized (0x87) (commands-0 at offset 1)',
    ])
  })
})

test('an invalid payload format that the broker passes on does not stop the bridge', async () => {
  const { mqtt, run, pass, records } = await start(['# => all'])
  mqtt.five = 'speaks'
  run()
  await pass(500)
  // A PUBLISH with topic "a", QoS 0, payload format 2 and payload "x".
  mqtt.sendBytes(Buffer.of(0x30, 7, 0, 1, 0x61, 2, 1, 2, 0x78))
  await pass(500)
  expect(mqtt.levels).toEqual([5])
  expect(await records('all')).toEqual(['a x mqtt.topic=a mqtt.qos=0 mqtt.payload-format=2'])
})

describe('connections that end without an acknowledgement', () => {
  test('only the record that makes the broker disconnect becomes a dead letter', async () => {
    const { mqtt, run, write, pass, records, committed } = await start()
    mqtt.hangsUpAt = (payload) => payload === 'bad'
    await write(['a 1', 'a 2', 'a bad', 'a 3', 'a 4'])
    run()
    await pass(8000)
    expect([...new Set(mqtt.published)].map((line) => line.at(-1)).join('')).toBe('1234')
    expect([await records('dead'), await committed()]).toEqual([
      [
        'a bad mqtt.error=the MQTT broker closes the connection whenever it receives this message (commands-0 at offset 2)',
      ],
      5,
    ])
    mqtt.acknowledges = 0
    await write(['a 5', 'a 6'])
    await pass(500)
    expect(mqtt.published.slice(-2)).toEqual(['d/a/cmd 5', 'd/a/cmd 6'])
  })

  test('no record becomes a dead letter if connections end regardless of what is sent', async () => {
    const { mqtt, run, write, pass, committed } = await start()
    mqtt.acknowledges = 0
    await write(['a 1'])
    const { bridge } = run()
    for (let count = 0; count < 12; count++) {
      await pass(400)
      mqtt.cut()
    }
    mqtt.acknowledges = Infinity
    await pass(2000)
    expect([bridge.traffic().rejected, await committed()]).toEqual([0, 1])
  })
})

test('records of a partition that is added later are published', async () => {
  const { bench, client, mqtt, run, write, pass } = await start()
  await write(['a before'])
  run()
  await until(bench, () => mqtt.published.length === 1)
  await passing(bench, increasePartitions(client, ['commands'], 3))
  const record = { ...recordsFrom(['a after'])[0]!, partition: 2 }
  await passing(bench, produce(client, 'commands', [record]))
  await pass(3000)
  expect(mqtt.published).toEqual(['d/a/cmd before', 'd/a/cmd after'])
})

test('warns when fetches keep failing, and publishes the records afterwards', async () => {
  const { bench, mqtt, run, write, pass, said } = await start()
  await write(['a 1'])
  const recover = failRequests('Fetch')
  run()
  await pass(10_000)
  expect(said.join()).toMatch(/Cannot read Kafka topic commands.*Fetch failed/)
  recover()
  await until(bench, () => mqtt.published.length > 0)
  expect(mqtt.published).toEqual(['d/a/cmd 1'])
})

test('a derived record does not inherit the expiry of a message', async () => {
  const { mqtt, run, write, pass, said } = await start([OUT, 'd/+/obd => obd'])
  await write(['a derived'], { 'mqtt.topic': 'd/a/obd', 'mqtt.message-expiry': '1' })
  await write(['a own', 'b own'], { 'mqtt.message-expiry': '1' })
  await pass(2000)
  run()
  await pass(2000)
  expect(mqtt.published).toEqual(['d/a/cmd derived'])
  expect(said.filter((line) => line.includes('expiry'))).toEqual([
    expect.stringContaining('To apply them, remove the header mqtt.topic'),
    `Route '${OUT}' skipped commands-0 at offset 1, because its mqtt.message-expiry has passed`,
  ])
})

test('logs the counts of each route, and mentions an idle route once', async () => {
  const routes = [OUT, 'd/+/obd => obd key={1} value=$.v', 'd/+/gsp => gps']
  const { mqtt, run, write, pass, said, counts } = await start(routes)
  mqtt.five = 'speaks'
  mqtt.reasonOf = () => 0x10
  run()
  await pass(11_000)
  expect(said.join()).not.toContain('received nothing')
  await write(['a 1'])
  for (const payload of ['{"v":1}', '{}']) mqtt.publish('d/a/obd', payload)
  await pass(30_000)
  expect(counts).toEqual([
    [`Route '${OUT}'`, { in: 1, out: 1, noSubscribers: 1, lastTopic: 'd/a/cmd' }],
    [`Route '${routes[1]}'`, { in: 2, out: 1, lastTopic: 'obd', lastKey: 'a' }],
  ])
  expect(said.filter((line) => line.includes('nothing'))).toEqual([expect.stringContaining('gsp')])
})

test('imports the retained messages again only if Kafka has lost them', async () => {
  const { bench, client, mqtt, run, pass, records } = await start(['a/+ => a', 'b/+ => b'])
  mqtt.five = 'speaks'
  mqtt.needsSubscription = true
  for (const topic of ['a/1', 'b/1']) mqtt.publish(topic, 'x', {}, true)
  for (let round = 0; round < 2; round++) {
    const running = run()
    await pass(2000)
    await running.stop()
    expect([(await records('a')).length, (await records('b')).length]).toEqual([1, 1])
    await passing(bench, deleteTopics(client, ['a']))
  }
})

test('warns if the MQTT broker has lost the retained messages of a route', async () => {
  const { mqtt, run, pass, said } = await start([`${OUT} retain`])
  run()
  await pass(1000)
  mqtt.crash()
  await pass(2000)
  expect(said.join()).toContain('probably the messages of commands that it had retained')
})

test('commits an equal offset again after the topic was recreated', async () => {
  const { bench, client, run, write, pass, committed } = await start()
  run()
  for (let round = 0; round < 2; round++) {
    await write(['a 1'])
    await pass(3500)
    expect(await committed()).toBe(1)
    await passing(bench, deleteTopics(client, ['commands']))
  }
})
