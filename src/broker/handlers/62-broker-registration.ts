// BrokerRegistration: a broker that has started joins the cluster, fenced at first.
import { BrokerRegistration } from '../../../protocol/api/62-broker-registration.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askActiveController } from './ask-active-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof BrokerRegistration>
type Reply = ResponseDraft<typeof BrokerRegistration>

export const brokerRegistration = handle(
  BrokerRegistration,
  '0-4',
  (context: RequestContext<Reply>, request: Request) =>
    askActiveController(context, 'registerBroker', request),
)
