// A randomized simulation of a metadata quorum. Messages are delayed, lost, duplicated and
// reordered, and nodes crash and lose unsynced records. The nodes run the state transitions of
// src/broker/raft/quorum.ts, and each log is an in-memory list of epochs. With dynamic voters
// (KIP-853), leaders add and remove voters, and disks are replaced. Raft's safety properties are
// checked after each event.
import { type Random, randomBelow } from '../../../base/random.ts'
import { assertTransition } from '../../../src/broker/raft/invariants.ts'
import * as rules from '../../../src/broker/raft/quorum.ts'
import type { DurableQuorum, LogEnd, Quorum } from '../../../src/broker/raft/quorum.ts'
import {
  mustSyncBeforeAck,
  isVoter,
  type QuorumRules,
} from '../../../src/broker/raft/quorum-rules.ts'
import { isCaughtUp, voterChangeBlocker } from '../../../src/broker/raft/reconfiguration.ts'

/** A log record. All replicas share one object, so records can be compared by identity. */
interface Entry {
  readonly epoch: number
  readonly voters?: Voters | undefined
}

/** The voters' directory IDs by node ID. */
type Voters = ReadonlyMap<number, string>

interface Response {
  readonly epoch: number
  readonly leaderId: number
}

type Message = { readonly from: number; readonly to: number } & (
  | ({ readonly kind: 'ask'; readonly logEnd: LogEnd } & {
      readonly epoch: number
      readonly isPreVote: boolean
      readonly directoryId: string | undefined
      readonly voterDirectoryId: string | undefined
    })
  | ({
      readonly kind: 'voted'
      readonly isPreVote: boolean
      readonly isGranted: boolean
    } & Response)
  | ({ readonly kind: 'begin' } & Response)
  | ({ readonly kind: 'end'; readonly successors: readonly number[] } & Response)
  | ({ readonly kind: 'noted' } & Response)
  | {
      readonly kind: 'fetch'
      readonly epoch: number
      readonly offset: number
      readonly last: number
      readonly id: number
      readonly directoryId: string | undefined
    }
  | ({
      readonly kind: 'fetched'
      readonly offset: number
      readonly records: readonly Entry[]
      readonly highWatermark: number
      readonly diverging: { readonly epoch: number; readonly endOffset: number } | undefined
      readonly isServed: boolean
      readonly id: number
    } & Response)
)

interface Node {
  /** `settings` combined with the current voter set from this node's log. */
  rules: QuorumRules
  settings: QuorumRules
  /** With dynamic voters, the voter set that the node's disk was formatted with. */
  firstVoters: Voters
  quorum: Quorum
  isUp: boolean
  /** A crash may lose the records from `syncedLength` on. */
  log: Entry[]
  syncedLength: number
  disk: DurableQuorum
  checkedUpTo: number
  /** The ID of the fetch in flight. Its response is handled only once, as on a real connection. */
  fetchId: number
}

const RIVAL_ID = 99
const NOBODY: Voters = new Map()
const NEW_DISK = { epoch: 0, leaderId: -1, votedId: -1 }
const TIMES = { electionTimeoutMs: 1000, electionBackoffMaxMs: 1000, fetchTimeoutMs: 2000 }

export class QuorumCluster {
  readonly nodes: Node[]
  now = 0
  readonly timeline: string[] = []
  readonly #random: Random
  /** These vary by seed: some runs have many crashes, and some fetch one record at a time. */
  readonly #crashShare: number
  readonly #mostRecords: number
  readonly #jumpShare: number
  #messages: Message[] = []
  #fetches = 0
  readonly #leaders = new Map<number, number>()
  readonly #votes = new Map<string, number>()
  /** Every record that some node knows to be committed. */
  readonly #committed: Entry[] = []
  readonly #changes: boolean
  #disks = 0
  /** The number of committed voter set records. */
  changesCommitted = 0

  /**
   * If `changes` is true, voters are dynamic: the log defines them, and any node can become one.
   */
  constructor(random: Random, voters: number, observers = 0, changes = false) {
    this.#random = random
    this.#changes = changes
    this.#crashShare = (randomBelow(random, 2) === 0 ? 0.01 : 0.06) / (changes ? 3 : 1)
    this.#jumpShare = randomBelow(random, 2) === 0 ? 0.1 : 0.4
    this.#mostRecords = randomBelow(random, 2) === 0 ? 1 : 5
    const ids = Array.from({ length: voters }, (_, i) => i)
    const first: Voters = changes ? new Map(ids.map((id) => [id, `disk ${id}`])) : NOBODY
    this.#disks = voters + observers
    this.nodes = Array.from({ length: voters + observers }, (_, nodeId) => {
      const ofNode = changes
        ? { nodeId, directoryId: `disk ${nodeId}`, voters: [], mayVote: true, ...TIMES }
        : { nodeId, voters: ids, ...TIMES }
      const firstVoters = nodeId < voters ? first : NOBODY
      const own = changes ? withVoters(ofNode, firstVoters, -1) : ofNode
      const quorum = rules.openQuorum(own, NEW_DISK, { epoch: 0, offset: 0 }, this.moment())
      return {
        rules: own,
        settings: ofNode,
        firstVoters,
        quorum,
        isUp: true,
        log: [],
        syncedLength: 0,
        disk: NEW_DISK,
        checkedUpTo: 0,
        fetchId: 0,
      }
    })
  }

  moment() {
    return { now: this.now, random: () => this.#random.float() }
  }

  get committed(): readonly Entry[] {
    return this.#committed
  }

  leader(): Node | undefined {
    const leaders = this.nodes.filter((node) => node.isUp && node.quorum.role.name === 'leader')
    return leaders.toSorted((a, b) => b.quorum.epoch - a.quorum.epoch)[0]
  }

  /** Simulates one random event. */
  step(): void {
    if (this.#changes) {
      const change = this.#random.float()
      if (change < 0.08) return this.#changeVoters()
      if (change < 0.084) return this.#replaceDisk(randomBelow(this.#random, this.nodes.length))
    }
    const draw = this.#random.float()
    const node = this.nodes[randomBelow(this.#random, this.nodes.length)]!
    if (draw < this.#crashShare) this.#crash(node)
    else if (draw < 2 * this.#crashShare) this.#restart(node)
    else if (draw < 0.5) this.#deliver()
    else if (draw < 0.72) this.#work(node)
    else if (draw < 0.9)
      this.#pass(randomBelow(this.#random, this.#random.float() < this.#jumpShare ? 3000 : 120))
    else if (draw < 0.95) this.#append(node)
    else if (draw < 0.97)
      this.#messages.splice(randomBelow(this.#random, this.#messages.length + 1), 1)
    else if (draw < 0.985 && node.isUp) {
      this.#move(node, rules.resign(node.rules, node.quorum, this.moment()))
    } else if (draw < 0.99 && node.isUp) {
      this.#move(node, rules.handleLeaderDisconnect(node.quorum, this.moment()))
    } else this.#restart(node)
  }

  /**
   * Runs without faults until a leader is elected and its new records are committed on every node.
   * Throws if that does not happen.
   */
  heal(): void {
    for (const node of this.nodes) this.#restart(node)
    const before = this.#committed.length
    for (let turn = 0; turn < 4000; turn++) {
      for (const node of this.nodes) this.#work(node)
      while (this.#messages.length > 0) this.#deliver(0)
      this.#pass(10)
      const leader = this.leader()
      if (leader !== undefined && this.#committed.length <= before + 3) this.#append(leader)
      const isSettled = this.nodes.every((node) => node.quorum.highWatermark > before + 2)
      if (isSettled && leader !== undefined && isVoter(leader.rules)) return
    }
    throw new Error('a quorum without faults commits nothing')
  }

  #note(line: string): void {
    this.timeline.push(`${this.now} ms: ${line}`)
  }

  #pass(ms: number): void {
    this.now += ms
    for (const node of this.nodes) {
      if (!node.isUp) continue
      this.#move(node, rules.handleTimeout(node.rules, node.quorum, this.moment()))
    }
  }

  #crash(node: Node): void {
    if (!node.isUp) return
    node.isUp = false
    if (this.#changes) node.fetchId = 0
    // Any prefix of the unsynced records may have reached the disk.
    const kept =
      node.syncedLength + randomBelow(this.#random, node.log.length - node.syncedLength + 1)
    node.log.length = kept
    node.syncedLength = kept
    this.#note(`${node.rules.nodeId} crashes with ${kept} records`)
  }

  #restart(node: Node): void {
    if (node.isUp) return
    node.isUp = true
    node.checkedUpTo = 0
    node.rules = this.#rulesOf(node, node.log)
    // With dynamic voters, a node starts with only the addresses in its own log's voter set.
    const lacksLeaderAddress = !node.rules.voters.includes(node.disk.leaderId)
    const stored = { ...node.disk, lacksLeaderAddress }
    const quorum = rules.openQuorum(node.rules, stored, endOf(node.log), this.moment())
    node.quorum = { ...quorum, role: { name: 'unattached', until: 0 } }
    this.#move(node, quorum, true)
    this.#note(`${node.rules.nodeId} starts as ${quorum.role.name}`)
  }

  /** Applies a state transition as the real Raft driver would, and checks the invariants. */
  #move(node: Node, next: Quorum, isStart = false): void {
    const before = node.quorum
    assertTransition(node.rules.nodeId, isStart ? undefined : before, next)
    node.quorum = next
    const { epoch } = next
    this.#checkVote(node, next)
    node.disk = rules.durableState(next)
    if (next.role.name === 'leader' && (before.role.name !== 'leader' || before.epoch !== epoch)) {
      this.#lead(node)
    }
    this.#checkCommitted(node)
    if (rules.isRemovedLeader(node.rules, node.quorum)) {
      this.#move(node, rules.resign(node.rules, node.quorum, this.moment()))
    }
  }

  #rulesOf({ settings, firstVoters }: Node, log: readonly Entry[]): QuorumRules {
    if (!this.#changes) return settings
    const at = log.findLastIndex(({ voters }) => voters !== undefined)
    const before = log.findLast(({ voters }, i) => i < at && voters !== undefined)?.voters
    const own = withVoters(settings, log[at]?.voters ?? firstVoters, at)
    const { nodeId, directoryId } = settings
    const hadVote = before !== undefined && before.get(nodeId) === directoryId
    return { ...own, isRemoved: hadVote && !isVoter(own) }
  }

  /** Lets a leader add or remove one voter if it is allowed to. The leader may be a stale one. */
  #changeVoters(): void {
    const leaders = this.nodes.filter((node) => node.isUp && node.quorum.role.name === 'leader')
    const leader = leaders[randomBelow(this.#random, leaders.length)]
    if (leader === undefined || voterChangeBlocker(leader.rules, leader.quorum) !== undefined)
      return
    const { rules: own, quorum } = leader
    const voters = new Map(own.directories)
    const ids = [...voters.keys()]
    const lost = ids.filter((id) => !this.#hasDisk(id, voters))
    const candidates = this.nodes.filter(
      ({ settings }) => !voters.has(settings.nodeId) && isCaughtUp(own, quorum, settings, this.now),
    )
    const removes = lost.length > 0 || candidates.length === 0 || randomBelow(this.#random, 2) === 0
    if (removes) {
      if (voters.size === 1) return
      const from = lost.length > 0 ? lost : ids
      voters.delete(from[randomBelow(this.#random, from.length)]!)
    } else {
      const { nodeId, directoryId } =
        candidates[randomBelow(this.#random, candidates.length)]!.settings
      voters.set(nodeId, directoryId!)
    }
    this.#note(`${own.nodeId} makes the voters ${[...voters].join(' ')}`)
    this.#append(leader, voters)
  }

  /** Returns true if voter `id` still has the directory that `voters` lists for it. */
  #hasDisk(id: number, voters: Voters): boolean {
    return this.nodes[id]!.settings.directoryId === voters.get(id)
  }

  /**
   * Replaces a node's disk, but only if a majority keeps its disks in every voter set that could
   * take effect.
   */
  #replaceDisk(id: number): void {
    const node = this.nodes[id]!
    const { length } = this.#committed
    const latest = this.#committed.findLast(({ voters }) => voters !== undefined)?.voters
    const open = this.nodes.flatMap(({ log }) =>
      log.slice(length).flatMap((one) => one.voters ?? []),
    )
    if (latest === undefined) return
    const isSafe = [latest, ...open].every((voters) => {
      const kept = [...voters.keys()].filter((one) => one !== id && this.#hasDisk(one, voters))
      return !voters.has(id) || kept.length > voters.size / 2
    })
    if (!isSafe) return
    this.#crash(node)
    node.settings = { ...node.settings, directoryId: `disk ${this.#disks++}` }
    node.firstVoters = NOBODY
    node.log = []
    node.syncedLength = 0
    node.disk = NEW_DISK
    this.#note(`${id} gets ${node.settings.directoryId}`)
  }

  #lead(node: Node): void {
    const { epoch } = node.quorum
    const { nodeId } = node.rules
    this.#note(`${nodeId} leads epoch ${epoch}`)
    if (this.#leaders.has(epoch)) throw new Error(`two leaders in epoch ${epoch}`)
    this.#leaders.set(epoch, nodeId)
    if (!isVoter(node.rules) && node.rules.isRemoved !== true) {
      throw new Error(`${nodeId} leads without a vote`)
    }
    for (const [offset, ofRecord] of this.#committed.entries()) {
      if (node.log[offset] !== ofRecord) throw new Error(`leader ${nodeId} lacks record ${offset}`)
    }
    const isFirst = this.#changes && node.rules.votersOffset === -1
    this.#append(node, isFirst ? node.firstVoters : undefined)
  }

  #append(node: Node, voters?: Voters): void {
    if (!node.isUp || node.quorum.role.name !== 'leader') return
    node.log.push({ epoch: node.quorum.epoch, voters })
    this.#logMoved(node)
  }

  #logMoved(node: Node): void {
    this.#move(node, rules.logEndChanged(node.quorum, endOf(node.log)))
    const now = this.#rulesOf(node, node.log)
    if (
      now.votersOffset === node.rules.votersOffset &&
      now.directories === node.rules.directories
    ) {
      return
    }
    node.rules = now
    this.#move(node, rules.votersChanged(now, node.quorum, this.moment()))
  }

  #sync(node: Node): void {
    node.syncedLength = node.log.length
    this.#move(node, rules.logSynced(node.rules, node.quorum, node.log.length))
  }

  /** Syncs the node's log, sends the requests that its state requires, and fetches. */
  #work(node: Node): void {
    if (!node.isUp) return
    if (!this.#changes || mustSyncBeforeAck(node.rules)) this.#sync(node)
    const { nodeId, voters, directoryId, directories } = node.rules
    for (const to of voters) {
      const request = rules.requestTo(node.rules, node.quorum, to, this.now)
      if (request === undefined) continue
      if (request.kind === 'vote') {
        const voterDirectoryId = directories?.get(to)
        const from = { directoryId, from: nodeId }
        this.#send({ ...request, kind: 'ask', ...from, to, voterDirectoryId })
      } else this.#send({ ...request, leaderId: nodeId, from: nodeId, to })
    }
    const { role, epoch, leaderId } = node.quorum
    if (role.name === 'leader') return
    const requested = this.#changes ? this.nodes.map(({ settings }) => settings.nodeId) : voters
    const to =
      role.name === 'follower' ? leaderId : requested[randomBelow(this.#random, requested.length)]!
    const waits = this.#changes ? role.name !== 'unattached' : voters.includes(nodeId)
    if (to === nodeId || (role.name !== 'follower' && waits)) return
    const last = endOf(node.log).epoch
    const id = ++this.#fetches
    node.fetchId = id
    const offset = node.log.length
    this.#send({ kind: 'fetch', from: nodeId, directoryId, to, epoch, offset, last, id })
  }

  /** Queues a message, replacing any in flight of the same kind, sender and recipient. */
  #send(message: Message): void {
    const { from, to, kind } = message
    const isSame = (one: Message): boolean =>
      one.from === from && one.to === to && one.kind === kind
    this.#messages = this.#messages.filter((one) => !isSame(one))
    this.#messages.push(message)
  }

  #deliver(doubled = 0.05): void {
    const at = randomBelow(this.#random, this.#messages.length)
    const message = this.#messages[at]
    if (message === undefined) return
    if (this.#random.float() >= doubled) this.#messages.splice(at, 1)
    const node = this.nodes[message.to]!
    if (node.isUp) this.#take(node, message)
  }

  #take(node: Node, message: Message): void {
    const moment = this.moment()
    const { from, to } = message
    const response = { from: to, to: from }
    switch (message.kind) {
      case 'ask': {
        if (message.epoch < node.quorum.epoch) {
          const { epoch, leaderId } = node.quorum
          this.#send({ kind: 'noted', ...response, epoch, leaderId })
          return
        }
        const { directoryId } = node.rules
        if ((message.voterDirectoryId ?? directoryId) !== directoryId) return
        const candidate = { candidateId: from, candidateDirectoryId: message.directoryId }
        const request = { ...message, ...candidate }
        const { quorum, isGranted } = rules.handleVoteRequest(
          node.rules,
          node.quorum,
          request,
          moment,
        )
        this.#move(node, quorum)
        const { epoch, leaderId } = quorum
        const { isPreVote } = message
        this.#send({ kind: 'voted', ...response, epoch, leaderId, isPreVote, isGranted })
        return
      }
      case 'voted':
        this.#learn(node, message)
        this.#move(node, rules.handleVoteResponse(node.rules, node.quorum, message, moment))
        return
      case 'begin':
      case 'end': {
        this.#learn(node, message)
        if (message.kind === 'end') {
          this.#move(node, rules.handleEndQuorumEpoch(node.rules, node.quorum, message, moment))
        }
        const { epoch, leaderId } = node.quorum
        this.#send({ kind: 'noted', ...response, epoch, leaderId })
        return
      }
      case 'noted':
        this.#learn(node, message)
        this.#move(
          node,
          rules.handleQuorumEpochResponse(
            node.rules,
            node.quorum,
            { ...message, nodeId: from },
            moment,
          ),
        )
        return
      case 'fetch':
        this.#serve(node, message)
        return
      case 'fetched':
        this.#learn(node, message)
        this.#replicate(node, message)
    }
  }

  #learn(node: Node, heard: Response): void {
    this.#move(node, rules.observeLeader(node.rules, node.quorum, heard, this.moment()))
  }

  #serve(node: Node, request: Extract<Message, { kind: 'fetch' }>): void {
    const { from, to, offset, last, id, directoryId } = request
    const { epoch, leaderId, role } = node.quorum
    const isServed = role.name === 'leader' && request.epoch === epoch
    const response = {
      kind: 'fetched',
      from: to,
      to: from,
      epoch,
      leaderId,
      offset,
      isServed,
      id,
    } as const
    const nothing = { records: [], highWatermark: -1, diverging: undefined }
    if (!isServed) {
      this.#send({ ...response, ...nothing })
      return
    }
    const endOffset = endOfEpoch(node.log, last)
    const known = endOf(node.log.slice(0, endOffset)).epoch
    if (known !== last || endOffset < offset) {
      this.#send({ ...response, ...nothing, diverging: { epoch: known, endOffset } })
      return
    }
    const by = { nodeId: from, directoryId, offset }
    this.#move(node, rules.handleFetchRequest(node.rules, node.quorum, by, this.moment()))
    const records = node.log.slice(
      offset,
      offset + 1 + randomBelow(this.#random, this.#mostRecords),
    )
    const { highWatermark } = node.quorum
    this.#send({ ...response, records, highWatermark, diverging: undefined })
  }

  #replicate(node: Node, response: Extract<Message, { kind: 'fetched' }>): void {
    const { quorum, log } = node
    const isCurrent =
      quorum.role.name === 'follower' && response.isServed && response.epoch === quorum.epoch
    if (!isCurrent || response.id !== node.fetchId) return
    node.fetchId = 0
    if (response.diverging === undefined) log.push(...response.records)
    else {
      const { epoch, endOffset } = response.diverging
      log.length = Math.min(endOffset, endOfEpoch(log, epoch))
      node.syncedLength = Math.min(node.syncedLength, log.length)
    }
    this.#logMoved(node)
    if (!this.#changes || mustSyncBeforeAck(node.rules)) this.#sync(node)
    this.#move(
      node,
      rules.handleFetchResponse(node.rules, node.quorum, response.highWatermark, this.moment()),
    )
  }

  #checkVote(node: Node, { epoch, votedId }: Quorum): void {
    if (epoch < node.disk.epoch) throw new Error(`node ${node.rules.nodeId} goes back to ${epoch}`)
    const { nodeId, directoryId = '' } = node.rules
    const key = `${nodeId}/${directoryId}/${epoch}`
    const before = this.#votes.get(key)
    if (before === undefined) {
      if (votedId >= 0) this.#votes.set(key, votedId)
      return
    }
    // A restarted node counts the elected leader as its vote, which cannot elect a second one.
    const allowed = [-1, before, this.#leaders.get(epoch)]
    if (!allowed.includes(votedId)) throw new Error(`${key} votes twice`)
    if (wouldVoteForRival(node)) throw new Error(`${key} would vote twice`)
  }

  #checkCommitted(node: Node): void {
    const { highWatermark } = node.quorum
    for (let at = node.checkedUpTo; at < highWatermark; at++) {
      const record = node.log[at]
      if (record === undefined) throw new Error(`${node.rules.nodeId} lacks committed record ${at}`)
      if (this.#committed[at] === undefined) {
        this.#committed.push(record)
        if (record.voters !== undefined) this.changesCommitted++
      } else if (this.#committed[at] !== record) throw new Error(`record ${at} is committed twice`)
    }
    if (highWatermark <= node.checkedUpTo) return
    if (node.quorum.role.name === 'leader') this.#checkMajority(node, highWatermark - 1)
    node.checkedUpTo = highWatermark
    if (highWatermark === this.#committed.length) this.#checkElectable(highWatermark - 1)
  }

  /**
   * Checks that a majority of the voters in the leader's log have synced the record. A voter whose
   * disk was replaced counts as having had it.
   */
  #checkMajority({ rules: own }: Node, offset: number): void {
    const having = own.voters.filter((id) => {
      const { settings, log, syncedLength } = this.nodes[id]!
      const isThere = isVoter(own, settings)
      return !isThere || (offset < syncedLength && log[offset] === this.#committed[offset])
    })
    if (having.length > own.voters.length / 2) return
    throw new Error(`record ${offset} is committed without a majority`)
  }

  /**
   * Checks that a node without a newly committed record cannot win an election, even if the other
   * nodes lose all unsynced records. Otherwise only a rare election would expose the violation.
   */
  #checkElectable(offset: number): void {
    const durable = this.nodes.map(({ log, syncedLength }) => log.slice(0, syncedLength))
    const ends = durable.map(endOf)
    for (const [i, node] of this.nodes.entries()) {
      for (const log of [node.log, durable[i]!]) {
        if (log[offset] === this.#committed[offset]) continue
        const own = this.#rulesOf(node, log)
        if (!isVoter(own)) continue
        const votes = own.voters.filter((id) => {
          const isThere = isVoter(own, this.nodes[id]!.settings)
          return isThere && rules.compareEnds(endOf(log), ends[id]!) >= 0
        })
        if (votes.length <= own.voters.length / 2) continue
        throw new Error(`record ${offset} is committed, and a log without it could win an election`)
      }
    }
  }
}

/**
 * Whether the node would grant a vote to another candidate of its epoch. A schedule rarely delays a
 * real rival's request for long enough to expose a forgotten vote.
 */
function wouldVoteForRival({ rules: own, quorum }: Node): boolean {
  const { epoch, logEnd } = quorum
  const request = { candidateId: RIVAL_ID, epoch, logEnd, isPreVote: false }
  return rules.handleVoteRequest(own, quorum, request, { now: 0, random: () => 0 }).isGranted
}

function withVoters(settings: QuorumRules, voters: Voters, votersOffset: number): QuorumRules {
  return { ...settings, voters: [...voters.keys()], directories: voters, votersOffset }
}

function endOf(log: readonly Entry[]): LogEnd {
  return { epoch: log.at(-1)?.epoch ?? 0, offset: log.length }
}

/** Returns the offset after the last record whose epoch is at most `epoch`. */
function endOfEpoch(log: readonly Entry[], epoch: number): number {
  return log.findLastIndex((record) => record.epoch <= epoch) + 1
}
