// BrokerHeartbeat: a broker is alive, and says whether it wants to serve or to stop.
import { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { errors } from '../../../protocol/errors.ts'
import { passOn, refusal } from './ask-active-controller.ts'
import { handle, type RequestContext } from './handler.ts'
import { isNode } from './rights.ts'

type Request = RequestOf<typeof BrokerHeartbeat>
type Reply = ResponseDraft<typeof BrokerHeartbeat>

export const brokerHeartbeat = handle(
  BrokerHeartbeat,
  '0-2',
  (context: RequestContext<Reply>, request: Request) => {
    // Who may not speak for a broker takes no place from it.
    if (!isNode(context)) return refusal(errors.CLUSTER_AUTHORIZATION_FAILED)
    if (!context.connection.heartbeatFrom(request.brokerId)) {
      return refusal(errors.REQUEST_TIMED_OUT)
    }
    return passOn(context, 'brokerHeartbeat', request)
  },
)
