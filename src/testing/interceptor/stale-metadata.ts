// Makes consumers refresh their metadata after a reset has recreated a topic or restored its
// leaders. Without topic IDs and leader epochs, kafkajs and aiokafka notice neither change.
import { errors } from '../../../protocol/errors.ts'
import type { Peer } from '../../diagnostics/consumers/peer.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import { nameOf, rejectPartitions, topicsIn } from '../requests/topic-fields.ts'
import { readerKey } from '../clients/consumer-positions.ts'

const FIRST_VERSION_WITH_TOPIC_IDS = 13

export class StaleMetadata {
  /** By client ID, because the next Fetch may go to another broker. */
  #topics = new Map<string, Set<string>>()

  topicsRecreated(topics: readonly string[], consumers: readonly Peer[]): void {
    if (topics.length > 0)
      this.#topics = new Map(consumers.map(({ clientId }) => [clientId, new Set(topics)]))
  }

  /** Fails a client's first Fetch from a recreated topic, which may have more partitions. */
  observe(arrived: ArrivedRequest): ((response: unknown) => unknown) | undefined {
    if (arrived.apiName !== 'Fetch' || arrived.version >= FIRST_VERSION_WITH_TOPIC_IDS)
      return undefined
    const stale = this.#topics.get(arrived.clientId ?? '')
    const topic = stale && topicsIn(arrived).find((name) => stale.delete(name))
    if (topic === undefined) return undefined
    return rejectPartitions(arrived, { topic }, errors.NOT_LEADER_OR_FOLLOWER)
  }
}

/**
 * Returns a function that replaces a follower's OFFSET_OUT_OF_RANGE for the selected readers.
 * aiokafka would ask that follower for an offset for ever.
 */
export function redirectToLeader(
  arrived: ArrivedRequest,
  isSelected: (readerKey: string) => boolean,
): ((response: unknown) => unknown) | undefined {
  if (arrived.apiName !== 'Fetch') return undefined
  return (response) => {
    for (const topic of responseTo(arrived, response).responses) {
      const name = nameOf(arrived, topic)
      for (const partition of topic.partitions) {
        if (partition.errorCode !== errors.OFFSET_OUT_OF_RANGE) continue
        const partitions = arrived.node.metadata.image().topicsByName.get(name)?.partitions
        const isFollower = partitions?.[partition.partitionIndex]?.leader !== arrived.nodeId
        if (isFollower && isSelected(readerKey(arrived.clientId, name, partition.partitionIndex)))
          Object.assign(partition, { errorCode: errors.NOT_LEADER_OR_FOLLOWER })
      }
    }
    return response
  }
}
