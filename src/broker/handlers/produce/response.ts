// The parts of a Produce response.
import { Produce } from '../../../../protocol/api/00-produce.ts'
import { errorName, errors } from '../../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../../protocol/schema/message.ts'
import type { ErrorCause } from '../../../telemetry/error-cause.ts'
import { type AppendResult, NO_RECORD_ERRORS } from '../../partition/append-result.ts'
import type { Partition } from '../../partition/partition.ts'
import type { AppendWaiter } from '../../partition/purgatory.ts'
import type { RequestContext } from '../dispatch/handler.ts'
import { nodeEndpoint } from '../metadata/endpoints.ts'
import { TRANSIENT_COORDINATOR_ERRORS } from '../transactions/admit-writes.ts'

export type Response = ResponseDraft<typeof Produce>
export type Context = RequestContext<Response>

export interface TopicResponse {
  readonly name: string
  readonly topicId: string
  readonly partitionResponses: readonly PartitionResponse[]
}

/** The request that waits for the appends of its partitions. */
export interface WaitingRequest {
  settled(): void
  stopped(): void
}

const NO_LEADER = { leaderId: -1, leaderEpoch: -1 }

/**
 * The response for one partition, which also waits for the partition's append to complete. One
 * object serves both purposes because it is allocated for every batch. A request may list a
 * partition twice.
 */
export class PartitionResponse implements AppendWaiter {
  readonly index: number
  errorCode: number = errors.NONE
  baseOffset = -1
  logAppendTimeMs = -1
  logStartOffset = -1
  recordErrors = NO_RECORD_ERRORS
  errorMessage: string | null = null
  currentLeader: { leaderId: number; leaderEpoch: number } = NO_LEADER
  requiredOffset = -1
  /** Not sent. Telemetry reads it to decide whether the producer can split a rejected batch. */
  declare oversizedRecords?: number
  /** Not sent. Telemetry reads it to select the advice. */
  declare errorCause?: ErrorCause
  readonly #request: WaitingRequest
  #isOpen = false

  constructor(request: WaitingRequest, index: number) {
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
    if (result.errorCause !== undefined) this.errorCause = result.errorCause
    this.requiredOffset = result.lastOffset + 1
    this.#isOpen = result.errorCode === errors.NONE
  }

  reject(errorCode: number): undefined {
    this.errorCode = errorCode
    this.baseOffset = this.logAppendTimeMs = this.logStartOffset = -1
  }

  /**
   * Rejects a write that failed transaction verification. Producers handle few coordinator errors,
   * so transient ones become NOT_ENOUGH_REPLICAS, which producers retry without a metadata refresh.
   */
  rejectUnverified(errorCode: number): void {
    const isTransient = TRANSIENT_COORDINATOR_ERRORS.has(errorCode)
    this.reject(isTransient ? errors.NOT_ENOUGH_REPLICAS : errorCode)
    if (isTransient) {
      this.errorCause = 'transaction-coordinator'
      this.errorMessage = `The transaction coordinator could not verify the transaction: ${errorName(errorCode)}.`
    } else if (errorCode === errors.INVALID_TXN_STATE) {
      this.errorMessage = 'The partition has not been added to the transaction.'
    }
  }

  /** Ends the wait for the append. Only the first call has an effect. */
  settled(_: Partition | undefined, errorCode: number): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    if (errorCode !== errors.NONE) this.reject(errorCode)
    this.#request.settled()
  }

  stopped(): void {
    if (this.#isOpen) this.#request.stopped()
  }
}

/** Builds the response, with the address of each new leader that it names (KIP-951). */
export function responseOf(context: Context, responses: readonly TopicResponse[]): Response {
  let leaders: Set<number> | undefined
  for (const topic of responses) {
    for (const { currentLeader } of topic.partitionResponses) {
      if (currentLeader.leaderId !== -1) (leaders ??= new Set()).add(currentLeader.leaderId)
    }
  }
  if (leaders === undefined) return { responses }
  const nodeEndpoints = [...leaders].flatMap((id) => nodeEndpoint(context, id) ?? [])
  return { responses, nodeEndpoints }
}

export function hasError({ partitionResponses }: TopicResponse): boolean {
  return partitionResponses.some(({ errorCode }) => errorCode !== errors.NONE)
}

/** Records the errors that a producer with acks=0 never sees. */
export function recordUnsent(context: Context, response: Response): void {
  const { node, version, connection, clientId } = context
  const topicName = (id: string) => node.metadata.image().topicsById.get(id)?.name
  const requester = { api: Produce, version, connection, clientId }
  node.telemetry?.rejected({ ...requester, request: undefined, response, topicName })
}
