// Fails `samsa produce` if the topic's retention would delete its records at once.
import { StartFailure } from '../../../base/start-failure.ts'
import type { Client, ProducerRecord } from '../../client/index.ts'
import { partitionFor, type Partitioning } from '../../client/partitioner.ts'
import { expiryProblem } from '../../client/readers/expiry.ts'
import { timestampRetentionMs } from '../../client/admin/retention.ts'
import type { Generation } from './generate-options.ts'
import type { InputRecord } from './sender.ts'

export type Batches = AsyncIterable<Iterable<InputRecord>> | Iterable<Iterable<InputRecord>>
type ApplyOptions = (record: ProducerRecord) => ProducerRecord

/** Returns a stand-in for the last generated record, which is the newest. */
export function generatedPreview({ count, rate, startMs }: Generation): Batches | undefined {
  if (startMs === undefined || count === 0) return undefined
  const timestamp = startMs + (count - 1) * (rate === undefined ? 1 : 1000 / rate)
  return [[{ line: count, record: { key: null, value: null, timestamp } }]]
}

/**
 * Returns `batches` under a check that fails after the last one. `preview` has the same records,
 * and is checked before this resolves. Rejects with StartFailure.
 */
export async function withTimestampCheck(
  { client, topic, partitioning, applyOptions }: Destination,
  batches: Batches,
  preview: Batches | undefined,
): Promise<Batches> {
  function* noted(check: TimestampCheck, batch: Iterable<InputRecord>): Generator<InputRecord> {
    for (const input of batch) {
      const { record } = input
      if (record !== undefined && !('message' in record)) check.add(applyOptions(record))
      yield input
    }
  }
  const before = new TimestampCheck(client, topic, partitioning)
  for await (const batch of preview ?? []) {
    Array.from(noted(before, batch), () => undefined)
    if (!(await before.update())) return batches
  }
  await before.rejectIfExpired('Nothing was sent')
  return (async function* () {
    const after = new TimestampCheck(client, topic, partitioning)
    let isNeeded = true
    for await (const batch of batches) {
      yield isNeeded ? noted(after, batch) : batch
      isNeeded &&= await after.update()
    }
    await after.rejectIfExpired('The records will not stay')
  })()
}

interface Destination {
  readonly client: Client
  readonly topic: string
  /** The state with which the producer starts. */
  readonly partitioning: Partitioning
  readonly applyOptions: ApplyOptions
}

class TimestampCheck {
  readonly #client: Client
  readonly #topic: string
  readonly #partitioning: Partitioning
  /** The newest timestamp of each partition. */
  readonly #newest = new Map<number, number>()
  /** The records of the current batch. */
  #added: ProducerRecord[] = []
  /** Undefined until the topic has been described. */
  #retentionMs: number | undefined

  constructor(client: Client, topic: string, partitioning: Partitioning) {
    this.#client = client
    this.#topic = topic
    this.#partitioning = { ...partitioning }
  }

  add(record: ProducerRecord): void {
    this.#added.push(record)
  }

  /** Call this after each batch. Returns false once it is known that there is nothing to check. */
  async update(): Promise<boolean> {
    const records = this.#added
    this.#added = []
    if (records.length === 0) return this.#retentionMs !== Infinity
    try {
      // Sending would create the topic too, and only then is its retention known.
      const found = await this.#client.topic(this.#topic, true)
      this.#retentionMs ??= await timestampRetentionMs(this.#client, this.#topic)
      for (const { key = null, value, partition = null, timestamp = -1 } of records) {
        const index = partitionFor({ key, value, partition }, found, this.#partitioning)
        if (index >= found.partitions.length) continue
        // A record without a timestamp is as old as its segment's file.
        const time = timestamp < 0 ? Infinity : timestamp
        this.#newest.set(index, Math.max(this.#newest.get(index) ?? 0, time))
      }
    } catch {
      // A producer need not be allowed to describe the topic. Sending reports any other error.
      this.#retentionMs = Infinity
    }
    return this.#retentionMs !== Infinity
  }

  /** `outcome` says what has become of the records. Rejects with StartFailure. */
  async rejectIfExpired(outcome: string): Promise<void> {
    const retentionMs = this.#retentionMs ?? Infinity
    const problem = await expiryProblem(this.#client, this.#topic, this.#newest, retentionMs)
    if (problem !== undefined) throw new StartFailure(`${outcome}: the ${problem}`)
  }
}
