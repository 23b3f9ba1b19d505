// StreamsGroupHeartbeat: members of a streams group join, stay alive, receive their tasks and
// leave. Missing internal topics are created with the permissions of the member that sent the
// heartbeat.
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { invalidTopicName } from '../controller/topic-name.ts'
import type { StreamsHeartbeatRequest } from '../coordinator/group/messages.ts'
import { type GroupError, groupError } from '../coordinator/group/modern/group-error.ts'
import { checkHeartbeat } from '../coordinator/group/streams/check-heartbeat.ts'
import { invalidTopology, requiredTopics } from '../coordinator/group/streams/topology.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { isInternalTopic } from './metadata/internal-topics.ts'
import { authorize, splitTopics } from './security/permissions.ts'
import { createStreamsTopics, servesStreamsGroups } from './groups/streams-topics.ts'

type Response = ResponseDraft<typeof StreamsGroupHeartbeat>

export const streamsGroupHeartbeat = handle(
  StreamsGroupHeartbeat,
  '0-1',
  (context: RequestContext<Response>, request: StreamsHeartbeatRequest) => {
    const fault = requestErrorOf(context, request)
    if (fault !== undefined) return { ...EMPTY_RESPONSE, ...fault }
    const later = context.defer()
    const call = { caller: callerOf(context), request }
    const { groupId } = request
    context.node.groups.submit(
      'streams-heartbeat',
      groupId,
      call,
      ({ errorCode, response: result }) => {
        if (result === null) return later.respond({ ...EMPTY_RESPONSE, errorCode })
        const { response, missingTopics } = result
        const status = createStreamsTopics(context, missingTopics, response)
        later.respond({ ...EMPTY_RESPONSE, ...response, status })
      },
    )
    return later
  },
)

const EMPTY_RESPONSE: Response = {
  throttleTimeMs: 0,
  errorCode: errors.NONE,
  memberId: '',
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  acceptableRecoveryLagLegacy: 0,
  taskOffsetIntervalMs: 0,
  status: [],
  endpointInformationEpoch: 0,
}

function requestErrorOf(
  context: RequestContext<Response>,
  request: StreamsHeartbeatRequest,
): Partial<GroupError> | undefined {
  if (!servesStreamsGroups(context.node)) return { errorCode: errors.UNSUPPORTED_VERSION }
  if (!authorize(context, 'READ', 'GROUP', request.groupId)) {
    return { errorCode: errors.GROUP_AUTHORIZATION_FAILED }
  }
  const { topology } = request
  return (topology && checkTopics(context, topology)) ?? checkHeartbeat(request)
}

function checkTopics(
  context: RequestContext<Response>,
  topology: NonNullable<StreamsHeartbeatRequest['topology']>,
): GroupError | undefined {
  const sinks = topology.subtopologies.flatMap(({ repartitionSinkTopics }) => repartitionSinkTopics)
  const topics = [...new Set([...requiredTopics(topology), ...sinks])]
  const internal = topics.filter(isInternalTopic)
  if (internal.length > 0) {
    return invalidTopology(`A topology cannot use Kafka's internal topics: ${internal.join(', ')}.`)
  }
  const invalid = topics.find((name) => invalidTopicName(name) !== undefined)
  if (invalid !== undefined) {
    return invalidTopology(`The topology has an invalid topic name: ${invalidTopicName(invalid)}.`)
  }
  const { rejected } = splitTopics(context, 'DESCRIBE', topics, (name) => name)
  if (rejected.length === 0) return undefined
  const message =
    'The client is not authorized to describe one or more topics in the streams topology.'
  return groupError(errors.TOPIC_AUTHORIZATION_FAILED, message)
}
