// Determines whether a record in a log belongs to an aborted transaction.
import type { View } from './tables.ts'

/**
 * Returns whether the next marker from the record's producer is an abort marker. `log` is the node
 * and the partition, such as `1/orders-0`.
 */
export function isAborted(
  view: View,
  log: string,
  offset: number,
  record = view.records.get(`${log}/${offset}`),
): boolean {
  if (record?.isTransactional !== true || record.marker !== null) return false
  const end = view.logs.get(log)?.end ?? 0
  for (let next = offset + 1; next < end; next++) {
    const later = view.records.get(`${log}/${next}`)
    if (later?.producer === record.producer && later.marker !== null)
      return later.marker === 'abort'
  }
  return false
}
