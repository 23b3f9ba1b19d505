// What is known of a cluster at one moment, as plain rows in a few tables, and how one moment
// differs from the next. Differences can be taken back, so a history needs no copies.
import type { Act, Pace } from './acts.ts'
import { phrase } from './language.ts'

export type NodeState = 'down' | 'starting' | 'running' | 'paused' | 'stopping' | 'failed'

export interface NodeRow {
  readonly state: NodeState
  /** In the quorum of the metadata. */
  readonly role: string
  readonly epoch: number
  /** -1: knows none. */
  readonly leader: number
  readonly votedFor: number
  readonly diskIsFull: boolean
  /** While it asks for votes: the nodes that have answered, itself among the first. */
  readonly votes?: { readonly granted: readonly number[]; readonly refused: readonly number[] }
  /** Its rounds of asking that have ended without a majority, since it last knew a controller. */
  readonly failedVotes?: number
}

/** One partition as the controller has committed it. */
export interface PartitionRow {
  readonly topic: string
  readonly index: number
  readonly leader: number
  readonly epoch: number
  readonly replicas: readonly number[]
  readonly inSync: readonly number[]
  /** The leader was not in sync when it was chosen; set until it reports that it has recovered. */
  readonly isUnclean?: true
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
  /** After a power loss: the records from `end` on that were in memory only, by offset. */
  readonly unsynced?: Readonly<Record<number, RecordRow>>
  /** The latest records that this log had, and lost by truncation or a power loss. */
  readonly dropped?: readonly { readonly offset: number; readonly record: RecordRow }[]
}

export interface RecordRow {
  readonly epoch: number
  readonly key: string | null
  /** null: a tombstone. */
  readonly value: string | null
  /** What the broker itself wrote to end a transaction. */
  readonly marker: 'commit' | 'abort' | null
  /** Of the producer, where it has one. */
  readonly producer: number
  readonly isTransactional: boolean
  readonly timestamp: number
  /** The offset at which its batch begins. */
  readonly batch: number
}

export interface ClientRow {
  readonly kind: 'producer' | 'steady' | 'consumer'
  readonly name: string
  readonly state: string
  readonly group: string | null
  /** Of the group; the classic one where nothing is said. */
  readonly protocol?: 'consumer'
  /** Partitions with the offset that is read next. */
  readonly reads: Readonly<Record<string, number>>
  /** The newest last. */
  readonly seen: readonly string[]
  /** Of a stream application: the value of each key. */
  readonly table: Readonly<Record<string, string>> | null
  /** Of a consumer: how it was started, with its pace of now. */
  readonly settings?: Extract<Act, { readonly do: 'consume' }> & Pace
  /** It crashed while it had partitions. */
  readonly diedReading?: boolean
  /** How often it has left its group after max.poll.interval.ms. */
  readonly overruns?: number
  /** Its commits that the coordinator has refused. */
  readonly refusedCommits?: number
  /** Of the steady producer: its orders, and how many records Kafka has acknowledged. */
  readonly flow?: Extract<Act, { readonly do: 'flow' }> & { readonly written: number }
}

/** What the applications of one group have done with one record. */
export interface WorkRow {
  /** How often its work was finished. */
  readonly times: number
  /** The consumer that has polled it and not finished it; that consumer may be dead. */
  readonly heldBy: string | null
  /** A younger record with its key was finished first. */
  readonly isOvertaken: boolean
}

/** What an administrator has asked for. */
export interface RequestRow {
  readonly kind: Act['do']
  /** Whose offsets are set. */
  readonly group?: string
  /** It asks for fewer partitions than the topic has. */
  readonly shrinks?: boolean
  readonly what: string
  readonly state: 'sent' | 'done' | 'refused'
  readonly error: string | null
}

/** A record that somebody wanted to have written. */
export interface WriteRow {
  readonly client: number
  readonly topic: string
  readonly key: string | null
  readonly value: string | null
  readonly acks: string
  /** With acks=0 `acknowledged` only means sent. */
  readonly state: 'sending' | 'acknowledged' | 'failed'
  /** Tells it from other records with the same value; a transaction's records have none. */
  readonly timestamp?: number
  readonly partition: number
  readonly offset: number
  /** Why it is not written; tried again while it is sending. */
  readonly error: string | null
}

/** An `error` with which nobody has refused the record: the producer looks for the leader. */
export const UNREACHED = phrase('the producer cannot reach the leader')

export interface Message {
  readonly id: number
  readonly from: number
  readonly to: number
  /** Between members of the metadata quorum. */
  readonly isQuorum: boolean
  readonly api: string
  readonly isRequest: boolean
  readonly sentAt: number
  /** When it arrives if nothing holds it up. */
  readonly due: number | null
  /** What it is about, in a few words. */
  readonly text: string
  /** Values of the records that it carries; at most a few. */
  readonly records: readonly string[]
  /** Says only that its sender is alive, or that there is nothing new. */
  readonly isRoutine: boolean
  /** Kafka's name of the first error in it. */
  readonly error: string | null
}

export interface GroupRow {
  /** In the consumer protocol the highest epoch of a member. */
  readonly generation: number
  readonly members: Readonly<Record<string, readonly string[]>>
}

export interface Tables {
  /** By id. */
  readonly nodes: NodeRow
  /** By name, such as orders-0. */
  readonly partitions: PartitionRow
  /** By node and partition: 1/orders-0. */
  readonly logs: LogRow
  /** By node, partition and offset: 1/orders-0/17. */
  readonly records: RecordRow
  readonly messages: Message
  /** Messages that somebody has lost on purpose. */
  readonly lost: Message
  readonly clients: ClientRow
  readonly writes: WriteRow
  readonly groups: GroupRow
  /** By group and partition: billing/orders-0. */
  readonly offsets: number
  /** By group, partition and offset: billing/orders-0/17. */
  readonly work: WorkRow
  /** Links that are cut, as 1>2. */
  readonly cuts: true
  /** What was set explicitly, by topic and key: `orders retention.ms`; `* KEY` of all brokers. */
  readonly settings: string
  readonly requests: RequestRow
}

export type TableName = keyof Tables

export type View = { readonly [Name in TableName]: ReadonlyMap<string, Tables[Name]> }

export interface Change<Name extends TableName = TableName> {
  readonly table: Name
  readonly key: string
  /** undefined: there was no such row. */
  readonly before: Tables[Name] | undefined
  readonly after: Tables[Name] | undefined
}

/** As it is sent to somebody who knows all rows that were there before. */
export type NewRow = Omit<Change, 'before'>

type Stored = Record<TableName, Map<string, unknown>>

const NAMES: readonly TableName[] = [
  'nodes',
  'partitions',
  'logs',
  'records',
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
]

export function emptyView(): View {
  return Object.fromEntries(NAMES.map((name) => [name, new Map()])) as unknown as View
}

/** Rows that change, and what has changed since it was asked the last time. */
export class Book {
  readonly #tables = Object.fromEntries(NAMES.map((name) => [name, new Map()])) as Stored
  #changes: Change[] = []

  get view(): View {
    return this.#tables as unknown as View
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    return this.view[table].get(key)
  }

  /** A row that says the same as before changes nothing. */
  set<Name extends TableName>(table: Name, key: string, after: Tables[Name] | undefined): void {
    const before = this.get(table, key)
    if (before === after || same(before, after)) return
    const change = { table, key, before, after } as Change
    this.#apply(change, 'after')
    this.#changes.push(change)
  }

  /** All rows, as changes from nothing. */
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

  /** What somebody else's book has recorded. */
  play(changes: readonly Change[]): void {
    for (const change of changes) this.#apply(change, 'after')
  }

  /** Plays what somebody else has sent, and returns it as changes that can be taken back. */
  learn(rows: readonly NewRow[]): Change[] {
    return rows.map(({ table, key, after }) => {
      const change = { table, key, before: this.get(table, key), after } as Change
      this.#apply(change, 'after')
      return change
    })
  }

  takeBack(changes: readonly Change[]): void {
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
  const [one, other] = [before as Record<string, unknown>, after as Record<string, unknown>]
  const names = Object.keys(one)
  if (names.length !== Object.keys(other).length) return false
  return names.every((name) => same(one[name], other[name]))
}
