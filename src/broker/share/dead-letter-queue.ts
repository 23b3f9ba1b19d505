// Writes records that share groups have given up on to their dead letter topics, like Apache
// Kafka's ShareGroupDLQStateManager. It creates the topic if necessary and writes to the partition
// leader, which may be another broker. As in Apache Kafka, a failure is logged and the group
// continues without these records.
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { GroupConfig } from '../../config/group.ts'
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import { topicConfig } from '../../config/topic.ts'
import type { BrokerCalls } from '../../net/link.ts'
import type { RequestTo, ResponseTo } from '../controller/calls.ts'
import { type MetadataImage, RESOURCE_TOPIC, type TopicImage } from '../controller/image.ts'
import { type AppendNode, appendReplicated } from '../partition/append-replicated.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import {
  type DeadLetterTopic,
  deadLetterBatch,
  type DeadLetterSource,
  type OriginalBatch,
  readOriginals,
  validateDeadLetterTopic,
} from './dead-letters.ts'
import type { SharePartitionKey } from './persister.ts'
import type { DeadLetterQueue } from './share-leader.ts'
import type { DeadLetters } from './share-partition.ts'

const MAX_ATTEMPTS = 5
const INITIAL_BACKOFF_MS = 1000

const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
  errors.LEADER_NOT_AVAILABLE,
  errors.NETWORK_EXCEPTION,
  errors.REQUEST_TIMED_OUT,
  errors.NOT_ENOUGH_REPLICAS,
])

interface DeadLetterNode extends AppendNode {
  readonly id: number
  readonly partitions: ReplicaManager
  readonly brokers: BrokerCalls
  readonly notices: { logOnce(line: string): void }
  readonly metadata: {
    image(): MetadataImage
    call(
      kind: 'createTopics',
      request: RequestTo<'createTopics'>,
      respond: (response: ResponseTo<'createTopics'> | { readonly rejected: number }) => void,
    ): void
  }
  configLayers(): ConfigLayers
  groupConfig(groupId: string): GroupConfig
}

interface Delivery extends DeadLetterSource {
  readonly topicId: string
  /** The first offset that has not been written yet. */
  next: number
  attempts: number
  readonly done: () => void
}

export class DeadLetterWriter implements DeadLetterQueue {
  readonly #node: DeadLetterNode

  constructor(node: DeadLetterNode) {
    this.#node = node
  }

  enqueue(from: SharePartitionKey, deadLetters: DeadLetters, done: () => void): void {
    const { groupId, topicId, partition } = from
    const topic = this.#node.metadata.image().topicsById.get(topicId)?.name ?? topicId
    const source = { ...deadLetters, groupId, topic, partition, topicId }
    this.#write({ ...source, next: deadLetters.firstOffset, attempts: 0, done })
  }

  #write(delivery: Delivery): void {
    const { node, topic } = { node: this.#node, topic: this.#topicOf(delivery.groupId) }
    const fault = validateDeadLetterTopic(delivery.groupId, topic)
    if (fault !== undefined) return this.#giveUp(delivery, fault)
    const image = node.metadata.image().topicsByName.get(topic.name)
    if (image === undefined) return this.#create(topic.name, delivery)
    const layers = node.configLayers()
    const config = topicConfig(layers, node.metadata.image().config(RESOURCE_TOPIC, topic.name))
    const { originals, lastOffset, isOutOfMemory } = this.#readOriginals(delivery)
    // The last attempt writes the dead letters without a copy, as for any unreadable batch.
    if (isOutOfMemory === true && ++delivery.attempts < MAX_ATTEMPTS) return this.#retry(delivery)
    const source = { ...delivery, lastOffset: Math.min(lastOffset, delivery.lastOffset) }
    const limits = { maxBytes: config['max.message.bytes'], now: node.clock.now() }
    const { bytes, next } = deadLetterBatch(source, delivery.next, originals, limits)
    this.#produce(image, delivery.partition % image.partitions.length, bytes, (errorCode) => {
      if (errorCode !== errors.NONE) return this.#retryOrGiveUp(delivery, errorCode)
      delivery.next = next
      delivery.attempts = 0
      if (next > delivery.lastOffset) delivery.done()
      else this.#write(delivery)
    })
  }

  #topicOf(groupId: string): DeadLetterTopic {
    const { metadata } = this.#node
    const layers = this.#node.configLayers()
    const name = this.#node.groupConfig(groupId)['errors.deadletterqueue.topic.name']
    const own = metadata.image().config(RESOURCE_TOPIC, name)
    return {
      name,
      prefix: effectiveValue(layers, 'errors.deadletterqueue.topic.name.prefix'),
      exists: metadata.image().topicsByName.has(name),
      isEnabled: topicConfig(layers, own)['errors.deadletterqueue.group.enable'],
      isCreated: effectiveValue(layers, 'errors.deadletterqueue.auto.create.topics.enable'),
    }
  }

  /**
   * Reads the original records from the source batch that contains offset `next`, if the group
   * copies records to its dead-letter topic. Later batches are read when their dead letters are
   * written.
   */
  #readOriginals({ groupId, topic, topicId, partition, next }: Delivery): OriginalBatch {
    if (!this.#node.groupConfig(groupId)['errors.deadletterqueue.copy.record.enable']) return NONE
    const source = this.#node.partitions.localReplica(topic, partition, topicId)
    return source === undefined ? NONE : readOriginals(source, next)
  }

  #create(name: string, delivery: Delivery): void {
    const configs = [
      { name: 'errors.deadletterqueue.group.enable', value: 'true' },
      { name: 'message.timestamp.type', value: 'CreateTime' },
    ]
    const topic = { name, numPartitions: -1, replicationFactor: -1, assignments: [], configs }
    const timeoutMs = this.#node.config.get('request.timeout.ms')
    const request = { topics: [topic], timeoutMs, validateOnly: false }
    this.#node.metadata.call('createTopics', request, (response) => {
      const errorCode = 'rejected' in response ? response.rejected : response.topics[0]!.errorCode
      const isThere = errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS
      this.#retryOrGiveUp(delivery, isThere ? errors.LEADER_NOT_AVAILABLE : errorCode)
    })
  }

  #produce(
    topic: TopicImage,
    index: number,
    records: Buffer,
    written: (errorCode: number) => void,
  ): void {
    const { id, partitions, brokers, config } = this.#node
    const leader = topic.partitions[index]!.leader
    if (leader < 0) return written(errors.LEADER_NOT_AVAILABLE)
    if (leader === id) {
      const partition = partitions.get(topic.name, index, topic.id)
      if (partition === undefined) return written(errors.NOT_LEADER_OR_FOLLOWER)
      return appendReplicated(this.#node, partition, { bytes: records, origin: 'client' }, written)
    }
    const topicData = [{ name: topic.name, topicId: topic.id, partitionData: [{ index, records }] }]
    const timeoutMs = config.get('request.timeout.ms')
    const draft = () => ({ transactionalId: null, acks: -1, timeoutMs, topicData })
    const to = { brokerId: leader, purpose: 'dead-letters' } as const
    brokers.call(to, { api: Produce, draft }, (result) => {
      if (!('response' in result)) return written(errors.NETWORK_EXCEPTION)
      const response = result.response.responses[0]?.partitionResponses[0]
      written(response?.errorCode ?? errors.UNKNOWN_SERVER_ERROR)
    })
  }

  #retryOrGiveUp(delivery: Delivery, errorCode: number): void {
    if (!RETRIABLE_ERRORS.has(errorCode) || ++delivery.attempts >= MAX_ATTEMPTS) {
      return this.#giveUp(delivery, errorName(errorCode))
    }
    // A newly created topic appears in the metadata almost immediately, so the first retry does not
    // wait.
    const isNew = errorCode === errors.LEADER_NOT_AVAILABLE && delivery.attempts === 1
    this.#retry(delivery, isNew)
  }

  #retry(delivery: Delivery, isImmediate = false): void {
    const { clock, deadlines } = this.#node
    const waitMs = isImmediate ? 0 : INITIAL_BACKOFF_MS * 2 ** (delivery.attempts - 1)
    deadlines.set(clock.monotonic() + waitMs, () => this.#write(delivery))
  }

  #giveUp({ groupId, topic, partition, done }: Delivery, why: string): void {
    this.#node.notices.logOnce(
      `share group '${groupId}' gave up on records of ${topic}-${partition}, but they could ` +
        `not be written to a dead letter topic: ${why}`,
    )
    done()
  }
}

const NONE: OriginalBatch = { originals: new Map(), lastOffset: Infinity }
