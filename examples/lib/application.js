// Runs a topology as a service of a demo, until the process is asked to stop.
import { KafkaStreams } from 'samsa/streams'

/** Resolves with the running application, whose stores can then be read. */
export async function runTopology(topology, applicationId, options = {}) {
  const streams = new KafkaStreams(topology, {
    applicationId,
    bootstrapServers: process.env.KAFKA ?? 'localhost:9092',
    sessionTimeoutMs: 6000,
    // At the end of a demo the broker stops at the same time.
    closeTimeoutMs: 2000,
    processingGuarantee: 'exactly_once_v2',
    warn: console.error,
    ...options,
  })
  await streams.start()
  console.log(`${applicationId} runs`)
  process.once('SIGTERM', () => streams.close().then(() => process.exit()))
  return streams
}
