// StreamsGroupTopologyDescriptionUpdate: descriptions of topologies go to a plug-in of the broker
// (KIP-1331). Without one, as here, Apache Kafka refuses them, and members are never asked for any.
import { StreamsGroupTopologyDescriptionUpdate } from '../../../protocol/api/93-streams-group-topology-description-update.ts'
import { errors } from '../../../protocol/errors.ts'
import { handle } from './handler.ts'
import { may } from './rights.ts'
import { servesStreamsGroups } from './streams-topics.ts'

export const streamsGroupTopologyDescriptionUpdate = handle(
  StreamsGroupTopologyDescriptionUpdate,
  '0',
  (context, { groupId }) => {
    if (servesStreamsGroups(context.node) && !may(context, 'READ', 'GROUP', groupId)) {
      return { throttleTimeMs: 0, errorCode: errors.GROUP_AUTHORIZATION_FAILED }
    }
    const errorMessage = 'The broker has no plug-in that takes descriptions of topologies.'
    return { throttleTimeMs: 0, errorCode: errors.UNSUPPORTED_VERSION, errorMessage }
  },
)
