// A scene in which a cluster stops cleanly, and a user replaces one node's whole directory with an
// older copy. The topic has three replicas, and the other two nodes have every record.
import { randomBelow, randomOf, shuffled } from '../../base/random.ts'
import { areReplicasInSync } from '../../src/simulation/checks/replicas.ts'
import { SimulatedClient } from '../../src/simulation/clients/client.ts'
import { batchOf } from '../support/batches.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { copyTree, replaceTree } from '../support/folders.ts'
import { writeBatch } from './clients/write-batch.ts'

const BROKERS = [1, 2, 3]
const TOPIC = 'orders'

export interface RestoredNodeOutcome {
  /** The acknowledged records that the partition's leader lacks in the end. */
  readonly lost: readonly string[]
  readonly lines: readonly string[]
}

/** In half of the runs, node 4 is a controller without a broker. */
export async function playRestoredNode(
  seed: number,
  set: readonly string[],
): Promise<RestoredNodeOutcome> {
  const random = randomOf(seed, 'restored node')
  const hasOwnController = randomBelow(random, 2) === 0
  const nodes = hasOwnController ? [...BROKERS, 4] : BROKERS
  const cluster = new ClusterHarness({ seed, set, ...(hasOwnController && OWN_CONTROLLER) })
  cluster.wires.delayMs = () => 1
  const client = new SimulatedClient(cluster, 100, TOPIC, BROKERS)
  const acknowledged: string[] = []

  async function startAll(): Promise<void> {
    for (const id of shuffled(random, nodes)) {
      cluster.boot(id)
      await cluster.pass(randomBelow(random, 300))
    }
    for (const id of nodes) await cluster.running(id)
  }

  async function writeAndStop(value: string): Promise<void> {
    await cluster.until(() => areReplicasInSync(cluster))
    void writeBatch(client, batchOf([value])).then(() => acknowledged.push(value))
    await cluster.until(() => acknowledged.includes(value))
    await cluster.pass(1000)
    for (const id of nodes) cluster.stopLater(id, { withAll: true })
    await cluster.until(() => nodes.every((id) => cluster.hasStopped(id)))
  }

  await startAll()
  await cluster.createTopic(TOPIC, shuffled(random, BROKERS))
  await writeAndStop('before the copy')
  const disk = cluster.disk(BROKERS[randomBelow(random, BROKERS.length)]!)!
  const copy = copyTree(disk, '/data')
  await startAll()
  await writeAndStop('after the copy')
  replaceTree(disk, '/data', copy)
  await startAll()
  await cluster.until(() => areReplicasInSync(cluster))
  const kept = cluster.valuesOnDisk(cluster.partition(TOPIC)!.leader, `${TOPIC}-0`)
  return { lost: acknowledged.filter((value) => !kept.includes(value)), lines: cluster.lines }
}

const OWN_CONTROLLER = {
  nodes: 4,
  voters: 0,
  setOf: (id: number) => [
    'controller.quorum.voters=4@127.0.0.1:9504',
    ...(id === 4 ? ['process.roles=controller', 'listeners=CONTROLLER://127.0.0.1:9504'] : []),
  ],
}
