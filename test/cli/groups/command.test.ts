// `samsa groups` against an in-memory broker.
import { beforeEach, expect, test } from 'vitest'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import {
  internal,
  subtopology,
  topologyOf,
} from '../../broker/coordinator/group/streams/topologies.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { until } from '../../support/broker-client.ts'
import { sampledTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { append, createTopic } from '../../support/requests.ts'
import { launch, run } from '../run-client-command.ts'
import { ShareMember } from '../../support/share-member.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'

let harness: BrokerHarness
let link: RawLink

beforeEach(async () => {
  harness = await BrokerHarness.start({ set: ['group.streams.initial.rebalance.delay.ms=0'] })
  link = harness.link({ clientId: 'app' })
  link.sendRequest(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] })
  createTopic(link, 't', { partitions: 2 })
  append(link, 't', ['a', 'b', 'c'])
  const featureUpdates = ['share.version', 'streams.version'].map((feature) => {
    return { feature, maxVersionLevel: 1, upgradeType: 1 }
  })
  link.sendRequest(UpdateFeatures, 2, { timeoutMs: 1000, featureUpdates })
})

const TOPOLOGY = topologyOf(
  subtopology('0', { sourceTopics: ['t'], repartitionSinkTopics: ['g-repartition'] }),
  subtopology('1', { repartitionSourceTopics: [internal('g-repartition')] }),
)

/** Joins group g with epoch 0, or leaves it with epoch -1. */
function heartbeat(type: string, memberEpoch: 0 | -1): void {
  const member = { groupId: 'g', memberId: 'm', memberEpoch }
  const subscribed = { ...member, subscribedTopicNames: memberEpoch === 0 ? ['t'] : null }
  const timeout = { rebalanceTimeoutMs: 60_000 }
  if (type === 'share') link.sendRequest(ShareGroupHeartbeat, 1, subscribed)
  else if (type === 'consumer') {
    link.sendRequest(ConsumerGroupHeartbeat, 1, { ...subscribed, ...timeout, topicPartitions: [] })
  } else {
    const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
    const join = memberEpoch === 0 && { ...tasks, ...timeout, topology: TOPOLOGY, processId: 'p' }
    link.sendRequest(StreamsGroupHeartbeat, 1, { ...member, endpointInformationEpoch: 0, ...join })
  }
  harness.advance(1000)
}

test('reports a missing permission instead of a missing group', async () => {
  const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
  const denying = await BrokerHarness.start({ set: [`authorizer.class.name=${authorizer}`] })
  const { error } = await run(denying, 'groups describe g')
  expect(error).toContain('GROUP_AUTHORIZATION_FAILED')
})

async function offsetsOfGroup(): Promise<unknown[]> {
  const { out } = await run(harness, 'groups describe g --json')
  const { partitions } = JSON.parse(out) as { partitions: { offset: number | null }[] }
  return partitions.map(({ offset }) => offset)
}

sampledTest(3).each(['consumer', 'share', 'streams'])(
  'lists, resets and deletes a %s group',
  async (type) => {
    heartbeat(type, 0)
    expect((await run(harness, 'groups')).out).toMatch(new RegExp(`\ng +${type} +\\w+ +1 `))
    for (const line of ['reset g --topic t --to-latest', 'delete g']) {
      const { code, error } = await run(harness, `groups ${line}`)
      expect([code, error]).toEqual([1, expect.stringContaining('while it has members')])
    }
    heartbeat(type, -1)
    expect((await run(harness, 'groups reset g --topic t --to-offset 1')).code).toBe(0)
    expect((await run(harness, 'groups')).out).toMatch(new RegExp(`\ng +${type} +Empty +0 +2\n`))
    await run(harness, 'groups reset g --to-latest')
    expect(await offsetsOfGroup()).toEqual([3, 0])
    expect((await run(harness, 'groups delete g')).out).toBe('deleted g\n')
    expect((await run(harness, 'groups')).out).toBe('')
  },
)

async function restartWith(...set: string[]): Promise<void> {
  await harness.stop()
  await harness.start(set)
}

sampledTest(3).each([
  ['3.9', 'consumer'],
  ['3.9', 'share'],
  ['4.1', 'streams'],
])('samsa.like=%s hides an existing %s group, and keeps its offsets', async (release, type) => {
  heartbeat(type, 0)
  heartbeat(type, -1)
  await run(harness, 'groups reset g --topic t --to-offset 1')
  await run(harness, 'groups reset other --topic t --to-offset 1')
  await restartWith(`samsa.like=${release}`)
  expect((await run(harness, 'groups')).out).toMatch(/^GROUP.*\nother +classic +Empty +0 +2\n$/)
  await restartWith()
  expect(await offsetsOfGroup()).toEqual([1, 0])
})

test('a classic consumer resumes a consumer group that samsa.like hides', async () => {
  heartbeat('consumer', 0)
  heartbeat('consumer', -1)
  await run(harness, 'groups reset g --topic t --to-offset 1')
  await restartWith('samsa.like=3.9')
  expect((await run(harness, 'consume t --group g --max 1')).out).toBe('b\n')
  expect((await run(harness, 'groups')).out).toMatch(/\ng +classic +Empty +0 +1\n/)
})

test('resets only the input topics of a streams group by default', async () => {
  heartbeat('streams', 0)
  heartbeat('streams', -1)
  await run(harness, 'groups reset g --topic t --topic g-repartition --to-latest')
  const { code, out } = await run(harness, 'groups reset g --to-earliest')
  expect([code, out.includes('g-repartition')]).toEqual([0, false])
})

test('the reset of a classic group includes a repartition topic only with --topic', async () => {
  createTopic(link, 'g-by-key-repartition', { partitions: 1 })
  await run(harness, 'groups reset g --topic t --topic g-by-key-repartition --to-latest')
  expect((await run(harness, 'groups reset g --to-earliest')).out).toMatch(
    /^[^-]*-OFFSET.*\n(t .*\n)+\n/,
  )
  const { out } = await run(harness, 'groups reset g --to-earliest --topic g-by-key-repartition')
  expect(out).toContain('g-by-key-repartition')
})

test('describes offsets, lag and members', async () => {
  await run(harness, 'groups reset g --topic t:0 --to-offset 1')
  heartbeat('consumer', 0)
  expect((await run(harness, 'groups describe g')).out.split('\n')).toEqual([
    expect.stringMatching(/^g {2}consumer group {2}Stable {2}lag 2 {2}coordinator \d$/),
    '',
    'TOPIC  PARTITION  OFFSET  END-OFFSET  LAG  CLIENT-ID',
    't      0          1       3           2    app',
    't      1          -       0           -    app',
    '',
    'member m',
    '  client app  host 127.0.0.1  partitions t:0,1',
    '',
  ])
})

test('--dry-run and a failed reset change nothing', async () => {
  await run(harness, 'groups reset g --topic t --to-earliest')
  const { out } = await run(harness, 'groups reset g --topic t:0 --to-offset 9 --dry-run --json')
  expect(JSON.parse(out)).toEqual({
    group: 'g',
    dryRun: true,
    partitions: [{ topic: 't', partition: 0, oldOffset: 0, offset: 3, endOffset: 3 }],
  })
  for (const topic of ['missing', 't:2']) {
    const { code } = await run(harness, `groups reset g --to-latest --topic t --topic ${topic}`)
    expect(code).not.toBe(0)
  }
  expect(await offsetsOfGroup()).toEqual([0, 0])
})

test('--to-time moves to the first later record, or to the end', async () => {
  const records = ['-3h', '-1h'].map((timestamp) =>
    JSON.stringify({ value: '', timestamp, partition: 1 }),
  )
  await run(harness, 'produce t --json', records.join('\n'))
  await run(harness, 'groups reset g --topic t:1 --to-time 2h')
  expect(await offsetsOfGroup()).toEqual([1])
  await run(harness, 'groups reset g --topic t:1 --to-time 1m')
  expect(await offsetsOfGroup()).toEqual([2])
})

test('--watch prints each change once, and outlasts an outage', async () => {
  await run(harness, 'groups reset g --topic t --to-earliest')
  const watching = launch(harness, 'groups describe g --watch --json')
  await until(harness, () => watching.printed.out !== '')
  await harness.stop()
  await until(harness, () => watching.printed.error.includes('Retrying'))
  await harness.start()
  append(harness.link(), 't', ['d'])
  await until(harness, () => watching.printed.out.includes('"lag":4'))
  const later = harness.clock.monotonic() + 3000
  await until(harness, () => harness.clock.monotonic() > later)
  const { code, out } = await watching.stop()
  expect([code, out.match(/"lag":4,"members"/g)?.length]).toEqual([0, 1])
})

test('escapes control characters in names', async () => {
  await run(harness, 'groups reset a\x1b[2J --topic t --to-earliest')
  expect((await run(harness, 'groups')).out).toContain('a\\u001b[2J')
})

test.each([
  ['describe nobody', 1, 'Group nobody does not exist'],
  ['delete nobody', 1, 'Group nobody does not exist'],
  ['reset nobody --to-latest', 1, 'pass --topic to create it'],
  ['reset g', 2, 'exactly one of'],
  ['reset g --to-latest --to-earliest', 2, 'exactly one of'],
  ['reset g --to-latest --topic t:x', 2, "Invalid value 't:x'"],
  ['delete g --dry-run', 2, 'does not take --dry-run'],
  ['reset  --topic t --to-latest', 2, 'must not be empty'],
  ['remove g', 2, "Unknown action 'remove'"],
])('rejects groups %s', async (line, code, message) => {
  const result = await run(harness, `groups ${line}`)
  expect(result).toMatchObject({ code, error: expect.stringContaining(message) })
})

test('shifts several groups, and changes none if one cannot be reset', async () => {
  await run(harness, 'groups reset a b --topic t:0 --to-latest')
  expect((await run(harness, 'groups reset a missing --shift-by -1')).code).toBe(1)
  const { out, error } = await run(harness, 'groups reset a b --shift-by -2 --json')
  const partitions = [{ topic: 't', partition: 0, oldOffset: 3, offset: 1, endOffset: 3 }]
  expect(
    out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  ).toEqual([
    { group: 'a', dryRun: false, partitions },
    { group: 'b', dryRun: false, partitions },
  ])
  expect(error).toContain('Skipping t:1, where a has no offset to shift.')
})

test.each(['consumer', 'share'])(
  'counts deleted records neither as lag nor as finished by a %s group',
  async (type) => {
    heartbeat(type, 0)
    heartbeat(type, -1)
    await run(harness, 'groups reset g --topic t:0 --to-earliest')
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 2 }] }]
    link.sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 })
    expect(JSON.parse((await run(harness, 'groups describe g --json')).out).lag).toBe(1)
    const { error } = await run(harness, 'groups reset g --topic t:0 --shift-by 2 --dry-run')
    expect(error).toBe('')
  },
)

test('warns if the shift of a share group counts from before finished records', async () => {
  heartbeat('share', 0)
  heartbeat('share', -1)
  await run(harness, 'groups reset g --topic t --to-earliest')
  const shift = () => run(harness, 'groups reset g --shift-by 1 --dry-run')
  expect((await shift()).error).not.toContain('finished')
  const { topics } = link.sendRequest(Metadata, 12, { topics: [{ name: 't' }] })
  const member = new ShareMember(link, topics[0].topicId)
  member.fetch()
  member.acknowledge(0, 1)
  expect((await shift()).error.replaceAll(/\s+/g, ' ')).toMatch(/t-0: .*finished 2 .*offset 3 /)
})
