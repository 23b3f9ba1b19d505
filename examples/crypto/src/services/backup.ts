// Backs up InfluxDB at startup, and then daily.
import { setTimeout as sleep } from 'node:timers/promises'
import { onExit } from '../../../lib/exit.ts'
import { Influx } from '../../../lib/influx-client.ts'
import { handleExit, logWarning } from '../../../lib/service.ts'
import { backUp } from '../backup.ts'

const DAY_MS = 86_400_000

handleExit()
const influx = Influx.fromEnvironment()
if (influx === undefined) throw new Error('Backups need INFLUX and INFLUX_DATABASE.')
// Aborting ends an `influxd backup` that is still running.
const exiting = new AbortController()
onExit(async () => exiting.abort())
console.log('The backup service is running')

for (;;) {
  try {
    console.log(`Backed up into ${await backUp(influx, exiting.signal)}`)
  } catch (error) {
    logWarning(`The backup has failed, and the next is in 24 hours: ${(error as Error).message}`)
  }
  await sleep(DAY_MS)
}
