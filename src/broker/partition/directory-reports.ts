// Reports the log directory of each replica to the controller when the metadata names another
// directory or none (AssignReplicasToDirs, KIP-858). That happens when the broker has chosen one of
// several directories, a partition moves, or a disk was replaced. Apache Kafka's counterpart is
// AssignmentsManager.
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseTo, RequestTo } from '../controller/calls.ts'
import { assignsDirectories, metadataVersionOf } from '../controller/features.ts'
import type { MetadataImage, PartitionImage } from '../controller/image.ts'
import { directoryIn } from '../controller/replica-directories.ts'

type AssignResponse = ResponseTo<'assignReplicasToDirs'> | { readonly rejected: number }
type TopicIdPartition = Pick<PartitionImage, 'topicId' | 'index'>

export interface DirectoryReportsOptions {
  readonly nodeId: number
  /** Returns the id of the directory that holds this broker's replica, or undefined if unknown. */
  directoryOf(topic: string, partition: PartitionImage): Uuid | undefined
  brokerEpoch(): number
  readonly image: () => MetadataImage
  assignReplicas(
    request: RequestTo<'assignReplicasToDirs'>,
    respond: (response: AssignResponse) => void,
  ): void
  /** Runs `again` after a delay, unless the broker stops. */
  later(again: () => void): void
}

/** The maximum number of replicas in one request, as in Apache Kafka. */
const MAX_REPLICAS_PER_REQUEST = 2250

export class DirectoryReports {
  readonly #options: DirectoryReportsOptions
  /**
   * The keys in `#pendingReports` that are reported even if the metadata already has the right
   * directory. The callbacks in `#waiting` run when none is left.
   */
  readonly #pendingReports = new Map<string, TopicIdPartition>()
  /** Keys to report even if the metadata already agrees, and the callbacks that wait for them. */
  readonly #forced = new Set<string>()
  readonly #waiting: (() => void)[] = []
  #isInFlight = false

  constructor(options: DirectoryReportsOptions) {
    this.#options = options
  }

  /** Queues a report if needed. Call it when the partition's metadata or directory has changed. */
  check({ topicId, index }: TopicIdPartition): void {
    const replica = { topicId, index }
    if (this.#directoryToReport(replica) !== undefined)
      this.#pendingReports.set(keyOf(replica), replica)
  }

  /**
   * Reports these partitions even if the metadata agrees, because an earlier report may still be in
   * flight. Calls `done` when the controller has accepted the report.
   */
  forceReport(replicas: readonly TopicIdPartition[], done: () => void): void {
    if (replicas.length === 0) return done()
    this.#waiting.push(done)
    for (const { topicId, index } of replicas) {
      const replica = { topicId, index }
      this.#forced.add(keyOf(replica))
      this.#pendingReports.set(keyOf(replica), replica)
    }
    this.send()
  }

  /** Sends the reports that `check` has queued. */
  send(): void {
    if (this.#isInFlight) return
    this.#notifyWaiting()
    if (this.#pendingReports.size === 0) return
    const named = new Map<Uuid, Map<Uuid, { readonly partitionIndex: number }[]>>()
    const requested: TopicIdPartition[] = []
    for (const [key, replica] of this.#pendingReports) {
      if (requested.length === MAX_REPLICAS_PER_REQUEST) break
      this.#pendingReports.delete(key)
      const id = this.#directoryToReport(replica)
      if (id === undefined) continue
      const topics = named.get(id) ?? new Map<Uuid, { readonly partitionIndex: number }[]>()
      const ofTopic = topics.get(replica.topicId) ?? []
      ofTopic.push({ partitionIndex: replica.index })
      named.set(id, topics.set(replica.topicId, ofTopic))
      requested.push(replica)
    }
    if (requested.length === 0) return this.#notifyWaiting()
    const directories = Array.from(named, ([id, topics]) => ({
      id,
      topics: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
    }))
    const { nodeId: brokerId } = this.#options
    const request = { brokerId, brokerEpoch: this.#options.brokerEpoch(), directories }
    const next = (): void => {
      this.#isInFlight = false
      this.send()
    }
    this.#isInFlight = true
    this.#options.assignReplicas(request, (response) => {
      if (!('rejected' in response) && response.errorCode === errors.NONE) return next()
      for (const replica of requested) this.check(replica)
      this.#options.later(next)
    })
  }

  /**
   * Calls the `forceReport` callbacks once all forced reports have been delivered. No request may
   * be in flight, because a key that is no longer queued is assumed to be delivered.
   */
  #notifyWaiting(): void {
    for (const key of this.#forced) if (!this.#pendingReports.has(key)) this.#forced.delete(key)
    if (this.#forced.size > 0) return
    for (const done of this.#waiting.splice(0)) done()
  }

  /** Returns the replica's directory id if it has to be reported. */
  #directoryToReport(replica: TopicIdPartition): Uuid | undefined {
    const { nodeId } = this.#options
    const image = this.#options.image()
    const topic = image.topicsById.get(replica.topicId)
    const partition = topic?.partitions[replica.index]
    if (topic === undefined || partition?.replicas.includes(nodeId) !== true) return undefined
    if (!assignsDirectories(metadataVersionOf(image))) return undefined
    const id = this.#options.directoryOf(topic.name, partition)
    const isKnown = id === directoryIn(partition, nodeId) && !this.#forced.has(keyOf(replica))
    return isKnown ? undefined : id
  }
}

function keyOf({ topicId, index }: TopicIdPartition): string {
  return `${topicId} ${index}`
}
