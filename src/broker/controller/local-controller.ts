// Runs the controller's state machine on this node's metadata log, and passes requests to it.
import { errors } from '../../../protocol/errors.ts'
import { StateMachineHost, type RejectionReason } from '../machine/host.ts'
import type { KafkaRaftClient } from '../raft/raft-client.ts'
import type { RaftServer } from '../raft/server.ts'
import type { ControllerCallback } from './active-controller.ts'
import type { CallPermissions } from './call.ts'
import type { CallKind, RequestTo, ResponseTo } from './calls.ts'
import {
  controllerMachine,
  type ControllerInput,
  type ControllerOptions,
  type ControllerResponse,
  type ControllerTypes,
} from './controller.ts'
import { NO_TOKENS } from './delegation-tokens.ts'
import type { MetadataEvents } from './metadata-events.ts'
import type { MetadataHealth } from './metadata-health.ts'
import type { MetadataLog } from './metadata-log.ts'
import type { MetadataOptions } from './metadata-options.ts'
import type { MetadataTarget } from './restore.ts'

const NO_SESSIONS = { sessionMs: Infinity, reconnectMs: Infinity }
/**
 * Disables periodic leader elections, because a standalone broker already leads every partition.
 */
const NO_ELECTIONS = { balanceMs: Infinity, uncleanMs: Infinity }

interface Call {
  readonly respond: ControllerCallback<ControllerResponse>
  /** The ID of the sending broker, if the request is a heartbeat. */
  readonly heartbeatOf: number | undefined
}

interface Parts extends Pick<ControllerOptions, 'bootstrapRecords' | 'ignoresCase'> {
  readonly raft: KafkaRaftClient
  readonly server: RaftServer
  readonly log: MetadataLog
  readonly health: MetadataHealth
  readonly events: MetadataEvents | undefined
}

export class LocalController {
  readonly host: StateMachineHost<ControllerTypes<Call>>
  readonly #health: MetadataHealth
  /** The most recent quorum leader other than this node, or -1 if unknown. */
  #otherLeaderId = -1

  constructor(options: MetadataOptions, parts: Parts) {
    const { raft, server, log, health, events } = parts
    const { clusterId, nodeId } = options.identity
    this.#health = health
    this.host = new StateMachineHost({
      machine: controllerMachine<Call>({
        clusterId,
        nodeId,
        validators: options.validators,
        bootstrapRecords: parts.bootstrapRecords,
        voterIds: () => raft.status().voterIds,
        get kraftVersion() {
          return raft.voters.latest().kraftVersion
        },
        canUpgradeKraftVersion: () => server.changes.canUpgradeKraftVersion(),
        ignoresCase: parts.ignoresCase,
        nextOffset: () => raft.logEndOffset(),
        sessions: options.cluster?.sessions ?? NO_SESSIONS,
        predecessor: () => this.#otherLeaderId,
        sessionExpired: (brokerId, why) => options.sessionExpired?.(brokerId, why),
        decided: (records, cause) => events?.decided(records, cause),
        elections: options.cluster?.elections ?? NO_ELECTIONS,
        tokens: options.tokens ?? NO_TOKENS,
        fetchedEnd: (id) =>
          id === nodeId ? Infinity : (raft.status().peers.get(id)?.endOffset ?? -1),
      }),
      log,
      clock: options.clock,
      deadlines: options.deadlines,
      random: options.random,
      image: () => null,
      respond: (call, response) => this.#respond(call, response),
      send: () => server.changes.upgradeKraftVersion(),
      reject: (call, why) => call.respond({ rejected: this.#rejectionCode(why) }),
      broken: (error) => health.fail(error),
      unexpected: (error) => options.unexpected(error),
      maxOpenRequests: options.maxOpenRequests,
    })
  }

  /** Records that another node leads the quorum. */
  follow(leaderId: number): void {
    this.#otherLeaderId = leaderId
  }

  /**
   * Submits a request. Fails with NOT_CONTROLLER if this node is not the active controller, or with
   * KAFKA_STORAGE_ERROR while its disk is full.
   */
  submit<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    permissions: CallPermissions,
    respond: ControllerCallback<ResponseTo<Kind>>,
  ): void {
    if (this.#health.state !== 'open') {
      respond({ rejected: this.#rejectionCode('not-leader') })
      return
    }
    const heartbeatOf = kind === 'brokerHeartbeat' ? brokerOf(request) : undefined
    const token: Call = { respond, heartbeatOf }
    const input = { kind, token, request, permissions } as unknown as ControllerInput<Call>
    this.host.submit(input, token)
  }

  restore(target: MetadataTarget, done: (isRestored: boolean) => void): void {
    const token: Call = {
      respond: (result) => done(!('rejected' in result)),
      heartbeatOf: undefined,
    }
    this.host.submit({ kind: 'restore', target, token }, token)
  }

  #respond({ respond, heartbeatOf: brokerId }: Call, response: ControllerResponse): void {
    respond(response)
    if (brokerId !== undefined) this.host.submit({ kind: 'brokerResponded', brokerId })
  }

  #rejectionCode(why: RejectionReason): number {
    if (why === 'full') return errors.REQUEST_TIMED_OUT
    return this.#health.state === 'starved' ? errors.KAFKA_STORAGE_ERROR : errors.NOT_CONTROLLER
  }
}

function brokerOf(request: object): number | undefined {
  return 'brokerId' in request && typeof request.brokerId === 'number'
    ? request.brokerId
    : undefined
}
