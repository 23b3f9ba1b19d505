// BrokerHeartbeat: a broker is alive, and says whether it wants to serve or to stop.
import { CALLS } from '../controller/calls.ts'
import { TIMED_OUT } from '../controller/request-errors.ts'
import { askHere, handleCall } from './call-handlers.ts'

export const brokerHeartbeat = handleCall('brokerHeartbeat', (context, request) =>
  context.connection.heartbeatFrom(request.brokerId)
    ? askHere(context, 'brokerHeartbeat', request)
    : CALLS.brokerHeartbeat.refuse(request, TIMED_OUT, context.version),
)
