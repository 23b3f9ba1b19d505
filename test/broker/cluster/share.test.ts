// Tests a share group across a leader change. Accepted records stay accepted, and the others are
// redelivered.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { ShareAcknowledge } from '../../../protocol/api/79-share-acknowledge.ts'
import { InitializeShareGroupState } from '../../../protocol/api/83-initialize-share-group-state.ts'
import { errorName } from '../../../protocol/errors.ts'
import { ACKNOWLEDGE } from '../../../src/broker/share/share-partition.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { produceDraft } from '../../support/requests.ts'
import { sharedIn } from '../../support/share-member.ts'
import { fullTest } from '../../support/full-test.ts'

const GROUP = 'g'
const [TOPIC, GROUPS] = [2, 32]
const { accept, release, reject } = ACKNOWLEDGE

/** Repeats a request until `isWanted` accepts the response. */
async function send(
  bench,
  id,
  [api, version],
  draft,
  isWanted = (response) => response !== undefined,
) {
  for (let attempt = 0; attempt < 50; attempt++) {
    const sent = bench.link(id).send(api, version, draft)
    await bench.until(() => sent.response !== undefined)
    if (isWanted(sent.response)) return sent.response
    await bench.pass(200)
  }
  throw new Error(`${api.name}: never as wanted`)
}

async function beginGroup(bench, topicId) {
  const coordinatorKeys = [`${GROUP}:${topicId}:0`]
  const found = await send(
    bench,
    1,
    [FindCoordinator, 6],
    { keyType: 2, coordinatorKeys },
    (response) => response.coordinators[0].errorCode === 0,
  )
  const partitions = [{ partition: 0, stateEpoch: 0, startOffset: 0 }]
  const state = { groupId: GROUP, topics: [{ topicId, partitions }] }
  const { nodeId } = found.coordinators[0]
  await send(
    bench,
    nodeId,
    [InitializeShareGroupState, 0],
    state,
    (response) => response.results[0].partitions[0].errorCode === 0,
  )
}

const session = (memberId, shareSessionEpoch) => ({ groupId: GROUP, memberId, shareSessionEpoch })

function fetchDraft(topicId, memberId) {
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }]
  const limits = {
    maxWaitMs: 30_000,
    minBytes: 1,
    maxBytes: 1 << 20,
    maxRecords: 100,
    batchSize: 100,
  }
  return { ...session(memberId, 0), ...limits, topics, forgottenTopicsData: [] }
}

async function setUp() {
  const bench = await ClusterHarness.start()
  const feature = { feature: 'share.version', maxVersionLevel: 2, upgradeType: 1 }
  await send(bench, 1, [UpdateFeatures, 1], { timeoutMs: 1000, featureUpdates: [feature] })
  await bench.createTopic('t', [1, 2, 3])
  const topicId = imageOf(bench).topicsByName.get('t').id
  await beginGroup(bench, topicId)
  const values = ['one', 'two', 'three', 'four']
  const draft = produceDraft('t', batchOf(values), { acks: -1, timeoutMs: 30_000 })
  await send(bench, 1, [Produce, 9], draft)
  const member = bench.link(1)
  const first = member.send(ShareFetch, 2, fetchDraft(topicId, 'a'))
  await bench.until(() => first.response !== undefined)
  expect(sharedIn(first.response).acquired).toEqual(['0-3 x1'])
  const acknowledge = async (...acknowledgeTypes) => {
    const said = [{ firstOffset: 0, lastOffset: acknowledgeTypes.length - 1, acknowledgeTypes }]
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: said }] }]
    const response = member.send(ShareAcknowledge, 2, { ...session('a', 1), topics })
    await bench.until(() => response.response !== undefined)
    expect(errorName(response.response.responses[0].partitions[0].errorCode)).toBe('NONE')
  }
  return { bench, topicId, acknowledge }
}

const imageOf = (bench) => bench.node(2).parts.metadata.image()

test('the new leader delivers the records that were not accepted', async () => {
  const { bench, topicId, acknowledge } = await setUp()
  await acknowledge(accept, release, accept)
  await bench.kill(1)
  const leader = () => imageOf(bench).topicsByName.get('t').partitions[0].leader
  await bench.until(() => leader() > 1)
  const isServed = (response) => sharedIn(response).acquired?.length > 0
  const second = await send(bench, leader(), [ShareFetch, 2], fetchDraft(topicId, 'b'), isServed)
  expect(sharedIn(second).acquired).toEqual(['1-1 x2', '3-3 x1'])
})

async function createDeadLetterTopic(bench, replicas, topicConfigs = {}) {
  await bench.createTopic('dlq.t', replicas)
  const set = (resourceType, resourceName, values) => {
    const configs = Object.entries(values).map(([name, value]) => ({
      name,
      configOperation: 0,
      value,
    }))
    return { resourceType, resourceName, configs }
  }
  const resources = [
    set(TOPIC, 'dlq.t', { 'errors.deadletterqueue.group.enable': 'true', ...topicConfigs }),
    set(GROUPS, GROUP, {
      'errors.deadletterqueue.topic.name': 'dlq.t',
      'errors.deadletterqueue.copy.record.enable': 'true',
    }),
  ]
  const altered = await send(bench, 1, [IncrementalAlterConfigs, 1], {
    resources,
    validateOnly: false,
  })
  expect(altered.responses.map(({ errorCode }) => errorCode)).toEqual([0, 0])
  await bench.pass(1000)
}

fullTest('dead letters are sent to the leader of the dead-letter topic', async () => {
  const { bench, acknowledge } = await setUp()
  await createDeadLetterTopic(bench, [3])
  await acknowledge(accept, reject)
  // A partition that was never written has no directory.
  await bench.until(() => bench.disk(3).readdir('/data').includes('dlq.t-0'))
  await bench.pass(1000)
  expect(bench.valuesOnDisk(3, 'dlq.t-0')).toEqual(['two'])
})

fullTest('a dead letter is not appended while its topic has too few in-sync replicas', async () => {
  const { bench, acknowledge } = await setUp()
  await createDeadLetterTopic(bench, [1, 3], { 'min.insync.replicas': '2' })
  const letters = bench.node(1).parts.partitions.get('dlq.t', 0)
  await bench.stop(3)
  await bench.until(() => letters.replicas.assignment.isr.length === 1)
  await acknowledge(accept, reject)
  await bench.pass(500)
  // Each append would time out and leave a duplicate that becomes visible when the follower
  // returns.
  expect(letters.log.logEndOffset).toBe(0)
  bench.boot(3)
  await bench.until(() => letters.highWatermark > 0)
  expect(bench.valuesOnDisk(1, 'dlq.t-0')).toEqual(['two'])
})
