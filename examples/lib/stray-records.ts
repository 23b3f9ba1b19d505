// For tests: sends records as a careless client would, and runs a service that must survive them.
import type { ICustomPartitioner, Kafka, Message } from 'kafkajs'
import type { KafkaStreamsOptions, Topology } from 'samsa/streams'
import type { Random } from './random.ts'
import { connectProducer, runTopology } from './service.ts'

/** The default of max.message.bytes, less a little for the batch's header and a key. */
const LARGEST_VALUE_BYTES = 1024 * 1024 - 128

/** Returns values that are valid in no topic of any example. */
export function junkValues(random: Random): (string | Buffer)[] {
  const texts = ['', 'hello', '{"cut":', '{}', '[1]', 'null', '42', '"text"', '{"__proto__":1}']
  const noise = Buffer.from(Array.from({ length: 40 }, () => 128 + random.below(128)))
  // These start like Avro, with a known and an unknown schema ID.
  const avro = [Buffer.from([0, 0, 0, 0, 1, 255]), Buffer.from([0, 0, 0, 9, 9, 1])]
  return [...texts, noise, ...avro, Buffer.alloc(LARGEST_VALUE_BYTES, 'x')]
}

/** Returns the right key, a wrong one, one that is not text, or none. */
export function anyKey(random: Random, right: string): string | Buffer | null {
  return random.pick([right, 'wrong', '', Buffer.from([0, 255]), null])
}

/** Returns the items in a random order. */
export function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const ranked = items.map((item) => ({ item, rank: random.next() }))
  return ranked.toSorted((a, b) => a.rank - b.rank).map(({ item }) => item)
}

/** Sends each message to a random partition, unless it names one. */
export async function sendAnywhere(
  kafka: Kafka,
  random: Random,
  topic: string,
  messages: readonly Message[],
): Promise<void> {
  const createPartitioner: ICustomPartitioner = () => (record) =>
    record.message.partition ?? random.below(record.partitionMetadata.length)
  const producer = await connectProducer(kafka, { createPartitioner })
  try {
    for (const message of messages) await producer.send({ topic, messages: [message] })
  } finally {
    await producer.disconnect()
  }
}

/** Runs topologies by application ID. The result stops them, and returns their warnings. */
export async function startServices(
  topologies: Record<string, Topology>,
  options: Partial<KafkaStreamsOptions>,
): Promise<() => Promise<string[]>> {
  const warnings: string[] = []
  const warn = (message: string) => void warnings.push(message)
  // An error that stops an application is uncaught, and fails the test.
  const running = await Promise.all(
    Object.entries(topologies).map(([id, topology]) =>
      runTopology(topology, id, { ...options, warn, closeTimeoutMs: 30_000 }),
    ),
  )
  return async () => {
    await Promise.all(running.map((streams) => streams.close()))
    return warnings
  }
}
