// Tells the driver of each alert, on the MQTT topic that the driver's phone has subscribed to. A driver's alerts keep
// their order, and none waits for those of another driver.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { car, TOPICS } from './obd.js'

const TEXTS = {
  speeding: ({ speed }) => `You drive ${speed} km/h where 50 are allowed.`,
  'harsh braking': () => 'That was a hard brake. Keep more distance.',
  'left the area': () => 'You have left the area of your contract.',
  'service due': () => 'Your car is due for service.',
}
const publish = promisify(execFile)
const mqtt = ['-h', '127.0.0.1', '-p', process.env.MQTT_PORT ?? '1883', '-q', '1']

const builder = new StreamsBuilder()
builder.stream(TOPICS.alerts, { key: car, value: Serdes.json() }).foreachAsync((driver, alert, { signal }) => {
  const text = JSON.stringify({ time: alert.time, kind: alert.kind, text: TEXTS[alert.kind](alert) })
  return publish('mosquitto_pub', [...mqtt, '-t', `drivers/${driver}`, '-m', text], { signal })
})

await runTopology(builder.build(), 'notifications', { processingGuarantee: 'at_least_once' })
