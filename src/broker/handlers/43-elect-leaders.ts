// ElectLeaders: asks the controller for a preferred or unclean leader election (KIP-460).
import { errors } from '../../../protocol/errors.ts'
import { CALLS, type RequestTo } from '../controller/calls.ts'
import { PREFERRED, UNCLEAN } from '../controller/elections.ts'
import { sendToController, isHandledRemotely, mayCall } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import { CLUSTER_UNAUTHORIZED, type RequestError, TIMED_OUT } from '../controller/request-errors.ts'

const { reject } = CALLS.electLeaders

export const electLeaders = handleCall('electLeaders', (context, request) => {
  const isPassedOn = isHandledRemotely(context) && request.timeoutMs > 0
  const outcome = isPassedOn ? undefined : immediateError(request)
  if (outcome === undefined) return sendToController(context, 'electLeaders', request)
  return reject(
    request,
    mayCall(context, 'electLeaders') ? outcome : CLUSTER_UNAUTHORIZED,
    context.version,
  )
})

function immediateError(request: RequestTo<'electLeaders'>): RequestError | undefined {
  const { topicPartitions: requested, electionType, timeoutMs } = request
  if (requested?.length === 0) return { errorCode: errors.NONE, errorMessage: null }
  if (timeoutMs <= 0) return TIMED_OUT
  if (electionType === PREFERRED || electionType === UNCLEAN) return undefined
  return {
    errorCode: errors.INVALID_REQUEST,
    errorMessage: `Unknown election type ${electionType}`,
  }
}
