// The controller machine: requests about metadata in, records and replies out. `calls.ts` says
// which file decides a request. This one keeps the timers, and does what an active controller does
// first: it writes the bootstrap records of an empty log, or aborts a transaction that its
// predecessor left open.
import type { Effect, Machine } from '../machine/machine.ts'
import { BrokerSessions, type SessionLimits } from './broker-sessions.ts'
import { brokerEpochError, fenceSilent } from './brokers.ts'
import type { CallRights, Decided, Deciding } from './call.ts'
import { type CallKind, CALLS, type ReplyTo, type RequestTo } from './calls.ts'
import { nextSweep, sweepTokens, TOKEN_SWEEP, type TokenRules } from './delegation-tokens.ts'
import { balanceLeaders, electUncleanLeaders, MOST_ELECTIONS } from './elections.ts'
import { safetyRecords } from './eligible-leaders.ts'
import { hasMetadataTransactions, METADATA_VERSION } from './features.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import { emptyState, type MetadataState, replay } from './state.ts'
import { namesVoters } from './update-features.ts'
import type { ConfigValidators } from './validators.ts'

export type ControllerReply = ReplyTo<CallKind>

interface Asked<Kind extends CallKind> {
  readonly kind: Kind
  readonly request: RequestTo<Kind>
  readonly rights: CallRights
}

export type ControllerInput<Token> =
  | { [Kind in CallKind]: Asked<Kind> & { readonly token: Token } }[CallKind]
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

function decideCall<Kind extends CallKind>(
  state: MetadataState,
  { kind, request, rights }: Asked<Kind>,
  by: Omit<Deciding, 'rights'>,
): Decided<ReplyTo<Kind>> {
  return CALLS[kind].decide(state, request, { ...by, rights })
}

function isRaise(
  request: RequestTo<'updateFeatures'>,
  reply: ControllerReply,
  options: ControllerOptions,
): boolean {
  const isTaken = 'errorCode' in reply && reply.errorCode === 0 && !request.validateOnly
  return isTaken && namesVoters(request, options)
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
