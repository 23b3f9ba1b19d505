// Error handling in table operators, for when a user's function throws on the value of a row.
import { isStreamsError, messageOf, StreamsError } from '../errors.ts'
import type { OperatorContext } from '../processor.ts'
import type { Change } from '../record.ts'
import type { RowVersion, TableView, ValueGetter } from './table-view.ts'

/** The information that a table's downstream operators need in its changes. */
export interface ChangeNeeds {
  sendsOldValues: boolean
  /**
   * True if a table-table join follows, which has to remove the previous result of a failed row.
   */
  retractsFailedRows: boolean
}

/**
 * Returns the mapped change, or null if the record failed and there is nothing to forward.
 *
 * Old values are not stored but computed again, so a value that failed fails a second time when its
 * row is next updated. To keep that update, and to keep downstream aggregates correct, a failed
 * value counts as a missing row both times: the previous result is retracted when the value
 * arrives, and nothing is retracted when it is replaced.
 */
export function mapChange<V, VR>(
  context: Pick<OperatorContext, 'reportFailure' | 'ignoreFailure'>,
  change: Change<V>,
  map: (value: V | null) => VR | null,
  { sendsOldValues, retractsFailedRows }: Readonly<ChangeNeeds>,
): Change<VR> | null {
  let newValue: VR | null = null
  let oldValue: VR | null = null
  let hasFailed = false
  try {
    newValue = map(change.newValue)
  } catch (error) {
    context.reportFailure(error)
    hasFailed = true
  }
  try {
    if (sendsOldValues) oldValue = map(change.oldValue)
  } catch (error) {
    context.ignoreFailure(error)
  }
  const needsRetraction = sendsOldValues ? oldValue !== null : retractsFailedRows
  return hasFailed && !needsRetraction ? null : { newValue, oldValue }
}

/**
 * Computes a row for a lookup. If that fails, the error names the row as the cause, not the record
 * that looked it up.
 */
export function computeRow<V>(context: OperatorContext, compute: () => V): V {
  try {
    return compute()
  } catch (error) {
    context.ignoreFailure(error)
    const what = 'the table row that this record joins with could not be computed'
    throw new StreamsError('PROCESSING_FAILED', `${what}: ${messageOf(error)}`, error)
  }
}

/**
 * Returns a lookup function for table-table joins. If computing a row's value fails, the function
 * treats the row as missing.
 */
export function tolerantGetter<K, V>(
  context: OperatorContext,
  table: TableView<K, V>,
  version: RowVersion = 'emitted',
): ValueGetter<K, V> {
  const get = table.getter(context, version)
  return (key) => {
    try {
      return get(key)
    } catch (error) {
      // A row that cannot be computed was already reported when it was written. Other errors, such
      // as an unreadable store, have not been reported yet.
      if (!isStreamsError(error, 'PROCESSING_FAILED')) throw error
      return null
    }
  }
}
