// Manages the devices, and serves the data of the cars to the users who may see them.
import { consumeRecent } from '../../../lib/consumers.ts'
import { connectProducer, handleExit } from '../../../lib/service.ts'
import { catchUp } from '../../../lib/valid-table.ts'
import { activeUserOf, serveApi } from '../api.ts'
import { buildValidDevices } from '../device.ts'
import { DEVICE_TABLES, deviceRoutes, type Recent, RECENT_MS } from '../devices.ts'
import { decode, kafkaOf, runAsService } from '../kafka.ts'
import { type Reading, readingSerde } from '../obd.ts'
import { portOf } from '../settings.ts'
import { openTables, saverOf } from '../tables.ts'

handleExit()
// With transactions, a change would wait for two commits, and a reading could overtake it on the way
// to the rules. A repeated row does no harm.
await runAsService(buildValidDevices(), {
  applicationId: 'devices-valid',
  processingGuarantee: 'at_least_once',
})
await catchUp(kafkaOf(), 'devices-valid', 'devices')
const [tables, recent] = await Promise.all([openTables(...DEVICE_TABLES), followReadings()])
const save = saverOf(await connectProducer(kafkaOf()), 'devices', tables['devices-valid'])
await serveApi(
  portOf('DEVICES_URL'),
  deviceRoutes(tables, recent, save),
  activeUserOf(tables.users),
)
console.log('The device service is running')

/** A table would read the whole topic at every start, and keep only one reading of each car. */
async function followReadings(): Promise<Recent> {
  const avro = await readingSerde()
  const readings = new Map<string, Reading[]>()
  await consumeRecent(kafkaOf(), 'devices-map', 'readings', RECENT_MS, async (messages) => {
    for (const [car, reading] of await decode(messages, avro)) {
      const isKept = ({ time }: Reading) =>
        time < reading.time && time > reading.time - RECENT_MS / 1000
      readings.set(car, [...(readings.get(car) ?? []).filter(isKept), reading])
    }
  })
  return readings
}
