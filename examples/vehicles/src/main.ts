// Fifty cars send OBD data over MQTT. Services built on Kafka alert the drivers and control who can
// see which data. The example uses Mosquitto, InfluxDB and OpenSearch if it can.
//   --verify   Check the results and the access control. Needs Mosquitto and InfluxDB
// Set NO_OPENSEARCH=1 to skip log search, which needs Java and a download.
import path from 'node:path'
import { handleExit } from '../../lib/exit.ts'
import { SAMSA_COMMAND } from '../../lib/launcher.ts'
import { Workspace } from '../../lib/workspace.ts'
import { startSystem } from './system.ts'

handleExit()
const workspace = new Workspace(new URL('..', import.meta.url))
if (workspace.isVerifying) await workspace.verify()

const { pageUrl, password, bootstrapServers, registryUrl, mqtt } = await startSystem(workspace)
await workspace.startService('fleet', {
  env: { ...process.env, MQTT_URL: mqtt.carsUrl, FLEET_FILE: workspace.path('fleet.json') },
  isEssential: true,
})

const adminFile = workspace.path('clients', 'admin.properties')
const config = workspace.keepsData ? path.relative('.', adminFile) : adminFile
console.log(`
Fifty cars send their data through ${mqtt.name} into Kafka.

  Open     ${pageUrl}
  Users    ada (admin), sam (support), olga and omar (owners), dan (Olga's driver)
  Password ${password}
  Kafka    ${bootstrapServers}
  Schemas  ${registryUrl}
${workspace.describeFolders()}

To watch the alerts in Kafka with admin credentials, run:
  ${SAMSA_COMMAND} consume alerts --follow -b ${bootstrapServers} --command-config "${config}"
To subscribe to the notifications as a phone does, use any MQTT client:
  mosquitto_sub ${mqtt.phoneOptions} -v -t "drivers/#"

Press Ctrl-C to stop.`)
