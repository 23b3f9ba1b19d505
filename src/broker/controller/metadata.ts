// Provides the cluster metadata to the rest of the process. It opens the metadata log, runs the
// controller state machine on it, publishes images as records are committed, and registers this
// node.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { ignoresCase, removeCleanShutdown } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import type { LogFailure, LogReport } from '../../../storage/segment/log-failure.ts'
import { DiskReserve, RESERVE_FILE } from '../../../storage/directory/reserve.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { TailCache } from '../../../storage/segment/tail-cache.ts'
import { StateMachineHost, type RejectionReason } from '../machine/host.ts'
import type { DataRecord } from '../raft/batches.ts'
import type { VoterEndpoint } from '../raft/control-records.ts'
import { KafkaRaftClient } from '../raft/raft-client.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import { START_SETTLED_MS } from '../raft/raft-log.ts'
import type { QuorumRules } from '../raft/quorum-rules.ts'
import { RaftServer } from '../raft/server.ts'
import { ActiveController, ALL_PERMISSIONS, type ControllerCallback } from './active-controller.ts'
import type { CallPermissions } from './call.ts'
import type { CallKind, ResponseTo, RequestTo } from './calls.ts'
import {
  controllerMachine,
  type ControllerInput,
  type ControllerResponse,
  type ControllerTypes,
  type ElectionIntervals,
} from './controller.ts'
import {
  describeQuorum,
  type DescribeQuorumRequest,
  type DescribeQuorumResponse,
} from './describe-quorum.ts'
import { supportsControllerRegistration } from './features.ts'
import type { SessionLimits } from './broker-heartbeat-manager.ts'
import { NO_TOKENS, type TokenRules } from './delegation-tokens.ts'
import type { OpenedIdentity } from './format.ts'
import type { EndpointImage, ImageDelta, MetadataImage } from './image.ts'
import { decodeOrThrow, loadDirectory, type LoadedDirectory } from './load.ts'
import { MetadataLog } from './metadata-log.ts'
import { OwnRegistrations, type OwnRegistrationsOptions } from './own-registrations.ts'
import { MetadataLoader } from './metadata-loader.ts'
import { encodeRecord } from './record-codec.ts'
import type { MetadataTarget } from './restore.ts'
import { snapshotRecords } from './snapshot-records.ts'
import type { ConfigValidators } from './validators.ts'
import type { BrokerEventListener, MetadataChange } from '../../telemetry/broker-event.ts'
import { MetadataEvents } from './metadata-events.ts'

export interface MetadataOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly tail: TailCache
  /** The directory that holds __cluster_metadata-0. */
  readonly directory: string
  readonly identity: OpenedIdentity
  /** The contents of the directory, if they were already loaded. */
  readonly loaded?: LoadedDirectory | undefined
  readonly validators: ConfigValidators
  readonly limits: LogLimits
  /** metadata.log.max.record.bytes.between.snapshots and metadata.log.max.snapshot.interval.ms. */
  readonly snapshotBytes: number
  readonly snapshotIntervalMs: number
  /** The settings for reaching other nodes. Absent for a standalone node. */
  readonly cluster?: ClusterOptions | undefined
  readonly maxOpenRequests: number
  /** If absent, delegation tokens are disabled. */
  readonly tokens?: TokenRules | undefined
  /**
   * Returns false while the next startup would still need the topic deletions in the log, which a
   * snapshot does not preserve.
   */
  mayTakeSnapshot?(): boolean
  sessionExpired?(brokerId: number, why: string): void
  readonly onEvent?: BrokerEventListener | undefined
  logDirectories: OwnRegistrationsOptions['logDirectories']
  /** The endpoints of this node's controller. Empty if it has no listener. */
  readonly controllerEndpoints: readonly EndpointImage[]
  /**
   * The controller endpoints as other machines reach them. They are written to the log from
   * kraft.version 1 on.
   */
  readonly voterEndpoints?: readonly VoterEndpoint[] | undefined
  /**
   * Called when the controller fails permanently, because the log cannot be written or an invariant
   * was violated.
   */
  failed(error: unknown): void
  /**
   * Called when the log runs out of space. No requests are processed until `resume` succeeds, but
   * the published image remains valid.
   */
  outOfSpace(log: ResumableLog, failure: unknown): void
  /** Called when a response callback or another effect of the state machine throws. */
  unexpected(error: unknown): void
  report(report: LogReport): void
}

export interface ClusterOptions {
  readonly rules: QuorumRules
  readonly network: QuorumNetwork
  /** Returns the endpoint of a voter's controller. */
  endpointOf(voterId: number): VoterEndpoint | undefined
  readonly requestTimeoutMs: number
  readonly sessions: SessionLimits
  readonly elections: ElectionIntervals
}

/**
 * A log that ran out of disk space or file descriptors, and can be resumed once they are available.
 */
export interface ResumableLog {
  readonly name: string
  isWaiting(): boolean
  /** Tries to resume. Returns the error if that is not possible. */
  resume(): unknown
}

export type ImageListener = (image: MetadataImage, delta: ImageDelta) => void
/**
 * The size of the reserve file, which is released when the disk is full so that the node can still
 * start and delete topics. It is enough for a few hundred changes.
 */
const RESERVE_BYTES = 64 * 1024

interface Call {
  readonly respond: ControllerCallback<ControllerResponse>
  /** The ID of the sending broker, if the request is a heartbeat. */
  readonly heartbeatOf: number | undefined
}

export class Metadata {
  /** How often a snapshot from the leader has replaced the state. */
  receivedSnapshots = 0
  readonly #options: Omit<MetadataOptions, 'loaded'>
  readonly #raft: KafkaRaftClient
  readonly #log: MetadataLog
  readonly #loader: MetadataLoader
  readonly #events: MetadataEvents | undefined
  readonly #host: StateMachineHost<ControllerTypes<Call>>
  /** The most recent quorum leader other than this node, or -1 if unknown. */
  #otherLeaderId = -1
  /** Serves Raft requests from other nodes. */
  readonly server: RaftServer
  readonly #listeners: ImageListener[] = []
  readonly #deletedTopicIds = new Set<Uuid>()
  readonly #reserve: DiskReserve
  #hasReserve = false
  #state: 'open' | 'starved' | 'failed' | 'closed' = 'open'
  readonly #snapshotTimer: Alarm
  readonly controller: ActiveController
  /** This node's registrations as a broker and as a controller. */
  readonly self: OwnRegistrations

  /**
   * Opens the metadata log and joins the quorum. Throws StartFailure (before writing anything) or
   * LogFailure.
   */
  static open(options: MetadataOptions): Metadata {
    return new Metadata(options)
  }

  // oxlint-disable-next-line max-lines-per-function -- initializes readonly fields
  private constructor({ loaded: known, ...options }: MetadataOptions) {
    this.#options = options
    const { fs, clock, deadlines, random, identity, validators } = options
    const { nodeId } = identity
    const loaded =
      known ??
      loadDirectory(fs, options.directory, identity, { voters: options.cluster?.rules.voters })
    for (const { record } of loaded.records) {
      if (record.name === 'RemoveTopicRecord') this.#deletedTopicIds.add(record.value.topicId)
    }
    // The directory is about to be written to, so the clean shutdown marker no longer applies.
    removeCleanShutdown(fs, options.directory)
    this.#loader = new MetadataLoader(identity.clusterId)
    this.#events = options.onEvent && new MetadataEvents()
    const { directoryId } = identity
    const rules = options.cluster?.rules ?? {
      ...STANDALONE_TIMEOUTS,
      nodeId,
      directoryId,
      voters: [nodeId],
    }
    const isCaseIgnored = ignoresCase(fs, options.directory)
    this.#raft = new KafkaRaftClient({
      fs,
      clock,
      random,
      tail: options.tail,
      deadlines,
      directory: loaded.metadataDirectory,
      rules,
      endpoints: options.voterEndpoints ?? [],
      network: options.cluster?.network,
      scanned: loaded.scanned,
      limits: options.limits,
      snapshotBytes: options.snapshotBytes,
      snapshotIntervalMs: options.snapshotIntervalMs,
      committed: (highWatermark) => this.#applyCommittedOrFail(highWatermark),
      leaderChanged: () => this.#leaderChanged(),
      received: (records) => this.#onRecordsReceived(records),
      truncated: (endOffset) => this.#log.truncateTo(endOffset),
      replaced: (records) => this.#onSnapshotReceived(records),
      failed: (failure) => this.#fail(failure),
      report: (report) => options.report(report),
    })
    this.#log = new MetadataLog({
      raft: this.#raft,
      clock,
      loaded: loaded.records,
      image: () => this.image(),
      failed: (error) => this.#fail(error),
    })
    const kraftVersionNow = (): number => this.#raft.voters.latest().kraftVersion
    this.#host = new StateMachineHost({
      machine: controllerMachine<Call>({
        clusterId: identity.clusterId,
        nodeId: identity.nodeId,
        validators,
        bootstrapRecords: loaded.bootstrapRecords,
        voterIds: () => this.#raft.status().voterIds,
        get kraftVersion() {
          return kraftVersionNow()
        },
        canUpgradeKraftVersion: () => this.server.changes.canUpgradeKraftVersion(),
        ignoresCase: isCaseIgnored,
        nextOffset: () => this.#raft.logEndOffset(),
        sessions: options.cluster?.sessions ?? NO_SESSIONS,
        predecessor: () => this.#otherLeaderId,
        sessionExpired: (brokerId, why) => options.sessionExpired?.(brokerId, why),
        decided: (records, cause) => this.#events?.decided(records, cause),
        elections: options.cluster?.elections ?? NO_ELECTIONS,
        tokens: options.tokens ?? NO_TOKENS,
        fetchedEnd: (id) =>
          id === nodeId ? Infinity : (this.#raft.status().peers.get(id)?.endOffset ?? -1),
      }),
      log: this.#log,
      clock,
      deadlines,
      random,
      image: () => null,
      respond: (call, response) => this.#respond(call, response),
      send: () => this.server.changes.upgradeKraftVersion(),
      reject: (call, why) => call.respond({ rejected: this.#rejectionCode(why) }),
      broken: (error) => this.#fail(error),
      unexpected: (error) => options.unexpected(error),
      maxOpenRequests: options.maxOpenRequests,
    })
    this.server = new RaftServer({
      raft: this.#raft,
      clusterId: identity.clusterId,
      clock,
      deadlines,
      endpointOf: (voterId) => options.cluster?.endpointOf(voterId),
      listener: options.cluster?.network.listener ?? 'CONTROLLER',
      requestTimeoutMs: options.cluster?.network.requestTimeoutMs ?? 0,
    })
    this.controller = new ActiveController({
      ...options,
      raft: this.#raft,
      isOpen: () => this.#state === 'open',
      isReadable: () => this.#state === 'open' || this.#state === 'starved',
      submitLocally: (kind, request, by, respond) => this.submitLocally(kind, request, by, respond),
      describeQuorum: (request) => this.describeQuorum(request),
    })
    this.self = new OwnRegistrations({
      ...options,
      image: () => this.image(),
      latestRegistration: () => this.#host.state().brokers.get(nodeId),
      submit: (kind, request, respond) =>
        this.controller.submit(kind, request, ALL_PERMISSIONS, respond),
      heartbeat: (request, respond) => this.controller.heartbeat(request, respond),
      flushNow: () => this.#flushNow(),
    })
    this.#reserve = new DiskReserve(fs, join(options.directory, RESERVE_FILE), RESERVE_BYTES)
    if (fs.space(options.directory).usableBytes < RESERVE_BYTES) this.#reserve.release()
    this.#start()
    this.#hasReserve = this.#reserve.ensure()
    const settledAt = clock.monotonic() + START_SETTLED_MS
    this.#snapshotTimer = clock.at(settledAt, () => this.#snapshotIfDue())
  }

  /** Starts the Raft client, and closes the log if that fails. */
  #start(): void {
    try {
      this.#raft.start()
    } catch (error) {
      this.#state = 'closed'
      this.#raft.close()
      throw error
    }
  }

  #leaderChanged(): void {
    const { leaderId, leaderEpoch, voterIds } = this.#raft.status()
    // A node that is the only voter has elected itself, which is no news.
    if (voterIds.length > 1 || !this.#raft.isLeader())
      this.#report(this.#events?.elected(leaderId, leaderEpoch))
    this.#roleChanged()
    this.controller.leaderChanged()
  }

  #report(changes: readonly MetadataChange[] = []): void {
    for (const change of changes)
      this.#options.onEvent?.({ ...change, isController: this.#raft.isLeader() })
  }

  #roleChanged(): void {
    if (this.#raft.isLeader()) {
      this.#host.becomeLeader()
      if (supportsControllerRegistration(this.#host.state())) this.self.registerController()
      return
    }
    this.#host.resign()
    const { leaderId, voterIds } = this.#raft.status()
    if (leaderId >= 0) this.#otherLeaderId = leaderId
    const isVoter = voterIds.includes(this.#options.identity.nodeId)
    if (isVoter && leaderId >= 0) this.self.ensureController()
  }

  #onRecordsReceived(records: readonly DataRecord[]): void {
    const logged = records.map((data) => ({
      record: decodeOrThrow(data),
      offset: data.offset,
      epoch: data.epoch,
    }))
    this.#log.add(logged, records.at(-1)?.timestampMs)
  }

  /** Discards all state and loads the snapshot that the leader sent in place of the log. */
  #onSnapshotReceived(records: readonly DataRecord[]): void {
    this.receivedSnapshots++
    this.#loader.resetForSnapshot()
    this.#log.replaceAll([])
    this.#onRecordsReceived(records)
  }

  image(): MetadataImage {
    return this.#loader.image()
  }

  /**
   * Whether the topic is absent and the log loaded at startup recorded its deletion after the last
   * snapshot.
   */
  wasDeleted(topicId: Uuid): boolean {
    return this.#deletedTopicIds.has(topicId) && !this.image().topicsById.has(topicId)
  }

  /** Describes why this node cannot replicate the active controller's log, if that is known. */
  conflictWithLeader(): string | undefined {
    return this.#raft.conflictWithLeader()
  }

  /** Returns the error that prevents writes to the log, or undefined if there is none. */
  failure(): LogFailure | undefined {
    return this.#raft.failure()
  }

  /**
   * Adds a listener that is called with each new image, before the responses to the requests that
   * it reflects are sent.
   */
  onImage(listener: ImageListener): void {
    this.#listeners.push(listener)
  }

  /** Returns this process's broker epoch, or -1 before registration. */
  brokerEpoch(): number {
    return this.self.brokerEpoch
  }

  /** Whether this node is the only voter, and therefore leads without an election. */
  isOnlyController(): boolean {
    const { voterIds } = this.#raft.status()
    return voterIds.length === 1 && voterIds[0] === this.#options.identity.nodeId
  }

  /**
   * Submits a request to the local controller. Fails with NOT_CONTROLLER if this node is not the
   * active controller, or with KAFKA_STORAGE_ERROR while its disk is full.
   */
  submitLocally<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    permissions: CallPermissions,
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void {
    if (this.#state !== 'open') {
      respond({ rejected: this.#rejectionCode('not-leader') })
      return
    }
    const heartbeatOf = kind === 'brokerHeartbeat' ? brokerOf(request) : undefined
    const token: Call = { respond, heartbeatOf }
    const input = { kind, token, request, permissions } as unknown as ControllerInput<Call>
    this.#host.submit(input, token)
  }

  /** Returns the metadata to `target`. Reports false unless this node is the active controller. */
  restore(target: MetadataTarget, done: (isRestored: boolean) => void): void {
    const token: Call = {
      respond: (result) => done(!('rejected' in result)),
      heartbeatOf: undefined,
    }
    this.#host.submit({ kind: 'restore', target, token }, token)
  }

  #respond({ respond, heartbeatOf: brokerId }: Call, response: ControllerResponse): void {
    respond(response)
    if (brokerId !== undefined) this.#host.submit({ kind: 'brokerResponded', brokerId })
  }

  /** The ID of the data directory. It changes if the disk is replaced. */
  get directoryId(): Uuid {
    return this.#options.identity.directoryId
  }

  /** Call this when a broker's heartbeat connection closes. */
  brokerDisconnected(brokerId: number): void {
    if (this.#raft.isLeader()) this.#host.submit({ kind: 'brokerDisconnected', brokerId })
  }

  #flushNow(): void {
    try {
      this.#raft.flushNow()
    } catch (error) {
      this.#fail(error)
    }
  }

  /**
   * Describes the quorum as this node sees it. Only the leader knows the progress of the other
   * replicas.
   */
  describeQuorum(request: DescribeQuorumRequest): DescribeQuorumResponse {
    const { clock, cluster, controllerEndpoints, identity } = this.#options
    return describeQuorum(request, {
      status: this.#raft.status(),
      nodeId: identity.nodeId,
      voters: this.#raft.voters.latest().voters,
      endpointsOf: (voterId) =>
        voterId === identity.nodeId
          ? controllerEndpoints
          : [cluster?.endpointOf(voterId)].flatMap((endpoint) => endpoint ?? []),
      now: clock.now(),
      monotonic: clock.monotonic(),
    })
  }

  /**
   * Starts syncing the records that were appended in this tick, if any. Called at the end of each
   * tick.
   */
  flush(): void {
    if (this.#state === 'open') this.#raft.flush()
  }

  /** Hands leadership to another voter before shutdown, if this node is the active controller. */
  transferLeadership(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#state === 'open') this.#raft.resign(resolve)
      else resolve()
    })
  }

  /**
   * Fails the requests that wait for other nodes, once this node's listeners are closing. The only
   * controller commits on its own, and still has to record the shutdown of its own broker.
   */
  failWaitingRequests(): void {
    this.controller.failRemoteRequests()
    this.server.stop()
    if (!this.isOnlyController()) this.#host.resign()
  }

  /**
   * Syncs and closes the log, and fails pending requests. The caller writes the clean shutdown
   * marker.
   */
  close(): LogFailure | undefined {
    if (this.#state === 'closed') return undefined
    this.#snapshotTimer.cancel()
    this.controller.close()
    this.server.stop()
    this.#host.resign()
    this.#state = 'closed'
    return this.#raft.close()
  }

  /**
   * Fails the controller if records cannot be applied or a listener throws, because later records
   * would fail too.
   */
  #applyCommittedOrFail(highWatermark: number): void {
    try {
      this.#applyCommitted(highWatermark)
    } catch (error) {
      this.#fail(error)
    }
  }

  #applyCommitted(highWatermark: number): void {
    if (this.#state !== 'open') return
    this.#log.takeCommitted(highWatermark, ({ record, offset, epoch }) => {
      this.#events?.committed(this.#loader.state(), record)
      this.#loader.replay(record, offset, epoch)
    })
    this.#loader.advance(highWatermark - 1, this.#raft.log.epochAt(highWatermark - 1))
    // Publish only when caught up. An outdated image would make this broker delete logs that are in
    // use again.
    const published = this.#raft.isCaughtUp() ? this.#loader.publish() : undefined
    this.#report(this.#events?.take(published))
    if (published !== undefined) {
      this.#log.dropPublished()
      for (const listener of this.#listeners) listener(published.image, published.delta)
    }
    this.#host.committed(highWatermark)
    if (published?.delta.featuresChanged === true) this.#levelChanged()
    if (published !== undefined) this.self.directoriesMayHaveChanged()
    if (!this.#hasReserve) this.#hasReserve = this.#reserve.ensure()
    this.#snapshotIfDue()
  }

  /**
   * Updates this node's registrations after a feature change, because older metadata.version levels
   * do not support controller registration.
   */
  #levelChanged(): void {
    const isVoter = this.#raft.status().voterIds.includes(this.#options.identity.nodeId)
    if (isVoter && supportsControllerRegistration(this.image())) this.self.ensureController()
    this.self.levelChanged()
  }

  #snapshotIfDue(): void {
    if (this.#state !== 'open' || !this.#raft.log.snapshotDue()) return
    if (this.#options.mayTakeSnapshot?.() === false) return
    const image = this.image()
    const id = { endOffset: image.offset + 1, epoch: image.epoch }
    // Skip the snapshot if the image is not newer than the latest snapshot, as on a voter that is
    // still waiting for a majority.
    if (id.endOffset <= (this.#raft.log.newestSnapshot?.endOffset ?? 0)) return
    this.#raft.writeSnapshot(id, encodeSnapshot(image), this.#log.lastTimestampMs())
  }

  #rejectionCode(why: RejectionReason): number {
    if (why === 'full') return errors.REQUEST_TIMED_OUT
    return this.#state === 'starved' ? errors.KAFKA_STORAGE_ERROR : errors.NOT_CONTROLLER
  }

  /**
   * Resumes after a full disk. Unwritten records are lost, so the state machine reloads from the
   * log.
   */
  #resume(): unknown {
    const failure = this.#raft.resume()
    if (failure !== undefined) return failure
    this.#log.truncateTo(this.#raft.logEndOffset())
    this.#state = 'open'
    if (this.#raft.isLeader()) this.#host.becomeLeader()
    this.#applyCommittedOrFail(this.#raft.highWatermark())
    this.#raft.flush()
    return undefined
  }

  /**
   * Handles a full disk by releasing the reserve file and resuming. If that is not enough, waits to
   * be resumed when space is freed.
   */
  #awaitDiskSpace(failure: unknown): void {
    if (this.#state !== 'starved') return
    const isGivenUp = this.#hasReserve && this.#reserve.release()
    this.#hasReserve = false
    if (isGivenUp && this.#resume() === undefined) return
    const isWaiting = (): boolean => this.#state === 'starved'
    const resume = (): unknown => this.#resume()
    this.#options.outOfSpace({ name: 'the metadata log', isWaiting, resume }, failure)
  }

  #fail(error: unknown): void {
    if (this.#state !== 'open') return
    if (shortageOf(error) !== undefined) {
      this.#state = 'starved'
      this.#host.resign()
      this.#options.clock.endOfTurn(() => this.#awaitDiskSpace(error))
      return
    }
    this.#state = 'failed'
    // Report the error first, because the callers that are rejected next may want to mention it.
    this.#options.failed(error)
    this.#host.resign()
  }
}

function brokerOf(request: object): number | undefined {
  return 'brokerId' in request && typeof request.brokerId === 'number'
    ? request.brokerId
    : undefined
}

const NO_SESSIONS = { sessionMs: Infinity, reconnectMs: Infinity }
/**
 * Disables periodic leader elections, because a standalone broker already leads every partition.
 */
const NO_ELECTIONS = { balanceMs: Infinity, uncleanMs: Infinity }
/** The quorum timeouts of a standalone node. */
const STANDALONE_TIMEOUTS = {
  electionTimeoutMs: 1000,
  electionBackoffMaxMs: 1000,
  fetchTimeoutMs: 2000,
}

function* encodeSnapshot(image: MetadataImage): Generator<Uint8Array, void> {
  for (const record of snapshotRecords(image)) yield encodeRecord(record)
}
