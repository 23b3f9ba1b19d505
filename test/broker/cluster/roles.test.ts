// Tests cluster formation with different combinations of node roles.
import { expect, test } from 'vitest'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { startBrokerOn } from '../../../src/broker/broker.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import { silentLogger } from '../../../base/logger.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fullTest } from '../../support/full-test.ts'

async function create(bench: ClusterHarness, by: number, name: string, replicationFactor: number) {
  const topic = { name, numPartitions: 1, replicationFactor, assignments: [], configs: [] }
  const draft = { topics: [topic], timeoutMs: 30_000, validateOnly: false }
  const created = bench.link(by).send(CreateTopics, 7, draft)
  await bench.until(() => created.response !== undefined)
  return created.response!.topics[0]!.errorCode
}

function topicsOf(bench: ClusterHarness, id: number): (string | null)[] {
  return bench
    .link(id)
    .sendRequest(Metadata, 12, { topics: null })
    .topics.map(({ name }) => name)
}

test('brokers find a controller-only node through its bootstrap address', async () => {
  const bench = await ClusterHarness.start({
    voters: 1,
    findsClusterId: true,
    setOf: (id) =>
      id === 1
        ? [
            'process.roles=controller',
            'listeners=CONTROLLER://127.0.0.1:9501',
            'controller.quorum.voters=',
            'controller.quorum.bootstrap.servers=127.0.0.1:9501',
          ]
        : [
            'controller.quorum.voters=',
            'controller.quorum.bootstrap.servers=127.0.0.1:9501,127.0.0.1:9999',
          ],
  })
  expect(await create(bench, 2, 'before', 2)).toBe(0)
  await bench.kill(1)
  bench.boot(1)
  await bench.running(1)
  expect(await create(bench, 3, 'after', 2)).toBe(0)
  await bench.kill(2)
  bench.boot(2)
  await bench.running(2)
  expect(topicsOf(bench, 2).toSorted()).toEqual(['after', 'before'])
  const { clusterId } = bench.node(1)!.broker!
  for (const id of [2, 3]) expect(bench.node(id)!.broker!.clusterId).toBe(clusterId)
  expect(bench.failures).toEqual([])
})

test('a node waiting for a quorum can be stopped and releases its directory', async () => {
  const clock = new VirtualClock()
  const fs = new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
  const seams = { clock, fs, random: seededRandom(1), network: memoryNetwork(clock) }
  const set = [
    'log.dirs=/data',
    'listeners=PLAINTEXT://127.0.0.1:9001,CONTROLLER://127.0.0.1:9501',
    'controller.listener.names=CONTROLLER',
    'controller.quorum.voters=1@127.0.0.1:9501,2@127.0.0.1:9502,3@127.0.0.1:9503',
  ]
  for (const more of [[], ['samsa.cluster.id=Xb3u5nTGQMK2y4bZfW9gKA']]) {
    let giveUp = (): void => undefined
    const givenUp = new Promise<void>((resolve) => {
      giveUp = resolve
    })
    const config = loadConfig({ set: [...set, ...more] })
    let failure: unknown
    const starting = startBrokerOn(seams, { config, log: silentLogger, givenUp })
    starting.catch((error: unknown) => {
      failure = error
    })
    const pass = async (): Promise<void> => {
      for (let i = 0; i < 100; i++) {
        clock.advance(50)
        await Promise.resolve()
      }
    }
    await pass()
    expect(failure).toBeUndefined()
    giveUp()
    await pass()
    expect(String(failure)).toContain('StartGivenUp')
    expect(await fs.isHeld('/data')).toBe(false)
  }
})

test('new nodes agree on a cluster ID', async () => {
  const bench = await ClusterHarness.start({ findsClusterId: true })
  const ids = [1, 2, 3].map((id) => bench.node(id)!.broker!.clusterId)
  expect(new Set(ids).size).toBe(1)
  expect(bench.failures).toEqual([])
})

fullTest(
  'two empty nodes wait for the node with the metadata, and later survive losing it',
  async () => {
    const bench = await ClusterHarness.start({ nodes: 1, findsClusterId: true })
    const { clusterId } = bench.node(1)!.broker!
    expect(await create(bench, 1, 'old', 1)).toBe(0)
    await bench.stop(1)
    bench.reconfigure(3)
    bench.boot(2)
    bench.boot(3)
    await expect(bench.until(() => bench.node(3)!.broker !== undefined, 10_000)).rejects.toThrow(
      'Timed out after',
    )
    await bench.kill(3)
    bench.boot(1)
    await bench.running(1)
    await bench.running(2)
    await bench.stop(1)
    await bench.stop(2)
    // Node 2 now has all the metadata, and node 3 has none.
    bench.boot(3)
    await expect(bench.until(() => bench.node(3)!.broker !== undefined, 10_000)).rejects.toThrow(
      'Timed out after',
    )
    bench.boot(2)
    await bench.running(2)
    await bench.running(3)
    for (const id of [2, 3]) {
      expect(bench.node(id)!.broker!.clusterId).toBe(clusterId)
      expect(topicsOf(bench, id)).toEqual(['old'])
    }
    expect(await create(bench, 3, 'new', 2)).toBe(0)
    expect(bench.failures).toEqual([])
    expect(bench.lines.filter((line) => line.includes(' ERROR '))).toEqual([])
  },
)

fullTest('a controller-only node keeps its snapshots while it waits for a quorum', async () => {
  const bench = await ClusterHarness.start({
    nodes: 4,
    voters: 3,
    setOf: (id) =>
      id < 4 ? ['process.roles=controller', `listeners=CONTROLLER://127.0.0.1:${9500 + id}`] : [],
  })
  const topic = {
    name: 't',
    numPartitions: 600,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }
  const draft = { topics: [topic], timeoutMs: 30_000, validateOnly: false }
  const created = bench.link(4).send(CreateTopics, 7, draft)
  await bench.until(() => created.response !== undefined)
  expect(created.response!.topics).toMatchObject([{ errorCode: 0 }])
  for (const id of [1, 2, 3, 4]) await bench.kill(id)
  const directory = '/data/__cluster_metadata-0'
  const disk = bench.disk(1)!
  const snapshots = () =>
    disk
      .readdir(directory)
      .filter((name) => name.endsWith('.checkpoint'))
      .map((name) => [name, disk.stat(`${directory}/${name}`)!.size])
  const before = snapshots()
  bench.boot(1)
  await bench.pass(10_000)
  expect(snapshots()).toEqual(before)
  for (const id of [2, 3, 4]) bench.boot(id)
  await bench.running(4)
  expect(topicsOf(bench, 4)).toEqual(['t'])
  expect(bench.failures).toEqual([])
})
