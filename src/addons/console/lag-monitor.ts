// Follows the lag of all groups from one sample to the next, and detects stalled groups.
import { describeEachGroup } from '../../client/admin/describe-groups.ts'
import { fetchPositions, type GroupPositions } from '../../client/admin/positions.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { GroupLag, LaggingGroup, Problem } from './contract.ts'
import {
  hasSmallLag,
  lagsIn,
  type Logs,
  logsOf,
  offsetLagsIn,
  type PartitionLag,
  totalOf,
} from './group-lag.ts'
import { type ListedGroup, listedGroups, topicsOf } from './groups.ts'
import { coordinatorsDown } from './leaders.ts'
import type { DescribedGroup } from '../../client/index.ts'

/** Twice the default commit interval of Kafka Streams, so that a healthy group is not reported. */
const STALLED_AFTER_MS = 60_000
/** The maximum number of small lags that one sample counts exactly by fetching their records. */
const MAX_COUNTS_PER_SAMPLE = 20

export interface LagSample {
  readonly groups: readonly LaggingGroup[]
  readonly total: GroupLag
  readonly stalled: readonly Problem[]
}

/** The lag of one group in one topic. */
interface TopicLag {
  readonly topic: string
  readonly positions: GroupPositions
  rows: readonly PartitionLag[]
  /**
   * False if a partition has a small lag that is still only an offset difference, not a count of
   * records. Such a lag may consist only of transaction markers.
   */
  isCounted: boolean
}

/** A position with lag, and the monotonic time and end offset at which it was first seen. */
interface StuckPosition {
  readonly committed: number | null
  readonly since: number
  readonly end: number | null
}

interface StuckPartition extends PartitionLag {
  readonly forMs: number
  readonly isGrowing: boolean
}

export class LagMonitor {
  readonly #session: ClusterSession
  /**
   * Caches the previous sample's small lags as record counts. The key is JSON that contains the
   * rows before counting, so it changes with the offsets. A value is undefined if the records were
   * not counted.
   */
  #counts = new Map<string, readonly PartitionLag[] | undefined>()
  /** Keyed by `topic partition group`. */
  #stuckPositions = new Map<string, StuckPosition>()

  constructor(session: ClusterSession) {
    this.#session = session
  }

  /** Takes a sample. Calls must not overlap. */
  async sample(): Promise<LagSample> {
    const client = await this.#session.client()
    const failed = new Set<number>()
    const groupListings = await listedGroups(client, failed)
    const isPartial = failed.size > 0 || (await coordinatorsDown(client, 'groups')) > 0
    const found = await fetchPositions(client, groupListings)
    const stable = groupListings.filter(({ state }) => state === 'Stable')
    const described = await describeEachGroup(client, stable)
    const topicsRead = ({ group }: ListedGroup): string[] =>
      topicsOf(found.get(group) ?? new Map(), described.get(group)?.members)
    const logs = await logsOf(this.#session, groupListings.flatMap(topicsRead))
    const lags = new Map(
      groupListings.map((group) => {
        const positions: GroupPositions = found.get(group.group) ?? new Map()
        const own = topicsRead(group).map((topic): TopicLag => {
          const rows = offsetLagsIn(topic, positions, logs)
          return { topic, positions, rows, isCounted: !rows.some(hasSmallLag) }
        })
        return [group, own]
      }),
    )
    await this.#countSmallLags([...lags.values()].flat(), logs)
    const groups = Array.from(lags, ([{ group, state }, own]) => {
      return { group, state, ...totalOf(own.flatMap(({ rows }) => rows)) }
    })
    const known = groups.reduce((sum, { lag }) => sum + (lag ?? 0), 0)
    const unknownLags = groups.reduce((sum, group) => sum + group.unknownLags, 0)
    const isUnknown = isPartial || unknownLags > 0 || groups.some((one) => one.lag === null)
    const lag = known === 0 && isUnknown ? null : known
    const total = { lag, unknownLags, ...(isPartial && { isPartial }) }
    const stalled = this.#findStalledGroups(this.#stuckPartitions(lags), described)
    return { groups, total, stalled }
  }

  /**
   * Replaces small offset differences with record counts, as the Groups page does. A count is
   * reused while its offsets are unchanged, so an idle cluster causes no fetches.
   */
  async #countSmallLags(all: readonly TopicLag[], logs: Logs): Promise<void> {
    const before = this.#counts
    const small = all
      .filter(({ isCounted }) => !isCounted)
      .map((lag) => {
        const isShare = [...lag.positions.get(lag.topic)!.values()].some((at) => 'lag' in at)
        return { lag, key: JSON.stringify([isShare, lag.rows]) }
      })
    const counts = new Map(small.map(({ key }) => [key, before.get(key)]))
    const uncounted = small.filter(({ key }) => counts.get(key) === undefined)
    // Count lags whose offsets have not changed since the previous sample first. Otherwise busy
    // groups could use up MAX_COUNTS_PER_SAMPLE in every sample.
    const next = [...new Map(uncounted.map(({ key, lag }) => [key, lag]))]
      .toSorted(([one], [other]) => Number(before.has(other)) - Number(before.has(one)))
      .slice(0, MAX_COUNTS_PER_SAMPLE)
    await Promise.all(
      next.map(async ([key, { topic, positions }]) => {
        counts.set(key, await lagsIn(this.#session, [topic], positions, logs))
      }),
    )
    for (const { key, lag } of small) {
      const rows = counts.get(key)
      lag.rows = rows ?? lag.rows
      lag.isCounted = rows !== undefined
    }
    this.#counts = counts
  }

  /** Returns the partitions in which a group has had lag, but has not advanced, for too long. */
  #stuckPartitions(
    lags: ReadonlyMap<ListedGroup, readonly TopicLag[]>,
  ): Map<ListedGroup, StuckPartition[]> {
    const now = this.#session.options.clock.monotonic()
    const standstills = new Map<string, StuckPosition>()
    const stuck = new Map<ListedGroup, StuckPartition[]>()
    for (const [group, topics] of lags) {
      const own = topics.flatMap(({ rows, isCounted }) =>
        rows.flatMap((row) => {
          const { topic, partition, committed, end, lag } = row
          if (lag === null || lag === 0) return []
          const key = `${topic} ${partition} ${group.group}`
          const known = this.#stuckPositions.get(key)
          const first = known?.committed === committed ? known : { committed, end, since: now }
          standstills.set(key, first)
          const forMs = now - first.since
          if (forMs < STALLED_AFTER_MS || (!isCounted && hasSmallLag(row))) return []
          return [{ ...row, forMs, isGrowing: end !== first.end }]
        }),
      )
      if (own.length > 0) stuck.set(group, own)
    }
    this.#stuckPositions = standstills
    return stuck
  }

  /** Decides which groups with stuck partitions are stalled. The highest lag comes first. */
  #findStalledGroups(
    stuck: ReadonlyMap<ListedGroup, readonly StuckPartition[]>,
    described: ReadonlyMap<string, DescribedGroup>,
  ): Problem[] {
    const problems = [...stuck].flatMap(([{ group, state }, partitions]) => {
      const hasMembers = state !== 'Empty' && state !== 'Dead'
      const assigned = described.get(group)?.members.flatMap((member) => member.assigned)
      const topics = assigned && new Set(assigned.map(({ topic }) => topic))
      // A group keeps its offsets for topics that it no longer reads, and a stopped group is not a
      // problem while no records arrive.
      const rows = partitions.filter(({ topic, isGrowing }) => {
        return hasMembers ? (topics?.has(topic) ?? true) : isGrowing
      })
      if (rows.length === 0) return []
      const lag = rows.reduce((sum, row) => sum + (row.lag ?? 0), 0)
      const ageMs = rows.reduce((max, { forMs }) => Math.max(max, forMs), 0)
      const facts = { group, hasMembers, partitions: rows.length, lag, ageMs }
      return [{ kind: 'stalledGroup' as const, ...facts }]
    })
    return problems.toSorted((one, other) => other.lag - one.lag)
  }
}
