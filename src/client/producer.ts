// A producer that stays: records are taken one by one and told one by one when Kafka has them. It
// is idempotent, so that a request that is sent again adds nothing twice, and it tries again for as
// long as the cluster may come back. A partition has one batch on its way; what arrives meanwhile
// makes the next, so the batches grow with the load and their order needs no care. Whoever sends
// bounds what waits here.
import { pushAll } from '../../base/arrays.ts'
import { Produce } from '../../protocol/api/00-produce.ts'
import { InitProducerId } from '../../protocol/api/22-init-producer-id.ts'
import { errors } from '../../protocol/errors.ts'
import { addSequence, buildBatch, COMPRESSION_TYPES } from '../../protocol/records/index.ts'
import type { Codecs, CompressionType, NewRecord } from '../../protocol/records/index.ts'
import type { Client, TopicMetadata } from './client.ts'
import { asError, ClientError, hasCode, KafkaError } from './errors.ts'
import { partitionOfKey } from './partitioner.ts'
import type { TopicPartition } from './topic-partition.ts'

/** Told once for each record: null when Kafka has it, or why it never will. The offset is -1
 * where Kafka has not said it. */
export type Delivered = (error: Error | null, offset?: number, partition?: number) => void

export interface ProducerRecord extends NewRecord {
  /** Default: by the key, or in turn without one. */
  readonly partition?: number | null
  /** Asked when the topic is not there. False: it is not created for the sake of this record. A
   * rejection counts as a failure to find the topic. */
  readonly mayCreate?: ((topic: string) => boolean | Promise<boolean>) | undefined
}

export interface ProducerOptions {
  readonly client: Client
  /** -1 (default): all in-sync replicas; 1: the leader; 0: no answer at all. Only with -1 the
   * producer is idempotent. */
  readonly acks?: -1 | 0 | 1
  /** Default: none. */
  readonly compression?: CompressionType
  /** Needed for any compression. */
  readonly codecs?: Codecs
  /** Told when Kafka stops taking records for a reason that may pass, and null when it goes on. */
  readonly trouble?: (error: Error | null) => void
  /** metadata.max.age.ms: new partitions get records within this time. Default 60,000. */
  readonly metadataMaxAgeMs?: number
}

/** What a producer needs to write within transactions (transactional-producer.ts). */
export interface Transactions {
  readonly transactionalId: string
  /** The highest version of Produce: from 12 on the broker adds partitions by itself. */
  readonly produceVersion: number
  /** Another object starts the sequences anew. */
  identity(): Identity
  /** Resolves when the partitions may be written to. After a rejection their records fail. */
  enlist(partitions: readonly TopicPartition[]): Promise<void>
}

/** Records of one batch are at most about this many bytes. */
const BATCH_BYTES = 512 * 1024
/** Batches of one request together. */
const REQUEST_BYTES = 8 * 1024 * 1024
const METADATA_MAX_AGE_MS = 60_000
const RECORD_OVERHEAD = 32
const FIRST_RETRY_MS = 20
const LAST_RETRY_MS = 1000
/** Between two questions for a topic or a producer id. */
const ASK_AGAIN_MS = 100

interface Queued {
  readonly record: ProducerRecord
  readonly delivered: Delivered
}

/** What makes a producer idempotent: Kafka knows the sequence of each partition by it. */
export interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

/** Of records that Kafka does not compare with earlier ones. */
const ANONYMOUS: Identity = { producerId: -1, producerEpoch: -1 }

interface Batch {
  readonly bytes: Buffer
  readonly records: readonly Queued[]
}

/** Of one partition, in the reply to Produce. */
interface Answer {
  readonly errorCode: number
  readonly errorMessage?: string | null
  readonly baseOffset?: number
}

/** One partition: the records that wait, and the batch that has no answer yet. */
interface Lane {
  readonly topic: Topic
  readonly partition: number
  queue: Queued[]
  batch: Batch | null
  /** A request with a batch of this lane has no answer yet: no other may leave before it. */
  isSent: boolean
  identity: Identity | null
  sequence: number
  /** Records of the next batch at most; less after a refusal that one of many may have caused. */
  most: number
  failures: number
}

interface Topic {
  readonly name: string
  /** null: has to be asked for. */
  found: TopicMetadata | null
  /** Monotonic. */
  foundAt: number
  isAsked: boolean
  /** Counts records without a key. */
  turn: number
  /** Records whose partition is not known yet. */
  unplaced: Queued[]
  readonly lanes: Map<number, Lane>
}

/** Refusals that may concern a single record of a batch. */
const OF_ONE_RECORD: readonly number[] = [
  errors.MESSAGE_TOO_LARGE,
  errors.RECORD_LIST_TOO_LARGE,
  errors.INVALID_RECORD,
]
/** Whether others may fare better: this one is too large, or not as the topic wants it. */
export function isOfOneRecord(error: Error): boolean {
  return error instanceof KafkaError && OF_ONE_RECORD.includes(error.errorCode)
}

/** Kafka has forgotten the producer, or lost records of it: a new identity starts a new
 * sequence. */
const OF_THE_IDENTITY: readonly number[] = [
  errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errors.UNKNOWN_PRODUCER_ID,
  errors.INVALID_PRODUCER_EPOCH,
  errors.INVALID_PRODUCER_ID_MAPPING,
]

export class Producer {
  readonly #client: Client
  readonly #options: ProducerOptions
  readonly #transactions: Transactions | undefined
  readonly #acks: -1 | 0 | 1
  readonly #topics = new Map<string, Topic>()
  /** Lanes that have something to send and nothing on its way. */
  readonly #ready = new Set<Lane>()
  /** Lanes whose records Kafka did not take at the last attempt. */
  readonly #failing = new Set<Lane>()
  #identity: Identity | null
  #isIdentityAsked = false
  #isScheduled = false
  #isClosed = false
  #isTroubled = false

  constructor(options: ProducerOptions, transactions?: Transactions) {
    this.#transactions = transactions
    this.#client = options.client
    this.#options = options
    this.#acks = options.acks ?? -1
    this.#identity = this.#acks === -1 ? null : ANONYMOUS
  }

  /** Takes the record, whose bytes must stay as they are until `delivered` is called. Records with
   * one key, and records without a key for one `partition`, keep their order. */
  send(topic: string, record: ProducerRecord, delivered: Delivered): void {
    if (this.#isClosed) {
      delivered(new ClientError('CLOSED', 'the producer is closed'))
      return
    }
    const known = this.#topics.get(topic) ?? this.#addTopic(topic)
    if (known.found !== null && this.#isOutdated(known, record)) this.#forget(known)
    if (known.found === null) {
      known.unplaced.push({ record, delivered })
      void this.#find(known)
    } else this.#place(known, { record, delivered })
  }

  /** What Kafka does not have yet is told CLOSED; it may arrive nevertheless. */
  close(): void {
    this.#isClosed = true
    const error = new ClientError('CLOSED', 'the producer was closed')
    for (const topic of this.#topics.values()) this.#giveUp(topic, error)
    this.#ready.clear()
  }

  #isOutdated({ found, foundAt }: Topic, { partition }: ProducerRecord): boolean {
    if ((partition ?? 0) >= found!.partitions.length) return true
    const { metadataMaxAgeMs = METADATA_MAX_AGE_MS } = this.#options
    return this.#client.clock.monotonic() - foundAt >= metadataMaxAgeMs
  }

  #forget(topic: Topic): void {
    topic.found = null
    this.#client.forget(topic.name)
  }

  #addTopic(name: string): Topic {
    const unknown = { found: null, foundAt: 0, isAsked: false }
    const topic: Topic = { name, ...unknown, turn: 0, unplaced: [], lanes: new Map() }
    this.#topics.set(name, topic)
    return topic
  }

  #place(topic: Topic, queued: Queued): void {
    const count = topic.found!.partitions.length
    const { key, partition: wanted } = queued.record
    if ((wanted ?? 0) >= count) {
      const what = `${topic.name} has no partition ${wanted}`
      queued.delivered(new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, what))
      return
    }
    const partition = wanted ?? (key === null ? inTurn(topic) : partitionOfKey(key, count))
    let lane = topic.lanes.get(partition)
    if (lane === undefined) {
      const start = { queue: [], batch: null, isSent: false, identity: null }
      lane = { topic, partition, ...start, sequence: 0, failures: 0, most: Infinity }
      topic.lanes.set(partition, lane)
    }
    lane.queue.push(queued)
    if (lane.batch === null) this.#wake(lane)
  }

  #wake(lane: Lane): void {
    if (lane.isSent || (lane.batch === null && lane.queue.length === 0)) return
    this.#ready.add(lane)
    this.#flushLater()
  }

  #flushLater(): void {
    if (this.#isScheduled || this.#isClosed) return
    this.#isScheduled = true
    this.#client.clock.endOfTurn(() => {
      this.#isScheduled = false
      this.#flush()
    })
  }

  /** Sends a batch of every lane that is ready, in one request for each leader. */
  #flush(): void {
    const identity = this.#transactions?.identity() ?? this.#identity
    if (identity === null) {
      if (this.#ready.size > 0) void this.#identify()
      return
    }
    const groups = new Map<number, { lanes: Lane[]; bytes: number }>()
    for (const lane of this.#ready) {
      const { found } = lane.topic
      if (found === null) {
        void this.#find(lane.topic)
        continue
      }
      this.#ready.delete(lane)
      lane.batch ??= nextBatch(lane, identity, this.#options, this.#transactions !== undefined)
      lane.isSent = true
      const leader = found.partitions.find((each) => each.partitionIndex === lane.partition)
      const leaderId = leader?.leaderId ?? -1
      const group = groups.get(leaderId) ?? { lanes: [], bytes: 0 }
      groups.set(leaderId, group)
      group.lanes.push(lane)
      group.bytes += lane.batch.bytes.length
      if (group.bytes < REQUEST_BYTES) continue
      groups.delete(leaderId)
      void this.#sendTo(leaderId, group.lanes)
    }
    for (const [leaderId, { lanes }] of groups) void this.#sendTo(leaderId, lanes)
  }

  /** Never rejects: every lane is answered, or tries again. */
  async #sendTo(leaderId: number, lanes: readonly Lane[]): Promise<void> {
    const asked = new Map<Topic, { topicId: string; lanes: Lane[] }>()
    for (const lane of lanes) {
      const group = asked.get(lane.topic)
      if (group !== undefined) group.lanes.push(lane)
      else asked.set(lane.topic, { topicId: lane.topic.found!.topicId, lanes: [lane] })
    }
    const topicData = Array.from(asked, ([{ name }, { topicId, lanes }]) => ({
      name,
      topicId,
      partitionData: lanes.map(({ partition, batch }) => ({
        index: partition,
        records: batch!.bytes,
      })),
    }))
    const { transactionalId = null, produceVersion = Infinity } = this.#transactions ?? {}
    const timeoutMs = this.#client.requestTimeoutMs
    const draft = { transactionalId, acks: this.#acks, timeoutMs, topicData }
    if (this.#transactions !== undefined && !(await this.#enlist(this.#transactions, lanes))) return
    try {
      const link = await this.#client.link(leaderId)
      if (this.#acks === 0) {
        link.send(Produce, draft)
        for (const lane of lanes) this.#answered(lane, { errorCode: errors.NONE })
        return
      }
      const isNewer = (link.version(Produce) ?? 0) > produceVersion
      const call = { api: Produce, draft, ...(isNewer && { version: produceVersion }) }
      const { responses } = await link.call(call)
      for (const [{ name }, { topicId, lanes }] of asked) {
        // Up to version 12 a topic is answered by its name, from 13 on by its id.
        const answers = responses.find((each) =>
          each.name === '' ? each.topicId === topicId : each.name === name,
        )
        for (const lane of lanes) {
          const answer = answers?.partitionResponses.find(({ index }) => index === lane.partition)
          this.#answered(lane, answer ?? { errorCode: errors.UNKNOWN_SERVER_ERROR })
        }
      }
    } catch (error) {
      for (const lane of lanes) {
        lane.isSent = false
        this.#again(lane, asError(error))
      }
    }
  }

  /** False when the batches must not be sent. */
  async #enlist(transactions: Transactions, lanes: readonly Lane[]): Promise<boolean> {
    try {
      await transactions.enlist(
        lanes.map(({ topic, partition }) => ({ topic: topic.name, partition })),
      )
      return !this.#isClosed
    } catch (error) {
      for (const lane of lanes) {
        lane.isSent = false
        if (lane.batch !== null) this.#finish(lane, asError(error))
      }
      return false
    }
  }

  #answered(lane: Lane, { errorCode, errorMessage, baseOffset = -1 }: Answer): void {
    lane.isSent = false
    if (lane.batch === null) {
      // The batch was given up meanwhile.
      this.#wake(lane)
      return
    }
    const { records } = lane.batch
    // A duplicate was appended when its first answer got lost.
    if (errorCode === errors.NONE || errorCode === errors.DUPLICATE_SEQUENCE_NUMBER) {
      lane.sequence = addSequence(lane.sequence, records.length)
      lane.failures = 0
      lane.most = Infinity
      this.#failing.delete(lane)
      if (this.#failing.size === 0) this.#recovered()
      this.#finish(lane, null, baseOffset)
      return
    }
    const what = `produce to ${lane.topic.name}-${lane.partition}`
    const error = new KafkaError(errorCode, errorMessage ? `${what} (${errorMessage})` : what)
    // A transaction has one identity, and has to be aborted when that is refused.
    if (OF_THE_IDENTITY.includes(errorCode) && this.#transactions === undefined) {
      this.#renew(lane)
      unbatch(lane)
      this.#again(lane, error)
      return
    }
    if (error.isRetriable) {
      this.#again(lane, error)
      return
    }
    if (lane.failures > 0) this.#renew(lane)
    if (OF_ONE_RECORD.includes(errorCode) && records.length > 1) {
      lane.most = Math.ceil(records.length / 2)
      unbatch(lane)
      this.#wake(lane)
    } else this.#finish(lane, error)
  }

  /** An earlier attempt may have been appended without an answer. Other records under its sequence
   * would pass for it and be lost, so the next batch gets an identity of its own. */
  #renew(lane: Lane): void {
    if (lane.identity === this.#identity && lane.identity !== ANONYMOUS) this.#identity = null
  }

  #finish(lane: Lane, error: Error | null, baseOffset = -1): void {
    const { records } = lane.batch!
    lane.batch = null
    this.#failing.delete(lane)
    if (lane.queue.length > 0) this.#wake(lane)
    let offset = baseOffset
    for (const { delivered } of records) {
      delivered(error, baseOffset < 0 ? -1 : offset++, lane.partition)
    }
  }

  /** Sends the same batch again after a while, to whoever leads the partition then. */
  #again(lane: Lane, error: Error): void {
    if (this.#isClosed || (lane.batch === null && lane.queue.length === 0)) return
    this.#failing.add(lane)
    this.#troubled(error)
    this.#forget(lane.topic)
    const delay = Math.min(FIRST_RETRY_MS * 2 ** lane.failures++, LAST_RETRY_MS)
    const { clock } = this.#client
    clock.at(clock.monotonic() + delay, () => this.#wake(lane))
  }

  /** Asks who leads the partitions, until that is known or there will be no such topic. */
  async #find(topic: Topic): Promise<void> {
    if (topic.isAsked) return
    topic.isAsked = true
    // The broker that has named the same leader before may be cut off from its controller.
    if ([...topic.lanes.values()].some(({ failures }) => failures > 1)) this.#client.askAnother()
    while (topic.found === null && !this.#isClosed) {
      try {
        topic.found = await (creatorsOf(topic).has(undefined)
          ? this.#client.topicInService(topic.name, true)
          : this.#findOrCreate(topic))
      } catch (error) {
        if (isFinal(error)) {
          this.#giveUp(topic, asError(error))
          break
        }
        this.#troubled(asError(error))
        this.#client.askAnother()
        await this.#client.sleep(ASK_AGAIN_MS)
      }
    }
    topic.isAsked = false
    if (topic.found === null || this.#isClosed) return
    topic.foundAt = this.#client.clock.monotonic()
    for (const queued of topic.unplaced.splice(0)) this.#place(topic, queued)
    this.#flushLater()
  }

  /** Creates a missing topic only where one of the records that wait allows it. */
  async #findOrCreate(topic: Topic): Promise<TopicMetadata> {
    const { name } = topic
    try {
      return await this.#client.topicInService(name)
    } catch (error) {
      if (!isMissing(error)) throw error
    }
    if (await mayBeCreated(topic)) return this.#client.topicInService(name, true)
    throw new KafkaError(errors.TOPIC_AUTHORIZATION_FAILED, `create ${name}`)
  }

  async #identify(): Promise<void> {
    if (this.#isIdentityAsked) return
    this.#isIdentityAsked = true
    const draft = { transactionalId: null, transactionTimeoutMs: this.#client.requestTimeoutMs }
    while (this.#identity === null && !this.#isClosed) {
      try {
        const reply = await this.#client.send(InitProducerId, draft)
        if (reply.errorCode !== errors.NONE) throw new KafkaError(reply.errorCode, 'producer id')
        this.#identity = reply
      } catch (error) {
        // Without the right to an id, Produce says which topics may be written to.
        const isUnknown = error instanceof ClientError && error.code === 'UNSUPPORTED_VERSION'
        if (isUnknown || hasCode(error, errors.CLUSTER_AUTHORIZATION_FAILED)) {
          this.#identity = ANONYMOUS
          break
        }
        this.#troubled(asError(error))
        await this.#client.sleep(ASK_AGAIN_MS)
      }
    }
    this.#isIdentityAsked = false
    this.#flushLater()
  }

  /** Fails everything that waits for a topic. */
  #giveUp(topic: Topic, error: Error): void {
    const lost = topic.unplaced.splice(0)
    for (const lane of topic.lanes.values()) {
      if (lane.batch !== null) this.#renew(lane)
      pushAll(lost, [...(lane.batch?.records ?? []), ...lane.queue])
      lane.batch = null
      lane.queue = []
      this.#ready.delete(lane)
      this.#failing.delete(lane)
    }
    for (const { delivered } of lost) delivered(error)
  }

  #troubled(error: Error): void {
    if (this.#isClosed) return
    this.#isTroubled = true
    this.#options.trouble?.(error)
  }

  #recovered(): void {
    if (!this.#isTroubled) return
    this.#isTroubled = false
    this.#options.trouble?.(null)
  }
}

/** For a record without a key: the next partition that has a leader, where any has. */
function inTurn(topic: Topic): number {
  const { partitions } = topic.found!
  for (let left = partitions.length; ; left--) {
    const { partitionIndex, leaderId } = partitions[topic.turn++ % partitions.length]!
    if (leaderId >= 0 || left === 1) return partitionIndex
  }
}

function nextBatch(
  lane: Lane,
  identity: Identity,
  { compression = 'none', codecs }: ProducerOptions,
  transactional: boolean,
): Batch {
  if (lane.identity !== identity) {
    lane.identity = identity
    lane.sequence = 0
  }
  const { queue } = lane
  let bytes = 0
  let count = 0
  while (count < queue.length && count < lane.most) {
    bytes += sizeOf(queue[count]!.record)
    if (count > 0 && bytes > BATCH_BYTES) break
    count++
  }
  const records = count === queue.length ? queue : queue.splice(0, count)
  if (records === queue) lane.queue = []
  const { producerId, producerEpoch } = identity
  const baseSequence = identity === ANONYMOUS ? -1 : lane.sequence
  const codec = COMPRESSION_TYPES.indexOf(compression)
  const fields = { producerId, producerEpoch, baseSequence, codec, transactional }
  return {
    bytes: buildBatch(
      records.map(({ record }) => record),
      fields,
      codecs,
    ),
    records,
  }
}

/** The batch was not appended: its records go back to the front, to be put together anew. */
function unbatch(lane: Lane): void {
  lane.queue = [...lane.batch!.records, ...lane.queue]
  lane.batch = null
}

function sizeOf({ key, value, headers }: NewRecord): number {
  let bytes = RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) bytes += header.key.length + (header.value?.length ?? 0) + 8
  return bytes
}

/** Each `mayCreate` of the records that wait, once. */
function creatorsOf({ unplaced, lanes }: Topic): Set<ProducerRecord['mayCreate']> {
  const placed = [...lanes.values()].flatMap(({ queue, batch }) => [queue, batch?.records ?? []])
  return new Set([unplaced, ...placed].flat().map(({ record }) => record.mayCreate))
}

async function mayBeCreated(topic: Topic): Promise<boolean> {
  const refusing = new Set<ProducerRecord['mayCreate']>()
  // Records of others may come while one is asked.
  for (;;) {
    const unasked = [...creatorsOf(topic)].filter((may) => !refusing.has(may))
    if (unasked.length === 0) return false
    for (const may of unasked) {
      if (may === undefined || (await may(topic.name))) return true
      refusing.add(may)
    }
  }
}

/** The topic is refused, or was not there for as long as a new one may take. */
function isFinal(error: unknown): boolean {
  return isMissing(error) || (error instanceof KafkaError && !error.isRetriable)
}

function isMissing(error: unknown): boolean {
  return error instanceof KafkaError && error.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
}
