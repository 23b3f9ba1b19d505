// Checks the final log contents. Every acknowledged record must appear exactly once and in order,
// and each transaction must be in all partitions or in none.
import { pushAll } from '../../../base/arrays.ts'
import { endTxnMarker } from '../../../storage/producers/producers.ts'
import { batchesIn, recordsIn } from '../clients/batches.ts'
import type { TxnOutcome } from '../clients/transactor.ts'

export interface StoredRecord {
  readonly offset: number
  readonly key: string
  readonly value: string
  /** Whether the record's transaction was aborted, which hides it from read_committed consumers. */
  isAborted: boolean
}

/** Returns all data records in a partition's log. Throws if a transaction is still open. */
export function storedRecords(name: string, log: Uint8Array): readonly StoredRecord[] {
  const stored: StoredRecord[] = []
  const open = new Map<number, StoredRecord[]>()
  for (const batch of batchesIn(log)) {
    const { producerId } = batch
    if (batch.isControl) {
      const isAborted = endTxnMarker(batch)?.isAbort === true
      for (const record of open.get(producerId) ?? []) record.isAborted = isAborted
      open.delete(producerId)
      continue
    }
    const records = recordsIn(batch.buffer.subarray(batch.start, batch.end)).map(
      ({ offset, key, value }) => ({
        offset,
        key: String(key),
        value: String(value),
        isAborted: false,
      }),
    )
    pushAll(stored, records)
    if (!batch.isTransactional) continue
    open.set(producerId, [...(open.get(producerId) ?? []), ...records])
  }
  if (open.size > 0) throw new Error(`${name}: a transaction was never committed or aborted`)
  return stored
}

export function committedValues(records: readonly StoredRecord[]): string[] {
  return records.filter(({ isAborted }) => !isAborted).map(({ value }) => value)
}

/**
 * Checks that a producer's values appear exactly once and in order. `sent` is the number of values
 * that producer `id` sent to this partition.
 */
export function checkOrder(
  name: string,
  values: readonly string[],
  { id, sent }: { readonly id: number; readonly sent: number },
): void {
  const own = values.filter((value) => value.startsWith(`${id}:`))
  const wanted = Array.from({ length: sent }, (_, n) => `${id}:${n}`)
  const missing = wanted.findIndex((value, n) => own[n] !== value)
  if (missing < 0 && own.length === sent) return
  const at = missing < 0 ? sent : missing
  const problem =
    missing < 0
      ? `${own[at]} is a duplicate or was never sent`
      : `${wanted[at]} is missing or out of order`
  const there = own.slice(Math.max(0, at - 1), at + 3).join(' ')
  throw new Error(`${name}: ${problem} (nearby values: ${there})`)
}

export function checkTransactions(
  partitions: readonly (readonly string[])[],
  outcomes: ReadonlyMap<string, TxnOutcome>,
): void {
  for (const [value, outcome] of outcomes) {
    const counts = partitions.map((values) => values.filter((one) => one === value).length)
    const allowed = outcome === 'committed' ? [1] : outcome === 'aborted' ? [0] : [0, 1]
    const isWhole = new Set(counts).size === 1 && allowed.includes(counts[0]!)
    if (!isWhole)
      throw new Error(
        `the transaction that wrote ${value} has the outcome "${outcome}", but the ` +
          `partitions contain the value ${counts.join(' and ')} times`,
      )
  }
}
