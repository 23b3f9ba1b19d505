// DeleteShareGroupState: deletes the state of share partitions when their group or its offsets are
// deleted (KIP-932).
import { DeleteShareGroupState } from '../../../protocol/api/86-delete-share-group-state.ts'
import { handle } from './dispatch/handler.ts'
import { shareStateHandler } from './share/share-states.ts'

export const deleteShareGroupState = handle(DeleteShareGroupState, '0', shareStateHandler('delete'))
