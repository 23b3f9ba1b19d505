// ListPartitionReassignments: partitions that are on their way to other brokers (KIP-455); asks the
// controller, because a tool that has just begun one asks any broker whether it has ended.
import { ListPartitionReassignments } from '../../../protocol/api/46-list-partition-reassignments.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof ListPartitionReassignments>
type Reply = ResponseDraft<typeof ListPartitionReassignments>

export const listPartitionReassignments = handle(
  ListPartitionReassignments,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    askController(context, 'listPartitionReassignments', request),
)
