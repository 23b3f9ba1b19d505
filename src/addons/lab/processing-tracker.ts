// Tracks how one group processes the records of one topic. Kafka knows only the committed offset,
// so it cannot tell which records were processed twice or skipped.
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { matchesWrite } from './loss.ts'
import { textOf } from './record-rows.ts'
import type { TableStore, WorkRow } from './tables.ts'

const UNTOUCHED = { times: 0, heldBy: null, isOvertaken: false }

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
    const row = this.#rowOf(record)
    this.#tableStore.set('work', this.#recordIdOf(record), { ...row, heldBy: consumer })
  }

  finish(record: ConsumedRecord, consumer: string): void {
    const { times, heldBy, isOvertaken, ...identity } = this.#rowOf(record)
    this.#tableStore.set('work', this.#recordIdOf(record), {
      ...identity,
      times: times + 1,
      heldBy: heldBy === consumer ? null : heldBy,
      isOvertaken: times === 0 ? this.#isOutOfOrder(record) : isOvertaken,
    })
  }

  #rowOf(record: ConsumedRecord): WorkRow {
    const { key, value, timestamp } = record
    const fresh = { ...UNTOUCHED, key: textOf(key), value: textOf(value), timestamp }
    const known = this.#tableStore.get('work', this.#recordIdOf(record))
    return known !== undefined && matchesWrite(known, fresh) ? known : fresh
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
