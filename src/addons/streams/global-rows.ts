// Decides which records of its topic a global table stores, on a cluster and in the test driver.
import type { Warnings } from '../../../base/warnings.ts'
import { type ErrorPolicy, unreadableError } from './failure-policy.ts'
import type { DropReason } from './processor.ts'
import type { RecordCounts } from './record-counts.ts'
import { type InputRecord, RecordQueue } from './record-queue.ts'
import type { SourceNode } from './topology.ts'

export interface GlobalRowOptions {
  readonly unreadable: ErrorPolicy
  readonly counts: RecordCounts
  readonly dropped: Partial<Record<DropReason, number>>
  readonly warnings: Warnings
}

/** There are no dead letters, because every instance would send them again at every start. */
export function globalRowFilter(
  source: SourceNode,
  { unreadable, counts, dropped, warnings }: GlobalRowOptions,
): (row: InputRecord) => boolean {
  const effect = unreadable === 'fail' ? 'will fail the lookups of a key' : 'skips a record'
  const untimed = { ...source, timestamp: () => 0 }
  const queue = new RecordQueue(source.topics[0]!, [untimed], (...failure) => {
    const { message } = unreadableError(...failure)
    warnings.raise(`unreadable ${source.name}`, `A global table ${effect}, because ${message}`)
  })
  return (row) => {
    queue.add([row])
    const isAccepted = queue.peek() !== null || unreadable === 'fail'
    queue.drop()
    const reason = !isAccepted ? 'unreadable' : row.key === null ? 'null-key-or-value' : null
    if (reason !== null) dropped[reason] = (dropped[reason] ?? 0) + 1
    counts.steps.get(source.name)![reason === null ? 'out' : 'in']++
    return reason === null
  }
}
