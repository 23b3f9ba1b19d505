// What the page asks the server and what it gets: types only, read by both sides. A new question is
// one entry of Calls, one function in calls.ts, and a use of `ask` (or `listen`) in the page.
import type { ResetTarget } from '../../client/reset-target.ts'
import type { Refusal as ClientRefusal, SegmentReport } from '../../telemetry/report.ts'

export type { ClientRefusal, ResetTarget }

/** `asked` and `answer`, or with `line` one JSON text a line for as long as both sides want. */
export interface Calls {
  readonly clusters: { asked: Nothing; answer: readonly ClusterEntry[] }
  readonly cluster: { asked: Nothing; answer: ClusterFacts }
  readonly topics: { asked: Nothing; answer: readonly TopicEntry[] }
  readonly topicFigures: { asked: { topics: readonly string[] }; answer: TopicFigures }
  readonly topic: { asked: { topic: string }; answer: TopicFacts }
  readonly createTopic: { asked: NewTopic; answer: Nothing }
  readonly deleteTopic: { asked: { topic: string }; answer: Nothing }
  readonly emptyTopic: { asked: { topic: string }; answer: Nothing }
  readonly copyRecords: { asked: { from: string; to: string }; line: CopyLine }
  readonly records: { asked: RecordsWish; answer: RecordsPage }
  readonly record: { asked: RecordPlace & WithDecoders; answer: WholeRecord }
  readonly outcomes: { asked: OutcomesWish; answer: readonly TransactionOutcome[] }
  readonly live: { asked: LiveWish; line: LiveLine }
  readonly search: { asked: SearchWish; line: SearchLine }
  readonly produce: { asked: ProduceWish; answer: readonly ProducedTo[] }
  readonly write: { asked: ProduceWish; answer: Written }
  readonly missingCoordinators: { asked: { of: 'groups' | 'transactions' }; answer: number }
  readonly groups: { asked: Nothing; answer: readonly GroupEntry[] }
  readonly groupFigures: { asked: { groups: readonly string[] }; answer: readonly GroupFigures[] }
  readonly group: { asked: { group: string }; answer: GroupFacts }
  readonly groupsOfTopic: { asked: { topic: string }; answer: readonly GroupOfTopic[] }
  readonly previewReset: { asked: ResetWish; answer: readonly OffsetChange[] }
  readonly planReset: { asked: ResetWish; answer: ResetPlan }
  readonly reset: { asked: ResetOrder; answer: Nothing }
  readonly deleteGroup: { asked: { group: string }; answer: Nothing }
  readonly segments: { asked: { topic: string }; answer: SegmentFacts }
  readonly clients: { asked: Nothing; answer: ClientsFacts }
  readonly transactions: { asked: Nothing; answer: readonly TransactionFacts[] }
  readonly abortTransaction: { asked: { transactionalId: string }; answer: Nothing }
  readonly nodes: { asked: Nothing; answer: NodesFacts }
  readonly settings: { asked: SettingsOf; answer: readonly Setting[] }
  readonly changeSetting: { asked: SettingChange; answer: Nothing }
  readonly topicKeys: { asked: Nothing; answer: readonly TopicKey[] }
  readonly addPartitions: { asked: { topic: string; partitions: number }; answer: Nothing }
  readonly acls: { asked: Nothing; answer: AclsFacts }
  readonly createAcls: { asked: { acls: readonly Acl[] }; answer: Nothing }
  readonly deleteAcl: { asked: Acl; answer: Nothing }
  readonly users: { asked: Nothing; answer: readonly UserFacts[] }
  readonly setPassword: { asked: NewPassword; answer: Nothing }
  readonly deleteUser: { asked: { user: string }; answer: Nothing }
  readonly subjects: { asked: Nothing; answer: readonly string[] }
  readonly schema: { asked: SchemaName; answer: SchemaFacts }
  readonly schemaFile: { asked: SchemaFile; answer: Pick<SchemaFacts, 'messages'> }
  /** For `/export?decoders=ID`: an address has no room for a file. */
  readonly keepDecoders: { asked: Decoders; answer: { id: string } }
}

/** never for calls that give lines. */
export type AnswerOf<Name extends keyof Calls> = Calls[Name] extends { answer: infer Answer }
  ? Answer
  : never
/** never for calls that give one answer. */
export type LineOf<Name extends keyof Calls> = Calls[Name] extends { line: infer Line }
  ? Line
  : never

/** Calls that change something; with --read-only they are refused. */
export const CHANGES: ReadonlySet<keyof Calls> = new Set<keyof Calls>([
  'createTopic',
  'deleteTopic',
  'emptyTopic',
  'copyRecords',
  'produce',
  'write',
  'reset',
  'deleteGroup',
  'abortTransaction',
  'changeSetting',
  'addPartitions',
  'createAcls',
  'deleteAcl',
  'setPassword',
  'deleteUser',
])

export type Nothing = Readonly<Record<string, never>>

/** Of every refusal, with a status from 400 on. */
export interface Refusal {
  readonly error: string
}

/** A cluster that the console was given at its start. */
export interface ClusterEntry {
  readonly name: string
  readonly address: string
}

export interface ClusterFacts {
  readonly clusterId: string
  /** What the console was told to connect to. */
  readonly address: string
  readonly version: string
  /** A command that writes one. */
  readonly firstRecord: string
  readonly isReadOnly: boolean
  readonly brokers: readonly { readonly id: number; readonly address: string }[]
  readonly controllerId: number
  /** The URL of its schema registry, without a login. */
  readonly registry: string | null
  /** Different refusals that are kept; null: the cluster does not tell. */
  readonly refused: number | null
}

export interface TopicEntry {
  readonly name: string
  readonly partitions: number
  readonly replicas: number
  readonly isInternal: boolean
  /** Partitions that no broker leads. */
  readonly leaderless: number
  /** Partitions with a replica that is not in sync. */
  readonly behind: number
}

/** Columns: the order is that of `topics` in the question. null: the cluster does not tell. */
export interface TopicFigures {
  /** Milliseconds, of the same clock each time: two answers give a rate. */
  readonly at: number
  /** Offsets between log start and log end: records, and what compaction and markers left. */
  readonly records: readonly (number | null)[]
  /** Sum of the log ends; null while one of them is not known. */
  readonly ends: readonly (number | null)[]
  /** Of all replicas. */
  readonly bytes: readonly (number | null)[]
  readonly policies: readonly (string | null)[]
}

export interface PartitionFacts {
  readonly partition: number
  readonly leader: number
  readonly leaderEpoch: number
  readonly replicas: readonly number[]
  readonly inSync: readonly number[]
  readonly start: number
  readonly lastStable: number
  readonly end: number
  readonly bytes: number | null
}

export interface TopicFacts {
  readonly name: string
  readonly id: string
  readonly isInternal: boolean
  readonly partitions: readonly PartitionFacts[]
  /** Set for this topic, unlike the cluster's own. */
  readonly settings: Readonly<Record<string, string>>
  readonly policy: string
}

export interface NewTopic {
  readonly topic: string
  /** null: the cluster's default. */
  readonly partitions: number | null
  readonly replicas: number | null
  readonly settings: Readonly<Record<string, string>>
}

/** Bytes as far as a list shows them. */
export interface Shown {
  /** UTF-8, the beginning of it when `bytes` is more. With `isBinary` it is hex. */
  readonly text: string
  readonly bytes: number
  readonly isBinary?: true
  /** `text` is not all. */
  readonly isCut?: true
  /** Set where `text` is decoded: "Avro shop.Order, schema 3". */
  readonly format?: string
  /** Why it is not decoded. */
  readonly problem?: string
}

export type PlainFormat = 'text' | 'json' | 'long' | 'int' | 'double' | 'hex'

/** For records that do not name their schema. */
export interface SchemaFile {
  readonly as: 'avro' | 'protobuf'
  readonly name: string
  readonly base64: string
  /** Protobuf's; default: the first. */
  readonly message?: string
}

export type Decoder = { readonly as: PlainFormat } | SchemaFile

/** A part without a decoder is read by the registry if it names a schema, otherwise as it is. */
export interface Decoders {
  readonly key?: Decoder
  readonly value?: Decoder
}

export interface WithDecoders {
  /** Without it nothing is decoded. */
  readonly decoders?: Decoders
}

export type Decoded =
  | {
      readonly text: string
      readonly format: string
      readonly isJson: boolean
      /** Of the registry. */
      readonly schema?: { readonly id: number; readonly message?: string }
    }
  | { readonly problem: string }

/** A subject stands for its latest version. */
export type SchemaName = { readonly subject: string } | { readonly id: number }

export type Encoder =
  | Decoder
  | ({ readonly as: 'registry'; readonly message?: string } & SchemaName)

export interface Encoders {
  readonly key?: Encoder
  readonly value?: Encoder
}

export interface SchemaFacts {
  readonly id: number
  readonly text: string
  /** Of Protobuf. */
  readonly messages: readonly string[]
}

export type TransactionMark = 'committed' | 'aborted' | 'open' | 'waiting'

export interface RecordRow {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Shown | null
  readonly value: Shown | null
  readonly headers: readonly { readonly name: string; readonly value: Shown | null }[]
  /** `headers` has only the first ones. */
  readonly hasMoreHeaders?: true
  /** Only set for records of idempotent producers. */
  readonly producerId?: number
  readonly transaction?: TransactionMark
}

export type Offsets = Readonly<Record<number, number>>

export type Place =
  | { readonly at: 'newest' | 'oldest' }
  | { readonly at: 'offset'; readonly offset: number }
  | { readonly at: 'time'; readonly time: number }

export interface RecordsWish extends WithDecoders {
  readonly topic: string
  /** null: all. */
  readonly partitions: readonly number[] | null
  readonly place: Place
  /** `next` of the page before. */
  readonly next?: Offsets
  readonly count: number
}

export interface RecordsPage {
  readonly rows: readonly RecordRow[]
  readonly next: Offsets
  readonly isAll: boolean
  /** Log ends when this was read: a live view goes on from there. */
  readonly ends: Offsets
  /** Partitions that cannot be read until a node with their records is up again. */
  readonly leaderless: readonly number[]
}

export interface RecordPlace {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** Text where the bytes are UTF-8, otherwise base64. */
export type Content = { readonly text: string } | { readonly base64: string } | null

export interface WholeRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Content
  readonly value: Content
  readonly headers: readonly (readonly [name: string, value: Content])[]
  readonly decoded?: { readonly key?: Decoded | undefined; readonly value?: Decoded | undefined }
}

/** Transactional records of one partition, whose transactions may have ended since. */
export interface OutcomesWish {
  readonly topic: string
  readonly partition: number
  readonly offsets: readonly number[]
}

export interface TransactionOutcome {
  readonly offset: number
  readonly transaction: TransactionMark
}

export interface LiveWish extends WithDecoders {
  readonly topic: string
  readonly from: Offsets
}

export interface LiveLine {
  /** In the order of their arrival. */
  readonly rows: readonly RecordRow[]
  /** Records that came in between and are not among `rows`: too many at once to look at. */
  readonly skipped: number
}

export interface SearchWish extends WithDecoders {
  readonly topic: string
  readonly partitions: readonly number[] | null
  readonly text?: string
  readonly expression?: string
  /** Of `time` in the expression, such as America/New_York. Default: UTC. */
  readonly zone?: string
  /** Milliseconds; only records from then on, and before then. */
  readonly since?: number
  readonly until?: number
}

export interface SearchLine {
  /** Newly found; in no order. */
  readonly rows: readonly RecordRow[]
  readonly found: number
  /** Offsets looked at, of all. */
  readonly done: number
  readonly total: number
  readonly isDone: boolean
  /** Fields of the expression that no record had. */
  readonly unknown: readonly string[]
  /** Partitions without a leader, where it could not look. */
  readonly leaderless: readonly number[]
}

export interface RecordDraft {
  readonly key: Content
  readonly value: Content
  readonly headers: readonly (readonly [name: string, value: Content])[]
  /** null: by the key. */
  readonly partition: number | null
  /** null: now. */
  readonly timestamp: number | null
}

export interface ProduceWish {
  readonly topic: string
  readonly records: readonly RecordDraft[]
  /** Turn the text of keys and values into bytes. */
  readonly encoders?: Encoders
}

export interface ProducedTo {
  readonly partition: number
  readonly offset: number
  readonly count: number
}

/** What became of each record, also when some were refused. */
export interface Written {
  readonly written: readonly ProducedTo[]
  /** Indexes of the records that are not known to be in the topic. */
  readonly left: readonly number[]
  /** Of the first of them. */
  readonly failure: WriteFailure | null
}

export interface WriteFailure {
  readonly index: number
  readonly error: string
  /** This record was refused for what it is; others may be taken. */
  readonly isOfRecord: boolean
  /** So many of `left` were sent and never confirmed: they may be in the topic. */
  readonly unsure: number
}

export interface CopyLine {
  readonly copied: number
  readonly isDone: boolean
}

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams'

export interface GroupEntry {
  readonly group: string
  readonly type: GroupType
  /** Kafka's name: Stable, Empty, PreparingRebalance, ... */
  readonly state: string
  /** 'consumer', or that of other programs, such as Kafka Connect. */
  readonly protocol: string
}

export interface GroupLag {
  /** In all partitions together, as far as it is known; null: in none of them. */
  readonly lag: number | null
  /** Partitions that are left out of it: the group has no offset there, or they have no leader. */
  readonly unknownLags: number
  /** Set when an open transaction keeps the group from reading to the end of a partition. */
  readonly isHeld?: true
}

export interface GroupFigures extends GroupLag {
  readonly group: string
  readonly members: number | null
  readonly topics: readonly string[]
}

interface ReadTopic {
  readonly topic: string
  readonly partitions: readonly number[]
}

export interface GroupMemberFacts {
  readonly id: string
  readonly instanceId: string | null
  readonly clientId: string
  readonly host: string
  readonly reads: readonly ReadTopic[]
  /** What it is to read too, when others have given it up. */
  readonly waitsFor: readonly ReadTopic[]
  /** What it reads and is to leave to others. */
  readonly givesUp: readonly ReadTopic[]
  /** null in the classic protocol. */
  readonly epoch: number | null
  /** Whether it speaks the classic protocol, which groups of the consumer protocol understand. */
  readonly isClassic: boolean
}

export interface GroupOffset {
  readonly topic: string
  readonly partition: number
  /** null: nothing is committed. In a share group everything before it is done. */
  readonly committed: number | null
  readonly start: number | null
  /** null: the partition is deleted, or no leader tells. */
  readonly end: number | null
  readonly isDeleted: boolean
  /** Records that were deleted unread do not count. */
  readonly lag: number | null
  /** Client and host of the members that read it: several in a share group. */
  readonly member: string | null
  readonly heldBy?: Hold
}

/** An open transaction at which readers of committed records stop. */
export interface Hold {
  /** The last stable offset. */
  readonly offset: number
  /** null: no coordinator lists it. It hangs, or this user may not see it. */
  readonly transactionalId: string | null
  readonly startedAt: number | null
}

export interface GroupFacts extends GroupEntry, GroupLag {
  readonly coordinator: number
  readonly assignor: string
  /** Counts the changes of members and topics; null in the classic protocol. */
  readonly epoch: number | null
  /** The epoch for which the partitions are shared out. */
  readonly assignmentEpoch: number | null
  readonly members: readonly GroupMemberFacts[]
  /** All partitions of the topics that it reads or has an offset in. */
  readonly offsets: readonly GroupOffset[]
}

export interface GroupOfTopic extends GroupLag {
  readonly group: string
  readonly state: string
  readonly committed: Offsets
}

export interface ResetWish {
  readonly group: string
  readonly topic: string
  /** null: all. */
  readonly partitions: readonly number[] | null
  readonly target: ResetTarget
}

export interface OffsetChange {
  readonly partition: number
  readonly before: number | null
  readonly after: number
  readonly end: number
  /** Why it is not what was asked for: the log does not have that offset. */
  readonly note?: string
}

export interface ResetPlan {
  readonly changes: readonly OffsetChange[]
  /** Partitions that a shift leaves out: it has nothing to count from. */
  readonly withoutOffset: readonly number[]
  /** Left out too. */
  readonly leaderless: readonly number[]
}

/** Exactly what the preview showed. */
export interface ResetOrder {
  readonly group: string
  readonly topic: string
  readonly offsets: Offsets
}

export type Segment = SegmentReport

export interface SegmentFacts {
  /** By partition, oldest first; null: this cluster's files cannot be seen from here. */
  readonly partitions: Readonly<Record<number, readonly Segment[]>> | null
}

export interface ClientsFacts {
  /** null: only brokers that this console belongs to tell who their clients are. */
  readonly clients: readonly ClientFacts[] | null
  /** Milliseconds, of the same clock each time: two answers give a rate. */
  readonly at: number
  /** Newest first. */
  readonly refusals: readonly RefusalFacts[]
  /** Wall time since when refusals are kept. */
  readonly since: number
}

/** All connections of a client from one machine. */
export interface ClientFacts {
  readonly key: string
  readonly clientId: string | null
  /** Library and version, as the client said. */
  readonly software: string | null
  readonly host: string
  readonly user: string | null
  readonly connections: number
  readonly asked: readonly AskedFacts[]
  /** What it has measured itself and pushed. */
  readonly metrics: readonly ClientMetric[]
}

export interface AskedFacts {
  readonly api: string
  readonly count: number
  readonly refused: number
  /** Mean time to the answer, milliseconds. */
  readonly ms: number | null
}

export interface ClientMetric {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

export interface RefusalFacts extends ClientRefusal {
  readonly advice: string
}

export interface TransactionFacts {
  readonly transactionalId: string
  /** Kafka's name: Ongoing, PrepareCommit, PrepareAbort. */
  readonly state: string
  readonly producerId: number
  readonly startedAt: number
  readonly timeoutMs: number
  readonly places: readonly TransactionPlace[]
}

export interface TransactionPlace {
  readonly topic: string
  readonly partition: number
  /** Readers of committed records stop here; null: its leader does not say. */
  readonly startOffset: number | null
}

export interface NodesFacts {
  readonly nodes: readonly NodeFacts[]
  readonly quorum: QuorumFacts | null
}

export interface NodeFacts {
  readonly id: number
  /** '' for a mere controller that has none for clients. */
  readonly address: string
  readonly rack: string | null
  readonly isFenced: boolean
  /** `Samsa`, or such as `Apache Kafka 4.4.0`; null: Kafka's protocol does not tell. */
  readonly program: string | null
  readonly leads: number
  readonly replicas: number
  /** Of its logs; null: it does not answer. */
  readonly bytes: number | null
}

export interface QuorumFacts {
  readonly leader: number
  readonly epoch: number
  readonly highWatermark: number
  readonly replicas: readonly {
    readonly id: number
    readonly isVoter: boolean
    /** Records of the metadata log that it does not have yet. */
    readonly lag: number
  }[]
}

/** Of a node, a topic, or with neither the defaults of all brokers. */
export interface SettingsOf {
  readonly node?: number
  readonly topic?: string
}

export type SettingSource = 'topic' | 'node' | 'cluster' | 'file' | 'default'

export interface Setting {
  readonly name: string
  /** null: a secret, or nothing. */
  readonly value: string | null
  readonly isSecret: boolean
  /** It is read at the start only. */
  readonly isReadOnly: boolean
  readonly source: SettingSource
  /** What holds when it is not set where it is now. */
  readonly inherited: string | null
  readonly documentation: string
}

export interface SettingChange extends SettingsOf {
  readonly name: string
  /** null: back to what is inherited. */
  readonly value: string | null
}

export interface TopicKey {
  readonly name: string
  readonly documentation: string
}

/** In Kafka's words: ALLOW, DESCRIBE_CONFIGS, TRANSACTIONAL_ID, PREFIXED. */
export interface Acl {
  readonly principal: string
  readonly host: string
  readonly permission: string
  readonly operation: string
  readonly resourceType: string
  readonly resourceName: string
  readonly patternType: string
}

export interface AclsFacts {
  /** null: the cluster has no authorizer. */
  readonly acls: readonly Acl[] | null
}

export type Mechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

export interface UserFacts {
  readonly user: string
  readonly mechanisms: readonly Mechanism[]
}

export interface NewPassword extends UserFacts {
  readonly password: string
}
