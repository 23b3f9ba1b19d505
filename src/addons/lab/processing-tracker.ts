// Tracks how one group processes the records of one topic. Kafka knows only the committed offset,
// so it cannot tell which records were processed twice or skipped.
import type { ConsumedRecord } from '../../client/consume.ts'
import type { TableStore, WorkRow } from './tables.ts'

const UNTOUCHED: WorkRow = { times: 0, heldBy: null, isOvertaken: false }

export class ProcessingTracker {
  readonly #tableStore: TableStore
  readonly #prefix: string
  /** The timestamp of the newest processed record of each key. */
  readonly #newestByKey = new Map<string, number>()

  constructor(tableStore: TableStore, group: string, topic: string) {
    this.#tableStore = tableStore
    this.#prefix = `${group}/${topic}`
  }

  hold(record: ConsumedRecord, consumer: string): void {
    const place = this.#recordIdOf(record)
    const row = this.#tableStore.get('work', place) ?? UNTOUCHED
    this.#tableStore.set('work', place, { ...row, heldBy: consumer })
  }

  finish(record: ConsumedRecord, consumer: string): void {
    const place = this.#recordIdOf(record)
    const { times, heldBy, isOvertaken } = this.#tableStore.get('work', place) ?? UNTOUCHED
    this.#tableStore.set('work', place, {
      times: times + 1,
      heldBy: heldBy === consumer ? null : heldBy,
      isOvertaken: times === 0 ? this.#isOutOfOrder(record) : isOvertaken,
    })
  }

  #isOutOfOrder(record: ConsumedRecord): boolean {
    if (record.key === null) return false
    const key = Buffer.from(record.key).toString()
    if (record.timestamp < (this.#newestByKey.get(key) ?? 0)) return true
    this.#newestByKey.set(key, record.timestamp)
    return false
  }

  #recordIdOf({ partition, offset }: ConsumedRecord): string {
    return `${this.#prefix}-${partition}/${offset}`
  }
}
