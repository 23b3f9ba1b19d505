// Tests how a node gets its cluster ID, and what happens if its directory has another one.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import * as listenerSecurity from '../../../src/broker/listeners/listener-security.ts'
import { CLUSTER_ID } from '../../../src/simulation/cluster.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { produceDraft } from '../../support/requests.ts'
import { sampleAt } from '../../support/sample-at.ts'

const OTHER_ID = 'c2hvcC1kZXZlbG9wbWVudA'
const OTHER = [`samsa.cluster.id=${OTHER_ID}`]
const controllerOnly = (id: number) => [
  'process.roles=controller',
  `listeners=CONTROLLER://127.0.0.1:${9500 + id}`,
]

test('a new broker waits for a silent controller instead of deriving a cluster ID', async () => {
  const cluster = new ClusterHarness({ voters: 1, findsClusterId: true })
  cluster.wires.delayMs = () => 1
  cluster.boot(1)
  const { clusterId } = await cluster.running(1)
  cluster.node(1)!.clock.pause()
  cluster.boot(2)
  await cluster.pass(10_000)
  cluster.node(1)!.clock.resume()
  expect((await cluster.running(2)).clusterId).toBe(clusterId)
})

test('voters derive the same cluster ID as earlier releases', async () => {
  const cluster = await ClusterHarness.start({ findsClusterId: true })
  expect(cluster.node(1)!.broker!.clusterId).toBe('OVV51QecgKKiZVp8q9_cjQ')
})

test('a broker whose controller was formatted again names both IDs and keeps its data', async () => {
  const cluster = await ClusterHarness.start({ nodes: 2, voters: 1, findsClusterId: true })
  const before = cluster.node(2)!.broker!.clusterId
  await cluster.createTopic('orders', [2])
  await cluster.pass(1000)
  const sent = cluster.link(2).send(Produce, 9, produceDraft('orders', batchOf(['tea'])))
  await cluster.until(() => sent.response !== undefined)
  await cluster.stop(2)
  await cluster.kill(1)
  cluster.replaceDisk(1)
  cluster.boot(1)
  const { clusterId } = await cluster.running(1)
  cluster.boot(2)
  await cluster.until(() => cluster.failures.length > 0, 1000)
  expect(String(cluster.failures[0])).toBe(
    `StartFailure: The data directory /data belongs to cluster ${before}, but the controller ` +
      `1@127.0.0.1:9501 belongs to cluster ${clusterId}. Nothing was deleted. To keep this ` +
      "node's records, correct the controller's address or restore its data directory. To join " +
      'that cluster without them, empty /data.',
  )
  expect(cluster.valuesOnDisk(2, 'orders-0')).toEqual(['tea'])
  await cluster.kill(2)
  cluster.replaceDisk(2)
  cluster.boot(2)
  expect((await cluster.running(2)).clusterId).toBe(clusterId)
})

sampledTest(2).each([
  ['combined', []],
  ['controller-only', controllerOnly(3)],
])('a %s voter with another configured ID fails, and the others keep running', async (_, role) => {
  let own = [...role]
  const cluster = await ClusterHarness.start({ setOf: (id) => (id === 3 ? own : []) })
  await cluster.pass(2000)
  await cluster.kill(3)
  await cluster.pass(5000)
  own = [...role, ...OTHER]
  cluster.replaceDisk(3)
  cluster.boot(3)
  await cluster.until(() => cluster.failures.length > 0, 1000)
  expect(String(cluster.failures[0])).toMatch(
    new RegExp(`cluster ${OTHER_ID}, .* cluster ${CLUSTER_ID}\\. .* CLUSTER_ID to ${CLUSTER_ID}`),
  )
  await cluster.pass(5000)
  expect([1, 2].map((id) => cluster.node(id)!.state)).toEqual(['running', 'running'])
})

test('a majority starts although another cluster is active at the third address', async () => {
  let third: string[] = []
  const cluster = await ClusterHarness.start({ setOf: (id) => (id === 3 ? third : []) })
  await cluster.pass(2000)
  for (const id of [1, 2, 3]) await cluster.kill(id)
  third = [...OTHER, 'controller.quorum.voters=3@127.0.0.1:9503']
  cluster.replaceDisk(3)
  cluster.boot(3)
  await cluster.running(3)
  cluster.boot(1)
  await cluster.pass(10_000)
  expect(cluster.lines.join('\n')).toContain(`3@127.0.0.1:9503 belongs to cluster ${OTHER_ID}`)
  cluster.boot(2)
  for (const id of [1, 2]) await cluster.running(id)
  expect(cluster.failures).toEqual([])
})

test('a running broker outlives a controller with another ID', async () => {
  const cluster = await ClusterHarness.start({ nodes: 2, voters: 1, findsClusterId: true })
  await cluster.kill(1)
  cluster.replaceDisk(1)
  cluster.boot(1)
  await cluster.pass(10_000)
  expect(cluster.failures).toEqual([])
})

fullTest(
  'the voter with the records is told to empty the new voters, which then join it',
  async () => {
    let added = OTHER
    const cluster = await ClusterHarness.start({ nodes: 1, setOf: (id) => (id > 1 ? added : []) })
    await cluster.stop(1)
    cluster.reconfigure(3)
    cluster.boot(1)
    await cluster.pass(5000)
    for (const id of [2, 3]) cluster.boot(id)
    await cluster.until(() => cluster.node(1)!.state === 'failed', 120_000)
    expect(String(cluster.failures[0])).toContain('If it is new, empty its directories instead.')
    added = []
    for (const id of [1, 2, 3]) await cluster.kill(id)
    for (const id of [2, 3]) cluster.replaceDisk(id)
    for (const id of [1, 2, 3]) cluster.boot(id)
    for (const id of [1, 2, 3]) expect((await cluster.running(id)).clusterId).toBe(CLUSTER_ID)
  },
)

test.each([
  ['is slow', [2, 1], 5000],
  ['is one of three addresses', [2, 2, 1], 0],
])('a broker skips a foreign bootstrap address if its controller %s', async (_, ids, pauseMs) => {
  const addresses = ids.map((id) => `127.0.0.1:${9500 + id}`).join()
  let own: string[] = []
  const foreign = [...controllerOnly(2), ...OTHER, 'controller.quorum.voters=2@127.0.0.1:9502']
  const setOf = (id: number) => (id === 2 ? foreign : id === 3 ? own : [])
  const cluster = await ClusterHarness.start({ voters: 1, setOf })
  await cluster.stop(3)
  own = ['controller.quorum.voters=', `controller.quorum.bootstrap.servers=${addresses}`]
  // The foreign controller responds first.
  cluster.node(1)!.clock.pause()
  cluster.boot(3)
  await cluster.pass(pauseMs + 500)
  cluster.node(1)!.clock.resume()
  expect((await cluster.running(3)).clusterId).toBe(CLUSTER_ID)
  await cluster.pass(5000)
  expect(cluster.failures).toEqual([])
})

describe('a broker whose principal the controller denies', () => {
  const AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer'

  /** Also checks that the broker starts once its principal is a super user. */
  async function failureOf(directory: 'empty' | 'formatted' | 'used'): Promise<string> {
    let user = 'ANONYMOUS'
    let ofBroker: string[] = []
    const cluster = await ClusterHarness.start({
      nodes: 2,
      voters: 1,
      findsClusterId: true,
      security: () => Promise.resolve(listenerSecurity),
      setOf: (id) => (id === 1 ? [AUTHORIZER, `super.users=User:${user}`] : ofBroker),
    })
    for (const id of [2, 1]) await cluster.stop(id)
    user = 'admin'
    cluster.boot(1)
    const { clusterId } = await cluster.running(1)
    if (directory !== 'used') cluster.replaceDisk(2)
    if (directory === 'formatted') ofBroker = [`samsa.cluster.id=${clusterId}`]
    cluster.boot(2)
    await cluster.until(() => cluster.failures.length > 0, 120_000)
    const [failure] = cluster.failures.splice(0)

    await cluster.stop(1)
    user = 'ANONYMOUS'
    for (const id of [1, 2]) cluster.boot(id)
    expect((await cluster.running(2)).clusterId).toBe(clusterId)
    return String(failure)
  }

  fullTest('names the denial and both remedies if its directory is empty', async () => {
    expect(await failureOf('empty')).toMatch(
      /Cannot format .* denied .*CLUSTER_AUTHORIZATION_FAILED.*super\.users.*samsa\.cluster\.id/,
    )
  })

  test.each(sampleAt([1], ['formatted', 'used'] as const))(
    'names the denial with a %s directory',
    async (kind) => {
      expect(await failureOf(kind)).toMatch(
        /Could not register .*: CLUSTER_AUTHORIZATION_FAILED\. .*super\.users/,
      )
    },
  )
})
