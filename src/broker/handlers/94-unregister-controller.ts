// UnregisterController: forgets a controller that will not come back; asks the active one.
import { UnregisterController } from '../../../protocol/api/94-unregister-controller.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof UnregisterController>
type Reply = ResponseDraft<typeof UnregisterController>

export const unregisterController = handle(
  UnregisterController,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    askController(context, 'unregisterController', request),
)
