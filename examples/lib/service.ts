// The parts that the services of an example share: their connection to Kafka, and their log.
import { type Kafka, Partitioners, type Producer, type ProducerConfig } from 'kafkajs'
import { KafkaStreams, type KafkaStreamsOptions, type Topology } from 'samsa/streams'
import { createClient } from './client.ts'
import { onExit, warn } from './exit.ts'

export { handleExit } from './exit.ts'

/** The launcher sets this variable. */
export function bootstrapServers(): string {
  return process.env['KAFKA'] ?? 'localhost:9092'
}

/** Logs a line that the launcher repeats in its terminal. */
export function logWarning(message: string): void {
  warn(`WARN  ${message}`)
}

/** Returns a client that outlasts a restart of the broker. */
export function createServiceClient(clientId: string): Kafka {
  return createClient(bootstrapServers(), { clientId, retry: { maxRetryTime: 1000 } })
}

/** Returns a producer that partitions by key as the Java producer and samsa/streams do. */
export async function connectProducer(
  kafka: Kafka,
  config: ProducerConfig = {},
): Promise<Producer> {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...config })
  await producer.connect()
  return producer
}

/** Runs a topology until the process exits. Returns the application, whose stores can be read. */
export async function runTopology(
  topology: Topology,
  applicationId: string,
  options: Partial<KafkaStreamsOptions> = {},
): Promise<KafkaStreams> {
  const streams = new KafkaStreams(topology, {
    applicationId,
    bootstrapServers: bootstrapServers(),
    // After a crash, the next instance waits for the session of this one to expire.
    sessionTimeoutMs: 6000,
    // The broker may be stopping too.
    closeTimeoutMs: 2000,
    warn: logWarning,
    ...options,
  })
  onExit(() => streams.close())
  await streams.start()
  return streams
}
