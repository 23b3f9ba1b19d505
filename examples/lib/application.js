// Runs a stream topology as one of an example's services, until the process receives SIGTERM.
import { KafkaStreams } from 'samsa/streams'

/** Starts the topology and returns the running application, whose state stores can then be queried. */
export async function runTopology(topology, applicationId, options = {}) {
  const streams = new KafkaStreams(topology, {
    applicationId,
    bootstrapServers: process.env.KAFKA ?? 'localhost:9092',
    sessionTimeoutMs: 6000,
    // Keep this short, because the broker shuts down at the same time when an example stops.
    closeTimeoutMs: 2000,
    warn: console.error,
    ...options,
  })
  await streams.start()
  console.log(`${applicationId} is running`)
  process.once('SIGTERM', () => streams.close().then(() => process.exit()))
  return streams
}
