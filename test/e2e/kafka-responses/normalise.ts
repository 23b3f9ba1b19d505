// Masks the values that may differ between two correct responses: IDs, times, ports, disk sizes,
// human-readable messages, and orders that come from a Java hash map. Everything else is compared.

export type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [key: string]: Json }

/**
 * The placeholders assigned to one cluster's IDs in one scenario, numbered in order of first
 * appearance.
 */
export interface Names {
  readonly prefix: string
  readonly known: Map<string, string>
  /** Later times come from a broker's clock, and are masked. */
  readonly recent: number
}

export function newNames(prefix: string, recent = RECENT): Names {
  return { prefix, known: new Map(), recent }
}

/** Human-readable fields. Only whether they are null, empty or non-empty is compared. */
const TEXTS = new Set([
  'errorMessage',
  'acknowledgeErrorMessage',
  'batchIndexErrorMessage',
  'documentation',
  'message',
  'statusDetail',
])
/**
 * Fields that can hold wall-clock times. Values after RECENT are masked. The fixed timestamps that
 * scenarios normally send are earlier, so they are compared.
 */
const TIMES = new Set([
  'logAppendTimeMs',
  'commitTimestamp',
  'timestamp',
  'startTimeMs',
  'lastTimestamp',
  'transactionStartTimeMs',
  'issueTimestamp',
  'issueTimestampMs',
  'expiryTimestamp',
  'expiryTimestampMs',
  'maxTimestamp',
  'maxTimestampMs',
])
const RECENT = 1_760_000_000_000
/** Offsets, epochs and times of the metadata log, which advance without any request. */
const LIVE = new Set([
  'ApiVersions.finalizedFeaturesEpoch',
  'DescribeQuorum.leaderEpoch',
  'DescribeQuorum.highWatermark',
  'DescribeQuorum.logEndOffset',
  'DescribeQuorum.lastFetchTimestamp',
  'DescribeQuorum.lastCaughtUpTimestamp',
  'UpdateRaftVoter.leaderEpoch',
])
const DISK_BYTES = new Set(['totalBytes', 'usableBytes'])
const HEX_UUID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g
const UUID_KEYS = /(^|[a-z])(Id|Ids|id|Directory|directoryId)$/
const ZERO_UUIDS = new Set(['AAAAAAAAAAAAAAAAAAAAAA', 'AAAAAAAAAAAAAAAAAAAAAQ'])

/** The sort key for arrays of plain numbers, which are sorted by value. */
const ITSELF = ''
/** Maps each array that Kafka returns in hash map order to the field that it is sorted by here. */
const UNORDERED: Readonly<Record<string, string>> = {
  'Metadata.topics': 'name',
  'Metadata.partitions': 'partitionIndex',
  'ListGroups.groups': 'groupId',
  'DescribeConfigs.configs': 'name',
  'CreateTopics.configs': 'name',
  'DescribeLogDirs.topics': 'name',
  'DescribeLogDirs.partitions': 'partitionIndex',
  'ListConfigResources.configResources': 'resourceName',
  'OffsetFetch.topics': 'name',
  'OffsetFetch.partitions': 'partitionIndex',
  'OffsetForLeaderEpoch.topics': 'topic',
  'AlterReplicaLogDirs.results': 'topicName',
  'AlterReplicaLogDirs.partitions': 'partitionIndex',
  'DeleteRecords.topics': 'name',
  'DeleteRecords.partitions': 'partitionIndex',
  'DescribeGroups.groups': 'groupId',
  'DescribeUserScramCredentials.results': 'user',
  'AlterUserScramCredentials.results': 'user',
  'DescribeGroups.members': 'memberMetadata',
  'JoinGroup.members': 'metadata',
  'ListOffsets.topics': 'name',
  'ListOffsets.partitions': 'partitionIndex',
  'Produce.responses': 'name',
  'Produce.partitionResponses': 'index',
  'DeleteGroups.results': 'groupId',
  'OffsetDelete.topics': 'name',
  'OffsetDelete.partitions': 'partitionIndex',
  'CreatePartitions.results': 'name',
  'DeleteTopics.responses': 'name',
  'AddPartitionsToTxn.resultsByTopicV3AndBelow': 'name',
  'AddPartitionsToTxn.resultsByPartition': 'partitionIndex',
  'AddPartitionsToTxn.topicResults': 'name',
  'ListTransactions.transactionStates': 'transactionalId',
  'DescribeTransactions.topics': 'topic',
  'DescribeTransactions.partitions': ITSELF,
  'TxnOffsetCommit.topics': 'name',
  'DescribeDelegationToken.tokens': 'principalName',
  'ConsumerGroupDescribe.members': 'memberId',
  'ConsumerGroupDescribe.partitions': ITSELF,
  'ConsumerGroupHeartbeat.partitions': ITSELF,
  'ConsumerGroupDescribe.subscribedTopicNames': ITSELF,
  'ConsumerGroupDescribe.topicPartitions': 'topicName',
  'ConsumerGroupHeartbeat.topicPartitions': 'topicName',
  'StreamsGroupDescribe.members': 'memberId',
  'DescribeClientQuotas.entries': 'entity',
}

/** Arrays that end with the topics that the user is not authorized to see, in hash set order. */
const HIDDEN_LAST = new Set(['DescribeTopicPartitions.topics'])
const TOPIC_AUTHORIZATION_FAILED = 29

/**
 * Arrays that are converted to objects keyed by the given field, so that the path of a mismatch
 * names the element instead of its index.
 */
const TABLES: Readonly<Record<string, string>> = {
  'ApiVersions.apiKeys': 'apiKey',
  'ApiVersions.supportedFeatures': 'name',
  'ApiVersions.finalizedFeatures': 'name',
}

/** An array element is ignored if one of these fields names a resource of another scenario. */
const OWNER_KEYS = [
  'name',
  'topicName',
  'groupId',
  'resourceName',
  'transactionalId',
  'entityName',
] as const

export const TOPIC_PREFIX = 'o-'
/**
 * Matches the names that scenarios create. TOPIC_PREFIX alone is not enough, because a base64 UUID
 * can start with it too.
 */
const NAME_OF_A_RUN = /^o-[0-9a-z]{1,6}-/

export function normalise(api: string, value: unknown, names: Names): Json {
  return walk(api, '', value, names)
}

function walk(api: string, key: string, value: unknown, names: Names): Json {
  if (value === null || value === undefined) return null
  if (typeof value === 'boolean') return value
  if (typeof value === 'number') {
    return LIVE.has(`${api}.${key}`) && value > 0 ? '<live>' : number(key, value, names)
  }
  if (typeof value === 'bigint') return number(key, Number(value), names)
  if (typeof value === 'string') return text(key, value, names)
  if (ArrayBuffer.isView(value)) return bytes(key, value, names)
  if (Array.isArray(value)) return array(api, key, value, names)
  const out: Record<string, Json> = {}
  for (const [name, member] of Object.entries(value)) out[name] = walk(api, name, member, names)
  return out
}

function array(api: string, key: string, items: readonly unknown[], names: Names): Json {
  const row = TABLES[`${api}.${key}`]
  if (row !== undefined) {
    const rows = items.map((item) => [String((item as Record<string, unknown>)[row]), item])
    return walk(api, key, Object.fromEntries(rows), names)
  }
  const own = items.filter((item) => isOwn(item, names.prefix))
  const order = UNORDERED[`${api}.${key}`]
  if (order !== undefined) {
    own.sort((a, b) => compareBy(order, a, b) || compareIds(a, b, names))
  }
  const sorted = HIDDEN_LAST.has(`${api}.${key}`) ? withSortedEnd(own) : own
  return sorted.map((item) => walk(api, key, item, names))
}

function withSortedEnd(topics: readonly unknown[]): unknown[] {
  const isHidden = (topic: unknown): boolean =>
    (topic as Record<string, unknown>)['errorCode'] === TOPIC_AUTHORIZATION_FAILED
  const end = topics.findIndex(isHidden)
  if (end === -1) return [...topics]
  return [...topics.slice(0, end), ...topics.slice(end).sort((a, b) => compareBy('name', a, b))]
}

function isOwn(item: unknown, prefix: string): boolean {
  if (typeof item !== 'object' || item === null) return true
  const { entity } = item as { readonly entity?: unknown }
  if (Array.isArray(entity)) return entity.every((part) => isOwn(part, prefix))
  for (const key of OWNER_KEYS) {
    const name = (item as Record<string, unknown>)[key]
    if (typeof name !== 'string') continue
    if (name.startsWith(TOPIC_PREFIX) && !name.startsWith(prefix)) return false
  }
  return true
}

/**
 * Tie-breakers for elements with equal sort keys, such as topics without a name or group members
 * with the same subscription.
 */
const TIES = ['errorCode', 'groupInstanceId']

function compareBy(key: string, a: unknown, b: unknown): number {
  const [left, right] =
    key === ITSELF ? [a, b] : [a, b].map((item) => (item as Record<string, unknown>)[key])
  if (typeof left === 'number' && typeof right === 'number') return left - right
  const [x, y] = [left, right].map((value) => JSON.stringify(value) ?? '') as [string, string]
  if (x !== y) return x < y ? -1 : 1
  const next = TIES[TIES.indexOf(key) + 1]
  return next === undefined ? 0 : compareBy(next, a, b)
}

/** Orders topics without a name by when their IDs were first seen. */
function compareIds(a: unknown, b: unknown, { known }: Names): number {
  const ranks = [a, b].map((item) => {
    const { topicId } = item as { readonly topicId?: string }
    return topicId === undefined ? 0 : [...known.keys()].indexOf(`id ${topicId}`)
  })
  return ranks[0]! - ranks[1]!
}

function number(key: string, value: number, names: Names): Json {
  if (key === 'port') return '<port>'
  if (TIMES.has(key) && value > names.recent && Number.isFinite(value)) return '<time>'
  // Round up to seconds, because the throttle time shrinks by however long each cluster took to
  // reach this request.
  if (key === 'throttleTimeMs') return Math.ceil(value / 1000) * 1000
  if (DISK_BYTES.has(key)) return value < 0 ? value : '<bytes>'
  if (key === 'producerId' && value >= 0) return named('pid', String(value), names)
  if (key === 'sessionId' && value > 0) return named('session', String(value), names)
  if (value === Infinity) return '<int64 max>'
  if (value === -Infinity) return '<int64 min>'
  return value
}

function text(key: string, value: string, names: Names): Json {
  if (TEXTS.has(key)) return value === '' ? '' : '<text>'
  if (key === 'clusterId') return '<cluster>'
  if (key === 'logDir') return '<dir>'
  if (/^[A-Za-z0-9_-]{22}$/.test(value) && UUID_KEYS.test(key) && !NAME_OF_A_RUN.test(value)) {
    return ZERO_UUIDS.has(value) ? value : named('id', value, names)
  }
  return value.replaceAll(HEX_UUID, (id) => named('id', id, names))
}

function named(kind: string, value: string, names: Names): string {
  const key = `${kind} ${value}`
  let name = names.known.get(key)
  if (name === undefined) {
    let count = 1
    for (const other of names.known.keys()) if (other.startsWith(`${kind} `)) count++
    name = `<${kind} ${count}>`
    names.known.set(key, name)
  }
  return name
}

/**
 * Returns the bytes as hex, masking token HMACs and the producer IDs and broker-assigned timestamps
 * in record batches.
 */
function bytes(key: string, view: ArrayBufferView, names: Names): Json {
  const copy = Buffer.from(Buffer.from(view.buffer, view.byteOffset, view.byteLength))
  // The HMAC is derived from the token ID, which differs between the clusters.
  if (key === 'hmac' && copy.length > 0) return named('hmac', copy.toString('hex'), names)
  if (key === 'records') maskStampedBatches(copy, names)
  return copy.toString('hex')
}

function maskStampedBatches(records: Buffer, names: Names): void {
  for (let at = 0; at + 61 <= records.length;) {
    const size = 12 + records.readInt32BE(at + 8)
    if (records.readInt8(at + 16) !== 2 || size < 61) return
    const producerId = Number(records.readBigInt64BE(at + 43))
    const isStamped = (records.readInt16BE(at + 21) & 8) !== 0
    if (isStamped || producerId >= 0) records.writeUInt32BE(0, at + 17)
    if (isStamped) records.writeBigInt64BE(0n, at + 35)
    // Transaction markers carry the coordinator's wall-clock time.
    if ((records.readInt16BE(at + 21) & 0x20) !== 0) records.fill(0, at + 27, at + 43)
    if (producerId >= 0) {
      const name = named('pid', String(producerId), names)
      records.writeBigInt64BE(BigInt(name.replaceAll(/\D/g, '')), at + 43)
    }
    at += size
  }
}

export interface Mismatch {
  readonly path: string
  readonly left: Json | undefined
  readonly right: Json | undefined
}

/**
 * Returns every leaf at which two normalised values differ. Arrays of different lengths add one
 * mismatch at `.length`, and their extra elements are ignored.
 */
export function mismatches(left: Json, right: Json, path = ''): Mismatch[] {
  if (Array.isArray(left) && Array.isArray(right)) {
    const found: Mismatch[] = []
    if (left.length !== right.length) {
      found.push({ path: `${path}.length`, left: left.length, right: right.length })
    }
    const shared = Math.min(left.length, right.length)
    for (let i = 0; i < shared; i++) {
      found.push(...mismatches(left[i] as Json, right[i] as Json, `${path}[${i}]`))
    }
    return found
  }
  if (isStruct(left) && isStruct(right)) {
    const keys = new Set([...Object.keys(left), ...Object.keys(right)])
    const dot = path === '' ? '' : '.'
    return [...keys].flatMap((key) => {
      const [a, b] = [left[key], right[key]]
      const at = `${path}${dot}${key}`
      return a === undefined || b === undefined
        ? [{ path: at, left: a, right: b }]
        : mismatches(a, b, at)
    })
  }
  return left === right ? [] : [{ path, left, right }]
}

function isStruct(value: Json): value is { readonly [key: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
