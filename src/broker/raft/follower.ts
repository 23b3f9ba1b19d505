// The follower side of a quorum node. It fetches the metadata log from the leader, truncates
// diverging records, and downloads a snapshot if the leader responds with one instead of records. A
// voter syncs its log before each fetch, because the fetch offset acknowledges the records. If the
// leader is unknown, it fetches from a random voter or bootstrap server to discover it.
import { assert } from '../../../base/assert.ts'
import { ONE_UUID } from '../../../base/uuid.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { FetchSnapshot } from '../../../protocol/api/59-fetch-snapshot.ts'
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { type DataRecord, UnreadableMetadata, visitBatches } from './batches.ts'
import { checkFetchResponse, type FetchPartitionResponse } from './fetch-checks.ts'
import type { KafkaRaftClient, RaftOptions } from './raft-client.ts'
import type { QuorumNetwork } from './quorum-network.ts'
import * as rules from './quorum.ts'
import { mustSyncBeforeAck } from './quorum-rules.ts'
import { SnapshotDownload } from './snapshot-download.ts'
import type { SnapshotId } from './snapshot.ts'
import type { ControlRecordAtOffset } from './voter-history.ts'

type SnapshotPartitionResponse = ResponseOf<
  typeof FetchSnapshot
>['topics'][number]['partitions'][number]

/** How long the leader holds a fetch if it has no new data. */
const MAX_WAIT_MS = 500

export class RaftFollower {
  readonly #raft: KafkaRaftClient
  readonly #options: RaftOptions & { readonly network: QuorumNetwork }
  #state: 'idle' | 'busy' | 'stopped' = 'idle'
  /** The node to which the request in flight was sent. */
  #fetchSource: number | undefined
  #download: SnapshotDownload | undefined
  /** The leader's last reported high watermark, or Infinity until it has reported one. */
  leaderHighWatermark = Infinity
  /** How the local log conflicts with the last fetch response, as the end of a sentence. */
  conflict: string | undefined
  /** Whether a controller's authorizer rejected the last fetch that got a response. */
  isDenied = false

  constructor(raft: KafkaRaftClient, options: RaftOptions & { readonly network: QuorumNetwork }) {
    this.#raft = raft
    this.#options = options
  }

  stop(): void {
    this.#state = 'stopped'
    this.#dropDownload()
  }

  /** Starts a fetch if this node should be fetching and has none in flight. */
  poll(): void {
    this.#abandonOutdatedRequest()
    if (this.#state !== 'idle') return
    const source = this.#chooseSource()
    if (source === undefined) return
    this.#state = 'busy'
    // A former leader may have appended records that are not synced yet.
    if (this.#isUnsynced() && this.#raft.log.isOpen) return this.#syncThenPoll()
    const { epoch } = this.#raft.quorum
    if (this.#download?.isFrom(source, epoch) === false) this.#dropDownload()
    this.#fetchSource = source
    if (this.#download === undefined) this.#fetch(source, epoch)
    else this.#fetchSnapshot(source, epoch, this.#download)
  }

  /**
   * Fails a request to any node but the known leader. That node may hang, and the new leader cannot
   * commit until its followers fetch.
   */
  #abandonOutdatedRequest(): void {
    const fetchSource = this.#fetchSource
    const { role, leaderId } = this.#raft.quorum
    if (fetchSource === undefined || role.name !== 'follower' || fetchSource === leaderId) return
    this.#fetchSource = undefined
    this.#raft.linkTo(fetchSource, 'fetches').close(false)
  }

  /**
   * Returns the node to fetch from: the leader, or a random seed node while the leader is unknown.
   */
  #chooseSource(): number | undefined {
    const { role, leaderId } = this.#raft.quorum
    const { seeds } = this.#options.network
    if (role.name === 'follower') return leaderId
    if (role.name !== 'unattached') return undefined
    return seeds[Math.floor(this.#options.random.float() * seeds.length)]
  }

  #fetch(source: number, epoch: number): void {
    const { network } = this.#options
    const { rules: own } = this.#raft
    // The leader treats a voter's fetch offset as an acknowledgment, so a node that is or may
    // become a voter reports only synced records.
    const end = this.#isUnsynced() ? this.#raft.log.syncedEnd : this.#raft.log.end
    const highWatermark = this.#raft.quorum.highWatermark
    const partition = {
      partition: 0,
      currentLeaderEpoch: epoch,
      fetchOffset: end.offset,
      lastFetchedEpoch: end.epoch,
      logStartOffset: -1,
      partitionMaxBytes: 0,
      replicaDirectoryId: network.directoryId,
      highWatermark,
    }
    const draft = () => ({
      clusterId: network.clusterId,
      replicaState: { replicaId: own.nodeId, replicaEpoch: -1 },
      maxWaitMs: MAX_WAIT_MS,
      minBytes: 0,
      maxBytes: network.fetchMaxBytes,
      topics: [{ topic: METADATA_TOPIC, topicId: ONE_UUID, partitions: [partition] }],
      forgottenTopicsData: [],
    })
    this.#raft.linkTo(source, 'fetches').call({ api: Fetch, draft, isKept: true }, (result) => {
      this.#fetchSource = undefined
      if (this.#state === 'stopped') return
      if (!('response' in result)) return this.#scheduleRetry()
      this.isDenied = result.response.errorCode === errors.CLUSTER_AUTHORIZATION_FAILED
      const response = result.response.responses[0]?.partitions[0]
      if (response === undefined) return this.#onFetchRejected(source, result.response.errorCode)
      for (const { nodeId, host, port } of result.response.nodeEndpoints) {
        network.recordAddress(nodeId, { host, port })
      }
      const { leaderId, leaderEpoch } = response.currentLeader
      this.conflict =
        leaderId >= 0 && leaderEpoch < epoch
          ? `is newer than that of controller ${leaderId} (epoch ${epoch} against ${leaderEpoch})`
          : undefined
      this.#raft.observeLeader(response.currentLeader)
      if (!this.#isStillFollowing(source, epoch)) return this.#scheduleRetry()
      if (response.errorCode === errors.NOT_LEADER_OR_FOLLOWER) {
        this.#raft.step((quorum, context) =>
          rules.handleNotLeader(this.#raft.rules, quorum, context),
        )
      }
      // Back off if the local log has failed. Otherwise the leader would immediately return the
      // same records again.
      if (response.errorCode !== errors.NONE || !this.#raft.log.isOpen) return this.#scheduleRetry()
      const local = { epoch, highWatermark: this.#committedEnd() }
      // A snapshot's epoch is no lower bound for the next batch, because it may be too late (scan.ts).
      const { log } = this.#raft
      const { offset } = log.end
      const minEpoch = offset > log.startOffset ? log.epochAt(offset - 1) : 0
      const problem = checkFetchResponse(response, local, { epoch: minEpoch, offset })
      if (problem === undefined) this.#handleFetchResponse(source, response)
      else this.#ignore(source, problem)
    })
  }

  /**
   * Returns the offset below which records are known to be committed. After a restart the high
   * watermark is unknown, but a snapshot contains only committed records.
   */
  #committedEnd(): number {
    const { quorum, log } = this.#raft
    return Math.max(quorum.highWatermark, log.newestSnapshot?.endOffset ?? -1)
  }

  #isStillFollowing(leaderId: number, epoch: number): boolean {
    const { quorum } = this.#raft
    return quorum.role.name === 'follower' && quorum.leaderId === leaderId && quorum.epoch === epoch
  }

  #handleFetchResponse(source: number, response: FetchPartitionResponse): void {
    const { divergingEpoch, snapshotId } = response
    const wasCaughtUp = this.#raft.isCaughtUp()
    let highWatermark = -1
    let failure: LogFailure | undefined
    if (divergingEpoch.epoch >= 0) failure = this.#truncate(divergingEpoch)
    else if (snapshotId.endOffset >= 0) failure = this.#startDownload(source, snapshotId)
    else {
      failure = this.#append(response.records)
      highWatermark = response.highWatermark
      if (highWatermark >= 0) this.leaderHighWatermark = highWatermark
    }
    if (failure !== undefined) return this.#fail(failure)
    const isNoted = this.#raft.step((quorum, context) =>
      rules.handleFetchResponse(this.#raft.rules, quorum, highWatermark, context),
    )
    // The new state could not be applied. Back off, because the leader would immediately send the
    // same response again.
    if (!isNoted) return this.#scheduleRetry()
    // Notify the listener when this node has just caught up, even if no new record was committed.
    // That happens if a snapshot delivered all committed records before the leader reported its
    // high watermark.
    if (!wasCaughtUp && this.#raft.isCaughtUp()) this.#options.committed(this.#raft.highWatermark())
    this.#syncThenPoll(highWatermark)
  }

  #startDownload(leaderId: number, id: SnapshotId): LogFailure | undefined {
    const { fs, directory } = this.#options
    const { epoch } = this.#raft.quorum
    try {
      this.#download = new SnapshotDownload(fs, directory, { id, leaderId, epoch })
      return undefined
    } catch (error) {
      return new LogFailure(directory, 'write', error)
    }
  }

  #truncate(diverging: {
    readonly epoch: number
    readonly endOffset: number
  }): LogFailure | undefined {
    const highWatermark = this.#committedEnd()
    const offset = this.#raft.log.truncationOffset(diverging)
    if (offset < highWatermark) {
      const cause = new UnreadableMetadata(
        `the leader's log diverges at offset ${offset}, which is below the ` +
          `local high watermark ${highWatermark}`,
      )
      return new LogFailure(this.#options.directory, 'truncate', cause)
    }
    const end = this.#raft.log.truncateTo(offset)
    if (end instanceof LogFailure) return end
    this.#options.truncated(end.offset)
    this.#raft.logTruncated()
    return undefined
  }

  /** Appends the complete batches. A partial batch at the end of the response is fetched again. */
  #append(bytes: Buffer | null): LogFailure | undefined {
    if (bytes === null || bytes.length === 0) return undefined
    const records: DataRecord[] = []
    const controls: ControlRecordAtOffset[] = []
    const { log: copy, quorum } = this.#raft
    assert(quorum.role.name === 'follower', 'only a follower appends fetched metadata')
    try {
      const end = visitBatches(bytes, METADATA_TOPIC, {
        data: (record) => records.push(record),
        control: (record, offset) => controls.push({ record, offset }),
        batch: () => undefined,
      })
      copy.append(bytes.subarray(0, end), quorum.epoch)
    } catch (error) {
      const { directory } = this.#options
      return error instanceof LogFailure ? error : new LogFailure(directory, 'append', error)
    }
    this.#raft.controlRecordsAdded(controls)
    // A broker-only node needs no fsync. It never counts toward commits, and fetches any lost
    // records again after a restart. A controller syncs even as an observer, because it may become
    // a voter.
    if (!mustSyncBeforeAck(this.#raft.rules)) {
      const failure = copy.write()
      if (failure !== undefined) return failure
    }
    this.#raft.logEndChanged()
    this.#options.received(records)
    return undefined
  }

  /** Whether this node must sync before acknowledging records, and has unsynced records. */
  #isUnsynced(): boolean {
    const { log: copy, rules: own } = this.#raft
    return mustSyncBeforeAck(own) && copy.syncedOffset < copy.end.offset
  }

  /**
   * Syncs the log if necessary, then fetches again. `highWatermark` is that of the leader that sent
   * the records.
   */
  #syncThenPoll(highWatermark?: number): void {
    const { log: copy, quorum } = this.#raft
    if (!copy.isOpen) return this.#scheduleRetry()
    if (!this.#isUnsynced()) {
      if (quorum.syncedOffset >= copy.syncedOffset) return this.#resumePolling()
      return this.#synced(highWatermark)
    }
    copy.syncLater((failure) => {
      if (this.#state === 'stopped') return
      if (failure !== undefined) this.#fail(failure)
      else this.#synced(highWatermark)
    })
  }

  #synced(highWatermark: number | undefined): void {
    const { log: copy } = this.#raft
    const isNoted = this.#raft.step((quorum, context) => {
      const { rules: now } = this.#raft
      const synced = rules.logSynced(now, quorum, copy.syncedOffset)
      if (highWatermark === undefined) return synced
      return rules.handleFetchResponse(now, synced, highWatermark, context)
    })
    if (isNoted) this.#resumePolling()
    else this.#scheduleRetry()
  }

  #fetchSnapshot(source: number, epoch: number, download: SnapshotDownload): void {
    const { network } = this.#options
    const { rules: own } = this.#raft
    const partition = {
      partition: 0,
      currentLeaderEpoch: epoch,
      snapshotId: download.id,
      position: download.position,
      replicaDirectoryId: network.directoryId,
    }
    const draft = () => ({
      clusterId: network.clusterId,
      replicaId: own.nodeId,
      maxBytes: network.snapshotMaxBytes,
      topics: [{ name: METADATA_TOPIC, partitions: [partition] }],
    })
    this.#raft
      .linkTo(source, 'fetches')
      .call({ api: FetchSnapshot, draft, isKept: true }, (result) => {
        this.#fetchSource = undefined
        if (this.#state === 'stopped') return
        if (!('response' in result)) return this.#scheduleRetry()
        const response = result.response.topics[0]?.partitions[0]
        if (response === undefined) return this.#onFetchRejected(source, result.response.errorCode)
        this.#raft.observeLeader(response.currentLeader)
        if (!this.#isStillFollowing(source, epoch)) return this.#scheduleRetry()
        this.#handleSnapshotChunk(source, download, response)
      })
  }

  #handleSnapshotChunk(
    source: number,
    download: SnapshotDownload,
    response: SnapshotPartitionResponse,
  ): void {
    // Abandon the download after an error or an unexpected position, for example if the leader no
    // longer has this snapshot. The next fetch response will name the snapshot to download.
    if (response.errorCode !== errors.NONE || response.position !== download.position) {
      this.#dropDownload()
      return this.#scheduleRetry()
    }
    this.#raft.step((quorum, context) =>
      rules.handleFetchResponse(this.#raft.rules, quorum, -1, context),
    )
    let content
    try {
      download.add(response.unalignedRecords)
      if (download.position < response.size) return this.#resumePolling()
      content = download.finish()
    } catch (error) {
      this.#dropDownload()
      if (error instanceof UnreadableMetadata) return this.#ignore(source, error.message)
      return this.#fail(new LogFailure(this.#options.directory, 'write', error))
    }
    this.#download = undefined
    const { log: copy } = this.#raft
    const { id } = download
    const failure = copy.installSnapshot(id)
    if (failure !== undefined) return this.#fail(failure)
    this.#options.replaced(content.records)
    this.#raft.votersReplaced(content.voters)
    this.#raft.step((quorum) => rules.snapshotInstalled(quorum, copy.end))
    this.#resumePolling()
  }

  #onFetchRejected(source: number, errorCode: number): void {
    const { network } = this.#options
    if (errorCode === errors.INCONSISTENT_CLUSTER_ID) {
      network.note(`controller ${source} does not belong to cluster ${network.clusterId}`)
      this.#raft.clusterIdRejected()
    } else if (errorCode !== errors.NONE) {
      network.note(`controller ${source} rejected a metadata fetch: ${errorName(errorCode)}`)
    }
    this.#scheduleRetry()
  }

  #ignore(source: number, problem: string): void {
    this.conflict = `does not match that of controller ${source} (${problem})`
    this.#options.network.note(`ignoring invalid metadata from controller ${source}: ${problem}`)
    this.#scheduleRetry()
  }

  #fail(failure: LogFailure): void {
    this.#options.failed(failure)
    this.#scheduleRetry()
  }

  #resumePolling(): void {
    if (this.#state === 'stopped') return
    this.#state = 'idle'
    this.poll()
  }

  #scheduleRetry(): void {
    const { deadlines, clock, network } = this.#options
    deadlines.set(clock.monotonic() + network.retryBackoffMs, () => this.#resumePolling())
  }

  #dropDownload(): void {
    this.#download?.abandon()
    this.#download = undefined
  }
}
