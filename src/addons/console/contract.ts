// The request and response types of the console's HTTP API, shared by the server and the page. To
// add a call, add an entry to Calls and a handler in calls.ts, then use `callApi` (or `listen`) in
// the page.
import type { SendBackCounts } from '../dead-letters/results.ts'
import type { Partitioner } from '../../client/partitioner-names.ts'
import type { Finding } from '../../telemetry/finding.ts'
import type { GroupStatus } from '../../telemetry/group-status.ts'
import type { ResetTarget } from '../../client/admin/reset-target.ts'
import type {
  ListedFinding,
  ListedRejection as ClientRejection,
  SegmentReport,
} from '../../telemetry/report.ts'
import type { FlowCalls } from './flow-contract.ts'
import type { ImportCalls } from './import-contract.ts'
import type { GroupLag, Overview } from './overview-contract.ts'
import type {
  CopyLine,
  CopyPlan,
  CopyRequest,
  FullRecord,
  LiveLine,
  LiveRequest,
  Offsets,
  OutcomesRequest,
  ProduceRequest,
  ProducedTo,
  RecordLocation,
  RecordsPage,
  RecordsRequest,
  SearchAllLine,
  SearchAllRequest,
  SearchLine,
  SearchRequest,
  SendBackRequest,
  TransactionOutcome,
  WriteResult,
} from './record-contract.ts'
import type {
  Decoders,
  NewSchema,
  Referrers,
  Registered,
  SchemaFile,
  SchemaInfo,
  SchemaName,
  SubjectInfo,
  SubjectSummary,
  VersionInfo,
  VersionName,
  WithDecoders,
} from './schema-contract.ts'
import type { TimelineCalls } from './timeline-contract.ts'

export type { ClientRejection, ResetTarget }
export type { Partitioner }
export type * from './overview-contract.ts'
export type * from './record-contract.ts'
export type * from './schema-contract.ts'

/**
 * All API calls by name. `request` is the request body and `response` is the response. A streaming
 * call has `line` instead of `response`, and sends one JSON value per line until either side stops.
 */
export interface Calls extends ImportCalls, FlowCalls, TimelineCalls {
  readonly clusters: { request: EmptyBody; response: readonly ClusterEntry[] }
  readonly cluster: { request: EmptyBody; response: ClusterInfo }
  readonly overview: { request: EmptyBody; response: Overview }
  readonly topics: { request: EmptyBody; response: readonly TopicEntry[] }
  readonly topicFigures: { request: { topics: readonly string[] }; response: TopicStatsResponse }
  readonly topic: { request: { topic: string }; response: TopicInfo }
  readonly createTopic: { request: NewTopic; response: EmptyBody }
  readonly deleteTopic: { request: { topic: string } & Seen; response: EmptyBody }
  readonly emptyTopic: { request: EmptyTopic & Seen; response: EmptyBody }
  readonly findKeyHash: { request: CopyPlan; response: { hash?: Partitioner | undefined } }
  readonly copyRecords: { request: CopyRequest; line: CopyLine }
  readonly records: { request: RecordsRequest; response: RecordsPage }
  readonly record: { request: RecordLocation & WithDecoders; response: FullRecord }
  readonly hasRecords: { request: { records: readonly RecordLocation[] }; response: boolean }
  readonly outcomes: { request: OutcomesRequest; response: readonly TransactionOutcome[] }
  readonly live: { request: LiveRequest; line: LiveLine }
  readonly search: { request: SearchRequest; line: SearchLine }
  readonly searchAll: { request: SearchAllRequest; line: SearchAllLine }
  readonly previewSendBack: { request: SendBackRequest; response: SendBackCounts }
  readonly sendBack: { request: SendBackRequest; response: SendBackCounts }
  readonly produce: { request: ProduceRequest; response: readonly ProducedTo[] }
  readonly write: { request: ProduceRequest; response: WriteResult }
  /** Generates JSON for the encoders' schemas. The key is null if its encoder has no schema. */
  readonly sample: {
    request: Required<Pick<ProduceRequest, 'topic' | 'encoders'>>
    response: { key: string | null; value: string }
  }
  readonly missingCoordinators: { request: { of: 'groups' | 'transactions' }; response: number }
  readonly groups: { request: EmptyBody; response: readonly GroupEntry[] }
  readonly groupFigures: { request: { groups: readonly string[] }; response: readonly GroupStats[] }
  readonly group: { request: { group: string }; response: GroupInfo }
  readonly groupsOfTopic: { request: { topic: string }; response: readonly GroupOfTopic[] }
  readonly previewReset: { request: ResetRequest; response: readonly OffsetChange[] }
  readonly planReset: { request: ResetRequest; response: ResetPlan }
  readonly reset: { request: CommitResetRequest & Seen; response: EmptyBody }
  readonly deleteGroup: { request: { group: string } & Seen; response: EmptyBody }
  readonly segments: { request: { topic: string }; response: SegmentsInfo }
  readonly clients: { request: EmptyBody; response: ClientsInfo }
  readonly transactions: { request: EmptyBody; response: readonly TransactionInfo[] }
  readonly abortTransaction: { request: { transactionalId: string } & Seen; response: EmptyBody }
  readonly nodes: { request: EmptyBody; response: NodesInfo }
  readonly settings: { request: SettingsOf; response: readonly Setting[] }
  readonly previewSetting: { request: SettingChange; response: readonly SettingLoss[] }
  readonly changeSetting: { request: SeenSettingChange; response: EmptyBody }
  readonly topicKeys: { request: EmptyBody; response: readonly TopicKey[] }
  readonly addPartitions: {
    request: { topic: string; partitions: number } & Seen
    response: EmptyBody
  }
  readonly acls: { request: EmptyBody; response: AclsInfo }
  readonly createAcls: { request: { acls: readonly Acl[] }; response: EmptyBody }
  readonly deleteAcl: { request: Acl; response: EmptyBody }
  readonly users: { request: EmptyBody; response: readonly UserInfo[] }
  readonly setPassword: { request: NewPassword & Seen; response: EmptyBody }
  readonly deleteUser: { request: { user: string } & Seen; response: EmptyBody }
  readonly subjects: { request: EmptyBody; response: readonly string[] }
  /** An element of the response is null if the registry did not return that subject. */
  readonly subjectSummaries: {
    request: { subjects: readonly string[] }
    response: readonly (SubjectSummary | null)[]
  }
  readonly subject: { request: { subject: string }; response: SubjectInfo }
  readonly subjectVersion: { request: VersionName; response: VersionInfo }
  readonly registerSchema: { request: NewSchema & Seen; response: Registered }
  readonly referrers: { request: VersionName; response: Referrers }
  readonly schema: { request: SchemaName; response: SchemaInfo }
  readonly schemaFile: { request: SchemaFile; response: Pick<SchemaInfo, 'messages'> }
  /**
   * Stores decoders on the server for `/export?decoders=ID`, because a schema file does not fit
   * into a URL.
   */
  readonly keepDecoders: { request: Decoders; response: { id: string } }
}

/** The response type of a call, or `never` for a streaming call. */
export type ResponseOf<Name extends keyof Calls> = Calls[Name] extends { response: infer Response }
  ? Response
  : never
/** The line type of a streaming call, or `never` for other calls. */
export type LineOf<Name extends keyof Calls> = Calls[Name] extends { line: infer Line }
  ? Line
  : never

/** The calls that change the cluster or prepare an import. A read-only console rejects them. */
export const MUTATING_CALLS: ReadonlySet<keyof Calls> = new Set<keyof Calls>([
  'createTopic',
  'deleteTopic',
  'emptyTopic',
  'copyRecords',
  'produce',
  'sendBack',
  'write',
  'parseImport',
  'reset',
  'deleteGroup',
  'abortTransaction',
  'changeSetting',
  'addPartitions',
  'createAcls',
  'deleteAcl',
  'setPassword',
  'deleteUser',
  'registerSchema',
])

/** Returns whether a call changes the cluster. */
export function isChange(name: keyof Calls): boolean {
  return MUTATING_CALLS.has(name) && name !== 'parseImport'
}

/** Ends the error message of a change that got no response. */
export const UNKNOWN_OUTCOME =
  'The outcome is unknown. Check whether the change was made before you try again.'

/** A part of each request that deletes or replaces something. */
export interface Seen {
  /** The version that the user saw, from versions.ts. Without it, the change is unconditional. */
  readonly seen?: string | undefined
}

type EmptyBody = Readonly<Record<string, never>>

/** The body of every error response (HTTP status 400 or higher). */
export interface ErrorResponse {
  readonly error: string
  /** Set for the errors that the page has to recognize. */
  readonly code?: 'invalid-search'
}

/** One of the clusters that were named on the console's command line. */
export interface ClusterEntry {
  readonly name: string
  readonly address: string
}

export interface ClusterInfo {
  readonly clusterId: string
  /** The bootstrap addresses that the console connects to. */
  readonly address: string
  readonly version: string
  /** A shell command that produces a record to this cluster. */
  readonly firstRecord: string
  /** The command that starts a separate console for this cluster. */
  readonly consoleCommand: string
  /** Names the console's user if ACLs restrict that user. */
  readonly accessNote?: string | undefined
  readonly isReadOnly: boolean
  readonly brokers: readonly { readonly id: number; readonly address: string }[]
  readonly controllerId: number
  /** The IDs of those `brokers` that did not respond. */
  readonly silent: readonly number[]
  readonly isQuorumLost: boolean
  /** The URL of the cluster's schema registry, without credentials. */
  readonly registry: string | null
  /**
   * The number of distinct client errors that the brokers have recorded, excluding routine errors
   * that clients recover from automatically. It is null if the cluster does not report errors.
   */
  readonly refused: number | null
}

export interface TopicEntry {
  readonly name: string
  readonly partitions: number
  readonly replicas: number
  readonly isInternal: boolean
  /** The number of partitions without a leader. */
  readonly leaderless: number
  /** The number of under-replicated partitions. */
  readonly behind: number
}

/**
 * Topic statistics as parallel arrays, in the order of `topics` in the request. An element is null
 * if the cluster did not report the value.
 */
export interface TopicStatsResponse {
  /** The server's monotonic time in milliseconds. The page calculates rates from two responses. */
  readonly at: number
  /**
   * The number of offsets between log start and log end, including transaction markers and gaps
   * left by compaction. Null if any partition is unknown.
   */
  readonly records: readonly (number | null)[]
  /** The sum of the partitions' high watermarks, or null if any of them is unknown. */
  readonly ends: readonly (number | null)[]
  /** The total size of all replicas. */
  readonly bytes: readonly (number | null)[]
  readonly policies: readonly (string | null)[]
}

export interface PartitionInfo {
  readonly partition: number
  readonly leader: number
  readonly leaderEpoch: number
  readonly replicas: readonly number[]
  readonly inSync: readonly number[]
  readonly start: number
  readonly lastStable: number
  readonly end: number
  /** Set if no leader reported the offsets, which are then 0. */
  readonly isUnknown?: true
  readonly bytes: number | null
}

export interface TopicInfo {
  readonly name: string
  readonly id: string
  readonly isInternal: boolean
  readonly partitions: readonly PartitionInfo[]
  /** The settings that are overridden for this topic. */
  readonly settings: Readonly<Record<string, string>>
  readonly policy: string
}

export interface EmptyTopic {
  readonly topic: string
  /** By partition, the offset before which records are deleted (default: all records). */
  readonly ends?: Readonly<Record<number, number>>
}

export interface NewTopic {
  readonly topic: string
  /** If null, the cluster's default is used. */
  readonly partitions: number | null
  readonly replicas: number | null
  readonly settings: Readonly<Record<string, string>>
}

type GroupType = 'classic' | 'consumer' | 'share' | 'streams'

export interface GroupEntry {
  /** Only a broker that watches requests has a status. */
  readonly status?: GroupStatus | undefined
  readonly group: string
  readonly type: GroupType
  /** Kafka's name for the group state, such as Stable, Empty or PreparingRebalance. */
  readonly state: string
  /**
   * The protocol type, such as 'consumer', 'share', 'streams' or 'connect'. Empty if the group has
   * none.
   */
  readonly protocol: string
}

export interface GroupStats extends GroupLag {
  readonly group: string
  readonly members: number | null
  readonly topics: readonly string[]
}

interface ReadTopic {
  readonly topic: string
  readonly partitions: readonly number[]
}

export interface GroupMemberInfo {
  readonly id: string
  readonly instanceId: string | null
  readonly clientId: string
  readonly host: string
  readonly reads: readonly ReadTopic[]
  /** Partitions in the member's target assignment that it does not own yet. */
  readonly waitsFor: readonly ReadTopic[]
  /** Partitions that the member still owns but must revoke. */
  readonly givesUp: readonly ReadTopic[]
  /** The member epoch, or null in a classic group. */
  readonly epoch: number | null
  /**
   * Whether the member uses the classic protocol. Groups that use the consumer protocol also accept
   * such members.
   */
  readonly isClassic: boolean
}

export interface GroupOffset {
  readonly topic: string
  readonly partition: number
  /**
   * The committed offset, or null if there is none. For a share group, this is the start offset,
   * before which all records are finished.
   */
  readonly committed: number | null
  readonly start: number | null
  /** The high watermark, or null if the partition is deleted or no leader reported it. */
  readonly end: number | null
  readonly isDeleted: boolean
  /** The lag, excluding records that were deleted before the group read them. */
  readonly lag: number | null
  /**
   * The client ID and host of the member that reads the partition. In a share group this can be a
   * comma-separated list of several members.
   */
  readonly member: string | null
  readonly heldBy?: BlockingTransaction
}

/** An open transaction that blocks read_committed consumers. */
export interface BlockingTransaction {
  /** The last stable offset. */
  readonly offset: number
  /**
   * Null if no coordinator lists the transaction, for example because it is hanging or this user is
   * not authorized to see it.
   */
  readonly transactionalId: string | null
  readonly startedAt: number | null
}

export interface GroupInfo extends GroupEntry, GroupLag {
  readonly coordinator: number
  readonly assignor: string
  /**
   * The group epoch, which increases when members or topics change. It is null in a classic group.
   */
  readonly epoch: number | null
  /** The group epoch for which the current target assignment was computed. */
  readonly assignmentEpoch: number | null
  readonly members: readonly GroupMemberInfo[]
  /** All partitions of the topics that the group is assigned or has offsets for. */
  readonly offsets: readonly GroupOffset[]
}

export interface GroupOfTopic extends GroupLag {
  readonly group: string
  readonly state: string
  readonly committed: Offsets
}

export interface ResetRequest {
  readonly group: string
  readonly topic: string
  /** The partitions to reset, or null for all. */
  readonly partitions: readonly number[] | null
  readonly target: ResetTarget
}

export interface OffsetChange {
  readonly partition: number
  readonly before: number | null
  readonly after: number
  readonly end: number
  /**
   * Explains why the new offset differs from the request, for example because it was outside the
   * log.
   */
  readonly note?: string
}

export interface ResetPlan {
  readonly changes: readonly OffsetChange[]
  /**
   * Partitions that a relative reset (shift by N) skips because they have no committed offset to
   * shift from.
   */
  readonly withoutOffset: readonly number[]
  /** Partitions that are skipped because they have no leader. */
  readonly leaderless: readonly number[]
}

/** A request to commit exactly the offsets that the preview showed. */
export interface CommitResetRequest {
  readonly group: string
  readonly topics: readonly { readonly topic: string; readonly offsets: Offsets }[]
}

export type Segment = SegmentReport

export interface SegmentsInfo {
  /**
   * The segments of each partition, oldest first, or null if the console has no access to this
   * cluster's segments.
   */
  readonly partitions: Readonly<Record<number, readonly Segment[]>> | null
}

export type { Finding }

export interface ClientsInfo {
  /**
   * Null unless the console was started together with its brokers, because other brokers do not
   * report their clients.
   */
  readonly clients: readonly ClientInfo[] | null
  /** The server's monotonic time in milliseconds. The page calculates rates from two responses. */
  readonly at: number
  /** The recorded client errors, newest first. */
  readonly refusals: readonly ClientErrorInfo[]
  /** The probable bugs in applications, newest first. */
  readonly findings: readonly ListedFinding[]
  /** The wall-clock time at which the brokers started to record errors. */
  readonly since: number
}

/** A client, with all its connections from one host combined. */
export interface ClientInfo {
  readonly key: string
  readonly clientId: string | null
  /** The library name and version that the client reported. */
  readonly software: string | null
  readonly host: string
  readonly user: string | null
  readonly connections: number
  readonly asked: readonly ApiUsage[]
  /** The metrics that the client pushed to the broker (KIP-714). */
  readonly metrics: readonly ClientMetric[]
}

export interface ApiUsage {
  readonly api: string
  readonly count: number
  readonly refused: number
  /** The mean response time in milliseconds. */
  readonly ms: number | null
}

export interface ClientMetric {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

export interface ClientErrorInfo extends ClientRejection {
  readonly advice: string
}

export interface TransactionInfo {
  readonly transactionalId: string
  /** Kafka's name for the transaction state: Ongoing, PrepareCommit or PrepareAbort. */
  readonly state: string
  readonly producerId: number
  readonly startedAt: number
  readonly timeoutMs: number
  readonly places: readonly TransactionPartition[]
}

export interface TransactionPartition {
  readonly topic: string
  readonly partition: number
  /**
   * The transaction's first offset, where read_committed consumers stop. It is null if the leader
   * did not report it.
   */
  readonly startOffset: number | null
}

export interface NodesInfo {
  readonly nodes: readonly NodeInfo[]
  readonly quorum: QuorumInfo | null
}

export interface NodeInfo {
  readonly id: number
  /** The address for clients, as host:port. */
  readonly address: string
  readonly rack: string | null
  readonly isFenced: boolean
  /**
   * The software that the node runs, such as `Samsa` or `Apache Kafka 4.4.0`. It is null if the
   * node is known only through the Kafka protocol.
   */
  readonly program: string | null
  readonly leads: number
  readonly replicas: number
  /** The total size of the node's logs, or null if the node is fenced or the request failed. */
  readonly bytes: number | null
}

export interface QuorumInfo {
  readonly leader: number
  readonly epoch: number
  readonly highWatermark: number
  readonly replicas: readonly {
    readonly id: number
    readonly isVoter: boolean
    /** The number of metadata log records that this replica has not fetched yet. */
    readonly lag: number
  }[]
}

/**
 * Selects the settings of a node or of a topic. If neither is set, it selects the cluster-wide
 * broker defaults.
 */
export interface SettingsOf {
  readonly node?: number
  readonly topic?: string
}

export type SettingSource = 'topic' | 'node' | 'cluster' | 'file' | 'default'

export interface Setting {
  readonly name: string
  /** Null if the setting is sensitive or has no value. */
  readonly value: string | null
  readonly isSecret: boolean
  /** True if the setting is read only at startup and cannot be changed dynamically. */
  readonly isReadOnly: boolean
  readonly source: SettingSource
  /** The value that would apply if the current override were removed. */
  readonly inherited: string | null
  readonly documentation: string
}

export interface SettingChange extends SettingsOf {
  readonly name: string
  /** The new value, or null to remove the override. */
  readonly value: string | null
}

export interface SeenSettingChange extends SettingChange, Seen {
  /** The settings that the user saw. A change for all nodes is made on the page of one node. */
  readonly seenOn?: SettingsOf
  /** The version of the topic, because a recreated one may have the same settings. */
  readonly seenTopic?: string | undefined
}

/** Existing records that a change of a setting would delete. */
export interface SettingLoss {
  readonly topic: string
  readonly message: string
}

export interface TopicKey {
  readonly name: string
  readonly documentation: string
}

/**
 * An ACL, using Kafka's enum names such as ALLOW, DESCRIBE_CONFIGS, TRANSACTIONAL_ID and PREFIXED.
 */
export interface Acl {
  readonly principal: string
  readonly host: string
  readonly permission: string
  readonly operation: string
  readonly resourceType: string
  readonly resourceName: string
  readonly patternType: string
}

export interface AclsInfo {
  /** Null if the cluster has no authorizer. */
  readonly acls: readonly Acl[] | null
}

export type Mechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

export interface UserInfo {
  readonly user: string
  readonly mechanisms: readonly Mechanism[]
}

export interface NewPassword extends UserInfo {
  readonly password: string
}
