// Tests the image and the snapshot of a node that fetches the metadata log from a scripted leader.
import { expect, test } from 'vitest'
import { controlBatch, leaderChangeRecord } from '../../../src/broker/raft/control-records.ts'
import { listSnapshots } from '../../../src/broker/raft/snapshot.ts'
import { about, NOWHERE } from '../raft/scripted-node.ts'
import { DATA, MetadataKit } from './metadata-kit.ts'

test("an image and a snapshot that end with a control record have that record's epoch", () => {
  const kit = new MetadataKit()
  const fetches = []
  const network = {
    seeds: [2],
    retryBackoffMs: 1,
    isKnown: () => true,
    linkTo: () => ({
      call: ({ api }, done) => api.name === 'Fetch' && fetches.push(done),
      close: () => undefined,
    }),
  }
  const rules = { nodeId: 1, voters: [1, 2, 3], electionTimeoutMs: 1000, fetchTimeoutMs: 2000 }
  const metadata = kit.open({ snapshotBytes: 1, cluster: { rules, network } as never })
  const place = { baseOffset: 0, epoch: 3, timestampMs: 0 }
  const { topics: responses } = about({
    currentLeader: { leaderId: 2, leaderEpoch: 5 },
    divergingEpoch: NOWHERE,
    snapshotId: NOWHERE,
    records: controlBatch([leaderChangeRecord(2, rules.voters)], place),
    highWatermark: 1,
  })
  // The node takes only the leader from the first response.
  for (const i of [0, 1]) {
    fetches[i]({ response: { responses, nodeEndpoints: [] } })
    kit.clock.advance(100)
  }
  expect(metadata.image()).toMatchObject({ offset: 0, epoch: 3 })
  expect(listSnapshots(kit.fs, `${DATA}/__cluster_metadata-0`)).toEqual([
    { endOffset: 1, epoch: 3 },
  ])
  expect(kit.failures).toEqual([])
})
