// Buffers the output of a task until it is flushed: the records for sink topics, and the latest
// change of each key in each changelog.
import type { ProducerRecord } from '../../../client/producer.ts'
import { invalid, kindOf } from '../arguments.ts'
import { keyOf } from '../state/state-store.ts'
import type { OutgoingRecord } from '../task.ts'
import type { TopicWatch } from './topic-watch.ts'

export class Outbox {
  readonly #watch: TopicWatch
  #records: OutgoingRecord[] = []
  readonly #changes = new Map<string, Map<string, OutgoingRecord>>()
  #bytes = 0

  constructor(watch: TopicWatch) {
    this.#watch = watch
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Buffers an output record. `topic` is the name on the cluster. Throws StreamsError. */
  add(topic: string, record: OutgoingRecord): void {
    this.#records.push(writable(topic, record, this.#watch))
    this.#bytes += sizeOf(record)
  }

  /** Buffers a changelog record. It replaces any unflushed record with the same key. */
  change(record: OutgoingRecord): void {
    const place = `${record.topic} ${record.partition}`
    let changes = this.#changes.get(place)
    if (changes === undefined) this.#changes.set(place, (changes = new Map()))
    const key = keyOf(record.key!)
    // Delete first, so that the changelog is ordered by each key's latest change.
    changes.delete(key)
    changes.set(key, writable(record.topic, record, this.#watch))
    this.#bytes += sizeOf(record)
  }

  take(): { results: OutgoingRecord[]; changes: OutgoingRecord[] } {
    const results = this.#records
    const changes = [...this.#changes.values()].flatMap((ofStore) => [...ofStore.values()])
    this.#records = []
    this.#changes.clear()
    this.#bytes = 0
    return { results, changes }
  }
}

/**
 * Validates a record and prepares it for the producer. Timestamps and headers come from the user's
 * code, which may be plain JavaScript.
 */
function writable(
  topic: string,
  record: OutgoingRecord,
  watch: TopicWatch,
): OutgoingRecord & ProducerRecord {
  const { partition, key, value, headers } = record
  const timestamp = Math.trunc(record.timestamp) || 0
  if (!Number.isSafeInteger(timestamp)) {
    throw invalid(
      `Invalid timestamp ${timestamp} in a record for topic ${topic}: expected a safe integer`,
    )
  }
  for (const header of headers) {
    const isBytes = header.value === null || ArrayBuffer.isView(header.value)
    if (typeof header.key === 'string' && isBytes) continue
    const found = `${kindOf(header.key)} and ${kindOf(header.value)}`
    throw invalid(
      `Invalid header in a record for topic ${topic}: expected a string key and a Uint8Array ` +
        `or null value, but got ${found}`,
    )
  }
  const mayCreate = watch.has(topic) ? watch.refuseCreation : undefined
  return { topic, partition, key, value, timestamp, headers, mayCreate }
}

function sizeOf({ key, value }: OutgoingRecord): number {
  return (key?.length ?? 0) + (value?.length ?? 0) + 50
}
