// Saves which of a set-up's records the fixture has produced, so that a test's wait skips them.
import type { ProducedBatch, ProducedRecords } from '../../waits/produced-records.ts'
import type { Entries, Part, Target } from '../part.ts'
import type { SavedLogs } from '../saved-logs.ts'

export class ProducedPart implements Part<ProducedBatch> {
  readonly #produced: ProducedRecords
  /** By the logs of a topic that `declareCurrentTopics()` has kept, which no saved state has. */
  readonly #kept = new WeakMap<object, readonly ProducedBatch[]>()

  constructor(produced: ProducedRecords) {
    this.#produced = produced
  }

  save(): Entries<ProducedBatch> {
    return new Map(this.#produced.batches().map((batch) => [String(batch.id), batch]))
  }

  /** Call this with logs that have just been copied. */
  keep(logs: SavedLogs): void {
    const batches = Map.groupBy(this.#produced.batches(), ({ topic }) => topic)
    for (const [topic, ofTopic] of logs) this.#kept.set(ofTopic, batches.get(topic) ?? [])
  }

  restore({ logs }: Target, saved?: Entries<ProducedBatch>): void {
    const batches = Map.groupBy(saved?.values() ?? [], ({ topic }) => topic)
    this.#produced.restore(
      [...logs].flatMap(([topic, ofTopic]) => this.#kept.get(ofTopic) ?? batches.get(topic) ?? []),
    )
  }
}
