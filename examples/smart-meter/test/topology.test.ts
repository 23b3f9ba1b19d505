// Tests the stream processor without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { formatReading } from '../src/messages.ts'
import { buildTopology } from '../src/topology.ts'

function setUp() {
  const driver = new TopologyTestDriver(buildTopology())
  const input = driver.createInputTopic('sma-kafka', Serdes.string, Serdes.string)
  return {
    input,
    send: (meter: string, { minute = 0, wattHours = 0, watts = 0 }) =>
      input.pipeInput(meter, formatReading(meter, { time: minute * 60, wattHours, watts })),
    read: (topic: string) =>
      driver.createOutputTopic(topic, Serdes.string, Serdes.json()).readKeyValuesToList(),
  }
}

test("reports a meter's quarter hour when its next one starts", () => {
  const { send, read } = setUp()
  send('house', { minute: 0, wattHours: 1000 })
  send('garage', { minute: 0, wattHours: 70 })
  send('house', { minute: 15, wattHours: 1400 })
  assert.deepEqual(read('sma-quarters'), [['house', { from: 0, kWh: 0.4 }]])
})

test('does not count a duplicated reading twice', () => {
  const { send, read } = setUp()
  for (const minute of [0, 5, 5, 15]) send('house', { minute, wattHours: minute * 10 })
  assert.deepEqual(read('sma-quarters'), [['house', { from: 0, kWh: 0.15 }]])
})

test('interpolates between readings, and omits the incomplete first quarter', () => {
  const { send, read } = setUp()
  send('house', { minute: 10, wattHours: 100 })
  send('house', { minute: 20, wattHours: 300 }) // 200 at minute 15
  send('house', { minute: 40, wattHours: 1100 }) // 700 at minute 30
  assert.deepEqual(read('sma-quarters'), [['house', { from: 900, kWh: 0.5 }]])
})

test('rejects a message without a counter', () => {
  const { input } = setUp()
  assert.throws(() => input.pipeInput('house', '{"name":"house"}'), /Invalid reading/)
})
