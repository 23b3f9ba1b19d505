// A simulated admin client that adds and removes quorum voters (KIP-853) and replaces voters whose
// disks were lost. At the end, it establishes a voter set that is derived from the seed.
import { randomBelow, type Random, randomOf, shuffled } from '../../../base/random.ts'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Voter } from '../../broker/raft/control-records.ts'
import type { SimulatedClient } from './client.ts'
import type { QuorumChecker } from '../checks/quorum-checker.ts'
import type { VotingNodes } from '../voting-nodes.ts'

const TIMEOUT_MS = 1000
const MAX_PAUSE_MS = 3000
const LAST_PAUSE_MS = 300
/** A request that got no response may still be applied up to this long after it was sent. */
const MAX_REQUEST_DELAY_MS = 45_000
/**
 * The prefix of the leader's error messages for a request that it has rejected. Unlike after other
 * timeouts, such a request cannot still be applied later.
 */
const FOR_NOW = 'Request timed out waiting for '

export interface VoterAdministratorOptions {
  readonly seed: number
  readonly nodes: readonly number[]
  readonly voting: VotingNodes
  readonly watch: QuorumChecker
  readonly now: () => number
  readonly note: (line: string) => void
}

export class VoterAdministrator {
  readonly #client: SimulatedClient
  readonly #options: VoterAdministratorOptions
  /** The voters that the quorum must have at the end. */
  readonly #last: readonly number[]
  #isLast = false
  #count = 0
  /**
   * The voters whose addition was requested, by directory id, with the time until which the request
   * may still be applied. `#isTakenUntil` is the same deadline for the removal of a voter that
   * still has its disk. It is reset to 0 once the outcome is known.
   */
  readonly #requested = new Map<Voter['voterDirectoryId'], { voter: Voter; until: number }>()
  #isTakenUntil = 0

  constructor(client: SimulatedClient, options: VoterAdministratorOptions) {
    const { seed, nodes, voting } = options
    this.#client = client
    this.#options = options
    const random = randomOf(seed, 'last voters')
    const count = voting.joinsItself ? nodes.length : 1 + randomBelow(random, nodes.length)
    this.#last = shuffled(random, nodes).slice(0, count)
    this.#later()
  }

  /**
   * Whether no removal of a voter with an intact disk is pending, so that the quorum can afford to
   * lose a voter for another reason.
   */
  get isIdle(): boolean {
    return this.#options.now() >= this.#isTakenUntil
  }

  /** Whether `finish` has been called and the final voter set is in place. */
  get isDone(): boolean {
    return this.#isLast && this.#options.watch.isSettled(this.#last)
  }

  finish(): void {
    this.#isLast = true
  }

  #later(): void {
    const random = randomOf(this.#options.seed, `change of voters ${++this.#count}`)
    const ms = this.#isLast ? LAST_PAUSE_MS : randomBelow(random, MAX_PAUSE_MS)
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
    const kind = randomBelow(random, 10)
    if (lost.length > 0 && kind < 6) this.#remove(lost[randomBelow(random, lost.length)]!, random)
    else if (wanted.length > 0 && (kind < 7 || this.#isLast)) {
      this.#add(wanted[randomBelow(random, wanted.length)]!, random)
    } else if (tooMany.length > 0)
      this.#remove(tooMany[randomBelow(random, tooMany.length)]!, random)
  }

  #add(id: number, random: Random): void {
    const { endpoints, ...voter } = this.#options.voting.voter(id)
    const ackWhenCommitted = randomBelow(random, 3) > 0
    const draft = (version: number) => ({
      clusterId: null,
      timeoutMs: TIMEOUT_MS,
      ...voter,
      listeners: [...endpoints],
      ...(version >= 1 && { ackWhenCommitted }),
    })
    const until = this.#options.now() + MAX_REQUEST_DELAY_MS
    this.#requested.set(voter.voterDirectoryId, { voter: { ...voter, endpoints } as Voter, until })
    this.#options.note(`adding node ${id} as a voter is requested`)
    this.#client.call(this.#client.anyNode(), { api: AddRaftVoter, draft }, () => undefined)
  }

  /**
   * Returns the voters whose addition was requested and may still be applied, although their disk
   * has been lost since.
   */
  #lostOnTheirWay(): Voter[] {
    const { voting, watch, now } = this.#options
    for (const [id, { until }] of this.#requested) if (until < now()) this.#requested.delete(id)
    const votes = new Set(watch.voters.map(({ voterDirectoryId }) => voterDirectoryId))
    const requested = Array.from(this.#requested.values(), ({ voter }) => voter)
    return requested.filter((voter) => !voting.hasDisk(voter) && !votes.has(voter.voterDirectoryId))
  }

  #remove(voter: Voter, random: Random): void {
    const { voting, watch, note, now } = this.#options
    const { voterId, voterDirectoryId } = voter
    const isLost = !voting.hasDisk(voter)
    // The remaining voters must have an available majority without the removed one.
    const staying = [...watch.voters.filter((one) => one !== voter), ...this.#lostOnTheirWay()]
    const able = staying.filter((one) => voting.isThere(one))
    if (able.length <= staying.length / 2 || (!isLost && !this.isIdle)) return
    if (!isLost) this.#isTakenUntil = now() + MAX_REQUEST_DELAY_MS
    note(
      `removing ${isLost ? 'the lost directory of ' : ''}node ${voterId} from the voters is ` +
        'requested',
    )
    const draft = () => ({ clusterId: null, voterId, voterDirectoryId })
    const call = { api: RemoveRaftVoter, draft }
    // Occasionally send the request twice.
    let open = randomBelow(random, 5) === 0 ? 2 : 1
    for (let i = open; i > 0; i--) {
      this.#client.call(this.#client.anyNode(), call, (response) => {
        const isForNow = response?.errorMessage?.startsWith(FOR_NOW) === true
        const isOver = response !== undefined && response.errorCode !== errors.REQUEST_TIMED_OUT
        if ((isForNow || isOver) && --open === 0 && !isLost) this.#isTakenUntil = 0
      })
    }
  }
}
