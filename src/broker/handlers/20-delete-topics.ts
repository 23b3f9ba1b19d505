// DeleteTopics: forwards the request to the controller. The topic names can be reused as soon as
// the response is sent. The files are removed in the background (docs/contributing/internals.md).
import { ZERO_UUID } from '../../../base/uuid.ts'
import type { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { sendToController } from './controller/send-to-controller.ts'
import { HOST_APPLICATION } from '../../net/session.ts'
import type { RequestContext } from './dispatch/handler.ts'
import { handleCall } from './controller/call-handlers.ts'

type Request = RequestOf<typeof DeleteTopics>
type Response = ResponseDraft<typeof DeleteTopics>

export const deleteTopics = handleCall('deleteTopics', (context, request) => {
  if (!context.node.config.get('delete.topic.enable') && !isReset(context))
    return rejected(context.version, request)
  const later = context.defer()
  sendToController(context, 'deleteTopics', request)
  return later
})

function isReset({ client, node }: RequestContext<Response>): boolean {
  return client.principal === HOST_APPLICATION && client.clientId === node.resetClientId
}

/**
 * Rejects every topic in the request, whether or not it exists, because delete.topic.enable is
 * false. Apache Kafka checks only the controller's setting. Samsa also checks the broker's, because
 * a deletion cannot be undone (docs/reference/differences.md).
 */
function rejected(version: number, request: Request): Response {
  const errorCode = version < 3 ? errors.INVALID_REQUEST : errors.TOPIC_DELETION_DISABLED
  const topics =
    version < 6 ? request.topicNames.map((name) => ({ name, topicId: ZERO_UUID })) : request.topics
  return { responses: topics.map(({ name, topicId }) => ({ name, topicId, errorCode })) }
}
