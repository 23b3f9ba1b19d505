// Samples a cluster for the Overview page. Most requests are batched per broker, and all open pages
// share each sample. The response has a bounded size, however large the cluster is.
import { plural } from '../../../base/number-text.ts'
import { flatPartitions } from '../../client/admin/requests.ts'
import { listTransactions } from '../../client/admin/transactions.ts'
import { advertisedProblem, otherClusterProblem } from '../../client/connection/advertised.ts'
import { type GroupOffsets, LATEST, type TopicMetadata, topicOffsets } from '../../client/index.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { GroupLag, Overview, OverviewSample, TopicRate } from './contract.ts'
import { errorMessageOf } from './errors.ts'
import { LagMonitor } from './lag-monitor.ts'
import {
  brokerWarnings,
  clientProblems,
  limitProblems,
  partitionProblems,
  restartNotices,
  transactionProblems,
} from './problems.ts'
import { liveMetadata } from './leaders.ts'
import { isInternalTopic } from './own-topics.ts'
import { quorumOf } from './nodes.ts'

const MIN_INTERVAL_MS = 2000
const MAX_INTERVAL_MS = 30_000
/**
 * The pause after a sample, as a multiple of its duration, kept between MIN_INTERVAL_MS and
 * MAX_INTERVAL_MS. Large clusters are slow to sample, so they are sampled less often.
 */
const PAUSE_FACTOR = 10
/** After a longer gap between samples, the charts and rates start again. */
const MAX_GAP_MS = 90_000
const MAX_HISTORY = 150
/** The number of topics and of groups that the page lists. */
const MAX_LISTED = 8

const monitors = new WeakMap<ClusterSession, ClusterMonitor>()

export function describeOverview(session: ClusterSession): Promise<Overview> {
  const monitor = monitors.get(session) ?? new ClusterMonitor(session)
  monitors.set(session, monitor)
  return monitor.overview()
}

/** The end offsets of all topics at a monotonic time. */
interface EndOffsetsSample {
  readonly at: number
  readonly offsets: GroupOffsets
  /** The partitions that `offsets` lacks, by `formatTopicPartition`. */
  readonly unknown: ReadonlySet<string>
}

class ClusterMonitor {
  readonly #session: ClusterSession
  readonly #lags: LagMonitor
  #latest: Promise<Overview> | undefined
  /** The monotonic time until which `#latest` is reused. */
  #freshUntil = 0
  #endOffsets: EndOffsetsSample | undefined
  #history: readonly OverviewSample[] = []

  constructor(session: ClusterSession) {
    this.#session = session
    this.#lags = new LagMonitor(session)
  }

  overview(): Promise<Overview> {
    const now = this.#session.options.clock.monotonic()
    if (this.#latest !== undefined && now < this.#freshUntil) return this.#latest
    this.#freshUntil = Infinity
    this.#latest = this.#sample().catch((error: unknown) => {
      this.#freshUntil = 0
      throw error
    })
    return this.#latest
  }

  async #sample(): Promise<Overview> {
    const session = this.#session
    const { clock } = session.options
    const client = await session.client()
    const quorum = await quorumOf(client)
    const startedAt = clock.monotonic()
    const metadata = await liveMetadata(client, null)
    const topics = metadata.topics.filter((one) => one.name !== null && !isInternalTopic(one))
    const failures: string[] = []
    // One failed check must not hide the results of the others, especially while a broker is down.
    const failed = (what: string) => (error: unknown) => {
      failures.push(`Could not check ${what}. ${errorMessageOf(error)}`)
      return undefined
    }
    const unlisted = new Set<number>()
    const [throughput, lags, transactions, reports, watched] = await Promise.all([
      topicOffsets(client, topics, LATEST).then(
        (ends) => this.#throughput(topics, ends),
        failed('throughput'),
      ),
      this.#lags.sample().catch(failed('consumer groups')),
      listTransactions(client, 'open', unlisted).catch(failed('transactions')),
      session.reports({ about: 'clients' }).catch(failed('client errors')),
      session.reports({ about: 'problems' }).catch(failed('warnings')),
    ])
    if (quorum === 'lost') failures.push('Could not check leaders and replicas without a quorum.')
    for (const gap of describeGaps(lags?.total, unlisted, throughput?.omitted)) failures.push(gap)
    const brokers = metadata.brokers.filter(({ nodeId }) => !metadata.silent.includes(nodeId))
    const check = brokers.length === 0 ? advertisedProblem : otherClusterProblem
    const wrong = await check(client, 'first')
    const ofBrokers = wrong
      ? [{ kind: 'unreachable', text: `${wrong.message} ${wrong.fix}` } as const]
      : partitionProblems({ ...metadata, brokers })
    const isOffline = topics.some(({ partitions }) => partitions.some((one) => one.leaderId < 0))
    const at = clock.now()
    const diagnosed = watched?.find((one) => 'problems' in one)
    const faults = watched?.flatMap((one) => ('faults' in one ? one.faults : [])) ?? []
    // `partitionProblems` lists the partitions without a leader, also for Apache Kafka.
    const otherFaults = faults.filter(({ error }) => error !== 'LEADER_NOT_AVAILABLE')
    // Groups and transactions cannot advance while the cluster is at fault.
    const isHealthy = faults.length === 0 && !isOffline && quorum !== 'lost'
    // A broker that watches requests knows more than samples of offsets can show.
    const ofApplications = diagnosed
      ? brokerWarnings(diagnosed.problems, reports ?? [], at)
      : [
          ...brokerWarnings(otherFaults, [], at),
          ...(isHealthy ? (lags?.stalled ?? []) : []),
          ...transactionProblems(isHealthy ? (transactions ?? []) : [], at),
          ...clientProblems(reports ?? [], at),
        ]
    const measured = throughput?.rates.reduce((sum, each) => sum + each.rate, 0) ?? null
    const rate = isOffline && measured === 0 ? null : measured
    this.#record({ at, rate, lag: lags?.total.lag ?? null })
    return {
      intervalMs: this.#pauseAfter(startedAt),
      brokers: (wrong ? metadata.brokers : brokers).length,
      topics: topics.length,
      partitions: topics.reduce((sum, { partitions }) => sum + partitions.length, 0),
      groups: lags === undefined || lags.total.isPartial ? null : lags.groups.length,
      rate,
      lag: lags?.total ?? { lag: null, unknownLags: 0 },
      history: this.#history,
      busiestTopics: topItems(throughput?.rates ?? [], (topic) => topic.rate),
      laggingGroups: topItems(lags?.groups ?? [], (group) => group.lag ?? 0),
      ...limitProblems([...ofBrokers, ...ofApplications]),
      notices: restartNotices(diagnosed?.problems),
      checksClients: session.options.queryNodes !== undefined,
      failures,
    }
  }

  #record(sample: OverviewSample): void {
    const gapMs = sample.at - (this.#history.at(-1)?.at ?? sample.at)
    this.#history = [...(gapMs > MAX_GAP_MS ? [] : this.#history), sample].slice(-MAX_HISTORY)
  }

  /** Starts the pause after a sample, and returns its length. */
  #pauseAfter(startedAt: number): number {
    const now = this.#session.options.clock.monotonic()
    const ms = Math.min(
      MAX_INTERVAL_MS,
      Math.max(MIN_INTERVAL_MS, PAUSE_FACTOR * (now - startedAt)),
    )
    this.#freshUntil = now + ms
    return ms
  }

  /**
   * Returns the rates since the previous sample, and the number of partitions that they omit.
   * Returns undefined if there is no recent sample.
   */
  #throughput(
    topics: readonly TopicMetadata[],
    offsets: GroupOffsets,
  ): { readonly rates: TopicRate[]; readonly omitted: number } | undefined {
    const before = this.#endOffsets
    const at = this.#session.options.clock.monotonic()
    const unknown = new Set(
      flatPartitions(topics)
        .filter(({ topic, partition }) => !offsets.get(topic)?.has(partition))
        .map(formatTopicPartition),
    )
    this.#endOffsets = { at, offsets, unknown }
    if (before === undefined || at - before.at > MAX_GAP_MS) return undefined
    const rates = Array.from(offsets, ([topic, ends]) => {
      let records = 0
      for (const [partition, end] of ends) {
        // A partition counts only if both samples have it. A recreated topic starts again at 0.
        records += Math.max(0, end - (before.offsets.get(topic)?.get(partition) ?? end))
      }
      return { topic, rate: (1000 * records) / (at - before.at) }
    })
    return { rates, omitted: new Set([...unknown, ...before.unknown]).size }
  }
}

/** Returns a message for each result that is partial. */
function* describeGaps(lag: GroupLag | undefined, unlisted: Set<number>, unmeasured = 0) {
  if (lag?.isPartial) yield 'Could not check all groups: a coordinator is unavailable.'
  if (unlisted.size > 0) yield 'Could not check all transactions: a coordinator is unavailable.'
  if (unmeasured > 0)
    yield `Could not check the throughput of ${plural(unmeasured, 'partition')}: no leader responded.`
}

/** Returns the items with the highest positive values, highest first. */
function topItems<Item>(items: readonly Item[], valueOf: (item: Item) => number): Item[] {
  return items
    .filter((item) => valueOf(item) > 0)
    .toSorted((one, other) => valueOf(other) - valueOf(one))
    .slice(0, MAX_LISTED)
}
