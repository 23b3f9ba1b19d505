// The controller machine: requests about metadata in, records and replies out. Each concern is a
// file of its own; this one only routes, and does what an active controller does first: it writes
// the bootstrap records of an empty log, or aborts a transaction that its predecessor left open.
import { unreachable } from '../../../base/assert.ts'
import type { Effect, Machine, Surroundings } from '../machine/machine.ts'
import type { Principal } from '../../net/session.ts'
import { createAcls, deleteAcls } from './acls.ts'
import { alterClientQuotas } from './alter-client-quotas.ts'
import { alterConfigs, incrementalAlterConfigs } from './alter-configs.ts'
import type { Rights } from './authorizer.ts'
import { BrokerSessions, type SessionLimits } from './broker-sessions.ts'
import {
  brokerEpochError,
  brokerHeartbeat,
  fenceSilent,
  registerBroker,
  registerController,
  unregisterBroker,
  unregisterController,
} from './brokers.ts'
import { alterPartition } from './alter-partition.ts'
import { assignReplicasToDirs } from './assign-replicas-to-dirs.ts'
import { alterPartitionReassignments, listPartitionReassignments } from './alter-reassignments.ts'
import { alterUserScramCredentials } from './alter-user-scram-credentials.ts'
import { createPartitions } from './create-partitions.ts'
import { createTopics } from './create-topics.ts'
import {
  changeTokens,
  nextSweep,
  sweepTokens,
  TOKEN_SWEEP,
  type TokenRules,
} from './delegation-tokens.ts'
import { deleteTopics } from './delete-topics.ts'
import { balanceLeaders, electLeaders, electUncleanLeaders, MOST_ELECTIONS } from './elections.ts'
import { safetyRecords } from './eligible-leaders.ts'
import { hasMetadataTransactions, KRAFT_VERSION, METADATA_VERSION } from './features.ts'
import type { BrokerImage } from './image.ts'
import type * as messages from './messages.ts'
import { allocateProducerIds } from './producer-ids.ts'
import type { MutationQuota } from './mutation-quota.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import { emptyState, type MetadataState, replay } from './state.ts'
import { updateFeatures } from './update-features.ts'
import type { ConfigValidators } from './validators.ts'

/** Request and reply by kind of input. */
export interface ControllerCalls {
  createTopics: [messages.CreateTopicsRequest, messages.CreateTopicsResponse]
  deleteTopics: [messages.DeleteTopicsRequest, messages.DeleteTopicsResponse]
  createPartitions: [messages.CreatePartitionsRequest, messages.CreatePartitionsResponse]
  createAcls: [messages.CreateAclsRequest, messages.CreateAclsResponse]
  deleteAcls: [messages.DeleteAclsRequest, messages.DeleteAclsResponse]
  alterConfigs: [messages.AlterConfigsRequest, messages.AlterConfigsResponse]
  incrementalAlterConfigs: [
    messages.IncrementalAlterConfigsRequest,
    messages.IncrementalAlterConfigsResponse,
  ]
  alterClientQuotas: [messages.AlterClientQuotasRequest, messages.AlterClientQuotasResponse]
  allocateProducerIds: [messages.AllocateProducerIdsRequest, messages.AllocateProducerIdsResponse]
  updateFeatures: [messages.UpdateFeaturesRequest, messages.UpdateFeaturesResponse]
  registerBroker: [messages.BrokerRegistrationRequest, messages.BrokerRegistrationResponse]
  registerController: [
    messages.ControllerRegistrationRequest,
    messages.ControllerRegistrationResponse,
  ]
  brokerHeartbeat: [messages.BrokerHeartbeatRequest, messages.BrokerHeartbeatResponse]
  alterPartition: [messages.AlterPartitionRequest, messages.AlterPartitionResponse]
  assignReplicasToDirs: [
    messages.AssignReplicasToDirsRequest,
    messages.AssignReplicasToDirsResponse,
  ]
  unregisterBroker: [messages.UnregisterBrokerRequest, messages.UnregisterBrokerResponse]
  unregisterController: [
    messages.UnregisterControllerRequest,
    messages.UnregisterControllerResponse,
  ]
  alterUserScramCredentials: [
    messages.AlterUserScramCredentialsRequest,
    messages.AlterUserScramCredentialsResponse,
  ]
  createDelegationToken: [
    messages.CreateDelegationTokenRequest & Requested,
    messages.CreateDelegationTokenResponse,
  ]
  renewDelegationToken: [
    messages.RenewDelegationTokenRequest & Requested,
    messages.RenewDelegationTokenResponse,
  ]
  expireDelegationToken: [
    messages.ExpireDelegationTokenRequest & Requested,
    messages.ExpireDelegationTokenResponse,
  ]
  electLeaders: [messages.ElectLeadersRequest, messages.ElectLeadersResponse]
  alterPartitionReassignments: [
    messages.AlterPartitionReassignmentsRequest,
    messages.AlterPartitionReassignmentsResponse,
  ]
  listPartitionReassignments: [
    messages.ListPartitionReassignmentsRequest,
    messages.ListPartitionReassignmentsResponse,
  ]
}

/** Not in the message: who sent it decides over the outcome. */
interface Requested {
  readonly requester: Principal
}

export type CallKind = keyof ControllerCalls
export type RequestTo<Kind extends CallKind> = ControllerCalls[Kind][0]
export type ReplyTo<Kind extends CallKind> = ControllerCalls[Kind][1]
export type ControllerReply = ReplyTo<CallKind>

/** What the caller may see and do, as the authorizer says; everything where there is none. Rights
 * on what a request names are checked here; one on the whole cluster was checked before. */
export type CallRights = Pick<Rights, 'may' | 'has'> & {
  /** undefined: the caller may change as many partitions as it likes. */
  readonly mutations?: MutationQuota | undefined
}

export type ControllerInput<Token> =
  | {
      [Kind in CallKind]: {
        readonly kind: Kind
        readonly token: Token
        readonly request: RequestTo<Kind>
        readonly rights: CallRights
      }
    }[CallKind]
  | { readonly kind: 'brokerDisconnected'; readonly brokerId: number }
  /** The answer to its heartbeat has left. */
  | { readonly kind: 'brokerAnswered'; readonly brokerId: number }

export interface ControllerOptions {
  readonly clusterId: string
  /** Of this process, which is broker and controller in one. */
  readonly nodeId: number
  readonly validators: ConfigValidators
  /** Records that a first start writes: FeatureLevel of metadata.version first. */
  readonly bootstrapRecords: readonly MetadataRecord[]
  readonly kraftVersion: number
  readonly voterIds: () => readonly number[]
  /** kraft.version can be raised to 1 now: the leader knows enough of all voters. */
  mayNameVoters?(): boolean
  readonly sessions: SessionLimits
  /** The node that led the quorum before this one; -1 while unknown. */
  readonly predecessor: () => number
  readonly elections: ElectionIntervals
  readonly tokens: TokenRules
  /** Whether the file system of the data directory does. */
  readonly ignoresCase: boolean
  /** The offset that the next record will get. */
  nextOffset(): number
  /** The offset after the last record that a broker's copy of the metadata log holds. */
  fetchedEnd(brokerId: number): number
}

/** Milliseconds between two searches, Infinity for none. */
export interface ElectionIntervals {
  /** For leaderships that can go back to the preferred replica. */
  readonly balanceMs: number
  /** For partitions without a leader that allow unclean elections. */
  readonly uncleanMs: number
}

export interface ControllerTypes<Token> {
  state: MetadataState
  input: ControllerInput<Token>
  record: MetadataRecord
  token: Token
  reply: ControllerReply
  image: null
  /** The log shall name the voters: kraft.version 1. */
  message: 'name the voters'
}

type Decided = { readonly records: readonly MetadataRecord[]; readonly reply: ControllerReply }

export function controllerMachine<Token>(
  options: ControllerOptions,
): Machine<ControllerTypes<Token>> {
  let sessions = new BrokerSessions(options.sessions)
  /** Set anew to the end of the session that ends next. */
  function watch(): Effect<Token, ControllerReply>[] {
    const at = sessions.nextEnd()
    return at === Infinity ? [] : [{ kind: 'timer', key: SESSIONS, at }]
  }
  function searchAgain(key: string, now: number): Effect<Token, ControllerReply>[] {
    const { balanceMs, uncleanMs } = options.elections
    const at = now + (key === BALANCE ? balanceMs : uncleanMs)
    return at === Infinity ? [] : [{ kind: 'timer', key, at }]
  }
  /** What is too much for one batch of records is done in the next turns. */
  function search(state: MetadataState, key: string, now: number) {
    const records =
      key === BALANCE ? balanceLeaders(state) : electUncleanLeaders(state, options.validators)
    const isMore = records.length === MOST_ELECTIONS
    const atOnce = { kind: 'timer' as const, key, at: now + NEXT_PASS_MS }
    return { records, effects: isMore ? [atOnce] : searchAgain(key, now) }
  }
  return {
    name: 'controller',
    create() {
      sessions = new BrokerSessions(options.sessions)
      return emptyState(() => new Map(), undefined)
    },
    apply: replay,
    decide(state, input, around) {
      const now = around.monotonic
      switch (input.kind) {
        case 'loaded': {
          sessions.begin(state, now, options.predecessor())
          const searches = [searchAgain(BALANCE, now), searchAgain(UNCLEAN_LEADERS, now)].flat()
          const effects = [...watch(), ...searches, ...nextSweep(options.tokens, now)]
          return { records: activationRecords(state, options), effects }
        }
        case 'timer': {
          if (input.key === TOKEN_SWEEP) return sweepTokens(state, options.tokens, around)
          if (input.key !== SESSIONS) return search(state, input.key, now)
          // One at a time: the next one is decided on what this one changed.
          const silent = sessions.nextSilent(state, now)
          if (silent === undefined) return { records: [], effects: watch() }
          const again = { kind: 'timer' as const, key: SESSIONS, at: now }
          return { records: fenceSilent(state, silent, options.validators), effects: [again] }
        }
        case 'brokerDisconnected':
          sessions.disconnected(input.brokerId, now)
          return { records: [], effects: watch() }
        case 'brokerAnswered':
          sessions.answered(input.brokerId, now)
          return { records: [], effects: watch() }
        default: {
          const { records, reply } = decideCall(state, input, { options, around, sessions })
          const effects: Effect<Token, ControllerReply, 'name the voters'>[] = [
            { kind: 'answer', token: input.token, reply },
          ]
          if (input.kind === 'updateFeatures' && isRaise(input.request, reply, options)) {
            effects.unshift({ kind: 'send', message: 'name the voters' })
          }
          if (input.kind !== 'brokerHeartbeat') return { records, effects }
          const { brokerId, brokerEpoch } = input.request
          if (brokerEpochError(state, brokerId, brokerEpoch) === 0) sessions.asked(brokerId, now)
          return { records, effects: [...effects, ...watch()] }
        }
      }
    },
  }
}

/** Timers. */
const SESSIONS = 'sessions'
const BALANCE = 'preferred leaders'
const UNCLEAN_LEADERS = 'unclean leaders'
const NEXT_PASS_MS = 10

type Call<Token> = Extract<ControllerInput<Token>, { readonly kind: CallKind }>

interface Deciding {
  readonly options: ControllerOptions
  readonly around: Surroundings<null>
  readonly sessions: BrokerSessions
}

function decideCall<Token>(state: MetadataState, call: Call<Token>, by: Deciding): Decided {
  const { validators, ignoresCase } = by.options
  const { random } = by.around
  const { rights } = call
  switch (call.kind) {
    case 'createTopics':
      return createTopics(state, call.request, { random, validators, ignoresCase, rights })
    case 'deleteTopics':
      return deleteTopics(state, call.request, rights)
    case 'createPartitions':
      return createPartitions(state, call.request, { random, rights })
    case 'createAcls':
      return createAcls(state, call.request, random)
    case 'deleteAcls':
      return deleteAcls(state, call.request)
    case 'alterConfigs':
      return alterConfigs(state, call.request, { validators, rights })
    case 'incrementalAlterConfigs':
      return incrementalAlterConfigs(state, call.request, { validators, rights })
    case 'alterClientQuotas':
      return alterClientQuotas(state, call.request)
    case 'allocateProducerIds':
      return allocateProducerIds(state, call.request)
    case 'updateFeatures': {
      const isRaised = namesVoters(call.request, by.options)
      const deciding = isRaised ? { ...by.options, kraftVersion: 1 } : by.options
      const { records, reply } = updateFeatures(state, call.request, deciding)
      const safety = safetyRecords(state, records, validators.staticMinInsyncReplicas())
      return { records: [...safety, ...records], reply }
    }
    case 'registerBroker':
      return register(state, call.request, by)
    case 'registerController':
      return registerController(state, call.request)
    case 'brokerHeartbeat': {
      const { request } = call
      const { sessions, options } = by
      const fetchedEnd = (id: number): number => options.fetchedEnd(id)
      const isNoticed = (): boolean => sessions.isNoticed(state, request.brokerId, fetchedEnd)
      const decided = brokerHeartbeat(state, request, { validators, isNoticed })
      if (request.wantShutDown && decided.records.length > 0) {
        sessions.leaves(request.brokerId, options.nextOffset() + decided.records.length)
      }
      return decided
    }
    case 'alterPartition':
      return alterPartition(state, call.request, validators)
    case 'assignReplicasToDirs':
      return assignReplicasToDirs(state, call.request, validators)
    case 'unregisterBroker':
      return unregisterBroker(state, call.request, validators)
    case 'unregisterController':
      return unregisterController(state, call.request, by.options.nodeId)
    case 'alterUserScramCredentials':
      return alterUserScramCredentials(state, call.request)
    case 'createDelegationToken':
    case 'renewDelegationToken':
    case 'expireDelegationToken':
      return changeTokens(state, call, { ...by.around, rules: by.options.tokens })
    case 'electLeaders':
      return electLeaders(state, call.request)
    case 'alterPartitionReassignments':
      return alterPartitionReassignments(state, call.request, validators)
    case 'listPartitionReassignments':
      return { records: [], reply: listPartitionReassignments(state, call.request) }
    default:
      return unreachable(call, 'controller call')
  }
}

/** The log keeps that level beside its records: nothing is decided here but whether it may rise. */
function namesVoters(
  { featureUpdates }: RequestTo<'updateFeatures'>,
  options: ControllerOptions,
): boolean {
  const isAsked = featureUpdates.some(
    ({ feature, maxVersionLevel, upgradeType }) =>
      feature === KRAFT_VERSION && maxVersionLevel === 1 && upgradeType === 1,
  )
  return isAsked && options.kraftVersion === 0 && options.mayNameVoters?.() === true
}

function isRaise(
  request: RequestTo<'updateFeatures'>,
  reply: ControllerReply,
  options: ControllerOptions,
): boolean {
  const isTaken = 'errorCode' in reply && reply.errorCode === 0 && !request.validateOnly
  return isTaken && namesVoters(request, options)
}

function register(
  state: MetadataState,
  request: RequestTo<'registerBroker'>,
  { options, sessions, around }: Deciding,
): Decided {
  const { clusterId, nodeId, validators } = options
  // A former incarnation of this node was the former process, and its directory is ours now.
  const hasLiveSession = ({ id, fenced }: BrokerImage): boolean =>
    id !== nodeId && !fenced && sessions.isAlive(id, around.monotonic)
  const at = { clusterId, nextOffset: options.nextOffset() }
  return registerBroker(state, request, { ...at, validators, hasLiveSession })
}

function activationRecords(
  state: MetadataState,
  options: ControllerOptions,
): readonly MetadataRecord[] {
  const records: MetadataRecord[] = []
  if (state.transaction !== undefined) {
    const reason = 'Controller failover'
    records.push(newRecord('AbortTransactionRecord', 0, { reason }))
  }
  if (state.features.has(METADATA_VERSION)) return records
  const minInsync = options.validators.staticMinInsyncReplicas()
  const { bootstrapRecords: first } = options
  const bootstrap = [...first, ...safetyRecords(state, first, minInsync)]
  if (!bootstrapsInTransaction(bootstrap)) return [...records, ...bootstrap]
  return [
    ...records,
    newRecord('BeginTransactionRecord', 0, { name: 'Bootstrap records' }),
    ...bootstrap,
    newRecord('EndTransactionRecord', 0, {}),
  ]
}

function bootstrapsInTransaction(records: readonly MetadataRecord[]): boolean {
  const [first] = records
  if (first?.name !== 'FeatureLevelRecord') return false
  const { name, featureLevel } = first.value
  return name === METADATA_VERSION && hasMetadataTransactions(featureLevel)
}
