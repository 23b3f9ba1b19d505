// Handles AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter on the leader (KIP-853). It validates
// requests in Apache Kafka's order and with its messages, appends the new voter set, and responds
// once that is committed. reconfiguration.ts decides when the voters may change.
import { CLIENT_SOFTWARE } from '../../../base/version.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { Vote } from '../../../protocol/api/52-vote.ts'
import type { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import type { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import type { UpdateRaftVoter } from '../../../protocol/api/82-update-raft-voter.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import {
  kraftVersionRecord,
  type Voter,
  type VoterEndpoint,
  votersRecord,
} from './control-records.ts'
import type { KafkaRaftClient } from './raft-client.ts'
import type { Replica } from './quorum-rules.ts'
import { isCaughtUp, voterChangeBlocker } from './reconfiguration.ts'
import {
  endpointOn,
  directoryIdIfKnown,
  replicaText,
  voterAt,
  voterOf,
  type VoterSet,
  votersText,
  withoutVoter,
  withVoter,
} from './voter-set.ts'

export interface VoterChangesOptions {
  readonly raft: KafkaRaftClient
  readonly clusterId: string
  /** Returns the endpoint of a node's controller. */
  endpointOf(nodeId: number): VoterEndpoint | undefined
  /** The name of the listener that controllers use to reach each other. */
  readonly listener: string
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** The value of controller.quorum.request.timeout.ms. */
  readonly requestTimeoutMs: number
}

export interface ChangeResponse {
  readonly errorCode: number
  readonly errorMessage: string | null
}

type Versions = Voter['kRaftVersionFeature']
type FeatureRange = ResponseOf<typeof ApiVersions>['supportedFeatures'][number]

/** The voter change in progress. There is at most one, until it commits, fails or times out. */
interface Change {
  respond(response: ChangeResponse): void
  readonly deadline: Deadline
  readonly epoch: number
  /** The offset of the new voters record, or undefined until it is appended. */
  offset: number | undefined
}

const DONE: ChangeResponse = { errorCode: errors.NONE, errorMessage: null }
const FEATURE = 'kraft.version'

export class VoterChanges {
  readonly #options: VoterChangesOptions
  #open: Change | undefined
  /** The entries that static voters have reported for themselves while the log has no voter set. */
  readonly #reportedVoters = new Map<number, Voter>()

  constructor(options: VoterChangesOptions) {
    this.#options = options
  }

  addRaftVoter(
    request: RequestOf<typeof AddRaftVoter>,
    respond: (response: ChangeResponse) => void,
  ): void {
    const { raft, listener } = this.#options
    const rejection = this.#rejection(request.clusterId)
    if (rejection !== undefined) return respond(rejection)
    const replica = replicaOf(request)
    if (replica === undefined)
      return respond(invalid("Add voter request didn't include a valid voter"))
    if (endpointOn(request.listeners, listener) === undefined) {
      return respond(invalid(noEndpoint(request.listeners, listener)))
    }
    const changeable = this.#votersIfChangeable('adding')
    if ('errorCode' in changeable) return respond(changeable)
    const { voters } = changeable
    if (voters.some(({ voterId }) => voterId === replica.nodeId)) {
      const known = `already part of the set of voters ${votersText(voters)}`
      const errorMessage = `The voter id for ${replicaText(replica)} is ${known}.`
      return respond({ errorCode: errors.DUPLICATE_VOTER, errorMessage })
    }
    if (!raft.hasNetwork()) {
      return respond(
        timedOutResponse(`New voter ${replicaText(replica)} is not ready to receive requests`),
      )
    }
    const change = this.#startChange(respond)
    raft.recordAddress(replica.nodeId, request.listeners)
    const draft = () => CLIENT_SOFTWARE
    raft
      .linkTo(replica.nodeId, 'votes')
      .call({ api: ApiVersions, draft, isKept: true }, (result) => {
        if (this.#open !== change) return
        const response = 'response' in result ? result.response : undefined
        const errorCode = response?.errorCode ?? errors.BROKER_NOT_AVAILABLE
        if (response === undefined || errorCode !== errors.NONE) {
          const why = `API_VERSIONS returned an error ${errorName(errorCode)}`
          return this.#end(timedOutResponse(`Aborted add voter operation for since ${why}`))
        }
        // A node that is not a controller can never vote, whichever features it supports.
        const isController = response.apiKeys.some(({ apiKey }) => apiKey === Vote.key)
        const range = response.supportedFeatures.find(({ name }) => name === FEATURE)
        this.#join({ replica, ...request }, isController ? range : undefined)
      })
  }

  removeRaftVoter(
    request: RequestOf<typeof RemoveRaftVoter>,
    respond: (response: ChangeResponse) => void,
  ): void {
    const rejection = this.#rejection(request.clusterId)
    if (rejection !== undefined) return respond(rejection)
    const replica = replicaOf(request)
    if (replica === undefined) {
      return respond(invalid("Remove voter request didn't include a valid voter"))
    }
    const changeable = this.#votersIfChangeable('removing')
    if ('errorCode' in changeable) return respond(changeable)
    const { voters } = changeable
    const others = withoutVoter(voters, replica)
    if (others === undefined) {
      const errorMessage = `Cannot remove voter ${replicaText(replica)} from the set of voters ${votersText(voters)}`
      return respond({ errorCode: errors.VOTER_NOT_FOUND, errorMessage })
    }
    this.#startChange(respond)
    this.#append(others)
  }

  /**
   * Handles UpdateRaftVoter, which a voter sends when its endpoints or supported versions have
   * changed. Returns an error code.
   */
  update(request: RequestOf<typeof UpdateRaftVoter>): number {
    const { raft, clusterId, listener } = this.#options
    if (request.clusterId !== null && request.clusterId !== clusterId) {
      return errors.INCONSISTENT_CLUSTER_ID
    }
    const rejected = this.#leaderError(request.currentLeaderEpoch)
    if (rejected !== errors.NONE) return rejected
    const replica = replicaOf(request)
    const { kRaftVersionFeature: versions, listeners } = request
    const { minSupportedVersion: min, maxSupportedVersion: max } = versions
    const isWhole = replica !== undefined && endpointOn(listeners, listener) !== undefined
    if (!isWhole || min < 0 || max < min) return errors.INVALID_REQUEST
    const obstacle = voterChangeBlocker(raft.rules, raft.quorum)
    if (this.#open !== undefined || obstacle === 'epoch not committed') {
      return errors.REQUEST_TIMED_OUT
    }
    if (obstacle !== undefined) return errors.REQUEST_TIMED_OUT
    const { kraftVersion, voters } = raft.voters.latest()
    if (!isSupportedLevel(kraftVersion, versions)) return errors.INVALID_REQUEST
    const { nodeId, directoryId } = replica
    const voter = voterOf(nodeId, directoryId!, listeners, versions)
    if (kraftVersion === 0 || voters === undefined) {
      if (!raft.rules.voters.includes(nodeId)) return errors.VOTER_NOT_FOUND
      this.#reportedVoters.set(nodeId, voter)
      return errors.NONE
    }
    if (voterAt(voters, replica) === undefined) return errors.VOTER_NOT_FOUND
    const offset = this.#write(withVoter(voters, voter))
    return offset === undefined ? errors.KAFKA_STORAGE_ERROR : errors.NONE
  }

  /**
   * Whether this node is the leader and knows the directory ID and endpoint of every configured
   * voter, which it needs to write the voter set to the log.
   */
  canUpgradeKraftVersion(): boolean {
    const { raft } = this.#options
    return raft.isLeader() && this.#staticVoters().length === raft.rules.voters.length
  }

  /**
   * Upgrades to kraft.version 1 by writing the voter set to the log. From then on, the voters can
   * change.
   */
  upgradeKraftVersion(): void {
    const { raft, clock } = this.#options
    if (!this.canUpgradeKraftVersion() || raft.voters.latest().kraftVersion > 0) return
    raft.appendControlRecords([kraftVersionRecord(1), votersRecord(this.#staticVoters())])
    clock.endOfTurn(() => raft.flush())
  }

  /**
   * Returns the configured voters whose directory IDs and endpoints this leader knows, including
   * itself. It learns the directory IDs of the other voters from their fetches.
   */
  #staticVoters(): VoterSet {
    const { raft } = this.#options
    const { peers } = raft.status()
    return raft.rules.voters.flatMap((nodeId) => {
      if (nodeId === raft.rules.nodeId) return raft.voters.localVoter() ?? []
      const directoryId = peers.get(nodeId)?.directoryId
      const stated = this.#reportedVoters.get(nodeId)
      if (stated !== undefined && stated.voterDirectoryId === directoryId) return stated
      const endpoint = this.#options.endpointOf(nodeId)
      if (directoryId === undefined || endpoint === undefined) return []
      return voterOf(nodeId, directoryId, [endpoint])
    })
  }

  /** Fails the change in progress, because this node is stopping or is no longer the leader. */
  close(): void {
    this.#end({ errorCode: errors.NOT_LEADER_OR_FOLLOWER, errorMessage: null })
  }

  #join(
    request: RequestOf<typeof AddRaftVoter> & { readonly replica: Replica },
    range: FeatureRange | undefined,
  ): void {
    const { raft, clock } = this.#options
    const { replica, listeners, ackWhenCommitted } = request
    const { kraftVersion, voters = [] } = raft.voters.latest()
    const { minVersion = 0, maxVersion = 0 } = range ?? {}
    const versions = { minSupportedVersion: minVersion, maxSupportedVersion: maxVersion }
    const aborted = `Aborted add voter operation for ${replicaText(replica)} since`
    if (range === undefined || !isSupportedLevel(kraftVersion, versions)) {
      const known =
        range === undefined ? '(min: 0, max: 0)' : `(min: ${minVersion}, max: ${maxVersion}`
      const why = `the ${FEATURE} range ${known} doesn't support the finalized version ${kraftVersion}`
      return this.#end(invalid(`${aborted} ${why}`))
    }
    if (!isCaughtUp(raft.rules, raft.quorum, replica, clock.monotonic())) {
      return this.#end(timedOutResponse(`${aborted} it is lagging behind`))
    }
    const { nodeId, directoryId } = replica
    this.#append(withVoter(voters, voterOf(nodeId, directoryId!, listeners, versions)))
    // A failed append has already ended the change.
    if (!ackWhenCommitted) this.#open?.respond(DONE)
  }

  /** Returns the current voters if they may change now, and otherwise the error response. */
  #votersIfChangeable(what: 'adding' | 'removing'): { readonly voters: VoterSet } | ChangeResponse {
    const { raft } = this.#options
    const timedOut = 'Request timed out waiting for'
    if (this.#open !== undefined) {
      return timedOutResponse(`${timedOut} leader to handle previous voter change request`)
    }
    const obstacle = voterChangeBlocker(raft.rules, raft.quorum)
    if (obstacle === 'epoch not committed') {
      return timedOutResponse(
        `${timedOut} leader to establish HWM and fence previous voter changes`,
      )
    }
    const { kraftVersion, voters, offset } = raft.voters.latest()
    if (kraftVersion === 0 || voters === undefined) {
      const why = `because the ${FEATURE} feature is ${kraftVersion}`
      const errorMessage = `Cluster doesn't support ${what} voter ${why}`
      return { errorCode: errors.UNSUPPORTED_VERSION, errorMessage }
    }
    if (obstacle === undefined) return { voters }
    const at = `at Optional[${offset}] with HWM ${raft.highWatermark()}`
    return timedOutResponse(`${timedOut} voters to commit the latest voter change ${at}`)
  }

  #startChange(respond: (response: ChangeResponse) => void): Change {
    const { raft, clock, deadlines, requestTimeoutMs } = this.#options
    const until = clock.monotonic() + requestTimeoutMs
    const deadline = deadlines.set(until, () => this.#end(timedOutResponse(null)))
    let hasResponse = false
    const once = (response: ChangeResponse): void => {
      if (!hasResponse) respond(response)
      hasResponse = true
    }
    const change = { respond: once, deadline, epoch: raft.quorum.epoch, offset: undefined }
    this.#open = change
    this.#awaitCommit(change)
    return change
  }

  #end(response: ChangeResponse): void {
    const change = this.#open
    if (change === undefined) return
    this.#open = undefined
    this.#options.deadlines.cancel(change.deadline)
    change.respond(response)
  }

  /**
   * Appends the new voter set, which takes effect immediately. The response is sent when it is
   * committed, unless the caller responds earlier (`ackWhenCommitted` is false).
   */
  #append(voters: VoterSet): void {
    const offset = this.#write(voters)
    if (offset === undefined) {
      this.#end({ errorCode: errors.KAFKA_STORAGE_ERROR, errorMessage: null })
    } else if (this.#open !== undefined) this.#open.offset = offset
  }

  #write(voters: VoterSet): number | undefined {
    const { raft, clock } = this.#options
    const offset = raft.appendControlRecords([votersRecord(voters)])
    clock.endOfTurn(() => raft.flush())
    return offset
  }

  /** Waits until the change is committed or the leader changes. */
  #awaitCommit(change: Change): void {
    const { raft } = this.#options
    raft.addFetchWaiter(() => {
      if (this.#open !== change) return
      // A leader that removes itself resigns only after this check has run.
      if (raft.highWatermark() > (change.offset ?? Infinity)) return this.#end(DONE)
      if (raft.isLeader() && raft.quorum.epoch === change.epoch) this.#awaitCommit(change)
      else this.close()
    })
  }

  #rejection(clusterId: string | null): ChangeResponse | undefined {
    const { clusterId: own, raft } = this.#options
    if (clusterId !== null && clusterId !== own) {
      const errorMessage = `The given id "${clusterId}" doesn't match the cluster id "${own}"`
      return { errorCode: errors.INCONSISTENT_CLUSTER_ID, errorMessage }
    }
    const errorCode = this.#leaderError(raft.quorum.epoch)
    return errorCode === errors.NONE ? undefined : { errorCode, errorMessage: null }
  }

  #leaderError(epoch: number): number {
    const { raft } = this.#options
    const { quorum } = raft
    if (epoch < quorum.epoch) return errors.FENCED_LEADER_EPOCH
    if (epoch > quorum.epoch) return errors.UNKNOWN_LEADER_EPOCH
    if (!raft.isLeader()) return errors.NOT_LEADER_OR_FOLLOWER
    return raft.log.isOpen ? errors.NONE : errors.BROKER_NOT_AVAILABLE
  }
}

/**
 * Returns the replica that the request names, or undefined if its node ID or directory ID is
 * missing.
 */
function replicaOf(request: {
  readonly voterId: number
  readonly voterDirectoryId: string
}): Replica | undefined {
  const directoryId = directoryIdIfKnown(request.voterDirectoryId)
  if (request.voterId < 0 || directoryId === undefined) return undefined
  return { nodeId: request.voterId, directoryId }
}

function isSupportedLevel(level: number, versions: Versions): boolean {
  return versions.minSupportedVersion <= level && level <= versions.maxSupportedVersion
}

function noEndpoint(endpoints: readonly VoterEndpoint[], listener: string): string {
  const entries = endpoints.map(({ name, host, port }) => {
    return `ListenerName(${name.toUpperCase()})=${host}/<unresolved>:${port}`
  })
  const named = `Endpoints(endpoints={${entries.join(', ')}})`
  return `Add voter request didn't include the endpoint (${named}) for the default listener ListenerName(${listener})`
}

function timedOutResponse(errorMessage: string | null): ChangeResponse {
  return { errorCode: errors.REQUEST_TIMED_OUT, errorMessage }
}

function invalid(errorMessage: string): ChangeResponse {
  return { errorCode: errors.INVALID_REQUEST, errorMessage }
}
