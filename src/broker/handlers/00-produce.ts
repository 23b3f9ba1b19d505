// Produce: appends one record batch per partition. `PendingProduce` has the six steps in order:
// authorize, validate, verify the transaction, append, wait, respond. The first four normally
// finish before the handler returns, which fixes the order of the records without locks.
// produce/pauses.ts serves the requests that take longer. The error codes and their precedence
// match Apache Kafka.
import type { Deadline } from '../../../base/deadlines.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import { type DeferredResponse, handle } from './dispatch/handler.ts'
import { authorizeTopic, authorizeWrites } from './produce/authorization.ts'
import { Pauses, renewValidation } from './produce/pauses.ts'
import {
  type Context,
  hasError,
  recordUnsent,
  type Response,
  responseOf,
  type TopicResponse,
} from './produce/response.ts'
import { findPartition, notifyAppend, type Write } from './produce/write.ts'
import { type Admission, admitWrites, type TxnWrite } from './transactions/admit-writes.ts'

const ACKS_NONE = 0
const ACKS_ALL = -1

/**
 * Versions 0-2 are advertised for old librdkafka clients, but the dispatcher rejects them
 * (KAFKA-18659).
 */
export const produce = handle(
  Produce,
  '3-13',
  (context, request) => new PendingProduce(context, request).start(),
  // The connection may start its next Produce request before this one has its response.
  { orderIsFixed: true },
)

class PendingProduce {
  readonly #context: Context
  readonly #acks: number
  readonly #timeoutMs: number
  readonly #topics: readonly TopicResponse[]
  readonly #transaction: TxnWrite | undefined
  readonly #pauses: Pauses
  /** Positions in the list of authorized writes, from which the steps continue after a pause. */
  #nextToValidate: Write | undefined
  nextToAppend: Write | undefined
  /** The transaction coordinator's decision. */
  #admission: Admission | undefined
  /** The number of batches that wait to be written or replicated, plus one until step 5. */
  #unsettled = 1
  #timeout: Deadline | undefined
  /** Set when the request pauses or waits, and so responds after the handler has returned. */
  deferred: DeferredResponse<Response> | undefined

  /** Step 1. Creates a response for every batch, and a write for every authorized batch. */
  constructor(context: Context, request: RequestOf<typeof Produce>) {
    const { topics, firstWrite, transaction } = authorizeWrites(context, request, this)
    this.#context = context
    this.#acks = request.acks
    this.#timeoutMs = request.timeoutMs
    this.#topics = topics
    this.#transaction = transaction
    this.#pauses = new Pauses(context, this)
    this.#nextToValidate = this.nextToAppend = firstWrite
  }

  start(): Response | DeferredResponse<Response> {
    this.run()
    // The response is ready now only if every batch was rejected.
    return this.deferred ?? responseOf(this.#context, this.#topics)
  }

  /** Runs steps 2 to 5. A step that pauses returns false, and `Pauses` calls this again later. */
  run(): void {
    if (this.#validate() && this.#verifyTransaction() && this.#append()) this.#wait()
  }

  /**
   * Step 2. Validates the batches. An invalid batch is only rejected in step 4, because errors of
   * its partition or transaction take precedence.
   */
  #validate(): boolean {
    while (this.#nextToValidate !== undefined) {
      if (this.#pauses.pauseIfDue()) return false
      const write = this.#nextToValidate
      this.#nextToValidate = write.next
      if (!this.#pauses.validateWithinBudget(write)) return false
    }
    return true
  }

  /**
   * Step 3. A transaction's first write to a partition needs the consent of the transaction
   * coordinator (KIP-890). Pauses unless the decision is available at once.
   */
  #verifyTransaction(): boolean {
    if (this.#transaction === undefined || this.#admission !== undefined) return true
    return this.#askCoordinator(this.#transaction)
  }

  #askCoordinator(transaction: TxnWrite): boolean {
    let isWaiting = false
    admitWrites(this.#context.node, transaction, (admission) => {
      this.#admission = admission
      if (isWaiting) this.#pauses.resume()
    })
    isWaiting = this.#admission === undefined
    if (isWaiting) this.#pauses.pause()
    return !isWaiting
  }

  /**
   * Step 4. Appends the batches to the logs in memory. Only a request that has paused before can
   * pause here, and never a verified transaction, which could end in the meantime.
   */
  #append(): boolean {
    const { hasPaused } = this.#pauses
    const mayPause = hasPaused && this.#transaction === undefined
    while (this.nextToAppend !== undefined) {
      if (mayPause && this.#pauses.pauseIfDue()) return false
      const write = this.nextToAppend
      this.nextToAppend = write.next
      // Permissions can change during a pause.
      const topic = hasPaused
        ? authorizeTopic(this.#context, write.topic, write.topicId)
        : write.topic
      if (typeof topic === 'number') write.response.reject(topic)
      else this.#appendBatch(write)
    }
    return true
  }

  #appendBatch(write: Write): void {
    const { node } = this.#context
    const { response } = write
    // Checks the leadership, min.insync.replicas for acks=all, and that acks is 0, 1 or all.
    const partition = findPartition(this.#context, write, this.#acks)
    if (partition === undefined) return
    const verification = this.#admission?.of(write.topic, response.index)
    if (typeof verification === 'number') return response.rejectUnverified(verification)
    write.verification = verification
    if (!renewValidation(partition, write)) return response.reject(errors.NOT_LEADER_OR_FOLLOWER)
    response.take(partition.append(write))
    notifyAppend(this.#context, partition, write, this.#acks)
    if (response.errorCode !== errors.NONE) return
    if (verification !== undefined) node.verifications.end(partition, verification.producerId)
    node.scheduler.dirty(partition)
    this.#unsettled++
    partition.awaitAppend(response, this.#acks === ACKS_ALL)
  }

  /**
   * Step 5. Waits until each appended batch has settled, or has failed, as after a leader change.
   *
   * - acks=1: the leader has written the batch to its log file, at the end of this tick. It waits
   *   for an fsync only if flush.messages requires one.
   * - acks=all: the high watermark has passed the batch, so all in-sync replicas have it. After the
   *   request's timeout the batch fails with REQUEST_TIMED_OUT, but stays in the log.
   * - acks=0: like acks=1, so that a following Fetch on this connection can read the batch.
   *
   * The connection's next Produce request may start meanwhile, unless this one has paused.
   */
  #wait(): void {
    this.#pauses.releaseMemory()
    const isWaiting = this.#unsettled > 1
    if (isWaiting || this.#acks === ACKS_NONE) this.deferred ??= this.#context.defer()
    if (isWaiting && this.#acks === ACKS_ALL) {
      const { clock, deadlines } = this.#context.node
      this.#timeout = deadlines.set(clock.monotonic() + this.#timeoutMs, this.#timeOut.bind(this))
    }
    this.settled()
  }

  #timeOut(): void {
    for (const { partitionResponses } of this.#topics) {
      for (const each of partitionResponses) each.settled(undefined, errors.REQUEST_TIMED_OUT)
    }
  }

  /** Each appended batch calls this once, through its `PartitionResponse`. */
  settled(): void {
    if (--this.#unsettled === 0 && this.deferred !== undefined) this.#respond(this.deferred)
  }

  /**
   * The broker stops while a batch waits for followers. No error code says that the batch is in the
   * log and may still be committed, so the connection closes.
   */
  stopped(): void {
    if (this.#timeout !== undefined) this.#context.node.deadlines.cancel(this.#timeout)
    this.deferred?.disconnect()
  }

  /** Step 6. acks=0 has no response, so only closing the connection can report an error. */
  #respond(deferred: DeferredResponse<Response>): void {
    const context = this.#context
    if (this.#timeout !== undefined) context.node.deadlines.cancel(this.#timeout)
    if (this.#acks !== ACKS_NONE) return deferred.respond(responseOf(context, this.#topics))
    if (!this.#topics.some(hasError)) return deferred.skip()
    recordUnsent(context, responseOf(context, this.#topics))
    deferred.close('a Produce request with acks=0 failed', 'acks-zero')
  }
}
