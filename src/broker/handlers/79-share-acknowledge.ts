// ShareAcknowledge: a share group member acknowledges records that it acquired earlier.
import { ShareAcknowledge } from '../../../protocol/api/79-share-acknowledge.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { FINAL_EPOCH } from '../share/share-sessions.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import {
  type AcknowledgedPartition,
  acknowledgeRecords,
  rejectedShareCall,
} from './share/share-acknowledgements.ts'
import { byTopic, leadersOf, lockDurationOf } from './share/share-responses.ts'

type Response = ResponseDraft<typeof ShareAcknowledge>

export const shareAcknowledge = handle(ShareAcknowledge, '1-2', (context, request) => {
  const { shareSessions } = context.node
  const epoch = request.shareSessionEpoch
  const rejected = rejectedShareCall(context, request)
  if (rejected !== errors.NONE) return failed(rejected)
  const of = { groupId: request.groupId!, memberId: request.memberId! }
  const sessionError = shareSessions.acknowledge({ ...of, epoch })
  if (sessionError !== errors.NONE) return failed(sessionError)
  const later = context.defer()
  acknowledgeRecords(context, request, (outcomes) => {
    if (epoch === FINAL_EPOCH) shareSessions.end(of)
    later.respond(responseOf(context, of.groupId, outcomes))
  })
  return later
})

function failed(errorCode: number): Response {
  return {
    throttleTimeMs: 0,
    errorCode,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  }
}

function responseOf(
  context: RequestContext<Response>,
  groupId: string,
  outcomes: readonly AcknowledgedPartition[],
): Response {
  const { leaderOf, nodeEndpoints } = leadersOf(context, outcomes)
  const partitions = outcomes.map(({ topicId, ...outcome }) => {
    return { topicId, partition: { ...outcome, currentLeader: leaderOf({ topicId, ...outcome }) } }
  })
  return {
    throttleTimeMs: 0,
    errorCode: errors.NONE,
    acquisitionLockTimeoutMs: lockDurationOf(context, groupId),
    responses: byTopic(partitions),
    nodeEndpoints,
  }
}
