// JoinGroup: validates the request and passes it to the group coordinator. The response may wait
// for the rebalance.
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { allowsSessionTimeout } from '../coordinator/group/settings.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

type Response = ResponseDraft<typeof JoinGroup>

/**
 * kafka-python 3 requests its topics' metadata only 100 ms (retry_backoff_ms) after it connects.
 * If it leads a generation before that, it assigns nothing and rejoins, and it loses the second
 * assignment for good if a poll times out during that rebalance. Apache Kafka's default initial
 * rebalance delay hides this bug. Without that delay, its first response is delayed by this much.
 */
const KAFKA_PYTHON_DELAY_MS = 150

export const joinGroup = handle(JoinGroup, '0-9', (context, request) => {
  const { node, version } = context
  const { groupId, memberId, sessionTimeoutMs } = request
  if (!authorize(context, 'READ', 'GROUP', groupId)) {
    return failure(version, errors.GROUP_AUTHORIZATION_FAILED, '')
  }
  if (groupId === '') return failure(version, errors.INVALID_GROUP_ID, memberId)
  if (!allowsSessionTimeout(node.groups.settings(), sessionTimeoutMs)) {
    return failure(version, errors.INVALID_SESSION_TIMEOUT, memberId)
  }
  node.leniencies?.joins(context, request)
  const later = context.defer()
  const call = { caller: callerOf(context), request }
  const isDelayed = memberId === '' && needsTimeForMetadata(context)
  node.groups.submit('join', groupId, call, ({ errorCode, response }) => {
    if (response === null) return later.respond(failure(version, errorCode, ''))
    const respond = (): void =>
      later.respond({ ...response, protocolName: protocolName(version, response.protocolName) })
    if (isDelayed) node.parked.delay(KAFKA_PYTHON_DELAY_MS, respond)
    else respond()
  })
  return later
})

function needsTimeForMetadata({ node, connection }: RequestContext<Response>): boolean {
  return (
    connection.softwareName === 'kafka-python' &&
    !connection.softwareVersion.startsWith('2.') &&
    node.groups.settings().broker['group.initial.rebalance.delay.ms'] < KAFKA_PYTHON_DELAY_MS
  )
}

function failure(version: number, errorCode: number, memberId: string): Response {
  return {
    errorCode,
    protocolName: protocolName(version, null),
    leader: '',
    memberId,
    members: [],
  }
}

/** A missing protocol name is null from version 7 on, and an empty string in earlier versions. */
function protocolName(version: number, name: string | null): string | null {
  if (version < 7) return name ?? ''
  return name === '' ? null : name
}
