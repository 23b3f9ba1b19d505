// Remembers which records the fixture's `produce` has written, and which of them precede the running
// test, so that a wait without a predicate or count does not take them for the application's.
import { binarySearch } from '../../../base/arrays.ts'
import { getOrCreate } from '../../../base/maps.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Uuid } from '../../../base/uuid.ts'
import type { ProduceResult } from '../../client/producer/produce.ts'
import type { RecordPlace } from './returned-records.ts'

const MAX_BATCHES = 1_000_000

export interface ProducedBatch {
  /** Identifies the batch when a reset moves it to another offset. */
  readonly id: number
  readonly topic: string
  readonly partition: number
  /** Follows the last record. */
  readonly offset: number
  readonly count: number
}

interface ProducedToTopic {
  readonly id: Uuid | undefined
  /** The batches are sorted by offset. */
  readonly partitions: Map<number, ProducedBatch[]>
}

export class ProducedRecords {
  readonly #topics = new Map<string, ProducedToTopic>()
  readonly #idOf: (topic: string) => Uuid | undefined
  #size = 0
  #nextId = 0
  #firstIdOfTest = 0

  /** `idOf` returns undefined while the topic's ID is unknown, as during an outage. */
  constructor(idOf: (topic: string) => Uuid | undefined) {
    this.#idOf = idOf
  }

  add(topic: string, results: readonly ProduceResult[]): void {
    for (const { partition, baseOffset, count } of results)
      this.#insert({ id: this.#nextId, topic, partition, offset: baseOffset + count, count })
  }

  /** Makes all records so far precede the test. */
  testStarts(): void {
    this.#firstIdOfTest = this.#nextId
  }

  precedesTest(topic: string, { partition, offset }: RecordPlace): boolean {
    if (this.#size > MAX_BATCHES)
      throw usageFailure(`The fixture has produced more than ${MAX_BATCHES} batches. Call reset().`)
    const batches = this.#ofTopic(topic)?.partitions.get(partition) ?? []
    const batch = batches[indexAfter(batches, offset)]
    if (batch === undefined || offset < batch.offset - batch.count) return false
    return batch.id < this.#firstIdOfTest
  }

  batches(): ProducedBatch[] {
    return [...this.#topics.keys()].flatMap((topic) =>
      [...(this.#ofTopic(topic)?.partitions.values() ?? [])].flat(),
    )
  }

  /** Keeps only these batches, which precede the test. */
  restore(batches: Iterable<ProducedBatch>): void {
    this.#topics.clear()
    this.#size = 0
    for (const batch of batches) this.#insert(batch)
    this.testStarts()
  }

  #insert(batch: ProducedBatch): void {
    if (++this.#size > MAX_BATCHES) return
    const { id, topic, partition, offset } = batch
    const ofTopic = this.#ofTopic(topic) ?? { id: this.#idOf(topic), partitions: new Map() }
    this.#topics.set(topic, ofTopic)
    const batches = getOrCreate(ofTopic.partitions, partition, (): ProducedBatch[] => [])
    batches.splice(indexAfter(batches, offset), 0, batch)
    this.#nextId = Math.max(this.#nextId, id + 1)
  }

  /** A topic that was deleted and created again has other records at the same offsets. */
  #ofTopic(topic: string): ProducedToTopic | undefined {
    const known = this.#topics.get(topic)
    return known && (this.#idOf(topic) ?? known.id) === known.id ? known : undefined
  }
}

/** Returns the index of the first batch that ends after this offset. */
function indexAfter(batches: readonly ProducedBatch[], offset: number): number {
  return binarySearch(batches.length, (index) => batches[index]!.offset <= offset)
}
