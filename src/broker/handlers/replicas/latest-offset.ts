// Gets the latest offset (the high watermark) of a partition from its leader, which may be this
// broker or another.
import { ListOffsets } from '../../../../protocol/api/02-list-offsets.ts'
import { LATEST } from '../../../../protocol/codes.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { Node } from '../dispatch/node.ts'

export interface LatestOffset {
  readonly errorCode: number
  readonly offset: number
}

/** Calls the callback once, possibly before this function returns. */
export function latestOffset(
  node: Node,
  topic: string,
  index: number,
  found: (latest: LatestOffset) => void,
): void {
  const failed = (errorCode: number): void => found({ errorCode, offset: -1 })
  const image = node.metadata.image().topicsByName.get(topic)?.partitions[index]
  if (image === undefined) return failed(errors.UNKNOWN_TOPIC_OR_PARTITION)
  if (image.leader < 0) return failed(errors.LEADER_NOT_AVAILABLE)
  if (image.leader === node.id) {
    const partition = node.partitions.get(topic, index)
    if (partition === undefined) return failed(node.partitions.errorForMissing(topic, index))
    const errorCode = partition.check(-1)
    return errorCode === errors.NONE
      ? found({ errorCode, offset: partition.highWatermark })
      : failed(errorCode)
  }
  const request = { partitionIndex: index, currentLeaderEpoch: -1, timestamp: LATEST }
  const draft = () => ({
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name: topic, partitions: [request] }],
  })
  const to = { brokerId: image.leader, purpose: 'offsets' } as const
  node.brokers.call(to, { api: ListOffsets, draft }, (result) => {
    const response = 'response' in result ? result.response.topics[0]?.partitions[0] : undefined
    if (response === undefined) failed(errors.NETWORK_EXCEPTION)
    else found(response)
  })
}
