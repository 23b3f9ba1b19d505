// Reports the updates that leave a table's processor to the meetings that they enter.
import type { AnyRecord, Change } from './record.ts'
import type { KeyWatches } from './meetings.ts'
import { idEncoderOf } from './binary-serde.ts'

type Forward = (record: AnyRecord, childName?: string) => void

export function watchRows(watches: ReturnType<KeyWatches['rowsOf']>, forward: Forward): Forward {
  if (watches.length === 0) return forward
  const idOf = idEncoderOf(watches[0]!.key)
  return (record, childName) => {
    const id = idOf(record.key)
    const isDeleted = (record.value as Change<unknown>).newValue === null
    for (const { watch } of watches) {
      if (isDeleted) watch.remove(id)
      else watch.enter(id, record.timestamp, true)
    }
    forward(record, childName)
  }
}
