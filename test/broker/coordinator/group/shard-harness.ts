// Runs a group coordinator shard in a real state machine host, with a manual clock and an in-memory
// log that commits immediately. Tests send it requests as clients would, and inspect its responses
// and records.
import { Deadlines } from '../../../../base/deadlines.ts'
import { seededRandom } from '../../../../base/random.ts'
import type { BrokerGroupConfig, GroupConfig } from '../../../../src/config/group.ts'
import { staticLayers } from '../../../../src/config/layers.ts'
import { loadConfig } from '../../../../src/config/load.ts'
import { groupSettings } from '../../../../src/broker/assembly/group-settings.ts'
import type {
  Caller,
  GroupExchange,
  GroupResponse,
  GroupRequest,
} from '../../../../src/broker/coordinator/group/messages.ts'
import type { GroupRecord } from '../../../../src/broker/coordinator/group/records.ts'
import type { GroupCoordinatorConfig } from '../../../../src/broker/coordinator/group/settings.ts'
import type { ShardState } from '../../../../src/broker/coordinator/group/shard-state.ts'
import {
  type GroupInput,
  groupMachine,
  type GroupTypes,
} from '../../../../src/broker/coordinator/group/shard.ts'
import {
  StateMachineHost,
  type StateMachineLog,
  type RejectionReason,
} from '../../../../src/broker/machine/host.ts'
import { ManualClock } from '../../machine/manual-clock.ts'
import { evictionChecks } from '../../../../src/broker/coordinator/group/eviction.ts'
import type { ClusterView } from '../../../../src/broker/coordinator/group/cluster-view.ts'
import type { GroupEvent } from '../../../../src/telemetry/broker-event.ts'
import { withEventCheck } from './event-check.ts'

export const NO_TOPICS: ClusterView = {
  brokers: new Map(),
  features: new Map(),
  offset: 0,
  topicsById: new Map(),
  topicsByName: new Map(),
}

const DEFAULTS = groupSettings(
  staticLayers(
    loadConfig({
      set: [
        'samsa.profile=kafka',
        'group.initial.rebalance.delay.ms=0',
        'samsa.group.ghost.eviction=on',
      ],
    }),
  ),
  { brokers: new Map(), config: () => new Map() },
)

/** Overrides for broker settings, for the settings of every group, and for derived settings. */
export type Changes = Partial<
  BrokerGroupConfig & GroupConfig & Pick<GroupCoordinatorConfig, 'ghostEviction' | 'maxBatchBytes'>
>

/**
 * Returns Apache Kafka's defaults with `changes` applied, except that the initial rebalance delay
 * is 0.
 */
export function settingsWith(changes: Changes = {}, before = DEFAULTS): GroupCoordinatorConfig {
  const ofGroups = { ...before.of(''), ...changes }
  return { ...before, ...changes, broker: { ...before.broker, ...changes }, of: () => ofGroups }
}

export const CALLER: Caller = {
  apiVersion: 9,
  clientId: 'app',
  clientHost: '/127.0.0.1',
  connection: 1,
}

type Outcome = { readonly response: GroupResponse } | { readonly rejected: RejectionReason }

export class ShardHarness {
  readonly clock = new ManualClock()
  readonly records: GroupRecord[] = []
  cluster: ClusterView = NO_TOPICS
  #settings: GroupCoordinatorConfig
  readonly events: GroupEvent[] = []
  readonly losses = []
  readonly #host: StateMachineHost<GroupTypes>
  readonly #waiting = new Map<number, (outcome: Outcome) => void>()
  #nextToken = 1

  constructor(changes: Changes = {}, seed = 1) {
    this.#settings = settingsWith(changes)
    const records = this.records
    const log: StateMachineLog<GroupRecord> = {
      append(batch) {
        const firstOffset = records.length
        records.push(...batch)
        return { firstOffset, lastOffset: records.length - 1 }
      },
      highWatermark: () => records.length,
      leaderEpoch: () => 1,
      replay(visit, done) {
        records.forEach((record, offset) => visit(record, offset))
        done(records.length)
      },
    }
    this.#host = new StateMachineHost({
      send: (message) => message.kind === 'member-lost' && this.losses.push(message.loss),
      machine: withEventCheck(groupMachine, this.events),
      log,
      clock: this.clock,
      deadlines: new Deadlines(this.clock),
      random: seededRandom(seed),
      image: () => ({ settings: this.#settings, cluster: this.cluster }),
      respond: (token, response) => this.#settle(token, { response }),
      reject: (token, rejected) => this.#settle(token, { rejected }),
      unexpected: (error) => {
        throw error
      },
      broken: (error) => {
        throw error
      },
      maxOpenRequests: 1000,
    })
    this.#host.becomeLeader()
  }

  configure(changes: Changes): void {
    this.#settings = settingsWith(changes, this.#settings)
  }

  state(): ShardState {
    return this.#host.state()
  }

  /** Rebuilds the shard's state by replaying its log, as a new leader does. */
  restart(): void {
    this.#host.becomeLeader()
  }

  tell(input: Exclude<GroupInput, GroupRequest>): void {
    this.#host.submit(input)
  }

  /**
   * Sends a request. `responded` is called with the response, possibly before this method returns.
   */
  sendRequest<Kind extends keyof GroupExchange>(
    kind: Kind,
    request: GroupExchange[Kind]['request'],
    options: {
      caller?: Partial<Caller>
      responded?: (response: GroupExchange[Kind]['response']) => void
      rejected?: (why: RejectionReason) => void
    } = {},
  ): void {
    const token = this.#nextToken++
    this.#waiting.set(token, (outcome) => {
      if ('rejected' in outcome) options.rejected?.(outcome.rejected)
      else options.responded?.(outcome.response)
    })
    const caller = { ...CALLER, ...options.caller }
    const input = { kind, token, caller, request } as GroupRequest
    const groupId = request['groupId'] ?? request['groups']?.[0]
    for (const check of evictionChecks(this.state(), groupId, input)) this.tell(check)
    this.#host.submit(input, token)
  }

  /** Sends a request and returns its response. Throws if the response is not immediate. */
  now<Kind extends keyof GroupExchange>(
    kind: Kind,
    request: GroupExchange[Kind]['request'],
    caller: Partial<Caller> = {},
  ): GroupExchange[Kind]['response'] {
    let response: GroupExchange[Kind]['response'] | undefined
    this.sendRequest(kind, request, { caller, responded: (given) => (response = given) })
    if (response === undefined) throw new Error(`${kind} was not answered at once`)
    return response
  }

  #settle(token: number, outcome: Outcome): void {
    const settle = this.#waiting.get(token)
    if (settle === undefined) throw new Error(`token ${token} was settled twice`)
    this.#waiting.delete(token)
    settle(outcome)
  }
}
