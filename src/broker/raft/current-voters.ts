// Tracks the current voter set. The voters in the local log take effect immediately, even if they
// are uncommitted. If the log has no voter set, the configured voters apply.
import type { ControlRecord } from '../../../protocol/records/index.ts'
import {
  kraftVersionRecord,
  type Voter,
  type VoterEndpoint,
  votersRecord,
} from './control-records.ts'
import type { QuorumNetwork } from './quorum-network.ts'
import type { QuorumRules } from './quorum-rules.ts'
import {
  truncateHistory,
  dropBefore,
  newestVoters,
  type ControlRecordAtOffset,
  type VoterHistory,
  type VotersAt,
  votersBefore,
  withControls,
} from './voter-history.ts'
import { isSameVoter, voterAt, voterOf, withVoter } from './voter-set.ts'

export interface CurrentVotersOptions {
  /** The quorum settings with the configured voters. */
  readonly rules: QuorumRules
  /** The endpoints of this node's controller. Empty if it has no listener. */
  readonly endpoints: readonly VoterEndpoint[]
  readonly network?: Pick<QuorumNetwork, 'follow'> | undefined
}

export class CurrentVoters {
  readonly #options: CurrentVotersOptions
  #history: VoterHistory
  #rules: QuorumRules

  constructor(options: CurrentVotersOptions, history: VoterHistory) {
    this.#options = options
    this.#history = history
    this.#rules = this.#computeRules()
  }

  /** The quorum settings with the current voters. */
  get rules(): QuorumRules {
    return this.#rules
  }

  /** The voter sets since the last snapshot. */
  get history(): VoterHistory {
    return this.#history
  }

  /** Returns the latest voter set in the log. */
  latest(): VotersAt {
    return newestVoters(this.#history)
  }

  /** Returns the voter set for a snapshot that ends at `endOffset` (exclusive). */
  before(endOffset: number): VotersAt {
    return votersBefore(this.#history, endOffset)
  }

  /** Drops the history that a snapshot ending at `endOffset` makes unnecessary. */
  dropBefore(endOffset: number): void {
    this.#history = dropBefore(this.#history, endOffset)
  }

  /** Applies newly appended control records. Returns false if none of them affects the voters. */
  add(records: readonly ControlRecordAtOffset[]): boolean {
    return this.#change(withControls(this.#history, records))
  }

  /** Applies a truncation to `endOffset`. Returns false if it removed no voter change. */
  truncateTo(endOffset: number): boolean {
    return this.#change(truncateHistory(this.#history, endOffset))
  }

  /** Resets the history to the voter set of a snapshot that replaced the log. */
  replace(voters: VotersAt): void {
    this.#change([voters])
  }

  /** Returns this node's own voter entry, or undefined if other nodes cannot reach it. */
  localVoter(): Voter | undefined {
    const { rules: own, endpoints } = this.#options
    if (endpoints.length === 0 || own.directoryId === undefined) return undefined
    return voterOf(own.nodeId, own.directoryId, endpoints)
  }

  /**
   * Returns the voter records that this node must append on becoming leader. From kraft.version 1
   * on, they are needed if the voter set exists only in the bootstrap snapshot, or if this node's
   * own entry has changed.
   */
  recordsToAppend(): ControlRecord[] {
    const { kraftVersion, voters, offset } = this.latest()
    if (kraftVersion === 0 || voters === undefined) return []
    const stated = voterAt(voters, this.#rules)
    const own = this.localVoter() ?? stated
    const isSame = own === undefined || stated === undefined || isSameVoter(own, stated)
    if (offset >= 0 && isSame) return []
    return [
      kraftVersionRecord(kraftVersion),
      votersRecord(isSame ? voters : withVoter(voters, own)),
    ]
  }

  #change(history: VoterHistory): boolean {
    if (history === this.#history) return false
    this.#history = history
    this.#rules = this.#computeRules()
    return true
  }

  #computeRules(): QuorumRules {
    const { rules: own, network } = this.#options
    const { kraftVersion, voters, offset } = this.latest()
    if (kraftVersion === 0 || voters === undefined) return own
    network?.follow(voters)
    const before = this.#history.findLast((one) => one.voters !== voters)?.voters ?? []
    const hadVote = voterAt(before, own) !== undefined
    return {
      ...own,
      voters: voters.map(({ voterId }) => voterId),
      directories: new Map(voters.map((voter) => [voter.voterId, voter.voterDirectoryId])),
      votersOffset: offset,
      isRemoved: hadVote && voterAt(voters, own) === undefined,
    }
  }
}
