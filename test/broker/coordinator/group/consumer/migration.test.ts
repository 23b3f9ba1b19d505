import { beforeEach, describe, expect, test } from 'vitest'
import { ZERO_UUID } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { ShardHarness } from '../shard-harness.ts'
import { CLASSIC_PARTITIONS, ClassicClient } from './classic-client.ts'
import { ConsumerClient } from './consumer-client.ts'
import { clusterOf } from './topics.ts'
import { sampleOf } from '../../../../support/sample.ts'

let bench: ShardHarness

beforeEach(() => {
  bench = new ShardHarness()
  bench.cluster = clusterOf({ orders: CLASSIC_PARTITIONS })
})

type Client = ClassicClient | ConsumerClient

/** Runs all clients for 30 seconds and checks that no partition has two owners. */
function run(clients: readonly Client[]): void {
  for (let round = 0; round < 60; round++) {
    for (const client of clients) {
      if (client instanceof ClassicClient) client.step()
      else client.heartbeat()
      const owned = clients.flatMap((one) => [...one.owned])
      expect(new Set(owned).size).toBe(owned.length)
    }
    bench.clock.advance(500)
  }
}

function sizes(clients: readonly Client[]): number[] {
  return clients.map(({ owned }) => owned.size)
}

function typeOfGroup(): string | undefined {
  return bench.now('list', { statesFilter: [], typesFilter: [] })[0]?.groupType
}

test.each([true, false])(
  'a rolling upgrade and downgrade keeps partitions assigned (eager: %s)',
  (isEager) => {
    const old = [new ClassicClient(bench, { isEager }), new ClassicClient(bench, { isEager })]
    run(old)
    expect([typeOfGroup(), ...sizes(old)]).toEqual(['classic', 3, 3])
    const first = new ConsumerClient(bench, 'first')
    run([...old, first])
    expect([typeOfGroup(), ...sizes([...old, first])]).toEqual(['consumer', 2, 2, 2])
    old[0]!.leave()
    const second = new ConsumerClient(bench, 'second')
    run([old[1]!, first, second])
    expect(sizes([old[1]!, first, second])).toEqual([2, 2, 2])
    first.leave()
    second.leave()
    run([old[1]!])
    expect([typeOfGroup(), ...sizes([old[1]!])]).toEqual(['classic', 6])
  },
)

test('an upgrade drops nonexistent partitions that a classic leader assigned', () => {
  const old = new ClassicClient(bench, { invented: [-2, -1, CLASSIC_PARTITIONS] })
  run([old])
  expect(sizes([old])).toEqual([9])
  const member = new ConsumerClient(bench, 'a')
  run([old, member])
  const partitions = [...old.owned, ...member.owned].map((one) => one.split(':')[1])
  expect(partitions.map(Number).sort((left, right) => left - right)).toEqual([0, 1, 2, 3, 4, 5])
  expect(sizes([old, member])).toEqual([3, 3])
})

test('a new classic member can join a consumer group', () => {
  const member = new ConsumerClient(bench, 'a')
  run([member])
  const old = new ClassicClient(bench)
  run([member, old])
  expect([typeOfGroup(), ...sizes([member, old])]).toEqual(['consumer', 3, 3])
})

test('the session timeout is used if a JoinGroup has no rebalance timeout', () => {
  const member = new ConsumerClient(bench, 'a')
  run([member])
  const old = new ClassicClient(bench, { isOldest: true })
  run([member, old])
  expect(sizes([member, old])).toEqual([3, 3])
})

test.each([
  ['nothing', Buffer.alloc(0)],
  ['a negative version', Buffer.of(0xff, 0xff)],
])('a group is downgraded to a protocol for which a member has sent %s', (_, secondMetadata) => {
  const member = new ConsumerClient(bench, 'a')
  const eager = new ClassicClient(bench, { isEager: true })
  const odd = new ClassicClient(bench, { secondMetadata })
  run([member])
  run([member, eager, odd])
  member.leave()
  expect(typeOfGroup()).toBe('classic')
  odd.leave()
  run([eager])
  expect(eager.owned.size).toBe(6)
})

test('offsets survive a change of group protocol', () => {
  const commit = {
    groupId: 'g',
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    retentionTimeMs: -1,
    topics: [
      {
        name: 'orders',
        topicId: ZERO_UUID,
        partitions: [
          {
            partitionIndex: 0,
            committedOffset: 3,
            committedLeaderEpoch: -1,
            committedMetadata: null,
          },
        ],
      },
    ],
  }
  bench.now('offset-commit', commit)
  expect(typeOfGroup()).toBe('classic')
  const member = new ConsumerClient(bench, 'a')
  run([member])
  expect(typeOfGroup()).toBe('consumer')
  bench.restart()
  expect(typeOfGroup()).toBe('consumer')
  const request = { groupId: 'g', memberId: null, memberEpoch: -1, requireStable: true }
  expect(bench.now('offset-fetch', { ...request, topics: null }).topics).toMatchObject([
    { partitions: [{ committedOffset: 3 }] },
  ])
})

test('a classic group replaces an empty consumer group', () => {
  const member = new ConsumerClient(bench, 'a')
  member.heartbeat()
  member.leave()
  const old = new ClassicClient(bench)
  run([old])
  expect([typeOfGroup(), old.owned.size]).toEqual(['classic', 6])
  bench.restart()
  expect(typeOfGroup()).toBe('classic')
})

test('a disabled migration policy prevents the upgrade of a non-empty group', () => {
  bench.configure({ 'group.consumer.migration.policy': 'disabled' })
  const old = new ClassicClient(bench)
  run([old])
  const member = new ConsumerClient(bench, 'a')
  expect(member.heartbeat()).toMatchObject({ errorCode: errors.GROUP_ID_NOT_FOUND })
  expect(typeOfGroup()).toBe('classic')
  old.leave()
  expect(member.heartbeat()).toMatchObject({ errorCode: errors.NONE })
})

test('a static member keeps its partitions when it changes protocol', () => {
  const old = [1, 2].map((i) => new ClassicClient(bench, { instanceId: `i${i}` }))
  run(old)
  const before = new Set(old[0]!.owned)
  old[0]!.forget()
  const next = new ConsumerClient(bench, 'next', { instanceId: 'i1' })
  next.heartbeat()
  expect(next.owned).toEqual(before)
  run([old[1]!, next])
  expect(sizes([old[1]!, next])).toEqual([3, 3])
})

/**
 * Creates a group of two classic members and one consumer protocol member, with two partitions
 * each.
 */
function mixedGroup(options: { isEager?: boolean; instanceId?: string } = {}) {
  const { isEager = false, ...ofCanary } = options
  const old = [new ClassicClient(bench, { isEager }), new ClassicClient(bench, { isEager })]
  run(old)
  const canary = new ConsumerClient(bench, 'canary', ofCanary)
  run([...old, canary])
  expect(sizes([...old, canary])).toEqual([2, 2, 2])
  return { old, canary }
}

describe.each([
  ['bidirectional', true],
  ['downgrade', true],
  ['upgrade', false],
])('the last consumer protocol member, with migration policy %s', (policy, mayDowngrade) => {
  const ways = [true, false].flatMap((isEager) =>
    [true, false].flatMap((crashes) =>
      [true, false].map((restarts) => ({ isEager, crashes, restarts })),
    ),
  )
  test.each(sampleOf(ways, 3))(
    'leaves its partitions to the others: %o',
    ({ isEager, crashes, restarts }) => {
      const { old, canary } = mixedGroup({ isEager })
      bench.configure({ 'group.consumer.migration.policy': policy })
      if (crashes) canary.forget()
      else canary.leave()
      while (isMember('canary')) {
        for (const client of old) client.step()
        bench.clock.advance(1000)
      }
      if (restarts) bench.restart()
      run(old)
      expect([typeOfGroup(), ...sizes(old)]).toEqual([mayDowngrade ? 'classic' : 'consumer', 3, 3])
    },
  )
})

function isMember(id: string): boolean {
  const [group] = bench.now('consumer-describe', { groups: ['g'] })
  return group!.members.some(({ memberId }) => memberId === id)
}

test('a restart does not rebalance a group that has rebalanced since its downgrade', () => {
  const { old, canary } = mixedGroup()
  canary.leave()
  run(old)
  const generations = old.map(({ generation }) => generation)
  bench.restart()
  run(old)
  expect(old.map(({ generation }) => generation)).toEqual(generations)
})

describe('a consumer group with only classic members', () => {
  test('assigns new partitions', () => {
    bench.configure({ 'group.consumer.migration.policy': 'upgrade' })
    const { old, canary } = mixedGroup()
    canary.leave()
    run(old)
    bench.cluster = clusterOf({ orders: 8 }, 2)
    run(old)
    expect(sizes(old)).toEqual([4, 4])
  })

  test('assigns partitions to a member that joined right after the last assignment', () => {
    bench.configure({ 'group.consumer.migration.policy': 'upgrade' })
    const { old, canary } = mixedGroup()
    canary.leave()
    const late = [new ClassicClient(bench), new ClassicClient(bench)]
    for (const client of late) client.step()
    run([...old, ...late])
    expect(sizes([...old, ...late]).sort((a, b) => a - b)).toEqual([1, 1, 2, 2])
  })
})

test('a downgrade that does not fit in a batch leaves a working consumer group', () => {
  const { old, canary } = mixedGroup()
  bench.configure({ maxBatchBytes: 1200 })
  expect(canary.leave().errorCode).toBe(errors.NONE)
  run(old)
  expect([typeOfGroup(), ...sizes(old)]).toEqual(['consumer', 3, 3])
})

test('a waiting member gets partitions after a static member reverts to the classic protocol', () => {
  const canary = new ConsumerClient(bench, 'canary', { instanceId: 'i1' })
  run([canary])
  const old = new ClassicClient(bench)
  for (let step = 0; step < 3; step++) old.step()
  expect([old.state, old.owned.size]).toEqual(['in', 0])
  canary.leave(-2)
  const next = new ClassicClient(bench, { instanceId: 'i1' })
  run([next, old])
  expect([typeOfGroup(), ...sizes([next, old])]).toEqual(['classic', 3, 3])
})

describe('an upgrade in the middle of a rebalance', () => {
  test('reassigns the partitions of a member that has left', () => {
    const old = [1, 2].map((i) => new ClassicClient(bench, { instanceId: `i${i}` }))
    run(old)
    old[0]!.leave()
    old[1]!.forget()
    const next = new ConsumerClient(bench, 'next', { instanceId: 'i2' })
    run([next])
    expect(next.owned.size).toBe(6)
  })

  test('does not hand out partitions that a member has owned since before a downgrade', () => {
    const old = new ClassicClient(bench, { isEager: true })
    run([old])
    const canary = new ConsumerClient(bench, 'canary')
    canary.heartbeat()
    canary.leave()
    const next = new ConsumerClient(bench, 'next')
    run([next, old])
    expect(sizes([next, old])).toEqual([3, 3])
  })

  test('does not hand out partitions that a cooperative member still owns', () => {
    const [first, second] = [new ClassicClient(bench), new ClassicClient(bench)]
    run([first])
    second.step()
    // The leader rejoins and completes the generation, but no member sends SyncGroup.
    first.step()
    first.step()
    second.leave()
    const next = new ConsumerClient(bench, 'next')
    run([next, first])
    expect(sizes([next, first])).toEqual([3, 3])
  })
})

test('partitions that a static member was revoking are reassigned after it restarts', () => {
  const [first, second] = [new ClassicClient(bench, { instanceId: 'i1' }), new ClassicClient(bench)]
  run([first])
  second.step()
  for (let step = 0; step < 3; step++) first.step()
  second.step()
  expect(sizes([first, second])).toEqual([3, 0])
  first.forget()
  run([first, second])
  expect(sizes([first, second])).toEqual([3, 3])
})

describe('a classic member of a consumer group, with ghost eviction', () => {
  function onOwnConnection() {
    bench.configure({ ghostEviction: true })
    const old = new ClassicClient(bench)
    old.connection = 7
    run([old])
    const canary = new ConsumerClient(bench, 'canary')
    run([old, canary])
    return { old, canary }
  }

  const commit = ({ memberId, generation }: ClassicClient) => ({
    groupId: 'g',
    generationIdOrMemberEpoch: generation,
    memberId,
    groupInstanceId: null,
    retentionTimeMs: -1,
    topics: [],
  })
  const fetch = ({ memberId, generation }: ClassicClient) => ({
    groupId: 'g',
    memberId,
    memberEpoch: generation,
    requireStable: false,
    topics: null,
  })
  const inState = (state: ClassicClient['state']) => (old: ClassicClient) => {
    old.state = state
    old.step()
  }

  test.each([
    ['heartbeat', inState('in')],
    ['join', inState('out')],
    ['sync', inState('joined')],
    ['commit', (old) => bench.now('offset-commit', commit(old), { connection: 8 })],
    ['fetch of offsets', (old) => bench.now('offset-fetch', fetch(old), { connection: 8 })],
  ])('is kept after a %s on a new connection', (_, speak) => {
    const { old } = onOwnConnection()
    bench.tell({ kind: 'connection-closed', connection: 7 })
    old.connection = 8
    speak(old)
    bench.clock.advance(2000)
    expect(isMember(old.memberId)).toBe(true)
    bench.tell({ kind: 'connection-closed', connection: 8 })
    bench.clock.advance(2000)
    expect(isMember(old.memberId)).toBe(false)
  })

  test('is evicted when the connection on which it joined closes', () => {
    const { old } = onOwnConnection()
    const late = new ClassicClient(bench)
    late.connection = 9
    late.step()
    bench.tell({ kind: 'connection-closed', connection: 9 })
    bench.clock.advance(2000)
    expect([isMember(old.memberId), isMember(late.memberId)]).toEqual([true, false])
  })
})

test('a member that rejoins on a new connection is not evicted when the old one closes', () => {
  bench.configure({ ghostEviction: true })
  const member = new ConsumerClient(bench, 'a')
  run([member])
  member.leave()
  member.connection = 2
  member.heartbeat()
  bench.tell({ kind: 'connection-closed', connection: 1 })
  bench.clock.advance(2000)
  expect(isMember('a')).toBe(true)
})
