// Tests the way from a meter to the dashboard and back, on a real broker with an MQTT port.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { connectAsync } from 'mqtt'
import { useKafka } from 'samsa/testing/node'
import { Dashboard } from '../src/dashboard.ts'
import { ROUTES } from '../src/messages.ts'
import { startMeter } from '../src/meter.ts'

const TIMEOUT_MS = 120_000

const kafka = useKafka({ seed: 'seed', mqttRoutes: ROUTES })

test('the switch turns on the water heater', { timeout: TIMEOUT_MS }, async (t) => {
  const client = await connectAsync(kafka.mqttUrl)
  const dashboard = new Dashboard(kafka.bootstrapServers)
  t.after(() => Promise.all([client.endAsync(), dashboard.stop()]))
  await dashboard.start()
  const meter = await startMeter(client, 'house', 0)
  const nextReading = async () => {
    await Promise.all([once(dashboard, 'record'), meter.publish()])
    return dashboard.meters.get('house')?.readings.at(-1)
  }
  assert.equal((await nextReading())?.relay, false)

  const received = new Promise((resolve) => client.once('message', resolve))
  await dashboard.switchRelay('house', 'on')
  assert.equal(await received, 'sma/house/relay')

  const reading = await nextReading()
  assert.equal(reading?.relay, true)
  assert.ok(reading.watts > 3000)
})

test('a truncated message goes to the dead letter topic', { timeout: TIMEOUT_MS }, async (t) => {
  const client = await connectAsync(kafka.mqttUrl)
  t.after(() => client.endAsync())
  const warnings = t.mock.method(process, 'emitWarning', () => undefined)
  // With QoS 1, this resolves when Kafka has stored the message.
  await client.publishAsync('sma', '{"torn', { qos: 1 })

  const [deadLetter] = await kafka.records('mqtt-dead-letters')
  assert.equal(deadLetter?.value, '{"torn')
  assert.deepEqual(await kafka.records('sma-kafka'), [])
  assert.match(String(warnings.mock.calls[0]?.arguments[0]), /payload is not JSON/)
})
