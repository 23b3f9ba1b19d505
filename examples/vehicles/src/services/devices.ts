// Manages the devices, and serves the data of the cars to the users who may see them.
import { connectProducer, handleExit } from '../../../lib/service.ts'
import { activeUserOf, serveApi } from '../api.ts'
import { DEVICE_TABLES, deviceRoutes, ON_MAP_MS } from '../devices.ts'
import { consumeBatches, decode, kafkaOf } from '../kafka.ts'
import { type Reading, readingSerde } from '../obd.ts'
import { portOf } from '../settings.ts'
import { openTables, saverOf } from '../tables.ts'

handleExit()
const [tables, latest] = await Promise.all([openTables(...DEVICE_TABLES), followReadings()])
const save = saverOf(await connectProducer(kafkaOf()), 'devices', tables.devices)
const routes = deviceRoutes(tables, latest, save)
await serveApi(portOf('DEVICES_URL'), routes, activeUserOf(tables.users))
console.log('The device service is running')

/** Returns the last reading of each car. A table would read the whole week at every start. */
async function followReadings(): Promise<Map<string, Reading>> {
  const topic = 'readings'
  const avro = await readingSerde()
  const admin = kafkaOf().admin()
  await admin.connect()
  const starts = await admin.fetchTopicOffsetsByTimestamp(topic, Date.now() - ON_MAP_MS)
  await admin.disconnect()

  const readings = new Map<string, Reading>()
  await consumeBatches(
    'devices-map',
    [topic],
    async ({ messages }) => {
      for (const [car, reading] of await decode(messages, avro)) readings.set(car, reading)
    },
    // After a rebalance, the list is empty, and the consumer continues at its committed offsets.
    (consumer) => starts.splice(0).forEach((start) => consumer.seek({ topic, ...start })),
  )
  return readings
}
