// The KRaft consensus rules as pure functions from a state and an event to the next state, like
// Apache Kafka's QuorumState. They use no files, connections or clocks, so a simulation can test
// any order of events. raft-client.ts performs the I/O: it persists `quorum-state`, appends
// LeaderChange and sends the requests that `requestTo` returns.
import { assert } from '../../../base/assert.ts'
import type { Uuid } from '../../../base/uuid.ts'
import {
  endOfMajority,
  lastFetchOfMajority,
  type Peers,
  type Progress,
  progressOf,
  NO_PROGRESS,
  withFetch,
} from './progress.ts'
import {
  mustSyncBeforeAck,
  isMajority,
  isSoleVoter,
  isVoter,
  type QuorumRules,
  type Replica,
} from './quorum-rules.ts'

/** The clock reading and random source for one state transition. */
export interface StepContext {
  /** The monotonic time in milliseconds. */
  readonly now: number
  /** Returns a uniform random number in [0, 1). */
  random(): number
}

/** The end of a log: the epoch of its last record (0 when empty) and the offset after it. */
export interface LogEnd {
  readonly epoch: number
  readonly offset: number
}

interface Votes {
  readonly granted: readonly number[]
  readonly rejected: readonly number[]
}

export type Role =
  | { readonly name: 'unattached'; readonly until: number }
  /**
   * Runs a pre-vote (KIP-996) to find out whether it could win, before disrupting the quorum with a
   * new epoch.
   */
  | { readonly name: 'prospective'; readonly votes: Votes; readonly until: number }
  | {
      readonly name: 'candidate'
      readonly votes: Votes
      readonly until: number
      /** True if the election is lost and the next one waits for `until`. */
      readonly isBackingOff: boolean
    }
  | {
      readonly name: 'leader'
      /** Offset of the LeaderChange record that opens the epoch. */
      readonly startOffset: number
      readonly peers: Peers
      /** The time at which the leader resigns unless a majority fetches before then. */
      readonly until: number
    }
  /** If `hasFetched` is true, the leader is known to be alive and pre-votes are rejected. */
  | { readonly name: 'follower'; readonly hasFetched: boolean; readonly until: number }
  /** This node was the leader of the current epoch and must not lead it again. */
  | {
      readonly name: 'resigned'
      /** The preferred successors, starting with the voter that has the most complete log. */
      readonly successors: readonly number[]
      readonly informed: readonly number[]
      readonly until: number
    }

export interface Quorum {
  readonly epoch: number
  /** The leader's ID, or -1 if it is unknown. */
  readonly leaderId: number
  /**
   * The candidate that this node voted for in this epoch, or -1 if no vote is recorded. The vote is
   * not persisted once the epoch has a leader.
   */
  readonly votedId: number
  /** The directory ID of that candidate. Undefined before kraft.version 1. */
  readonly votedDirectoryId?: Uuid | undefined
  readonly role: Role
  /** The number of consecutive lost elections. Each one increases the backoff. */
  readonly lostElections: number
  /**
   * The number of elections and pre-votes that have timed out since the last successful fetch by or
   * from this node. Each one doubles the election timeout, up to `maxElectionTimeoutMs`.
   */
  readonly timedOutElections: number
  readonly logEnd: LogEnd
  /** The offset after the last record that is synced to this node's disk. */
  readonly syncedOffset: number
  /** The offset after the last committed record, or -1 if it is unknown. It never decreases. */
  readonly highWatermark: number
  /**
   * True for a voter that started with an empty log and has not yet fetched all committed records.
   * When a cluster grows from one node to three, the two empty logs form a majority. Unless the
   * voters have directory IDs, a new voter therefore needs a pre-vote from every voter, which
   * proves that no other log is ahead.
   */
  readonly isNew: boolean
}

/**
 * The state that `quorum-state` stores. It must be on disk before any message that depends on it is
 * sent.
 */
export interface DurableQuorum extends Pick<
  Quorum,
  'epoch' | 'leaderId' | 'votedId' | 'votedDirectoryId'
> {
  readonly isNew?: boolean
}

/**
 * Returns the state to persist. The vote is dropped once the epoch has a leader, and a restarted
 * node acts as if it had voted for that leader (`openQuorum`).
 */
export function durableState(quorum: Quorum): DurableQuorum {
  const { epoch, leaderId, votedId, votedDirectoryId, isNew } = quorum
  if (leaderId >= 0) return { epoch, leaderId, votedId: -1, isNew }
  return { epoch, leaderId, votedId, votedDirectoryId, isNew }
}

/**
 * The base of the random backoff after a lost election, whose upper bound doubles with each loss up
 * to controller.quorum.election.backoff.max.ms. It also scales the short wait before an election
 * after startup or after losing the connection to the leader.
 */
const FIRST_BACKOFF_MS = 50

/** Returns the initial state of a starting node, based on its stored state and its log. */
export function openQuorum(
  rules: QuorumRules,
  stored: DurableQuorum & { readonly lacksLeaderAddress?: boolean },
  logEnd: LogEnd,
  context: StepContext,
): Quorum {
  // The file has no vote once the epoch has a leader. That leader counts as the vote, so that this
  // node cannot vote twice if it forgets the leader or does not know its address.
  const votedId = stored.votedId >= 0 ? stored.votedId : stored.leaderId
  const quorum: Quorum = {
    epoch: Math.max(stored.epoch, logEnd.epoch),
    leaderId: -1,
    votedId: stored.epoch >= logEnd.epoch ? votedId : -1,
    votedDirectoryId: stored.epoch >= logEnd.epoch ? stored.votedDirectoryId : undefined,
    role: { name: 'unattached', until: Infinity },
    lostElections: 0,
    timedOutElections: 0,
    logEnd,
    syncedOffset: logEnd.offset,
    highWatermark: -1,
    isNew: isVoter(rules) && !isSoleVoter(rules) && (stored.isNew === true || logEnd.offset === 0),
  }
  if (isSoleVoter(rules)) return startElection(rules, quorum, context)
  // A restarted leader has lost its in-memory state for the epoch, and must not lead it again.
  if (stored.epoch === quorum.epoch && stored.leaderId === rules.nodeId) {
    const { nodeId } = rules
    const role = resignedRole(rules, [], context)
    return { ...quorum, leaderId: nodeId, votedId: nodeId, role }
  }
  // A short first timeout is safe, because a live leader normally responds to the first fetch in
  // time, and a pre-vote does not disrupt the quorum.
  const until =
    rules.isRemoved === true
      ? context.now + electionTimeoutMs(rules, context)
      : context.now + FIRST_BACKOFF_MS * (1 + 3 * context.random())
  if (stored.epoch === quorum.epoch && stored.leaderId >= 0 && stored.lacksLeaderAddress !== true) {
    const role: Role = { name: 'follower', hasFetched: false, until }
    return { ...quorum, leaderId: stored.leaderId, role }
  }
  return { ...quorum, role: { name: 'unattached', until } }
}

/**
 * Whether this node may start an election. A removed voter may do so until its removal is
 * committed. If two voters shrink to one, the remaining voter may lack the removal record. It then
 * still needs the removed voter's vote, and cannot get it because its own log is shorter.
 */
function mayCampaign(rules: QuorumRules, { highWatermark }: Quorum): boolean {
  if (isVoter(rules)) return true
  return rules.isRemoved === true && highWatermark <= (rules.votersOffset ?? -1)
}

/** Returns the time of the next timeout, at which `handleTimeout` must be called. */
export function nextTimeoutAt(quorum: Quorum): number {
  return quorum.role.until
}

export function handleTimeout(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const { role } = quorum
  if (context.now < role.until) return quorum
  switch (role.name) {
    case 'leader':
      return resign(rules, quorum, context)
    case 'resigned':
      if (!mayCampaign(rules, quorum)) {
        return unattached(rules, { ...quorum, epoch: quorum.epoch + 1 }, context)
      }
      return startPreVote(rules, { ...quorum, leaderId: -1 }, context)
    case 'candidate':
      return startPreVote(rules, lostElection(timedOut(quorum)), context)
    case 'prospective':
      return endPreVote(rules, timedOut(quorum), context)
    case 'unattached':
    case 'follower':
      return mayCampaign(rules, quorum)
        ? startPreVote(rules, quorum, context)
        : unattached(rules, quorum, context)
  }
}

/** A vote or pre-vote request from another node. */
export interface VoteRequest {
  readonly candidateId: number
  readonly candidateDirectoryId?: Uuid | undefined
  /** The candidate's new epoch, or its current epoch for a pre-vote. */
  readonly epoch: number
  readonly logEnd: LogEnd
  readonly isPreVote: boolean
}

/**
 * Handles a vote request. The caller must already have rejected requests from older epochs with
 * FENCED_LEADER_EPOCH.
 */
export function handleVoteRequest(
  rules: QuorumRules,
  before: Quorum,
  request: VoteRequest,
  context: StepContext,
): { readonly quorum: Quorum; readonly isGranted: boolean } {
  assert(
    request.epoch >= before.epoch,
    'a vote request from an older epoch must be rejected by the caller',
  )
  const quorum = epochSeen(rules, before, request.epoch, context)
  const isComplete = compareEnds(request.logEnd, quorum.logEnd) >= 0
  if (request.isPreVote) {
    const { role } = quorum
    const hasLeader = role.name === 'leader' || (role.name === 'follower' && role.hasFetched)
    return { quorum, isGranted: isComplete && !hasLeader }
  }
  if (isVotedFor(quorum, request) && quorum.leaderId < 0) return { quorum, isGranted: true }
  const isFree =
    quorum.votedId < 0 &&
    quorum.leaderId < 0 &&
    (quorum.role.name === 'unattached' || quorum.role.name === 'prospective')
  if (!isFree || !isComplete) return { quorum, isGranted: false }
  const { candidateId: votedId, candidateDirectoryId: votedDirectoryId } = request
  // Granting the vote ends this node's own pre-vote, and restarts its timeout so that the candidate
  // has time to win.
  return {
    quorum: unattached(rules, { ...quorum, votedId, votedDirectoryId }, context),
    isGranted: true,
  }
}

/**
 * Whether this node already voted for the candidate. A candidate with a replaced disk is a
 * different replica and does not get the vote again.
 */
function isVotedFor({ votedId, votedDirectoryId }: Quorum, request: VoteRequest): boolean {
  const { candidateId, candidateDirectoryId } = request
  if (votedId !== candidateId) return false
  return votedDirectoryId === undefined || votedDirectoryId === candidateDirectoryId
}

export function handleVoteResponse(
  rules: QuorumRules,
  quorum: Quorum,
  response: {
    readonly from: number
    readonly epoch: number
    readonly isPreVote: boolean
    readonly isGranted: boolean
  },
  context: StepContext,
): Quorum {
  const { role, epoch } = quorum
  const isAwaited =
    (role.name === 'prospective' && response.isPreVote) ||
    (role.name === 'candidate' && !response.isPreVote)
  if (!isAwaited || response.epoch !== epoch) return quorum
  const votes = withVote(role.votes, response.from, response.isGranted)
  const counted: Quorum = { ...quorum, role: { ...role, votes } }
  // Unanimity is not needed if voters have directory IDs, which distinguish an empty disk from the
  // original voter.
  const isUncertain = quorum.isNew && rules.directories === undefined
  const needsAll = isUncertain && role.name === 'prospective'
  const hasWon = needsAll
    ? votes.granted.length === rules.voters.length
    : isMajority(rules, votes.granted)
  if (hasWon) {
    return role.name === 'prospective'
      ? startElection(rules, counted, context)
      : becomeLeader(rules, counted, context)
  }
  const canStillWin = needsAll
    ? votes.rejected.length === 0
    : rules.voters.length - votes.rejected.length > rules.voters.length / 2
  if (canStillWin) return counted
  if (role.name === 'prospective') return endPreVote(rules, counted, context)
  if (role.isBackingOff) return counted
  const until = context.now + backoffMs(rules, quorum.lostElections, context)
  return { ...counted, role: { ...role, votes, isBackingOff: true, until } }
}

/**
 * Whether a message names another leader for the current epoch than this node knows. If the message
 * is true, a node has lost its quorum-state file, and committed records are no longer safe.
 */
export function namesSecondLeader(
  quorum: Quorum,
  { epoch, leaderId }: { readonly epoch: number; readonly leaderId: number },
): boolean {
  return (
    epoch === quorum.epoch && leaderId >= 0 && quorum.leaderId >= 0 && leaderId !== quorum.leaderId
  )
}

/** Handles an epoch and leader (-1 if unknown) reported in any message. */
export function observeLeader(
  rules: QuorumRules,
  quorum: Quorum,
  heard: { readonly epoch: number; readonly leaderId: number },
  context: StepContext,
): Quorum {
  if (heard.epoch < quorum.epoch) return quorum
  const next = epochSeen(rules, quorum, heard.epoch, context)
  const { leaderId } = heard
  if (leaderId < 0 || leaderId === next.leaderId) return next
  assert(next.leaderId < 0, 'a second leader for an epoch must be rejected by the caller')
  // If the reported leader is this node, that leadership ended when its previous process exited, so
  // there is no leader to follow.
  if (leaderId === rules.nodeId) return next
  return becomeFollower(rules, next, leaderId, context)
}

/**
 * Handles EndQuorumEpoch from a resigning leader. The first preferred successor starts an election
 * immediately, and the others wait.
 */
export function handleEndQuorumEpoch(
  rules: QuorumRules,
  before: Quorum,
  end: {
    readonly epoch: number
    readonly leaderId: number
    readonly successors: readonly number[]
  },
  context: StepContext,
): Quorum {
  const quorum = observeLeader(rules, before, end, context)
  const { role } = quorum
  if (role.name !== 'follower' || quorum.leaderId !== end.leaderId) return quorum
  if (end.epoch !== quorum.epoch) return quorum
  const rank = end.successors.indexOf(rules.nodeId)
  const last = end.successors.length - 1
  const longest = rules.electionBackoffMaxMs
  const waitMs = rank < 0 ? longest : rank === 0 ? 0 : longest / 2 ** (last - rank + 1)
  const until = Math.min(role.until, context.now + waitMs)
  return { ...quorum, role: { name: 'follower', hasFetched: false, until } }
}

/**
 * Handles a successful fetch. `highWatermark` is the leader's, or -1 if it has none. A voter
 * advances its own high watermark only over synced records, because unsynced records could still be
 * lost.
 */
export function handleFetchResponse(
  rules: QuorumRules,
  quorum: Quorum,
  highWatermark: number,
  context: StepContext,
): Quorum {
  if (quorum.role.name !== 'follower') return quorum
  const until = context.now + rules.fetchTimeoutMs
  const role: Role = { name: 'follower', hasFetched: true, until }
  const isNew = quorum.isNew && (highWatermark < 0 || quorum.syncedOffset < highWatermark)
  const ownEnd = mustSyncBeforeAck(rules) ? quorum.syncedOffset : quorum.logEnd.offset
  return committedUpTo(
    { ...quorum, role, isNew, timedOutElections: 0 },
    Math.min(highWatermark, ownEnd),
  )
}

/** Handles a fetch on the leader, which acknowledges everything below `offset`. */
export function handleFetchRequest(
  rules: QuorumRules,
  quorum: Quorum,
  by: Replica & { readonly offset: number },
  context: StepContext,
): Quorum {
  const { role, logEnd } = quorum
  if (role.name !== 'leader') return quorum
  assert(by.offset <= logEnd.offset, 'a replica acknowledges only records that the leader has')
  const peers = withFetch(role.peers, by, { logEnd: logEnd.offset, now: context.now })
  const until = isSoleVoter(rules)
    ? Infinity
    : Math.max(role.until, lastFetchOfMajority(rules, peers) + majorityTimeoutMs(rules))
  return withCommitted(rules, { ...quorum, role: { ...role, peers, until }, timedOutElections: 0 })
}

/** Handles a voter's response to BeginQuorumEpoch or EndQuorumEpoch. */
export function handleQuorumEpochResponse(
  rules: QuorumRules,
  quorum: Quorum,
  by: { readonly nodeId: number; readonly epoch: number },
  context: StepContext,
): Quorum {
  const { role, epoch } = quorum
  if (by.epoch !== epoch) return quorum
  if (role.name === 'leader') {
    const heard = { ...(role.peers.get(by.nodeId) ?? NO_PROGRESS), lastAcknowledgedAt: context.now }
    return { ...quorum, role: { ...role, peers: new Map(role.peers).set(by.nodeId, heard) } }
  }
  if (role.name !== 'resigned' || role.informed.includes(by.nodeId)) return quorum
  const notified = [...role.informed, by.nodeId]
  // The next leader notifies only voters, so a removed leader has to discover it by fetching.
  const isDone = !isVoter(rules) && role.successors.every((id) => notified.includes(id))
  if (isDone) return unattached(rules, quorum, context)
  return { ...quorum, role: { ...role, informed: notified } }
}

/**
 * Handles a response saying that the leader has stepped down. Voters wait to be notified of the
 * next leader, and observers start looking for it.
 */
export function handleNotLeader(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const isWaiting = quorum.role.name === 'follower' && !mayCampaign(rules, quorum)
  return isWaiting ? unattached(rules, quorum, context) : quorum
}

/**
 * Handles the leader closing the connection, which usually means that its process has exited. A
 * pre-vote starts soon, without waiting for the fetch timeout.
 */
export function handleLeaderDisconnect(quorum: Quorum, context: StepContext): Quorum {
  if (quorum.role.name !== 'follower') return quorum
  const until = Math.min(quorum.role.until, context.now + FIRST_BACKOFF_MS * context.random())
  return { ...quorum, role: { name: 'follower', hasFetched: false, until } }
}

/** Updates the state after an append or a truncation. */
export function logEndChanged(quorum: Quorum, logEnd: LogEnd): Quorum {
  assert(logEnd.offset >= quorum.highWatermark, 'committed metadata must never be truncated')
  const syncedOffset = Math.min(quorum.syncedOffset, logEnd.offset)
  return { ...quorum, logEnd, syncedOffset }
}

/**
 * Updates the state after a snapshot ending at `end` has replaced the log. All of it is committed
 * and synced.
 */
export function snapshotInstalled(quorum: Quorum, end: LogEnd): Quorum {
  const highWatermark = Math.max(quorum.highWatermark, end.offset)
  return { ...quorum, logEnd: end, syncedOffset: end.offset, highWatermark }
}

/** Updates the state after the log was synced up to `offset`. */
export function logSynced(rules: QuorumRules, quorum: Quorum, offset: number): Quorum {
  if (offset <= quorum.syncedOffset) return quorum
  return withCommitted(rules, { ...quorum, syncedOffset: Math.min(offset, quorum.logEnd.offset) })
}

/**
 * Updates the state after the voter set has changed. A new voter set takes effect immediately, even
 * if it is uncommitted.
 */
export function votersChanged(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const { role } = quorum
  if (role.name !== 'leader') return quorum
  const hadNoOthers = role.until === Infinity
  const soon = hadNoOthers ? context.now + majorityTimeoutMs(rules) : role.until
  const until = isSoleVoter(rules) ? Infinity : soon
  return withCommitted(rules, { ...quorum, role: { ...role, until } })
}

/**
 * Returns the high watermark to report. A leader reports -1 until it has committed a record of its
 * own epoch. The previous leader may have committed more than this node knows, and a follower that
 * trusted the older offset would act on outdated metadata.
 */
export function reportedHighWatermark({ role, highWatermark }: Quorum): number {
  return role.name === 'leader' && highWatermark <= role.startOffset ? -1 : highWatermark
}

/**
 * Whether this leader was removed from the voters and must resign. It keeps leading until the
 * removal is committed.
 */
export function isRemovedLeader(rules: QuorumRules, { role, highWatermark }: Quorum): boolean {
  return role.name === 'leader' && !isVoter(rules) && highWatermark > (rules.votersOffset ?? -1)
}

/**
 * Gives up leadership, for example on shutdown, after losing contact with a majority, or after
 * being removed from the voters.
 */
export function resign(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const { role } = quorum
  if (role.name !== 'leader') return quorum
  const endOf = (voter: number): number => progressOf(rules, role.peers, voter).endOffset
  const others = rules.voters.filter((voter) => voter !== rules.nodeId)
  const successors = others.toSorted((a, b) => endOf(b) - endOf(a))
  return { ...quorum, role: resignedRole(rules, successors, context) }
}

/**
 * A request that should be in flight to a voter. The Raft client repeats it while `requestTo`
 * returns it.
 */
export type QuorumRequest =
  | {
      readonly kind: 'vote'
      readonly isPreVote: boolean
      readonly epoch: number
      readonly logEnd: LogEnd
    }
  | { readonly kind: 'begin'; readonly epoch: number }
  | { readonly kind: 'end'; readonly epoch: number; readonly successors: readonly number[] }

export function requestTo(
  rules: QuorumRules,
  quorum: Quorum,
  voter: number,
  now: number,
): QuorumRequest | undefined {
  const { role, epoch, logEnd } = quorum
  if (voter === rules.nodeId || !rules.voters.includes(voter)) return undefined
  switch (role.name) {
    case 'prospective':
    case 'candidate': {
      const hasVoted = role.votes.granted.includes(voter) || role.votes.rejected.includes(voter)
      const isOver = role.name === 'candidate' && role.isBackingOff
      if (hasVoted || isOver) return undefined
      return { kind: 'vote', isPreVote: role.name === 'prospective', epoch, logEnd }
    }
    case 'leader': {
      const lastAcknowledgedAt = role.peers.get(voter)?.lastAcknowledgedAt ?? -Infinity
      return now - lastAcknowledgedAt < beginIntervalMs(rules)
        ? undefined
        : { kind: 'begin', epoch }
    }
    case 'resigned':
      if (role.informed.includes(voter)) return undefined
      return { kind: 'end', epoch, successors: role.successors }
    case 'unattached':
    case 'follower':
      return undefined
  }
}

/**
 * Returns how long a voter may be silent before the leader resends BeginQuorumEpoch, which the
 * voter may have missed.
 */
export function beginIntervalMs({ fetchTimeoutMs }: QuorumRules): number {
  return fetchTimeoutMs / 2
}

/** Returns a positive number if `a` is the more up-to-date log. */
export function compareEnds(a: LogEnd, b: LogEnd): number {
  return a.epoch === b.epoch ? a.offset - b.offset : a.epoch - b.epoch
}

function epochSeen(
  rules: QuorumRules,
  quorum: Quorum,
  epoch: number,
  context: StepContext,
): Quorum {
  if (epoch <= quorum.epoch) return quorum
  return unattached(rules, { ...quorum, epoch, votedId: -1, votedDirectoryId: undefined }, context)
}

function unattached(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  return { ...quorum, leaderId: -1, role: unattachedRole(rules, context) }
}

function unattachedRole(rules: QuorumRules, context: StepContext): Role {
  return { name: 'unattached', until: context.now + electionTimeoutMs(rules, context) }
}

function resignedRole(
  rules: QuorumRules,
  successors: readonly number[],
  context: StepContext,
): Role {
  const until = context.now + electionTimeoutMs(rules, context)
  return { name: 'resigned', successors, informed: [], until }
}

function becomeFollower(
  rules: QuorumRules,
  quorum: Quorum,
  leaderId: number,
  context: StepContext,
): Quorum {
  const until = context.now + rules.fetchTimeoutMs
  const role: Role = { name: 'follower', hasFetched: false, until }
  return { ...quorum, leaderId, lostElections: 0, role }
}

function startPreVote(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const votes = ownVote(rules)
  const until = context.now + electionTimeoutMs(rules, context, quorum.timedOutElections)
  const proposing: Quorum = { ...quorum, role: { name: 'prospective', votes, until } }
  return isMajority(rules, votes.granted) ? startElection(rules, proposing, context) : proposing
}

/**
 * Ends a pre-vote that was rejected or timed out. This node returns to following its last leader,
 * if it has one.
 */
function endPreVote(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const { leaderId } = quorum
  if (leaderId >= 0 && leaderId !== rules.nodeId)
    return becomeFollower(rules, quorum, leaderId, context)
  return unattached(rules, quorum, context)
}

function startElection(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const votes = ownVote(rules)
  const until = context.now + electionTimeoutMs(rules, context, quorum.timedOutElections)
  const candidate: Quorum = {
    ...quorum,
    epoch: quorum.epoch + 1,
    leaderId: -1,
    votedId: rules.nodeId,
    votedDirectoryId: rules.directories && rules.directoryId,
    role: { name: 'candidate', votes, until, isBackingOff: false },
  }
  return isMajority(rules, votes.granted) ? becomeLeader(rules, candidate, context) : candidate
}

function becomeLeader(rules: QuorumRules, quorum: Quorum, context: StepContext): Quorum {
  const { nodeId, voters } = rules
  assert(
    quorum.role.name === 'candidate' && isMajority(rules, quorum.role.votes.granted),
    'a leader has the votes of a majority',
  )
  const peers = new Map<number, Progress>()
  for (const voter of voters) if (voter !== nodeId) peers.set(voter, NO_PROGRESS)
  const until = isSoleVoter(rules) ? Infinity : context.now + majorityTimeoutMs(rules)
  const startOffset = quorum.logEnd.offset
  const role: Role = { name: 'leader', startOffset, peers, until }
  return { ...quorum, leaderId: nodeId, lostElections: 0, role }
}

function lostElection(quorum: Quorum): Quorum {
  return { ...quorum, lostElections: quorum.lostElections + 1 }
}

function timedOut(quorum: Quorum): Quorum {
  return { ...quorum, timedOutElections: quorum.timedOutElections + 1 }
}

function ownVote(rules: QuorumRules): Votes {
  return { granted: isVoter(rules) ? [rules.nodeId] : [], rejected: [] }
}

function withVote({ granted, rejected }: Votes, from: number, isGranted: boolean): Votes {
  if (granted.includes(from) || rejected.includes(from)) return { granted, rejected }
  return isGranted
    ? { granted: [...granted, from], rejected }
    : { granted, rejected: [...rejected, from] }
}

function majorityTimeoutMs(rules: QuorumRules): number {
  return rules.fetchTimeoutMs * 1.5
}

/**
 * Advances the leader's high watermark. A record is committed when a majority of voters has synced
 * it. Records from earlier epochs are committed only together with one from this epoch, because a
 * later leader could otherwise overwrite them (Raft paper, section 5.4.2).
 */
function withCommitted(rules: QuorumRules, quorum: Quorum): Quorum {
  const { role, syncedOffset } = quorum
  if (role.name !== 'leader') return quorum
  const byMajority = endOfMajority(rules, role.peers, syncedOffset)
  if (byMajority <= role.startOffset) return quorum
  return committedUpTo(quorum.isNew ? { ...quorum, isNew: false } : quorum, byMajority)
}

function committedUpTo(quorum: Quorum, offset: number): Quorum {
  return offset > quorum.highWatermark ? { ...quorum, highWatermark: offset } : quorum
}

/**
 * Returns a randomized timeout, so that voters rarely start elections at the same time. A removed
 * voter waits longer to let the others go first. Only the wait for votes grows with `doublings`, so
 * that a node whose peers were merely down starts the next election as soon as before.
 */
function electionTimeoutMs(rules: QuorumRules, context: StepContext, doublings = 0): number {
  const { electionTimeoutMs: firstMs, maxElectionTimeoutMs: maxMs = firstMs } = rules
  const rounds = rules.isRemoved === true ? 3 : 1
  return (
    (maxMs > firstMs ? Math.min(firstMs * 2 ** doublings, maxMs) : firstMs) *
    rounds *
    (1 + context.random())
  )
}

function backoffMs(rules: QuorumRules, lost: number, context: StepContext): number {
  const maxMs = rules.maxLostElectionBackoffMs ?? rules.electionBackoffMaxMs
  const longest = Math.min(maxMs, FIRST_BACKOFF_MS * 2 ** lost)
  return longest * context.random()
}
