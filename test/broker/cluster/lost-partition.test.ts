// Tests the start of a cleanly stopped cluster after one replica's directory was deleted.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { copyFolder, deleteFolder, replaceFolder } from '../../support/folders.ts'
import { sampledTest } from '../../support/full-test.ts'
import { produceDraft } from '../../support/requests.ts'
import { sampleAt } from '../../support/sample-at.ts'

const NODES = [1, 2, 3]

async function stoppedCluster(set: string[], withAll: boolean): Promise<ClusterHarness> {
  const cluster = await ClusterHarness.start({ set })
  await cluster.createTopic('t', NODES)
  await cluster.pass(500)
  const sent = cluster.link(1).send(Produce, 9, produceDraft('t', batchOf(['one']), { acks: -1 }))
  await cluster.until(() => sent.response !== undefined)
  await cluster.pass(1000)
  for (const id of NODES) cluster.stopLater(id, { withAll })
  await cluster.until(() => NODES.every((id) => cluster.hasStopped(id)))
  return cluster
}

async function start(cluster: ClusterHarness, ids = NODES): Promise<void> {
  for (const id of ids) cluster.boot(id)
  for (const id of ids) await cluster.running(id)
  await cluster.pass(20_000)
}

const valuesOf = (cluster: ClusterHarness, ids: number[]) =>
  ids.map((id) => cluster.valuesOnDisk(id, 't-0').join())

const cases = [true, false].flatMap((withAll) => NODES.map((lost) => ({ withAll, lost })))

sampledTest(3).each(cases)('the replica copies the records before it leads: %j', async (given) => {
  const cluster = await stoppedCluster(['min.insync.replicas=2'], given.withAll)
  deleteFolder(cluster.disk(given.lost)!, '/data/t-0')
  await start(cluster)
  expect(valuesOf(cluster, NODES)).toEqual(['one', 'one', 'one'])
})

sampledTest(6).each(cases)(
  'the others keep their records with min.insync.replicas=1: %j',
  async (given) => {
    const cluster = await stoppedCluster([], given.withAll)
    deleteFolder(cluster.disk(given.lost)!, '/data/t-0')
    await start(cluster)
    const others = NODES.filter((id) => id !== given.lost)
    expect(valuesOf(cluster, others)).toEqual(['one', 'one'])
  },
)

test.each(
  sampleAt(
    [1],
    [
      ['a copy', 'one'],
      ['an empty directory', ''],
    ],
  ),
)('the last in-sync replica stays offline until it gets %s', async (_, values) => {
  const cluster = await stoppedCluster([], false)
  deleteFolder(cluster.disk(3)!, '/data/t-0')
  await start(cluster)
  expect(cluster.lines.join('\n')).toContain('copy the directory from another replica')
  await cluster.stop(3)
  await start(cluster, [3])
  expect(valuesOf(cluster, [1, 2])).toEqual(['one', 'one'])
  await cluster.stop(3)
  const copy = values === '' ? undefined : copyFolder(cluster.disk(1)!, '/data/t-0')
  replaceFolder(cluster.disk(3)!, '/data/t-0', copy)
  await start(cluster, [3])
  expect(cluster.partition('t')!.isr).toHaveLength(3)
  expect(valuesOf(cluster, NODES)).toEqual([values, values, values])
})
