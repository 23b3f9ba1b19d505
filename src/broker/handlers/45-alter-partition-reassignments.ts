// AlterPartitionReassignments: asks the controller to move partitions to other brokers (KIP-455).
import { errors } from '../../../protocol/errors.ts'
import { CALLS } from '../controller/calls.ts'
import { sendToController, isHandledRemotely, mayCall } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import { CLUSTER_UNAUTHORIZED } from '../controller/request-errors.ts'

const SUCCESS = { errorCode: errors.NONE, errorMessage: '' }

export const alterPartitionReassignments = handleCall(
  'alterPartitionReassignments',
  (context, request) => {
    const isPassedOn = isHandledRemotely(context) && request.timeoutMs > 0
    if (request.topics.length > 0 || isPassedOn) {
      return sendToController(context, 'alterPartitionReassignments', request)
    }
    const { reject } = CALLS.alterPartitionReassignments
    return reject(
      request,
      mayCall(context, 'alterPartitionReassignments') ? SUCCESS : CLUSTER_UNAUTHORIZED,
      context.version,
    )
  },
)
