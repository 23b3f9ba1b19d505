// ReadShareGroupStateSummary: returns the start offset and epochs of share partitions, without
// their state batches (KIP-932).
import { ReadShareGroupStateSummary } from '../../../protocol/api/87-read-share-group-state-summary.ts'
import { handle } from './dispatch/handler.ts'
import { shareStateHandler } from './share/share-states.ts'

export const readShareGroupStateSummary = handle(
  ReadShareGroupStateSummary,
  '0-1',
  shareStateHandler('summary'),
)
