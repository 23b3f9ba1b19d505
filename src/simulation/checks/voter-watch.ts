// Looks after each event at the quorum of a simulated cluster whose voters change, and throws when
// a node breaks a promise of KIP-853:
// - an epoch is led by who got the votes of a majority, each from the disk that has the vote;
// - a record is committed when a majority of the voters has it on those disks;
// - voters change one by one, each time after the last change and a record of the leader's own
//   epoch are committed;
// - a leader whose vote was taken leads no longer than until that is committed;
// - with a majority of the voters there is a leader that commits.
// It remembers of each disk what it last held, also when the node is down.
import type { Uuid } from '../../../base/uuid.ts'
import type { Voter } from '../../broker/raft/control-records.ts'
import type { KafkaRaftClient } from '../../broker/raft/raft-client.ts'
import type { Quorum } from '../../broker/raft/quorum.ts'
import type { VotersAt } from '../../broker/raft/voter-history.ts'
import type { Cluster } from '../cluster.ts'
import type { VotingNodes } from '../voting-nodes.ts'

/** More than a disk is full or a fetch times out, and some elections. */
const MOST_MS = 20_000

interface Seen {
  readonly id: number
  readonly directoryId: Uuid
  readonly quorum: Quorum
  readonly voters: VotersAt
}

interface Change {
  readonly before: Seen | undefined
  readonly now: Seen
  /** It may have done more than was seen. */
  readonly wasUnclear: boolean
}

export class VoterWatch {
  /** How often a set with other voters than before was committed. */
  changes = 0
  readonly #cluster: Cluster
  readonly #nodes: readonly number[]
  readonly #voting: VotingNodes
  /** By node and directory. */
  readonly #seen = new Map<string, Seen>()
  /** Nodes that may have done more than was seen: they are starting or stopping, or were when they
   * died. */
  readonly #unclear = new Set<number>()
  /** The newest set that was committed. */
  #committed: VotersAt | undefined
  #isServedAt = 0

  constructor(cluster: Cluster, nodes: readonly number[], voting: VotingNodes) {
    this.#cluster = cluster
    this.#nodes = nodes
    this.#voting = voting
  }

  /** Who votes by the newest set that was committed; none before the log names them. */
  get voters(): readonly Voter[] {
    return this.#committed?.voters ?? []
  }

  /** After an event. */
  look(): void {
    const changed = this.#nodes.flatMap((id) => this.#lookAt(id) ?? [])
    for (const change of changed) {
      const { now } = change
      if (now.quorum.role.name === 'leader') this.#lookAtLeader(change)
    }
    this.#lookForLeader()
  }

  /** Each set of voters that may still count has a majority without that node, also if it is just
   * getting a vote. */
  mayMiss(id: number): boolean {
    const sets = this.#openSets()
    return (
      sets.length > 0 &&
      sets.every((voters) => {
        const others = voters.filter((voter) => voter.voterId !== id && this.#voting.isThere(voter))
        const seats = voters.length + (has(voters, id) ? 0 : 1)
        return others.length > seats / 2
      })
    )
  }

  /** Every node that votes has its vote on the disk that it has now, and where others find it. */
  isSettled(ids: readonly number[]): boolean {
    const { voters } = this
    const isAsWanted = voters.length === ids.length && ids.every((id) => has(voters, id))
    return isAsWanted && voters.every((voter) => this.#voting.isThere(voter))
  }

  /** What is in some log and not replaced by a later set that is committed. */
  #openSets(): (readonly Voter[])[] {
    const committedAt = this.#committed?.offset ?? -1
    const current = this.#nodes.flatMap((id) => this.#seenOf(id) ?? [])
    return current.flatMap(({ voters: { offset, voters } }) =>
      voters === undefined || offset < committedAt ? [] : [voters],
    )
  }

  #seenOf(id: number): Seen | undefined {
    return this.#seen.get(`${id}/${this.#voting.voter(id).voterDirectoryId}`)
  }

  /** undefined where nothing is new. */
  #lookAt(id: number): Change | undefined {
    const driver = this.#driverOf(id)
    if (driver === undefined) {
      const hadTime = this.#cluster.node(id) !== undefined || this.#cluster.hasStopped(id)
      if (hadTime) this.#unclear.add(id)
      return undefined
    }
    const wasUnclear = this.#unclear.delete(id)
    const { quorum } = driver
    const directoryId = driver.rules.directoryId!
    const key = `${id}/${directoryId}`
    const before = this.#seen.get(key)
    const voters = driver.voters.now()
    if (before?.quorum === quorum && before.voters === voters) return undefined
    const now = { id, directoryId, quorum, voters }
    this.#seen.set(key, now)
    return { before, now, wasUnclear }
  }

  #driverOf(id: number): KafkaRaftClient | undefined {
    const node = this.#cluster.node(id)
    if (node?.parts === undefined || node.state === 'failed') return undefined
    const { raft: driver } = node.parts.quorum
    return driver.log.isOpen ? driver : undefined
  }

  #lookAtLeader({ before, now, wasUnclear }: Change): void {
    const { quorum, voters } = now
    const startOffset = startOf(quorum)
    const isSame = before?.quorum.role.name === 'leader' && before.quorum.epoch === quorum.epoch
    if (!isSame) this.#lookAtElection(before?.voters ?? voters, now, wasUnclear)
    else if (before.voters !== voters) this.#lookAtChange(before.voters, now)
    const { highWatermark } = quorum
    // What others have committed before is no affair of this leader.
    const committed = isSame ? before.quorum.highWatermark : -1
    if (highWatermark <= Math.max(committed, startOffset)) return
    this.#lookAtMajority(isSame ? before.voters : voters, now)
    if (voters.voters === undefined || highWatermark <= voters.offset) return
    if (voters.offset > (this.#committed?.offset ?? -Infinity)) {
      if (!isSameSet(this.#committed?.voters, voters.voters)) this.changes++
      this.#committed = voters
    }
    const isVoter = voters.voters.some((voter) => isOf(voter, now))
    if (!isVoter) throw new Error(`the metadata: node ${now.id} leads on without a vote`)
  }

  /** `wasUnclear`: it may have had other voters since `before`, and been elected by those. */
  #lookAtElection(before: VotersAt, now: Seen, wasUnclear: boolean): void {
    const { id, quorum } = now
    const { history } = this.#driverOf(id)!.voters
    // A power loss may have taken the record of `before`: then those before it count again.
    const from = history.findLastIndex(({ offset }) => offset <= before.offset)
    const since = from < 0 ? [before, ...history] : history.slice(from)
    const sets = (wasUnclear ? since : since.slice(0, 1)).map(({ voters }) => voters)
    if (sets.some((voters) => voters === undefined || this.#isElected(now, voters))) return
    const voters = before.voters!.map(({ voterId }) => voterId).join()
    const what = `leads epoch ${quorum.epoch} without the votes of a majority of ${voters}`
    throw new Error(`the metadata: node ${id} ${what}`)
  }

  #isElected({ id, quorum: { epoch } }: Seen, voters: readonly Voter[]): boolean {
    const given = voters.filter(({ voterId, voterDirectoryId }) => {
      const quorum = this.#seen.get(`${voterId}/${voterDirectoryId}`)?.quorum
      // In a later epoch it has forgotten whom it voted for in this one.
      const isGiven = quorum !== undefined && (quorum.votedId === id || quorum.epoch > epoch)
      return isGiven || this.#unclear.has(voterId)
    })
    return given.length > voters.length / 2
  }

  #lookAtChange(before: VotersAt, { id, quorum }: Seen): void {
    // Without delays several changes fit into one moment.
    const history = this.#driverOf(id)!.voters.history
    for (const [i, next] of history.entries()) {
      const last = history[i - 1]
      if (last === undefined || next.offset <= before.offset) continue
      const why = faultOf(last, next, quorum)
      if (why !== undefined) throw new Error(`the metadata: node ${id} changes the voters ${why}`)
    }
  }

  /** Of the voters of before or of now: a change may have been appended in the same moment. */
  #lookAtMajority(before: VotersAt, { id, quorum: { highWatermark }, voters }: Seen): void {
    const later = this.#driverOf(id)!.voters.history.filter(({ offset }) => offset > before.offset)
    const isHeld = [before, ...later].some((set) => {
      if (set.voters === undefined) return true
      const having = set.voters.filter(({ voterId, voterDirectoryId }) => {
        const seen = this.#seen.get(`${voterId}/${voterDirectoryId}`)
        const isThere = seen !== undefined && seen.quorum.syncedOffset >= highWatermark
        return isThere || this.#unclear.has(voterId)
      })
      return having.length > set.voters.length / 2
    })
    if (isHeld) return
    const ends = this.#nodes.map((one) => `${one} has ${this.#seenOf(one)?.quorum.syncedOffset}`)
    const sets = [before, voters].map((set) => set.voters?.map(({ voterId }) => voterId).join())
    const held = `${ends.join(', ')} (voters ${sets.join(' then ')})`
    const what = `commits ${highWatermark} records that no majority has: ${held}`
    throw new Error(`the metadata: node ${id} ${what}`)
  }

  /** While a majority is well, the quorum goes on whatever the others do. */
  #lookForLeader(): void {
    const { clock, wires } = this.#cluster
    const now = clock.monotonic()
    const isServed = this.#nodes.some((id) => {
      const quorum = this.#driverOf(id)?.quorum
      return quorum !== undefined && quorum.highWatermark > startOf(quorum)
    })
    if (isServed) {
      this.#isServedAt = now
      return
    }
    const well = this.#nodes.filter((id) => this.#cluster.wellSince(id) < Infinity)
    const isWhole = well.every((a) => well.every((b) => !wires.isCut(a, b)))
    const sets = isWhole ? this.#openSets() : []
    const isMajority = (voters: readonly Voter[]): boolean =>
      voters.filter((voter) => well.includes(voter.voterId) && this.#voting.isThere(voter)).length >
      voters.length / 2
    if (sets.length === 0 || !sets.every(isMajority)) this.#isServedAt = now
    if (now - this.#isServedAt <= MOST_MS) return
    throw new Error(`the metadata: a majority of the voters elects nobody (${MOST_MS / 1000} s)`)
  }
}

/** Which rule the change from `last` to `next` breaks. */
function faultOf(last: VotersAt, next: VotersAt, quorum: Quorum): string | undefined {
  const [former, voters] = [last.voters, next.voters ?? []]
  // Where they listen may change at any time, and who is fixed gets a record.
  if (former === undefined || isSameSet(former, voters)) return undefined
  if (quorum.highWatermark <= startOf(quorum)) return 'before a record of its epoch is committed'
  if (quorum.highWatermark <= last.offset) return 'before the last change is committed'
  const [most, least] = former.length > voters.length ? [former, voters] : [voters, former]
  const isOneApart = most.length - least.length === 1 && least.every((one) => isAmong(most, one))
  return isOneApart ? undefined : 'by more than one'
}

/** Where the epoch of a leader begins in the log; Infinity for others. */
function startOf({ role }: Quorum): number {
  return role.name === 'leader' ? role.startOffset : Infinity
}

function isOf({ voterId, voterDirectoryId }: Voter, { id, directoryId }: Seen): boolean {
  return voterId === id && voterDirectoryId === directoryId
}

function has(voters: readonly Voter[], id: number): boolean {
  return voters.some(({ voterId }) => voterId === id)
}

function isAmong(voters: readonly Voter[], { voterId, voterDirectoryId }: Voter): boolean {
  return voters.some((one) => one.voterId === voterId && one.voterDirectoryId === voterDirectoryId)
}

function isSameSet(one: readonly Voter[] | undefined, other: readonly Voter[]): boolean {
  return one?.length === other.length && other.every((voter) => isAmong(one, voter))
}
