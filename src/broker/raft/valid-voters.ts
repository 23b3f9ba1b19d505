// Who votes, as this node knows it: the voters that its copy of the log names count at once,
// committed or not. As long as it names none, those of the configuration vote.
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
  cutHistory,
  forgetBefore,
  newestVoters,
  type PlacedControl,
  type VoterHistory,
  type VotersAt,
  votersBefore,
  withControls,
} from './voter-history.ts'
import { isSameVoter, voterAt, voterOf, withVoter } from './voter-set.ts'

export interface ValidVotersOptions {
  /** With the voters of the configuration. */
  readonly rules: QuorumRules
  /** Where this node's controller listens; empty where its port is not open. */
  readonly endpoints: readonly VoterEndpoint[]
  readonly network?: Pick<QuorumNetwork, 'follow'> | undefined
}

export class ValidVoters {
  readonly #options: ValidVotersOptions
  #history: VoterHistory
  #rules: QuorumRules

  constructor(options: ValidVotersOptions, history: VoterHistory) {
    this.#options = options
    this.#history = history
    this.#rules = this.#rulesNow()
  }

  /** With the voters that count now. */
  get rules(): QuorumRules {
    return this.#rules
  }

  /** What the log has said since the last snapshot. */
  get history(): VoterHistory {
    return this.#history
  }

  /** What the log says now. */
  now(): VotersAt {
    return newestVoters(this.#history)
  }

  /** What a snapshot says that ends at `endOffset` (exclusive). */
  before(endOffset: number): VotersAt {
    return votersBefore(this.#history, endOffset)
  }

  /** A snapshot ends at `endOffset`. */
  forgetBefore(endOffset: number): void {
    this.#history = forgetBefore(this.#history, endOffset)
  }

  /** These records are at the end of the log. False where none is about voters. */
  add(records: readonly PlacedControl[]): boolean {
    return this.#change(withControls(this.#history, records))
  }

  /** The log ends at `endOffset` now. False where that took no voters away. */
  cut(endOffset: number): boolean {
    return this.#change(cutHistory(this.#history, endOffset))
  }

  /** A snapshot that says this replaced the log. */
  replace(voters: VotersAt): void {
    this.#change([voters])
  }

  /** How this node states itself as a voter; undefined where others cannot reach it. */
  own(): Voter | undefined {
    const { rules: own, endpoints } = this.#options
    if (endpoints.length === 0 || own.directoryId === undefined) return undefined
    return voterOf(own.nodeId, own.directoryId, endpoints)
  }

  /** What this node writes of the voters when it begins to lead: no record names them yet, or it
   * listens elsewhere by now. */
  unstated(): ControlRecord[] {
    const { kraftVersion, voters, offset } = this.now()
    if (kraftVersion === 0 || voters === undefined) return []
    const stated = voterAt(voters, this.#rules)
    const own = this.own() ?? stated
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
    this.#rules = this.#rulesNow()
    return true
  }

  #rulesNow(): QuorumRules {
    const { rules: own, network } = this.#options
    const { kraftVersion, voters, offset } = this.now()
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
