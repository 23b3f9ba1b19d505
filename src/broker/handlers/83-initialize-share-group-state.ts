// InitializeShareGroupState: creates the persistent state of share partitions (KIP-932).
import { InitializeShareGroupState } from '../../../protocol/api/83-initialize-share-group-state.ts'
import { handle } from './dispatch/handler.ts'
import { shareStateHandler } from './share/share-states.ts'

export const initializeShareGroupState = handle(
  InitializeShareGroupState,
  '0',
  shareStateHandler('initialize'),
)
