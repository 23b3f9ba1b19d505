// Handles Raft requests from other nodes: Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch,
// FetchSnapshot and UpdateRaftVoter. The checks run in Apache Kafka's order.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { ONE_UUID, type Uuid } from '../../../base/uuid.ts'
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { Vote } from '../../../protocol/api/52-vote.ts'
import type { BeginQuorumEpoch } from '../../../protocol/api/53-begin-quorum-epoch.ts'
import type { EndQuorumEpoch } from '../../../protocol/api/54-end-quorum-epoch.ts'
import type { FetchSnapshot } from '../../../protocol/api/59-fetch-snapshot.ts'
import type { UpdateRaftVoter } from '../../../protocol/api/82-update-raft-voter.ts'
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { VoterEndpoint } from './control-records.ts'
import type { KafkaRaftClient } from './raft-client.ts'
import * as rules from './quorum.ts'
import type { Replica } from './quorum-rules.ts'
import { VoterChanges } from './voter-changes.ts'
import { directoryIdIfKnown } from './voter-set.ts'

export interface RaftServerOptions {
  readonly raft: KafkaRaftClient
  readonly clusterId: string
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** Returns the endpoint of a voter's controller. */
  endpointOf(voterId: number): VoterEndpoint | undefined
  /** The name of the listener that controllers use to reach each other. */
  readonly listener: string
  /** The value of controller.quorum.request.timeout.ms. */
  readonly requestTimeoutMs: number
}

type FetchRequest = RequestOf<typeof Fetch>
type FetchDraft = ResponseDraft<typeof Fetch>
type FetchPartition = FetchRequest['topics'][number]['partitions'][number]

/** Receives a fetch response. Call `release` after the response has been sent. */
export type FetchCallback = (response: FetchDraft, release?: () => void) => void

export class RaftServer {
  readonly #options: RaftServerOptions
  /**
   * Once set, fetches no longer wait. This is needed because a node can stop while it is still the
   * leader.
   */
  #isStopped = false
  /** Handles changes to the voter set while this node is the leader. */
  readonly changes: VoterChanges

  constructor(options: RaftServerOptions) {
    this.#options = options
    this.changes = new VoterChanges(options)
  }

  /** Exposes the quorum state and the log for inspection. */
  get raft(): KafkaRaftClient {
    return this.#options.raft
  }

  kraftVersion(): number {
    return this.#options.raft.voters.latest().kraftVersion
  }

  /** Responds to all waiting fetches immediately. */
  stop(): void {
    this.#isStopped = true
    this.changes.close()
    this.#options.raft.wakeFetchWaiters()
  }

  vote(request: RequestOf<typeof Vote>): ResponseDraft<typeof Vote> {
    const requested = onlyPartition(request.topics)
    const rejected = this.#rejection(request.clusterId, requested !== undefined)
    if (requested === undefined || rejected !== errors.NONE)
      return { errorCode: rejected, topics: [] }
    const { raft } = this.#options
    const { replicaEpoch: epoch, lastOffset: offset, lastOffsetEpoch, preVote } = requested
    const logEnd = { epoch: lastOffsetEpoch, offset }
    let errorCode: number = errors.NONE
    let voteGranted = false
    // A candidate has started a new epoch, so its last record must be from an earlier one. A
    // pre-vote does not start an epoch, so the two epochs may be equal.
    const isTooNew = preVote ? lastOffsetEpoch > epoch : lastOffsetEpoch >= epoch
    if (offset < 0 || lastOffsetEpoch < 0 || isTooNew) errorCode = errors.INVALID_REQUEST
    else if (epoch < raft.quorum.epoch) errorCode = errors.FENCED_LEADER_EPOCH
    else if (requested.replicaId < 0) errorCode = errors.INVALID_REQUEST
    else if (!this.#isAddressedToThisNode(request.voterId, requested.voterDirectoryId)) {
      raft.observeLeader({ leaderEpoch: epoch, leaderId: -1 })
      errorCode = errors.INVALID_VOTER_KEY
    } else {
      let isGranted = false
      const isWritten = raft.step((quorum, context) => {
        const candidateDirectoryId = raft.rules.directories && requested.replicaDirectoryId
        const candidate = { candidateId: requested.replicaId, candidateDirectoryId }
        const vote = { ...candidate, epoch, logEnd, isPreVote: preVote }
        const result = rules.handleVoteRequest(raft.rules, quorum, vote, context)
        isGranted = result.isGranted
        return result.quorum
      })
      voteGranted = isGranted && isWritten
    }
    const partition = { partitionIndex: 0, errorCode, ...this.#leader(), voteGranted }
    const topics = [{ topicName: METADATA_TOPIC, partitions: [partition] }]
    return { errorCode: errors.NONE, topics, nodeEndpoints: this.#endpoints() }
  }

  beginEpoch(request: RequestOf<typeof BeginQuorumEpoch>): ResponseDraft<typeof BeginQuorumEpoch> {
    return this.#handleQuorumEpoch(request, (requested) => {
      this.#options.raft.observeLeader(requested)
      const isMeant = this.#isAddressedToThisNode(request.voterId, requested.voterDirectoryId)
      return isMeant ? errors.NONE : errors.INVALID_VOTER_KEY
    })
  }

  endEpoch(request: RequestOf<typeof EndQuorumEpoch>): ResponseDraft<typeof EndQuorumEpoch> {
    return this.#handleQuorumEpoch(request, (requested) => {
      const { leaderId, leaderEpoch: epoch, preferredSuccessors, preferredCandidates } = requested
      const named = preferredCandidates.map(({ candidateId }) => candidateId)
      const successors = named.length > 0 ? named : preferredSuccessors
      const { raft } = this.#options
      raft.step((quorum, context) =>
        rules.handleEndQuorumEpoch(raft.rules, quorum, { epoch, leaderId, successors }, context),
      )
      return errors.NONE
    })
  }

  updateVoter(
    request: RequestOf<typeof UpdateRaftVoter>,
  ): Pick<ResponseOf<typeof UpdateRaftVoter>, 'errorCode' | 'currentLeader'> {
    const errorCode = this.changes.update(request)
    const [{ host, port } = { host: '', port: 0 }] = this.#endpoints()
    return { errorCode, currentLeader: { ...this.#leader(), host, port } }
  }

  /** Serves a fetch. If there is no new data, waits up to the request's maxWaitMs. */
  fetch(request: FetchRequest, respond: FetchCallback): void {
    const topic = request.topics[0]
    const isMetadata = topic?.topicId === ONE_UUID || topic?.topic === METADATA_TOPIC
    const requested = onlyPartition(request.topics, isMetadata)
    const rejected = this.#rejection(request.clusterId, requested !== undefined)
    if (requested === undefined || rejected !== errors.NONE) {
      return respond({ errorCode: rejected, responses: [] })
    }
    const { fetchOffset, lastFetchedEpoch, currentLeaderEpoch } = requested
    const isWrong =
      request.maxWaitMs < 0 ||
      fetchOffset < 0 ||
      lastFetchedEpoch < 0 ||
      lastFetchedEpoch > currentLeaderEpoch
    if (isWrong) return respond(this.#fetchResponse({ errorCode: errors.INVALID_REQUEST }))
    const { clock } = this.#options
    this.#serve(request, requested, { respond, until: clock.monotonic() + request.maxWaitMs })
  }

  fetchSnapshot(request: RequestOf<typeof FetchSnapshot>): ResponseDraft<typeof FetchSnapshot> {
    const requested = request.topics[0]?.partitions[0]
    const rejected = this.#rejection(request.clusterId, requested !== undefined)
    if (requested === undefined || rejected !== errors.NONE)
      return { errorCode: rejected, topics: [] }
    const { raft } = this.#options
    const { position, snapshotId } = requested
    const { name } = request.topics[0]!
    const errorCode =
      name === METADATA_TOPIC && requested.partition === 0
        ? this.#leaderError(requested.currentLeaderEpoch)
        : errors.UNKNOWN_TOPIC_OR_PARTITION
    const bytes = errorCode === errors.NONE ? raft.log.readSnapshot(snapshotId) : undefined
    const isInside = bytes !== undefined && position >= 0 && position < bytes.length
    if (isInside) {
      const directoryId = directoryIdIfKnown(requested.replicaDirectoryId)
      this.#recordProgress({ nodeId: request.replicaId, directoryId, offset: 0 })
    }
    const missing = bytes === undefined ? errors.SNAPSHOT_NOT_FOUND : errors.POSITION_OUT_OF_RANGE
    const partition = {
      index: requested.partition,
      errorCode: errorCode !== errors.NONE ? errorCode : isInside ? errors.NONE : missing,
      snapshotId,
      currentLeader: this.#leader(),
      size: bytes?.length ?? 0,
      position,
      unalignedRecords: isInside
        ? bytes.subarray(position, position + request.maxBytes)
        : Buffer.alloc(0),
    }
    const topics = [{ name, partitions: [partition] }]
    return { errorCode: errors.NONE, topics, nodeEndpoints: this.#endpoints() }
  }

  #serve(
    request: FetchRequest,
    requested: FetchPartition,
    wait: { readonly respond: FetchCallback; readonly until: number },
  ): void {
    const { raft, clock } = this.#options
    const errorCode = this.#leaderError(requested.currentLeaderEpoch)
    if (errorCode !== errors.NONE) return wait.respond(this.#fetchResponse({ errorCode }))
    const { fetchOffset: offset, lastFetchedEpoch: epoch } = requested
    const comparison = raft.log.compare({ epoch, offset })
    if (comparison.kind === 'diverging') {
      const { kind: _kind, ...divergingEpoch } = comparison
      return wait.respond(this.#fetchResponse({ divergingEpoch }))
    }
    if (comparison.kind === 'snapshot') {
      return wait.respond(this.#fetchResponse({ snapshotId: comparison.id }))
    }
    // Version 15 moved the replica ID into replicaState.
    const { replicaId, replicaState } = request
    const nodeId = replicaState.replicaId >= 0 ? replicaState.replicaId : replicaId
    this.#recordProgress({
      nodeId,
      directoryId: directoryIdIfKnown(requested.replicaDirectoryId),
      offset,
    })
    const slice = raft.log.read(offset, request.maxBytes)
    const highWatermark = rules.reportedHighWatermark(raft.quorum)
    const isNews = slice.byteLength > 0 || highWatermark > requested.highWatermark
    if (isNews || this.#isStopped || clock.monotonic() >= wait.until) {
      return wait.respond(this.#fetchResponse({ slice }), () => slice.release())
    }
    slice.release()
    this.#wait(wait.until, () => this.#serve(request, requested, wait))
  }

  /** A fetch without a replica ID comes from a client, which is not an observer of the quorum. */
  #recordProgress(by: Replica & { readonly offset: number }): void {
    const { raft } = this.#options
    if (by.nodeId < 0) return
    raft.step((quorum, context) => rules.handleFetchRequest(raft.rules, quorum, by, context))
  }

  #wait(until: number, again: () => void): void {
    const { raft, deadlines } = this.#options
    const wake = (): void => {
      deadlines.cancel(deadline)
      raft.removeFetchWaiter(wake)
      again()
    }
    const deadline = deadlines.set(until, wake)
    raft.addFetchWaiter(wake)
  }

  #fetchResponse(found: {
    readonly errorCode?: number
    readonly slice?: LogSlice
    readonly divergingEpoch?: { readonly epoch: number; readonly endOffset: number }
    readonly snapshotId?: { readonly epoch: number; readonly endOffset: number }
  }): FetchDraft {
    const { errorCode = errors.NONE, slice } = found
    const partition = {
      partitionIndex: 0,
      errorCode,
      highWatermark: rules.reportedHighWatermark(this.#options.raft.quorum),
      logStartOffset: this.#options.raft.log.startOffset,
      divergingEpoch: found.divergingEpoch ?? NO_LOG_END,
      snapshotId: found.snapshotId ?? NO_LOG_END,
      currentLeader: this.#leader(),
      abortedTransactions: null,
      records: slice === undefined ? null : { kind: 'parts' as const, ...partsOf(slice) },
    }
    return {
      errorCode: errors.NONE,
      responses: [{ topic: METADATA_TOPIC, topicId: ONE_UUID, partitions: [partition] }],
      nodeEndpoints: this.#endpoints(),
    }
  }

  #handleQuorumEpoch<
    RequestedOffsets extends Indexed & { readonly leaderId: number; readonly leaderEpoch: number },
  >(
    request: {
      readonly clusterId: string | null
      readonly topics: readonly {
        readonly topicName: string
        readonly partitions: readonly RequestedOffsets[]
      }[]
      readonly leaderEndpoints: readonly VoterEndpoint[]
    },
    /** Processes the request and returns an error code. */
    take: (requested: RequestedOffsets) => number,
  ) {
    const requested = onlyPartition(request.topics)
    const rejected = this.#rejection(request.clusterId, requested !== undefined)
    if (requested === undefined || rejected !== errors.NONE)
      return { errorCode: rejected, topics: [] }
    const { raft } = this.#options
    const { leaderId, leaderEpoch: epoch } = requested
    let errorCode: number
    if (epoch < raft.quorum.epoch) errorCode = errors.FENCED_LEADER_EPOCH
    else if (leaderId < 0 || rules.namesSecondLeader(raft.quorum, { epoch, leaderId })) {
      // A real second leader stops when it sees the first one in the response.
      errorCode = errors.INVALID_REQUEST
    } else {
      raft.recordAddress(leaderId, request.leaderEndpoints)
      errorCode = take(requested)
    }
    const partitions = [{ partitionIndex: 0, errorCode, ...this.#leader() }]
    const topics = [{ topicName: METADATA_TOPIC, partitions }]
    return { errorCode: errors.NONE, topics, nodeEndpoints: this.#endpoints() }
  }

  /** Whether the request is addressed to this node and its directory, or has no addressee. */
  #isAddressedToThisNode(voterId: number, directoryId: Uuid): boolean {
    const { rules: own } = this.#options.raft
    if (voterId < 0) return true
    return (
      voterId === own.nodeId &&
      (directoryIdIfKnown(directoryId) ?? own.directoryId) === own.directoryId
    )
  }

  #rejection(clusterId: string | null, isOfMetadata: boolean): number {
    if (clusterId !== null && clusterId !== this.#options.clusterId) {
      return errors.INCONSISTENT_CLUSTER_ID
    }
    return isOfMetadata ? errors.NONE : errors.INVALID_REQUEST
  }

  /**
   * Returns NONE if this node is the leader of that epoch, and otherwise the error code to respond
   * with.
   */
  #leaderError(epoch: number): number {
    const { quorum, log: copy } = this.#options.raft
    if (!copy.isOpen) return errors.BROKER_NOT_AVAILABLE
    if (epoch < quorum.epoch) return errors.FENCED_LEADER_EPOCH
    if (epoch > quorum.epoch) return errors.UNKNOWN_LEADER_EPOCH
    return quorum.role.name === 'leader' ? errors.NONE : errors.NOT_LEADER_OR_FOLLOWER
  }

  /**
   * Returns the leader to report. A resigned leader reports none, so that the caller does not come
   * back to it.
   */
  #leader(): { readonly leaderId: number; readonly leaderEpoch: number } {
    const { leaderId, epoch: leaderEpoch, role } = this.#options.raft.quorum
    return { leaderId: role.name === 'resigned' ? -1 : leaderId, leaderEpoch }
  }

  #endpoints() {
    const { leaderId: nodeId } = this.#options.raft.quorum
    const endpoint = nodeId < 0 ? undefined : this.#options.endpointOf(nodeId)
    if (endpoint === undefined) return []
    const { host, port } = endpoint
    return [{ nodeId, host, port, rack: null }]
  }
}

function partsOf({ parts, byteLength }: LogSlice) {
  return { parts, byteLength }
}

const NO_LOG_END = { epoch: -1, endOffset: -1 }

/**
 * Returns the request's only partition if it is partition 0 of the metadata topic, and undefined
 * otherwise.
 */
function onlyPartition<Partition extends Indexed>(
  topics: readonly { readonly topicName?: string; readonly partitions: readonly Partition[] }[],
  isMetadata = topics[0]?.topicName === METADATA_TOPIC,
): Partition | undefined {
  if (topics.length !== 1 || !isMetadata || topics[0]!.partitions.length !== 1) return undefined
  const only = topics[0]!.partitions[0]!
  return (only.partitionIndex ?? only.partition) === 0 ? only : undefined
}

/** The partition index field has different names in different requests. */
interface Indexed {
  readonly partitionIndex?: number
  readonly partition?: number
}
