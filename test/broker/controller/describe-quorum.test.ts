import { expect, test } from 'vitest'
import { describeQuorum } from '../../../src/broker/controller/describe-quorum.ts'

const MONOTONIC = 1_000_000
const NOW = 1_700_000_000_000

function progress(endOffset: number, fetchedAgoMs: number, caughtUpAgoMs: number) {
  const fetchedAt = MONOTONIC - fetchedAgoMs
  return { endOffset, fetchedAt, caughtUpAt: MONOTONIC - caughtUpAgoMs, heardAt: fetchedAt }
}

function described(nodeId: number) {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
  const reply = describeQuorum(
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
  return reply.topics[0]!.partitions[0]!
}

test('voters are told with what they have fetched, and when', () => {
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

test('a node without a vote is an observer until it is silent for five minutes', () => {
  expect(described(1).observers.map(({ replicaId }) => replicaId)).toEqual([4])
})

test('only the leader knows', () => {
  expect(described(2)).toMatchObject({ errorCode: 6, currentVoters: [], observers: [] })
})
