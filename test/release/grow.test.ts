// Expands a single-node directory of a released version into a three-node cluster, and then loses
// the original node.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect } from 'vitest'
import { Metadata } from '../../protocol/api/03-metadata.ts'
import { OffsetFetch } from '../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../protocol/api/10-find-coordinator.ts'
import { AlterPartitionReassignments } from '../../protocol/api/45-alter-partition-reassignments.ts'
import { areFullyReplicated, replicationIncreases } from '../../src/cli/cluster/widen.ts'
import { byTopic } from '../../src/client/topic-partition.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { sampledTest } from '../support/full-test.ts'
import { offsetAt } from '../support/requests.ts'
import { type Contents, copyInto, readFrom } from './contents.ts'

const LATEST = -1
/** The first voter owns the directory. The test harness numbers the nodes 1 to 3. */
const VOTERS = [4, 5, 6]
const QUORUM = VOTERS.map((id, i) => `${id}@127.0.0.1:${9501 + i}`).join(',')

sampledTest(2).each(['clean', 'killed'])(
  'expands the directory of the %s node and survives the loss of that node',
  async (name) => {
    const place = path.join(import.meta.dirname, '5f1cce0', name)
    const contents = JSON.parse(readFileSync(`${place}.json`, 'utf8')) as Contents
    expect(contents.nodeId).toBe(VOTERS[0])
    const bench = await ClusterHarness.start({
      epoch: contents.writtenAt,
      findsClusterId: true,
      set: ['min.insync.replicas=2', `controller.quorum.voters=${QUORUM}`],
      setOf: (id) => [`node.id=${VOTERS[id - 1]!}`],
      prepare: (disk, id) => {
        if (id === 1) copyInto(disk, place, '/data')
      },
    })
    const linkTo = (nodeId: number) => bench.link(1 + VOTERS.indexOf(nodeId))
    for (const id of [1, 2, 3]) expect(bench.node(id)!.broker!.clusterId).toBe(contents.clusterId)
    const topicsAt = (id: number) =>
      bench.link(id).sendRequest(Metadata, 12, { topics: null }).topics
    const topics = Array.from(
      byTopic(replicationIncreases(topicsAt(2), VOTERS)),
      ([name, all]) => ({
        name,
        partitions: all.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
      }),
    )
    expect(topics.map((topic) => topic.name)).toContain('__consumer_offsets')
    const moved = bench.link(2).send(AlterPartitionReassignments, 1, { topics })
    await bench.until(() => moved.response !== undefined)
    const codes = moved.response!.responses.flatMap(({ partitions }) => partitions)
    expect(codes.filter(({ errorCode }) => errorCode !== 0)).toEqual([])
    await bench.until(() => areFullyReplicated(topicsAt(2), 3))

    await bench.kill(1)
    const isLed = (): boolean =>
      topicsAt(2).every(({ partitions }) =>
        partitions.every(({ leaderId }) => leaderId > VOTERS[0]!),
      )
    await bench.until(isLed)
    const leaders = new Map(topicsAt(2).map((topic) => [topic.name, topic.partitions]))
    for (const [topic, partitions] of Object.entries(contents.topics)) {
      for (const [partition, expected] of partitions.entries()) {
        const { leaderId } = leaders.get(topic)!.find((one) => one.partitionIndex === partition)!
        // A new leader learns the high watermark from its follower.
        const link = linkTo(leaderId)
        await bench.until(() => offsetAt(link, topic, LATEST, partition).offset === expected.end)
        const records = readFrom(link, topic, partition, expected.start)
        expect([topic, partition, records]).toEqual([topic, partition, expected.records])
      }
    }
    for (const [groupId, ofGroup] of Object.entries(contents.groups)) {
      const draft = { groups: [{ groupId, topics: null }], requireStable: false }
      let found: unknown
      await bench.until(() => {
        const { nodeId, errorCode } = bench
          .link(2)
          .sendRequest(FindCoordinator, 3, { key: groupId, keyType: 0 })
        if (errorCode !== 0) return false
        const group = linkTo(nodeId).sendRequest(OffsetFetch, 8, draft).groups[0]!
        found = Object.fromEntries(
          group.topics.map((topic) => [
            topic.name,
            Object.fromEntries(
              topic.partitions.map(({ partitionIndex, committedOffset: offset, metadata }) => [
                partitionIndex,
                { offset, metadata },
              ]),
            ),
          ]),
        )
        return group.errorCode === 0
      })
      expect([groupId, found]).toEqual([groupId, ofGroup])
    }
    expect(bench.failures).toEqual([])
  },
)
