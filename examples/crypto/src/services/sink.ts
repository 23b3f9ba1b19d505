// Writes all prices, the best prices and the predictions to InfluxDB. It uses a plain consumer,
// because InfluxDB is much faster with one request for a whole batch.
import type { KafkaMessage } from 'kafkajs'
import { onExit } from '../../../lib/exit.ts'
import { Influx } from '../../../lib/influx-client.ts'
import { createServiceClient, handleExit, logWarning } from '../../../lib/service.ts'
import { POINTS, writePoints } from '../sink.ts'

handleExit()
const influx = Influx.fromEnvironment()
if (influx === undefined) throw new Error('The sink needs INFLUX and INFLUX_DATABASE.')

const consumer = createServiceClient('influxdb-sink').consumer({
  groupId: 'influxdb-sink',
  maxWaitTimeInMs: 200,
  // After a crash, the next instance waits for the session of this one to expire.
  sessionTimeout: 6000,
  heartbeatInterval: 1000,
})
consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
  logWarning(`The consumer ${restart ? 'restarts' : 'stops'} after an error: ${error.message}`)
  if (!restart) process.exit(1)
})
await consumer.connect()
onExit(() => consumer.disconnect())
await consumer.subscribe({ topics: Object.keys(POINTS), fromBeginning: true })
// kafkajs commits the offsets of a batch after its write has succeeded, and otherwise retries it.
await consumer.run({
  eachBatch: ({ batch: { topic, messages } }) =>
    writePoints(
      influx,
      messages.flatMap((message) => linesOf(topic, message)),
    ),
})
console.log('The sink is running')

/** Returns no line for a tombstone or an invalid record. */
function linesOf(topic: string, { key, value, timestamp, offset }: KafkaMessage): string[] {
  if (value === null) return []
  try {
    return [`${POINTS[topic]!(String(key), JSON.parse(String(value)))} ${timestamp}`]
  } catch (error) {
    logWarning(`Skipped the record at offset ${offset} of ${topic}: ${(error as Error).message}`)
    return []
  }
}
