// The partition of each record that a task sends: by its key as in Java's clients, so that keys
// meet their partitions whoever produced them, and in turn without a key.
import { type Client, partitionOfKey } from '../../client/index.ts'
import type { OutgoingRecord } from '../task.ts'

export interface PartitionRecords {
  readonly topic: string
  readonly partition: number
  readonly records: readonly OutgoingRecord[]
}

export class Placement {
  readonly #client: Client
  readonly #maxAgeMs: number
  readonly #counts = new Map<string, { readonly partitions: number; readonly askedAt: number }>()
  #turn = 0

  /** New partitions of a topic get records within `maxAgeMs`. */
  constructor(client: Client, maxAgeMs: number) {
    this.#client = client
    this.#maxAgeMs = maxAgeMs
  }

  /** Keeps the order within each partition. Rejects with KafkaError, PeerError, ClientError. */
  async byPartition(records: readonly OutgoingRecord[]): Promise<PartitionRecords[]> {
    const counts = new Map<string, number>()
    for (const { topic, partition } of records) {
      if (partition === null && !counts.has(topic)) counts.set(topic, await this.#count(topic))
    }
    const places = new Map<string, PartitionRecords & { readonly records: OutgoingRecord[] }>()
    for (const record of records) {
      const { topic, key } = record
      const partition = record.partition ?? this.#choose(key, counts.get(topic)!)
      const place = places.get(`${topic} ${partition}`)
      if (place !== undefined) place.records.push(record)
      else places.set(`${topic} ${partition}`, { topic, partition, records: [record] })
    }
    return [...places.values()]
  }

  #choose(key: Uint8Array | null, partitions: number): number {
    return key === null ? this.#turn++ % partitions : partitionOfKey(key, partitions)
  }

  /** Creates the topic where the cluster does that for producers. */
  async #count(topic: string): Promise<number> {
    const askedAt = this.#client.clock.monotonic()
    const known = this.#counts.get(topic)
    if (known !== undefined && askedAt - known.askedAt < this.#maxAgeMs) return known.partitions
    this.#client.forget(topic)
    const partitions = (await this.#client.topic(topic, true)).partitions.length
    this.#counts.set(topic, { partitions, askedAt })
    return partitions
  }
}
