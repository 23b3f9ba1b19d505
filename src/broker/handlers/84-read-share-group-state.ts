// ReadShareGroupState: a partition leader loads the state of a share partition (KIP-932).
import { ReadShareGroupState } from '../../../protocol/api/84-read-share-group-state.ts'
import { handle } from './dispatch/handler.ts'
import { shareStateHandler } from './share/share-states.ts'

export const readShareGroupState = handle(ReadShareGroupState, '0', shareStateHandler('read'))
