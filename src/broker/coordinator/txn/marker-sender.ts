// Brings the markers of ended transactions to the leaders of their partitions, and tries again
// until every partition has its own. Knows neither requests nor connections.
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

/** The error code of each partition. */
export type MarkerOutcome = (topic: string, partition: number) => number

export interface MarkerSenderOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** The broker that leads the partition, -1 while there is none; undefined where the partition is
   * gone. */
  leaderOf(topic: string, partition: number): number | undefined
  /** `done` is called once, possibly before this returns. */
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

/** Where the end of a transaction was decided. */
export interface Coordinator {
  readonly partition: number
  readonly leaderEpoch: number
}

const RETRY_MS = 100

interface Task {
  readonly ended: EndedTransaction
  readonly coordinator: Coordinator
  readonly marked: () => void
  isCancelled: boolean
}

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  /** By partition of the coordinator. */
  readonly #tasks = new Map<number, Set<Task>>()

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  /** `marked` is called when every partition has its marker, unless the coordinator resigns. */
  send(ended: EndedTransaction, coordinator: Coordinator, marked: () => void): void {
    const task: Task = { ended, coordinator, marked, isCancelled: false }
    const tasks = this.#tasks.get(coordinator.partition) ?? new Set()
    this.#tasks.set(coordinator.partition, tasks)
    tasks.add(task)
    this.#write(task, ended.partitions)
  }

  /** Whoever coordinates these transactions now sends their markers anew. */
  resigned(partition: number): void {
    for (const task of this.#tasks.get(partition) ?? []) task.isCancelled = true
    this.#tasks.delete(partition)
  }

  #write(task: Task, partitions: readonly TopicPartitions[]): void {
    if (task.isCancelled) return
    const { byLeader, waiting } = this.#sort(partitions)
    let open = 1
    const settled = (): void => {
      if (--open > 0 || task.isCancelled) return
      if (waiting.length === 0) return this.#end(task)
      const { clock, deadlines } = this.#options
      deadlines.set(clock.monotonic() + RETRY_MS, () => this.#write(task, waiting))
    }
    for (const [brokerId, theirs] of byLeader) {
      open++
      const marker = markerOf(task)
      this.#options.write({ brokerId, marker, partitions: theirs }, (outcome) => {
        pushAll(waiting, this.#unwritten(task, theirs, outcome))
        settled()
      })
    }
    settled()
  }

  #sort(partitions: readonly TopicPartitions[]): {
    readonly byLeader: ReadonlyMap<number, readonly TopicPartitions[]>
    readonly waiting: TopicPartitions[]
  } {
    const byLeader = new Map<number, TopicPartitions[]>()
    const waiting: TopicPartitions[] = []
    for (const { topic, partitions: indexes } of partitions) {
      for (const index of indexes) {
        const leader = this.#options.leaderOf(topic, index)
        if (leader === undefined) continue
        const found = leader < 0 ? waiting : (byLeader.get(leader) ?? [])
        if (leader >= 0) byLeader.set(leader, found)
        add(found, topic, index)
      }
    }
    return { byLeader, waiting }
  }

  /** Partitions to be tried again. */
  #unwritten(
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
          add(again, topic, index)
          continue
        }
        const { transactionalId } = task.ended
        this.#options.note(
          `${topic}-${index} refused the end of transaction '${transactionalId}': ` +
            `${errorName(errorCode)}, so a later coordinator or producer has taken over`,
        )
        this.#cancel(task)
      }
    }
    return again
  }

  #end(task: Task): void {
    this.#cancel(task)
    task.marked()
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
