// Starts the broker, the stream processor, the page and three simulated meters.
//   --mqtt-host HOST   Open Samsa's MQTT port to real meters, as with 0.0.0.0
//   --mqtt URL         Bridge to your own MQTT broker, instead of using Samsa's MQTT port
//   --verbose          Print every MQTT message and Kafka record
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { KafkaStreams } from 'samsa/streams'
import { deadLettersTo } from '../../lib/dead-letters.ts'
import { handleExit, warn } from '../../lib/launcher.ts'
import { servePage } from '../../lib/web.ts'
import { connectMqtt, startWithBridge, startWithMqttPort } from './brokers.ts'
import { Dashboard } from './dashboard.ts'
import { QUARTER_S } from './messages.ts'
import { startMeter } from './meter.ts'
import { buildTopology } from './topology.ts'

const METERS = [
  { name: '90296857', clientId: 'sma_AAEA40' },
  { name: '90296858', clientId: 'sma_AAEA41' },
  { name: '90311200', clientId: 'sma_AAEA42' },
]
/** The meters first send this many past readings, so that the charts are full at once. */
const HISTORY_MINUTES = 135

handleExit()
const { values: options } = parseArgs({
  options: {
    mqtt: { type: 'string' },
    'mqtt-host': { type: 'string' },
    verbose: { type: 'boolean' },
  },
})
if (options.mqtt !== undefined && options['mqtt-host'] !== undefined) {
  throw new Error("--mqtt-host cannot be used with --mqtt, which replaces Samsa's MQTT port.")
}
const startTime = Math.floor(Date.now() / 60_000) * 60

const { bootstrapServers, mqttUrl, mapUrl } =
  options.mqtt === undefined
    ? await startWithMqttPort(options['mqtt-host'])
    : await startWithBridge(options.mqtt)

const streams = new KafkaStreams(buildTopology(), {
  applicationId: 'quarters',
  bootstrapServers,
  ...deadLettersTo('sma-unreadable'),
  warn,
})
const dashboard = new Dashboard(bootstrapServers)
dashboard.on('warning', (message) => warn(printable(message)))
await Promise.all([streams.start(), dashboard.start()])

const pageUrl = await servePage({
  folder: new URL('../public/', import.meta.url),
  state: () => ({ mapUrl, meters: [...dashboard.meters.values()] }),
  async handle({ method, url, form }) {
    if (method !== 'POST' || url.pathname !== '/relay') return undefined
    const [meter, state] = [form.get('meter') ?? '', form.get('state')]
    if (!dashboard.meters.has(meter)) return { status: 404, body: 'Unknown meter.' }
    if (state !== 'on' && state !== 'off') return { status: 400, body: 'Expected on or off.' }
    await dashboard.switchRelay(meter, state)
    return { status: 202 }
  },
})

console.log(`Smart meters are sending readings over MQTT into Kafka.

  Open     ${pageUrl}
  Map      ${mapUrl}
  Kafka    ${bootstrapServers}
  MQTT     ${new URL(mqttUrl).host}

A simulated quarter hour takes 15 seconds. Press Ctrl-C to stop.
`)

dashboard.on('quarter', (meter, { from, kWh }) => {
  // Of the past quarters, print only the last.
  if (from <= startTime - 2 * QUARTER_S) return
  const time = new Date(from * 1000).toTimeString().slice(0, 5)
  console.log(`  ${time}    meter ${printable(meter)}   ${kWh.toFixed(3)} kWh`)
})
if (options.verbose) {
  dashboard.on('record', (...parts) => console.log(printable(`Kafka: ${parts.join(' / ')}`)))
  const client = await connectMqtt(mqttUrl, 'smart-meter-log')
  client.on('message', (_topic, payload) => console.log(printable(`MQTT: ${payload}`)))
  await client.subscribeAsync('sma')
}

await Promise.all(METERS.map(({ name, clientId }) => simulate(name, clientId)))

async function simulate(name: string, clientId: string): Promise<never> {
  const client = await connectMqtt(mqttUrl, clientId)
  const meter = await startMeter(client, name, startTime - HISTORY_MINUTES * 60)
  await Promise.all(Array.from({ length: HISTORY_MINUTES }, () => meter.publish()))
  for (;;) {
    await meter.publish()
    await sleep(1000)
  }
}

/** Devices choose their own names and payloads, which must not control the terminal. */
function printable(text: string): string {
  return text.replaceAll(/\p{Cc}/gu, '?')
}
