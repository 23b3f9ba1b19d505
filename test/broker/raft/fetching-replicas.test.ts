// Tests which fetches the leader of the metadata quorum counts as the progress of a replica.
import { expect, test } from 'vitest'
import { about, diskOf, elected } from './scripted-node.ts'

function fetchWith(fields: object) {
  const { raft, server } = elected()
  const position = { currentLeaderEpoch: 1, fetchOffset: 3, lastFetchedEpoch: 1, highWatermark: -1 }
  const request = {
    clusterId: 'c',
    replicaId: -1,
    replicaState: { replicaId: -1 },
    maxWaitMs: 0,
    maxBytes: 10,
    ...about({ ...position, replicaDirectoryId: diskOf(2), ...fields }),
    ...fields,
  }
  let errorCode
  server.fetch(request as never, ({ responses }) => ({ errorCode } = responses[0].partitions[0]))
  const fetched = [...raft.status().peers].filter(([, { endOffset }]) => endOffset >= 0)
  return { errorCode, replicas: fetched.map(([id]) => id) }
}

test.each([
  ['from version 15 on', { replicaState: { replicaId: 2 } }],
  ['before version 15', { replicaId: 2 }],
])('reads the replica ID of a fetch %s', (_, fields) => {
  expect(fetchWith(fields)).toEqual({ errorCode: 0, replicas: [2] })
})

test('does not track a fetch without a replica ID as an observer', () => {
  expect(fetchWith({})).toEqual({ errorCode: 0, replicas: [] })
})

test('serves a fetch with a negative maxBytes', () => {
  expect(fetchWith({ replicaId: 2, maxBytes: -1, fetchOffset: 0 }).errorCode).toBe(0)
})
