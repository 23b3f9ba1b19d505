import { expect, test, vi } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { ONE_UUID } from '../../../base/uuid.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { errors } from '../../../protocol/errors.ts'
import { votersRecord } from '../../../src/broker/raft/control-records.ts'
import { RaftServer } from '../../../src/broker/raft/server.ts'
import { EMPTY_SLICE } from '../../../storage/log/log-slice.ts'
import { diskOf, elected, replicated, scriptedNode, voter } from './scripted-node.ts'

/** Creates an idle leader, and records the responses to fetches at the end of its log. */
function idleLeader({ epochStart = 0, knownHighWatermark = 5 } = {}) {
  const clock = new VirtualClock()
  const copy = {
    isOpen: true,
    startOffset: 0,
    compare: () => ({ kind: 'same' }),
    read: () => EMPTY_SLICE,
  }
  const role = { name: 'leader', startOffset: epochStart }
  const quorum = { epoch: 1, leaderId: 1, highWatermark: 5, role }
  const waiting = new Set<() => void>()
  const driver = {
    log: copy,
    quorum,
    rules: { nodeId: 1, voters: [1, 2, 3] },
    step: () => true,
    addFetchWaiter: (run: () => void) => waiting.add(run),
    removeFetchWaiter: (run: () => void) => waiting.delete(run),
    wakeFetchWaiters: () => [...waiting].forEach((run) => run()),
  }
  const server = new RaftServer({
    raft: driver as never,
    clusterId: 'c',
    clock,
    deadlines: new Deadlines(clock),
    endpointOf: () => undefined,
    listener: 'CONTROLLER',
    requestTimeoutMs: 1000,
  })
  const requested = {
    partition: 0,
    currentLeaderEpoch: 1,
    fetchOffset: 5,
    lastFetchedEpoch: 1,
    highWatermark: knownHighWatermark,
  }
  const topics = [{ topic: '', topicId: ONE_UUID, partitions: [requested] }]
  const request = { clusterId: 'c', replicaState: { replicaId: 2 }, maxWaitMs: 500, topics }
  const responses: number[] = []
  const highWatermarks: number[] = []
  const fetch = (): void =>
    server.fetch(request as never, (response) => {
      responses.push(clock.monotonic())
      highWatermarks.push(response.responses![0]!.partitions![0]!.highWatermark!)
    })
  return { clock, server, waiting, responses, highWatermarks, fetch }
}

test('a node with a new disk rejects vote requests addressed to its old directory ID', () => {
  const step = vi.fn((next) => next(quorum, { now: 0, random: () => 0 }) !== undefined)
  const logEnd = { epoch: 2, offset: 9 }
  const quorum = { epoch: 3, leaderId: -1, votedId: -1, logEnd, role: { name: 'unattached' } }
  const directories = new Map([[2, 'old disk']])
  const own = { nodeId: 2, directoryId: 'new disk', voters: [2], directories }
  const driver = { quorum, rules: own, step, observeLeader: vi.fn(), recordAddress: vi.fn() }
  const clock = new VirtualClock()
  const server = new RaftServer({
    raft: driver,
    clusterId: 'c',
    clock,
    endpointOf: () => undefined,
  } as never)
  const candidate = { replicaId: 1, replicaEpoch: 3, lastOffset: 9, lastOffsetEpoch: 2 }
  const send = (voterDirectoryId: string) => {
    const partitions = [{ ...candidate, partitionIndex: 0, preVote: false, voterDirectoryId }]
    const topics = [{ topicName: '__cluster_metadata', partitions }]
    const { topics: responses } = server.vote({ clusterId: 'c', voterId: 2, topics } as never)
    return responses[0]!.partitions[0]
  }
  expect(send('old disk')).toMatchObject({
    errorCode: errors.INVALID_VOTER_KEY,
    voteGranted: false,
  })
  expect(step).not.toHaveBeenCalled()
  expect(send('new disk')).toMatchObject({ errorCode: errors.NONE, voteGranted: true })
  const told = { partitionIndex: 0, leaderId: 1, leaderEpoch: 3, voterDirectoryId: 'old disk' }
  const topics = [{ topicName: '__cluster_metadata', partitions: [told] }]
  const begin = { clusterId: 'c', voterId: 2, topics, leaderEndpoints: [] }
  const { topics: noted } = server.beginEpoch(begin as never)
  expect(noted[0]!.partitions[0]!.errorCode).toBe(errors.INVALID_VOTER_KEY)
})

test('a stopping leader responds once to each waiting fetch', () => {
  const { clock, server, responses, fetch } = idleLeader()
  fetch()
  expect(responses).toEqual([])
  server.stop()
  clock.advance(1000)
  expect(responses).toEqual([0])
})

test('a fetch that times out is removed from the waiting set', () => {
  const { clock, waiting, responses, fetch } = idleLeader()
  for (let i = 0; i < 3; i++) {
    fetch()
    clock.advance(500)
  }
  expect(responses).toEqual([500, 1000, 1500])
  expect(waiting.size).toBe(0)
})

test.each([
  { epochStart: 4, reported: 5, after: 0 },
  { epochStart: 5, reported: -1, after: 500 },
])(
  'a leader reports a high watermark only if it has committed a record of its epoch (%#)',
  ({ epochStart, reported, after }) => {
    const leader = idleLeader({ epochStart, knownHighWatermark: -1 })
    leader.fetch()
    leader.clock.advance(500)
    expect(leader.highWatermarks).toEqual([reported])
    expect(leader.responses).toEqual([after])
  },
)

test('the status of a new leader has no high watermark', () => {
  const node = elected()
  expect(node.raft.status().highWatermark).toBe(-1)
  expect(replicated(node).raft.status().highWatermark).toBe(node.raft.logEndOffset())
})

test('a removed leader responds at once to the fetch that commits its removal', () => {
  const { raft, server } = replicated(elected(scriptedNode({ voters: [1, 2].map(voter) })), [2])
  const highWatermark = raft.highWatermark()
  raft.appendControlRecords([votersRecord([voter(2)])])
  raft.flushNow()
  const fetchOffset = raft.logEndOffset()
  const epochs = { currentLeaderEpoch: 1, lastFetchedEpoch: 1 }
  const own = { partition: 0, ...epochs, fetchOffset, highWatermark, replicaDirectoryId: diskOf(2) }
  const topics = [{ topic: '', topicId: ONE_UUID, partitions: [own] }]
  const request = { clusterId: 'c', replicaState: { replicaId: 2 }, maxWaitMs: 500, topics }
  const respond = vi.fn()
  server.fetch({ ...request, maxBytes: 1000 } as never, respond)
  expect(raft.isLeader()).toBe(false)
  expect(respond.mock.calls[0]![0].responses[0].partitions).toMatchObject([
    { errorCode: errors.NONE, highWatermark: fetchOffset },
  ])
})
