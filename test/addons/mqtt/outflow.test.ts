// Records of Kafka to an MQTT broker that is there already.
import { describe, expect, test } from 'vitest'
import { growTopics } from '../../../src/client/admin.ts'
import { committedOffsets, produce } from '../../../src/client/index.ts'
import { startBridge } from '../../../src/addons/mqtt/bridge.ts'
import { parseAnyRoute } from '../../../src/addons/mqtt/routes.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing, recordsOf, until } from '../../support/broker-client.ts'
import { failRequests } from '../../support/failing-requests.ts'
import { FakeMqttBroker } from './fake-mqtt-broker.ts'
import { mortal, recordsFrom } from './own-port.ts'

const OUT = 'd/{key}/cmd <= commands'

async function start(routes = [OUT], version?: 4 | 5) {
  const bench = await BrokerHarness.start()
  const { clock } = bench
  const mqtt = await FakeMqttBroker.start(clock, bench.network, 1883)
  const client = await clientOf(bench)
  const said: string[] = []
  const run = () => {
    const { network, kill } = mortal(bench.network)
    const bridge = startBridge({
      network,
      clock,
      bootstrap: [{ host: 'localhost', port: 9092 }],
      routes: routes.map((route) => parseAnyRoute(route, '--route')),
      deadLetterTopic: 'dead',
      say: (_level, message) => said.push(message),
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

test('records are published, also of a topic that comes later, and once over a stop', async () => {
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

test('what has no acknowledgement is sent again, after a lost connection and a kill', async () => {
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

test('a record without an MQTT topic is a dead letter, and holds up no other', async () => {
  const { mqtt, run, write, pass, records, committed } = await start([OUT, 'e/{header.x} <= dead'])
  await write(['a/b 1', 'a 2'])
  run()
  await pass(3000)
  expect([mqtt.published, await committed()]).toEqual([['d/a/cmd 2'], 2])
  expect(await records('dead')).toEqual([
    "a/b 1 mqtt.error=the key holds a '/' (commands-0 at offset 0)",
  ])
})

test('what went out does not come in again, and the log names the topics', async () => {
  const { bench, mqtt, run, write, pass, records, said } = await start([OUT, '# => all'])
  run()
  await write(['a open'])
  await until(bench, () => mqtt.published.length === 1)
  mqtt.publish('d/a/ack', 'opened')
  await pass(2000)
  expect(await records('all')).toEqual(['d/a/ack opened mqtt.topic=d/a/ack'])
  expect(mqtt.waiting).toEqual([])
  expect(said.join()).toContain('Nothing is taken from d/+/cmd')
})

test('what came in does not go out again under the same topic', async () => {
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
    'a broker that %s it, after %i lost connections: %j',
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
    ['refuses', {}, 'refuses the connection: it does not speak MQTT 5.'],
    ['speaks', { retainAvailable: false }, 'retains no messages.'],
    ['speaks', { maximumQoS: 0 }, 'takes no messages of QoS 1.'],
  ] as const)('a broker that %s it with %j ends the bridge', async (five, properties, why) => {
    const { mqtt, run, pass, said } = await start([`${OUT} retain`], 5)
    Object.assign(mqtt, { five, properties })
    run()
    await pass(1000)
    expect(said).toEqual([`The MQTT broker at localhost:1883 ${why}`])
  })

  test('properties are headers both ways, and only its own messages are left out', async () => {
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

  test('the limits of the broker are kept, and what it refuses is a dead letter', async () => {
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
    expect([mqtt.published, await committed()]).toEqual([
      ['d/a/cmd no', 'd/a/cmd 1', 'd/a/cmd 2'],
      3,
    ])
    expect((await records('dead')).map((line) => line.split('=')[1])).toEqual([
      'it is larger than the MQTT broker allows (commands-0 at offset 2)',
      'the MQTT broker refuses it: not authorized (0x87) (commands-0 at offset 1)',
    ])
  })
})

test('a payload format that the broker has not checked stops nothing', async () => {
  const { mqtt, run, pass, records } = await start(['# => all'])
  mqtt.five = 'speaks'
  run()
  await pass(500)
  // The topic a, QoS 0, the payload format 2 and the payload x.
  mqtt.sendBytes(Buffer.of(0x30, 7, 0, 1, 0x61, 2, 1, 2, 0x78))
  await pass(500)
  expect(mqtt.levels).toEqual([5])
  expect(await records('all')).toEqual(['a x mqtt.topic=a mqtt.qos=0 mqtt.payload-format=2'])
})

describe('connections that end without an acknowledgement', () => {
  test('a record for which the broker hangs up is a dead letter, and no other', async () => {
    const { mqtt, run, write, pass, records, committed } = await start()
    mqtt.hangsUpAt = (payload) => payload === 'bad'
    await write(['a 1', 'a 2', 'a bad', 'a 3', 'a 4'])
    run()
    await pass(8000)
    expect([...new Set(mqtt.published)].map((line) => line.at(-1)).join('')).toBe('1234')
    expect([await records('dead'), await committed()]).toEqual([
      ['a bad mqtt.error=the MQTT broker closes the connection for it (commands-0 at offset 2)'],
      5,
    ])
    mqtt.acknowledges = 0
    await write(['a 5', 'a 6'])
    await pass(500)
    expect(mqtt.published.slice(-2)).toEqual(['d/a/cmd 5', 'd/a/cmd 6'])
  })

  test('make no dead letter where they end whatever is sent', async () => {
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
    expect([bridge.traffic().refused, await committed()]).toEqual([0, 1])
  })
})

test('records of a partition that is added later are published', async () => {
  const { bench, client, mqtt, run, write, pass } = await start()
  await write(['a before'])
  run()
  await until(bench, () => mqtt.published.length === 1)
  await passing(bench, growTopics(client, ['commands'], 3))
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
  await pass(3000)
  expect(said).toContain('Records for the MQTT broker wait in Kafka: Fetch failed')
  recover()
  await until(bench, () => mqtt.published.length > 0)
  expect(mqtt.published).toEqual(['d/a/cmd 1'])
})
