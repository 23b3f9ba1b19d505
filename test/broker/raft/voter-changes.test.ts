// Tests how a leader handles requests to change the voters, and when a follower sends them.
import { describe, expect, test } from 'vitest'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import {
  diskOf,
  elected,
  endpointOf,
  following,
  replicated,
  type ScriptedNode,
  scriptedNode,
  voter,
} from './scripted-node.ts'

const VOTE_API_KEY = 52
const range = (minVersion: number, maxVersion: number) => ({
  supportedFeatures: [{ name: 'kraft.version', minVersion, maxVersion }],
})
const supports = (minSupportedVersion: number, maxSupportedVersion: number) => ({
  kRaftVersionFeature: { minSupportedVersion, maxSupportedVersion },
})
const CONTROLLER = { apiKeys: [{ apiKey: VOTE_API_KEY }], ...range(1, 1) }

const leader = () => replicated(elected(), [2, 3, 4])

/** Adds node 4, or removes or updates node 3. The returned array collects the responses. */
function change(
  { server, raft }: ScriptedNode,
  kind: 'add' | 'remove' | 'update',
  changes = {},
): string[] {
  const request = {
    clusterId: 'c',
    currentLeaderEpoch: raft.quorum.epoch,
    timeoutMs: 1000,
    ackWhenCommitted: true,
    listeners: [endpointOf(4)],
    ...voter(kind === 'add' ? 4 : 3),
    ...changes,
  }
  const responses: string[] = []
  const respond = ({ errorCode }) => responses.push(errorName(errorCode))
  if (kind === 'update') respond(server.updateVoter(request))
  else server.changes[`${kind}RaftVoter`](request, respond)
  return responses
}

describe.each(['add', 'remove', 'update'] as const)('a request to %s a voter', (kind) => {
  test('must name this cluster and a valid voter', () => {
    const node = leader()
    expect(change(node, kind, { clusterId: 'other' })).toEqual(['INCONSISTENT_CLUSTER_ID'])
    expect(change(node, kind, { clusterId: null, voterId: -1 })).toEqual(['INVALID_REQUEST'])
    expect(change(node, kind, { voterDirectoryId: ZERO_UUID })).toEqual(['INVALID_REQUEST'])
  })

  test('needs a running leader that has committed its epoch', () => {
    expect(change(following(), kind)).toEqual(['NOT_LEADER_OR_FOLLOWER'])
    const node = elected()
    expect(change(node, kind)).toEqual(['REQUEST_TIMED_OUT'])
    node.raft.close()
    expect(change(node, kind)).toEqual(['BROKER_NOT_AVAILABLE'])
  })

  test.each(['add', 'update'] as const)('is rejected during an earlier %s', (earlier) => {
    const node = leader()
    change(node, earlier)
    expect(change(node, kind)).toEqual(['REQUEST_TIMED_OUT'])
  })
})

test.each([
  ['add', { listeners: [] }, 'INVALID_REQUEST'],
  ['add', { voterId: 3 }, 'DUPLICATE_VOTER'],
  ['remove', { voterId: 0 }, 'VOTER_NOT_FOUND'],
  ['remove', { voterDirectoryId: diskOf(4) }, 'VOTER_NOT_FOUND'],
  ['update', { voterId: 4 }, 'VOTER_NOT_FOUND'],
  ['update', { listeners: [] }, 'INVALID_REQUEST'],
  ['update', { currentLeaderEpoch: 0 }, 'FENCED_LEADER_EPOCH'],
  ['update', { currentLeaderEpoch: 2 }, 'UNKNOWN_LEADER_EPOCH'],
  ['update', supports(-1, 1), 'INVALID_REQUEST'],
  ['update', supports(0, 0), 'INVALID_REQUEST'],
  ['update', supports(1, 1), 'NONE'],
] as const)('%s with %j returns %s', (kind, changes, error) => {
  expect(change(leader(), kind, changes)).toEqual([error])
})

test.each([
  ['is unreachable', {}, new Error('refused'), 'REQUEST_TIMED_OUT'],
  ['returns an error', {}, { errorCode: errors.UNSUPPORTED_VERSION }, 'REQUEST_TIMED_OUT'],
  ['is not a controller', {}, { ...CONTROLLER, apiKeys: [{ apiKey: 0 }] }, 'INVALID_REQUEST'],
  ['needs a later kraft.version', {}, { ...CONTROLLER, ...range(2, 2) }, 'INVALID_REQUEST'],
  ['has never fetched', { voterId: 5 }, CONTROLLER, 'REQUEST_TIMED_OUT'],
])('a node that %s is not added', (_, changes, versions, error) => {
  const node = leader()
  const responses = change(node, 'add', changes)
  node.respond('ApiVersions', versions)
  expect([responses, node.raft.rules.voters]).toEqual([[error], [1, 2, 3]])
})

test.each([true, false])(
  'an addition with ackWhenCommitted=%s gets one response',
  (ackWhenCommitted) => {
    const node = leader()
    const responses = change(node, 'add', { ackWhenCommitted })
    expect(node.events).toContain('learned 4 at node4')
    node.respond('ApiVersions', CONTROLLER)
    expect(responses).toEqual(ackWhenCommitted ? [] : ['NONE'])
    replicated(node)
    expect([responses, node.raft.rules.voters]).toEqual([['NONE'], [1, 2, 3, 4]])
  },
)

test.each([
  ['it times out', ({ clock }) => clock.advance(1000), 'REQUEST_TIMED_OUT'],
  ['the leader resigns', ({ raft }) => raft.resign(() => undefined), 'NOT_LEADER_OR_FOLLOWER'],
  ['the server stops', ({ server }) => server.stop(), 'NOT_LEADER_OR_FOLLOWER'],
])('an addition is abandoned if %s', (_, interrupt, error) => {
  const node = leader()
  const responses = change(node, 'add')
  interrupt(node)
  node.respond('ApiVersions', CONTROLLER)
  expect([responses, node.raft.rules.voters]).toEqual([[error], [1, 2, 3]])
})

test('the timeout of a completed change does not affect the next one', () => {
  const node = leader()
  const first = change(node, 'remove')
  replicated(node).clock.advance(600)
  const second = change(node, 'add')
  node.clock.advance(600)
  expect([first, second]).toEqual([['NONE'], []])
})

test('static voters are upgraded once, when all their directories are known', () => {
  const node = replicated(elected(scriptedNode({ kraftVersion: 0 })), [2])
  const { raft, server } = node
  server.changes.upgradeKraftVersion()
  expect(change(node, 'remove')).toEqual(['UNSUPPORTED_VERSION'])
  expect(change(node, 'update', { voterId: 4 })).toEqual(['VOTER_NOT_FOUND'])
  change(node, 'update')
  // This update has the directory ID of node 3, so it does not apply.
  change(node, 'update', { voterId: 2 })
  replicated(node)
  server.changes.upgradeKraftVersion()
  server.changes.upgradeKraftVersion()
  replicated(node, [2])
  expect(raft.voters.latest().voters.map(({ endpoints }) => endpoints[0].host)).toEqual([
    'node1',
    'node2',
    'node4',
  ])
  expect(raft.highWatermark()).toBe(3)
})

describe("a follower's own entry", () => {
  const APIS = ['AddRaftVoter', 'RemoveRaftVoter', 'UpdateRaftVoter']
  const moved = { ...voter(1), endpoints: [endpointOf(4)] }

  /** Returns the requests that the follower sends in one period. */
  function requestsOf(own, joins: boolean, meanwhile?: (node: ScriptedNode) => void) {
    const node = following(scriptedNode({ voters: [...own, voter(2), voter(3)], joins }))
    node.clock.advance(1000)
    meanwhile?.(node)
    node.fetched()
    node.clock.advance(1000)
    return APIS.flatMap(node.pending)
  }

  test.each([
    ['is left alone if it is current', [voter(1)], true, []],
    ['is updated after a move', [moved], false, ['UpdateRaftVoter']],
    ['is not added without auto-join', [], false, []],
    [
      'is removed if it names an old disk',
      [{ ...voter(4), voterId: 1 }],
      true,
      ['RemoveRaftVoter'],
    ],
  ])('%s', (_, own, joins, expected) => {
    expect(requestsOf(own, joins).map(({ api }) => api)).toEqual(expected)
  })

  test('is added without waiting for the commit, from version 1 on', () => {
    const [{ draft }] = requestsOf([], true)
    expect([0, 1].map((version) => draft(version).ackWhenCommitted)).toEqual([undefined, false])
  })

  test.each([
    [
      'it has been corrected',
      ({ raft }) =>
        raft.votersReplaced({ kraftVersion: 1, voters: [1, 2, 3].map(voter), offset: -1 }),
    ],
    ['the leader is unknown', ({ raft }) => raft.observeLeader({ leaderEpoch: 6, leaderId: -1 })],
    ['the node has stopped', ({ raft }) => raft.close()],
  ])('is not updated once %s', (_, meanwhile) => {
    expect(requestsOf([moved], true, meanwhile)).toEqual([])
  })
})
