// UnregisterBroker: forgets a broker that will not come back (KIP-631); asks the controller.
import { UnregisterBroker } from '../../../protocol/api/64-unregister-broker.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof UnregisterBroker>
type Reply = ResponseDraft<typeof UnregisterBroker>

export const unregisterBroker = handle(
  UnregisterBroker,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    askController(context, 'unregisterBroker', request),
)
