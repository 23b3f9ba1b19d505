// A scene in which partition leaders get cut off from the transaction coordinator, and hand over
// their leadership. The transactional producer abandons writes and continues with the next epoch.
// No leader may reject its writes as out of order. After the faults end, it must commit again, no
// transaction may stay open, and each transaction must be in all partitions or in none.
import { randomBelow, type Random, randomOf } from '../../../base/random.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { SimulatedClient } from '../../../src/simulation/clients/client.ts'
import { checkTransactions, committedValues } from '../../../src/simulation/checks/log-check.ts'
import { areReplicasInSync, leaderOf, storedIn } from '../../../src/simulation/checks/replicas.ts'
import type { SceneWorkload, Scene, SceneContext } from './scene.ts'
import { SimulatedTransactor } from '../../../src/simulation/clients/transactor.ts'

const TOPIC = 'orders'
const PARTITIONS = 2
const PRODUCER = 100
const ADMINISTRATOR = 110
const MAX_CUT_MS = 12_000
const MAX_MOVE_DELAY_MS = 500
const MAX_ABSENCE_MS = 4000

export const transactionScene: Scene = {
  name: 'transactions',
  sizes: [3],
  settings(seed) {
    // With a single replica, the coordinator does not wait for followers while a link is cut.
    const isAlone = randomBelow(randomOf(seed, 'settings of transactions'), 2) === 0
    const log = isAlone ? ['replication.factor=1', 'min.isr=1'] : []
    return log.map((setting) => `transaction.state.log.${setting}`)
  },
  async cast(stage) {
    await stage.preparation.createTopic(TOPIC, PARTITIONS)
    return new TransactionWorkload(stage)
  },
}

class TransactionWorkload implements SceneWorkload {
  readonly steadyMs = 0
  readonly #stage: SceneContext
  readonly #random: Random
  readonly #transactor: SimulatedTransactor
  readonly #administrator: SimulatedClient
  #isLinkCut = false
  #isMoving = false

  constructor(stage: SceneContext) {
    const { cluster, nodes, seed, note, broken } = stage
    const random = randomOf(seed, 'transactions')
    const client = new SimulatedClient(cluster, PRODUCER, TOPIC, nodes)
    const raisesEpochs = randomBelow(random, 2) > 0
    const onOutOfOrder = (node: number, partition: number): void => {
      if (node === leaderOf(cluster, TOPIC, partition))
        broken(
          `node ${node}, the leader of ${TOPIC}-${partition}, rejected a write as out of order`,
        )
    }
    const options = { random, partitions: PARTITIONS, raisesEpochs, note, onOutOfOrder }
    this.#administrator = new SimulatedClient(cluster, ADMINISTRATOR, TOPIC, nodes)
    this.#stage = stage
    this.#random = randomOf(seed, 'ways to the coordinator')
    this.#transactor = new SimulatedTransactor(client, options)
  }

  act(): void {
    if (!this.#isLinkCut && randomBelow(this.#random, 4) === 0) this.#cutCoordinatorLink()
    this.#transactor.act()
  }

  needed(): number | undefined {
    return leaderOf(this.#stage.cluster, '__transaction_state')
  }

  calm(): void {
    this.#transactor.finish()
  }

  missing(): string | undefined {
    const { cluster, nodes } = this.#stage
    const { isDone, id, outcomes } = this.#transactor
    if (this.#isLinkCut) return 'a link is cut'
    if (this.#isMoving) return 'a leader is moving'
    if (!isDone) return `${id} has not committed a transaction`
    if (!areReplicasInSync(cluster)) return 'a transaction is open or a replica is behind'
    checkTransactions(storedIn(cluster, TOPIC, nodes).map(committedValues), outcomes)
    return undefined
  }

  /**
   * Cuts the link from a leader to the coordinator. The cut extends into the recovery phase,
   * because most rounds end before the producer gives up.
   */
  #cutCoordinatorLink(): void {
    const { cluster, note } = this.#stage
    const random = this.#random
    const partition = randomBelow(random, PARTITIONS)
    const leader = leaderOf(cluster, TOPIC, partition)
    const coordinator = this.needed()
    if (leader === undefined || coordinator === undefined || leader === coordinator) return
    const ms = randomBelow(random, MAX_CUT_MS)
    note(`traffic is blocked on ${leader}>${coordinator} for ${ms} ms`)
    this.#isLinkCut = true
    cluster.wires.cut(leader, coordinator)
    cluster.clock.at(cluster.clock.monotonic() + ms, () => {
      note(`fault ended: traffic is blocked on ${leader}>${coordinator}`)
      this.#isLinkCut = false
      cluster.wires.restore(leader, coordinator)
    })
    if (!this.#isMoving && randomBelow(random, 2) === 0)
      void this.#lendLeadership(partition, leader)
  }

  /** Moves the leadership away while a write waits for its verification, and then back. */
  async #lendLeadership(partition: number, leader: number): Promise<void> {
    const random = this.#random
    const others = this.#stage.nodes.filter((node) => node !== leader)
    const wait = (maxMs: number) =>
      new Promise<void>((resolve) => this.#administrator.later(resolve, randomBelow(random, maxMs)))
    this.#isMoving = true
    await wait(MAX_MOVE_DELAY_MS)
    await this.#elect(partition, [...others, leader])
    await wait(MAX_ABSENCE_MS)
    await this.#elect(partition, [leader, ...others])
    this.#isMoving = false
  }

  /** Tries once to make the first of `replicas` the leader. */
  async #elect(partitionIndex: number, replicas: readonly number[]): Promise<void> {
    const client = this.#administrator
    const node = client.anyNode()
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex, replicas }] }]
    const topicPartitions = [{ topic: TOPIC, partitions: [partitionIndex] }]
    this.#stage.note(`node ${replicas[0]} is asked to lead ${TOPIC}-${partitionIndex}`)
    await client.request(node, { api: AlterPartitionReassignments, draft: () => ({ topics }) })
    await client.request(node, {
      api: ElectLeaders,
      draft: () => ({ electionType: 0, topicPartitions }),
    })
  }
}
