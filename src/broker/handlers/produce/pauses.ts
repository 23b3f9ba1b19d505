// Pauses a Produce request that would delay other clients or that waits for the transaction
// coordinator, and limits the memory of paused requests. See docs/contributing/internals.md.
import { SLICE_MS } from '../../../../base/slices.ts'
import { errors } from '../../../../protocol/errors.ts'
import { reject } from '../../partition/append-result.ts'
import type { Partition } from '../../partition/partition.ts'
import { validateBatch, validateInSteps, type Validation } from '../../partition/validate.ts'
import type { DeferredResponse } from '../dispatch/handler.ts'
import type { Context, Response } from './response.ts'
import type { Write } from './write.ts'

/** A request pauses when it has decompressed this much, so that other clients are served. */
const BUDGET_BYTES = 4 * 1024 * 1024
/** Every batch counts at least this much, so a request also pauses after 100 batches. */
const MIN_BATCH_COST_BYTES = Math.ceil(BUDGET_BYTES / 100)
/**
 * While paused requests hold this much in total, a batch that needs the queue or re-encoding gets a
 * retriable error. The limits of connections do not cover requests that have started.
 */
const MAX_PAUSED_BYTES = 1024 * 1024 * 1024
const OVERLOADED = 'Too many batches are waiting to be decompressed or recompressed. Retry later.'

interface PausableRequest {
  readonly nextToAppend: Write | undefined
  /** The first pause sets this. */
  deferred: DeferredResponse<Response> | undefined
  /** Continues with the step that has paused. */
  run(): void
}

/** The pauses of one request. */
export class Pauses {
  readonly #context: Context
  readonly #request: PausableRequest
  #budgetBytes = BUDGET_BYTES
  #heldBytes = 0
  /** The end of the current time slice. Undefined until the request resumes for the first time. */
  #sliceEndMs: number | undefined

  constructor(context: Context, request: PausableRequest) {
    this.#context = context
    this.#request = request
  }

  get hasPaused(): boolean {
    return this.#sliceEndMs !== undefined
  }

  /**
   * Pauses until the next tick if the request has had its share of this one, and then returns true.
   * The budget decides the first pause. After any pause, the request runs in time slices.
   */
  pauseIfDue(): boolean {
    const isDue =
      this.#sliceEndMs === undefined
        ? this.#budgetBytes <= 0
        : this.#context.node.clock.monotonic() >= this.#sliceEndMs
    if (isDue) this.#pauseUntilNextTick()
    return isDue
  }

  /**
   * Validates the batch if this broker leads its partition. Returns false if the request has
   * paused: a batch that exceeds the whole budget starts again in a queue that runs one batch at a
   * time, so that only one paused request holds a decoder's memory.
   */
  validateWithinBudget(write: Write): boolean {
    const { partitions } = this.#context.node
    const partition = partitions.get(write.topic, write.response.index)
    let workBytes = 0
    if (partition?.state === 'leader') {
      const validation = this.#limitMemory(validateBatch(partition, write, BUDGET_BYTES))
      if (validation === undefined) {
        this.pause()
        partitions.largeBatches.add(this.#validateLargeBatch(partition, write))
        return false
      }
      this.#keep(write, validation)
      write.partition = partition
      write.settings = partition.settings
      // A rejection does not say how much was decompressed, so assume the worst.
      workBytes = 'errorCode' in validation ? BUDGET_BYTES : (validation.workBytes ?? 0)
    }
    this.#budgetBytes -= Math.max(workBytes, MIN_BATCH_COST_BYTES)
    return true
  }

  /**
   * Lets the broker serve other connections until `resume`. This connection starts no further
   * request until this one has completed, which keeps its records in order. The request continues
   * even if its client disconnects.
   */
  pause(): void {
    const request = this.#request
    if (request.deferred !== undefined) return
    request.deferred = this.#context.defer('effects to come')
    let bytes = MIN_BATCH_COST_BYTES
    // The connection reuses the request's memory when the handler returns.
    for (let write = request.nextToAppend; write !== undefined; write = write.next) {
      write.bytes = Buffer.from(write.bytes)
      bytes += write.bytes.length
    }
    this.#hold(bytes)
  }

  resume(): void {
    this.#sliceEndMs = this.#context.node.clock.monotonic() + SLICE_MS
    try {
      this.#request.run()
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Stops counting the request toward MAX_PAUSED_BYTES, because it cannot pause again. */
  releaseMemory(): void {
    this.#hold(-this.#heldBytes)
  }

  #pauseUntilNextTick(): void {
    this.pause()
    this.#context.node.clock.endOfTurn(() => this.resume())
  }

  *#validateLargeBatch(partition: Partition, write: Write): Generator<void, void> {
    try {
      if (partition.state === 'leader') {
        write.partition = partition
        write.settings = partition.settings
        this.#keep(write, yield* validateInSteps(partition, write))
      }
      this.resume()
    } catch (error) {
      this.#fail(error)
    }
  }

  #limitMemory(validation: Validation | undefined): Validation | undefined {
    if (this.#context.node.partitions.pausedProduceBytes < MAX_PAUSED_BYTES) return validation
    if (validation !== undefined && !('rebuilt' in validation)) return validation
    return {
      ...reject(errors.REQUEST_TIMED_OUT),
      errorMessage: OVERLOADED,
      errorCause: 'decompression-backlog',
    }
  }

  #keep(write: Write, validation: Validation): void {
    write.validation = validation
    if ('rebuilt' in validation) this.#hold(validation.rebuilt?.length ?? 0)
  }

  /** Counts bytes toward MAX_PAUSED_BYTES. Before a pause, the budget limits them. */
  #hold(bytes: number): void {
    if (this.#request.deferred === undefined) return
    this.#heldBytes += bytes
    this.#context.node.partitions.pausedProduceBytes += bytes
  }

  #fail(error: unknown): void {
    this.releaseMemory()
    this.#context.node.unexpected(error)
    this.#request.deferred?.close('an unexpected error occurred while handling the request')
  }
}

/**
 * Validates the batch again if, during a pause, this broker became the leader, or the topic was
 * recreated or reconfigured. A batch that exceeds the budget keeps an earlier result for this
 * partition. Without one, this returns false, and the client must retry.
 */
export function renewValidation(partition: Partition, write: Write): boolean {
  if (partition === write.partition && partition.settings === write.settings) return true
  const earlier = partition === write.partition ? write.validation : undefined
  write.validation = validateBatch(partition, write, BUDGET_BYTES) ?? earlier
  return write.validation !== undefined
}
