// Produce: appends one record batch per partition. Batches are normally appended before the handler
// returns, which fixes their order. A request with very many partitions is processed in time slices
// and blocks its connection meanwhile. The response waits for the write at the end of this tick
// (acks=1) or for the high watermark (acks=all). The order of the checks and their error codes
// match Apache Kafka (KIP-98 batches, KIP-467 record errors).

import { Produce } from '../../../protocol/api/00-produce.ts'
import {
  ATTRIBUTES_AT,
  BatchView,
  MAGIC_AT,
  MAGIC_V2,
  RECORD_BATCH_OVERHEAD,
  TRANSACTIONAL_BIT,
} from '../../../protocol/records/batch.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { Deadline } from '../../../base/deadlines.ts'
import { inSlices } from '../../../base/slices.ts'
import {
  type AppendResult,
  checkFraming,
  type PrevalidatedBatch,
  isLarge,
  needsPrevalidation,
  type RecordError,
} from '../partition/append.ts'
import type { Partition } from '../partition/partition.ts'
import type { AppendWaiter } from '../partition/purgatory.ts'
import { lacksReplicas } from '../partition/settings.ts'
import {
  type Admission,
  admitWrites,
  TRANSIENT_COORDINATOR_ERRORS,
  type TxnWrite,
} from './transactions/admit-writes.ts'
import { copyOf } from './dispatch/frame-copy.ts'
import { handle, type DeferredResponse, type RequestContext } from './dispatch/handler.ts'
import { nodeEndpoint } from './metadata/endpoints.ts'
import { isInternalTopic } from './metadata/internal-topics.ts'
import { authorize } from './security/permissions.ts'

type Request = RequestOf<typeof Produce>
type Response = ResponseDraft<typeof Produce>
type TopicData = Request['topicData'][number]
type PartitionData = TopicData['partitionData'][number]

interface TopicResponse {
  readonly name: string
  readonly topicId: string
  readonly partitionResponses: readonly PartitionResponse[]
}

/** The client id with which Apache Kafka's own tools may append to internal topics. */
const ADMIN_CLIENT_ID = '__admin_client'

/** A request with more partitions is appended in time slices, between other requests. */
const MAX_UNSLICED_PARTITIONS = 100

/**
 * Versions 0-2 are advertised for old librdkafka clients, but the dispatcher rejects them
 * (KAFKA-18659).
 */
export const produce = handle(Produce, '3-13', serve, { orderIsFixed: true })

function serve(
  context: RequestContext<Response>,
  request: Request,
): Response | DeferredResponse<Response> {
  const pending = new PendingProduce(context, request.acks)
  for (const topic of request.topicData) {
    for (const { index, records } of topic.partitionData) {
      if (records === null || !isLarge(records)) continue
      const settings = partitionOf(context, topic, index)?.settings
      if (settings !== undefined && needsPrevalidation(records, settings)) {
        return pending.runPrevalidated(request)
      }
    }
  }
  return run(pending, request)
}

function run(pending: PendingProduce, request: Request): Response | DeferredResponse<Response> {
  const { topicData, timeoutMs } = request
  let rejection: number | undefined
  if (hasTransactional(request)) {
    const write = pending.transactionOf(request)
    if (typeof write !== 'number') return pending.runInTransaction(request, write)
    rejection = write
  }
  if (partitionsIn(topicData) > MAX_UNSLICED_PARTITIONS) {
    return pending.runInSlices(topicData, rejection, timeoutMs)
  }
  pending.run(topicData, rejection)
  return pending.start(timeoutMs)
}

function partitionsIn(topicData: readonly TopicData[]): number {
  let count = 0
  for (const { partitionData } of topicData) count += partitionData.length
  return count
}

function* recordsIn(topicData: readonly TopicData[]): Generator<Buffer, void> {
  for (const { partitionData } of topicData) {
    for (const { records } of partitionData) if (records !== null) yield records
  }
}

function hasTransactional({ topicData }: Request): boolean {
  for (const { partitionData } of topicData) {
    for (const { records } of partitionData) {
      if (records !== null && isFirstBatchTransactional(records)) return true
    }
  }
  return false
}

/** Checks only the first batch, because a partition with a second batch is rejected anyway. */
function isFirstBatchTransactional(records: Uint8Array): boolean {
  if (records.length < RECORD_BATCH_OVERHEAD || records[MAGIC_AT] !== MAGIC_V2) return false
  return (records[ATTRIBUTES_AT + 1]! & TRANSACTIONAL_BIT) !== 0
}

/**
 * Returns the topic's name, or an error code if the topic ID is unknown or the client may not write
 * to the topic.
 */
function topicName(context: RequestContext<Response>, name: string, id: string): string | number {
  const byId = context.version >= 13
  const topic = byId ? context.node.metadata.image().topicsById.get(id)?.name : name
  if (topic === undefined) return errors.UNKNOWN_TOPIC_ID
  return authorize(context, 'WRITE', 'TOPIC', topic) ? topic : errors.TOPIC_AUTHORIZATION_FAILED
}

function partitionOf(
  context: RequestContext<Response>,
  { name, topicId }: Pick<TopicData, 'name' | 'topicId'>,
  index: number,
): Partition | undefined {
  const topic = topicName(context, name, topicId)
  return typeof topic === 'number' ? undefined : context.node.partitions.get(topic, index)
}

/**
 * Collects the transactional batches of a request, or returns an error code that applies to all of
 * its partitions.
 */
function transactionOf(context: RequestContext<Response>, request: Request): TxnWrite | number {
  const { version } = context
  const { transactionalId } = request
  // Transactional records require a transactional ID that the client is authorized to use.
  if (
    transactionalId === null ||
    !authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)
  ) {
    return errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  }
  const places: TxnWrite['places'][number][] = []
  const producer = { producerId: -1, producerEpoch: -1 }
  for (const { name, topicId, partitionData } of request.topicData) {
    const topic = topicName(context, name, topicId)
    for (const { index, records } of partitionData) {
      if (typeof topic === 'number' || records === null || !isFirstBatchTransactional(records))
        continue
      const { producerId, producerEpoch, baseSequence } = new BatchView(records)
      const isSame = producerId === producer.producerId && producerEpoch === producer.producerEpoch
      // The coordinator verifies only one producer per request.
      if (places.length > 0 && !isSame) return errors.INVALID_PRODUCER_ID_MAPPING
      Object.assign(producer, { producerId, producerEpoch })
      places.push({ topic, index, baseSequence })
    }
  }
  const support = version >= 12 ? 'add' : version >= 11 ? 'abortable' : 'verify'
  return { transactionalId, ...producer, places, support }
}

/**
 * Rejects a write that failed transaction verification. Producers handle few coordinator errors, so
 * transient ones become NOT_ENOUGH_REPLICAS, which producers retry without a metadata refresh.
 */
function rejectUnverifiedWrite(response: PartitionResponse, errorCode: number): void {
  const isTransient = TRANSIENT_COORDINATOR_ERRORS.has(errorCode)
  response.reject(isTransient ? errors.NOT_ENOUGH_REPLICAS : errorCode)
  if (isTransient) {
    response.errorMessage = `The transaction coordinator could not verify the transaction: ${errorName(errorCode)}.`
  } else if (errorCode === errors.INVALID_TXN_STATE) {
    response.errorMessage = 'The partition has not been added to the transaction.'
  }
}

/** Tracks one Produce request from its appends until its response. */
class PendingProduce {
  readonly #context: RequestContext<Response>
  readonly #acks: number
  #topics: readonly TopicResponse[] = NO_TOPICS
  /** The number of appends that are still waiting to be written or replicated. */
  #pendingAppends = 0
  #deferred: DeferredResponse<Response> | null = null
  #timeout: Deadline | null = null
  /** The results of validating large batches in advance, keyed by the batch. */
  #prevalidated: Map<Uint8Array, PrevalidatedBatch> | undefined
  /** The result of transaction verification. Only transactional requests have one. */
  #admission: Admission | undefined

  constructor(context: RequestContext<Response>, acks: number) {
    this.#context = context
    this.#acks = acks
  }

  transactionOf(request: Request): TxnWrite | number {
    return transactionOf(this.#context, request)
  }

  /**
   * Validates batches with a large decompressed size in time slices, between other requests, and
   * then processes the request as usual.
   */
  runPrevalidated(request: Request): DeferredResponse<Response> {
    const { node } = this.#context
    const later = this.#deferResponse()
    const copied = copyOf(recordsIn(request.topicData))
    const topicData = request.topicData.map((topic) => ({
      ...topic,
      partitionData: topic.partitionData.map((partition) => ({
        ...partition,
        records: partition.records === null ? null : copied(partition.records),
      })),
    }))
    node.partitions.prevalidations.add(this.#prevalidateAndRun({ ...request, topicData }, later))
    return later
  }

  *#prevalidateAndRun(request: Request, later: DeferredResponse<Response>): Generator<void, void> {
    const { node, version } = this.#context
    try {
      this.#prevalidated = new Map()
      for (const topic of request.topicData) {
        for (const { index, records } of topic.partitionData) {
          const partition = partitionOf(this.#context, topic, index)
          if (partition === undefined || records === null || !isLarge(records)) continue
          if (!needsPrevalidation(records, partition.settings)) continue
          const draft = { bytes: records, version, origin: 'client' } as const
          const prevalidated = yield* partition.prevalidate(draft)
          if (prevalidated !== undefined) this.#prevalidated.set(records, prevalidated)
        }
      }
      const response = run(this, request)
      if (response !== later) later.respond(response as Response)
    } catch (error) {
      node.unexpected(error)
      later.close('an unexpected error occurred while handling the request')
    }
  }

  /**
   * Reserves the response slot. Later requests on the connection do not start until this one has
   * its response.
   */
  #deferResponse(): DeferredResponse<Response> {
    return (this.#deferred ??= this.#context.defer('effects to come'))
  }

  /** Appends to all partitions or, if an error code is given, fails all of them with that code. */
  run(topicData: readonly TopicData[], rejection: number | undefined): void {
    // Most requests have one topic and one partition, so that case avoids allocating closures.
    this.#topics =
      topicData.length === 1
        ? [this.#runTopic(topicData[0]!, rejection)]
        : topicData.map((topic) => this.#runTopic(topic, rejection))
  }

  /**
   * Appends after the transaction coordinator has confirmed that the producer may write to the
   * partitions.
   */
  runInTransaction(request: Request, write: TxnWrite): Response | DeferredResponse<Response> {
    const { topicData, timeoutMs } = request
    const of: { records: (view: Buffer) => Buffer } = { records: (view) => view }
    let later: DeferredResponse<Response> | undefined
    let response: Response | DeferredResponse<Response> | undefined
    admitWrites(this.#context.node, write, (admission) => {
      this.#admission = admission
      const steps = this.#steps(topicData, undefined, of)
      while (steps.next().done !== true);
      response = this.start(timeoutMs)
      if (later !== undefined && response !== later) later.respond(response as Response)
    })
    if (response !== undefined) return response
    later = this.#deferResponse()
    of.records = this.#retainRecords(topicData)
    return later
  }

  /**
   * Appends to the partitions in time slices, starting now and continuing in later ticks. Later
   * requests on the connection do not start until this one has its response.
   */
  runInSlices(
    topicData: readonly TopicData[],
    rejection: number | undefined,
    timeoutMs: number,
  ): DeferredResponse<Response> {
    const { node } = this.#context
    const later = this.#deferResponse()
    // This extra count keeps the request from completing until all appends have been started.
    this.#pendingAppends = 1
    const of: { records: (view: Buffer) => Buffer } = { records: (view) => view }
    let isRunning = true
    inSlices(node.clock, this.#steps(topicData, rejection, of), (error) => {
      isRunning = false
      if (error !== undefined) {
        node.unexpected(error)
        later.close('an unexpected error occurred while handling the request')
        return
      }
      this.#pendingAppends--
      const response = this.start(timeoutMs)
      if (response !== later) later.respond(response as Response)
    })
    if (isRunning) of.records = this.#retainRecords(topicData)
    return later
  }

  /**
   * Returns a function that maps a batch to bytes that stay valid after the request's frame is
   * released.
   */
  #retainRecords(topicData: readonly TopicData[]): (view: Buffer) => Buffer {
    return this.#prevalidated === undefined ? copyOf(recordsIn(topicData)) : (view) => view
  }

  *#steps(
    topicData: readonly TopicData[],
    rejection: number | undefined,
    of: { readonly records: (view: Buffer) => Buffer },
  ): Generator<void, void> {
    const topics: TopicResponse[] = []
    this.#topics = topics
    for (const { name, topicId, partitionData } of topicData) {
      const topic = rejection ?? topicName(this.#context, name, topicId)
      const partitionResponses: PartitionResponse[] = []
      topics.push({ name, topicId, partitionResponses })
      for (const { index, records: view } of partitionData) {
        const records = view === null ? null : of.records(view)
        partitionResponses.push(this.#runPartition({ index, records }, topic))
        yield
      }
    }
  }

  #runTopic(
    { name, topicId, partitionData }: TopicData,
    rejection: number | undefined,
  ): TopicResponse {
    const topic = rejection ?? topicName(this.#context, name, topicId)
    const partitionResponses =
      partitionData.length === 1
        ? [this.#runPartition(partitionData[0]!, topic)]
        : partitionData.map((partition) => this.#runPartition(partition, topic))
    return { name, topicId, partitionResponses }
  }

  /** `topic` is the topic's name, or the error code with which to fail the partition. */
  #runPartition({ index, records }: PartitionData, topic: string | number): PartitionResponse {
    const response = new PartitionResponse(this, index)
    if (typeof topic === 'number') response.reject(topic)
    else this.#append(response, topic, records)
    return response
  }

  /**
   * Appends the batch and fills in the partition's response. `settled` may still turn that response
   * into an error.
   */
  #append(response: PartitionResponse, topic: string, records: Uint8Array | null): void {
    const { node, clientId, version } = this.#context
    const { index } = response
    const image = node.metadata.image().topicsByName.get(topic)?.partitions[index]
    if (image === undefined) return response.reject(errors.UNKNOWN_TOPIC_OR_PARTITION)
    if (isInternalTopic(topic) && clientId !== ADMIN_CLIENT_ID) {
      return response.reject(errors.INVALID_TOPIC_EXCEPTION)
    }
    const partition = node.partitions.get(topic, index, image.topicId)
    if (partition === undefined) {
      response.reject(node.partitions.errorForMissing(topic, index))
      node.telemetry?.produced(topic, response.errorCode)
      if (version >= 10 && response.errorCode === errors.NOT_LEADER_OR_FOLLOWER) {
        response.currentLeader = { leaderId: image.leader, leaderEpoch: image.leaderEpoch }
      }
      return
    }
    let failure = partition.check(-1)
    if (failure === errors.NONE && this.#acks === -1 && lacksReplicas(image, partition.settings)) {
      failure = errors.NOT_ENOUGH_REPLICAS
    }
    if (failure !== errors.NONE) {
      node.telemetry?.produced(topic, failure)
      return response.reject(failure)
    }
    const bytes = records ?? EMPTY
    if (this.#acks < -1 || this.#acks > 1) {
      const fault = checkFraming({ bytes, version })
      return fault === undefined
        ? response.reject(errors.INVALID_REQUIRED_ACKS)
        : response.take(fault)
    }
    const verification = this.#admission?.of(topic, index)
    if (typeof verification === 'number') return rejectUnverifiedWrite(response, verification)
    const received = this.#context.connection
    const prevalidated = this.#prevalidated?.get(bytes)
    const origin = 'client'
    const result = partition.append({
      bytes,
      version,
      origin,
      received,
      verification,
      prevalidated,
    })
    response.take(result)
    // Maps find the partition's own string by identity, but must compare the one from the request.
    const { topic: name } = partition
    node.telemetry?.produced(name, result.errorCode)
    if (result.errorCode !== errors.NONE) {
      if (result.errorCode === errors.MESSAGE_TOO_LARGE && this.#acks !== 0) {
        response.oversizedRecords = new BatchView(bytes).recordCount
      }
      return
    }
    if (node.telemetry !== undefined) {
      const traffic = node.telemetry.trafficOf(name)
      traffic.bytesIn += bytes.length
      traffic.recordsIn += result.lastOffset - result.baseOffset + 1
    }
    const { baseOffset } = result
    node.observer?.appended(this.#context, { topic: name, partition: index, baseOffset, bytes })
    node.leniencies?.appended(this.#context, name, bytes, baseOffset)
    if (verification !== undefined) node.verifications.end(partition, verification.producerId)
    node.scheduler.dirty(partition)
    this.#pendingAppends++
    partition.awaitAppend(response, this.#acks === -1)
  }

  start(timeoutMs: number): Response | DeferredResponse<Response> {
    if (this.#pendingAppends === 0 && this.#acks !== 0) return this.#respond()
    const later = this.#deferred ?? this.#context.defer()
    this.#deferred = later
    // With acks=0, finish now only if no append is pending. Otherwise the request stays pending
    // until its records are written to the log, so that a following Fetch on this connection can
    // read them.
    if (this.#pendingAppends === 0) this.#finish()
    if (this.#acks === -1) {
      const { clock, deadlines } = this.#context.node
      this.#timeout = deadlines.set(clock.monotonic() + timeoutMs, () => this.#timedOut())
    }
    return later
  }

  /** Called when one append has been written or replicated as required, or has failed. */
  settled(): void {
    this.#pendingAppends--
    if (this.#pendingAppends === 0) this.#finish()
  }

  #timedOut(): void {
    this.#pendingAppends = 0
    for (const topic of this.#topics) {
      for (const response of topic.partitionResponses) response.timedOut()
    }
    this.#finish()
  }

  #finish(): void {
    if (this.#timeout !== null) this.#context.node.deadlines.cancel(this.#timeout)
    if (this.#acks !== 0) this.#deferred?.respond(this.#respond())
    else if (this.#hasFailed()) this.#failWithoutResponse()
    else this.#deferred?.skip()
  }

  /** Records the errors that a producer with acks=0 never sees, and closes its connection. */
  #failWithoutResponse(): void {
    const { node, version, connection, clientId } = this.#context
    const topicName = (id: string) => node.metadata.image().topicsById.get(id)?.name
    const requester = { api: Produce, version, connection, clientId }
    node.telemetry?.rejected({
      ...requester,
      request: undefined,
      response: this.#respond(),
      topicName,
    })
    this.#deferred?.close('a Produce request with acks=0 failed')
  }

  #respond(): Response {
    if (this.#context.version < 10) return { responses: this.#topics }
    let leaders: Set<number> | undefined
    for (const topic of this.#topics) {
      for (const { currentLeader } of topic.partitionResponses) {
        if (currentLeader.leaderId !== -1) (leaders ??= new Set()).add(currentLeader.leaderId)
      }
    }
    if (leaders === undefined) return { responses: this.#topics }
    const nodeEndpoints = [...leaders].flatMap((id) => nodeEndpoint(this.#context, id) ?? [])
    return { responses: this.#topics, nodeEndpoints }
  }

  /**
   * With acks=0 there is no response, so closing the connection is the only way to report a
   * failure.
   */
  #hasFailed(): boolean {
    return this.#topics.some((topic) =>
      topic.partitionResponses.some((partition) => partition.errorCode !== errors.NONE),
    )
  }
}

/**
 * The response for one partition, which also waits for the partition's append to complete. One
 * object serves both purposes because it is allocated for every batch. A request may list a
 * partition twice.
 */
class PartitionResponse implements AppendWaiter {
  readonly index: number
  errorCode: number = errors.NONE
  baseOffset = -1
  logAppendTimeMs = -1
  logStartOffset = -1
  recordErrors: readonly RecordError[] = NO_RECORD_ERRORS
  errorMessage: string | null = null
  currentLeader: { leaderId: number; leaderEpoch: number } = NO_LEADER
  requiredOffset = -1
  /** Not sent. Telemetry reads it to decide whether the producer can split a rejected batch. */
  declare oversizedRecords?: number
  readonly #request: PendingProduce
  #isOpen = false

  constructor(request: PendingProduce, index: number) {
    this.#request = request
    this.index = index
  }

  get isCompleted(): boolean {
    return !this.#isOpen
  }

  take(result: AppendResult): void {
    this.errorCode = result.errorCode
    this.baseOffset = result.baseOffset
    this.logAppendTimeMs = result.logAppendTimeMs
    this.logStartOffset = result.logStartOffset
    this.recordErrors = result.recordErrors
    this.errorMessage = result.errorMessage
    this.requiredOffset = result.lastOffset + 1
    this.#isOpen = result.errorCode === errors.NONE
  }

  reject(errorCode: number): void {
    this.errorCode = errorCode
    this.baseOffset = this.logAppendTimeMs = this.logStartOffset = -1
  }

  settled(_: Partition, errorCode: number): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    if (errorCode !== errors.NONE) this.reject(errorCode)
    this.#request.settled()
  }

  timedOut(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.reject(errors.REQUEST_TIMED_OUT)
  }
}

const EMPTY = new Uint8Array(0)
const NO_TOPICS: readonly TopicResponse[] = []
const NO_RECORD_ERRORS: readonly RecordError[] = []
const NO_LEADER = { leaderId: -1, leaderEpoch: -1 }
