// ControllerRegistration: another voter of the quorum says where its controller listens (KIP-919).
import { ControllerRegistration } from '../../../protocol/api/70-controller-registration.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askActiveController } from './ask-active-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof ControllerRegistration>
type Reply = ResponseDraft<typeof ControllerRegistration>

export const controllerRegistration = handle(
  ControllerRegistration,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    askActiveController(context, 'registerController', request),
)
