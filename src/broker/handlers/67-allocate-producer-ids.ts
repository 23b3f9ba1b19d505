// AllocateProducerIds: a broker needs the next block of producer ids.
import { AllocateProducerIds } from '../../../protocol/api/67-allocate-producer-ids.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askActiveController } from './ask-active-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof AllocateProducerIds>
type Reply = ResponseDraft<typeof AllocateProducerIds>

export const allocateProducerIds = handle(
  AllocateProducerIds,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    askActiveController(context, 'allocateProducerIds', request),
)
