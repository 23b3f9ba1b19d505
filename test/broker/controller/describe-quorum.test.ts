import { expect, test } from 'vitest'
import { describeQuorum } from '../../../src/broker/controller/describe-quorum.ts'

const MONOTONIC = 1_000_000
const NOW = 1_700_000_000_000

function progress(endOffset: number, fetchedAgoMs: number, caughtUpAgoMs: number) {
  const fetchedAt = MONOTONIC - fetchedAgoMs
  return {
    endOffset,
    fetchedAt,
    caughtUpAt: MONOTONIC - caughtUpAgoMs,
    lastAcknowledgedAt: fetchedAt,
  }
}

function described(nodeId: number) {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
  const response = describeQuorum(
    { topics },
    {
      status: {
        leaderId: 1,
        leaderEpoch: 4,
        highWatermark: 90,
        logEndOffset: 100,
        voterIds: [1, 2, 3],
        kraftVersion: 0,
        peers: new Map([
          [2, progress(95, 7, 400)],
          [4, progress(90, 299_999, 299_999)],
          [5, progress(80, 300_000, Infinity)],
        ]),
      },
      nodeId,
      voters: undefined,
      endpointsOf: (id) => [{ name: 'CONTROLLER', host: 'localhost', port: 9000 + id }],
      now: NOW,
      monotonic: MONOTONIC,
    },
  )
  return response.topics[0]!.partitions[0]!
}

test("reports each voter's log end offset, last fetch time and last caught-up time", () => {
  const { currentVoters } = described(1)
  expect(
    currentVoters.map(({ replicaId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp }) => {
      return [replicaId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp]
    }),
  ).toEqual([
    [1, 100, NOW, NOW],
    [2, 95, NOW - 7, NOW - 400],
    [3, -1, -1, -1],
  ])
})

test('lists a non-voter as an observer until it has not fetched for five minutes', () => {
  expect(described(1).observers.map(({ replicaId }) => replicaId)).toEqual([4])
})

test('a node that is not the leader returns NOT_LEADER_OR_FOLLOWER', () => {
  expect(described(2)).toMatchObject({ errorCode: 6, currentVoters: [], observers: [] })
})
