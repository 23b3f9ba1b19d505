// AlterPartitionReassignments: moves partitions to other brokers (KIP-455); asks the controller.
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController, isDecidedElsewhere } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'
import { CLUSTER_REFUSED } from './refused-calls.ts'
import { mayOnCluster } from './rights.ts'

type Request = RequestOf<typeof AlterPartitionReassignments>
type Reply = ResponseDraft<typeof AlterPartitionReassignments>

const WELL = { errorCode: errors.NONE, errorMessage: '' }

export const alterPartitionReassignments = handle(
  AlterPartitionReassignments,
  '0-1',
  (context: RequestContext<Reply>, request: Request) => {
    const isPassedOn = isDecidedElsewhere(context) && request.timeoutMs > 0
    if (request.topics.length > 0 || isPassedOn) {
      return askController(context, 'alterPartitionReassignments', request)
    }
    const { errorCode, errorMessage } = mayOnCluster(context, 'ALTER') ? WELL : CLUSTER_REFUSED
    return { throttleTimeMs: 0, errorCode, errorMessage, responses: [] }
  },
)
