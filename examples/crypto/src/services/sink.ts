// Writes all prices, the best prices and the predictions to InfluxDB. It uses a plain consumer,
// because InfluxDB is much faster with one request for a whole batch.
import type { KafkaMessage } from 'kafkajs'
import { consumeBatches } from '../../../lib/consumers.ts'
import { Influx } from '../../../lib/influx-client.ts'
import { createServiceClient, handleExit } from '../../../lib/service.ts'
import { POINTS, writePoints } from '../sink.ts'

handleExit()
const influx = Influx.fromEnvironment()
if (influx === undefined) throw new Error('The sink needs INFLUX and INFLUX_DATABASE.')

const kafka = createServiceClient('influxdb-sink')
// kafkajs commits the offsets of a batch after its write has succeeded, and otherwise retries it.
await consumeBatches(kafka, 'influxdb-sink', Object.keys(POINTS), ({ topic, messages }) =>
  writePoints(
    influx,
    messages.flatMap((message) => linesOf(topic, message)),
  ),
)
console.log('The sink is running')

/** Returns no line for a tombstone, or for an invalid record, of which other services warn. */
function linesOf(topic: string, { key, value, timestamp, offset }: KafkaMessage): string[] {
  if (value === null) return []
  try {
    return [`${POINTS[topic]!(String(key), JSON.parse(String(value)))} ${timestamp}`]
  } catch (error) {
    console.log(`Skipped the record at offset ${offset} of ${topic}: ${(error as Error).message}`)
    return []
  }
}
