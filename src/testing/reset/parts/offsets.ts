// Saves and restores the positions of consumer, streams and share groups.
import { errors } from '../../../../protocol/errors.ts'
import { Codecs } from '../../../../protocol/records/index.ts'
import type { Client } from '../../../client/client.ts'
import { committedOffsetsAndMetadata } from '../../../client/admin/group-offsets.ts'
import { listGroups } from '../../../client/admin/groups.ts'
import { alterShareGroupOffsets } from '../../../client/admin/share-offsets.ts'
import { runningInternals, type StartedCluster } from '../../brokers/started.ts'
import { type LagSource, progressOf } from '../../groups/group-lag.ts'
import type { SavedOffset } from '../../interceptor/restart-offsets.ts'
import type { Cluster, Entries, Part, Target } from '../part.ts'

interface GroupOffset extends SavedOffset {
  readonly metadata: string
  /** For a share group, `offset` is the start offset. */
  readonly isSharing: boolean
}

export class OffsetsPart implements Part<GroupOffset> {
  readonly #cluster: Cluster
  /** The offsets of the last reset, as they were saved. */
  #restored: readonly GroupOffset[] = []
  /** Replaces a saved offset whose group has committed since. */
  readonly #committedLate = new WeakMap<GroupOffset, GroupOffset>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  async save(): Promise<Entries<GroupOffset>> {
    const { started, client } = this.#cluster
    const source = { client: client(), codecs: new Codecs(), seen: started.instruments.traffic }
    const offsets = new Map<string, GroupOffset>()
    for (const { groupId, groupType } of await listGroups(client())) {
      const save = groupType.toLowerCase() === 'share' ? startOffsetsOf : positionsOf
      for (const one of await save(source, groupId))
        offsets.set(`${one.partition}:${one.topic}:${one.group}`, one)
    }
    return offsets
  }

  /** Adds the groups' late commits to the state that is left, and to the one that is restored. */
  async freeze(_: Target, saved?: Entries<GroupOffset>): Promise<void> {
    const all = new Set([...this.#restored, ...(saved?.values() ?? [])])
    const open = [...all].filter((one) => this.#current(one).uncommitted !== undefined)
    for (const [group, ofGroup] of Map.groupBy(open, (one) => one.group)) {
      const commits = await committedOffsetsAndMetadata(this.#cluster.client(), group)
      for (const one of ofGroup) {
        const { offset = -1, metadata = '' } = commits.get(one.topic)?.get(one.partition) ?? {}
        const lag = one.offset - offset
        if (offset < 0 || lag >= this.#current(one).uncommitted!.lag) continue
        const uncommitted = lag > 0 ? { lag, hasCommit: true } : undefined
        this.#committedLate.set(one, { ...one, metadata, uncommitted })
      }
    }
  }

  async restore(_: Target, saved?: Entries<GroupOffset>): Promise<void> {
    const { started, client } = this.#cluster
    const { clients, restarts } = started.instruments.traffic
    this.#restored = [...(saved?.values() ?? [])]
    const offsets = this.#restored.map((one) => this.#current(one))
    await restoreOffsets(started, client(), offsets)
    clients.restartSharesAt(offsets.filter(({ isSharing }) => isSharing))
    restarts.restartGroupsAt(offsets)
  }

  #current(saved: GroupOffset): GroupOffset {
    return this.#committedLate.get(saved) ?? saved
  }
}

async function restoreOffsets(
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
