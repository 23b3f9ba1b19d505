// StreamsGroupTopologyDescriptionUpdate: sends a topology description to a broker plug-in
// (KIP-1331). Samsa has no such plug-in. Like Apache Kafka without one, it rejects the request and
// never asks members for a description.
import { StreamsGroupTopologyDescriptionUpdate } from '../../../protocol/api/93-streams-group-topology-description-update.ts'
import { errors } from '../../../protocol/errors.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'
import { servesStreamsGroups } from './groups/streams-topics.ts'

export const streamsGroupTopologyDescriptionUpdate = handle(
  StreamsGroupTopologyDescriptionUpdate,
  '0',
  (context, { groupId }) => {
    if (servesStreamsGroups(context.node) && !authorize(context, 'READ', 'GROUP', groupId)) {
      return { throttleTimeMs: 0, errorCode: errors.GROUP_AUTHORIZATION_FAILED }
    }
    const errorMessage =
      'This broker cannot store Kafka Streams topology descriptions, because it has no ' +
      'topology description plug-in.'
    return { throttleTimeMs: 0, errorCode: errors.UNSUPPORTED_VERSION, errorMessage }
  },
)
