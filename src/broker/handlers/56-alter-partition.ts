// AlterPartition: the leader of partitions says who is in sync with it.
import { AlterPartition } from '../../../protocol/api/56-alter-partition.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askActiveController } from './ask-active-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof AlterPartition>
type Reply = ResponseDraft<typeof AlterPartition>

export const alterPartition = handle(
  AlterPartition,
  '2-3',
  (context: RequestContext<Reply>, request: Request) =>
    askActiveController(context, 'alterPartition', request),
)
