// The metadata of the cluster for everybody else in the process: opens the log, runs the controller
// machine over it, publishes images when records are committed, and registers this node. It is the
// only file that knows the machine, its log and the images together.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { ignoresCase, removeCleanShutdown } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import type { LogFailure, LogReport } from '../../../storage/segment/log-failure.ts'
import { Reserve, RESERVE_FILE } from '../../../storage/directory/reserve.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { TailCache } from '../../../storage/segment/tail-cache.ts'
import { MachineHost, type Refusal } from '../machine/host.ts'
import type { DataRecord } from '../raft/batches.ts'
import type { VoterEndpoint } from '../raft/control-records.ts'
import { RaftDriver } from '../raft/driver.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import { START_SETTLED_MS } from '../raft/metadata-copy.ts'
import type { QuorumRules } from '../raft/quorum-rules.ts'
import { RaftServer } from '../raft/server.ts'
import { ActiveController, ALL_RIGHTS, type Answer } from './active-controller.ts'
import type { CallRights } from './call.ts'
import type { CallKind, ReplyTo, RequestTo } from './calls.ts'
import {
  controllerMachine,
  type ControllerInput,
  type ControllerReply,
  type ControllerTypes,
  type ElectionIntervals,
} from './controller.ts'
import {
  describeQuorum,
  type DescribeQuorumRequest,
  type DescribeQuorumResponse,
} from './describe-quorum.ts'
import { supportsControllerRegistration } from './features.ts'
import type { SessionLimits } from './broker-sessions.ts'
import { NO_TOKENS, type TokenRules } from './delegation-tokens.ts'
import type { OpenedIdentity } from './format.ts'
import type { EndpointImage, ImageDelta, MetadataImage } from './image.ts'
import { decoded, loadDirectory, type LoadedDirectory } from './load.ts'
import { MetadataLog } from './metadata-log.ts'
import { OwnRegistrations, type OwnRegistrationsOptions } from './own-registrations.ts'
import { ImagePublisher } from './publisher.ts'
import { encodeRecord } from './record-codec.ts'
import { snapshotRecords } from './snapshot-records.ts'
import type { ConfigValidators } from './validators.ts'

export interface MetadataOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly tail: TailCache
  /** The directory that holds __cluster_metadata-0. */
  readonly directory: string
  readonly identity: OpenedIdentity
  /** What the directory holds, where that is known already. */
  readonly loaded?: LoadedDirectory | undefined
  readonly validators: ConfigValidators
  readonly limits: LogLimits
  /** metadata.log.max.record.bytes.between.snapshots and metadata.log.max.snapshot.interval.ms. */
  readonly snapshotBytes: number
  readonly snapshotIntervalMs: number
  /** Other nodes, and how to reach them; without it there is only this one. */
  readonly cluster?: ClusterOptions | undefined
  readonly maxOpenRequests: number
  /** Without them delegation tokens are switched off. */
  readonly tokens?: TokenRules | undefined
  /** False while a start would need what the records since the last snapshot say, and no snapshot
   * does: which topics were deleted. */
  mayForget?(): boolean
  logDirectories: OwnRegistrationsOptions['logDirectories']
  /** Where this node's controller listens; empty where its port is not open. */
  readonly controllerEndpoints: readonly EndpointImage[]
  /** The same for other machines, as the log names it from kraft.version 1 on. */
  readonly voterEndpoints?: readonly VoterEndpoint[] | undefined
  /** The controller has stopped for good: the log cannot be written, or an invariant broke. */
  failed(error: unknown): void
  /** The log lacks room. Nothing is decided until `resume` succeeds; what is published stays. */
  starved(log: StarvedLog, failure: unknown): void
  /** Whoever waited for a reply could not take it. */
  unexpected(error: unknown): void
  report(report: LogReport): void
}

export interface ClusterOptions {
  readonly rules: QuorumRules
  readonly network: QuorumNetwork
  /** Where the controller of that voter listens. */
  endpointOf(voterId: number): VoterEndpoint | undefined
  readonly requestTimeoutMs: number
  readonly sessions: SessionLimits
  readonly elections: ElectionIntervals
}

/** What goes on when somebody finds that there is room again. */
export interface StarvedLog {
  readonly name: string
  isWaiting(): boolean
  /** Returns why it cannot go on. */
  resume(): unknown
}

export type ImageListener = (image: MetadataImage, delta: ImageDelta) => void
/** Given up when the log finds no room, so that topics can be deleted on a full disk, and a start
 * on one goes on: enough for some hundred changes. */
const RESERVE_BYTES = 64 * 1024

interface Call {
  readonly answer: Answer<ControllerReply>
  /** The broker whose heartbeat it is. */
  readonly heartbeatOf: number | undefined
}

export class Metadata {
  readonly #options: Omit<MetadataOptions, 'loaded'>
  readonly #raft: RaftDriver
  readonly #log: MetadataLog
  readonly #publisher: ImagePublisher
  readonly #host: MachineHost<ControllerTypes<Call>>
  /** The last leader of the quorum that was not this node; -1 while unknown. */
  #otherLeaderId = -1
  /** For other nodes. */
  readonly server: RaftServer
  readonly #listeners: ImageListener[] = []
  readonly #deleted = new Set<Uuid>()
  readonly #reserve: Reserve
  #hasReserve = false
  #state: 'open' | 'starved' | 'failed' | 'closed' = 'open'
  readonly #settled: Alarm
  readonly controller: ActiveController
  /** What this node is registered as. */
  readonly self: OwnRegistrations

  /** Opens and leads. Throws StartFailure before it has written a byte, or LogFailure. */
  static open(options: MetadataOptions): Metadata {
    return new Metadata(options)
  }

  private constructor({ loaded: known, ...options }: MetadataOptions) {
    this.#options = options
    const { fs, clock, deadlines, random, identity, validators } = options
    const { nodeId } = identity
    const loaded =
      known ??
      loadDirectory(fs, options.directory, identity, { voters: options.cluster?.rules.voters })
    for (const { record } of loaded.records) {
      if (record.name === 'RemoveTopicRecord') this.#deleted.add(record.value.topicId)
    }
    // From here on the directory is written to: its last stop counts no longer.
    removeCleanShutdown(fs, options.directory)
    this.#publisher = new ImagePublisher(identity.clusterId)
    const { directoryId } = identity
    const rules = options.cluster?.rules ?? { ...ALONE, nodeId, directoryId, voters: [nodeId] }
    const isCaseIgnored = ignoresCase(fs, options.directory)
    this.#raft = new RaftDriver({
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
      committed: (highWatermark) => this.#tryCommitted(highWatermark),
      leaderChanged: () => this.#leaderChanged(),
      received: (records) => this.#received(records),
      cutOff: (endOffset) => this.#log.cutOff(endOffset),
      replaced: (records) => this.#replaced(records),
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
    const kraftVersionNow = (): number => this.#raft.voters.now().kraftVersion
    this.#host = new MachineHost({
      machine: controllerMachine<Call>({
        clusterId: identity.clusterId,
        nodeId: identity.nodeId,
        validators,
        bootstrapRecords: loaded.bootstrapRecords,
        voterIds: () => this.#raft.status().voterIds,
        get kraftVersion() {
          return kraftVersionNow()
        },
        mayNameVoters: () => this.server.changes.mayNameVoters(),
        ignoresCase: isCaseIgnored,
        nextOffset: () => this.#raft.logEndOffset(),
        sessions: options.cluster?.sessions ?? NO_SESSIONS,
        predecessor: () => this.#otherLeaderId,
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
      answer: (call, reply) => this.#answer(call, reply),
      send: () => this.server.changes.nameVoters(),
      refuse: (call, why) => call.answer({ refused: this.#refusalCode(why) }),
      broken: (error) => this.#fail(error),
      unexpected: (error) => options.unexpected(error),
      maxOpenRequests: options.maxOpenRequests,
    })
    this.server = new RaftServer({
      driver: this.#raft,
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
      submitHere: (kind, request, by, answer) => this.submitHere(kind, request, by, answer),
      describeQuorum: (request) => this.describeQuorum(request),
    })
    this.self = new OwnRegistrations({
      ...options,
      image: () => this.image(),
      decided: () => this.#host.state().brokers.get(nodeId),
      submit: (kind, request, answer) => this.controller.submit(kind, request, ALL_RIGHTS, answer),
      heartbeat: (request, answer) => this.controller.heartbeat(request, answer),
      flushNow: () => this.#flushNow(),
    })
    this.#reserve = new Reserve(fs, join(options.directory, RESERVE_FILE), RESERVE_BYTES)
    if (fs.space(options.directory).usableBytes < RESERVE_BYTES) this.#reserve.giveUp()
    this.#start()
    this.#hasReserve = this.#reserve.keep()
    const settledAt = clock.monotonic() + START_SETTLED_MS
    this.#settled = clock.at(settledAt, () => this.#snapshotIfDue())
  }

  /** Lets go of the log when it cannot take part in the quorum. */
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
    this.#roleChanged()
    this.controller.changed()
  }

  #roleChanged(): void {
    if (this.#raft.isLeader()) {
      this.#host.lead()
      if (supportsControllerRegistration(this.#host.state())) this.self.registerController()
      return
    }
    this.#host.resign()
    const { leaderId, voterIds } = this.#raft.status()
    if (leaderId >= 0) this.#otherLeaderId = leaderId
    const isVoter = voterIds.includes(this.#options.identity.nodeId)
    if (isVoter && leaderId >= 0) this.self.ensureController()
  }

  #received(records: readonly DataRecord[]): void {
    const logged = records.map((data) => ({
      record: decoded(data),
      offset: data.offset,
      epoch: data.epoch,
    }))
    this.#log.add(logged, records.at(-1)?.timestampMs)
  }

  /** The leader sent a snapshot in place of the log: whatever is not in it is gone. */
  #replaced(records: readonly DataRecord[]): void {
    this.#publisher.startOver()
    this.#log.replaced([])
    this.#received(records)
  }

  image(): MetadataImage {
    return this.#publisher.image()
  }

  /** Of a topic that is not there: the log that was loaded said so, since its last snapshot. */
  wasDeleted(topicId: Uuid): boolean {
    return this.#deleted.has(topicId) && !this.image().topicsById.has(topicId)
  }

  /** Why the log takes nothing; undefined while it does. */
  failure(): LogFailure | undefined {
    return this.#raft.failure()
  }

  /** Called with each new image before the answers that it contains leave. */
  onImage(listener: ImageListener): void {
    this.#listeners.push(listener)
  }

  /** Of this process as a broker; -1 before it has registered. */
  brokerEpoch(): number {
    return this.self.brokerEpoch
  }

  /** The quorum is this node alone: it leads without asking anybody. */
  isOnlyController(): boolean {
    const { voterIds } = this.#raft.status()
    return voterIds.length === 1 && voterIds[0] === this.#options.identity.nodeId
  }

  /** Asks this node, which refuses with NOT_CONTROLLER where it is not the active controller. */
  submitHere<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    rights: CallRights,
    answer: Answer<ReplyTo<Kind>>,
  ): void {
    if (this.#state !== 'open') {
      answer({ refused: this.#refusalCode('not-leader') })
      return
    }
    const heartbeatOf = kind === 'brokerHeartbeat' ? brokerOf(request) : undefined
    const token: Call = { answer, heartbeatOf }
    const input = { kind, token, request, rights } as unknown as ControllerInput<Call>
    this.#host.submit(input, token)
  }

  #answer({ answer, heartbeatOf: brokerId }: Call, reply: ControllerReply): void {
    answer(reply)
    if (brokerId !== undefined) this.#host.submit({ kind: 'brokerAnswered', brokerId })
  }

  /** Of the log directory: another one when its disk was replaced. */
  get directoryId(): Uuid {
    return this.#options.identity.directoryId
  }

  /** A connection over which a broker told the active controller that it lives was closed. */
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

  /** As this node sees the quorum: only its leader knows how far the others are. */
  describeQuorum(request: DescribeQuorumRequest): DescribeQuorumResponse {
    const { clock, cluster, controllerEndpoints, identity } = this.#options
    return describeQuorum(request, {
      status: this.#raft.status(),
      nodeId: identity.nodeId,
      voters: this.#raft.voters.now().voters,
      endpointsOf: (voterId) =>
        voterId === identity.nodeId
          ? controllerEndpoints
          : [cluster?.endpointOf(voterId)].flatMap((endpoint) => endpoint ?? []),
      now: clock.now(),
      monotonic: clock.monotonic(),
    })
  }

  /** End of turn: starts to sync what this turn appended. Does nothing when there is nothing. */
  flush(): void {
    if (this.#state === 'open') this.#raft.flush()
  }

  /** Before a stop: another voter becomes the active controller, if this node is it. */
  handOver(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#state === 'open') this.#raft.resign(resolve)
      else resolve()
    })
  }

  /** Syncs and closes the log; what waits is refused. The clean marker is the caller's to write. */
  close(): LogFailure | undefined {
    if (this.#state === 'closed') return undefined
    this.#settled.cancel()
    this.controller.close()
    this.server.stop()
    this.#host.resign()
    this.#state = 'closed'
    return this.#raft.close()
  }

  /** Records that do not fit the image, or a listener that broke: the next ones would not
   * either. */
  #tryCommitted(highWatermark: number): void {
    try {
      this.#committed(highWatermark)
    } catch (error) {
      this.#fail(error)
    }
  }

  #committed(highWatermark: number): void {
    if (this.#state !== 'open') return
    const epoch = this.#raft.leaderEpoch()
    this.#log.takeCommitted(highWatermark, ({ record, offset, epoch: ofRecord }) =>
      this.#publisher.replay(record, offset, ofRecord),
    )
    this.#publisher.advance(highWatermark - 1, epoch)
    // An image of long ago would have this broker delete logs that are in use by now.
    const published = this.#raft.isCaughtUp() ? this.#publisher.publish() : undefined
    if (published !== undefined) {
      this.#log.published()
      for (const listener of this.#listeners) listener(published.image, published.delta)
    }
    this.#host.committed(highWatermark)
    if (published?.delta.featuresChanged === true) this.#levelChanged()
    if (published !== undefined) this.self.directoriesMayHaveChanged()
    if (!this.#hasReserve) this.#hasReserve = this.#reserve.keep()
    this.#snapshotIfDue()
  }

  /** Below a certain level controllers are not registered. */
  #levelChanged(): void {
    const isVoter = this.#raft.status().voterIds.includes(this.#options.identity.nodeId)
    if (isVoter && supportsControllerRegistration(this.image())) this.self.ensureController()
    this.self.levelChanged()
  }

  #snapshotIfDue(): void {
    if (this.#state !== 'open' || !this.#raft.copy.snapshotDue()) return
    if (this.#options.mayForget?.() === false) return
    const image = this.image()
    const id = { endOffset: image.offset + 1, epoch: image.epoch }
    // A voter that waits for a majority knows no more than its newest snapshot, or nothing yet.
    if (id.endOffset <= (this.#raft.copy.newestSnapshot?.endOffset ?? 0)) return
    this.#raft.writeSnapshot(id, encoded(image), this.#log.lastTimestampMs())
  }

  #refusalCode(why: Refusal): number {
    if (why === 'full') return errors.REQUEST_TIMED_OUT
    return this.#state === 'starved' ? errors.KAFKA_STORAGE_ERROR : errors.NOT_CONTROLLER
  }

  /** What was decided and not written is gone: the machine starts over from what the log holds. */
  #resume(): unknown {
    const failure = this.#raft.resume()
    if (failure !== undefined) return failure
    this.#log.cutOff(this.#raft.logEndOffset())
    this.#state = 'open'
    if (this.#raft.isLeader()) this.#host.lead()
    this.#tryCommitted(this.#raft.highWatermark())
    this.#raft.flush()
    return undefined
  }

  /** The reserve first: it is there for this. Without it somebody tells when there is room. */
  #awaitRoom(failure: unknown): void {
    if (this.#state !== 'starved') return
    const isGivenUp = this.#hasReserve && this.#reserve.giveUp()
    this.#hasReserve = false
    if (isGivenUp && this.#resume() === undefined) return
    const isWaiting = (): boolean => this.#state === 'starved'
    const resume = (): unknown => this.#resume()
    this.#options.starved({ name: 'the metadata log', isWaiting, resume }, failure)
  }

  #fail(error: unknown): void {
    if (this.#state !== 'open') return
    if (shortageOf(error) !== undefined) {
      this.#state = 'starved'
      this.#host.resign()
      this.#options.clock.endOfTurn(() => this.#awaitRoom(error))
      return
    }
    this.#state = 'failed'
    // Who is refused next may want to say why.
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
/** The only broker leads everything already. */
const NO_ELECTIONS = { balanceMs: Infinity, uncleanMs: Infinity }
/** Times of a quorum that asks nobody. */
const ALONE = { electionTimeoutMs: 1000, electionBackoffMaxMs: 1000, fetchTimeoutMs: 2000 }

function* encoded(image: MetadataImage): Generator<Uint8Array, void> {
  for (const record of snapshotRecords(image)) yield encodeRecord(record)
}
