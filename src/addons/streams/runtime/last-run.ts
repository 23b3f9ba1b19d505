// Looks up the facts with which checks/last-run compares an application with its last run.
import { errors } from '../../../../protocol/errors.ts'
import { fetchStableOffsets } from '../../../client/admin/group-offsets.ts'
import { findGroup } from '../../../client/admin/groups.ts'
import { allOffsets } from '../../../client/admin/topic-offsets.ts'
import { isRetriableError } from '../../../client/errors.ts'
import {
  type Client,
  committedOffsetsAndMetadata,
  Coordinator,
  EARLIEST,
  hasCode,
  LATEST,
  listOffsets,
} from '../../../client/index.ts'
import { lastRunProblem } from '../checks/last-run/compare.ts'
import type { Comparison } from '../checks/last-run/comparison.ts'
import type { Facts, Question } from '../checks/last-run/facts.ts'
import { type StreamsError, throwIfAny } from '../errors.ts'
import { describeMovedKey, findRecord, hasEntries } from './evidence.ts'
import type { Planner, PlannerOptions } from './planner.ts'

type Lookups = {
  readonly [K in keyof Facts]: (...about: Parameters<Facts[K]>) => Promise<ReturnType<Facts[K]>>
}

interface Group extends Pick<Comparison, 'names' | 'committed'> {
  readonly client: Client
}

/**
 * Rejects with the StreamsError CHANGED unless all changes are `accepted`, and with KafkaError,
 * PeerError or ClientError.
 */
export async function compareWithLastRun(
  options: PlannerOptions & { readonly planner: Planner },
  accepted: readonly string[],
): Promise<void> {
  const { client, topology, names, planner } = options
  const findProblem = async (): Promise<StreamsError | null> => {
    const committed = await committedOffsetsAndMetadata(client, names.applicationId)
    const known = {
      topology,
      names,
      committed,
      plan: planner.plan(),
      newTopics: planner.newTopics(),
    }
    const lookups = lookupsOf({ client, names, committed })
    const inquiry = lastRunProblem(known, accepted)
    let step = inquiry.next()
    while (step.done !== true) step = inquiry.next(await lookUp(lookups, step.value))
    return step.value
  }
  if ((await findProblem()) === null) return
  // Another instance may have created the topics, or made its first commit, between two lookups.
  await planner.findMissing()
  throwIfAny(await findProblem())
}

function lookUp<K extends keyof Facts>(
  lookups: Lookups,
  { fact, about }: Question<K>,
): Promise<unknown> {
  return lookups[fact](...about)
}

function lookupsOf(group: Group): Lookups {
  const { client, names } = group
  return {
    partitionCount: async (topic) => (await client.topic(topic)).partitions.length,
    hasRecord: (topic, partition) => hasRecord(client, topic, partition),
    firstRecord: (topic, from) => findRecord(client, topic, undefined, from),
    hasEntries: (changelog) => hasEntries(client, changelog),
    unreadCount: (topic) => countUnread(group, topic),
    logStartOffset: async (topic, partition) =>
      (await listOffsets(client, topic, [partition], EARLIEST)).get(partition) ?? 0,
    endOffsets: async (topics) =>
      allOffsets(client, await Promise.all(topics.map((topic) => client.topic(topic))), LATEST),
    movedKey: (topic, ends, count) => describeMovedKey(client, topic, ends, count),
    groupState: async () => (await findGroup(client, names.applicationId))?.groupState || null,
    hasNewCommit: (topic) => hasNewCommit(group, topic),
  }
}

async function hasRecord(client: Client, topic: string, partition?: number): Promise<boolean> {
  if (partition === undefined) return (await findRecord(client, topic)) !== undefined
  if (partition >= (await client.topic(topic)).partitions.length) return false
  return (await findRecord(client, topic, undefined, new Map([[partition, 0]]))) !== undefined
}

/**
 * Reads the records, because the lag includes transaction markers. A permanent error, such as a
 * missing permission, only ends the count, so that the rest of the comparison still runs.
 */
async function countUnread({ client, committed }: Group, topic: string): Promise<number> {
  const { partitions } = (await client.metadata([topic])).topics[0]!
  if (partitions.length === 0) return 0
  const from = new Map<number, number>()
  for (const { partitionIndex } of partitions)
    from.set(partitionIndex, committed.get(topic)?.get(partitionIndex)?.offset ?? 0)

  let count = 0
  const countAndContinue = (): boolean => {
    count++
    return false
  }
  await findRecord(client, topic, countAndContinue, from).catch((error: unknown) => {
    if (isRetriableError(error)) throw error
  })
  return count
}

async function hasNewCommit({ client, names, committed }: Group, topic: string): Promise<boolean> {
  const groupId = names.applicationId
  const group = { groupId, coordinator: new Coordinator(client, 'group', groupId) }
  const { partitions } = await client.topic(topic)
  const wanted = new Map([[topic, partitions.map(({ partitionIndex }) => partitionIndex)]])
  try {
    const now = (await fetchStableOffsets(client, group, wanted)).get(topic) ?? []
    return [...now].some(([partition, { offset, metadata }]) => {
      const before = committed.get(topic)?.get(partition)
      return before?.offset !== offset || before.metadata !== metadata
    })
  } catch (error) {
    if (hasCode(error, errors.UNSTABLE_OFFSET_COMMIT)) return true
    throw error
  }
}
