// Tests groups in the console: members, lag and offset resets, for the classic and consumer
// protocols.
import { expect, test } from 'vitest'
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { commitOffsets, ConsumerProtocolMember, GroupMember } from '../../../src/client/index.ts'
import { clientOf, passing } from '../../support/broker-client.ts'
import { coordinatorOf } from '../../../src/client/connection/coordinator.ts'
import { ConsoleHarness, record } from './console-harness.ts'

async function start() {
  const bench = await ConsoleHarness.start()
  const client = await clientOf(bench.broker)
  const pass = (work) => passing(bench.broker, work)
  const values = ['a', 'b', 'c', 'd'].map((value) => record(value))
  await bench.produce('t', values)
  return { bench, client, pass }
}

test('resets the offsets of an empty group, but not of a group with members', async () => {
  const { bench, client, pass } = await start()
  await pass(commitOffsets(client, 'idle', new Map([['t', new Map([[0, 0]])]])))
  await pass(new GroupMember(client, 'busy', ['t']).join())
  const wish = { topic: 't', partitions: [0], target: { to: 'latest' as const } }
  const [change] = await bench.sendRequest('previewReset', { group: 'idle', ...wish })
  expect(change).toMatchObject({ partition: 0, before: 0 })
  await bench.sendRequest('reset', {
    group: 'idle',
    topics: [{ topic: 't', offsets: { 0: change!.after } }],
  })
  const { offsets, epoch, members } = await bench.sendRequest('group', { group: 'idle' })
  expect(offsets[0]).toMatchObject({ partition: 0, committed: change!.after, lag: 0, member: null })
  expect(offsets.slice(1)).toMatchObject([{ partition: 1, committed: null, lag: null }])
  expect({ epoch, members }).toEqual({ epoch: null, members: [] })
  await expect(bench.sendRequest('previewReset', { group: 'busy', ...wish })).rejects.toThrow(
    'busy has active members (state: Stable)',
  )
  const figures = await bench.sendRequest('groupFigures', { groups: ['busy', 'idle'] })
  expect(figures).toMatchObject([
    { group: 'busy', members: 1, topics: ['t'], lag: null },
    { group: 'idle', members: 0, topics: ['t'], lag: 0 },
  ])
  await bench.broker.stop()
})

test('the lag of a group without committed offsets is unknown, unless the topic is empty', async () => {
  const { bench, client, pass } = await start()
  await pass(client.topic('empty', true))
  await pass(new GroupMember(client, 'new', ['t']).join())
  await pass(new GroupMember(client, 'idle', ['empty']).join())
  expect(await bench.sendRequest('group', { group: 'new' })).toMatchObject({
    lag: null,
    unknownLags: 2,
  })
  expect(await bench.sendRequest('group', { group: 'idle' })).toMatchObject({
    lag: 0,
    unknownLags: 0,
  })
  await bench.broker.stop()
})

test('the lag of a share group is unknown until a record is acknowledged', async () => {
  const { bench, client, pass } = await start()
  const to = (await pass(coordinatorOf(client, 'workers'))) as number
  const beat = async (memberEpoch, subscribedTopicNames) => {
    const draft = { groupId: 'workers', memberId: 'm', memberEpoch, subscribedTopicNames }
    const response = await pass(client.send(ShareGroupHeartbeat, draft, { to }))
    return response as { memberEpoch: number }
  }
  let { memberEpoch } = await beat(0, ['t'])
  for (let beats = 0; beats < 5; beats++) {
    await pass(client.sleep(1000))
    ;({ memberEpoch } = await beat(memberEpoch, null))
  }
  expect(await bench.sendRequest('group', { group: 'workers' })).toMatchObject({ lag: null })
  expect(await bench.sendRequest('groupsOfTopic', { topic: 't' })).toEqual([])
  await beat(-1, null)
  const offsets = { 0: 0 }
  await bench.sendRequest('reset', { group: 'workers', topics: [{ topic: 't', offsets }] })
  const { lag } = await bench.sendRequest('group', { group: 'workers' })
  expect(lag).toBeGreaterThan(0)
  expect(await bench.sendRequest('groupsOfTopic', { topic: 't' })).toMatchObject([
    { committed: offsets, lag },
  ])
  await bench.broker.stop()
})

test('shows which partitions a member must revoke and another member is waiting for', async () => {
  const { bench, client, pass } = await start()
  const [first, second] = ['one', 'two'].map((memberId) => {
    return new ConsumerProtocolMember(client, 'modern', { memberId, topics: ['t'] })
  })
  await pass(first!.join())
  await pass(second!.join())
  // The group computes a new assignment after one second.
  await pass(client.sleep(1500))
  await pass(second!.heartbeat())
  const { type, epoch, members } = await bench.sendRequest('group', { group: 'modern' })
  expect({ type, epoch }).toEqual({ type: 'consumer', epoch: 3 })
  const ofMember = (id) => members.find((member) => member.id === id)!
  expect(ofMember('one')).toMatchObject({ isClassic: false, waitsFor: [] })
  const [given] = ofMember('one').givesUp
  expect(ofMember('two')).toMatchObject({ reads: [], waitsFor: [given], givesUp: [] })
  await bench.broker.stop()
})

test('a disconnected member survives the preview of a reset, but not the reset', async () => {
  const { bench, client, pass } = await start()
  await pass(new GroupMember(client, 'busy', ['t']).join())
  await pass(client.close())
  const wish = { group: 'busy', topic: 't', partitions: [0], target: { to: 'latest' as const } }
  const members = async () => (await bench.sendRequest('group', { group: 'busy' })).members
  expect(await bench.sendRequest('previewReset', wish)).toHaveLength(1)
  expect(await members()).toHaveLength(1)
  await bench.sendRequest('reset', { group: 'busy', topics: [{ topic: 't', offsets: { 0: 0 } }] })
  expect(await members()).toEqual([])
  await bench.broker.stop()
})
