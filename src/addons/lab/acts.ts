// The actions that a user can perform in the lab, and their descriptions. Actions are plain data
// that is stored in shared links, which learners keep.
import { ownValue } from '../../../base/own-value.ts'
import { type Concepts, EVERYTHING } from './concepts.ts'
import { t } from './language.ts'
import { SEEK_TARGET } from './seek.ts'

export type Action =
  | {
      readonly do: 'write'
      readonly topic: string
      readonly key: string | null
      /** The record value, or null for a tombstone. */
      readonly value: string | null
      readonly acks: 'all' | '1' | '0'
      /** Whether to use the idempotent producer, whose retries cause no duplicates. */
      readonly idempotent: boolean
      /** The name of the open transaction that the write belongs to. */
      readonly transaction?: string
      /** Additional values to write with the same key at the same time. */
      readonly more?: readonly string[]
    }
  /**
   * Makes the steady producer write one record every `everyMs`, within its rate and record limits.
   * A value of 0 stops it.
   */
  | {
      readonly do: 'flow'
      readonly topic: string
      readonly everyMs: number
      /** Whether almost all records get the same key. */
      readonly hasHotKey: boolean
    }
  | { readonly do: 'begin' | 'commit' | 'abort'; readonly transaction: string }
  | ({
      readonly do: 'consume'
      readonly name: string
      readonly group: string
      readonly topic: string
      readonly commits: CommitStrategy
      readonly onlyCommitted: boolean
      /** The group protocol (default: classic). */
      readonly protocol?: 'classic' | 'consumer'
      /** The value of auto.offset.reset (default: earliest). */
      readonly startsAt?: 'earliest' | 'latest'
      /** Whether the consumer hands its records to another thread and polls again immediately. */
      readonly worksAside?: boolean
    } & Partial<PollSettings>)
  /** Changes the processing time and poll limits of all consumers in a group. */
  | ({ readonly do: 'tune'; readonly group: string } & Partial<PollSettings>)
  /** `rewind` resets a group's offsets to the earliest. `dismiss` closes all its consumers. */
  | { readonly do: 'rewind' | 'dismiss'; readonly group: string }
  /** Moves a consumer to a SEEK_TARGET, by default in all its partitions. */
  | { readonly do: 'seek'; readonly name: string; readonly to: string; readonly partition?: string }
  /** Changes the partition count of a topic. */
  | { readonly do: 'grow'; readonly topic: string; readonly partitions: number }
  /** `leave` closes a consumer cleanly. `crash` kills it without leaving the group. */
  | { readonly do: 'leave' | 'crash'; readonly name: string }
  | { readonly do: NodeAction; readonly node: number }
  /** Looks up an offset in the files of a replica. It does not affect the cluster. */
  | {
      readonly do: 'find'
      readonly node: number
      readonly partition: string
      readonly offset: number
    }
  | { readonly do: 'cut' | 'mend'; readonly from: number; readonly to: number }
  | { readonly do: 'lose'; readonly message: number }
  | {
      readonly do: 'create'
      readonly topic: string
      readonly partitions: number
      readonly replicas: number
    }
  | {
      readonly do: 'set'
      /** The topic to configure, or null for all brokers. */
      readonly topic: string | null
      readonly name: string
      readonly value: string
    }
  /** Starts an instance of a stream application. */
  | {
      readonly do: 'stream'
      readonly name: string
      readonly from: string
      readonly to: string
      readonly makes: Aggregation
    }
  /** Runs retention and compaction on all logs immediately. */
  | { readonly do: 'clean' }
  /** Does nothing. A lesson's `do:` line produces this action if its work is already done. */
  | { readonly do: 'nothing' }

export interface PollSettings {
  /** The processing time per record. */
  readonly workMs: number
  /** The value of max.poll.records. */
  readonly pollRecords: number
  /** The value of max.poll.interval.ms. */
  readonly pollIntervalMs: number
}

/**
 * With Kafka's defaults (500 records per poll, up to five minutes between polls), a learner could
 * not follow what happens.
 */
export const DEFAULT_POLL_SETTINGS: PollSettings = {
  workMs: 300,
  pollRecords: 1,
  pollIntervalMs: 6000,
}
export const MAX_PARTITIONS = 6

/** The aggregation per key: the number of records, or the sum of their values. */
export type Aggregation = 'count' | 'sum'

/**
 * When a consumer commits: before processing (at most once), after processing (at least once),
 * periodically (enable.auto.commit), or never.
 */
export type CommitStrategy = 'before' | 'after' | 'by time' | 'never'

const NODE_ACTIONS = [
  'kill',
  'power',
  'tear',
  'stop',
  'start',
  'pause',
  'resume',
  'fill',
  'free',
] as const
export type NodeAction = (typeof NODE_ACTIONS)[number]

/** An action, with the number of its event and the virtual time at which it was performed. */
export interface RecordedAction {
  readonly event: number
  readonly at: number
  readonly act: Action
}

const NODE_DESCRIPTIONS: Record<NodeAction, (node: number) => string> = {
  kill: (node) => t`kill node ${node}`,
  power: (node) => t`power off node ${node}`,
  tear: (node) => t`tear the last write of node ${node}`,
  stop: (node) => t`stop node ${node}`,
  start: (node) => t`start node ${node}`,
  pause: (node) => t`pause node ${node}`,
  resume: (node) => t`resume node ${node}`,
  fill: (node) => t`fill the disk of node ${node}`,
  free: (node) => t`free the disk of node ${node}`,
}

export function describeAction(act: Action, concepts = EVERYTHING): string {
  switch (act.do) {
    case 'write':
      return describeWrite(act, concepts)
    case 'flow':
      if (act.everyMs === 0) return t`stop the steady producer`
      if (act.hasHotKey) return t`write a record every ${act.everyMs} ms, with a hot key`
      return t`write a record every ${act.everyMs} ms`
    case 'begin':
      return t`begin transaction ${act.transaction}`
    case 'commit':
      return t`commit transaction ${act.transaction}`
    case 'abort':
      return t`abort transaction ${act.transaction}`
    case 'consume':
      if (!concepts.has('groups')) return t`add ${act.name} to application ${act.group}`
      if (act.protocol !== 'consumer') return t`add ${act.name} to group ${act.group}`
      return t`add ${act.name} to group ${act.group} with the consumer protocol`
    case 'tune':
      return t`reconfigure the consumers in group ${act.group}`
    case 'rewind':
      return t`reset the offsets of group ${act.group}`
    case 'seek':
      return t`make ${act.name} seek to ${act.to}`
    case 'dismiss':
      return t`close all consumers in group ${act.group}`
    case 'leave':
      return t`make ${act.name} leave its group`
    case 'crash':
      return t`crash ${act.name}`
    case 'find':
      return t`find offset ${act.offset} of ${act.partition} on node ${act.node}`
    case 'cut':
      return t`cut the link from ${act.from} to ${act.to}`
    case 'mend':
      return t`restore the link from ${act.from} to ${act.to}`
    case 'lose':
      return t`drop a message`
    case 'create':
      if (act.partitions === 1) {
        return t`create topic ${act.topic} with 1 partition and replication factor ${act.replicas}`
      }
      return t`create topic ${act.topic} with ${act.partitions} partitions and replication factor ${act.replicas}`
    case 'grow':
      return t`change the partition count of ${act.topic} to ${act.partitions}`
    case 'set':
      if (act.topic === null) return t`set ${act.name}=${act.value} for all brokers`
      return t`set ${act.name}=${act.value} for ${act.topic}`
    case 'stream':
      if (act.makes === 'sum') return t`start ${act.name}, which sums ${act.from} into ${act.to}`
      return t`start ${act.name}, which counts ${act.from} into ${act.to}`
    case 'clean':
      return t`clean the logs`
    case 'nothing':
      return t`nothing`
    default:
      return NODE_DESCRIPTIONS[act.do](act.node)
  }
}

function describeWrite(act: Extract<Action, { readonly do: 'write' }>, concepts: Concepts): string {
  const { key, value, more = [], acks, transaction } = act
  const full =
    value === null
      ? t`delete ${key} (acks=${acks})`
      : t`write ${[value, ...more].join(', ')} (acks=${acks})`
  // Shortening the translated text, instead of using another phrase, works with older phrase books.
  const what = concepts.has('acks') ? full : full.replace(/ \(acks=all\)$/, '')
  const keyed = key === null || value === null ? what : t`${what}, key ${key}`
  return transaction === undefined ? keyed : t`${keyed}, in transaction ${transaction}`
}

type Check = (value: unknown) => boolean
const isText: Check = (value) => typeof value === 'string' && value.length <= 10_000
const isName: Check = (value) => typeof value === 'string' && /^[\w.-]{1,100}$/.test(value)
const isTarget: Check = (value) => isText(value) && RegExp(`^(${SEEK_TARGET})$`).test(String(value))
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const isSmallCount: Check = (value) => isCount(value) && (value as number) <= 100
const isMs: Check = (value) => isCount(value) && (value as number) <= 3_600_000
const isPositive: Check = (value) => isMs(value) && value !== 0
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value)
const orNull =
  (check: Check): Check =>
  (value) =>
    value === null || check(value)
const isFlag: Check = (value) => typeof value === 'boolean'
const oneOf =
  (...words: readonly string[]): Check =>
  (value) =>
    words.includes(value as string)

const nodeFields = { node: isSmallCount }
const transactionFields = { transaction: isName }
const linkFields = { from: isSmallCount, to: isSmallCount }
const pollFields = {
  workMs: optional(isMs),
  pollRecords: optional(isPositive),
  pollIntervalMs: optional(isPositive),
}
const FIELDS: Record<Action['do'], Readonly<Record<string, Check>>> = {
  write: {
    topic: isName,
    key: orNull(isText),
    value: orNull(isText),
    acks: oneOf('all', '1', '0'),
    idempotent: isFlag,
    transaction: optional(isName),
    more: optional(
      (value) => Array.isArray(value) && isSmallCount(value.length) && value.every(isText),
    ),
  },
  flow: { topic: isName, everyMs: isMs, hasHotKey: isFlag },
  begin: transactionFields,
  commit: transactionFields,
  abort: transactionFields,
  consume: {
    name: isName,
    group: isName,
    topic: isName,
    commits: oneOf('before', 'after', 'by time', 'never'),
    onlyCommitted: isFlag,
    protocol: optional(oneOf('classic', 'consumer')),
    startsAt: optional(oneOf('earliest', 'latest')),
    worksAside: optional(isFlag),
    ...pollFields,
  },
  tune: { group: isName, ...pollFields },
  rewind: { group: isName },
  seek: { name: isName, to: isTarget, partition: optional(isText) },
  dismiss: { group: isName },
  grow: { topic: isName, partitions: isSmallCount },
  leave: { name: isName },
  crash: { name: isName },
  find: { ...nodeFields, partition: isText, offset: isCount },
  cut: linkFields,
  mend: linkFields,
  lose: { message: isCount },
  create: { topic: isName, partitions: isSmallCount, replicas: isSmallCount },
  set: { topic: orNull(isName), name: isName, value: isText },
  stream: { name: isName, from: isName, to: isName, makes: oneOf('count', 'sum') },
  clean: {},
  nothing: {},
  ...(Object.fromEntries(NODE_ACTIONS.map((name) => [name, nodeFields])) as Record<
    NodeAction,
    typeof nodeFields
  >),
}

/**
 * Validates an untrusted value as an action and drops unknown fields. Returns undefined if the
 * value is invalid.
 */
export function readAction(value: unknown): Action | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const given = value as Record<string, unknown>
  const fields = ownValue(FIELDS, String(given['do']))
  if (fields === undefined) return undefined
  const act: Record<string, unknown> = { do: given['do'] }
  for (const [name, isGood] of Object.entries(fields)) {
    if (!isGood(given[name])) return undefined
    if (given[name] !== undefined) act[name] = given[name]
  }
  return act as unknown as Action
}
