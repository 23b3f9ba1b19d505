// The options of KafkaStreams, and their validation.
import type { Clock } from '../../../base/clock.ts'
import { invalid, kindOf } from './arguments.ts'
import { StreamsError } from './errors.ts'
import { type ErrorPolicy, requirePolicies } from './failure-policy.ts'
import { Topology } from './topology.ts'
import { requireNonNegative } from './windows.ts'

/** Options of KafkaStreams. */
export interface KafkaStreamsOptions {
  /**
   * The ID of the application. It is the consumer group ID and the prefix of the internal topics.
   */
  readonly applicationId: string
  /** One or more brokers as 'host:port', separated by commas. */
  readonly bootstrapServers: string
  /**
   * TLS and SASL settings, as Java client properties such as { 'security.protocol': 'SASL_SSL', ...
   * }. Default: a plaintext connection without authentication.
   */
  readonly security?: Readonly<Record<string, string>>
  /** How to handle a record that a serde cannot deserialize. Default: 'fail'. */
  readonly unreadableRecords?: ErrorPolicy
  /**
   * How to handle a record for which your code throws, or whose result the broker rejects for its
   * timestamp, size or validity. Default: 'fail'.
   */
  readonly failedRecords?: ErrorPolicy
  /**
   * 'exactly_once_v2' commits results, changelogs and offsets in one transaction, so that no record
   * is counted twice after a crash. 'at_least_once' needs no transactions. Default:
   * 'exactly_once_v2'.
   */
  readonly processingGuarantee?: 'at_least_once' | 'exactly_once_v2'
  /**
   * Changes since the last run that `start()` accepts, keeping the state. The error with the code
   * CHANGED prints the name of each. Default: none.
   */
  readonly acceptChanges?: readonly string[]
  /**
   * A directory for the state stores. Stores can then be larger than memory, and a restart resumes
   * from the saved state. Default: none, so stores are kept in memory and restored from their
   * changelogs.
   */
  readonly stateDir?: string
  /**
   * The size of the record cache in bytes, for all tasks of this instance together, like
   * statestore.cache.max.bytes. A cached table emits only the latest update of each row, at the
   * next commit or earlier if the cache is full. Default: 0, which turns the cache off.
   */
  readonly stateStoreCacheMaxBytes?: number
  /**
   * The number of standby copies of each store that other instances keep for fast failover.
   * Default: 0.
   */
  readonly standbyReplicas?: number
  /**
   * The group protocol. With 'streams' (KIP-1071), the broker assigns the tasks, topic patterns are
   * not supported, and standby replicas and the session timeout are group configurations. Default:
   * 'classic'.
   */
  readonly groupProtocol?: 'classic' | 'streams'
  /**
   * The time in milliseconds after which the group removes an instance that stops sending
   * heartbeats. It is ignored if `groupProtocol` is 'streams'. Default: 30,000.
   */
  readonly sessionTimeoutMs?: number
  /**
   * The maximum time in milliseconds until new partitions, and new topics that match a pattern, are
   * discovered. Default: 300,000.
   */
  readonly metadataMaxAgeMs?: number
  /**
   * How long close() waits for the cluster, in milliseconds. After that, the current batch is
   * abandoned as in a crash. Default: 30,000.
   */
  readonly closeTimeoutMs?: number
  /**
   * Called after an error has stopped the application. Default: the error is thrown, which
   * terminates the process.
   */
  readonly failed?: (error: unknown) => void
  /**
   * Receives warnings about input that waits or gives no result. Each cause is
   * reported once, and a wait again when it ends. Default: `process.emitWarning`.
   */
  readonly warn?: (message: string) => void
  readonly clock?: Clock
}

/** Internal: the key of an option that replaces TCP, to run on a simulated cluster. */
export const NETWORK = Symbol('network')

const OPTION_NAMES: Readonly<Record<keyof KafkaStreamsOptions, true>> = {
  applicationId: true,
  bootstrapServers: true,
  security: true,
  unreadableRecords: true,
  failedRecords: true,
  processingGuarantee: true,
  acceptChanges: true,
  stateDir: true,
  stateStoreCacheMaxBytes: true,
  standbyReplicas: true,
  groupProtocol: true,
  sessionTimeoutMs: true,
  metadataMaxAgeMs: true,
  closeTimeoutMs: true,
  failed: true,
  warn: true,
  clock: true,
}

/** Returns warnings about options that are valid but probably not intended. */
export function optionWarnings(topology: Topology, options: KafkaStreamsOptions): string[] {
  const warnings = Object.keys(options)
    .filter((name) => !Object.hasOwn(OPTION_NAMES, name))
    .map((name) => `Ignoring the unknown option ${name}. ${suggestionFor(name)}`)
  for (const policy of new Set([options.failedRecords, options.unreadableRecords])) {
    if (typeof policy !== 'object' || policy === null) continue
    const topic = policy.deadLetterTopic
    if (!topology.sources().some((source) => topology.reads(source, topic, [topic]))) continue
    const loop = 'a record that keeps failing will be reprocessed forever'
    warnings.push(`the dead letter topic ${topic} is also a source topic: ${loop}`)
  }
  return warnings
}

function suggestionFor(unknown: string): string {
  const known = Object.keys(OPTION_NAMES)
  // Ignore case, the dots of Java's property names, and a plural.
  const stem = (name: string) => name.toLowerCase().replaceAll(/[^a-z]|s$/g, '')
  const meant = known.find((name) => stem(name) === stem(unknown))
  return meant === undefined ? `The options are: ${known.join(', ')}` : `Did you mean ${meant}?`
}

/**
 * Rejects invalid options that plain JavaScript would let through, and options that would silently
 * have no effect.
 */
export function checkOptions(topology: Topology, options: KafkaStreamsOptions): void {
  if (!(topology instanceof Topology)) {
    throw invalid(`KafkaStreams expects the result of builder.build(), but got ${kindOf(topology)}`)
  }
  for (const name of ['applicationId', 'bootstrapServers'] as const) {
    const value: unknown = options?.[name]
    if (typeof value === 'string' && value !== '') continue
    throw invalid(
      `Invalid value for ${name}: expected a non-empty string, but got ${kindOf(value)}`,
    )
  }
  const { security = {} }: { readonly security?: unknown } = options
  if (typeof security !== 'object' || security === null) {
    throw invalid(
      'Invalid value for security: expected an object of Java client properties, but got ' +
        kindOf(security),
    )
  }
  const { closeTimeoutMs = 0 }: { readonly closeTimeoutMs?: unknown } = options
  if (typeof closeTimeoutMs !== 'number' || !(closeTimeoutMs >= 0)) {
    throw invalid(
      'Invalid value for closeTimeoutMs: expected 0 or more milliseconds, but got ' +
        kindOf(closeTimeoutMs),
    )
  }
  const { acceptChanges = [] }: { readonly acceptChanges?: unknown } = options
  if (!Array.isArray(acceptChanges) || acceptChanges.some((name) => typeof name !== 'string')) {
    throw invalid(
      'Invalid value for acceptChanges: expected the array of names that the error of start() ' +
        `prints, but got ${kindOf(acceptChanges)}`,
    )
  }
  requirePolicies(options)
  checkStateOptions(topology, options)
  const guarantee = options.processingGuarantee ?? 'exactly_once_v2'
  if (!['at_least_once', 'exactly_once_v2'].includes(guarantee)) {
    const allowed = "'at_least_once' or 'exactly_once_v2'"
    throw invalid(
      `Invalid value for processingGuarantee: expected ${allowed}, but got ${kindOf(guarantee)}`,
    )
  }
}

function checkStateOptions(topology: Topology, options: KafkaStreamsOptions): void {
  const { stateDir = '.', standbyReplicas = 0, groupProtocol = 'classic' } = options
  if (typeof stateDir !== 'string' || stateDir === '') {
    throw invalid(
      `Invalid value for stateDir: expected the path of a directory, but got ${kindOf(stateDir)}`,
    )
  }
  const { stateStoreCacheMaxBytes: cacheBytes = 0 } = options
  if (!Number.isSafeInteger(cacheBytes) || cacheBytes < 0) {
    throw invalid(
      'Invalid value for stateStoreCacheMaxBytes: expected 0 or a positive integer, but got ' +
        kindOf(cacheBytes),
    )
  }
  requireNonNegative('standbyReplicas', standbyReplicas)
  if (groupProtocol === 'classic') return
  if (groupProtocol !== 'streams') {
    throw invalid(
      "Invalid value for groupProtocol: expected 'classic' or 'streams', but got " +
        kindOf(groupProtocol),
    )
  }
  if (topology.hasPatterns())
    throw invalid("groupProtocol 'streams' does not support topic patterns")
  if (standbyReplicas === 0) return
  const setting = 'the group configuration streams.num.standby.replicas'
  throw invalid(`groupProtocol 'streams' does not support standbyReplicas. Set ${setting} instead`)
}

/** Parses one entry of `bootstrapServers`. */
export function addressOf(text: string): { host: string; port: number } {
  const found = /^(?:\w+:\/\/)?\[?([^\]]+?)\]?:(\d+)$/.exec(text)
  if (found !== null) return { host: found[1]!, port: Number(found[2]) }
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `Invalid address '${text}' in bootstrapServers: expected host:port`,
  )
}
