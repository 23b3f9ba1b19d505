// Tests how long a cluster's second start takes, and a start after the controller lost its metadata.
import { describe, expect, test } from 'vitest'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { copyFolder, replaceFolder } from '../../support/folders.ts'
import { append, read } from '../../support/requests.ts'
import { sampleOf } from '../../support/sample.ts'

const NODES = [1, 2, 3]
const SESSION_MS = 9000
const METADATA = '/data/__cluster_metadata-0'

/** Starts the nodes, and returns the virtual time that they took. */
async function start(cluster: ClusterHarness, ids: readonly number[]): Promise<number> {
  const startedAt = cluster.clock.monotonic()
  for (const id of ids) cluster.boot(id)
  for (const id of ids) await cluster.running(id)
  return cluster.clock.monotonic() - startedAt
}

async function stopAll(cluster: ClusterHarness): Promise<void> {
  for (const id of NODES) cluster.stopLater(id, { withAll: true })
  await cluster.until(() => NODES.every((id) => cluster.hasStopped(id)))
}

test.each([1, 2, 3, 4])('seed %i: no session delays a start after a clean stop', async (seed) => {
  const cluster = await ClusterHarness.start({ seed })
  await stopAll(cluster)
  expect(await start(cluster, NODES)).toBeLessThan(SESSION_MS / 2)
  expect(cluster.lines.join('\n')).not.toContain('earlier session')
})

test('a start waits for the old sessions after a kill', async () => {
  const cluster = await ClusterHarness.start()
  for (const id of NODES) cluster.killNow(id)
  expect(await start(cluster, NODES)).toBeGreaterThan(SESSION_MS)
})

test('a start waits for the old sessions with samsa.shortcuts=false', async () => {
  const cluster = await ClusterHarness.start({ set: ['samsa.shortcuts=false'] })
  await stopAll(cluster)
  expect(await start(cluster, NODES)).toBeGreaterThan(SESSION_MS)
})

test('a copy of a cleanly stopped broker does not replace the running original', async () => {
  const setOf = (id: number) => (id === 3 ? ['node.id=2'] : [])
  const cluster: ClusterHarness = new ClusterHarness({
    voters: 1,
    setOf,
    prepare: (disk, id) => id === 3 && replaceFolder(disk, '/data', copy),
  })
  await start(cluster, [1, 2])
  await cluster.stop(2)
  const copy = copyFolder(cluster.disk(2)!, '/data')
  await start(cluster, [2])
  cluster.boot(3)
  await cluster.until(() => cluster.failures.length > 0, 120_000)
  expect(String(cluster.failures)).toContain('DUPLICATE_BROKER_REGISTRATION')
  expect(cluster.node(2)!.state).toBe('running')
})

describe.each(sampleOf([1, 2, 3], 3))('%i controllers that have lost their metadata', (voters) => {
  const controllers = NODES.slice(0, voters)
  const broker = voters + 1

  async function withEmptyControllers(keepsBrokerRunning = false) {
    const cluster = await ClusterHarness.start({
      nodes: broker,
      voters,
      set: ['initial.broker.registration.timeout.ms=20000'],
    })
    await cluster.createTopic('orders', [broker])
    await cluster.pass(1000)
    append(cluster.link(broker), 'orders', ['tea'])
    // Each restart raises the epoch.
    for (let restart = 0; restart < 3; restart++) {
      for (const id of controllers) await cluster.stop(id)
      await start(cluster, controllers)
    }
    await cluster.pass(3000)
    if (!keepsBrokerRunning) await cluster.stop(broker)
    for (const id of controllers) await cluster.stop(id)
    const backups = controllers.map((id) => copyFolder(cluster.disk(id)!, METADATA))
    for (const id of controllers) cluster.replaceDisk(id)
    await start(cluster, controllers)
    return { cluster, backups }
  }

  test('fail a starting broker, which has its records once they are restored', async () => {
    const { cluster, backups } = await withEmptyControllers()
    cluster.boot(broker)
    await cluster.pass(19_000)
    expect(cluster.failures).toEqual([])
    await cluster.pass(2000)
    expect(String(cluster.failures)).toMatch(
      /metadata in \/data is newer than that of controller .* restore its data directory/,
    )
    for (const id of controllers) await cluster.stop(id)
    for (const id of controllers) replaceFolder(cluster.disk(id)!, METADATA, backups[id - 1])
    await start(cluster, [...controllers, broker])
    await cluster.pass(1000)
    expect(read(cluster.link(broker), 'orders')).toEqual(['tea'])
  })

  test('do not fail a running broker for its newer metadata', async () => {
    const { cluster } = await withEmptyControllers(true)
    await cluster.pass(30_000)
    expect(cluster.failures).toEqual([])
  })
})
