// ElectLeaders: the preferred replica leads, or any that lives (KIP-460); asks the controller.
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { PREFERRED, UNCLEAN } from '../controller/elections.ts'
import { askController, isDecidedElsewhere } from './ask-controller.ts'
import { handle, type Later, type RequestContext } from './handler.ts'
import { CLUSTER_REFUSED } from './refused-calls.ts'
import { mayOnCluster } from './rights.ts'

type Request = RequestOf<typeof ElectLeaders>
type Reply = ResponseDraft<typeof ElectLeaders>

export const electLeaders = handle(
  ElectLeaders,
  '0-2',
  (context: RequestContext<Reply>, request: Request): Reply | Later<Reply> => {
    const isPassedOn = isDecidedElsewhere(context) && request.timeoutMs > 0
    const reply = isPassedOn ? undefined : replyAtOnce(request)
    if (reply === undefined) return askController(context, 'electLeaders', request)
    const isAllowed = mayOnCluster(context, 'ALTER')
    const { errorCode, errorMessage } = CLUSTER_REFUSED
    const told = isAllowed ? reply : refusedAll(request, errorCode, errorMessage)
    // Version 0 has no code for the whole.
    return context.version === 0 ? { ...told, errorCode: errors.NONE } : told
  },
)

function replyAtOnce(request: Request): Reply | undefined {
  const { topicPartitions: asked, electionType, timeoutMs } = request
  if (asked?.length === 0) return { throttleTimeMs: 0, replicaElectionResults: [] }
  if (timeoutMs <= 0) return refusedAll(request, errors.REQUEST_TIMED_OUT, null)
  if (electionType === PREFERRED || electionType === UNCLEAN) return undefined
  return refusedAll(request, errors.INVALID_REQUEST, `Unknown election type ${electionType}`)
}

function refusedAll(request: Request, errorCode: number, errorMessage: string | null): Reply {
  const replicaElectionResults = (request.topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage })),
  }))
  return { throttleTimeMs: 0, errorCode, replicaElectionResults }
}
