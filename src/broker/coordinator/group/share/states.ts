// Tracks which partitions of a share group have state at the share coordinator. A partition is
// assigned only after its state is initialized. Each step is written to the log before it is
// carried out, so that a later coordinator can repeat it.
import { draftOf } from '../modern/draft.ts'
import type { Uuid } from '../../../../../base/uuid.ts'
import { isRunning, startTimer, stopTimer } from '../modern/member-timers.ts'
import { type DeletedTopic, isFull, type TimerName, type GroupContext } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import type { PartitionsOfTopic, ShareGroupExchange, StatesToInitialize } from './messages.ts'
import {
  type Draft,
  shareGroupOf,
  type StateTopics,
  subscribedTopics,
  write,
} from './share-group.ts'

type Topics = StateTopics['initializedTopics']
type RequestOfKind<Kind extends keyof ShareGroupExchange> = ShareGroupExchange[Kind]['request']

/**
 * Returns the subscribed partitions that have no state, and marks them as initializing. Partitions
 * whose initialization is already in progress are skipped.
 */
export function missingStates(draft: Draft): StatesToInitialize {
  const { context, groupId, group } = draft
  const { topicsByName } = context.environment.image.cluster
  const { initializedTopics, initializingTopics } = group.states
  const missing: Topics[number][] = []
  const toInitialize: StatesToInitialize[number][] = []
  for (const topicName of subscribedTopics(group)) {
    const topic = topicsByName.get(topicName)
    if (topic === undefined) continue
    const topicId = topic.id
    const made = partitionsOf(initializedTopics, topicId)
    const initializing = isRunning(context, initializeTimerOf(groupId, topicId))
      ? partitionsOf(initializingTopics, topicId)
      : []
    if (made.length + initializing.length >= topic.partitions.length) continue
    const known = new Set([...made, ...initializing])
    const partitions = topic.partitions.map(({ index }) => index).filter((one) => !known.has(one))
    if (partitions.length === 0) continue
    missing.push({ topicId, topicName, partitions })
    // If the group already consumes the topic, new partitions start at offset 0, so that no records
    // are missed.
    const startOffset = made.length > 0 ? 0 : -1
    const stateEpoch = group.epoch
    const states = partitions.map((partition) => ({ partition, stateEpoch, startOffset }))
    toInitialize.push({ topicId, partitions: states })
  }
  writeInitializing(draft, missing)
  return toInitialize
}

/** Records that the state of these partitions is being initialized or reinitialized. */
export function writeInitializing(draft: Draft, topics: Topics): void {
  if (topics.length === 0) return
  const { states } = draft.group
  const ids = new Set(topics.map(({ topicId }) => topicId))
  writeStates(draft, {
    ...states,
    initializingTopics: mergeTopics(states.initializingTopics, topics),
    deletingTopics: states.deletingTopics.filter(({ topicId }) => !ids.has(topicId)),
  })
}

/**
 * Starts a retry timer for each topic. Heartbeats do not initialize the same partitions again until
 * the attempt ends or the timer expires.
 */
export function startInitializeTimers(
  context: GroupContext,
  groupId: string,
  toInitialize: StatesToInitialize,
): void {
  const retryMs =
    context.environment.image.settings.broker['group.share.initialize.retry.interval.ms']
  for (const { topicId } of toInitialize) {
    startTimer(context, initializeTimerOf(groupId, topicId), retryMs)
  }
}

function initializeTimerOf(groupId: string, topicId: Uuid): TimerName {
  return { kind: 'share-states', groupId, memberId: topicId }
}

export function onStatesInitialized(
  context: GroupContext,
  { groupId, made, failed }: RequestOfKind<'share-states-initialized'>,
): void {
  const group = shareGroupOf(context.state, groupId)
  for (const { topicId } of [...made, ...failed])
    stopTimer(context, initializeTimerOf(groupId, topicId))
  if (group === undefined) return
  const { states } = group
  const { topicsById } = context.environment.image.cluster
  const named = made.flatMap(({ topicId, partitions }) => {
    const topic = topicsById.get(topicId)
    return topic === undefined ? [] : [{ topicId, topicName: topic.name, partitions }]
  })
  writeStates(draftOf(context, group), {
    ...states,
    initializingTopics: without(states.initializingTopics, [...made, ...failed]),
    initializedTopics: mergeTopics(states.initializedTopics, named),
  })
}

/**
 * Marks the given topics (default: all topics of the group) as being deleted, and returns their
 * partitions that may have state.
 */
export function startDeletion(draft: Draft, topicIds?: ReadonlySet<Uuid>): PartitionsOfTopic[] {
  const { context, group } = draft
  const { states } = group
  const { topicsById } = context.environment.image.cluster
  const isSelected = ({ topicId }: { readonly topicId: Uuid }): boolean =>
    topicIds === undefined || topicIds.has(topicId)
  // A deletion that failed earlier is retried for all partitions of the topic.
  const again = states.deletingTopics.filter(isSelected).flatMap(({ topicId, topicName }) => {
    const count = topicsById.get(topicId)?.partitions.length ?? 0
    return count === 0 ? [] : [{ topicId, topicName, partitions: [...Array(count).keys()] }]
  })
  const { initializedTopics, initializingTopics } = states
  const deleting = mergeTopics(
    mergeTopics(initializedTopics, initializingTopics).filter(isSelected),
    again,
  )
  if (deleting.length === 0) return []
  const others = states.deletingTopics.filter((topic) => !isSelected(topic))
  writeStates(draft, {
    initializingTopics: initializingTopics.filter((topic) => !isSelected(topic)),
    initializedTopics: initializedTopics.filter((topic) => !isSelected(topic)),
    deletingTopics: [
      ...others,
      ...deleting.map(({ topicId, topicName }) => ({ topicId, topicName })),
    ],
  })
  return deleting.map(({ topicId, partitions }) => ({ topicId, partitions }))
}

export function onStatesDeleted(
  context: GroupContext,
  { groupId, topicIds }: RequestOfKind<'share-states-deleted'>,
): void {
  const group = shareGroupOf(context.state, groupId)
  if (group === undefined) return
  const deletingTopics = group.states.deletingTopics.filter(
    ({ topicId }) => !topicIds.includes(topicId),
  )
  writeStates(draftOf(context, group), { ...group.states, deletingTopics })
}

/**
 * Removes deleted topics from the state metadata of all share groups. The share coordinator is
 * notified of the deletion separately.
 */
export function removeDeletedTopics(context: GroupContext, deleted: readonly DeletedTopic[]): void {
  const ids = new Set(deleted.map(({ id }) => id))
  const isLeft = ({ topicId }: { readonly topicId: Uuid }): boolean => !ids.has(topicId)
  for (const group of storedGroups(context.state.hard, 'share')) {
    // Entries that are left over are harmless. Their topics do not exist, so they are never
    // assigned.
    if (isFull(context)) return
    writeStates(draftOf(context, group), {
      initializingTopics: group.states.initializingTopics.filter(isLeft),
      initializedTopics: group.states.initializedTopics.filter(isLeft),
      deletingTopics: group.states.deletingTopics.filter(isLeft),
    })
  }
}

function writeStates(draft: Draft, states: StateTopics): void {
  if (JSON.stringify(states) === JSON.stringify(draft.group.states)) return
  write(draft, 'ShareGroupStatePartitionMetadata', {}, states)
}

export function partitionsOf(topics: Topics, topicId: Uuid): readonly number[] {
  return topics.find((topic) => topic.topicId === topicId)?.partitions ?? []
}

function mergeTopics(left: Topics, right: Topics): Topics {
  const all = new Map(left.map((topic) => [topic.topicId, topic]))
  for (const topic of right) {
    const before = all.get(topic.topicId)?.partitions ?? []
    const partitions = [...new Set([...before, ...topic.partitions])].sort((a, b) => a - b)
    all.set(topic.topicId, { ...topic, partitions })
  }
  return [...all.values()]
}

function without(topics: Topics, removed: readonly PartitionsOfTopic[]): Topics {
  return topics.flatMap((topic) => {
    const gone = removed
      .filter(({ topicId }) => topicId === topic.topicId)
      .flatMap(({ partitions }) => partitions)
    const partitions = topic.partitions.filter((one) => !gone.includes(one))
    return partitions.length === 0 ? [] : [{ ...topic, partitions }]
  })
}
