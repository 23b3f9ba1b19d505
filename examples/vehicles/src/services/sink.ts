// Writes the readings and alerts to InfluxDB. A point overwrites any point with the same tags and
// time, so a redelivered batch has no effect. The sink runs only if InfluxDB is installed, and its
// first run reads the topics from the beginning.
import { Serdes } from 'samsa/streams'
import { consumeBatches } from '../../../lib/consumers.ts'
import { Influx, isAboutPoints, tag } from '../../../lib/influx-client.ts'
import { handleExit } from '../../../lib/service.ts'
import { decode, kafkaOf } from '../kafka.ts'
import { log } from '../log.ts'
import { type Reading, readingSerde } from '../obd.ts'
import { type Alert, checkAlert } from '../rules.ts'
import { setting } from '../settings.ts'

handleExit()
const influx = new Influx(setting('INFLUX'), setting('INFLUX_DATABASE'))
const avro = await readingSerde()

await consumeBatches(kafkaOf(), 'sink', ['readings', 'alerts'], async ({ topic, messages }) => {
  const lines =
    topic === 'readings'
      ? (await decode(messages, avro)).map(readingLine)
      : (await decode(messages, Serdes.json(checkAlert))).map(alertLine)
  if (lines.length === 0) return
  await influx.write(lines).catch((error: Error) => {
    if (!isAboutPoints(error)) throw error
    log.info(`skipped ${topic} that are invalid or older than a week: ${error.message}`)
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
