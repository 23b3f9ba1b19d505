// Saves and restores the positions of consumer, streams and share groups.
import { errors } from '../../../protocol/errors.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import type { Client } from '../../client/client.ts'
import { committedOffsetsAndMetadata } from '../../client/admin/group-offsets.ts'
import { listGroups } from '../../client/admin/groups.ts'
import { alterShareGroupOffsets } from '../../client/admin/share-offsets.ts'
import { runningInternals, type StartedCluster } from '../brokers/started.ts'
import { type LagSource, progressOf } from '../groups/group-lag.ts'
import type { SavedOffset } from '../interceptor/restart-offsets.ts'
import { until } from '../waits/waits.ts'

export interface GroupOffset extends SavedOffset {
  readonly metadata: string
  /** For a share group, `offset` is the start offset. */
  readonly isSharing: boolean
}

const FETCH_TIMEOUT_MS = 2000

/** Waits until the running consumers have fetched the records, unless they are paused. */
export async function untilFetched({ instruments }: StartedCluster, client: Client): Promise<void> {
  const source = { client, codecs: new Codecs(), seen: instruments.traffic }
  const { activity, clients } = instruments.traffic
  const haveFetched = async (): Promise<true | undefined> => {
    for (const group of clients.groups()) {
      const progress = await progressOf(source, group, 'upper bound')
      if (!progress?.lags.every(({ lag, isFetched }) => lag === 0 || isFetched)) return undefined
    }
    return !activity.isWorking || undefined
  }
  await until(haveFetched, { timeoutMs: FETCH_TIMEOUT_MS })
}

export async function saveOffsets(
  { instruments }: StartedCluster,
  client: Client,
): Promise<GroupOffset[]> {
  const source = { client, codecs: new Codecs(), seen: instruments.traffic }
  const offsets: GroupOffset[][] = []
  for (const { groupId, groupType } of await listGroups(client)) {
    const save = groupType.toLowerCase() === 'share' ? startOffsetsOf : positionsOf
    offsets.push(await save(source, groupId))
  }
  return offsets.flat()
}

/** The saved offsets whose group has committed since they were saved. */
export class LateCommits {
  readonly #updated = new WeakMap<GroupOffset, GroupOffset>()

  applyTo(saved: GroupOffset): GroupOffset {
    return this.#updated.get(saved) ?? saved
  }

  /** Reads the groups' commits. Call it before they are removed. */
  async collect(client: Client, offsets: readonly GroupOffset[]): Promise<void> {
    const open = offsets.filter((one) => this.applyTo(one).uncommitted !== undefined)
    for (const [group, ofGroup] of Map.groupBy(open, (one) => one.group)) {
      const commits = await committedOffsetsAndMetadata(client, group)
      for (const saved of new Set(ofGroup)) {
        const { offset = -1, metadata = '' } = commits.get(saved.topic)?.get(saved.partition) ?? {}
        const lag = saved.offset - offset
        if (offset < 0 || lag >= this.applyTo(saved).uncommitted!.lag) continue
        const uncommitted = lag > 0 ? { lag, hasCommit: true } : undefined
        this.#updated.set(saved, { ...saved, metadata, uncommitted })
      }
    }
  }
}

/** Call it after the logs have been restored. */
export async function restoreOffsets(
  started: StartedCluster,
  client: Client,
  offsets: readonly GroupOffset[],
): Promise<void> {
  const byShareGroup = new Map<string, Map<string, Map<number, number>>>()
  for (const { isSharing, uncommitted, ...one } of offsets) {
    if (!isSharing) {
      if (uncommitted?.hasCommit === false) continue
      const commit = { ...one, offset: Math.max(0, one.offset - (uncommitted?.lag ?? 0)) }
      for (const { groups } of runningInternals(started)) groups.restoreOffset(commit)
      continue
    }
    const topics = byShareGroup.get(one.group) ?? new Map<string, Map<number, number>>()
    const partitions = topics.get(one.topic) ?? new Map<number, number>()
    byShareGroup.set(one.group, topics.set(one.topic, partitions.set(one.partition, one.offset)))
  }
  for (const [group, topics] of byShareGroup) {
    // The leaders ask `LiveClients` where a group with running members starts.
    await alterShareGroupOffsets(client, group, topics).catch((error: unknown) => {
      if ((error as { readonly errorCode?: number }).errorCode !== errors.NON_EMPTY_GROUP)
        throw error
    })
  }
}

/** A running consumer restarts after the records that it has fetched, with or without a commit. */
async function positionsOf(source: LagSource, group: string): Promise<GroupOffset[]> {
  const committed = await committedOffsetsAndMetadata(source.client, group)
  const lags = (await progressOf(source, group, 'upper bound'))?.lags ?? []
  const positions = [...committed].flatMap(([topic, partitions]) =>
    Array.from(partitions, ([partition, { offset, metadata = '' }]) => {
      return { group, topic, partition, offset, metadata, isSharing: false }
    }),
  )
  const fetched = lags
    .filter(({ isFetched, end, committed: offset }) => isFetched && end > (offset ?? 0))
    .map((one) => {
      const { topic, partition, end: offset, firstFetched = 0 } = one
      const metadata = committed.get(topic)?.get(partition)?.metadata ?? ''
      // After a reset, the consumer's first fetch is not where it once began.
      const hasRestarted = source.seen.restarts.savedOffsetOf(group, one) !== undefined
      const lag = offset - (one.committed ?? (hasRestarted ? one.from : firstFetched))
      const uncommitted = { lag, hasCommit: one.committed !== null }
      return { group, topic, partition, offset, metadata, isSharing: false, uncommitted }
    })
  // A later entry replaces an earlier one.
  return [...positions.filter(({ offset }) => offset >= 0), ...fetched]
}

async function startOffsetsOf(source: LagSource, group: string): Promise<GroupOffset[]> {
  const lags = (await progressOf(source, group, 'upper bound'))?.lags ?? []
  return lags
    .filter(({ committed }) => committed !== null)
    .map(({ topic, partition, from: offset }) => {
      return { group, topic, partition, offset, metadata: '', isSharing: true }
    })
}
