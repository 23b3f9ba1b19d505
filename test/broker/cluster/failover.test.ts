// Tests how long acks=all writes stall when a partition leader is killed, and which brokers are
// fenced as a result.
import { expect, test } from 'vitest'
import { SimulatedClient } from '../../../src/simulation/clients/client.ts'
import { SimulatedProducer } from '../../../src/simulation/clients/producer.ts'
import { seededRandom } from '../../../base/random.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { sampleOf, SHORT_STRIDE } from '../../support/sample.ts'
import { fullTest } from '../../support/full-test.ts'

const NODES = [1, 2, 3]
const PARTITIONS = 6

/**
 * Kills each node in turn and returns the milliseconds until all partitions accept writes again.
 * With `isControllerNew`, each kill closely follows a controller failover.
 */
async function pauses(seed: number, isControllerNew = false): Promise<number[]> {
  const bench = await ClusterHarness.start({ seed, set: ['min.insync.replicas=2'] })
  const topic = { name: 't', numPartitions: PARTITIONS, replicationFactor: 3 }
  const topics = [{ ...topic, assignments: [], configs: [] }]
  const created = bench.link(1).send(CreateTopics, 7, { topics, timeoutMs: 9000 })
  await bench.until(() => created.response !== undefined)
  const waited: number[] = []
  const restart = async (id: number): Promise<void> => {
    bench.boot(id)
    await bench.running(id)
    await bench.until(() => {
      const found = bench.link(id).sendRequest(Metadata, 12, { topics: [{ name: 't' }] }).topics[0]!
      return found.partitions.every(({ isrNodes }) => isrNodes.length === 3)
    })
  }
  for (const id of NODES) {
    const client = new SimulatedClient(bench, 100 + id, 't', NODES)
    const stored = new Set<number>()
    const events = {
      stored: (partition: number) => void stored.add(partition),
      broken: (what: string) => expect(what).toBe(''),
    }
    const options = { partitions: PARTITIONS, random: seededRandom(seed), events }
    const producer = new SimulatedProducer(client, options)
    const writeAll = async (): Promise<void> => {
      stored.clear()
      for (let i = 0; i < PARTITIONS; i++) producer.produceTo(i)
      await bench.until(() => stored.size === PARTITIONS)
    }
    await writeAll()
    if (isControllerNew) {
      const controller = controllerOf(bench)
      await bench.stop(controller)
      await restart(controller)
    }
    const before = bench.clock.monotonic()
    await bench.kill(id)
    await writeAll()
    waited.push(Math.round(bench.clock.monotonic() - before))
    await restart(id)
  }
  expect(bench.failures).toEqual([])
  return waited
}

function controllerOf(bench: ClusterHarness): number {
  return NODES.find((id) => bench.node(id)!.parts!.quorum.raft.isLeader())!
}

fullTest('writes resume within one second of virtual time after any node is killed', async () => {
  expect(Math.max(...(await pauses(1)))).toBeLessThan(1000)
})

fullTest(
  'writes resume within one second when the kill follows a controller failover',
  async () => {
    expect(Math.max(...(await pauses(1, true)))).toBeLessThan(1000)
  },
)

test("only the paused controller's own broker is fenced after a controller failover", async () => {
  const bench = await ClusterHarness.start({ nodes: 4, voters: 3 })
  await bench.createTopic('t', [1, 2, 3], [2, 3, 4])
  const controller = controllerOf(bench)
  const others = [1, 2, 3, 4].filter((id) => id !== controller)
  const fenced = new Set<number>()
  bench.pause(controller)
  const end = bench.clock.monotonic() + 10_000
  await bench.until(() => {
    for (const id of others) {
      for (const broker of bench.node(id)!.parts!.metadata.image().brokers.values()) {
        if (broker.fenced) fenced.add(broker.id)
      }
    }
    return bench.clock.monotonic() > end
  })
  expect([...fenced]).toEqual([controller])
  expect(bench.failures).toEqual([])
})

test('the controller logs why it fences a broker', async () => {
  const cluster = await ClusterHarness.start({ voters: 1 })
  cluster.pause(2)
  await cluster.kill(3)
  await cluster.pass(15_000)
  expect(cluster.lines.filter((line) => line.includes('fencing'))).toEqual([
    expect.stringContaining('broker 3: no heartbeat within 300 ms after its connection closed'),
    expect.stringContaining('broker 2: no heartbeat within 9000 ms (broker.session.timeout.ms)'),
  ])
})

test.each(sampleOf([1, 2, 3, 4, 5, 6, 7, 8], SHORT_STRIDE))(
  "seed %i: a fetch from a paused controller does not delay its successor's first commit",
  async (seed) => {
    const cluster = await ClusterHarness.start({ seed })
    cluster.wires.delayMs = () => 3
    await cluster.createTopic('t', NODES)
    const paused = controllerOf(cluster)
    const others = NODES.filter((id) => id !== paused)
    cluster.pause(paused)
    await cluster.until(() => others.some((id) => cluster.node(id)!.parts!.quorum.raft.isLeader()))
    await cluster.pass(500)
    expect(cluster.metadata!.brokers.get(paused)!.fenced).toBe(true)
  },
)
