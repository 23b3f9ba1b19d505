// A client that moves partitions between brokers, takes moves back, and asks for elections. In the
// end each partition has three replicas again.
import { below, type Random, randomOf, shuffled } from '../../../base/random.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import type { PartitionImage } from '../../broker/controller/image.ts'
import type { SimulatedClient } from './client.ts'

/** A request that the controller has not taken by then is given up: what it does is over soon. */
const TIMEOUT_MS = 1000
const LONGEST_PAUSE_MS = 6000

export interface AdministratorOptions {
  readonly seed: number
  readonly nodes: readonly number[]
  /** The newest state of a partition that any node knows. */
  readonly partition: (topic: string, index: number) => PartitionImage | undefined
  /** False while a move could leave nobody with records that a node has lost. */
  readonly mayMove: () => boolean
  /** Something is moved: no node may lose records for a while. */
  readonly moves: () => void
  readonly note: (line: string) => void
}

const TOPICS = ['orders', '__consumer_offsets']
const PARTITIONS = 2

export class SimulatedAdministrator {
  readonly #client: SimulatedClient
  readonly #options: AdministratorOptions
  #isLast = false
  #count = 0

  constructor(client: SimulatedClient, options: AdministratorOptions) {
    this.#client = client
    this.#options = options
    this.#later()
  }

  /** From now on every partition gets three replicas, until all have them. */
  finish(): void {
    this.#isLast = true
  }

  #later(): void {
    const random = randomOf(this.#options.seed, `move ${++this.#count}`)
    const ms = this.#isLast ? 500 : below(random, LONGEST_PAUSE_MS)
    this.#client.later(() => this.#act(random), ms)
  }

  #act(random: Random): void {
    this.#later()
    const { nodes, partition, mayMove } = this.#options
    if (this.#isLast) return this.#mend()
    const topic = TOPICS[below(random, TOPICS.length)]!
    const index = below(random, PARTITIONS)
    const kind = below(random, 10)
    const replicas = shuffled(random, nodes).slice(0, 2 + below(random, 2))
    if (partition(topic, index) === undefined || !mayMove()) return
    if (kind < 2) this.#elect()
    else this.#move(topic, index, kind < 4 ? null : replicas)
  }

  #mend(): void {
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
      `${topic}-${partitionIndex} moves ${replicas === null ? 'back' : `to ${replicas.join(',')}`}`,
    )
    moves()
    const topics = [{ name: topic, partitions: [{ partitionIndex, replicas }] }]
    const draft = () => ({ timeoutMs: TIMEOUT_MS, topics })
    const call = { api: AlterPartitionReassignments, draft }
    this.#client.call(this.#client.anyNode(), call, () => undefined)
  }

  #elect(): void {
    this.#options.note('preferred leaders are elected')
    const draft = () => ({ topicPartitions: null, timeoutMs: TIMEOUT_MS })
    this.#client.call(this.#client.anyNode(), { api: ElectLeaders, draft }, () => undefined)
  }
}
