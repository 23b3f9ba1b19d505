// Sends the commit or abort markers of a transaction to the leaders of its partitions, and retries
// until all are written. It is the counterpart of Apache Kafka's TransactionMarkerChannelManager,
// but leaves requests and connections to the `write` option.
import { pushAll } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import type { Deadlines } from '../../../../base/deadlines.ts'
import { errorName, errors } from '../../../../protocol/errors.ts'
import type { TxnMarker } from '../../../../storage/producers/txn-marker.ts'
import type { EndedTransaction } from './messages.ts'
import type { TopicPartitions } from './transaction.ts'

export interface SentMarker extends TxnMarker {
  readonly transactionVersion: number
}

/** Returns the error code for a partition. */
export type MarkerOutcome = (topic: string, partition: number) => number

export interface MarkerChannelOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  /**
   * Returns the partition's leader, -1 if it has no leader, or undefined if the partition no longer
   * exists.
   */
  leaderOf(topic: string, partition: number): number | undefined
  /**
   * Writes a marker to partitions on one broker. `done` is called once, possibly before this method
   * returns.
   */
  write(
    request: {
      readonly brokerId: number
      readonly marker: SentMarker
      readonly partitions: readonly TopicPartitions[]
    },
    done: (outcome: MarkerOutcome) => void,
  ): void
  note(line: string): void
}

/**
 * Identifies the coordinator that ended a transaction, by its partition of __transaction_state and
 * that partition's leader epoch.
 */
export interface Coordinator {
  readonly partition: number
  readonly leaderEpoch: number
}

const RETRY_MS = 100
/** Markers fail during every election, so a failure is logged only after this long. */
const GRACE_MS = 15_000

interface Task {
  readonly ended: EndedTransaction
  readonly coordinator: Coordinator
  readonly onWritten: () => void
  /** The monotonic time of the first failure. An attempt may include a pause of the process. */
  failingSince?: number
  /** The brokers that have not responded yet. Each gets one marker of a producer at a time. */
  readonly inFlight: Set<number>
  /** The partitions for the next retry, which is scheduled whenever this list is not empty. */
  readonly toRetry: TopicPartitions[]
  isStallLogged: boolean
  isCancelled: boolean
}

export class TransactionMarkerChannelManager {
  readonly #options: MarkerChannelOptions
  /** The unfinished tasks, by partition of __transaction_state. */
  readonly #tasks = new Map<number, Set<Task>>()

  constructor(options: MarkerChannelOptions) {
    this.#options = options
  }

  /**
   * Sends a transaction's markers. The callback is called when every partition that still exists
   * has its marker, unless the coordinator resigns or a marker is fenced first.
   */
  send(ended: EndedTransaction, coordinator: Coordinator, onWritten: () => void): void {
    const task: Task = {
      ended,
      coordinator,
      onWritten,
      inFlight: new Set(),
      toRetry: [],
      isStallLogged: false,
      isCancelled: false,
    }
    const tasks = this.#tasks.get(coordinator.partition) ?? new Set()
    this.#tasks.set(coordinator.partition, tasks)
    tasks.add(task)
    this.#write(task, ended.partitions)
  }

  /**
   * Cancels the markers of a partition of __transaction_state. Its next coordinator sends them
   * again.
   */
  resigned(partition: number): void {
    for (const task of this.#tasks.get(partition) ?? []) task.isCancelled = true
    this.#tasks.delete(partition)
  }

  #write(task: Task, partitions: readonly TopicPartitions[]): void {
    if (task.isCancelled) return
    const { byLeader, waiting } = this.#groupByLeader(task, partitions)
    for (const brokerId of byLeader.keys()) task.inFlight.add(brokerId)
    this.#retryOrEnd(task, waiting)
    for (const [brokerId, theirs] of byLeader) {
      const marker = markerOf(task)
      this.#options.write({ brokerId, marker, partitions: theirs }, (outcome) => {
        task.inFlight.delete(brokerId)
        this.#retryOrEnd(task, this.#partitionsToRetry(task, theirs, outcome))
      })
    }
  }

  /** A retry does not wait for other brokers, so a broker that hangs blocks only its partitions. */
  #retryOrEnd(task: Task, unwritten: readonly TopicPartitions[]): void {
    if (task.isCancelled) return
    const { toRetry, inFlight } = task
    if (toRetry.length === 0 && unwritten.length > 0) {
      const { clock, deadlines } = this.#options
      deadlines.set(clock.monotonic() + RETRY_MS, () => this.#write(task, toRetry.splice(0)))
    }
    pushAll(toRetry, unwritten)
    if (toRetry.length === 0 && inFlight.size === 0) this.#end(task)
  }

  #logIfStalled(task: Task, topic: string, index: number, errorCode: number): void {
    if (task.isCancelled || task.isStallLogged) return
    const now = this.#options.clock.monotonic()
    task.failingSince ??= now
    if (now - task.failingSince < GRACE_MS) return
    task.isStallLogged = true
    this.#options.note(
      `cannot write transaction markers to ${topic}-${index}, and will keep trying: ` +
        `${errorName(errorCode)}. Transactions that include this partition cannot complete.`,
    )
  }

  #groupByLeader(
    task: Task,
    partitions: readonly TopicPartitions[],
  ): {
    readonly byLeader: ReadonlyMap<number, readonly TopicPartitions[]>
    readonly waiting: TopicPartitions[]
  } {
    const byLeader = new Map<number, TopicPartitions[]>()
    const waiting: TopicPartitions[] = []
    for (const { topic, partitions: indexes } of partitions) {
      for (const index of indexes) {
        const leader = this.#options.leaderOf(topic, index)
        if (leader === undefined) continue
        if (leader < 0) this.#logIfStalled(task, topic, index, errors.LEADER_NOT_AVAILABLE)
        const isReady = leader >= 0 && !task.inFlight.has(leader)
        const found = isReady ? (byLeader.get(leader) ?? []) : waiting
        if (isReady) byLeader.set(leader, found)
        add(found, topic, index)
      }
    }
    return { byLeader, waiting }
  }

  /**
   * Returns the partitions that need a retry. Cancels the task if a partition reports that the
   * marker is fenced.
   */
  #partitionsToRetry(
    task: Task,
    partitions: readonly TopicPartitions[],
    outcome: MarkerOutcome,
  ): TopicPartitions[] {
    const again: TopicPartitions[] = []
    for (const { topic, partitions: indexes } of partitions) {
      for (const index of indexes) {
        const errorCode = outcome(topic, index)
        if (errorCode === errors.NONE) continue
        if (!isFenced(errorCode)) {
          this.#logIfStalled(task, topic, index, errorCode)
          add(again, topic, index)
          continue
        }
        const { transactionalId } = task.ended
        this.#options.note(
          `Stopped sending commit or abort markers for transaction '${transactionalId}', ` +
            `because a newer coordinator or producer has taken over (${topic}-${index} ` +
            `returned ${errorName(errorCode)})`,
        )
        this.#cancel(task)
      }
    }
    return again
  }

  #end(task: Task): void {
    this.#cancel(task)
    task.onWritten()
  }

  #cancel(task: Task): void {
    task.isCancelled = true
    this.#tasks.get(task.coordinator.partition)?.delete(task)
  }
}

function markerOf({ ended, coordinator }: Task): SentMarker {
  const { producerId, producerEpoch, isCommit, clientVersion } = ended
  return {
    producerId,
    producerEpoch,
    isCommit,
    coordinatorEpoch: coordinator.leaderEpoch,
    transactionVersion: clientVersion,
  }
}

function isFenced(errorCode: number): boolean {
  return (
    errorCode === errors.INVALID_PRODUCER_EPOCH ||
    errorCode === errors.TRANSACTION_COORDINATOR_FENCED
  )
}

function add(to: TopicPartitions[], topic: string, partition: number): void {
  const last = to.at(-1)
  if (last?.topic === topic) {
    to[to.length - 1] = { topic, partitions: [...last.partitions, partition] }
  } else to.push({ topic, partitions: [partition] })
}
