// Tests replication of more partitions than samsa.open.files.max.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { produceDraft } from '../../support/requests.ts'

const LEADER = 2
const FOLLOWER = 3
const MAX_FILES = 4
const PARTITIONS = Array.from({ length: 20 }, (_, i) => i)

test('a follower catches up on all partitions, and the leader keeps its limit', async () => {
  const set = [`samsa.open.files.max=${MAX_FILES}`, 'samsa.tail.cache.bytes=0']
  const cluster = await ClusterHarness.start({ voters: 1, set })
  await cluster.createTopic('t', ...PARTITIONS.map(() => [LEADER, FOLLOWER]))
  await cluster.pass(1000)
  await cluster.stop(FOLLOWER)
  const link = cluster.link(LEADER)
  for (const partition of PARTITIONS) {
    const sent = link.send(Produce, 9, produceDraft('t', batchOf([`${partition}`]), { partition }))
    await cluster.until(() => sent.response !== undefined)
  }
  const { files } = cluster.node(LEADER)!
  let peakFiles = 0
  files.decide(() => {
    const open = files.openPaths().filter((path) => /\/t-\d+\/.*\.log$/.test(path))
    peakFiles = Math.max(peakFiles, open.length)
    return undefined
  })
  cluster.boot(FOLLOWER)
  await cluster.pass(3000)
  expect(PARTITIONS.map((i) => cluster.valuesOnDisk(FOLLOWER, `t-${i}`))).toEqual(
    PARTITIONS.map((i) => [`${i}`]),
  )
  expect(peakFiles).toBeGreaterThan(0)
  expect(peakFiles).toBeLessThanOrEqual(MAX_FILES)
})
