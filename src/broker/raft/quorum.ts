// The rules of the metadata quorum (KRaft) as pure functions: a state and what happened give the
// next state. They know no file, connection or clock. The driver (driver.ts) carries a state out:
// it writes `quorum-state` before anything that follows from a new epoch or vote leaves the node,
// appends LeaderChange when this node became the leader, and keeps the requests of `requestTo` in
// flight. So a simulation can play every order of events.
import { assert } from '../../../base/assert.ts'
import type { Uuid } from '../../../base/uuid.ts'
import {
  endOfMajority,
  lastFetchOfMajority,
  type Peers,
  type Progress,
  progressOf,
  SILENT,
  withFetch,
} from './progress.ts'
import {
  answersForDisk,
  isMajority,
  isSoleVoter,
  isVoter,
  type QuorumRules,
  type Replica,
} from './quorum-rules.ts'

/** The time and the chance of one step. */
export interface Moment {
  /** Monotonic, milliseconds. */
  readonly now: number
  /** Uniform in [0, 1). */
  random(): number
}

/** The end of a log: the epoch of its last record (0 when empty) and the offset after it. */
export interface LogEnd {
  readonly epoch: number
  readonly offset: number
}

export interface Votes {
  readonly granted: readonly number[]
  readonly refused: readonly number[]
}

export type Role =
  | { readonly name: 'unattached'; readonly until: number }
  /** Asks whether it could win (pre-vote, KIP-996) before it disturbs anybody with a new epoch. */
  | { readonly name: 'prospective'; readonly votes: Votes; readonly until: number }
  | {
      readonly name: 'candidate'
      readonly votes: Votes
      readonly until: number
      /** The election is lost: the next one waits for `until`. */
      readonly isBackingOff: boolean
    }
  | {
      readonly name: 'leader'
      /** Offset of the LeaderChange record that opens the epoch. */
      readonly startOffset: number
      readonly peers: Peers
      /** Without fetches of a majority the leader resigns then. */
      readonly until: number
    }
  /** `hasFetched`: the leader of this epoch is alive, so a pre-vote is refused. */
  | { readonly name: 'follower'; readonly hasFetched: boolean; readonly until: number }
  /** Led this epoch and never leads it again. */
  | {
      readonly name: 'resigned'
      /** Voters in the order in which they should try to follow, the most complete log first. */
      readonly successors: readonly number[]
      readonly informed: readonly number[]
      readonly until: number
    }

export interface Quorum {
  readonly epoch: number
  /** -1 while unknown. */
  readonly leaderId: number
  /** Whom this node voted for in this epoch; -1: nobody. */
  readonly votedId: number
  /** The directory of that candidate, from kraft.version 1 on. */
  readonly votedDirectoryId?: Uuid | undefined
  readonly role: Role
  /** Elections lost in a row: each makes the next wait longer. */
  readonly lostElections: number
  readonly logEnd: LogEnd
  /** The offset up to which (exclusive) this node's log is on its disk. */
  readonly syncedOffset: number
  /** The offset after the last committed record, -1 while unknown. Never goes back. */
  readonly highWatermark: number
  /** A voter that began with an empty log and has not had all that is committed yet. The cluster
   * may be older than this voter: where one node grows into three, two empty logs are a majority.
   * So a new voter leads only if every voter says that it has no more than this one. */
  readonly isNew: boolean
}

/** What `quorum-state` keeps: it must be on the disk before anything that follows from it is said.
 * */
export interface DurableQuorum extends Pick<
  Quorum,
  'epoch' | 'leaderId' | 'votedId' | 'votedDirectoryId'
> {
  readonly isNew?: boolean
}

/** Once an epoch has a leader its votes are over; Apache Kafka's file does not keep them then. */
export function durable(quorum: Quorum): DurableQuorum {
  const { epoch, leaderId, votedId, votedDirectoryId, isNew } = quorum
  if (leaderId >= 0) return { epoch, leaderId, votedId: -1, isNew }
  return { epoch, leaderId, votedId, votedDirectoryId, isNew }
}

/** Two nodes lead the same epoch: one of them has lost its vote file, and no record is safe. */
export class TwoLeaders extends Error {
  override readonly name = 'TwoLeaders'
}

/** An election that was refused is tried again after 50 ms at first, and up to the backoff of the
 * rules. */
const FIRST_BACKOFF_MS = 50

/** The state of a node that starts, with what its disk holds. */
export function openQuorum(
  rules: QuorumRules,
  stored: DurableQuorum,
  logEnd: LogEnd,
  moment: Moment,
): Quorum {
  const quorum: Quorum = {
    epoch: Math.max(stored.epoch, logEnd.epoch),
    leaderId: -1,
    votedId: stored.epoch >= logEnd.epoch ? stored.votedId : -1,
    votedDirectoryId: stored.epoch >= logEnd.epoch ? stored.votedDirectoryId : undefined,
    role: { name: 'unattached', until: Infinity },
    lostElections: 0,
    logEnd,
    syncedOffset: logEnd.offset,
    highWatermark: -1,
    isNew: isVoter(rules) && !isSoleVoter(rules) && (stored.isNew === true || logEnd.offset === 0),
  }
  if (isSoleVoter(rules)) return campaign(rules, quorum, moment)
  // A leader that was killed has lost what it knew of its epoch, and must not lead it again.
  if (stored.epoch === quorum.epoch && stored.leaderId === rules.nodeId) {
    const { nodeId } = rules
    const role = resignedRole(rules, [], moment)
    return { ...quorum, leaderId: nodeId, votedId: nodeId, role }
  }
  // A leader that lives answers the first fetch before this; a pre-vote disturbs nobody.
  const until =
    rules.isRemoved === true
      ? moment.now + electionTimeoutMs(rules, moment)
      : moment.now + FIRST_BACKOFF_MS * (1 + 3 * moment.random())
  if (stored.epoch === quorum.epoch && stored.leaderId >= 0) {
    const role: Role = { name: 'follower', hasFetched: false, until }
    return { ...quorum, leaderId: stored.leaderId, role }
  }
  return { ...quorum, role: { name: 'unattached', until } }
}

/** One that lost its vote still asks for others' as long as the record may be here alone: where two
 * voters become one, the other cannot win against this longer log. */
function mayCampaign(rules: QuorumRules, { highWatermark }: Quorum): boolean {
  if (isVoter(rules)) return true
  return rules.isRemoved === true && highWatermark <= (rules.votersOffset ?? -1)
}

/** When time alone changes the state next: call `timePassed` then. */
export function wakeAt(quorum: Quorum): number {
  return quorum.role.until
}

export function timePassed(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const { role } = quorum
  if (moment.now < role.until) return quorum
  switch (role.name) {
    case 'leader':
      return resign(rules, quorum, moment)
    case 'resigned':
      if (!mayCampaign(rules, quorum)) {
        return unattached(rules, { ...quorum, epoch: quorum.epoch + 1 }, moment)
      }
      return propose(rules, { ...quorum, leaderId: -1 }, moment)
    case 'candidate':
      return propose(rules, lostElection(quorum), moment)
    case 'prospective':
      return endProposal(rules, quorum, moment)
    case 'unattached':
    case 'follower':
      return mayCampaign(rules, quorum)
        ? propose(rules, quorum, moment)
        : unattached(rules, quorum, moment)
  }
}

/** A request of another node for this node's vote, or for its opinion (`isPreVote`). */
export interface VoteRequest {
  readonly candidateId: number
  readonly candidateDirectoryId?: Uuid | undefined
  /** A candidate's own new epoch; for a pre-vote the epoch that it is in. */
  readonly epoch: number
  readonly logEnd: LogEnd
  readonly isPreVote: boolean
}

/** A vote in a lower epoch is not to be asked here: the handler answers FENCED_LEADER_EPOCH. */
export function voteAsked(
  rules: QuorumRules,
  before: Quorum,
  request: VoteRequest,
  moment: Moment,
): { readonly quorum: Quorum; readonly isGranted: boolean } {
  assert(request.epoch >= before.epoch, 'a vote in a past epoch is refused by its epoch')
  const quorum = epochSeen(rules, before, request.epoch, moment)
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
  // The vote is given: a proposal of its own ends, and the candidate gets time to win.
  return {
    quorum: unattached(rules, { ...quorum, votedId, votedDirectoryId }, moment),
    isGranted: true,
  }
}

/** A candidate whose disk was replaced has forgotten that it got a vote, and gets no other. */
function isVotedFor({ votedId, votedDirectoryId }: Quorum, request: VoteRequest): boolean {
  const { candidateId, candidateDirectoryId } = request
  if (votedId !== candidateId) return false
  return votedDirectoryId === undefined || votedDirectoryId === candidateDirectoryId
}

export function voteAnswered(
  rules: QuorumRules,
  quorum: Quorum,
  answer: {
    readonly from: number
    readonly epoch: number
    readonly isPreVote: boolean
    readonly isGranted: boolean
  },
  moment: Moment,
): Quorum {
  const { role, epoch } = quorum
  const isAwaited =
    (role.name === 'prospective' && answer.isPreVote) ||
    (role.name === 'candidate' && !answer.isPreVote)
  if (!isAwaited || answer.epoch !== epoch) return quorum
  const votes = withVote(role.votes, answer.from, answer.isGranted)
  const counted: Quorum = { ...quorum, role: { ...role, votes } }
  // Directories tell an empty disk from the one that had the vote.
  const isUncertain = quorum.isNew && rules.directories === undefined
  const needsAll = isUncertain && role.name === 'prospective'
  const hasWon = needsAll
    ? votes.granted.length === rules.voters.length
    : isMajority(rules, votes.granted)
  if (hasWon) {
    return role.name === 'prospective'
      ? campaign(rules, counted, moment)
      : takeLeadership(rules, counted, moment)
  }
  const canStillWin = needsAll
    ? votes.refused.length === 0
    : rules.voters.length - votes.refused.length > rules.voters.length / 2
  if (canStillWin) return counted
  if (role.name === 'prospective') return endProposal(rules, counted, moment)
  if (role.isBackingOff) return counted
  const until = moment.now + backoffMs(rules, quorum.lostElections, moment)
  return { ...counted, role: { ...role, votes, isBackingOff: true, until } }
}

/**
 * Some message named an epoch, and perhaps its leader (-1: not known there). Throws TwoLeaders when
 * it contradicts what this node knows of its epoch.
 */
export function leaderLearned(
  rules: QuorumRules,
  quorum: Quorum,
  heard: { readonly epoch: number; readonly leaderId: number },
  moment: Moment,
): Quorum {
  if (heard.epoch < quorum.epoch) return quorum
  const next = epochSeen(rules, quorum, heard.epoch, moment)
  const { leaderId } = heard
  if (leaderId < 0 || leaderId === next.leaderId) return next
  if (next.leaderId >= 0) {
    const message = `nodes ${next.leaderId} and ${leaderId} both lead epoch ${next.epoch}`
    throw new TwoLeaders(`${message} of the metadata quorum`)
  }
  // This node's own leadership of the epoch ended when its process did.
  if (leaderId === rules.nodeId) return next
  return follow(rules, next, leaderId, moment)
}

/** The leader gives its epoch up and names successors: the first proposes itself at once. */
export function leaderEnded(
  rules: QuorumRules,
  before: Quorum,
  end: {
    readonly epoch: number
    readonly leaderId: number
    readonly successors: readonly number[]
  },
  moment: Moment,
): Quorum {
  const quorum = leaderLearned(rules, before, end, moment)
  const { role } = quorum
  if (role.name !== 'follower' || quorum.leaderId !== end.leaderId) return quorum
  if (end.epoch !== quorum.epoch) return quorum
  const place = end.successors.indexOf(rules.nodeId)
  const last = end.successors.length - 1
  const longest = rules.electionBackoffMaxMs
  const waitMs = place < 0 ? longest : place === 0 ? 0 : longest / 2 ** (last - place + 1)
  const until = Math.min(role.until, moment.now + waitMs)
  return { ...quorum, role: { name: 'follower', hasFetched: false, until } }
}

/** A fetch from the leader succeeded: `highWatermark` is its own, -1 while it has none. A voter
 * believes what its disk has: records that could not be written would be cut off again. */
export function fetchAnswered(
  rules: QuorumRules,
  quorum: Quorum,
  highWatermark: number,
  moment: Moment,
): Quorum {
  if (quorum.role.name !== 'follower') return quorum
  const until = moment.now + rules.fetchTimeoutMs
  const role: Role = { name: 'follower', hasFetched: true, until }
  const isNew = quorum.isNew && (highWatermark < 0 || quorum.syncedOffset < highWatermark)
  const ownEnd = answersForDisk(rules) ? quorum.syncedOffset : quorum.logEnd.offset
  return committedUpTo({ ...quorum, role, isNew }, Math.min(highWatermark, ownEnd))
}

/** Another node fetches from this leader: everything below `offset` is on its disk. */
export function fetchAsked(
  rules: QuorumRules,
  quorum: Quorum,
  by: Replica & { readonly offset: number },
  moment: Moment,
): Quorum {
  const { role, logEnd } = quorum
  if (role.name !== 'leader') return quorum
  const peers = withFetch(role.peers, by, { logEnd: logEnd.offset, now: moment.now })
  const until = isSoleVoter(rules)
    ? Infinity
    : Math.max(role.until, lastFetchOfMajority(rules, peers) + majorityTimeoutMs(rules))
  return withCommitted(rules, { ...quorum, role: { ...role, peers, until } })
}

/** A voter answered BeginQuorumEpoch or EndQuorumEpoch of this epoch. */
export function informed(
  rules: QuorumRules,
  quorum: Quorum,
  by: { readonly nodeId: number; readonly epoch: number },
  moment: Moment,
): Quorum {
  const { role, epoch } = quorum
  if (by.epoch !== epoch) return quorum
  if (role.name === 'leader') {
    const heard = { ...(role.peers.get(by.nodeId) ?? SILENT), heardAt: moment.now }
    return { ...quorum, role: { ...role, peers: new Map(role.peers).set(by.nodeId, heard) } }
  }
  if (role.name !== 'resigned' || role.informed.includes(by.nodeId)) return quorum
  const told = [...role.informed, by.nodeId]
  // The next leader speaks to voters only: who was removed has to look for it.
  const isDone = !isVoter(rules) && role.successors.every((id) => told.includes(id))
  if (isDone) return unattached(rules, quorum, moment)
  return { ...quorum, role: { ...role, informed: told } }
}

/** The leader answered that it leads no longer. Voters are told who is next; others look for it. */
export function leaderDenied(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const isWaiting = quorum.role.name === 'follower' && !mayCampaign(rules, quorum)
  return isWaiting ? unattached(rules, quorum, moment) : quorum
}

/**
 * The connection to the leader was closed by its side: most likely its process has ended. The
 * pre-vote finds out, without waiting for the fetch timeout.
 */
export function leaderVanished(quorum: Quorum, moment: Moment): Quorum {
  if (quorum.role.name !== 'follower') return quorum
  const until = Math.min(quorum.role.until, moment.now + FIRST_BACKOFF_MS * moment.random())
  return { ...quorum, role: { name: 'follower', hasFetched: false, until } }
}

/** Records were appended, or the end of the log was cut off. */
export function logMoved(quorum: Quorum, logEnd: LogEnd): Quorum {
  assert(logEnd.offset >= quorum.highWatermark, 'committed metadata is never cut off')
  const syncedOffset = Math.min(quorum.syncedOffset, logEnd.offset)
  return { ...quorum, logEnd, syncedOffset }
}

/** The log was replaced by a snapshot that ends at `end`: all of it is committed and on the disk.
 * */
export function snapshotTaken(quorum: Quorum, end: LogEnd): Quorum {
  const highWatermark = Math.max(quorum.highWatermark, end.offset)
  return { ...quorum, logEnd: end, syncedOffset: end.offset, highWatermark }
}

/** Everything below `offset` is on this node's disk. */
export function logSynced(rules: QuorumRules, quorum: Quorum, offset: number): Quorum {
  if (offset <= quorum.syncedOffset) return quorum
  return withCommitted(rules, { ...quorum, syncedOffset: Math.min(offset, quorum.logEnd.offset) })
}

/** The log names other voters than before: they count at once, committed or not. */
export function votersChanged(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const { role } = quorum
  if (role.name !== 'leader') return quorum
  const hadNoOthers = role.until === Infinity
  const soon = hadNoOthers ? moment.now + majorityTimeoutMs(rules) : role.until
  const until = isSoleVoter(rules) ? Infinity : soon
  return withCommitted(rules, { ...quorum, role: { ...role, until } })
}

/** A leader that lost its vote leads until the others have the record that says so. */
export function hasLeft(rules: QuorumRules, { role, highWatermark }: Quorum): boolean {
  return role.name === 'leader' && !isVoter(rules) && highWatermark > (rules.votersOffset ?? -1)
}

/** Gives leadership up, at a stop or without a majority. */
export function resign(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const { role } = quorum
  if (role.name !== 'leader') return quorum
  const endOf = (voter: number): number => progressOf(rules, role.peers, voter).endOffset
  const others = rules.voters.filter((voter) => voter !== rules.nodeId)
  const successors = others.toSorted((a, b) => endOf(b) - endOf(a))
  return { ...quorum, role: resignedRole(rules, successors, moment) }
}

/** The request that should be on its way to a voter now; undefined where there is none. The driver
 * repeats it until the state no longer asks for it. */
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
      const hasAnswered = role.votes.granted.includes(voter) || role.votes.refused.includes(voter)
      const isOver = role.name === 'candidate' && role.isBackingOff
      if (hasAnswered || isOver) return undefined
      return { kind: 'vote', isPreVote: role.name === 'prospective', epoch, logEnd }
    }
    case 'leader': {
      const heardAt = role.peers.get(voter)?.heardAt ?? -Infinity
      return now - heardAt < beginIntervalMs(rules) ? undefined : { kind: 'begin', epoch }
    }
    case 'resigned':
      if (role.informed.includes(voter)) return undefined
      return { kind: 'end', epoch, successors: role.successors }
    case 'unattached':
    case 'follower':
      return undefined
  }
}

/** A leader tells a voter that is silent for so long who leads: it may have missed it. */
export function beginIntervalMs({ fetchTimeoutMs }: QuorumRules): number {
  return fetchTimeoutMs / 2
}

/** > 0 when `a` is the more complete log. */
export function compareEnds(a: LogEnd, b: LogEnd): number {
  return a.epoch === b.epoch ? a.offset - b.offset : a.epoch - b.epoch
}

function epochSeen(rules: QuorumRules, quorum: Quorum, epoch: number, moment: Moment): Quorum {
  if (epoch <= quorum.epoch) return quorum
  return unattached(rules, { ...quorum, epoch, votedId: -1, votedDirectoryId: undefined }, moment)
}

function unattached(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  return { ...quorum, leaderId: -1, role: unattachedRole(rules, moment) }
}

function unattachedRole(rules: QuorumRules, moment: Moment): Role {
  return { name: 'unattached', until: moment.now + electionTimeoutMs(rules, moment) }
}

function resignedRole(rules: QuorumRules, successors: readonly number[], moment: Moment): Role {
  const until = moment.now + electionTimeoutMs(rules, moment)
  return { name: 'resigned', successors, informed: [], until }
}

function follow(rules: QuorumRules, quorum: Quorum, leaderId: number, moment: Moment): Quorum {
  const until = moment.now + rules.fetchTimeoutMs
  const role: Role = { name: 'follower', hasFetched: false, until }
  return { ...quorum, leaderId, lostElections: 0, role }
}

function propose(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const votes = ownVote(rules)
  const until = moment.now + electionTimeoutMs(rules, moment)
  const proposing: Quorum = { ...quorum, role: { name: 'prospective', votes, until } }
  return isMajority(rules, votes.granted) ? campaign(rules, proposing, moment) : proposing
}

/** Nobody would follow: the leader is still there, or a log is more complete than this one. */
function endProposal(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const { leaderId } = quorum
  if (leaderId >= 0 && leaderId !== rules.nodeId) return follow(rules, quorum, leaderId, moment)
  return unattached(rules, quorum, moment)
}

function campaign(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const votes = ownVote(rules)
  const until = moment.now + electionTimeoutMs(rules, moment)
  const candidate: Quorum = {
    ...quorum,
    epoch: quorum.epoch + 1,
    leaderId: -1,
    votedId: rules.nodeId,
    votedDirectoryId: rules.directories && rules.directoryId,
    role: { name: 'candidate', votes, until, isBackingOff: false },
  }
  return isMajority(rules, votes.granted) ? takeLeadership(rules, candidate, moment) : candidate
}

function takeLeadership(rules: QuorumRules, quorum: Quorum, moment: Moment): Quorum {
  const { nodeId, voters } = rules
  const peers = new Map<number, Progress>()
  for (const voter of voters) if (voter !== nodeId) peers.set(voter, SILENT)
  const until = isSoleVoter(rules) ? Infinity : moment.now + majorityTimeoutMs(rules)
  const startOffset = quorum.logEnd.offset
  const role: Role = { name: 'leader', startOffset, peers, until }
  return { ...quorum, leaderId: nodeId, lostElections: 0, role }
}

function lostElection(quorum: Quorum): Quorum {
  return { ...quorum, lostElections: quorum.lostElections + 1 }
}

function ownVote(rules: QuorumRules): Votes {
  return { granted: isVoter(rules) ? [rules.nodeId] : [], refused: [] }
}

function withVote({ granted, refused }: Votes, from: number, isGranted: boolean): Votes {
  if (granted.includes(from) || refused.includes(from)) return { granted, refused }
  return isGranted
    ? { granted: [...granted, from], refused }
    : { granted, refused: [...refused, from] }
}

function majorityTimeoutMs(rules: QuorumRules): number {
  return rules.fetchTimeoutMs * 1.5
}

/**
 * A record is committed when a majority of the voters has it on disk; records of earlier epochs
 * only together with one of this epoch (Raft, 5.4.2): a later leader could still overwrite them.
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

/** Random, so that two voters seldom ask at the same time. One that lost its vote lets them go
 * first. */
function electionTimeoutMs(rules: QuorumRules, moment: Moment): number {
  const rounds = rules.isRemoved === true ? 3 : 1
  return rules.electionTimeoutMs * rounds * (1 + moment.random())
}

function backoffMs(rules: QuorumRules, lost: number, moment: Moment): number {
  const longest = Math.min(rules.electionBackoffMaxMs, FIRST_BACKOFF_MS * 2 ** lost)
  return longest * moment.random()
}
