// Tells the controller in which log directory this broker's replicas are, where the metadata names
// another one or none (AssignReplicasToDirs, KIP-858): the broker has chosen one of several, a
// partition moves, or a disk was replaced. Whoever leads is the controller's affair.
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ReplyTo, RequestTo } from '../controller/calls.ts'
import { assignsDirectories, metadataVersionOf } from '../controller/features.ts'
import type { MetadataImage, PartitionImage } from '../controller/image.ts'
import { directoryIn } from '../controller/replica-directories.ts'

type Answer = ReplyTo<'assignReplicasToDirs'> | { readonly refused: number }
type Place = Pick<PartitionImage, 'topicId' | 'index'>

export interface DirectoryReportsOptions {
  readonly nodeId: number
  /** Where this broker's replica is; undefined where that is not known. */
  directoryOf(topic: string, partition: PartitionImage): Uuid | undefined
  brokerEpoch(): number
  readonly image: () => MetadataImage
  assignReplicas(request: RequestTo<'assignReplicasToDirs'>, answer: (reply: Answer) => void): void
  /** Runs `again` after a while, unless the broker stops. */
  later(again: () => void): void
}

/** Replicas in one request, as in Apache Kafka. */
const MOST_REPLICAS = 2250

export class DirectoryReports {
  readonly #options: DirectoryReportsOptions
  /** By topic id and index. */
  readonly #due = new Map<string, Place>()
  /** Keys that are sent whatever the metadata says, and who waits until none is left. */
  readonly #insisted = new Set<string>()
  readonly #waiting: (() => void)[] = []
  #isAsking = false

  constructor(options: DirectoryReportsOptions) {
    this.#options = options
  }

  /** The metadata has changed the partition, or it is in another directory than before. */
  check({ topicId, index }: Place): void {
    const place = { topicId, index }
    if (this.#misplacedIn(place) !== undefined) this.#due.set(keyOf(place), place)
  }

  /** Says where these are, also if the metadata does: an earlier report may be on its way. Calls
   * `done` when the controller has taken it. */
  insist(places: readonly Place[], done: () => void): void {
    if (places.length === 0) return done()
    this.#waiting.push(done)
    for (const { topicId, index } of places) {
      const place = { topicId, index }
      this.#insisted.add(keyOf(place))
      this.#due.set(keyOf(place), place)
    }
    this.send()
  }

  /** Sends what `check` has found. */
  send(): void {
    if (this.#isAsking) return
    this.#tellWaiting()
    if (this.#due.size === 0) return
    const named = new Map<Uuid, Map<Uuid, { readonly partitionIndex: number }[]>>()
    const asked: Place[] = []
    for (const [key, place] of this.#due) {
      if (asked.length === MOST_REPLICAS) break
      this.#due.delete(key)
      const id = this.#misplacedIn(place)
      if (id === undefined) continue
      const topics = named.get(id) ?? new Map<Uuid, { readonly partitionIndex: number }[]>()
      const ofTopic = topics.get(place.topicId) ?? []
      ofTopic.push({ partitionIndex: place.index })
      named.set(id, topics.set(place.topicId, ofTopic))
      asked.push(place)
    }
    if (asked.length === 0) return this.#tellWaiting()
    const directories = Array.from(named, ([id, topics]) => ({
      id,
      topics: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
    }))
    const { nodeId: brokerId } = this.#options
    const request = { brokerId, brokerEpoch: this.#options.brokerEpoch(), directories }
    const next = (): void => {
      this.#isAsking = false
      this.send()
    }
    this.#isAsking = true
    this.#options.assignReplicas(request, (reply) => {
      if (!('refused' in reply) && reply.errorCode === errors.NONE) return next()
      for (const place of asked) this.check(place)
      this.#options.later(next)
    })
  }

  /** While no request is on its way: what is not due has arrived. */
  #tellWaiting(): void {
    for (const key of this.#insisted) if (!this.#due.has(key)) this.#insisted.delete(key)
    if (this.#insisted.size > 0) return
    for (const done of this.#waiting.splice(0)) done()
  }

  /** The directory of the replica, if the metadata names another. */
  #misplacedIn(place: Place): Uuid | undefined {
    const { nodeId } = this.#options
    const image = this.#options.image()
    const topic = image.topicsById.get(place.topicId)
    const partition = topic?.partitions[place.index]
    if (topic === undefined || partition?.replicas.includes(nodeId) !== true) return undefined
    if (!assignsDirectories(metadataVersionOf(image))) return undefined
    const id = this.#options.directoryOf(topic.name, partition)
    const isKnown = id === directoryIn(partition, nodeId) && !this.#insisted.has(keyOf(place))
    return isKnown ? undefined : id
  }
}

function keyOf({ topicId, index }: Place): string {
  return `${topicId} ${index}`
}
