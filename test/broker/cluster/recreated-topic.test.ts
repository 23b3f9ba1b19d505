// Deletes a topic while a group's coordinator cannot remove the group's offsets for it.
import { expect, test } from 'vitest'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { offsetFetch } from '../../../src/broker/handlers/09-offset-fetch.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { versionsOf } from '../handlers/group-harness.ts'

const OFFSETS = '__consumer_offsets'
const TOPICS = ['kept', 'recreated']

test('no version of OffsetFetch returns an offset of an earlier topic with the name', async () => {
  const set = ['offsets.topic.num.partitions=1', 'offsets.topic.replication.factor=3']
  const cluster = await ClusterHarness.start({ voters: 1, set })
  await cluster.createTopic(OFFSETS, [2, 3, 1])
  for (const topic of TOPICS) await cluster.createTopic(topic, [1])
  cluster.link(1).send(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] })
  const coordinator = () => cluster.link(cluster.partition(OFFSETS)!.leader)
  const commit = async (names: readonly string[], committedOffset: number) => {
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }]
    const topics = names.map((name) => ({ name, partitions }))
    coordinator().send(OffsetCommit, 9, { groupId: 'g', topics })
    await cluster.pass(1000)
  }
  await cluster.pass(1000)
  await commit(TOPICS, 10)

  cluster.pause(2)
  cluster.link(1).send(DeleteTopics, 5, { topicNames: ['recreated'], timeoutMs: 3000 })
  await cluster.until(() => cluster.partition(OFFSETS)!.leader === 3)
  await cluster.kill(2)
  await cluster.createTopic('recreated', [1])
  await cluster.pass(3000)

  const fetch = (version: number, isNamed: boolean) => {
    const named = TOPICS.map((name) => {
      const topicId = cluster.metadata!.topicsByName.get(name)!.id
      return { ...(version >= 10 ? { topicId } : { name }), partitionIndexes: [0] }
    })
    const group = { groupId: 'g', topics: isNamed ? named : null }
    const request = version >= 8 ? { groups: [group] } : group
    const { groups, topics } = coordinator().sendRequest(OffsetFetch, version, request as never)
    return (groups[0]?.topics ?? topics).map(({ partitions }) => partitions[0]?.committedOffset)
  }
  for (const version of versionsOf(offsetFetch)) {
    expect(fetch(version, true), `version ${version}`).toEqual([10, -1])
    if (version > 1) expect(fetch(version, false), `version ${version}`).toEqual([10])
  }
  await commit(['recreated'], 2)
  expect(fetch(9, false)).toEqual([10, 2])
})
