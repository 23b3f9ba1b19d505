// WriteShareGroupState: a partition leader persists the delivery state of a share partition's
// records (KIP-932).
import { WriteShareGroupState } from '../../../protocol/api/85-write-share-group-state.ts'
import { handle } from './dispatch/handler.ts'
import { shareStateHandler } from './share/share-states.ts'

export const writeShareGroupState = handle(WriteShareGroupState, '0-1', shareStateHandler('write'))
