// Keeps a follower's own entry in the voter set up to date (KIP-853). It notifies the leader if its
// endpoints differ from those in the log. If controller.quorum.auto.join.enable is set, it also
// asks to be added as a voter, after first removing the entry of its previous disk. The leader's
// side is in voter-changes.ts.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import { UpdateRaftVoter } from '../../../protocol/api/82-update-raft-voter.ts'
import type { Voter } from './control-records.ts'
import type { KafkaRaftClient } from './raft-client.ts'
import type { VotersAt } from './voter-history.ts'
import { isSameVoter, voterAt } from './voter-set.ts'

export interface VoterSelfUpdaterOptions {
  readonly clusterId: string
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** The value of controller.quorum.auto.join.enable. */
  readonly joins: boolean
  /** The interval between requests (controller.quorum.fetch.timeout.ms). */
  readonly periodMs: number
  readonly requestTimeoutMs: number
}

type VoterAction = 'nothing' | 'update' | 'join' | { readonly removes: Voter }

export class VoterSelfUpdater {
  readonly #raft: KafkaRaftClient
  readonly #options: VoterSelfUpdaterOptions
  /** The voter set from which the pending change was computed. */
  #lastVoters: VotersAt | undefined
  #action: VoterAction = 'nothing'
  #isWaiting = false

  constructor(raft: KafkaRaftClient, options: VoterSelfUpdaterOptions) {
    this.#raft = raft
    this.#options = options
  }

  /** Checks whether a request is needed. Called after each change of the quorum state. */
  poll(): void {
    const now = this.#raft.voters.latest()
    if (now !== this.#lastVoters) {
      this.#lastVoters = now
      this.#action = this.#actionFor(now)
    }
    if (this.#action === 'nothing' || this.#isWaiting) return
    this.#isWaiting = true
    const { clock, deadlines, periodMs } = this.#options
    deadlines.set(clock.monotonic() + periodMs, () => {
      this.#isWaiting = false
      if (!this.#raft.log.isOpen) return
      if (this.#raft.quorum.role.name === 'follower') this.#send()
      this.poll()
    })
  }

  #actionFor({ kraftVersion, voters }: VotersAt): VoterAction {
    const own = this.#raft.voters.localVoter()
    if (kraftVersion === 0 || voters === undefined || own === undefined) return 'nothing'
    const stated = voterAt(voters, this.#raft.rules)
    if (stated !== undefined) return isSameVoter(stated, own) ? 'nothing' : 'update'
    if (!this.#options.joins) return 'nothing'
    const former = voters.find(({ voterId }) => voterId === own.voterId)
    return former === undefined ? 'join' : { removes: former }
  }

  /** Sends the request. The response is ignored, because the outcome shows up in the log. */
  #send(): void {
    const own = this.#raft.voters.localVoter()
    if (own === undefined || this.#action === 'nothing') return
    const { clusterId, requestTimeoutMs: timeoutMs } = this.#options
    const { leaderId, epoch: currentLeaderEpoch } = this.#raft.quorum
    const link = this.#raft.linkTo(leaderId, 'votes')
    const { endpoints, kRaftVersionFeature, ...replica } = own
    const listeners = [...endpoints]
    const ignored = (): void => undefined
    if (this.#action === 'update') {
      const about = { clusterId, currentLeaderEpoch, ...replica }
      const draft = () => ({ ...about, listeners, kRaftVersionFeature })
      link.call({ api: UpdateRaftVoter, draft }, ignored)
    } else if (this.#action === 'join') {
      const draft = (version: number) => ({
        clusterId,
        timeoutMs,
        ...replica,
        listeners,
        ...(version >= 1 && { ackWhenCommitted: false }),
      })
      link.call({ api: AddRaftVoter, draft }, ignored)
    } else {
      const { voterId, voterDirectoryId } = this.#action.removes
      const draft = () => ({ clusterId, voterId, voterDirectoryId })
      link.call({ api: RemoveRaftVoter, draft }, ignored)
    }
  }
}
