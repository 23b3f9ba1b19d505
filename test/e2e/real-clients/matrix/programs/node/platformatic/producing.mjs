// The `produce` verb for @platformatic/kafka. Each request creates its own producer.
import { batchesOf, bytes } from '../lines.mjs'

export async function produce(library, base, request) {
  const { topic, codec, idempotent, records } = request
  const partitions = []
  const messages = records.map(({ key, value, headers, timestamp, partition }, index) => {
    partitions[index] = partition
    return {
      topic,
      key: bytes(key),
      value: bytes(value),
      // Each map key is a distinct Buffer, so the same header name can occur twice.
      headers: new Map((headers ?? []).map(([name, one]) => [Buffer.from(name), bytes(one)])),
      ...(timestamp === null || timestamp === undefined ? {} : { timestamp: BigInt(timestamp) }),
      ...(partition === undefined ? {} : { partition }),
      metadata: index,
    }
  })
  /**
   * The library's default partitioner differs from Java's for half of all keys. Its compatibility
   * partitioner matches Java's.
   */
  const partitioner = (message, key) => {
    const chosen = library.compatibilityPartitioner(message, key ?? undefined)
    partitions[message.metadata] = chosen
    return chosen
  }
  const producer = new library.Producer(base)
  try {
    const acks = library.ProduceAcks.ALL
    const options = { acks, compression: codec, idempotent, partitioner }
    const placed = []
    for (const batch of batchesOf(messages, idempotent)) {
      const { offsets } = await producer.send({ ...options, messages: batch })
      const { topics } = await producer.metadata({ topics: [topic] })
      const chosen = batch.map(({ metadata }) => partitions[metadata])
      placed.push(...placesOf(chosen, offsets, topics.get(topic).partitionsCount))
    }
    return { placed }
  } finally {
    await producer.close()
  }
}

/**
 * Returns each record's partition and offset. The library reports only the base offset of each
 * partition, and the records of one request have consecutive offsets.
 */
function placesOf(partitions, offsets, partitionsCount) {
  const next = new Map(offsets.map(({ partition, offset }) => [partition, Number(offset)]))
  return partitions.map((chosen) => {
    const partition = chosen % partitionsCount
    const offset = next.get(partition)
    next.set(partition, offset + 1)
    return [partition, offset]
  })
}
