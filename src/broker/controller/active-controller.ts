// Routes requests to the active controller. They are handled locally if this node leads the quorum
// or is standalone, and are otherwise forwarded to the leader.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import type { KafkaRaftClient } from '../raft/raft-client.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import type { CallPermissions } from './call.ts'
import type { CallKind, ResponseTo, RequestTo } from './calls.ts'
import type { DescribeQuorumRequest, DescribeQuorumResponse } from './describe-quorum.ts'
import type { Client } from './envelope.ts'
import { RemoteController } from './remote-controller.ts'

/**
 * Receives the response, or an error code if there is none. Examples are NOT_CONTROLLER,
 * REQUEST_TIMED_OUT, and KAFKA_STORAGE_ERROR while the disk of the metadata log is full.
 * `RemoteController.call` lists the errors of forwarded requests.
 */
export type ControllerCallback<Response> = (
  response: Response | { readonly rejected: number },
) => void

/** Describes the caller of a controller request. */
export interface Caller extends CallPermissions {
  /** The API version of the client's request. Absent for this node's own requests. */
  readonly version?: number | undefined
  /** The client that a remote controller must authorize. Absent for this node's own requests. */
  readonly client?: Client | undefined
}

/** Permissions that allow everything, for requests that need no authorization. */
export const ALL_PERMISSIONS: Pick<CallPermissions, 'authorize' | 'isAuthorized'> = {
  authorize: () => true,
  isAuthorized: () => true,
}

export interface ActiveControllerOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly raft: KafkaRaftClient
  /** The connection settings for other nodes. Absent for a standalone node. */
  readonly cluster?:
    | { readonly network: QuorumNetwork; readonly requestTimeoutMs: number }
    | undefined
  readonly maxOpenRequests: number
  /** Returns false while the metadata log does not accept writes. */
  isOpen(): boolean
  /** Returns false once this node's metadata log has failed or been closed. */
  isReadable(): boolean
  submitLocally<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    by: Caller,
    respond: ControllerCallback<ResponseTo<Kind>>,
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

  /** Whether this node is the active controller, and therefore authorizes requests itself. */
  isLocal(): boolean {
    return this.#remote === undefined || this.#options.raft.isLeader()
  }

  /**
   * Whether this node is configured for a cluster, so that the active controller may be another
   * node.
   */
  mayBeRemote(): boolean {
    return this.#remote !== undefined
  }

  submit<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    by: Caller,
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void {
    const options = this.#options
    const remote = this.#remote
    const { version, client } = by
    if (remote !== undefined && !this.isLocal() && options.isReadable()) {
      return remote.call(kind, request, respond, { version, client })
    }
    const requestedAt = options.clock.monotonic()
    options.submitLocally(kind, request, by, (response) => {
      const isLost = 'rejected' in response && response.rejected === errors.NOT_CONTROLLER
      // This node lost leadership while handling the request, so retry on the next leader. That
      // leader may or may not have the request's records.
      if (isLost && remote !== undefined && options.isOpen()) {
        remote.call(kind, request, respond, { version, client, requestedAt })
      } else respond(response)
    })
  }

  /** Sends this broker's heartbeat to the active controller. */
  heartbeat(
    request: RequestTo<'brokerHeartbeat'>,
    respond: ControllerCallback<ResponseTo<'brokerHeartbeat'>>,
    timeoutMs?: number,
  ): void {
    if (this.#remote === undefined || this.isLocal()) {
      this.#options.submitLocally('brokerHeartbeat', request, ALL_PERMISSIONS, respond)
    } else this.#remote.heartbeat(request, respond, timeoutMs)
  }

  /**
   * Sets the callback for when the controller changes or the heartbeat connection is lost. The
   * callback should send a heartbeat immediately.
   */
  whenHeartbeatsLost(run: () => void): void {
    this.#heartbeatsLost = run
  }

  /** Describes the quorum as its leader sees it. */
  describeQuorum(
    request: DescribeQuorumRequest,
    by: Pick<Caller, 'client' | 'version'>,
    respond: ControllerCallback<DescribeQuorumResponse>,
  ): void {
    if (this.#remote === undefined || this.isLocal()) respond(this.#options.describeQuorum(request))
    else this.#remote.call('describeQuorum', request, respond, by)
  }

  /** Forwards a voter change to the leader. Call this only if the leader is another node. */
  changeVoters<Kind extends 'addRaftVoter' | 'removeRaftVoter'>(
    kind: Kind,
    request: RequestTo<Kind>,
    by: Pick<Caller, 'client' | 'version'>,
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void {
    this.#remote!.call(kind, request, respond, by)
  }

  /** Call this when the quorum leader changes. */
  leaderChanged(): void {
    this.#remote?.leaderChanged()
  }

  /** Fails the requests that wait for a controller on another node, and all later ones. */
  failRemoteRequests(): void {
    this.#remote?.failRequests()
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
