// Deletes committed offsets by writing tombstones. Offsets are deleted by OffsetDelete (API 47),
// together with their group or topic, or when they expire (KIP-211). For consumer, share and
// streams groups, the group's protocol decides which offsets OffsetDelete and expiry may remove.
import { pushAll } from '../../../../base/arrays.ts'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import { type ClassicGroup, isSubscribedTo } from '../group/classic/classic-group.ts'
import type { OffsetDeleteRequest, OffsetDeleteResponse } from '../group/messages.ts'
import { otherProtocolOf } from '../group/protocols.ts'
import {
  type DeletedTopic,
  type Turn,
  append,
  arm,
  findGroup,
  isFull,
  timerKey,
} from '../group/shard-state.ts'
import {
  type Place,
  type StoredOffset,
  forEachGroupOffset,
  forEachOffset,
  getOffset,
  hasPending,
  isPending,
} from './committed-offsets.ts'

export function deleteOffsets(turn: Turn, request: OffsetDeleteRequest): OffsetDeleteResponse {
  const { groupId } = request
  const group = findGroup(turn, groupId)
  const other = otherProtocolOf(turn.state, groupId)
  const errorCode = other?.admitOffsetDelete(turn, groupId) ?? validateDelete(group)
  if (errorCode !== errors.NONE) return { errorCode, throttleTimeMs: 0, topics: [] }
  const topics = request.topics.map((topic) => {
    const isSubscribed =
      other?.isSubscribedTo(turn, groupId, topic.name) ??
      (group !== undefined && isSubscribedTo(group, topic.name))
    const code = isSubscribed ? errors.GROUP_SUBSCRIBED_TO_TOPIC : errors.NONE
    const partitions = topic.partitions.map(({ partitionIndex }) => {
      const place = { group: request.groupId, topic: topic.name, partition: partitionIndex }
      if (code === errors.NONE && isStored(turn, place)) pushTombstone(turn, place)
      return { partitionIndex, errorCode: code }
    })
    return { name: topic.name, partitions }
  })
  return { errorCode: errors.NONE, throttleTimeMs: 0, topics }
}

/** Writes tombstones for all offsets of the group, including those in open transactions. */
export function deleteAllOffsets(turn: Turn, groupId: string): void {
  const { offsets } = turn.state.hard
  forEachGroupOffset(offsets.byGroup, groupId, (place) => pushTombstone(turn, place))
  for (const pending of offsets.pending.values()) {
    forEachGroupOffset(pending, groupId, (place) => {
      if (getOffset(offsets.byGroup, place) === undefined) pushTombstone(turn, place)
    })
  }
}

/**
 * Deletes the offsets of deleted topics immediately, so that a recreated topic starts without them.
 */
export function forgetTopics(turn: Turn, deleted: readonly DeletedTopic[]): void {
  const ids = new Map(deleted.map(({ name, id }) => [name, id]))
  const { byGroup, pending } = turn.state.hard.offsets
  let left = 0
  for (const offsets of [byGroup, ...pending.values()]) {
    forEachOffset(offsets, (place, { topicId }) => {
      const id = ids.get(place.topic)
      if (id === undefined || (topicId !== ZERO_UUID && topicId !== id)) return
      if (isFull(turn)) left++
      else pushTombstone(turn, place)
    })
  }
  if (left === 0) return
  pushAll(turn.state.soft.deletedTopics, deleted)
  arm(turn, timerKey('topics'), 0)
}

const MINUTE_MS = 60_000

/** The rules for when a group's offsets expire. */
export interface Aging {
  readonly groupId: string
  isSubscribedTo(topic: string): boolean
  /**
   * Returns the time from which an offset's retention is counted. Null if the group's offsets do
   * not expire.
   */
  readonly agesFrom: ((stored: StoredOffset) => number) | null
}

export function agingOf(group: ClassicGroup): Aging {
  return {
    groupId: group.groupId,
    isSubscribedTo: (topic) => isSubscribedTo(group, topic),
    agesFrom: expiryBase(group),
  }
}

export function commitTime(stored: StoredOffset): number {
  return stored.commitTimestamp
}

/**
 * Writes tombstones for the group's expired offsets until the batch is full. Returns true if the
 * group has no offsets left afterwards.
 */
export function expireOffsets(turn: Turn, group: Aging): boolean {
  const { offsets } = turn.state.hard
  const { groupId, agesFrom } = group
  if (!offsets.byGroup.has(groupId)) return !hasPending(offsets, groupId)
  if (agesFrom === null) return false
  const { now, image } = turn.around
  const retentionMs = image.settings.broker['offsets.retention.minutes'] * MINUTE_MS
  let allExpired = true
  forEachGroupOffset(offsets.byGroup, groupId, (place, stored) => {
    const expiresAt =
      stored.expireTimestamp === -1 ? agesFrom(stored) + retentionMs : stored.expireTimestamp
    const isKept = group.isSubscribedTo(place.topic) || now < expiresAt || isPending(offsets, place)
    if (isKept || isFull(turn)) allExpired = false
    else pushTombstone(turn, place)
  })
  return allExpired && !hasPending(offsets, groupId)
}

/**
 * Returns the function that gives the start of an offset's retention, which is either the commit
 * time or the time when the group became empty. Returns null if offsets do not expire in the
 * group's current state.
 */
function expiryBase(group: ClassicGroup): ((stored: StoredOffset) => number) | null {
  if (group.protocolType === null) return commitTime
  if (group.state === 'Empty') {
    const { stateTimestamp } = group
    return (stored) => (stateTimestamp === -1 ? stored.commitTimestamp : stateTimestamp)
  }
  const isConsumer = group.protocolType === 'consumer' && group.subscribedTopics !== null
  return isConsumer && group.state === 'Stable' ? commitTime : null
}

function validateDelete(group: ClassicGroup | undefined): number {
  if (group === undefined) return errors.GROUP_ID_NOT_FOUND
  // Offsets of a non-empty group can only be deleted if its members are consumers, because only
  // then is the subscription known.
  return group.state === 'Empty' || group.protocolType === 'consumer'
    ? errors.NONE
    : errors.NON_EMPTY_GROUP
}

function isStored(turn: Turn, place: Place): boolean {
  const { offsets } = turn.state.hard
  return getOffset(offsets.byGroup, place) !== undefined || isPending(offsets, place)
}

function pushTombstone(turn: Turn, place: Place): void {
  append(turn, { kind: 'offset', ...place, value: null, producerId: -1 })
}
