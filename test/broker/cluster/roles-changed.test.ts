// Tests that metadata changes take effect on partitions even when no client is writing.
import { expect, test } from 'vitest'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { batchOf } from '../../support/batches.ts'
import { produceDraft, produced } from '../../support/requests.ts'
import { fullTest } from '../../support/full-test.ts'

const LATEST = -1

async function write(bench: ClusterHarness, to: number, value: string, acks = -1): Promise<void> {
  const draft = produceDraft('t', batchOf([value]), { acks, timeoutMs: 20_000 })
  const sent = bench.link(to).send(Produce, 9, draft)
  await bench.until(() => sent.response !== undefined)
  expect(produced(sent.response).errorCode).toBe(0)
}

function endOf(bench: ClusterHarness, at: number): number {
  const partitions = [{ partitionIndex: 0, timestamp: LATEST }]
  const { topics } = bench.link(at).sendRequest(ListOffsets, 7, {
    replicaId: -1,
    topics: [{ name: 't', partitions }],
  })
  return topics[0]!.partitions[0]!.offset
}

function inSync(bench: ClusterHarness, topic: string): number {
  const { topics } = bench.link(1).sendRequest(Metadata, 12, { topics: [{ name: topic }] })
  return Math.min(...topics[0]!.partitions.map(({ isrNodes }) => isrNodes.length))
}

test('a new leader exposes acknowledged records without any further write', async () => {
  const bench = await ClusterHarness.start({ set: ['min.insync.replicas=1'] })
  await bench.createTopic('t', [2, 3])
  for (const value of ['a', 'b']) await write(bench, 2, value)
  await bench.kill(2)
  await bench.until(() => endOf(bench, 3) === 2, 5000)
})

fullTest('topics created while a node is starting are replicated to it', async () => {
  const bench = await ClusterHarness.start()
  await bench.kill(3)
  bench.wires.delayMs = () => 10
  bench.boot(3)
  const topics: string[] = []
  const link = bench.link(1)
  for (let sent = 0; bench.node(3)!.state === 'starting'; sent++) {
    topics.push(`t${sent}`)
    const topic = { name: `t${sent}`, numPartitions: 1, replicationFactor: 3 }
    const requested = [{ ...topic, assignments: [], configs: [] }]
    link.send(CreateTopics, 7, { topics: requested, timeoutMs: 30_000, validateOnly: false })
    bench.clock.advance(5)
    await bench.settle()
  }
  expect(topics.length).toBeGreaterThan(10)
  bench.wires.delayMs = () => 0
  await bench.until(() => topics.every((topic) => inSync(bench, topic) === 3), 20_000)
})

test.each(['3.9', '4.4'])(
  'lowering min.insync.replicas makes records visible in release %s',
  async (release) => {
    const bench = await ClusterHarness.start({
      set: ['min.insync.replicas=2', `samsa.release.version=${release}`],
    })
    await bench.createTopic('t', [2, 3])
    await bench.kill(3)
    await bench.until(() => inSync(bench, 't') === 1)
    await write(bench, 2, 'alone', 1)
    expect(endOf(bench, 2)).toBe(0)
    const configs = [{ name: 'min.insync.replicas', configOperation: 0, value: '1' }]
    const resources = [{ resourceType: 2, resourceName: 't', configs }]
    const altered = bench
      .link(2)
      .send(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
    await bench.until(() => altered.response !== undefined)
    await bench.until(() => endOf(bench, 2) === 1, 5000)
  },
)
