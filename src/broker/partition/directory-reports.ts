// Tells the controller in which log directory this broker's replicas are, where the metadata names
// another one or none (AssignReplicasToDirs, KIP-858): a disk was replaced. Whoever leads is the
// controller's affair.
import type { Uuid } from '../../../base/uuid.ts'
import type { ReplyTo, RequestTo } from '../controller/calls.ts'
import { assignsDirectories, metadataVersionOf } from '../controller/features.ts'
import type { MetadataImage, PartitionImage } from '../controller/image.ts'
import { directoryIn } from '../controller/replica-directories.ts'

type Answer = ReplyTo<'assignReplicasToDirs'> | { readonly refused: number }

export interface DirectoryReportsOptions {
  readonly nodeId: number
  readonly directoryId: Uuid
  brokerEpoch(): number
  readonly image: () => MetadataImage
  assignReplicas(request: RequestTo<'assignReplicasToDirs'>, answer: (reply: Answer) => void): void
}

/** Replicas in one request, as in Apache Kafka. */
const MOST_REPLICAS = 2250

export class DirectoryReports {
  readonly #options: DirectoryReportsOptions
  /** By topic id and index. */
  readonly #due = new Map<string, Pick<PartitionImage, 'topicId' | 'index'>>()
  #isAsking = false

  constructor(options: DirectoryReportsOptions) {
    this.#options = options
  }

  /** This broker has a replica of the partition, and the metadata changed it. */
  check(partition: PartitionImage): void {
    const { topicId, index } = partition
    if (this.#isMisplaced(partition)) this.#due.set(`${topicId} ${index}`, { topicId, index })
  }

  /** Sends what `check` has found. */
  send(): void {
    const { nodeId, directoryId, image } = this.#options
    const { topicsById } = image()
    if (this.#isAsking || this.#due.size === 0) return
    const topics = new Map<Uuid, { readonly partitionIndex: number }[]>()
    let left = MOST_REPLICAS
    for (const [key, { topicId, index }] of this.#due) {
      if (left-- === 0) break
      this.#due.delete(key)
      const partition = topicsById.get(topicId)?.partitions[index]
      if (partition === undefined || !this.#isMisplaced(partition)) continue
      const ofTopic = topics.get(topicId) ?? []
      ofTopic.push({ partitionIndex: index })
      topics.set(topicId, ofTopic)
    }
    if (topics.size === 0) return this.send()
    const named = Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }))
    this.#isAsking = true
    const brokerEpoch = this.#options.brokerEpoch()
    const directories = [{ id: directoryId, topics: named }]
    // Without an answer the next change of the partition brings it here again.
    this.#options.assignReplicas({ brokerId: nodeId, brokerEpoch, directories }, () => {
      this.#isAsking = false
      this.send()
    })
  }

  #isMisplaced(partition: PartitionImage): boolean {
    const { nodeId, directoryId, image } = this.#options
    if (!partition.replicas.includes(nodeId)) return false
    const isKnown = assignsDirectories(metadataVersionOf(image()))
    return isKnown && directoryIn(partition, nodeId) !== directoryId
  }
}
