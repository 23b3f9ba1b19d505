// Asks a node with OffsetForLeaderEpoch where an epoch ends in its log.
import { OffsetForLeaderEpoch } from '../../../protocol/api/index.ts'
import { type Cluster, TOPIC } from './cluster.ts'
import { noHint, Rule } from './rule.ts'

const LOOKUP = new Rule(
  'OffsetForLeaderEpoch returns the newest epoch now in the log that is not above the requested ' +
    'one, and the offset after its last record. If there is none, it returns the requested epoch and 0.',
)

interface EpochQuery {
  readonly leaderEpoch: number
  readonly currentLeaderEpoch?: number
  readonly topic?: string
  readonly partition?: number
}

export async function epochEnd(cluster: Cluster, query: EpochQuery, nodeId = cluster.state.leader) {
  const {
    topic = TOPIC,
    partition = 0,
    leaderEpoch,
    currentLeaderEpoch = cluster.state.leaderEpoch,
  } = query
  const topics = [{ topic, partitions: [{ partition, leaderEpoch, currentLeaderEpoch }] }]
  const response = await cluster.call(nodeId, OffsetForLeaderEpoch, { topics })
  const results = response.topics.flatMap(({ partitions }) => partitions)
  noHint.expect('The number of partitions in an OffsetForLeaderEpoch response', results.length, 1)
  return results[0]!
}

/** The caller must have checked the records and epochs in the leader's files. */
export async function expectEpochEnd(
  cluster: Cluster,
  query: EpochQuery,
  expected: { leaderEpoch: number; endOffset: number },
): Promise<void> {
  const what = `OffsetForLeaderEpoch for epoch ${query.leaderEpoch} on node ${cluster.state.leader}`
  const { errorCode, leaderEpoch, endOffset } = await epochEnd(cluster, query)
  noHint.expectError(what, { errorCode }, 'NONE')
  LOOKUP.expect(what, { leaderEpoch, endOffset }, expected)
}
