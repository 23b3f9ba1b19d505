// Tests deleting a topic and recreating it immediately, as test suites do. The new topic shares
// only its name with the old one.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { produced, produceDraft } from '../../support/requests.ts'

test('a broker that sees deletion and creation in one update replicates the whole new topic', async () => {
  const bench = await ClusterHarness.start()
  const { leaderId: controller } = bench.node(1)!.parts!.quorum.raft.quorum
  const late = controller === 3 ? 2 : 3
  const partitions = Array.from({ length: 12 }, () => [1, late])
  await bench.createTopic('t', ...partitions)
  await bench.until(() => bench.node(late)!.parts!.partitions.localReplica('t', 11) !== undefined)
  bench.pause(late)
  const draft = { topicNames: ['t'], timeoutMs: 1000 }
  const deleted = bench.link(1).send(DeleteTopics, 5, draft)
  await bench.until(() => deleted.response !== undefined)
  await bench.createTopic('t', ...partitions)
  bench.resume(late)
  const writes = partitions.map((_, partition) => {
    const records = produceDraft('t', batchOf(['a']), { partition, acks: -1, timeoutMs: 20_000 })
    return bench.link(1).send(Produce, 9, records)
  })
  await bench.until(() => writes.every(({ response }) => response !== undefined), 5000)
  expect(writes.map(({ response }) => produced(response).errorCode)).toEqual(writes.map(() => 0))
  expect(bench.failures).toEqual([])
})
