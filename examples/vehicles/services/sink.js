// Writes where the cars are, and the alerts, to InfluxDB. A point replaces that of the same car and second, so a batch
// that comes twice changes nothing.
import { name, write } from '../../lib/influx.js'
import { consumeBatches } from '../shared/kafka.js'
import { avroRecords } from '../shared/obd.js'

const { value: avro } = await avroRecords('readings')

const toLine = {
  async readings(car, bytes) {
    await avro.prepare(bytes) // fetches a schema that is new to this service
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
console.log('the sink runs')
