// Creates, feeds and reads a topic over direct connections, which no disturbance affects.
import { buildBatch, CreateTopics, errors } from '../../../protocol/index.ts'
import { codecs } from '../../support/batches.ts'
import { sleep } from '../../support/until.ts'
import type { ClusterClient } from '../apache-kafka/cluster-client.ts'

/** With several records in a batch, a consumer can fail in the middle of one. */
const BATCH_RECORDS = 3
let created = 0

export class Topic {
  readonly name = `topic-${created++}`
  /** For each partition, the indexes of the acknowledged records. */
  written: number[][] = []
  readonly #client: ClusterClient
  #isFeeding = false

  constructor(client: ClusterClient) {
    this.#client = client
  }

  /** Also succeeds if a client has auto-created the topic. */
  async create(numPartitions = 1): Promise<void> {
    const { name } = this
    const topics = [{ name, numPartitions, replicationFactor: -1, assignments: [], configs: [] }]
    await this.#client.retry(
      `CreateTopics of ${name}`,
      async (node) => (await this.#client.send(node, CreateTopics, 7, { topics }))?.topics[0],
      errors.TOPIC_ALREADY_EXISTS,
    )
    await this.#client.waitFor('a leader', ({ leaderId }) => leaderId > 0, name)
    this.written = Array.from({ length: numPartitions }, () => [])
  }

  feed(intervalMs = 1000): void {
    this.#isFeeding = true
    for (const partition of this.written.keys()) void this.#feedPartition(partition, intervalMs)
  }

  stopFeeding(): void {
    this.#isFeeding = false
  }

  /** Fetches the first partition from offset 0, which retention may have deleted. */
  read() {
    const fetch = (node: number) => this.#client.fetch(node, { topic: this.name, partition: 0 })
    return this.#client.retry(`Fetch of ${this.name}`, fetch, errors.OFFSET_OUT_OF_RANGE)
  }

  /** Never resends a record, so that every repeated record is the consumer's. */
  async #feedPartition(partition: number, intervalMs: number): Promise<void> {
    let node = (await this.#client.describe(1, this.name))[partition]?.leaderId ?? 1
    let next = 0
    while (this.#isFeeding) {
      const indexes = Array.from({ length: BATCH_RECORDS }, () => next++)
      const records = indexes.map((index) => {
        return { timestamp: Date.now(), key: null, value: Buffer.from(`${partition} ${index}`) }
      })
      const batch = buildBatch(records, {}, codecs)
      const result = await this.#client.produce(node, { topic: this.name, partition }, batch)
      if (result?.errorCode !== errors.NONE) node = (node % this.#client.running().length) + 1
      else for (const index of indexes) this.written[partition]!.push(index)
      await sleep(intervalMs)
    }
  }
}
