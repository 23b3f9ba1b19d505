// Replays topic and partition records. Every PartitionChangeRecord increments the partition epoch.
// It increments the leader epoch only if it sets the leader field.
import { assert } from '../../../base/assert.ts'
import type { PartitionImage, TopicImage } from './image.ts'
import { RESOURCE_TOPIC } from './image.ts'
import { dropConfigs } from './configs.ts'
import type { ValueOf, MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import { collisionKey } from './topic-name.ts'

/** The PartitionChangeRecord value that leaves the leader unchanged. */
export const LEADER_UNCHANGED = -2
/** The PartitionChangeRecord value that leaves the recovery state unchanged. */
export const RECOVERY_STATE_UNCHANGED = -1

type TopicChange = Extract<
  MetadataRecord,
  {
    readonly name:
      | 'TopicRecord'
      | 'PartitionRecord'
      | 'PartitionChangeRecord'
      | 'RemoveTopicRecord'
      | 'ClearElrRecord'
  }
>

export function replayTopic(state: MetadataState, record: TopicChange): void {
  switch (record.name) {
    case 'TopicRecord':
      addTopic(state, record.value)
      return
    case 'PartitionRecord':
      setPartition(state, partitionOf(record.value))
      return
    case 'PartitionChangeRecord':
      changePartition(state, record.value)
      return
    case 'RemoveTopicRecord':
      removeTopic(state, record.value)
      return
    case 'ClearElrRecord':
      clearEligible(state, record.value)
  }
}

function addTopic(state: MetadataState, body: ValueOf<'TopicRecord'>): void {
  const known = state.topicsByName.get(body.name)
  assert(known === undefined, `topic ${body.name} is created twice`)
  store(state, { name: body.name, id: body.topicId, partitions: [] })
  const key = collisionKey(body.name)
  if (key === undefined) return
  const names = state.collidingNames.get(key)
  if (names === undefined) state.collidingNames.set(key, new Set([body.name]))
  else names.add(body.name)
}

function partitionOf(body: ValueOf<'PartitionRecord'>): PartitionImage {
  return {
    topicId: body.topicId,
    index: body.partitionId,
    replicas: body.replicas,
    isr: body.isr,
    removingReplicas: body.removingReplicas,
    addingReplicas: body.addingReplicas,
    leader: body.leader,
    leaderRecoveryState: body.leaderRecoveryState,
    leaderEpoch: body.leaderEpoch,
    partitionEpoch: body.partitionEpoch,
    directories: body.directories,
    eligibleLeaderReplicas: orNoReplicas(body.eligibleLeaderReplicas),
    lastKnownElr: orNoReplicas(body.lastKnownElr),
  }
}

/** A shared empty array. It saves memory, because both ELR lists are empty for most partitions. */
const NO_REPLICAS: readonly number[] = []

function orNoReplicas(ids: readonly number[] | null): readonly number[] {
  return ids === null || ids.length === 0 ? NO_REPLICAS : ids
}

function setPartition(state: MetadataState, partition: PartitionImage): void {
  const known = state.topicsById.get(partition.topicId)
  assert(known !== undefined, `a partition refers to the unknown topic ID ${partition.topicId}`)
  const dense = partition.index >= 0 && partition.index <= known.partitions.length
  assert(dense, `partition ${known.name}-${partition.index} leaves a gap in the partition numbers`)
  const topic = writableTopic(state, known)
  topic.partitions[partition.index] = partition
}

interface WritableTopic extends TopicImage {
  readonly partitions: PartitionImage[]
}

/**
 * Returns a topic that is safe to modify. It is copied once per image instead of once per record,
 * because a topic can have thousands of partitions.
 */
function writableTopic(state: MetadataState, topic: TopicImage): WritableTopic {
  const { touched } = state
  if (touched === undefined || touched.topics.has(topic.id)) return topic as WritableTopic
  const copy = { name: topic.name, id: topic.id, partitions: topic.partitions.slice() }
  store(state, copy)
  return copy
}

function changePartition(state: MetadataState, body: ValueOf<'PartitionChangeRecord'>): void {
  const before = state.topicsById.get(body.topicId)?.partitions[body.partitionId]
  assert(
    before !== undefined,
    `a partition change refers to the unknown partition ${body.topicId}-${body.partitionId}`,
  )
  setPartition(state, applyChangeRecord(before, body))
}

/** Returns the partition with the change record applied. */
export function applyChangeRecord(
  before: PartitionImage,
  body: ValueOf<'PartitionChangeRecord'>,
): PartitionImage {
  const elects = body.leader !== LEADER_UNCHANGED
  return {
    topicId: before.topicId,
    index: before.index,
    replicas: body.replicas ?? before.replicas,
    isr: body.isr ?? before.isr,
    removingReplicas: body.removingReplicas ?? before.removingReplicas,
    addingReplicas: body.addingReplicas ?? before.addingReplicas,
    leader: elects ? body.leader : before.leader,
    leaderRecoveryState:
      body.leaderRecoveryState === RECOVERY_STATE_UNCHANGED
        ? before.leaderRecoveryState
        : body.leaderRecoveryState,
    leaderEpoch: elects ? before.leaderEpoch + 1 : before.leaderEpoch,
    partitionEpoch: before.partitionEpoch + 1,
    directories: body.directories ?? before.directories,
    eligibleLeaderReplicas: orNoReplicas(
      body.eligibleLeaderReplicas ?? before.eligibleLeaderReplicas,
    ),
    lastKnownElr: orNoReplicas(body.lastKnownElr ?? before.lastKnownElr),
  }
}

/** Clears the ELR of one topic, or of all topics if the record's topic name is empty. */
function clearEligible(state: MetadataState, { topicName }: ValueOf<'ClearElrRecord'>): void {
  const named = state.topicsByName.get(topicName)
  assert(
    topicName === '' || named !== undefined,
    `a ClearElrRecord refers to the unknown topic ${topicName}`,
  )
  for (const { partitions } of named === undefined ? [...state.topicsById.values()] : [named]) {
    for (const partition of partitions) {
      const { eligibleLeaderReplicas, lastKnownElr, partitionEpoch } = partition
      if (eligibleLeaderReplicas.length + lastKnownElr.length === 0) continue
      setPartition(state, {
        ...partition,
        partitionEpoch: partitionEpoch + 1,
        eligibleLeaderReplicas: NO_REPLICAS,
        lastKnownElr: NO_REPLICAS,
      })
    }
  }
}

function removeTopic(state: MetadataState, body: ValueOf<'RemoveTopicRecord'>): void {
  const topic = state.topicsById.get(body.topicId)
  assert(topic !== undefined, `a RemoveTopicRecord refers to the unknown topic ID ${body.topicId}`)
  state.topicsById.delete(topic.id)
  state.topicsByName.delete(topic.name)
  state.touched?.topics.set(topic.id, topic.name)
  dropConfigs(state, RESOURCE_TOPIC, topic.name)
  const key = collisionKey(topic.name)
  if (key === undefined) return
  const names = state.collidingNames.get(key)
  names?.delete(topic.name)
  if (names?.size === 0) state.collidingNames.delete(key)
}

function store(state: MetadataState, topic: TopicImage): void {
  state.topicsById.set(topic.id, topic)
  state.topicsByName.set(topic.name, topic)
  state.touched?.topics.set(topic.id, topic.name)
}
