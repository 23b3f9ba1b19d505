// Tests nodes that receive their metadata as a snapshot.
import { expect, test } from 'vitest'
import { ClusterHarness } from '../../support/cluster-harness.ts'

test('a broker starts from a snapshot that already includes its own registration', async () => {
  // Take a snapshot after every metadata change.
  const set = ['metadata.log.max.record.bytes.between.snapshots=1']
  const bench = await ClusterHarness.start({ set })
  await bench.createTopic('t', [1, 2])
  await bench.kill(3)
  await bench.createTopic('u', [1, 2])
  // Node 3 requests its registration and votes before it learns who the leader is.
  for (const id of [1, 2]) bench.wires.cut(id, 3)
  bench.boot(3)
  await bench.pass(800)
  for (const id of [1, 2]) bench.wires.restore(id, 3)
  await bench.until(() => bench.node(3)!.state === 'running', 20_000)
  expect(bench.failures).toEqual([])
})
