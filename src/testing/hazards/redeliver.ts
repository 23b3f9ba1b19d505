// The hazard 'redeliver' makes a group read a record twice:
//
// 1. A member receives one record, and then empty Fetch responses. Otherwise the test would end
//    before the record is delivered again. A member that seeks back gets the record at once.
// 2. At the member's commit of that record, or at a later heartbeat, the coordinator removes it as
//    if its session had expired. That request then fails with UNKNOWN_MEMBER_ID.
// 3. When the consumer rejoins, it receives all records, starting at the committed offset.
import { maxOf } from '../../../base/arrays.ts'
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import type { FixtureControls } from '../../broker/lifecycle/fixture-hooks.ts'
import { complete } from '../requests/error-response.ts'
import type { GroupMember } from '../clients/group-members.ts'
import {
  type Behavior,
  type HazardContext,
  REACTION_TIMEOUT_MS,
  type ResponseChange,
} from './behavior.ts'
import type { RecordPosition } from './hazard.ts'
import type { PartitionRead } from './partition-read.ts'
import type { PartitionWrite } from './partition-write.ts'
import { ReceivedRecords } from './received-records.ts'
import { RedeliveryOutcomes } from './redelivery-outcomes.ts'
import { RedeliverySchedule } from './redelivery-schedule.ts'
import {
  skipAnonymousCommit,
  skipManualAssignment,
  skipShareGroup,
  skipSilentMember,
  skipStreamsGroup,
  skipUnknownPosition,
} from './redelivery-skips.ts'
import {
  type Allowance,
  type CommitRequest,
  isAssigned,
  isRetry,
  isSamePartition,
  offsetIn,
  type Trial,
} from './redelivery-trial.ts'
import { ResumePositions } from './resume-positions.ts'

/** The time that a consumer gets to process its record before a heartbeat removes it. */
const PROCESSING_MS = 200

/** With these member epochs, a heartbeat of the newer group protocols joins or leaves. */
const JOIN_EPOCH = 0
const LEAVE_EPOCH = -1

const HEARTBEATS: ReadonlySet<string> = new Set(['Heartbeat', 'ConsumerGroupHeartbeat'])

export class Redeliver implements Behavior {
  readonly #context: HazardContext
  readonly #schedule: RedeliverySchedule
  readonly #outcomes: RedeliveryOutcomes
  readonly #resumePositions: ResumePositions
  /** The latest trial of each group, even if it is over. */
  readonly #trials = new Map<string, Trial>()
  readonly #runningTrials = new Set<Trial>()
  /** The trials that were running when the reset began. Their records stay hidden. */
  #interruptedTrials: readonly Trial[] = []
  /** The groups whose trial was called off, each with the function that retracts its skip. */
  readonly #postponedGroups = new Map<string, () => void>()
  readonly #received = new ReceivedRecords()
  readonly #triedClients = new Set<string>()
  #isOff = false

  constructor(context: HazardContext, oncePer: 'group' | 'test') {
    this.#context = context
    this.#schedule = new RedeliverySchedule(context, oncePer)
    this.#outcomes = new RedeliveryOutcomes(context.cluster)
    this.#resumePositions = new ResumePositions(context.cluster)
  }

  runningUntil(): number {
    const deadlines = this.#pruneRunningTrials().map(({ deadline }) => deadline)
    return maxOf(deadlines, 0)
  }

  /**
   * Ends the trials that are holding back records when a reset begins. A record that was
   * redelivered now would have its effect during the next test.
   */
  end(): void {
    this.#interruptedTrials = this.#pruneRunningTrials()
    for (const trial of this.#interruptedTrials) if (trial.state === 'holding') trial.state = 'over'
  }

  turnOff(): void {
    this.#isOff = true
    for (const trial of this.#runningTrials) if (trial.state === 'holding') trial.state = 'over'
  }

  write(write: PartitionWrite): void {
    this.#schedule.written(write)
  }

  filter(read: PartitionRead): void {
    if (read.isEmpty || !this.#context.selectsClient(read)) return
    const { shareGroup } = read.source
    if (shareGroup !== undefined) {
      if (!this.#isOff) skipShareGroup(this.#context, read, shareGroup)
      return
    }
    if (this.#interruptedTrials.some((trial) => this.#covers(trial, read))) return read.hide()
    if (this.#isOff) return
    this.#startTrials(read)
    this.#holdBack(read)
  }

  served(read: PartitionRead): void {
    this.#countReceived(read)
    for (const member of read.source.members) {
      const trial = this.#trials.get(member.group)
      if (trial === undefined || !this.#mayReadFor(member.group, read)) continue
      for (const earlier of trial.awaited) this.#outcomes.onServed(earlier, read)

      // The trial's own record counts only for an assignment from after the removal.
      const { event } = trial
      if (event === undefined || member.since < trial.removedAt) continue
      this.#resumePositions.fetched(member.group, read.source)
      if (!isSamePartition(event, read)) continue
      if (trial.state === 'rejoined') trial.state = 'over'
      this.#outcomes.checkKeptPosition(trial)
      this.#outcomes.onServed(event, read)
    }
  }

  request(arrived: ArrivedRequest): ResponseChange | undefined {
    const { apiName: api } = arrived
    if (api === 'OffsetFetch') return this.#resumePositions.observe(arrived)
    const trial = this.#trials.get(arrived.request.groupId ?? '')
    if (trial === undefined) return undefined
    if (api === 'OffsetCommit' || api === 'TxnOffsetCommit') return this.#onCommit(trial, arrived)

    if (isLeave(arrived)) this.#onLeave(trial, arrived)
    else if (isJoin(arrived)) this.#onJoin(trial, arrived)
    else if (HEARTBEATS.has(api)) this.#onHeartbeat(trial, arrived)
    return undefined
  }

  #countReceived(read: PartitionRead): void {
    const context = this.#context
    if (read.isEmpty || !context.selectsClient(read) || !context.selectsTopic(read.topic)) return
    for (const { group } of read.source.members) {
      if (context.selectsGroup(group) && this.#mayReadFor(group, read))
        context.addReceived(this.#received.add(group, read))
    }
  }

  // Step 1: serve one record, and hold back the others.

  /** Starts a trial for each group to which the reader may belong, and that is due for one. */
  #startTrials(read: PartitionRead): void {
    const context = this.#context
    if (context.cluster.isEnding() || !context.selectsTopic(read.topic)) return
    if (read.source.members.length === 0) {
      // A removed member keeps fetching until it has rejoined.
      if (!this.#triedClients.has(read.clientId)) skipManualAssignment(context, read)
      return
    }
    const members = read.source.members.filter(({ group }) => this.#mayReadFor(group, read))
    const first = read.firstRecord()
    if (first === undefined) return
    const due = members.filter((member) => this.#isDue(member, read, first.offset))
    // The check of another group may have truncated the response to nothing.
    if (read.isEmpty) return
    const allowance: Allowance = { left: members.length, connections: new WeakMap(), served: [] }
    for (const member of due) this.#startTrial(member, allowance, read, first.offset)
  }

  /** If a later record is due, ends the response before it, so that the next Fetch starts there. */
  #isDue(member: GroupMember, read: PartitionRead, firstOffset: number): boolean {
    if (!this.#context.selectsGroup(member.group)) return false
    const isBusy = this.#runningTrialOf(member.group) !== undefined
    const due = this.#schedule.due(member.group, read, isBusy)
    if (due === undefined) return false
    if (due.isWaiting || due.offset > firstOffset) {
      read.truncate(due.offset)
      return false
    }
    return this.#canTry(member)
  }

  #canTry({ group, protocol, since }: GroupMember): boolean {
    const context = this.#context
    // An earlier trial of the group must have reached the point at which the consumer is back.
    const previous = this.#runningTrialOf(group)
    if (previous !== undefined) {
      const isBack = previous.state === 'rejoined' && since >= previous.removedAt
      if (!isBack) return false
    }
    // A postponed group is tried again once its positions are known.
    if (this.#postponedGroups.has(group) && context.cluster.starts.of(group) === undefined)
      return false
    if (protocol === 'streams') {
      skipStreamsGroup(context, group)
      return false
    }
    return context.hasRoom(this.#schedule)
  }

  #startTrial(
    member: GroupMember,
    allowance: Allowance,
    read: PartitionRead,
    offset: number,
  ): void {
    const { cluster } = this.#context
    const previous = this.#trials.get(member.group)
    if (previous !== undefined) previous.state = 'over'
    const trial: Trial = {
      member,
      allowance,
      reschedule: this.#schedule.begin(member.group, read, offset),
      awaited: previous === undefined ? [] : this.#outcomes.stillAwaited(previous),
      startedAt: cluster.now(),
      deliveredAt: cluster.tests() === undefined ? undefined : cluster.realTime(),
      retractSkip: skipSilentMember(this.#context, member),
      state: 'holding',
      deadline: cluster.now() + REACTION_TIMEOUT_MS,
      removedAt: Infinity,
      rejoinedAt: Infinity,
    }
    this.#trials.set(member.group, trial)
    this.#triedClients.add(member.clientId)
    this.#runningTrials.add(trial)
  }

  #holdBack(read: PartitionRead): void {
    const trials = this.#pruneRunningTrials().filter(
      (trial) => trial.state !== 'rejoined' && this.#covers(trial, read),
    )
    if (trials.length === 0) return
    if (trials.some((trial) => isRetry(trial, read))) return read.firstRecord()?.keepOnly()

    const { connection } = read.source
    const allowance = trials
      .map((trial) => trial.allowance)
      .find(({ left, connections }) => left > 0 && !connections.has(connection))
    if (allowance === undefined || !this.#context.selectsTopic(read.topic)) return read.hide()

    const first = read.firstRecord()
    if (first === undefined) return
    first.keepOnly()
    const record = { topic: read.topic, partition: read.partition, offset: first.offset }
    allowance.left--
    allowance.connections.set(connection, record)
    allowance.served.push(record)
  }

  // Step 2: remove the member.

  #onHeartbeat(trial: Trial, arrived: ArrivedRequest): void {
    this.#outcomes.checkKeptPosition(trial)
    if (arrived.request.memberId === trial.member.memberId && this.#hasProcessed(trial))
      this.#remove(trial, arrived, trial.allowance.served[0])
  }

  #onCommit(trial: Trial, commit: CommitRequest): ResponseChange | undefined {
    this.#outcomes.onCommit(trial, commit)
    const { served } = trial.allowance
    const committed = served.findLast((record) => offsetIn(commit, record) > record.offset)
    if (committed !== undefined && commit.request.memberId === '')
      this.#onAnonymousCommit(trial, commit)
    if (commit.request.memberId !== trial.member.memberId) return undefined

    if (committed !== undefined) this.#remove(trial, commit, committed)
    else if (this.#hasProcessed(trial)) this.#remove(trial, commit, served[0])
    return (response) => {
      const { topics } = responseTo(commit, response)
      this.#outcomes.onCommitResponse(trial, topics[0]?.partitions[0]?.errorCode ?? errors.NONE)
      return response
    }
  }

  /** Handles a commit that includes the trial's record, but has no member ID. */
  #onAnonymousCommit(trial: Trial, { apiName, clientId, request }: CommitRequest): void {
    const { state, member } = trial
    if (apiName === 'TxnOffsetCommit') {
      // A removal cannot make this commit fail.
      if (state !== 'holding') return
      trial.state = 'over'
      trial.retractSkip()
      return skipAnonymousCommit(this.#context, member)
    }
    // Before aiokafka rejoins, it commits without its member ID, which only an empty group accepts.
    // With the ID, the commit fails as it would if the application had a second instance.
    const isRemoved = state === 'removed' && !this.#isOff && this.#isRunning(trial)
    if (isRemoved && (clientId ?? '') === member.clientId)
      Object.assign(request, { memberId: member.memberId, generationIdOrMemberEpoch: 0 })
  }

  #hasProcessed({ startedAt }: Trial): boolean {
    return this.#context.cluster.now() - startedAt >= PROCESSING_MS
  }

  /**
   * Removes the member. The coordinator handles requests in order, so the request that has just
   * arrived finds the member gone.
   */
  #remove(trial: Trial, arrived: ArrivedRequest, record: RecordPosition | undefined): void {
    if (trial.state !== 'holding' || record === undefined || !this.#isRunning(trial)) return
    const { cluster } = this.#context
    const positions = cluster.starts.of(trial.member.group)
    if (positions === undefined) return this.#postpone(trial)

    trial.state = 'removed'
    trial.removedAt = cluster.readers.moment
    submitLeave(cluster.broker(arrived.nodeId), trial.member, (isRemoved) => {
      if (isRemoved) {
        this.#resumePositions.expect(trial.member, positions)
        this.#fire(trial, record)
      } else if (trial.state === 'removed') {
        trial.state = this.#isOff ? 'over' : 'holding'
      }
    })
  }

  #fire(trial: Trial, record: RecordPosition): void {
    const { clientId, group } = trial.member
    trial.deadline = this.#context.cluster.now() + REACTION_TIMEOUT_MS
    const retractPostponement = this.#postponedGroups.get(group)
    retractPostponement?.()
    this.#postponedGroups.delete(group)
    trial.retractSkip()
    trial.event = this.#context.fire({ ...record, clientId, group, outcome: 'never-came-back' })
    if (trial.deliveredAt !== undefined) trial.event.deliveredAt = trial.deliveredAt
  }

  /** Calls a trial off, because a rebalance could make the group skip records. */
  #postpone(trial: Trial): void {
    const { member } = trial
    trial.state = 'over'
    trial.retractSkip()
    trial.reschedule()
    if (!this.#postponedGroups.has(member.group))
      this.#postponedGroups.set(member.group, skipUnknownPosition(this.#context, member))
  }

  // Step 3: wait for the consumer to rejoin.

  #onJoin(trial: Trial, { clientId, request }: ArrivedRequest): void {
    const { member } = trial
    this.#resumePositions.joins(member.group)
    // Other members rejoin too, but keep their member IDs.
    const isNewMember = request.memberId === '' || request.memberEpoch === JOIN_EPOCH
    if (!isNewMember && request.memberId !== member.memberId) return
    if ((clientId ?? '') !== member.clientId) return

    this.#outcomes.onRejoin(trial)
    if (trial.state !== 'removed') return
    trial.state = 'rejoined'
    trial.rejoinedAt = this.#context.cluster.now()
    trial.deadline = this.#context.cluster.now() + REACTION_TIMEOUT_MS
  }

  #onLeave(trial: Trial, arrived: ArrivedRequest): void {
    // Newer versions of LeaveGroup list several members.
    const listed = arrived.apiName === 'LeaveGroup' ? arrived.request.members : []
    const leaving = [arrived.request, ...listed]
    if (leaving.some(({ memberId }) => memberId === trial.member.memberId)) trial.state = 'over'
  }

  // The queries that all steps share.

  /** Returns whether the read may come from the trial's member. */
  #covers({ member }: Trial, read: PartitionRead): boolean {
    return isAssigned(member, read) && this.#mayReadFor(member.group, read)
  }

  #mayReadFor(group: string, read: PartitionRead): boolean {
    return this.#context.cluster.members.mayReadFor(group, read, read.source.connection)
  }

  #runningTrialOf(group: string): Trial | undefined {
    const trial = this.#trials.get(group)
    return trial !== undefined && this.#isRunning(trial) ? trial : undefined
  }

  #pruneRunningTrials(): Trial[] {
    for (const trial of this.#runningTrials)
      if (!this.#isRunning(trial)) this.#runningTrials.delete(trial)
    return [...this.#runningTrials]
  }

  #isRunning({ state, deadline, member }: Trial): boolean {
    if (state === 'over' || this.#context.cluster.now() >= deadline) return false
    return state === 'rejoined' || member.connection.isServing()
  }
}

function isJoin({ apiName, request }: ArrivedRequest): boolean {
  return apiName === 'JoinGroup' || request.memberEpoch === JOIN_EPOCH
}

/** A static member leaves with an epoch below `LEAVE_EPOCH`. */
function isLeave({ apiName, request: { memberEpoch } }: ArrivedRequest): boolean {
  return apiName === 'LeaveGroup' || (memberEpoch !== undefined && memberEpoch <= LEAVE_EPOCH)
}

/** Asks the coordinator to remove the member, with the request that the member would send. */
function submitLeave(
  { groups }: FixtureControls,
  { group: groupId, memberId, clientId, protocol }: GroupMember,
  done: (isRemoved: boolean) => void,
): void {
  const caller = { apiVersion: 1, clientId, clientHost: '', connection: -1 }
  if (protocol === 'classic') {
    const request = { groupId, members: [{ memberId, groupInstanceId: null, reason: null }] }
    groups.submit('leave', groupId, { caller, request }, ({ response }) => {
      done(response?.members[0]?.errorCode === errors.NONE)
    })
    return
  }
  const fields = { groupId, memberId, memberEpoch: LEAVE_EPOCH }
  const leave = complete(ConsumerGroupHeartbeat.request.kind, caller.apiVersion, fields)
  const request = {
    ...(leave as RequestOf<typeof ConsumerGroupHeartbeat>),
    mayDescribe: () => true,
  }
  groups.submit('consumer-heartbeat', groupId, { caller, request }, ({ response }) => {
    done(response?.errorCode === errors.NONE)
  })
}
