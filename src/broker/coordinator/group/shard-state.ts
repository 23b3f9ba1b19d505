// The state of one group shard (a partition of __consumer_offsets) and the surroundings of one
// decision about it. Hard state is what the log gives back; soft state is rebuilt on load.
import type { MetadataImage } from '../../controller/image.ts'
import type { Effect, Surroundings } from '../../machine/machine.ts'
import { createOffsets } from '../offsets/committed-offsets.ts'
import { type ClassicGroup, createGroup, restoreGroup } from './classic/classic-group.ts'
import type { PatternSearch } from './consumer/patterns.ts'
import type { GroupReply, Token } from './messages.ts'
import { type GroupRecord, type ProtocolType, sizeBound } from './records.ts'
import type { GroupSettings } from './settings.ts'
import { type HardState, storedGroup } from './stored-groups.ts'
import type { Activity } from './streams/activity.ts'

export interface ShardState {
  readonly hard: HardState
  readonly soft: {
    /** Classic groups touched since the load; the others are restored from the hard state when
     * asked for. */
    readonly groups: Map<string, ClassicGroup>
    readonly presence: Presence
    /** Monotonic times at which timers of the newer protocols are due, by timer key. */
    readonly deadlines: Map<string, number>
    /** Patterns of consumer groups that are being looked up, by group id. */
    readonly patternSearches: Map<string, PatternSearch>
    /** Of streams groups, by group id. */
    readonly streams: Map<string, Activity>
    /** Topics as last seen, and the metadata's offset when there were new ones. */
    topics: { readonly image: ClusterView['topicsByName'] | null; readonly grownAt: number }
    /** Topics whose offsets are not all removed yet. */
    readonly deletedTopics: DeletedTopic[]
  }
}

export interface DeletedTopic {
  readonly name: string
  readonly id: string
}

/** Which connections carried requests that named a member (see classic/ghosts.ts). */
export interface Presence {
  readonly members: Map<string, MemberPresence>
  readonly byConnection: Map<number, Set<string>>
}

export interface MemberPresence {
  readonly groupId: string
  readonly memberId: string
  readonly connections: Set<number>
}

/** What decisions look at besides the state. */
export interface ShardImage {
  readonly settings: GroupSettings
  /** Topics, brokers and feature levels as they were published last. */
  readonly cluster: ClusterView
}

export type ClusterView = Pick<
  MetadataImage,
  'brokers' | 'features' | 'offset' | 'topicsById' | 'topicsByName'
>

/** One decision in the making. */
export interface Turn {
  readonly state: ShardState
  readonly around: Surroundings<ShardImage>
  readonly records: GroupRecord[]
  /** At least what the records take in the log. */
  bytes: number
  readonly effects: Effect<Token, GroupReply>[]
}

export function createShardState(): ShardState {
  return {
    hard: { groups: new Map(), offsets: createOffsets() },
    soft: {
      groups: new Map(),
      presence: { members: new Map(), byConnection: new Map() },
      deadlines: new Map(),
      patternSearches: new Map(),
      streams: new Map(),
      topics: { image: null, grownAt: -1 },
      deletedTopics: [],
    },
  }
}

/** Whether a group of any protocol has that name. */
export function hasGroup({ state }: Turn, groupId: string): boolean {
  return state.hard.groups.has(groupId) || state.soft.groups.has(groupId)
}

/** The classic group of that name, or undefined. */
export function findGroup(turn: Turn, groupId: string): ClassicGroup | undefined {
  const { hard, soft } = turn.state
  const live = soft.groups.get(groupId)
  if (live !== undefined) return live
  const stored = storedGroup(hard, 'classic', groupId)
  if (stored === undefined) return undefined
  const restored = restoreGroup(groupId, stored.metadata)
  soft.groups.set(groupId, restored)
  return restored
}

export function findOrCreateGroup(turn: Turn, groupId: string): ClassicGroup {
  const found = findGroup(turn, groupId)
  if (found !== undefined) return found
  const created = createGroup(groupId, turn.around.now)
  turn.state.soft.groups.set(groupId, created)
  return created
}

/** Every classic group, known from the log or from this life alone. */
export function allGroups(turn: Turn): ClassicGroup[] {
  const { hard, soft } = turn.state
  const ids = new Set([...hard.groups.keys(), ...soft.groups.keys()])
  const groups: ClassicGroup[] = []
  for (const id of ids) {
    const group = findGroup(turn, id)
    if (group !== undefined) groups.push(group)
  }
  return groups
}

export function append(turn: Turn, record: GroupRecord): void {
  turn.records.push(record)
  turn.bytes += sizeBound(record)
}

/** False: the log would refuse the records, so they are not to be written. */
export function fits(turn: Turn, records: readonly GroupRecord[]): boolean {
  let bytes = turn.bytes
  for (const record of records) bytes += sizeBound(record)
  return bytes + BATCH_HEADER_BYTES <= turn.around.image.settings.maxBatchBytes
}

/** What could write far more (expiry, deleted topics) stops here and goes on in a later
 * decision. */
export function isFull(turn: Turn): boolean {
  return turn.bytes > turn.around.image.settings.maxBatchBytes / 2
}

const BATCH_HEADER_BYTES = 61

export function answer(turn: Turn, token: Token, reply: GroupReply): void {
  turn.effects.push({ kind: 'answer', token, reply })
}

export type TimerKind =
  | 'session'
  | 'join'
  | 'sync'
  | 'ghost'
  | 'expiry'
  | 'topics'
  /** Of another protocol, such as consumer-session. */
  | `${ProtocolType}-${string}`

/** (Re)arms a timer; returns the monotonic time at which it is due. */
export function arm(turn: Turn, key: string, delayMs: number): number {
  const at = turn.around.monotonic + delayMs
  turn.effects.push({ kind: 'timer', key, at })
  return at
}

export function cancel(turn: Turn, key: string): void {
  turn.effects.push({ kind: 'cancel', key })
}

/** The length of the group id stands before it, so that no id can imitate another key. */
export function timerKey(kind: TimerKind, groupId = '', memberId = ''): string {
  return `${kind}:${groupId.length}:${groupId}${memberId}`
}

export interface TimerName {
  readonly kind: TimerKind
  readonly groupId: string
  readonly memberId: string
}

export function parseTimerKey(key: string): TimerName {
  const kindEnd = key.indexOf(':')
  const lengthEnd = key.indexOf(':', kindEnd + 1)
  const groupEnd = lengthEnd + 1 + Number(key.slice(kindEnd + 1, lengthEnd))
  return {
    kind: key.slice(0, kindEnd) as TimerKind,
    groupId: key.slice(lengthEnd + 1, groupEnd),
    memberId: key.slice(groupEnd),
  }
}
