// Saves which records the waits of a set-up have returned, so that a test's wait skips them.
import type { ProducedRecords } from '../../waits/produced-records.ts'
import type { ReturnedPosition } from '../../waits/returned-records.ts'
import type { Part } from '../part.ts'

export interface Waits {
  readonly produced: ProducedRecords
  returned(): Iterable<ReturnedPosition>
  setReturned(positions: Iterable<ReturnedPosition>): void
}

export function waitsPart(waits: Waits): Part<ReturnedPosition> {
  return {
    save: () => new Map(Array.from(waits.returned(), (one) => [JSON.stringify(one), one])),
    restore: (_, saved) => waits.setReturned(saved?.values() ?? []),
  }
}
