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
const REJECTED_TIMEOUT_PREFIX = 'Request timed out waiting for '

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
  readonly #finalVoters: readonly number[]
  #isFinishing = false
  #count = 0
  /**
   * The voters whose addition was requested, by directory id, with the time until which the request
   * may still be applied. `#removalDeadline` is the same deadline for the removal of a voter that
   * still has its disk. It is reset to 0 once the outcome is known.
   */
  readonly #requestedAdditions = new Map<
    Voter['voterDirectoryId'],
    { voter: Voter; until: number }
  >()
  #removalDeadline = 0

  constructor(client: SimulatedClient, options: VoterAdministratorOptions) {
    const { seed, nodes, voting } = options
    this.#client = client
    this.#options = options
    const random = randomOf(seed, 'last voters')
    const count = voting.joinsItself ? nodes.length : 1 + randomBelow(random, nodes.length)
    this.#finalVoters = shuffled(random, nodes).slice(0, count)
    this.#scheduleNext()
  }

  /**
   * Whether no removal of a voter with an intact disk is pending, so that the quorum can afford to
   * lose a voter for another reason.
   */
  get isIdle(): boolean {
    return this.#options.now() >= this.#removalDeadline
  }

  /** Whether `finish` has been called and the final voter set is in place. */
  get isDone(): boolean {
    return this.#isFinishing && this.#options.watch.isSettled(this.#finalVoters)
  }

  finish(): void {
    this.#isFinishing = true
  }

  #scheduleNext(): void {
    const random = randomOf(this.#options.seed, `change of voters ${++this.#count}`)
    const ms = this.#isFinishing ? LAST_PAUSE_MS : randomBelow(random, MAX_PAUSE_MS)
    this.#client.later(() => this.#runAction(random), ms)
  }

  #runAction(random: Random): void {
    this.#scheduleNext()
    const { nodes, voting, watch } = this.#options
    const { voters } = watch
    if (voters.length === 0 || this.isDone) return
    const lost = voters.filter((voter) => !voting.hasDisk(voter))
    const others = nodes.filter((id) => !voters.some(({ voterId }) => voterId === id))
    const wanted = others.filter((id) => !this.#isFinishing || this.#finalVoters.includes(id))
    const tooMany = voters.filter(
      ({ voterId }) => !this.#isFinishing || !this.#finalVoters.includes(voterId),
    )
    const kind = randomBelow(random, 10)
    if (lost.length > 0 && kind < 6) this.#remove(lost[randomBelow(random, lost.length)]!, random)
    else if (wanted.length > 0 && (kind < 7 || this.#isFinishing)) {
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
    this.#requestedAdditions.set(voter.voterDirectoryId, {
      voter: { ...voter, endpoints } as Voter,
      until,
    })
    this.#options.note(`adding node ${id} as a voter is requested`)
    this.#client.call(this.#client.anyNode(), { api: AddRaftVoter, draft }, () => undefined)
  }

  /**
   * Returns the voters whose addition was requested and may still be applied, although their disk
   * has been lost since.
   */
  #pendingVotersWithLostDisk(): Voter[] {
    const { voting, watch, now } = this.#options
    for (const [id, { until }] of this.#requestedAdditions)
      if (until < now()) this.#requestedAdditions.delete(id)
    const votes = new Set(watch.voters.map(({ voterDirectoryId }) => voterDirectoryId))
    const requested = Array.from(this.#requestedAdditions.values(), ({ voter }) => voter)
    return requested.filter((voter) => !voting.hasDisk(voter) && !votes.has(voter.voterDirectoryId))
  }

  #remove(voter: Voter, random: Random): void {
    const { voting, watch, note, now } = this.#options
    const { voterId, voterDirectoryId } = voter
    const isLost = !voting.hasDisk(voter)
    // The remaining voters must have an available majority without the removed one.
    const staying = [
      ...watch.voters.filter((one) => one !== voter),
      ...this.#pendingVotersWithLostDisk(),
    ]
    const able = staying.filter((one) => voting.isThere(one))
    if (able.length <= staying.length / 2 || (!isLost && !this.isIdle)) return
    if (!isLost) this.#removalDeadline = now() + MAX_REQUEST_DELAY_MS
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
        const isForNow = response?.errorMessage?.startsWith(REJECTED_TIMEOUT_PREFIX) === true
        const isOver = response !== undefined && response.errorCode !== errors.REQUEST_TIMED_OUT
        if ((isForNow || isOver) && --open === 0 && !isLost) this.#removalDeadline = 0
      })
    }
  }
}
