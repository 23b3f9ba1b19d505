// Authorization of group membership, offsets and group administration. The membership requests are
// invalid on purpose: an authorized user gets a different error than an unauthorized one, and no
// member is left behind.
import type { Message } from '../codec.ts'
import { numberAt } from '../pick.ts'
import type { Trial } from '../trial.ts'
import { asksEverybody, type Question } from './ask-everybody.ts'
import { committed, type World } from './world.ts'

export const groups = asksEverybody('security-groups', groupQuestions)

export async function groupQuestions(world: World, t: Trial): Promise<readonly Question[]> {
  await shareCoordinatorReady(world, t)
  return [
    ...offsetQuestions(world),
    ...findQuestions(world),
    ...memberQuestions(world),
    {
      api: 'DescribeGroups',
      request: (version) => ({
        groups: world.ids,
        ...(version >= 3 && { includeAuthorizedOperations: true }),
      }),
    },
    { api: 'ListGroups', request: () => ({}) },
    {
      api: 'OffsetDelete',
      request: () => ({
        groupId: world.ownId,
        topics: world.topics.map(({ name }) => ({ name, partitions: [{ partitionIndex: 0 }] })),
      }),
    },
    { api: 'DeleteGroups', request: () => ({ groupsNames: world.ids }) },
  ]
}

function offsetQuestions({ topics, ids, ownId, otherId }: World): Question[] {
  const commit = (groupId: string) => () => ({
    groupId,
    topics: topics.map(({ name, id }) => ({ name, topicId: id, partitions: [committed(2)] })),
  })
  const fetch = (isAll: boolean) => (version: number) => {
    const some = topics.map(({ name, id }) => {
      return { name, ...(version >= 8 && { topicId: id }), partitionIndexes: [0, 1] }
    })
    const asked = isAll ? null : some
    if (version < 8) return { groupId: ownId, topics: asked }
    return { groups: ids.map((groupId) => ({ groupId, topics: asked })) }
  }
  return [
    { api: 'OffsetCommit', request: commit(ownId) },
    { api: 'OffsetCommit', label: 'of another', request: commit(otherId) },
    { api: 'OffsetFetch', request: fetch(false) },
    { api: 'OffsetFetch', label: 'all', from: 2, request: fetch(true) },
  ]
}

const COORDINATORS = { group: 0, transaction: 1, share: 2 }

/**
 * Returns a valid key of the share coordinator. A group ID alone is an invalid one. The topic need
 * not exist, and only the ID of the missing topic is the same on both clusters.
 */
function shareKey({ ownId, missing }: World): string {
  return `${ownId}:${missing.id}:0`
}

/**
 * Waits until the share coordinator's topic has leaders. The first request creates the topic, and
 * the responses until then depend on timing.
 */
async function shareCoordinatorReady(world: World, t: Trial): Promise<void> {
  const find = { keyType: COORDINATORS.share, coordinatorKeys: [shareKey(world)] }
  await t.poll(
    'FindCoordinator',
    6,
    find,
    (body) => numberAt(body, 'coordinators.0.errorCode') === 0,
  )
}

function findQuestions(world: World): Question[] {
  const { ids, ownId } = world
  return Object.entries(COORDINATORS).map(([label, keyType]) => {
    const coordinatorKeys = keyType === COORDINATORS.share ? [...ids, shareKey(world)] : ids
    return {
      api: 'FindCoordinator',
      label,
      from: Math.min(keyType, 1),
      request: (version) => (version >= 4 ? { keyType, coordinatorKeys } : { keyType, key: ownId }),
    }
  })
}

function memberQuestions({ ownId, otherId }: World): Question[] {
  const member = { generationId: 4, memberId: 'nobody' }
  const named = { protocolType: 'consumer', protocolName: 'range' }
  const requests: Readonly<Record<string, (version: number) => Message>> = {
    JoinGroup: () => ({
      sessionTimeoutMs: 1,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.from('x') }],
    }),
    SyncGroup: () => ({ ...member, ...named, assignments: [] }),
    Heartbeat: () => member,
    LeaveGroup: (version) =>
      version >= 3 ? { members: [{ memberId: 'nobody' }] } : { memberId: 'nobody' },
  }
  return Object.entries(requests).flatMap(([api, fields]) =>
    [ownId, otherId].map((groupId) => ({
      api,
      ...(groupId === otherId && { label: 'of another' }),
      request: (version: number) => ({ groupId, ...fields(version) }),
    })),
  )
}
