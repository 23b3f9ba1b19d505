// Builds transaction markers. A marker is a control batch with one record, which ends a transaction
// in each partition that it wrote to. `endTxnMarker` in producers.ts parses it.
import { buildControlBatch, CONTROL_TYPES } from '../../protocol/records/control.ts'
import { putInt16, putInt32 } from '../../protocol/records/int.ts'

export interface TxnMarker {
  readonly producerId: number
  readonly producerEpoch: number
  /** The leader epoch of the coordinator's partition. Markers with an older epoch are fenced. */
  readonly coordinatorEpoch: number
  readonly isCommit: boolean
}

export function txnMarkerBatch(marker: TxnMarker, timestampMs: number): Buffer {
  const { producerId, producerEpoch, coordinatorEpoch, isCommit } = marker
  const value = Buffer.allocUnsafe(6)
  putInt16(value, 0, 0)
  putInt32(value, 2, coordinatorEpoch)
  const type = isCommit ? CONTROL_TYPES.commit : CONTROL_TYPES.abort
  const fields = { producerId, producerEpoch, transactional: true }
  return buildControlBatch([{ type, value }], timestampMs, fields)
}
