// Writes the cars' readings and alerts to InfluxDB. A point overwrites any point with the same tags and timestamp, so
// writing a redelivered batch is idempotent.
import { name, write } from '../../lib/influx.js'
import { consumeBatches } from '../shared/kafka.js'
import { avroRecords } from '../shared/obd.js'

const { value: avro } = await avroRecords('readings')

const toLine = {
  async readings(car, bytes) {
    await avro.prepare(bytes) // Fetches the record's schema if it is not cached yet.
    const { time, ...fields } = avro.deserialize(bytes)
    const all = Object.entries(fields).map(([field, number]) => `${field}=${number}`)
    return `reading,car=${name(car)} ${all.join()} ${time * 1000}`
  },
  async alerts(car, bytes) {
    const { kind, time, lat, lon, speed } = JSON.parse(bytes)
    return `alert,car=${name(car)},kind=${name(kind)} lat=${lat},lon=${lon},speed=${speed} ${time * 1000}`
  },
}

await consumeBatches(Object.keys(toLine), async ({ topic, messages }) => {
  await write(await Promise.all(messages.map(({ key, value }) => toLine[topic](String(key), value))))
})
console.log('the sink is running')
