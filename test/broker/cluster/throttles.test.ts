// Tests replication throttles on three nodes in one process.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { errors } from '../../../protocol/errors.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fetchDraft, fetched, produced, produceDraft } from '../../support/requests.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

const [TOPIC, BROKER] = [2, 4]

async function alter(bench, resourceType, resourceName, values) {
  const configs = Object.entries(values).map(([name, value]) => ({
    name,
    configOperation: 0,
    value,
  }))
  const resources = [{ resourceType, resourceName, configs }]
  const to = resourceType === BROKER && resourceName !== '' ? Number(resourceName) : 1
  const draft = { resources, validateOnly: false }
  const sent = bench.link(to).send(IncrementalAlterConfigs, 1, draft)
  await bench.until(() => sent.response !== undefined)
  expect(sent.response.responses[0].errorCode).toBe(0)
}

async function write(bench, bytes) {
  const draft = produceDraft('t', batchOf(['x'.repeat(bytes)]), { timeoutMs: 20_000 })
  const sent = bench.link(1).send(Produce, 9, draft)
  await bench.until(() => sent.response !== undefined)
  expect(produced(sent.response).errorCode).toBe(0)
}

/** Moves 300 KB from broker 1 to broker 2 and returns the elapsed milliseconds. */
async function moveMs(bench, throttled) {
  await bench.createTopic('t', [1])
  await alter(bench, TOPIC, 't', throttled)
  for (let i = 0; i < 30; i++) await write(bench, 10_000)
  const startedAt = bench.clock.monotonic()
  const partitions = [{ partitionIndex: 0, replicas: [1, 2] }]
  const draft = { timeoutMs: 30_000, topics: [{ name: 't', partitions }] }
  const requested = bench.link(1).send(AlterPartitionReassignments, 1, draft)
  await bench.until(() => requested.response !== undefined)
  await bench.until(() => {
    const { topics } = bench.link(1).sendRequest(Metadata, 12, { topics: [{ name: 't' }] })
    return topics[0].partitions[0].isrNodes.length === 2
  })
  return bench.clock.monotonic() - startedAt
}

test.each(
  sampleAt(
    [4],
    [
      ['leader', '0:1', true],
      ['leader', '*', true],
      ['leader', '0:2', false],
      ['follower', '0:2', true],
      ['follower', '1:2,0:1', false],
    ],
  ),
)(
  '%s throttle with throttled replicas %s slows a reassignment: %s',
  async (side, named, isSlow) => {
    // Room for two batches.
    const bench = await ClusterHarness.start({ set: ['replica.fetch.max.bytes=20500'] })
    for (const id of ['1', '2']) {
      await alter(bench, BROKER, id, { [`${side}.replication.throttled.rate`]: '10000' })
    }
    const ms = await moveMs(bench, { [`${side}.replication.throttled.replicas`]: named })
    // 300 KB at 10 KB per second, with no wait after the last batch.
    if (isSlow) expect(ms).toBeGreaterThan(25_000)
    else expect(ms).toBeLessThan(5000)
    expect(ms).toBeLessThan(40_000)
    expect(bench.failures).toEqual([])
  },
)

fullTest.each(['leader', 'follower'])('the %s throttle can be a cluster default', async (side) => {
  const bench = await ClusterHarness.start({ set: ['replica.fetch.max.bytes=20500'] })
  await alter(bench, BROKER, '', { [`${side}.replication.throttled.rate`]: '10000' })
  const ms = await moveMs(bench, { [`${side}.replication.throttled.replicas`]: '*' })
  expect(ms).toBeGreaterThan(25_000)
})

test('controller_mutation_rate is enforced across the whole cluster', async () => {
  const bench = await ClusterHarness.start()
  const entity = [{ entityType: 'client-id', entityName: 'bench' }]
  const ops = [{ key: 'controller_mutation_rate', value: 1, remove: false }]
  const quota = { entries: [{ entity, ops }], validateOnly: false }
  const altered = bench.link(1).send(AlterClientQuotas, 1, quota)
  await bench.until(() => altered.response !== undefined)
  await bench.pass(1000)
  const create = async (broker, name, numPartitions) => {
    const topic = { name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }
    const draft = { topics: [topic], timeoutMs: 30_000, validateOnly: false }
    const sent = bench.link(broker).send(CreateTopics, 7, draft)
    await bench.until(() => sent.response !== undefined)
    const { topics, throttleTimeMs } = sent.response
    return { errorCode: topics[0].errorCode, throttleTimeMs }
  }
  expect(await create(1, 'a', 10)).toEqual({ errorCode: 0, throttleTimeMs: 0 })
  expect(await create(2, 'b', 10)).toEqual({ errorCode: 0, throttleTimeMs: 0 })
  const rejected = await create(3, 'c', 1)
  expect(rejected.errorCode).toBe(errors.THROTTLING_QUOTA_EXCEEDED)
  expect(rejected.throttleTimeMs).toBeGreaterThan(5000)
})

test('rejects a throttled Fetch beyond the log end, which would count as caught up', async () => {
  const cluster = await ClusterHarness.start({ voters: 1 })
  await cluster.createTopic('t', [1, 2])
  await cluster.stop(2)
  await alter(cluster, TOPIC, 't', { 'leader.replication.throttled.replicas': '*' })
  await alter(cluster, BROKER, '1', { 'leader.replication.throttled.rate': '1' })
  await write(cluster, 1000)
  const fetchAt = (fetchOffset: number) => {
    const topics = [
      { topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] },
    ]
    return fetched(
      cluster
        .link(1)
        .sendRequest(Fetch, 12, { ...fetchDraft('t'), replicaId: 2, maxWaitMs: 0, topics }),
    )
  }
  expect(fetchAt(0).records).not.toHaveLength(0)
  expect(fetchAt(0).records).toHaveLength(0)
  expect(fetchAt(2).errorCode).toBe(errors.OFFSET_OUT_OF_RANGE)
})
