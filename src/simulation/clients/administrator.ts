// A simulated admin client that reassigns partitions, cancels reassignments and triggers preferred
// leader elections. At the end it restores three replicas for each partition.
import { randomBelow, type Random, randomOf, shuffled } from '../../../base/random.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import type { PartitionImage } from '../../broker/controller/image.ts'
import type { SimulatedClient } from './client.ts'

/** A short timeout, so that the controller cannot apply a request long after it was sent. */
const TIMEOUT_MS = 1000
const MAX_PAUSE_MS = 6000

export interface AdministratorOptions {
  readonly seed: number
  readonly nodes: readonly number[]
  /** Returns the latest state of a partition known to any node. */
  readonly partition: (topic: string, index: number) => PartitionImage | undefined
  /**
   * Returns false while a reassignment could remove the only remaining copies of records that a
   * node has lost.
   */
  readonly mayMove: () => boolean
  /**
   * Called when a reassignment is requested or canceled, so that the simulation can suspend the
   * faults that lose records for a while.
   */
  readonly moves: () => void
  readonly note: (line: string) => void
}

const TOPICS = ['orders', '__consumer_offsets']
const PARTITIONS = 2

export class SimulatedAdministrator {
  readonly #client: SimulatedClient
  readonly #options: AdministratorOptions
  #isFinishing = false
  #count = 0

  constructor(client: SimulatedClient, options: AdministratorOptions) {
    this.#client = client
    this.#options = options
    this.#scheduleNext()
  }

  /** Stops the random changes and reassigns partitions until each has three replicas. */
  finish(): void {
    this.#isFinishing = true
  }

  #scheduleNext(): void {
    const random = randomOf(this.#options.seed, `move ${++this.#count}`)
    const ms = this.#isFinishing ? 500 : randomBelow(random, MAX_PAUSE_MS)
    this.#client.later(() => this.#runAction(random), ms)
  }

  #runAction(random: Random): void {
    this.#scheduleNext()
    const { nodes, partition, mayMove } = this.#options
    if (this.#isFinishing) return this.#restoreReplicas()
    const topic = TOPICS[randomBelow(random, TOPICS.length)]!
    const index = randomBelow(random, PARTITIONS)
    const kind = randomBelow(random, 10)
    const replicas = shuffled(random, nodes).slice(0, 2 + randomBelow(random, 2))
    if (partition(topic, index) === undefined || !mayMove()) return
    if (kind < 2) this.#elect()
    else this.#move(topic, index, kind < 4 ? null : replicas)
  }

  #restoreReplicas(): void {
    const { partition, nodes } = this.#options
    for (const topic of TOPICS) {
      for (let index = 0; index < PARTITIONS; index++) {
        const found = partition(topic, index)
        if (found === undefined) continue
        const { replicas, addingReplicas, removingReplicas } = found
        const isMoving = addingReplicas.length + removingReplicas.length > 0
        if (replicas.length !== 3 && !isMoving) this.#move(topic, index, nodes.slice(0, 3))
      }
    }
  }

  #move(topic: string, partitionIndex: number, replicas: readonly number[] | null): void {
    const { note, moves } = this.#options
    note(
      `reassignment of ${topic}-${partitionIndex} ` +
        (replicas === null ? 'is canceled' : `to ${replicas.join(',')} is requested`),
    )
    moves()
    const topics = [{ name: topic, partitions: [{ partitionIndex, replicas }] }]
    const draft = () => ({ timeoutMs: TIMEOUT_MS, topics })
    const call = { api: AlterPartitionReassignments, draft }
    this.#client.call(this.#client.anyNode(), call, () => undefined)
  }

  #elect(): void {
    this.#options.note('a preferred leader election is requested')
    const draft = () => ({ topicPartitions: null, timeoutMs: TIMEOUT_MS })
    this.#client.call(this.#client.anyNode(), { api: ElectLeaders, draft }, () => undefined)
  }
}
