// The active controller, wherever it is: this node answers itself while it leads the quorum, and
// asks the leader otherwise. Where there is no other node, it always answers itself.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RaftDriver } from '../raft/driver.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import type { CallRights } from './call.ts'
import type { CallKind, ReplyTo, RequestTo } from './calls.ts'
import type { DescribeQuorumRequest, DescribeQuorumResponse } from './describe-quorum.ts'
import type { Client } from './envelope.ts'
import { RemoteController } from './remote-controller.ts'

/** A reply, or where there is none NOT_CONTROLLER, REQUEST_TIMED_OUT, or KAFKA_STORAGE_ERROR while
 * the log lacks room. */
export type Answer<Reply> = (reply: Reply | { readonly refused: number }) => void

/** Who asks the controller. */
export interface Asker extends CallRights {
  /** Of a client's request; absent where this node asks for itself. */
  readonly version?: number | undefined
  /** Whose rights another controller checks; absent where this node asks for itself. */
  readonly client?: Client | undefined
}

/** Where nobody checks rights: everything is allowed. */
export const ALL_RIGHTS: Pick<CallRights, 'may' | 'has'> = { may: () => true, has: () => true }

export interface ActiveControllerOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly raft: RaftDriver
  /** How to reach other nodes; without it there is only this one. */
  readonly cluster?:
    | { readonly network: QuorumNetwork; readonly requestTimeoutMs: number }
    | undefined
  readonly maxOpenRequests: number
  /** False while the log takes nothing. */
  isOpen(): boolean
  /** False when this node has given up its log for good. */
  isReadable(): boolean
  submitHere<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    by: Asker,
    answer: Answer<ReplyTo<Kind>>,
  ): void
  describeQuorum(request: DescribeQuorumRequest): DescribeQuorumResponse
}

export class ActiveController {
  readonly #options: ActiveControllerOptions
  readonly #remote: RemoteController | undefined
  #heartbeatsLost: (() => void) | undefined

  constructor(options: ActiveControllerOptions) {
    this.#options = options
    this.#remote = this.#remoteController()
  }

  /** It is this node, which checks rights itself. */
  isHere(): boolean {
    return this.#remote === undefined || this.#options.raft.isLeader()
  }

  /** Other nodes may be there: this one asks or answers them over its controller's port. */
  hasOthers(): boolean {
    return this.#remote !== undefined
  }

  submit<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    by: Asker,
    answer: Answer<ReplyTo<Kind>>,
  ): void {
    const options = this.#options
    const remote = this.#remote
    const { version, client } = by
    if (remote !== undefined && !this.isHere() && options.isReadable()) {
      return remote.call(kind, request, answer, { version, client })
    }
    const askedAt = options.clock.monotonic()
    options.submitHere(kind, request, by, (reply) => {
      const isLost = 'refused' in reply && reply.refused === errors.NOT_CONTROLLER
      // It led when it was asked. The next leader may have the records of this request, or not.
      if (isLost && remote !== undefined && options.isOpen()) {
        remote.call(kind, request, answer, { version, client, askedAt })
      } else answer(reply)
    })
  }

  /** This broker lives, and says what it wishes. */
  heartbeat(
    request: RequestTo<'brokerHeartbeat'>,
    answer: Answer<ReplyTo<'brokerHeartbeat'>>,
  ): void {
    if (this.#remote === undefined || this.isHere()) {
      this.#options.submitHere('brokerHeartbeat', request, ALL_RIGHTS, answer)
    } else this.#remote.heartbeat(request, answer)
  }

  /** `run` is called when the connection for heartbeats is lost: the next one is due at once. */
  whenHeartbeatsLost(run: () => void): void {
    this.#heartbeatsLost = run
  }

  /** As the leader of the quorum sees it. */
  describeQuorum(
    request: DescribeQuorumRequest,
    by: Pick<Asker, 'client' | 'version'>,
    answer: Answer<DescribeQuorumResponse>,
  ): void {
    if (this.#remote === undefined || this.isHere()) answer(this.#options.describeQuorum(request))
    else this.#remote.call('describeQuorum', request, answer, by)
  }

  /** Only where it is another node. */
  changeVoters<Kind extends 'addRaftVoter' | 'removeRaftVoter'>(
    kind: Kind,
    request: RequestTo<Kind>,
    by: Pick<Asker, 'client' | 'version'>,
    answer: Answer<ReplyTo<Kind>>,
  ): void {
    this.#remote!.call(kind, request, answer, by)
  }

  /** The quorum has another leader. */
  changed(): void {
    this.#remote?.leaderChanged()
  }

  close(): void {
    this.#remote?.close()
  }

  #remoteController(): RemoteController | undefined {
    const { cluster, clock, deadlines, maxOpenRequests, raft } = this.#options
    if (cluster === undefined) return undefined
    const { network, requestTimeoutMs: timeoutMs } = cluster
    return new RemoteController({
      clock,
      deadlines,
      leaderId: () => {
        const { role, leaderId } = raft.quorum
        return role.name === 'resigned' ? -1 : leaderId
      },
      connect: (controllerId, lost) => network.linkTo(controllerId, lost),
      heartbeatsLost: () => this.#heartbeatsLost?.(),
      retryBackoffMs: network.retryBackoffMs,
      timeoutMs,
      maxOpenRequests,
    })
  }
}
