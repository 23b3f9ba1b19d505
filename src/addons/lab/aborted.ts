// Which records of a log belong to a transaction that was aborted.
import type { View } from './tables.ts'

/** `log`: node and partition, as 1/orders-0. The next marker of the same producer decides. */
export function isAborted(view: View, log: string, offset: number): boolean {
  const record = view.records.get(`${log}/${offset}`)
  if (record?.isTransactional !== true || record.marker !== null) return false
  const end = view.logs.get(log)?.end ?? 0
  for (let next = offset + 1; next < end; next++) {
    const later = view.records.get(`${log}/${next}`)
    if (later?.producer === record.producer && later.marker !== null)
      return later.marker === 'abort'
  }
  return false
}
