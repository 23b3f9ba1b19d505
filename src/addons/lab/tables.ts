// The state of a cluster as plain rows in a few tables, and the changes between two states. Changes
// are reversible, so the history needs no snapshots.
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import type { Seek } from '../../simulation/clients/seek-result.ts'
import type { Action, PollSettings } from './acts.ts'
import { phrase } from './language.ts'

export type LeaderChangeCause = Election | 'preferred' | 'shutdown' | 'fenced' | 'resigned'
type Election = 'in sync' | 'eligible' | 'last known' | 'unclean'

/** The name of the metadata log in the tables. */
export const METADATA = `${METADATA_TOPIC}-0`

/** Returns whether a topic is internal. Internal topics are shown only through their effects. */
export function isInternal(name: string): boolean {
  return name.startsWith('__')
}

export type NodeState = 'down' | 'starting' | 'running' | 'paused' | 'stopping' | 'failed'

export interface NodeRow {
  readonly state: NodeState
  /** The node's role in the metadata quorum. */
  readonly role: string
  readonly epoch: number
  /** The quorum leader that this node knows of, or -1. */
  readonly leader: number
  readonly votedFor: number
  readonly diskIsFull: boolean
  /** The responses to the node's vote requests. `granted` includes the node itself. */
  readonly votes?: { readonly granted: readonly number[]; readonly rejected: readonly number[] }
  /** Whether `votes` are from a pre-vote, which does not start a new term. */
  readonly isPreVote?: boolean
  /** The number of election rounds that failed since the node last knew a controller. */
  readonly failedVotes?: number
  /** Whether the node has just resigned because a majority did not fetch in time. */
  readonly hasLostMajority?: boolean
}

/** One partition as the controller has committed it. */
export interface PartitionRow {
  readonly topic: string
  readonly index: number
  readonly leader: number
  readonly epoch: number
  readonly replicas: readonly number[]
  readonly inSync: readonly number[]
  /** Set if the latest metadata update changed the leader, and shows why. */
  readonly cause?: LeaderChangeCause
}

/** One replica of a partition on one node. */
export interface LogRow {
  readonly state: string
  readonly epoch: number
  readonly start: number
  readonly end: number
  readonly highWatermark: number
  readonly lastStable: number
  /** Base offsets of the segments, oldest first. */
  readonly segments: readonly number[]
  /** After a power loss, the records from `end` onwards that were never flushed, by offset. */
  readonly unsynced?: Readonly<Record<number, RecordRow>>
  /** The most recent records that this log lost through truncation or a power loss. */
  readonly dropped?: readonly { readonly offset: number; readonly record: RecordRow }[]
}

export interface RecordRow {
  readonly epoch: number
  readonly key: string | null
  /** The record value. It is null for a tombstone or a transaction marker. */
  readonly value: string | null
  /** The type of the transaction marker, if the record is one. */
  readonly marker: 'commit' | 'abort' | null
  /** The producer ID, or -1 if there is none. */
  readonly producer: number
  /** The producer's sequence number, or -1 if there is none. */
  readonly sequence: number
  readonly isTransactional: boolean
  readonly timestamp: number
  /** The base offset of the record's batch. */
  readonly batch: number
}

/** A file in the directory of a replica. */
export interface FileRow {
  readonly bytes: number
  /** Set for a `.log` file. */
  readonly segment?: {
    readonly baseOffset: number
    /** Whether the broker appends to this segment. If so, `index` is from the broker's memory. */
    readonly isActive: boolean
    /** The offset index, or null if the segment has no valid index file. */
    readonly index: readonly IndexEntry[] | null
  }
  /** The torn batch that recovery has truncated from this file. */
  readonly recovery?: Pick<BatchRow, 'position' | 'bytes'>
}

export interface IndexEntry {
  /** The last offset of the batch at `position`. */
  readonly offset: number
  readonly position: number
}

/** A record batch in a `.log` file. */
export interface BatchRow {
  readonly position: number
  readonly bytes: number
  readonly baseOffset: number
  readonly lastOffset: number
  /** All bytes of the batch. */
  readonly hex: string
  readonly computedCrc: number
  /** Whether `computedCrc` differs from the CRC in the header. */
  readonly isTorn: boolean
}

export interface ClientRow {
  readonly kind: 'producer' | 'steady' | 'consumer'
  readonly name: string
  readonly state: string
  readonly group: string | null
  /** The group protocol. It is absent for the classic protocol. */
  readonly protocol?: 'consumer'
  /** The consumer's position in each assigned partition. */
  readonly reads: Readonly<Record<string, number>>
  /** The committed offsets that the coordinator reported for the latest assignment. */
  readonly committed?: Readonly<Record<string, number | undefined>> | undefined
  /** The consumer's latest seek in each partition. */
  readonly seeks?: Readonly<Record<string, SeekRow>>
  /** The most recent values that the consumer has processed, oldest first. */
  readonly seen: readonly string[]
  /** For a stream application, the value of each key. */
  readonly table: Readonly<Record<string, string>> | null
  /** For a consumer, its settings, including later changes. */
  readonly settings?: Extract<Action, { readonly do: 'consume' }> & PollSettings
  /** Whether the consumer had assigned partitions when it crashed. */
  readonly diedReading?: boolean
  /** How often the consumer left its group because it exceeded max.poll.interval.ms. */
  readonly overruns?: number
  /** The value of max.poll.interval.ms during the latest of these polls. */
  readonly exceededMs?: number
  /** How many of the consumer's commits the coordinator rejected with UNKNOWN_MEMBER_ID. */
  readonly refusedCommits?: number
  /** For the steady producer, its settings and the number of acknowledged records. */
  readonly flow?: Extract<Action, { readonly do: 'flow' }> & { readonly written: number }
}

/** An offset does not identify a record, because a log that loses records reuses their offsets. */
export type RecordIdentity = Pick<RecordRow, 'key' | 'value' | 'timestamp'>

/** How one group has processed one record. */
export interface WorkRow extends RecordIdentity {
  /** How many times the record was processed. */
  readonly times: number
  /**
   * The consumer that has polled the record but not finished it. That consumer may have crashed.
   */
  readonly heldBy: string | null
  /** Whether a newer record with the same key was processed first. */
  readonly isOvertaken: boolean
}

/** An admin request and its result. */
interface RequestRow {
  readonly kind: Action['do']
  /** The group whose offsets are reset. */
  readonly group?: string
  /** Whether the request asks for fewer partitions than the topic has. */
  readonly shrinks?: boolean
  readonly what: string
  readonly state: 'sent' | 'done' | 'refused'
  readonly error: string | null
}

/** A write by the user and its status. */
export interface SeekRow extends Seek {
  /** The time of the result. */
  readonly at: number
  /** Whether the target is a time after the last record, which selects the log end. */
  readonly isAfterLastRecord: boolean
  /** Whether the partition has been revoked since, which discards the position. */
  readonly isRevoked?: boolean
}

export interface WriteRow {
  readonly client: number
  readonly topic: string
  readonly key: string | null
  readonly value: string | null
  readonly acks: string
  /** With acks=0, `acknowledged` means only that the record was sent. */
  readonly state: 'sending' | 'acknowledged' | 'failed'
  /** Distinguishes records with the same value. */
  readonly timestamp: number
  readonly partition: number
  readonly offset: number
  /** Why the write has not succeeded. While the state is `sending`, the producer retries. */
  readonly error: string | null
  /** Whether `error` is that of an earlier request, which did not contain this record. */
  readonly isQueued?: boolean
  /** How many requests with this record have failed with a retriable error, if any have. */
  readonly retries?: number
}

/** The `error` of a write that got no response. */
export const UNREACHED = phrase('the producer cannot reach the leader')

/** Returns false for a bare error code, which only redirects or delays the write. */
export function isRejected({ error }: WriteRow): boolean {
  return error !== null && error !== UNREACHED && !/^[A-Z_]+$/.test(error)
}

export interface Message {
  readonly id: number
  readonly from: number
  readonly to: number
  /** Whether the message is on a connection to a controller port. */
  readonly isQuorum: boolean
  readonly api: string
  readonly isRequest: boolean
  readonly sentAt: number
  /** The expected arrival time, or null if the message is blocked. */
  readonly due: number | null
  /** A short summary of the message. */
  readonly text: string
  /** The values of the first few records in the message. */
  readonly records: readonly string[]
  /**
   * Whether the message is routine traffic, such as a heartbeat or a fetch that lists no
   * partitions.
   */
  readonly isRoutine: boolean
  /**
   * The name of the first error code in the message, or null if there is none. MEMBER_ID_REQUIRED
   * does not count, because it is a normal part of joining a group.
   */
  readonly error: string | null
}

export interface GroupRow {
  /** The group generation. In the consumer protocol, it is the highest member epoch. */
  readonly generation: number
  readonly members: Readonly<Record<string, readonly string[]>>
}

/** A running timeout. */
export interface TimeoutRow {
  readonly kind: 'session' | 'poll' | 'lag' | 'heartbeat' | 'fetch' | 'election'
  readonly endsAt: number
  /** The length of the whole timeout. */
  readonly ms: number
}

export interface Tables {
  /** Keyed by node ID. */
  readonly nodes: NodeRow
  /** Keyed by partition name, such as orders-0. */
  readonly partitions: PartitionRow
  /** Keyed by node and partition, such as 1/orders-0. */
  readonly logs: LogRow
  /** Keyed by node, partition and offset, such as 1/orders-0/17. */
  readonly records: RecordRow
  /** Keyed by node, partition and file name, such as 1/orders-0/leader-epoch-checkpoint. */
  readonly files: FileRow
  /** Keyed by file and position, such as 1/orders-0/00000000000000000000.log/74. */
  readonly batches: BatchRow
  /** The offsets that the user has found on a disk, keyed like `records`. */
  readonly found: true
  readonly messages: Message
  /** The messages that the user has dropped. */
  readonly lost: Message
  readonly clients: ClientRow
  readonly writes: WriteRow
  readonly groups: GroupRow
  /** Committed offsets, keyed by group and partition, such as billing/orders-0. */
  readonly offsets: number
  /** Keyed by group, partition and offset, such as billing/orders-0/17. */
  readonly work: WorkRow
  /** The links that are cut, with keys such as 1>2. */
  readonly cuts: true
  /**
   * Configuration overrides, with keys such as `orders retention.ms`, or `* KEY` for all brokers.
   */
  readonly settings: string
  readonly requests: RequestRow
  /**
   * Keyed by the name of a crashed consumer, by `poll/NAME` for a slow consumer, or like `logs` for
   * a follower that lags and a voter without a controller.
   */
  readonly timeouts: TimeoutRow
}

export type TableName = keyof Tables

export type View = { readonly [Name in TableName]: ReadonlyMap<string, Tables[Name]> }

export interface Change<Name extends TableName = TableName> {
  readonly table: Name
  readonly key: string
  /** The previous row, or undefined if there was none. */
  readonly before: Tables[Name] | undefined
  readonly after: Tables[Name] | undefined
}

/** A change without the previous row, for a receiver that already has it. */
export type NewRow = Omit<Change, 'before'>

type Stored = Record<TableName, Map<string, unknown>>

const NAMES: readonly TableName[] = [
  'nodes',
  'partitions',
  'logs',
  'records',
  'files',
  'batches',
  'found',
  'messages',
  'lost',
  'clients',
  'writes',
  'groups',
  'offsets',
  'work',
  'cuts',
  'settings',
  'requests',
  'timeouts',
]

export function emptyView(): View {
  return Object.fromEntries(NAMES.map((name) => [name, new Map()])) as unknown as View
}

/** Holds the tables and records their changes until takeChanges() collects them. */
export class TableStore {
  readonly #tables = Object.fromEntries(NAMES.map((name) => [name, new Map()])) as Stored
  #changes: Change[] = []

  get view(): View {
    return this.#tables as unknown as View
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    return this.view[table].get(key)
  }

  /** Sets or deletes a row. No change is recorded if the row is equal to the previous one. */
  set<Name extends TableName>(table: Name, key: string, after: Tables[Name] | undefined): void {
    const before = this.get(table, key)
    if (before === after || same(before, after)) return
    const change = { table, key, before, after } as Change
    this.#apply(change, 'after')
    this.#changes.push(change)
  }

  /** Returns changes that create all current rows. */
  everything(): Change[] {
    return NAMES.flatMap((table) =>
      Array.from(this.#tables[table], ([key, after]) => {
        return { table, key, before: undefined, after } as Change
      }),
    )
  }

  takeChanges(): Change[] {
    const changes = this.#changes
    this.#changes = []
    return changes
  }

  /** Applies changes that another store has recorded. */
  play(changes: readonly Change[]): void {
    for (const change of changes) this.#apply(change, 'after')
  }

  /** Applies received rows, and returns them as reversible changes. */
  learn(rows: readonly NewRow[]): Change[] {
    return rows.map(({ table, key, after }) => {
      const change = { table, key, before: this.get(table, key), after } as Change
      this.#apply(change, 'after')
      return change
    })
  }

  revert(changes: readonly Change[]): void {
    for (let i = changes.length - 1; i >= 0; i--) this.#apply(changes[i]!, 'before')
  }

  #apply({ table, key, ...rows }: Change, side: 'before' | 'after'): void {
    const row = rows[side]
    if (row === undefined) this.#tables[table].delete(key)
    else this.#tables[table].set(key, row)
  }
}

function same(before: unknown, after: unknown): boolean {
  if (before === after) return true
  if (typeof before !== 'object' || typeof after !== 'object') return false
  if (before === null || after === null) return false
  const beforeFields = before as Record<string, unknown>
  const afterFields = after as Record<string, unknown>
  const names = Object.keys(beforeFields)
  if (names.length !== Object.keys(afterFields).length) return false
  return names.every((name) => same(beforeFields[name], afterFields[name]))
}
