// Provides the cluster metadata to the rest of the process. It opens the metadata log, and connects
// the Raft client with the local controller, the publisher of images and this node's registrations.
import type { Alarm } from '../../../base/clock.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { ignoresCase, removeCleanShutdown } from '../../../storage/directory/identity.ts'
import type { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { DataRecord } from '../raft/batches.ts'
import { KafkaRaftClient } from '../raft/raft-client.ts'
import { START_SETTLED_MS } from '../raft/raft-log.ts'
import { RaftServer } from '../raft/server.ts'
import { ActiveController, ALL_PERMISSIONS, type ControllerCallback } from './active-controller.ts'
import type { CallPermissions } from './call.ts'
import type { CallKind, ResponseTo, RequestTo } from './calls.ts'
import {
  describeQuorum,
  type DescribeQuorumRequest,
  type DescribeQuorumResponse,
} from './describe-quorum.ts'
import { supportsControllerRegistration } from './features.ts'
import type { MetadataImage } from './image.ts'
import { decodeOrThrow, loadDirectory, type LoadedDirectory } from './load.ts'
import { LocalController } from './local-controller.ts'
import { MetadataHealth } from './metadata-health.ts'
import { MetadataLog } from './metadata-log.ts'
import type { MetadataOptions } from './metadata-options.ts'
import { type ImageListener, MetadataPublisher } from './metadata-publisher.ts'
import { OwnRegistrations } from './own-registrations.ts'
import type { MetadataTarget } from './restore.ts'

/** The quorum timeouts of a standalone node. */
const STANDALONE_TIMEOUTS = {
  electionTimeoutMs: 1000,
  electionBackoffMaxMs: 1000,
  fetchTimeoutMs: 2000,
}

export class Metadata {
  /** How often a snapshot from the leader has replaced the state. */
  receivedSnapshots = 0
  readonly #options: Omit<MetadataOptions, 'loaded'>
  readonly #raft: KafkaRaftClient
  readonly #log: MetadataLog
  readonly #health: MetadataHealth
  readonly #publisher: MetadataPublisher
  readonly #local: LocalController
  /** Serves Raft requests from other nodes. */
  readonly server: RaftServer
  readonly #deletedTopicIds = new Set<Uuid>()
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

  private constructor({ loaded: known, ...options }: MetadataOptions) {
    this.#options = options
    const { fs, clock, directory, identity, cluster } = options
    const loaded =
      known ?? loadDirectory(fs, directory, identity, { voters: cluster?.rules.voters })
    for (const { record } of loaded.records) {
      if (record.name === 'RemoveTopicRecord') this.#deletedTopicIds.add(record.value.topicId)
    }
    // The directory is about to be written to, so the clean shutdown marker no longer applies.
    removeCleanShutdown(fs, directory)
    const isCaseIgnored = ignoresCase(fs, directory)
    this.#health = new MetadataHealth(options, {
      resign: () => this.#local.host.resign(),
      reopen: () => this.#reopen(),
      resumed: () => this.#resumed(),
    })
    this.#raft = this.#newRaftClient(loaded)
    this.#log = new MetadataLog({
      raft: this.#raft,
      clock,
      loaded: loaded.records,
      image: () => this.image(),
      failed: (error) => this.#health.fail(error),
    })
    this.#publisher = new MetadataPublisher(options, this.#raft, this.#log)
    this.server = this.#newRaftServer()
    this.#local = new LocalController(options, {
      raft: this.#raft,
      server: this.server,
      log: this.#log,
      health: this.#health,
      events: this.#publisher.events,
      bootstrapRecords: loaded.bootstrapRecords,
      ignoresCase: isCaseIgnored,
    })
    this.controller = this.#newActiveController()
    this.self = this.#newOwnRegistrations()
    this.#health.startWith(() => this.#start())
    const settledAt = clock.monotonic() + START_SETTLED_MS
    this.#snapshotTimer = clock.at(settledAt, () => this.#snapshotIfDue())
  }

  #newRaftClient(loaded: LoadedDirectory): KafkaRaftClient {
    const options = this.#options
    const { nodeId, directoryId } = options.identity
    const standalone = { ...STANDALONE_TIMEOUTS, nodeId, directoryId, voters: [nodeId] }
    return new KafkaRaftClient({
      fs: options.fs,
      clock: options.clock,
      random: options.random,
      tail: options.tail,
      deadlines: options.deadlines,
      directory: loaded.metadataDirectory,
      rules: options.cluster?.rules ?? standalone,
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
      failed: (failure) => this.#health.fail(failure),
      report: (report) => options.report(report),
    })
  }

  #newRaftServer(): RaftServer {
    const { identity, clock, deadlines, cluster } = this.#options
    return new RaftServer({
      raft: this.#raft,
      clusterId: identity.clusterId,
      clock,
      deadlines,
      endpointOf: (voterId) => cluster?.endpointOf(voterId),
      listener: cluster?.network.listener ?? 'CONTROLLER',
      requestTimeoutMs: cluster?.network.requestTimeoutMs ?? 0,
    })
  }

  #newActiveController(): ActiveController {
    return new ActiveController({
      ...this.#options,
      raft: this.#raft,
      isOpen: () => this.#isOpen(),
      isReadable: () => this.#isOpen() || this.#health.state === 'starved',
      submitLocally: (kind, request, by, respond) => this.submitLocally(kind, request, by, respond),
      describeQuorum: (request) => this.describeQuorum(request),
    })
  }

  #newOwnRegistrations(): OwnRegistrations {
    return new OwnRegistrations({
      ...this.#options,
      image: () => this.image(),
      latestRegistration: () => this.#local.host.state().brokers.get(this.#options.identity.nodeId),
      submit: (kind, request, respond) =>
        this.controller.submit(kind, request, ALL_PERMISSIONS, respond),
      heartbeat: (request, respond) => this.controller.heartbeat(request, respond),
      flushNow: () => this.#flushNow(),
    })
  }

  /** Starts the Raft client, and closes the log if that fails. */
  #start(): void {
    try {
      this.#raft.start()
    } catch (error) {
      this.#health.close()
      this.#raft.close()
      throw error
    }
  }

  #isOpen(): boolean {
    return this.#health.state === 'open'
  }

  #leaderChanged(): void {
    this.#publisher.reportElection()
    this.#roleChanged()
    this.controller.leaderChanged()
  }

  #roleChanged(): void {
    const { host } = this.#local
    if (this.#raft.isLeader()) {
      host.becomeLeader()
      if (supportsControllerRegistration(host.state())) this.self.registerController()
      return
    }
    host.resign()
    const { leaderId, voterIds } = this.#raft.status()
    if (leaderId < 0) return
    this.#local.follow(leaderId)
    if (voterIds.includes(this.#options.identity.nodeId)) this.self.ensureController()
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
    this.#publisher.resetForSnapshot()
    this.#log.replaceAll([])
    this.#onRecordsReceived(records)
  }

  image(): MetadataImage {
    return this.#publisher.image()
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
    this.#publisher.onImage(listener)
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

  /** Submits a request to the controller on this node, even if another node is the active one. */
  submitLocally<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    permissions: CallPermissions,
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void {
    this.#local.submit(kind, request, permissions, respond)
  }

  /** Returns the metadata to `target`. Reports false unless this node is the active controller. */
  restore(target: MetadataTarget, done: (isRestored: boolean) => void): void {
    this.#local.restore(target, done)
  }

  /** The ID of the data directory. It changes if the disk is replaced. */
  get directoryId(): Uuid {
    return this.#options.identity.directoryId
  }

  /** Call this when a broker's heartbeat connection closes. */
  brokerDisconnected(brokerId: number): void {
    if (this.#raft.isLeader()) this.#local.host.submit({ kind: 'brokerDisconnected', brokerId })
  }

  #flushNow(): void {
    try {
      this.#raft.flushNow()
    } catch (error) {
      this.#health.fail(error)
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
    if (this.#isOpen()) this.#raft.flush()
  }

  /** Hands leadership to another voter before shutdown, if this node is the active controller. */
  transferLeadership(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isOpen()) this.#raft.resign(resolve)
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
    if (!this.isOnlyController()) this.#local.host.resign()
  }

  /**
   * Syncs and closes the log, and fails pending requests. The caller writes the clean shutdown
   * marker.
   */
  close(): LogFailure | undefined {
    if (this.#health.state === 'closed') return undefined
    this.#snapshotTimer.cancel()
    this.controller.close()
    this.server.stop()
    this.#local.host.resign()
    this.#health.close()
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
      this.#health.fail(error)
    }
  }

  #applyCommitted(highWatermark: number): void {
    if (!this.#isOpen()) return
    const delta = this.#publisher.applyCommitted(highWatermark)
    this.#local.host.committed(highWatermark)
    if (delta?.featuresChanged === true) this.#levelChanged()
    if (delta !== undefined) this.self.directoriesMayHaveChanged()
    this.#health.restoreReserve()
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
    if (this.#isOpen()) this.#publisher.snapshotIfDue()
  }

  /** Reopens the log after a full disk. Its unwritten records are lost. */
  #reopen(): unknown {
    const failure = this.#raft.resume()
    if (failure === undefined) this.#log.truncateTo(this.#raft.logEndOffset())
    return failure
  }

  /** Reloads the state machine from the reopened log. */
  #resumed(): void {
    if (this.#raft.isLeader()) this.#local.host.becomeLeader()
    this.#applyCommittedOrFail(this.#raft.highWatermark())
    this.#raft.flush()
  }
}
