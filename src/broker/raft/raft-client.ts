// Runs one node of the metadata quorum, like Apache Kafka's KafkaRaftClient. It applies the state
// transitions of quorum.ts to this node's copy of the log. It persists quorum-state before sending
// anything that depends on a new epoch or vote, appends LeaderChange when elected, counts its own
// records only after an fsync, and sends the requests that the current state requires. It does not
// interpret data records.
import { assert, BrokenInvariant } from '../../../base/assert.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { ControlRecord } from '../../../protocol/records/index.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { Link } from '../../net/link.ts'
import type { DataRecord } from './batches.ts'
import { controlBatch, leaderChangeRecord, type VoterEndpoint } from './control-records.ts'
import { assertTransition } from './invariants.ts'
import { type RaftLogOptions, KafkaRaftLog } from './raft-log.ts'
import { QuorumStateStore } from './quorum-state-store.ts'
import type { Peers } from './progress.ts'
import * as rules from './quorum.ts'
import type { Quorum } from './quorum.ts'
import type { QuorumNetwork } from './quorum-network.ts'
import type { QuorumRules } from './quorum-rules.ts'
import { RaftFollower } from './follower.ts'
import { VoterSelfUpdater } from './voter-self-updater.ts'
import { sendToVoter } from './requests.ts'
import { dataBatch, type SnapshotId } from './snapshot.ts'
import { CurrentVoters } from './current-voters.ts'
import type { ControlRecordAtOffset, VotersAt } from './voter-history.ts'
import { endpointOn, directoryIdIfKnown } from './voter-set.ts'

export interface RaftOptions extends Omit<RaftLogOptions, 'isShared'> {
  /** Called when the log cannot be written, or when it is not safe to continue. */
  readonly failed: (error: Error) => void
  readonly deadlines: Deadlines
  /**
   * The quorum settings with the configured voters, which apply until the log contains a voter set.
   */
  readonly rules: QuorumRules
  /** The endpoints of this node's controller. Empty if it has no listener. */
  readonly endpoints: readonly VoterEndpoint[]
  readonly network?: QuorumNetwork | undefined
  /** Called when the high watermark advances. The call never happens from within `append`. */
  committed(highWatermark: number): void
  /**
   * Called when the epoch, leader or role changes. A new leader has already appended its
   * LeaderChange record.
   */
  leaderChanged(): void
  /** Called with the records that were fetched from the leader and appended to the log. */
  received(records: readonly DataRecord[]): void
  /**
   * Called after the log was truncated to `endOffset` because it diverged from the leader's log.
   */
  truncated(endOffset: number): void
  /** Called after a snapshot with these records has replaced the whole log. */
  replaced(records: readonly DataRecord[]): void
}

export interface RaftStatus {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly logEndOffset: number
  readonly voterIds: readonly number[]
  readonly kraftVersion: number
  /** The progress of the other replicas. Empty unless this node is the leader. */
  readonly peers: Peers
}

/** How long a stopping leader tries to notify its successors. */
const RESIGNATION_MS = 500
/** The backoff after a failed write of quorum-state. */
const BLOCKED_MS = 100
const NO_PEERS: Peers = new Map()

export class KafkaRaftClient {
  readonly log: KafkaRaftLog
  readonly voters: CurrentVoters
  readonly #options: RaftOptions
  #quorum: Quorum | undefined
  /** Set by start(). */
  #stateStore!: QuorumStateStore
  /** The last epoch in which this process became the leader. */
  #openedEpoch = -1
  #notified = { epoch: -1, leaderId: -1, role: '', highWatermark: -1 }
  #isNotifying = false
  #follower: RaftFollower | undefined
  #selfUpdater: VoterSelfUpdater | undefined
  readonly #links = new Map<string, Link>()
  /** The voters that have a request from `requestTo` in flight or waiting for a retry. */
  readonly #requested = new Set<number>()
  #alarm: Deadline | undefined
  #isSyncing = false
  /** After a failed write of quorum-state, no timeout fires before this time. */
  #blockedUntil = -Infinity
  /** The callbacks of fetches from other nodes that are waiting for new data. */
  readonly #fetchWaiters = new Set<() => void>()

  /** Opens the log and truncates an incomplete last batch. Throws LogFailure. */
  constructor(options: RaftOptions) {
    const { scanned, network } = options
    this.#options = options
    this.voters = new CurrentVoters(options, scanned.voters)
    this.log = new KafkaRaftLog({ ...options, isShared: network !== undefined })
  }

  /** Joins the quorum. A sole voter is the leader when this method returns. */
  start(): void {
    const { scanned, network } = this.#options
    const { quorumState, lastEpoch } = scanned
    const stored = {
      epoch: quorumState?.leaderEpoch ?? 0,
      leaderId: quorumState?.leaderId ?? -1,
      votedId: quorumState?.votedId ?? -1,
      votedDirectoryId: directoryIdIfKnown(quorumState?.votedDirectoryId),
      isNew: quorumState?.isNew === true,
    }
    const { epoch, offset } = this.log.end
    const end = { epoch: Math.max(epoch, lastEpoch), offset }
    const known = { ...stored, lacksLeaderAddress: this.#leaderIfReachable(stored.leaderId) < 0 }
    const opened = rules.openQuorum(this.rules, known, end, this.#stepContext())
    if (network !== undefined) {
      this.#follower = new RaftFollower(this, { ...this.#options, network })
      const periodMs = this.rules.fetchTimeoutMs
      this.#selfUpdater = new VoterSelfUpdater(this, { ...network, ...this.#options, periodMs })
    }
    this.#stateStore = new QuorumStateStore(
      { ...this.#options, isShared: network !== undefined },
      stored,
    )
    this.#transitionTo(opened)
  }

  /** The quorum settings with the current voters. */
  get rules(): QuorumRules {
    return this.voters.rules
  }

  get quorum(): Quorum {
    assert(this.#quorum !== undefined, 'the Raft client must be started first')
    return this.#quorum
  }

  /** Whether this node has everything that was committed when it last heard from the leader. */
  isCaughtUp(): boolean {
    return this.isLeader() || this.highWatermark() >= (this.#follower?.leaderHighWatermark ?? 0)
  }

  /** Whether this node has a network for reaching other nodes. */
  hasNetwork(): boolean {
    return this.#options.network !== undefined
  }

  isLeader(): boolean {
    return this.#quorum?.role.name === 'leader'
  }

  /**
   * Appends the values as one atomic batch. The `committed` callback reports when they are
   * committed.
   */
  append(
    values: readonly Uint8Array[],
  ): { readonly firstOffset: number; readonly lastOffset: number } | { readonly failure: string } {
    assert(this.isLeader(), 'only the leader may append')
    const { failure } = this.log
    if (failure !== undefined) return { failure: failure.message }
    if (!this.log.isOpen) return { failure: 'the metadata log is closed' }
    const { epoch } = this.quorum
    const baseOffset = this.log.end.offset
    const timestampMs = this.#options.clock.now()
    this.log.append(dataBatch(values, { baseOffset, epoch, timestampMs }), epoch)
    this.logEndChanged()
    return { firstOffset: baseOffset, lastOffset: this.log.end.offset - 1 }
  }

  /** Returns the error that prevents writes to the log, or undefined if there is none. */
  failure(): LogFailure | undefined {
    return this.log.failure
  }

  /**
   * Resumes the log after a full disk, without the records that could not be written. A standalone
   * node keeps its epoch, because those records were never committed. Returns the error if the log
   * cannot resume.
   */
  resume(): LogFailure | undefined {
    const failure = this.log.resume()
    if (failure !== undefined) return failure
    this.logTruncated()
    // Other nodes may have fetched the lost records, so their offsets may be reused only in a new
    // epoch.
    if (this.#options.network !== undefined) {
      this.step((quorum, context) => rules.resign(this.rules, quorum, context))
    }
    return undefined
  }

  /**
   * Makes appended records available to followers, and starts an fsync unless one is in progress.
   * Called at the end of each tick.
   */
  flush(): void {
    if (!this.log.isOpen || this.log.syncedOffset === this.log.end.offset) return
    if (this.#fetchWaiters.size > 0 && this.log.write() === undefined) this.wakeFetchWaiters()
    if (this.#isSyncing) return
    this.#isSyncing = true
    this.log.syncLater((failure) => {
      this.#isSyncing = false
      if (failure !== undefined) this.#options.failed(failure)
      else this.#synced()
    })
  }

  /**
   * Syncs the log synchronously. Used at startup, when blocking delays no other work. Throws
   * LogFailure.
   */
  flushNow(): void {
    const failure = this.log.sync()
    if (failure !== undefined) throw failure
    this.#synced()
  }

  highWatermark(): number {
    return Math.max(0, this.#quorum?.highWatermark ?? 0)
  }

  leaderEpoch(): number {
    return this.#quorum?.epoch ?? this.#options.scanned.lastEpoch
  }

  logEndOffset(): number {
    return this.log.end.offset
  }

  /** See `RaftFollower.conflict`. */
  conflictWithLeader(): string | undefined {
    return this.#follower?.conflict
  }

  isFetchDenied(): boolean {
    return this.#follower?.isDenied === true
  }

  status(): RaftStatus {
    const { role, leaderId } = this.quorum
    return {
      leaderId,
      leaderEpoch: this.leaderEpoch(),
      highWatermark: rules.reportedHighWatermark(this.quorum),
      logEndOffset: this.logEndOffset(),
      voterIds: this.rules.voters,
      kraftVersion: this.voters.latest().kraftVersion,
      peers: role.name === 'leader' ? role.peers : NO_PEERS,
    }
  }

  /**
   * Writes `values` incrementally as the snapshot `id`, then deletes the log prefix and snapshots
   * that are no longer needed.
   */
  writeSnapshot(
    id: SnapshotId,
    values: Iterator<Uint8Array>,
    lastContainedLogTimestamp: number,
  ): void {
    assert(id.endOffset <= this.highWatermark(), 'a snapshot may contain only committed records')
    assert(
      id.epoch === this.log.epochAt(id.endOffset - 1),
      "a snapshot has its last record's epoch",
    )
    const { kraftVersion, voters } = this.voters.before(id.endOffset)
    const info = { lastContainedLogTimestamp, voters: kraftVersion > 0 ? voters : undefined }
    this.log.writeSnapshot({ ...info, id }, values)
    this.voters.dropBefore(id.endOffset)
  }

  /**
   * Resigns as leader. `done` is called once another voter has been notified, or after a timeout.
   * It is called immediately if there is no leadership to hand over.
   */
  resign(done: () => void): void {
    this.step((quorum, context) => rules.resign(this.rules, quorum, context))
    if (this.quorum.role.name !== 'resigned') return done()
    const { deadlines, clock } = this.#options
    const until = clock.monotonic() + RESIGNATION_MS
    const check = (): void => {
      const { role } = this.quorum
      const isNotified = role.name !== 'resigned' || role.informed.length > 0
      if (isNotified || clock.monotonic() >= until) done()
      else deadlines.set(clock.monotonic() + 1, check)
    }
    check()
  }

  /** Syncs and closes the log, and closes all connections to other nodes. */
  close(): LogFailure | undefined {
    if (this.#alarm !== undefined) this.#options.deadlines.cancel(this.#alarm)
    this.#follower?.stop()
    for (const link of this.#links.values()) link.close()
    const failure = this.log.close()
    this.wakeFetchWaiters()
    return failure
  }

  // The following methods are used by the follower and by the handlers of Raft requests.

  /**
   * Applies the state transition `next`. Returns false, and leaves the state unchanged, if the log
   * is not open or the new state could not be persisted.
   */
  step(next: (quorum: Quorum, context: rules.StepContext) => Quorum): boolean {
    if (!this.log.isOpen) return false
    const before = this.quorum
    try {
      const after = next(before, this.#stepContext())
      return after === before || this.#transitionTo(after)
    } catch (error) {
      if (error instanceof BrokenInvariant) this.#options.failed(error)
      throw error
    }
  }

  /** Processes the epoch and leader that another node reported. A second leader stops this node. */
  observeLeader(response: { readonly leaderEpoch: number; readonly leaderId: number }): void {
    const epoch = response.leaderEpoch
    const leaderId = this.#leaderIfReachable(response.leaderId)
    if (rules.namesSecondLeader(this.quorum, { epoch, leaderId })) {
      const both = `nodes ${this.quorum.leaderId} and ${leaderId} are both leaders in epoch ${epoch}`
      const cause = 'a controller has probably lost its quorum-state file'
      return this.#options.failed(new Error(`${both} of the metadata quorum; ${cause}`))
    }
    this.step((quorum, context) =>
      rules.observeLeader(this.rules, quorum, { epoch, leaderId }, context),
    )
  }

  /**
   * Call this when another node has rejected the cluster ID. As in Apache Kafka, that never stops a
   * node that has already been in contact with its own quorum.
   */
  clusterIdRejected(): void {
    if (this.quorum.highWatermark < 0) this.#options.network?.clusterIdRejected?.()
  }

  /** Records the address of a node from the endpoints that it reported. */
  recordAddress(leaderId: number, endpoints: readonly VoterEndpoint[]): void {
    const { network } = this.#options
    const endpoint = network && (endpointOn(endpoints, network.listener) ?? endpoints[0])
    if (endpoint === undefined) return
    network?.recordAddress(leaderId, { host: endpoint.host, port: endpoint.port })
  }

  /**
   * Treats a leader as unknown (-1) until its address is known. A later response will contain the
   * leader's ID together with its address.
   */
  #leaderIfReachable(leaderId: number): number {
    const { network, rules: own } = this.#options
    const isKnown = leaderId === own.nodeId || network?.isKnown(leaderId) !== false
    return isKnown ? leaderId : -1
  }

  /** Call this when the end of the local log has changed. */
  logEndChanged(): void {
    this.step((quorum) => rules.logEndChanged(quorum, this.log.end))
  }

  /** Call this after a truncation, which may also have removed voter changes. */
  logTruncated(): void {
    if (this.voters.truncateTo(this.log.end.offset)) this.#votersChanged()
    this.logEndChanged()
  }

  /**
   * Appends one batch of control records, which take effect immediately. Returns the last offset,
   * or undefined if the log is not writable.
   */
  appendControlRecords(records: readonly ControlRecord[]): number | undefined {
    assert(this.isLeader(), 'only the leader may append')
    if (this.log.failure !== undefined || !this.log.isOpen) return undefined
    const { epoch } = this.quorum
    const baseOffset = this.log.end.offset
    const place = { baseOffset, epoch, timestampMs: this.#options.clock.now() }
    this.log.append(controlBatch(records, place), epoch)
    this.logEndChanged()
    this.controlRecordsAdded(records.map((record, i) => ({ record, offset: baseOffset + i })))
    return baseOffset + records.length - 1
  }

  /** Call this after control records were appended to the log. */
  controlRecordsAdded(records: readonly ControlRecordAtOffset[]): void {
    if (this.voters.add(records)) this.#votersChanged()
  }

  /** Call this after a snapshot with this voter set has replaced the log. */
  votersReplaced(voters: VotersAt): void {
    this.voters.replace(voters)
    this.#votersChanged()
  }

  #votersChanged(): void {
    this.step((quorum, context) => rules.votersChanged(this.rules, quorum, context))
  }

  /**
   * Calls `run` once, when there are new records to fetch, the high watermark advances, the leader
   * changes or the client closes. `removeFetchWaiter` cancels the call.
   */
  addFetchWaiter(run: () => void): void {
    this.#fetchWaiters.add(run)
  }

  removeFetchWaiter(run: () => void): void {
    this.#fetchWaiters.delete(run)
  }

  /** Runs all callbacks that were registered with `addFetchWaiter`. */
  wakeFetchWaiters(): void {
    const waiting = [...this.#fetchWaiters]
    this.#fetchWaiters.clear()
    for (const run of waiting) run()
  }

  linkTo(voterId: number, purpose: 'votes' | 'fetches'): Link {
    const key = `${purpose} ${voterId}`
    const known = this.#links.get(key)
    if (known !== undefined) return known
    const { network } = this.#options
    assert(network !== undefined, 'a standalone node must not connect to other voters')
    // A follower always has a fetch in flight, so losing that connection suggests that the leader
    // is gone.
    const lost = (): void => {
      if (this.quorum.leaderId === voterId) this.step(rules.handleLeaderDisconnect)
    }
    const link = network.linkTo(voterId, purpose === 'fetches' ? lost : undefined)
    this.#links.set(key, link)
    return link
  }

  #stepContext(): rules.StepContext {
    const { clock, random } = this.#options
    return { now: clock.monotonic(), random: () => random.float() }
  }

  #transitionTo(next: Quorum): boolean {
    assertTransition(this.rules.nodeId, this.#quorum, next)
    // Persist the state first, because other nodes must not learn of a state that a crash could
    // undo.
    if (!this.#tryPersist(rules.durableState(next))) return false
    this.#quorum = next
    if (next.role.name === 'leader' && this.#openedEpoch < next.epoch) {
      this.#openedEpoch = next.epoch
      this.#openEpoch()
    }
    // A callback below may trigger another transition. The outer call then delivers its
    // notifications, so that callbacks are never nested.
    if (this.#isNotifying) return true
    this.#isNotifying = true
    try {
      while (this.#notifyChange()) this.wakeFetchWaiters()
    } finally {
      this.#isNotifying = false
    }
    if (!this.log.isOpen) return true
    if (rules.isRemovedLeader(this.rules, this.quorum)) {
      return this.step((quorum, context) => rules.resign(this.rules, quorum, context))
    }
    this.#scheduleTimeout(this.quorum)
    this.#sendQuorumRequests()
    this.#follower?.poll()
    this.#selfUpdater?.poll()
    return true
  }

  /**
   * Reports one pending change through `leaderChanged` or `committed`. Returns false if there was
   * none.
   */
  #notifyChange(): boolean {
    const { epoch, leaderId, role, highWatermark } = this.quorum
    const notified = this.#notified
    this.#notified = { epoch, leaderId, role: role.name, highWatermark }
    if (notified.epoch !== epoch || notified.leaderId !== leaderId || notified.role !== role.name) {
      // The high watermark is reported separately, in the next call.
      this.#notified.highWatermark = notified.highWatermark
      this.#options.leaderChanged()
      return true
    }
    if (highWatermark === notified.highWatermark) return false
    this.#options.committed(highWatermark)
    return true
  }

  /**
   * Persists the state and returns whether that succeeded. Throws instead during startup and on a
   * standalone node, where no other node can take over.
   */
  #tryPersist(state: rules.DurableQuorum): boolean {
    if (this.#stateStore.hasStored(state)) return true
    const { network, directory, clock, failed } = this.#options
    const voters = this.voters.latest().kraftVersion === 0 ? this.rules.voters : undefined
    try {
      this.#stateStore.persist(state, voters)
      return true
    } catch (error) {
      if (network === undefined || this.#quorum === undefined) throw error
      this.#blockedUntil = clock.monotonic() + BLOCKED_MS
      failed(new LogFailure(directory, 'write', error))
      return false
    }
  }

  /**
   * Appends LeaderChange, the first record of an epoch. Nothing new can be committed before it. The
   * batch also includes the voter records from `CurrentVoters.recordsToAppend`, if there are any.
   */
  #openEpoch(): void {
    const { nodeId, voters } = this.rules
    this.appendControlRecords([
      leaderChangeRecord(nodeId, voters),
      ...this.voters.recordsToAppend(),
    ])
  }

  #synced(): void {
    const { syncedOffset } = this.log
    this.step((quorum) => rules.logSynced(this.rules, quorum, syncedOffset))
    this.flush()
  }

  #scheduleTimeout(quorum: Quorum): void {
    const { deadlines, clock } = this.#options
    if (this.#alarm !== undefined) deadlines.cancel(this.#alarm)
    this.#alarm = undefined
    const isShared = this.#options.network !== undefined
    const due = rules.nextTimeoutAt(quorum)
    // A leader wakes up periodically to check for silent voters.
    const check = clock.monotonic() + rules.beginIntervalMs(this.rules)
    const next = isShared && quorum.role.name === 'leader' ? Math.min(due, check) : due
    const at = Math.max(next, this.#blockedUntil)
    if (at === Infinity) return
    this.#alarm = deadlines.set(at, () => {
      this.#alarm = undefined
      this.step((now, context) => rules.handleTimeout(this.rules, now, context))
      if (this.#alarm === undefined && this.log.isOpen) this.#scheduleTimeout(this.quorum)
      this.#sendQuorumRequests()
    })
  }

  #sendQuorumRequests(): void {
    const { network, clock, deadlines } = this.#options
    if (network === undefined || !this.log.isOpen) return
    for (const voter of this.rules.voters) {
      if (this.#requested.has(voter)) continue
      const request = rules.requestTo(this.rules, this.quorum, voter, clock.monotonic())
      if (request === undefined) continue
      this.#requested.add(voter)
      const again = (): void => {
        this.#requested.delete(voter)
        this.#sendQuorumRequests()
      }
      sendToVoter(this, { ...network, ...this.#options, voter, request }, (hasResponse) => {
        if (hasResponse) again()
        else deadlines.set(clock.monotonic() + network.retryBackoffMs, again)
      })
    }
  }
}
