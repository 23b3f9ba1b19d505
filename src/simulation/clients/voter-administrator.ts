// A client that gives controllers votes and takes them back (KIP-853), and replaces the votes of
// lost disks. In the end the nodes vote that the seed names.
import { below, type Random, randomOf, shuffled } from '../../../base/random.ts'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Voter } from '../../broker/raft/control-records.ts'
import type { SimulatedClient } from './client.ts'
import type { VoterWatch } from '../checks/voter-watch.ts'
import type { VotingNodes } from '../voting-nodes.ts'

const TIMEOUT_MS = 1000
const LONGEST_PAUSE_MS = 3000
const LAST_PAUSE_MS = 300
/** A request without an answer may be carried out as late as this. */
const MOST_LATE_MS = 45_000
/** How the leader refuses for now, when it does nothing more about the request. */
const FOR_NOW = 'Request timed out waiting for '

export interface VoterAdministratorOptions {
  readonly seed: number
  readonly nodes: readonly number[]
  readonly voting: VotingNodes
  readonly watch: VoterWatch
  readonly now: () => number
  readonly note: (line: string) => void
}

export class VoterAdministrator {
  readonly #client: SimulatedClient
  readonly #options: VoterAdministratorOptions
  /** Who votes in the end. */
  readonly #last: readonly number[]
  #isLast = false
  #count = 0
  /** When the vote that a request takes may be gone at the latest; 0 where none is on its way. */
  /** The disks that were to get a vote, and until when such a request may still be carried out. */
  readonly #asked = new Map<Voter['voterDirectoryId'], { voter: Voter; until: number }>()
  #isTakenUntil = 0

  constructor(client: SimulatedClient, options: VoterAdministratorOptions) {
    const { seed, nodes, voting } = options
    this.#client = client
    this.#options = options
    const random = randomOf(seed, 'last voters')
    const count = voting.joinsItself ? nodes.length : 1 + below(random, nodes.length)
    this.#last = shuffled(random, nodes).slice(0, count)
    this.#later()
  }

  /** No vote is about to be taken: the quorum may lose one for another reason. */
  get isIdle(): boolean {
    return this.#options.now() >= this.#isTakenUntil
  }

  /** The last voters vote, and nothing is wanted any more. */
  get isDone(): boolean {
    return this.#isLast && this.#options.watch.isSettled(this.#last)
  }

  finish(): void {
    this.#isLast = true
  }

  #later(): void {
    const random = randomOf(this.#options.seed, `change of voters ${++this.#count}`)
    const ms = this.#isLast ? LAST_PAUSE_MS : below(random, LONGEST_PAUSE_MS)
    this.#client.later(() => this.#act(random), ms)
  }

  #act(random: Random): void {
    this.#later()
    const { nodes, voting, watch } = this.#options
    const { voters } = watch
    if (voters.length === 0 || this.isDone) return
    const lost = voters.filter((voter) => !voting.hasDisk(voter))
    const others = nodes.filter((id) => !voters.some(({ voterId }) => voterId === id))
    const wanted = others.filter((id) => !this.#isLast || this.#last.includes(id))
    const tooMany = voters.filter(({ voterId }) => !this.#isLast || !this.#last.includes(voterId))
    const kind = below(random, 10)
    if (lost.length > 0 && kind < 6) this.#remove(lost[below(random, lost.length)]!, random)
    else if (wanted.length > 0 && (kind < 7 || this.#isLast)) {
      this.#add(wanted[below(random, wanted.length)]!, random)
    } else if (tooMany.length > 0) this.#remove(tooMany[below(random, tooMany.length)]!, random)
  }

  #add(id: number, random: Random): void {
    const { endpoints, ...voter } = this.#options.voting.voter(id)
    const ackWhenCommitted = below(random, 3) > 0
    const draft = (version: number) => ({
      clusterId: null,
      timeoutMs: TIMEOUT_MS,
      ...voter,
      listeners: [...endpoints],
      ...(version >= 1 && { ackWhenCommitted }),
    })
    const until = this.#options.now() + MOST_LATE_MS
    this.#asked.set(voter.voterDirectoryId, { voter: { ...voter, endpoints } as Voter, until })
    this.#options.note(`node ${id} shall vote`)
    this.#client.call(this.#client.anyNode(), { api: AddRaftVoter, draft }, () => undefined)
  }

  /** Disks that are gone, and may get their vote before the next request arrives. */
  #lostOnTheirWay(): Voter[] {
    const { voting, watch, now } = this.#options
    for (const [id, { until }] of this.#asked) if (until < now()) this.#asked.delete(id)
    const votes = new Set(watch.voters.map(({ voterDirectoryId }) => voterDirectoryId))
    const asked = Array.from(this.#asked.values(), ({ voter }) => voter)
    return asked.filter((voter) => !voting.hasDisk(voter) && !votes.has(voter.voterDirectoryId))
  }

  #remove(voter: Voter, random: Random): void {
    const { voting, watch, note, now } = this.#options
    const { voterId, voterDirectoryId } = voter
    const isLost = !voting.hasDisk(voter)
    // Those that stay must be able to decide without it.
    const staying = [...watch.voters.filter((one) => one !== voter), ...this.#lostOnTheirWay()]
    const able = staying.filter((one) => voting.isThere(one))
    if (able.length <= staying.length / 2 || (!isLost && !this.isIdle)) return
    if (!isLost) this.#isTakenUntil = now() + MOST_LATE_MS
    note(`node ${voterId} shall ${isLost ? 'lose the vote of its former disk' : 'not vote'}`)
    const draft = () => ({ clusterId: null, voterId, voterDirectoryId })
    const call = { api: RemoveRaftVoter, draft }
    // Now and then somebody asks twice.
    let open = below(random, 5) === 0 ? 2 : 1
    for (let i = open; i > 0; i--) {
      this.#client.call(this.#client.anyNode(), call, (reply) => {
        const isForNow = reply?.errorMessage?.startsWith(FOR_NOW) === true
        const isOver = reply !== undefined && reply.errorCode !== errors.REQUEST_TIMED_OUT
        if ((isForNow || isOver) && --open === 0 && !isLost) this.#isTakenUntil = 0
      })
    }
  }
}
