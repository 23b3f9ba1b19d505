// Keeps replication in step with the metadata. It runs a fetcher for each leader that this broker
// follows, and proposes ISR changes to the controller for the partitions that it leads. In Apache
// Kafka these are ReplicaFetcherManager and AlterPartitionManager.
import { assert } from '../../../base/assert.ts'
import { append } from '../../../base/maps.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { RequestTo, ResponseTo } from '../controller/calls.ts'
import type { MetadataImage } from '../controller/image.ts'
import type { Link } from '../../net/link.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'
import { type FetcherOptions, ReplicaFetcher } from './replica-fetcher.ts'
import { type IsrMember, liveEpochIn } from './replica-tracker.ts'

type AlterIsrRequest = RequestTo<'alterPartition'>
type AlterIsrResponse = ResponseTo<'alterPartition'> | { readonly rejected: number }

export interface ReplicationOptions extends FetcherOptions {
  readonly partitions: ReplicaManager
  image(): MetadataImage
  /**
   * Connects to that broker's inter-broker listener, or to its first listener if it lacks that one.
   * Returns undefined if the broker has no registered endpoint.
   */
  connect(brokerId: number): Link | undefined
  alterPartition(request: AlterIsrRequest, respond: (response: AlterIsrResponse) => void): void
  /** replica.lag.time.max.ms */
  readonly lagMaxMs: number
}

/** The delay before a failed AlterPartition request is sent again. */
const RETRY_MS = 200
/** AlterPartition may fail during an election, so a failure is logged only after this long. */
const GRACE_MS = 5000

export class ReplicationManager {
  readonly #options: ReplicationOptions
  readonly #fetchers = new Map<number, ReplicaFetcher>()
  /** Which broker each followed partition is fetched from. */
  readonly #sources = new Map<Partition, { readonly leader: number; readonly epoch: number }>()
  /** The broker epoch of the leader's process for which each fetcher's connection was made. */
  readonly #leaderBrokerEpochs = new WeakMap<ReplicaFetcher, number | undefined>()
  /** Partitions whose ISR is checked as soon as no AlterPartition request is in flight. */
  readonly #toCheck = new Set<Partition>()
  #isAlterInFlight = false
  /** Set from a failed AlterPartition request until one succeeds. `since` is a monotonic time. */
  #stall: { readonly since: number; isLogged: boolean } | undefined
  #isStopped = false

  constructor(options: ReplicationOptions) {
    this.#options = options
  }

  /** Starts fetching from the current leaders. Later changes arrive through `updateFetchers`. */
  start(): void {
    this.updateFetchers(this.#options.image().topicsByName.keys())
    this.#watchLag()
  }

  /**
   * Updates the fetchers after a change to these topics, once the partitions have their new roles.
   */
  updateFetchers(topics: Iterable<string>): void {
    const image = this.#options.image()
    // Handle deletions first. A fetcher without partitions stops and closes its connection.
    for (const partition of this.#sources.keys()) {
      if (partition.state === 'deleted') this.#removeFromFetcher(partition)
    }
    for (const [leader, fetcher] of this.#fetchers) {
      // A leader that has restarted may have another address, and the old connection may hang.
      if (this.#leaderBrokerEpochs.get(fetcher) !== image.brokers.get(leader)?.epoch)
        this.#connect(leader)
    }
    for (const name of topics) {
      for (const assignment of image.topicsByName.get(name)?.partitions ?? []) {
        const { index, leader, leaderEpoch } = assignment
        const partition = this.#options.partitions.localReplica(name, index)
        if (partition === undefined) continue
        this.#assignFetcher(partition, leader, leaderEpoch)
        // A check that was due during the previous proposal can run now.
        if (partition.replicas !== undefined) this.#toCheck.add(partition)
      }
    }
    this.#checkInSync()
  }

  /**
   * Recomputes pending high watermarks. A follower that is fenced or has lagged for too long no
   * longer holds them back. It may not have been in the ISR, so no partition change signals this.
   */
  updateHighWatermarks(): void {
    for (const partition of this.#options.partitions.opened()) {
      const { state, replicas, highWatermark, log } = partition
      const isWaiting = replicas !== undefined && highWatermark < log.promisedEndOffset
      if (state === 'leader' && isWaiting) this.#options.settleSoon(partition)
    }
  }

  /** Returns the number of Fetch requests sent, by leader id. */
  fetchCounts(): ReadonlyMap<number, number> {
    return new Map(Array.from(this.#fetchers, ([leader, { fetches }]) => [leader, fetches]))
  }

  /** Notes that a follower has fetched, so it may be ready to join the ISR. */
  onFollowerFetch(partition: Partition): void {
    const { isr, replicas } = partition.replicas?.assignment ?? { isr: [], replicas: [] }
    if (isr.length < replicas.length) this.#toCheck.add(partition)
  }

  /** Runs at the end of a tick, after the high watermarks have advanced. */
  endTick(): void {
    for (const fetcher of this.#fetchers.values()) fetcher.endTick()
    this.#checkInSync()
  }

  #checkInSync(): void {
    if (this.#toCheck.size === 0 || this.#isAlterInFlight || this.#isStopped) return
    const partitions = [...this.#toCheck]
    this.#toCheck.clear()
    const requested = new Map<Uuid, { partition: Partition; isr: readonly IsrMember[] }[]>()
    for (const partition of partitions) {
      const isr = this.#proposeIsr(partition)
      if (isr === undefined) continue
      append(requested, partition.topicId, { partition, isr })
    }
    if (requested.size > 0) this.#sendAlterPartition(requested)
  }

  stop(): void {
    this.#isStopped = true
    for (const fetcher of this.#fetchers.values()) fetcher.stop()
  }

  #assignFetcher(partition: Partition, leader: number, epoch: number): void {
    const before = this.#sources.get(partition)
    if (before?.leader === leader && before.epoch === epoch) return
    this.#removeFromFetcher(partition)
    if (partition.state !== 'follower' || leader < 0 || this.#isStopped) return
    const fetcher = this.#fetcherOf(leader)
    if (fetcher === undefined) return
    this.#sources.set(partition, { leader, epoch })
    fetcher.add(partition)
  }

  #removeFromFetcher(partition: Partition): void {
    const source = this.#sources.get(partition)
    if (source === undefined) return
    this.#sources.delete(partition)
    const fetcher = this.#fetchers.get(source.leader)
    fetcher?.remove(partition)
    if (fetcher?.isEmpty !== true) return
    fetcher.stop()
    this.#fetchers.delete(source.leader)
  }

  #fetcherOf(leader: number): ReplicaFetcher | undefined {
    if (!this.#fetchers.has(leader)) this.#connect(leader)
    return this.#fetchers.get(leader)
  }

  /** Connects the leader's fetcher to the leader's current process, and creates it if needed. */
  #connect(leader: number): void {
    const link = this.#isStopped ? undefined : this.#options.connect(leader)
    if (link === undefined) return
    const known = this.#fetchers.get(leader)
    known?.reconnect(link)
    const fetcher = known ?? new ReplicaFetcher(this.#options, leader, link)
    this.#fetchers.set(leader, fetcher)
    this.#leaderBrokerEpochs.set(fetcher, this.#options.image().brokers.get(leader)?.epoch)
  }

  #proposeIsr(partition: Partition): readonly IsrMember[] | undefined {
    const { replicas, log, highWatermark, epochStartOffset: epochStart } = partition
    if (replicas === undefined || partition.state !== 'leader') return undefined
    const { clock, lagMaxMs } = this.#options
    const liveEpoch = liveEpochIn(this.#options.image().brokers)
    const state = {
      start: log.logStartOffset,
      end: log.promisedEndOffset,
      highWatermark,
      epochStart,
    }
    return replicas.proposeIsr(state, { lagMaxMs, liveEpoch }, clock.monotonic())
  }

  #sendAlterPartition(
    requested: ReadonlyMap<Uuid, readonly { partition: Partition; isr: readonly IsrMember[] }[]>,
  ): void {
    assert(!this.#isAlterInFlight, 'a broker has one AlterPartition request in flight')
    this.#isAlterInFlight = true
    const topics = [...requested].map(([topicId, partitions]) => ({
      topicId,
      partitions: partitions.map(({ partition, isr }) => ({
        partitionIndex: partition.index,
        leaderEpoch: partition.leaderEpoch,
        newIsr: [],
        newIsrWithEpochs: [...isr],
        leaderRecoveryState: 0,
        partitionEpoch: partition.replicas!.assignment.partitionEpoch,
      })),
    }))
    const request = {
      brokerId: this.#options.nodeId,
      brokerEpoch: this.#options.brokerEpoch(),
      topics,
    }
    const sentAt = this.#options.clock.monotonic()
    this.#options.alterPartition(request, (response) => {
      this.#isAlterInFlight = false
      if (this.#isStopped) return
      const failed: Partition[] = []
      let errorCode = 'rejected' in response ? response.rejected : response.errorCode
      const responses = 'rejected' in response ? [] : response.topics
      for (const [topicId, partitions] of requested) {
        const ofTopic = responses.find((topic) => topic.topicId === topicId)?.partitions
        for (const { partition } of partitions) {
          const result = ofTopic?.find((one) => one.partitionIndex === partition.index)
          if (handleIsrResponse(partition, result) === 'retry') {
            failed.push(partition)
            errorCode = result?.errorCode ?? errorCode
          }
          // A follower that was not admitted to the ISR no longer holds back the high watermark.
          this.#options.settleSoon(partition)
        }
      }
      if (failed.length === 0) this.#stall = undefined
      else {
        this.#logStall(failed, errorCode, sentAt)
        this.#retry(failed)
      }
    })
  }

  #logStall(failed: readonly Partition[], errorCode: number, since: number): void {
    const { clock, log } = this.#options
    const stall = (this.#stall ??= { since, isLogged: false })
    if (stall.isLogged || clock.monotonic() - stall.since < GRACE_MS) return
    stall.isLogged = true
    const others = failed.length > 1 ? ` and ${failed.length - 1} more` : ''
    log.warn(
      `cannot change the ISR of ${failed[0]!.name}${others}, and will keep trying: the request ` +
        `to the controller failed with ${errorName(errorCode)}`,
    )
  }

  #retry(partitions: readonly Partition[]): void {
    const { clock, deadlines } = this.#options
    deadlines.set(clock.monotonic() + RETRY_MS, () => {
      for (const partition of partitions) this.#toCheck.add(partition)
      this.#checkInSync()
    })
  }

  /** Checks periodically for lagging followers, because a stalled follower sends no requests. */
  #watchLag(): void {
    const { clock, deadlines, lagMaxMs, partitions } = this.#options
    deadlines.set(clock.monotonic() + lagMaxMs / 2, () => {
      if (this.#isStopped) return
      for (const partition of partitions.opened()) {
        if (partition.replicas === undefined) continue
        partition.replicas.requestLagCheck()
        this.#toCheck.add(partition)
      }
      this.#checkInSync()
      this.updateHighWatermarks()
      this.#watchLag()
    })
  }
}

type PartitionResponse = ResponseTo<'alterPartition'>['topics'][number]['partitions'][number]

/**
 * Handles an AlterPartition response. An accepted ISR takes effect only through the metadata, and
 * no new proposal is made until that arrives.
 */
function handleIsrResponse(
  { replicas }: Partition,
  response: PartitionResponse | undefined,
): 'retry' | undefined {
  if (replicas === undefined) return
  switch (response?.errorCode) {
    case errors.NONE:
      if (response.partitionEpoch <= replicas.assignment.partitionEpoch) replicas.clearProposal()
      return
    case errors.INELIGIBLE_REPLICA:
    case errors.OPERATION_NOT_ATTEMPTED:
      replicas.clearProposal()
      return
    // The partition has changed, perhaps through this request. Wait for the new metadata.
    case errors.NEW_LEADER_ELECTED:
    case errors.FENCED_LEADER_EPOCH:
    case errors.INVALID_UPDATE_VERSION:
    case errors.INVALID_REQUEST:
    case errors.UNKNOWN_TOPIC_ID:
    case errors.UNKNOWN_TOPIC_OR_PARTITION:
      return
    default:
      replicas.allowProposalRetry()
      return 'retry'
  }
}
