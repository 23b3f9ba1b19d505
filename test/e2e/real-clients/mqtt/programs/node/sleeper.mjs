// Runs the scenario in mqtt/clients.ts with MQTT.js.
// Usage: sleeper.mjs MODULES PORT before|after
import { createRequire } from 'node:module'
import path from 'node:path'

const [modules, port, phase] = process.argv.slice(2)
const mqtt = createRequire(path.join(modules, 'index.js'))('mqtt')

for (const scheme of ['mqtt', 'ws']) {
  for (const protocolVersion of [4, 5]) {
    const name = `mqttjs-${scheme}-${protocolVersion === 5 ? 5 : 3}`
    const client = mqtt.connect(`${scheme}://127.0.0.1:${port}`, {
      clientId: name,
      protocolVersion,
      clean: false,
      reconnectPeriod: 0,
      properties: { sessionExpiryInterval: 3600, topicAliasMaximum: 5 },
    })
    const message = new Promise((resolve) =>
      client.once('message', (_topic, _payload, packet) => resolve(packet)),
    )
    const { sessionPresent } = await new Promise((resolve) => client.once('connect', resolve))
    const said = { client: name, present: sessionPresent }
    if (phase === 'before') {
      await client.subscribeAsync(`clients/${name}/cmd`, { qos: 2 })
      const properties = { userProperties: { trace: 'up' } }
      await client.publishAsync(`clients/${name}/up`, 'hello', { qos: 2, properties })
    } else {
      const { payload, properties } = await message
      Object.assign(said, { payload: String(payload), trace: properties?.userProperties.trace })
    }
    await client.endAsync()
    process.stdout.write(`${JSON.stringify(said)}\n`)
  }
}
