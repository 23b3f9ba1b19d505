// Writes the readings and alerts to InfluxDB. A point overwrites any point with the same tags and
// time, so a redelivered batch has no effect. The sink runs only if InfluxDB is installed, and its
// first run reads the topics from the beginning.
import { Serdes } from 'samsa/streams'
import { Influx, tag } from '../../../lib/influx-client.ts'
import { handleExit } from '../../../lib/service.ts'
import { consumeBatches, decode } from '../kafka.ts'
import { log } from '../log.ts'
import { type Reading, readingSerde } from '../obd.ts'
import type { Alert } from '../rules.ts'
import { setting } from '../settings.ts'

handleExit()
const influx = new Influx(setting('INFLUX'), setting('INFLUX_DATABASE'))
const avro = await readingSerde()

await consumeBatches('sink', ['readings', 'alerts'], async ({ topic, messages }) => {
  const lines =
    topic === 'readings'
      ? (await decode(messages, avro)).map(readingLine)
      : (await decode(messages, Serdes.json<Alert>())).map(alertLine)
  await influx.write(lines).catch((error: Error) => {
    // Kafka deletes whole segments, so it can have records that are too old for InfluxDB. InfluxDB
    // has stored the other points of the batch, and a retry would never succeed.
    if (!error.message.includes('points beyond retention policy')) throw error
    log.info(`skipped ${topic} that are older than a week: ${error.message}`)
  })
})
console.log('The sink is running')

function readingLine([car, { time, ...fields }]: [string, Reading]): string {
  const values = Object.entries(fields).map(([field, value]) => `${field}=${JSON.stringify(value)}`)
  return `reading,car=${tag(car)} ${values.join()} ${time * 1000}`
}

function alertLine([car, { kind, time, lat, lon, speed }]: [string, Alert]): string {
  const series = `alert,car=${tag(car)},kind=${tag(kind)}`
  return `${series} lat=${lat},lon=${lon},speed=${speed} ${time * 1000}`
}
