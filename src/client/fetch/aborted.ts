// Identifies the records of aborted transactions in fetched data. Brokers return these records too
// and list the aborted transactions in the Fetch response, so the consumer has to filter them out.
import {
  BatchView,
  CONTROL_TYPES,
  controlRecords,
  nextBatch,
} from '../../../protocol/records/index.ts'

export interface AbortedTransaction {
  readonly producerId: number
  readonly firstOffset: number
}

/**
 * Null is a visible record outside a transaction. At or after the last stable offset, such a record
 * is 'waiting', and a transactional one is 'undecided'.
 */
export type TransactionOutcome = 'committed' | 'aborted' | 'undecided' | 'waiting' | null

/** Returns what a batch is to read_committed consumers. */
export function outcomeOf(
  { isTransactional, baseOffset }: Pick<BatchView, 'isTransactional' | 'baseOffset'>,
  fetched: { readonly isUndecided: boolean; readonly isAborted: (offset: number) => boolean },
): TransactionOutcome {
  if (!isTransactional) return fetched.isUndecided ? 'waiting' : null
  return fetched.isUndecided ? 'undecided' : fetched.isAborted(baseOffset) ? 'aborted' : 'committed'
}

/**
 * Returns a function that checks whether an offset in the fetched `bytes` belongs to an aborted
 * transaction.
 */
export function createAbortedFilter(
  bytes: Uint8Array,
  aborted: readonly AbortedTransaction[],
): (offset: number) => boolean {
  if (aborted.length === 0) return () => false
  const pending = aborted.toSorted((one, other) => other.firstOffset - one.firstOffset)
  const open = new Set<number>()
  const ranges: (readonly [first: number, last: number])[] = []
  const batch = new BatchView(bytes)
  for (let at = 0, size = nextBatch(bytes, 0, bytes.length); size > 0;) {
    batch.at(bytes, at)
    const { producerId, baseOffset, lastOffset } = batch
    while (pending.length > 0 && pending.at(-1)!.firstOffset <= lastOffset) {
      open.add(pending.pop()!.producerId)
    }
    if (batch.isControl) {
      if (controlRecords(batch)?.[0]?.type === CONTROL_TYPES.abort) open.delete(producerId)
    } else if (batch.isTransactional && open.has(producerId)) ranges.push([baseOffset, lastOffset])
    at += size
    size = nextBatch(bytes, at, bytes.length)
  }
  return (offset) => ranges.some(([first, last]) => first <= offset && offset <= last)
}
