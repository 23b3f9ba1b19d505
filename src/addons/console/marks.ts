// Refreshes the transaction marks of rows, for the live stream and for the page.
import type { RecordRow, TransactionOutcome } from './contract.ts'

/** Looks up the marks of `records`, and returns a function that applies them to a row. */
export async function currentMarks(
  records: readonly Pick<RecordRow, 'partition' | 'offset'>[],
  lookUp: (of: { partition: number; offsets: number[] }) => Promise<readonly TransactionOutcome[]>,
): Promise<(row: RecordRow) => RecordRow> {
  const marks = new Map<string, RecordRow['transaction']>()
  for (const partition of new Set(records.map((one) => one.partition))) {
    const offsets = records.filter((one) => one.partition === partition).map((one) => one.offset)
    // A record outside a transaction loses its mark when it stops waiting.
    for (const offset of offsets) marks.set(`${partition}:${offset}`, undefined)
    for (const { offset, transaction } of await lookUp({ partition, offsets }))
      marks.set(`${partition}:${offset}`, transaction)
  }
  return (row) => {
    const id = `${row.partition}:${row.offset}`
    return marks.has(id) ? { ...row, transaction: marks.get(id) } : row
  }
}
