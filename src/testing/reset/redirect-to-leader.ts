// A consumer that sends no leader epoch keeps fetching from a former leader, because followers
// serve fetches too. After OFFSET_OUT_OF_RANGE, aiokafka then asks that follower for an offset for
// ever.
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import { nameOf } from '../faults/topic-fields.ts'
import { readerKey } from '../groups/consumer-positions.ts'

/** Returns a function that replaces a follower's OFFSET_OUT_OF_RANGE for the selected readers. */
export function redirectToLeader(
  arrived: ArrivedRequest,
  isSelected: (readerKey: string) => boolean,
): ((response: unknown) => unknown) | undefined {
  if (arrived.api.name !== 'Fetch') return undefined
  return (response) => {
    for (const topic of (response as ResponseOf<typeof Fetch>).responses) {
      const name = nameOf(arrived, topic)
      for (const one of topic.partitions) {
        if (one.errorCode !== errors.OFFSET_OUT_OF_RANGE) continue
        const partitions = arrived.node.metadata.image().topicsByName.get(name)?.partitions
        const isFollower = partitions?.[one.partitionIndex]?.leader !== arrived.nodeId
        if (isFollower && isSelected(readerKey(arrived.clientId, name, one.partitionIndex)))
          Object.assign(one, { errorCode: errors.NOT_LEADER_OR_FOLLOWER })
      }
    }
    return response
  }
}
