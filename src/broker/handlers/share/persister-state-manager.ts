// Sends this broker's share state requests to the share coordinator, which may be on another
// broker. It finds the coordinator for a share partition and retries while the coordinator moves,
// without interpreting the state. Apache Kafka's counterpart is PersisterStateManager.
import { pushAll } from '../../../../base/arrays.ts'
import type { Deadline } from '../../../../base/deadlines.ts'
import { InitializeShareGroupState } from '../../../../protocol/api/83-initialize-share-group-state.ts'
import { ReadShareGroupState } from '../../../../protocol/api/84-read-share-group-state.ts'
import { WriteShareGroupState } from '../../../../protocol/api/85-write-share-group-state.ts'
import { DeleteShareGroupState } from '../../../../protocol/api/86-delete-share-group-state.ts'
import { ReadShareGroupStateSummary } from '../../../../protocol/api/87-read-share-group-state-summary.ts'
import { defaultError, errorName, errors } from '../../../../protocol/errors.ts'
import type { ResponseOf } from '../../../../protocol/schema/message.ts'
import {
  errorResponse,
  type ShareCallKind,
  type ShareExchange,
} from '../../coordinator/share/messages.ts'
import { coordinatorKey, type SharePartition } from '../../coordinator/share/share-partition.ts'
import { createInternalTopic } from '../metadata/auto-create.ts'
import { SHARE_GROUP_STATE_TOPIC } from '../metadata/internal-topics.ts'
import type { Node, ShareStateClient } from '../dispatch/node.ts'
import type {
  PersisterError,
  ReadShareState,
  SharePersister,
  ShareState,
  WriteShareState,
} from '../../share/persister.ts'

type Response<Kind extends ShareCallKind> = ShareExchange[Kind]['response']

interface Call {
  readonly kind: ShareCallKind
  readonly of: SharePartition
  readonly request: ShareExchange[ShareCallKind]['request']
  readonly callbacks: readonly ((response: Response<ShareCallKind>) => void)[]
}

const INITIAL_BACKOFF_MS = 50
const MAX_BACKOFF_MS = 5_000
/** The total retry time, which is about as long as Apache Kafka's. */
const RETRY_TIMEOUT_MS = 30_000
/**
 * The queue limit per share partition. The queue is normally short, because the partition leader
 * waits for responses.
 */
const MAX_QUEUED_CALLS = 10_000

const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([
  errors.COORDINATOR_NOT_AVAILABLE,
  errors.COORDINATOR_LOAD_IN_PROGRESS,
  errors.NOT_COORDINATOR,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
  errors.NETWORK_EXCEPTION,
])

export class PersisterStateManager implements SharePersister, ShareStateClient {
  readonly #node: Node
  /**
   * The calls queued for each share partition. A share partition has an entry only while a call is
   * in flight.
   */
  readonly #queues = new Map<string, Call[]>()
  readonly #retryTimers = new Map<Deadline, () => void>()
  #isStopped = false

  constructor(node: Node) {
    this.#node = node
  }

  call<Kind extends ShareCallKind>(
    kind: Kind,
    of: SharePartition,
    request: ShareExchange[Kind]['request'],
    callbacks: (response: Response<Kind>) => void,
  ): void {
    const call: Call = { kind, of, request, callbacks: [callbacks] }
    const key = coordinatorKey(of)
    const queue = this.#queues.get(key)
    if (this.#isStopped || (queue !== undefined && queue.length >= MAX_QUEUED_CALLS)) {
      return respond(call, errorResponse(kind, of.partition, UNAVAILABLE))
    }
    if (queue !== undefined) {
      queue.push(call)
      return
    }
    const first = [call]
    this.#queues.set(key, first)
    this.#sendNext(key, first)
  }

  read(request: ReadShareState, done: (result: ShareState | PersisterError) => void): void {
    const { partition, leaderEpoch } = request
    this.call('read', request, { partition, leaderEpoch }, (response) => {
      const { errorCode, stateEpoch, startOffset, stateBatches } = response
      if (errorCode !== errors.NONE) done(errorOf(response))
      else done({ stateEpoch, startOffset, batches: stateBatches })
    })
  }

  write(request: WriteShareState, done: (rejected: PersisterError | null) => void): void {
    const { partition, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = request
    const facts = { partition, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount }
    this.call('write', request, { ...facts, stateBatches: [...request.batches] }, (response) =>
      done(response.errorCode === errors.NONE ? null : errorOf(response)),
    )
  }

  /** Fails all calls that are waiting for a retry. */
  stop(): void {
    this.#isStopped = true
    const waits = [...this.#retryTimers]
    this.#retryTimers.clear()
    for (const [deadline, resume] of waits) {
      this.#node.deadlines.cancel(deadline)
      resume()
    }
  }

  #sendNext(key: string, queue: Call[]): void {
    const first = queue.shift()
    if (first === undefined) {
      this.#queues.delete(key)
      return
    }
    const call = mergeQueuedWrites(first, queue)
    const until = this.#node.clock.monotonic() + RETRY_TIMEOUT_MS
    this.#attempt(call, { until, waitMs: INITIAL_BACKOFF_MS }, (response) => {
      this.#sendNext(key, queue)
      respond(call, response)
    })
  }

  #attempt(
    call: Call,
    { until, waitMs }: { readonly until: number; readonly waitMs: number },
    done: (response: Response<ShareCallKind>) => void,
  ): void {
    this.#send(call, (response) => {
      const { clock, deadlines } = this.#node
      const isFinal =
        !RETRIABLE_ERRORS.has(response.errorCode) || this.#isStopped || !this.#exists(call.of)
      if (isFinal || clock.monotonic() + waitMs > until) return done(response)
      const again = { until, waitMs: Math.min(2 * waitMs, MAX_BACKOFF_MS) }
      const resume = (): void => {
        this.#retryTimers.delete(deadline)
        this.#attempt(call, again, done)
      }
      const deadline = deadlines.set(clock.monotonic() + waitMs, resume)
      this.#retryTimers.set(deadline, resume)
    })
  }

  /**
   * Whether this broker's metadata contains the partition. If so, the coordinator may just be
   * lagging and a retry can help. If not, the coordinator will never know the partition.
   */
  #exists({ topicId, partition }: SharePartition): boolean {
    const topic = this.#node.metadata.image().topicsById.get(topicId)
    return topic?.partitions[partition] !== undefined
  }

  #send(requested: Call, done: (response: Response<ShareCallKind>) => void): void {
    const { kind, of, request } = requested
    const node = this.#node
    const unavailable = (): void => done(errorResponse(kind, of.partition, UNAVAILABLE))
    if (this.#isStopped) return unavailable()
    const topic = node.metadata.image().topicsByName.get(SHARE_GROUP_STATE_TOPIC)
    if (topic === undefined) {
      return createInternalTopic(node, SHARE_GROUP_STATE_TOPIC, () => {
        const { topicsByName } = node.metadata.image()
        if (topicsByName.has(SHARE_GROUP_STATE_TOPIC)) this.#send(requested, done)
        else unavailable()
      })
    }
    const leader = topic.partitions[node.shareStates.partitionOf(of)]?.leader ?? -1
    if (leader === node.id) return node.shareStates.submit(kind, of, request, done)
    if (leader < 0) return unavailable()
    const { groupId, topicId } = of
    const topics = [{ topicId, partitions: [request] }]
    const api = APIS[kind] as (typeof APIS)['write']
    const draft = (): never => ({ groupId, topics }) as never
    node.brokers.call({ brokerId: leader, purpose: 'share-state' }, { api, draft }, (result) => {
      if (!('response' in result)) return done(errorResponse(kind, of.partition, UNREACHABLE))
      const { results }: ResponseOf<typeof api> = result.response
      const response = results[0]?.partitions[0]
      done(
        response ??
          errorResponse(kind, of.partition, {
            ...UNAVAILABLE,
            errorCode: errors.UNKNOWN_SERVER_ERROR,
          }),
      )
    })
  }
}

const APIS = {
  initialize: InitializeShareGroupState,
  read: ReadShareGroupState,
  write: WriteShareGroupState,
  delete: DeleteShareGroupState,
  summary: ReadShareGroupStateSummary,
} as const

const UNAVAILABLE = defaultError('COORDINATOR_NOT_AVAILABLE')
const UNREACHABLE = {
  errorCode: errors.NETWORK_EXCEPTION,
  errorMessage: 'The share coordinator cannot be reached.',
}

/**
 * Merges the writes that are queued directly after `first` into it, as long as their state epoch
 * and leader epoch match. The coordinator would apply them in the same order anyway.
 */
function mergeQueuedWrites(first: Call, queue: Call[]): Call {
  if (first.kind !== 'write') return first
  const callbacks = [...first.callbacks]
  let request = first.request as ShareExchange['write']['request']
  const stateBatches = [...request.stateBatches]
  while (queue[0]?.kind === 'write') {
    const next = queue[0].request as typeof request
    const { stateEpoch, leaderEpoch } = next
    if (stateEpoch !== request.stateEpoch || leaderEpoch !== request.leaderEpoch) break
    pushAll(callbacks, queue.shift()!.callbacks)
    pushAll(stateBatches, next.stateBatches)
    request = next
  }
  return { ...first, request: { ...request, stateBatches }, callbacks }
}

function respond({ callbacks }: Call, response: Response<ShareCallKind>): void {
  for (const one of callbacks) one(response)
}

function errorOf({ errorCode, errorMessage }: PersisterError): PersisterError {
  return { errorCode, errorMessage: errorMessage ?? errorName(errorCode) }
}
