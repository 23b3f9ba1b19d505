// BrokerHeartbeat: a broker tells the controller that it is alive, and whether it wants to be
// unfenced or to shut down.
import { CALLS } from '../controller/calls.ts'
import { TIMED_OUT } from '../controller/request-errors.ts'
import { handleLocally, handleCall } from './controller/call-handlers.ts'

export const brokerHeartbeat = handleCall('brokerHeartbeat', (context, request) =>
  context.connection.heartbeatFrom(request.brokerId)
    ? handleLocally(context, 'brokerHeartbeat', request)
    : CALLS.brokerHeartbeat.reject(request, TIMED_OUT, context.version),
)
