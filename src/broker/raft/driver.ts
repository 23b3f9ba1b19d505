// Runs one node of the metadata quorum: carries out what the rules (quorum.ts) decide over this
// node's copy of the log. It writes quorum-state before anything that follows from a new epoch or
// vote leaves, appends LeaderChange when this node was elected, counts its own records only after
// their fsync, and keeps the requests in flight that the state asks for. What a record means is
// unknown here.
import { assert } from '../../../base/assert.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { ControlRecord } from '../../../protocol/records/index.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { Link } from '../../net/link.ts'
import type { DataRecord } from './batches.ts'
import { controlBatch, leaderChangeRecord, type VoterEndpoint } from './control-records.ts'
import { type CopyOptions, MetadataCopy } from './metadata-copy.ts'
import { KeptQuorum } from './kept-quorum.ts'
import type { Peers } from './progress.ts'
import * as rules from './quorum.ts'
import type { Quorum } from './quorum.ts'
import type { QuorumNetwork } from './quorum-network.ts'
import type { QuorumRules } from './quorum-rules.ts'
import { RaftFollower } from './follower.ts'
import { OwnVote } from './own-vote.ts'
import { askVoter } from './requests.ts'
import { dataBatch, type SnapshotId } from './snapshot.ts'
import { ValidVoters } from './valid-voters.ts'
import type { PlacedControl, VotersAt } from './voter-history.ts'
import { endpointOn, orUnknown } from './voter-set.ts'

export interface RaftOptions extends Omit<CopyOptions, 'isShared'> {
  readonly deadlines: Deadlines
  /** With the voters of the configuration, which vote as long as the log names none. */
  readonly rules: QuorumRules
  /** Where this node's controller listens; empty where its port is not open. */
  readonly endpoints: readonly VoterEndpoint[]
  readonly network?: QuorumNetwork | undefined
  /** Committed up to here (exclusive); called from a later turn than the append. */
  committed(highWatermark: number): void
  /** Another epoch, leader or role. A new leader has its LeaderChange record in the log already. */
  leaderChanged(): void
  /** Records that the leader sent, now at the end of this node's log. */
  received(records: readonly DataRecord[]): void
  /** The leader does not have what was here from `endOffset` on. */
  cutOff(endOffset: number): void
  /** A snapshot with these records replaced everything. */
  replaced(records: readonly DataRecord[]): void
}

export interface RaftStatus {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly logEndOffset: number
  readonly voterIds: readonly number[]
  readonly kraftVersion: number
  /** What the leader knows of other nodes; empty elsewhere. */
  readonly peers: Peers
}

/** A leader that stops tries for so long to name its successors. */
const RESIGNATION_MS = 500
/** Before quorum-state is written again where that has failed. */
const BLOCKED_MS = 100
const NO_PEERS: Peers = new Map()

export class RaftDriver {
  readonly copy: MetadataCopy
  readonly voters: ValidVoters
  readonly #options: RaftOptions
  #quorum: Quorum | undefined
  /** From the start on. */
  #kept!: KeptQuorum
  /** The last epoch that this process opened as its leader. */
  #openedEpoch = -1
  #told = { epoch: -1, leaderId: -1, role: '', highWatermark: -1 }
  #isTelling = false
  #follower: RaftFollower | undefined
  #ownVote: OwnVote | undefined
  readonly #links = new Map<string, Link>()
  /** Voters with a request of `requestTo` in flight, or waiting to be tried again. */
  readonly #asked = new Set<number>()
  #alarm: Deadline | undefined
  #isSyncing = false
  /** quorum-state could not be written: time changes nothing before this. */
  #blockedUntil = -Infinity
  /** Fetches of other nodes that wait for news. */
  readonly #waiting = new Set<() => void>()

  /** Opens the log, which repairs a torn tail. Throws LogFailure. */
  constructor(options: RaftOptions) {
    const { scanned, network } = options
    this.#options = options
    this.voters = new ValidVoters(options, scanned.voters)
    this.copy = new MetadataCopy({ ...options, isShared: network !== undefined })
  }

  /** Takes part in the quorum. The only voter leads when this returns. */
  start(): void {
    const { scanned, network } = this.#options
    const { quorumState, lastEpoch } = scanned
    const stored = {
      epoch: quorumState?.leaderEpoch ?? 0,
      leaderId: this.#reachable(quorumState?.leaderId ?? -1),
      votedId: quorumState?.votedId ?? -1,
      votedDirectoryId: orUnknown(quorumState?.votedDirectoryId),
      isNew: quorumState?.isNew === true,
    }
    const { epoch, offset } = this.copy.end
    const end = { epoch: Math.max(epoch, lastEpoch), offset }
    const opened = rules.openQuorum(this.rules, stored, end, this.#moment())
    if (network !== undefined) {
      this.#follower = new RaftFollower(this, { ...this.#options, network })
      const periodMs = this.rules.fetchTimeoutMs
      this.#ownVote = new OwnVote(this, { ...network, ...this.#options, periodMs })
    }
    this.#kept = new KeptQuorum({ ...this.#options, isShared: network !== undefined }, stored)
    this.#enter(opened)
  }

  /** With the voters that count now. */
  get rules(): QuorumRules {
    return this.voters.rules
  }

  get quorum(): Quorum {
    assert(this.#quorum !== undefined, 'the quorum was started')
    return this.#quorum
  }

  /** This node knows everything that was committed when it last heard of its leader. */
  isCaughtUp(): boolean {
    return this.isLeader() || this.highWatermark() >= (this.#follower?.leaderHighWatermark ?? 0)
  }

  /** This node can reach others. */
  hasOthers(): boolean {
    return this.#options.network !== undefined
  }

  isLeader(): boolean {
    return this.#quorum?.role.name === 'leader'
  }

  /** One atomic batch. Committed when `committed` says so. */
  append(
    values: readonly Uint8Array[],
  ): { readonly firstOffset: number; readonly lastOffset: number } | { readonly failure: string } {
    assert(this.isLeader(), 'only a leader appends')
    const { failure } = this.copy
    if (failure !== undefined) return { failure: failure.message }
    if (!this.copy.isOpen) return { failure: 'the metadata log is closed' }
    const { epoch } = this.quorum
    const baseOffset = this.copy.end.offset
    const timestampMs = this.#options.clock.now()
    this.copy.append(dataBatch(values, { baseOffset, epoch, timestampMs }), epoch)
    this.logMoved()
    return { firstOffset: baseOffset, lastOffset: this.copy.end.offset - 1 }
  }

  /** Why the log takes nothing; undefined while it does. */
  failure(): LogFailure | undefined {
    return this.copy.failure
  }

  /** After a failure for want of room: the log goes on from what it holds, the epoch stays, since
   * nothing that was cut off was ever committed. Returns why it cannot. */
  resume(): LogFailure | undefined {
    const failure = this.copy.resume()
    if (failure !== undefined) return failure
    this.logCut()
    // Others may have fetched what was cut off: the same offsets need another epoch.
    if (this.#options.network !== undefined) {
      this.step((quorum, moment) => rules.resign(this.rules, quorum, moment))
    }
    return undefined
  }

  /** End of turn: others may read what was appended, and its sync begins if none is in flight. */
  flush(): void {
    if (!this.copy.isOpen || this.copy.syncedOffset === this.copy.end.offset) return
    if (this.#waiting.size > 0 && this.copy.write() === undefined) this.wake()
    if (this.#isSyncing) return
    this.#isSyncing = true
    this.copy.syncLater((failure) => {
      this.#isSyncing = false
      if (failure !== undefined) this.#options.failed(failure)
      else this.#synced()
    })
  }

  /** As flush, now: at start and stop, where nobody else waits. */
  flushNow(): void {
    const failure = this.copy.sync()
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
    return this.copy.end.offset
  }

  status(): RaftStatus {
    const { role, leaderId } = this.quorum
    return {
      leaderId,
      leaderEpoch: this.leaderEpoch(),
      highWatermark: this.highWatermark(),
      logEndOffset: this.logEndOffset(),
      voterIds: this.rules.voters,
      kraftVersion: this.voters.now().kraftVersion,
      peers: role.name === 'leader' ? role.peers : NO_PEERS,
    }
  }

  /** Writes `values` as the snapshot `id` in slices, then cuts the log and older snapshots. */
  writeSnapshot(
    id: SnapshotId,
    values: Iterator<Uint8Array>,
    lastContainedLogTimestamp: number,
  ): void {
    assert(id.endOffset <= this.highWatermark(), 'a snapshot holds what is committed')
    const { kraftVersion, voters } = this.voters.before(id.endOffset)
    const facts = { id, lastContainedLogTimestamp, voters: kraftVersion > 0 ? voters : undefined }
    this.copy.writeSnapshot(facts, values)
    this.voters.forgetBefore(id.endOffset)
  }

  /** Gives leadership up; `done` is called when a successor knows of it, or cannot be told. */
  resign(done: () => void): void {
    this.step((quorum, moment) => rules.resign(this.rules, quorum, moment))
    if (this.quorum.role.name !== 'resigned') return done()
    const { deadlines, clock } = this.#options
    const until = clock.monotonic() + RESIGNATION_MS
    const look = (): void => {
      const { role } = this.quorum
      const isTold = role.name !== 'resigned' || role.informed.length > 0
      if (isTold || clock.monotonic() >= until) done()
      else deadlines.set(clock.monotonic() + 1, look)
    }
    look()
  }

  /** Syncs and closes; nothing is asked or answered any more. */
  close(): LogFailure | undefined {
    if (this.#alarm !== undefined) this.#options.deadlines.cancel(this.#alarm)
    this.#follower?.stop()
    for (const link of this.#links.values()) link.close()
    const failure = this.copy.close()
    this.wake()
    return failure
  }

  // For the follower's side and for requests of other nodes.

  /** Something happened: `next` says what follows from it. False when it could not be written, so
   * that nothing follows. */
  step(next: (quorum: Quorum, moment: rules.Moment) => Quorum): boolean {
    if (!this.copy.isOpen) return false
    const before = this.quorum
    const after = next(before, this.#moment())
    return after === before || this.#enter(after)
  }

  /** What another node said of the epoch and its leader. */
  heard(answer: { readonly leaderEpoch: number; readonly leaderId: number }): void {
    const epoch = answer.leaderEpoch
    const leaderId = this.#reachable(answer.leaderId)
    this.step((quorum, moment) =>
      rules.leaderLearned(this.rules, quorum, { epoch, leaderId }, moment),
    )
  }

  /** A leader says where its controller listens. */
  learn(leaderId: number, endpoints: readonly VoterEndpoint[]): void {
    const { network } = this.#options
    const endpoint = network && (endpointOn(endpoints, network.listener) ?? endpoints[0])
    if (endpoint === undefined) return
    network?.learn(leaderId, { host: endpoint.host, port: endpoint.port })
  }

  /** A leader without an address is none yet: another answer will name both. */
  #reachable(leaderId: number): number {
    const { network, rules: own } = this.#options
    const isKnown = leaderId === own.nodeId || network?.isKnown(leaderId) !== false
    return isKnown ? leaderId : -1
  }

  /** The copy has another end. */
  logMoved(): void {
    this.step((quorum) => rules.logMoved(quorum, this.copy.end))
  }

  /** The copy lost its end, and with it perhaps what that said of the voters. */
  logCut(): void {
    if (this.voters.cut(this.copy.end.offset)) this.#votersChanged()
    this.logMoved()
  }

  /** One batch of control records, valid from now on. Returns the offset of the last; undefined
   * where the log takes nothing. */
  appendControls(records: readonly ControlRecord[]): number | undefined {
    assert(this.isLeader(), 'only a leader appends')
    if (this.copy.failure !== undefined || !this.copy.isOpen) return undefined
    const { epoch } = this.quorum
    const baseOffset = this.copy.end.offset
    const place = { baseOffset, epoch, timestampMs: this.#options.clock.now() }
    this.copy.append(controlBatch(records, place), epoch)
    this.logMoved()
    this.controlsAdded(records.map((record, i) => ({ record, offset: baseOffset + i })))
    return baseOffset + records.length - 1
  }

  /** These records are at the end of the copy. */
  controlsAdded(records: readonly PlacedControl[]): void {
    if (this.voters.add(records)) this.#votersChanged()
  }

  /** A snapshot that says this of the voters replaced the log. */
  votersReplaced(voters: VotersAt): void {
    this.voters.replace(voters)
    this.#votersChanged()
  }

  #votersChanged(): void {
    this.step((quorum, moment) => rules.votersChanged(this.rules, quorum, moment))
  }

  /** `run` is called once when there is more to fetch here than now, or another leader; not after
   * `forget`. */
  whenMoved(run: () => void): void {
    this.#waiting.add(run)
  }

  forget(run: () => void): void {
    this.#waiting.delete(run)
  }

  /** Calls all that wait in `whenMoved`. */
  wake(): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const run of waiting) run()
  }

  linkTo(voterId: number, purpose: 'votes' | 'fetches'): Link {
    const key = `${purpose} ${voterId}`
    const known = this.#links.get(key)
    if (known !== undefined) return known
    const { network } = this.#options
    assert(network !== undefined, 'a quorum of one asks nobody')
    // A follower always has a fetch on its way: the end of that connection is the leader's.
    const lost = (): void => {
      if (this.quorum.leaderId === voterId) this.step(rules.leaderVanished)
    }
    const link = network.linkTo(voterId, purpose === 'fetches' ? lost : undefined)
    this.#links.set(key, link)
    return link
  }

  #moment(): rules.Moment {
    const { clock, random } = this.#options
    return { now: clock.monotonic(), random: () => random.float() }
  }

  #enter(next: Quorum): boolean {
    // What is not on the disk was not decided: nobody may hear of it.
    if (!this.#tryKeep(rules.durable(next))) return false
    this.#quorum = next
    if (next.role.name === 'leader' && this.#openedEpoch < next.epoch) {
      this.#openedEpoch = next.epoch
      this.#openEpoch()
    }
    // Whoever is told below may cause the next step, and is not told in the middle of another.
    if (this.#isTelling) return true
    this.#isTelling = true
    try {
      while (this.#tellNews()) this.wake()
    } finally {
      this.#isTelling = false
    }
    if (!this.copy.isOpen) return true
    if (rules.hasLeft(this.rules, this.quorum)) {
      return this.step((quorum, moment) => rules.resign(this.rules, quorum, moment))
    }
    this.#arm(this.quorum)
    this.#askVoters()
    this.#follower?.poll()
    this.#ownVote?.look()
    return true
  }

  /** True when there was any. */
  #tellNews(): boolean {
    const { epoch, leaderId, role, highWatermark } = this.quorum
    const told = this.#told
    this.#told = { epoch, leaderId, role: role.name, highWatermark }
    if (told.epoch !== epoch || told.leaderId !== leaderId || told.role !== role.name) {
      // The high watermark is told by itself.
      this.#told.highWatermark = told.highWatermark
      this.#options.leaderChanged()
      return true
    }
    if (highWatermark === told.highWatermark) return false
    this.#options.committed(highWatermark)
    return true
  }

  /** Throws at the start, and where there are no others to go on without this node. */
  #tryKeep(state: rules.DurableQuorum): boolean {
    if (this.#kept.has(state)) return true
    const { network, directory, clock, failed } = this.#options
    const voters = this.voters.now().kraftVersion === 0 ? this.rules.voters : undefined
    try {
      this.#kept.keep(state, voters)
      return true
    } catch (error) {
      if (network === undefined || this.#quorum === undefined) throw error
      this.#blockedUntil = clock.monotonic() + BLOCKED_MS
      failed(new LogFailure(directory, 'write', error))
      return false
    }
  }

  /** LeaderChange is the first record of an epoch: until it is committed, nothing is. With it the
   * voters, where no record names them yet or this node listens elsewhere by now. */
  #openEpoch(): void {
    const { nodeId, voters } = this.rules
    this.appendControls([leaderChangeRecord(nodeId, voters), ...this.voters.unstated()])
  }

  #synced(): void {
    const { syncedOffset } = this.copy
    this.step((quorum) => rules.logSynced(this.rules, quorum, syncedOffset))
    this.flush()
  }

  #arm(quorum: Quorum): void {
    const { deadlines, clock } = this.#options
    if (this.#alarm !== undefined) deadlines.cancel(this.#alarm)
    this.#alarm = undefined
    const isShared = this.#options.network !== undefined
    const due = rules.wakeAt(quorum)
    // A leader looks now and then who is silent.
    const look = clock.monotonic() + rules.beginIntervalMs(this.rules)
    const next = isShared && quorum.role.name === 'leader' ? Math.min(due, look) : due
    const at = Math.max(next, this.#blockedUntil)
    if (at === Infinity) return
    this.#alarm = deadlines.set(at, () => {
      this.#alarm = undefined
      this.step((now, moment) => rules.timePassed(this.rules, now, moment))
      if (this.#alarm === undefined && this.copy.isOpen) this.#arm(this.quorum)
      this.#askVoters()
    })
  }

  #askVoters(): void {
    const { network, clock, deadlines } = this.#options
    if (network === undefined || !this.copy.isOpen) return
    for (const voter of this.rules.voters) {
      if (this.#asked.has(voter)) continue
      const request = rules.requestTo(this.rules, this.quorum, voter, clock.monotonic())
      if (request === undefined) continue
      this.#asked.add(voter)
      const again = (): void => {
        this.#asked.delete(voter)
        this.#askVoters()
      }
      askVoter(this, { ...network, ...this.#options, voter, request }, (isAnswered) => {
        if (isAnswered) again()
        else deadlines.set(clock.monotonic() + network.retryBackoffMs, again)
      })
    }
  }
}
