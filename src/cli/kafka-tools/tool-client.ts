// Helpers shared by the Kafka tools: connecting to a broker, reading client properties and
// validating options.
import type { Client } from '../../client/index.ts'
import { parseProperties, withTrimmedValues } from '../../../base/properties.ts'
import { rewrapFailure } from '../../../base/failure-kind.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { errors } from '../../../protocol/errors.ts'
import { withClient } from '../shared/connection.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { ClientError, hasCode } from '../../client/errors.ts'
import { ToolFailure, type ToolOptions } from './options.ts'

/**
 * Returns --bootstrap-server, or its old name --broker-list. Throws ToolFailure with `message` if
 * neither is given.
 */
export function serversOf(options: ToolOptions, message: string): string {
  const servers = options.one('bootstrap-server') ?? options.one('broker-list')
  if (servers === undefined) throw new ToolFailure(message)
  return servers
}

/**
 * Returns the one action option that is given. Throws ToolFailure with `message` unless there is
 * exactly one.
 */
export function onlyAction<Name extends string>(
  options: ToolOptions,
  names: readonly Name[],
  message: string,
): Name {
  const [name, ...others] = names.filter((each) => options.has(each))
  if (name === undefined || others.length > 0) throw new ToolFailure(message)
  return name
}

interface ToolConnection {
  readonly servers: string
  /** The client id, which identifies the tool in quotas and group member lists. */
  readonly clientId?: string
  /** How long to wait for the first broker. Default: default.api.timeout.ms. */
  readonly timeoutMs?: number
  readonly requestTimeoutMs?: number | undefined
  /** Cancels the wait for the first broker. */
  readonly signal?: AbortSignal
}

/** The default of default.api.timeout.ms and of max.block.ms in Java's clients. */
const DEFAULT_TIMEOUT_MS = 60_000
const GROUP_TOOL_TIMEOUT_MS = 30_000

/** Like withClient, but waits for a broker that is still starting, as Apache Kafka's tools do. */
export async function withToolClient<Result>(
  context: CommandContext,
  to: string | ToolConnection,
  use: (client: Client) => Promise<Result>,
): Promise<Result> {
  const connection: ToolConnection = typeof to === 'string' ? { servers: to } : to
  const { signal, requestTimeoutMs, timeoutMs = apiTimeoutMs(context) } = connection
  const clientId = connection.clientId ?? context.clientProperties?.get('client.id')
  const servers = connection.servers.replace(/\b[A-Z_]+:\/\//g, '')
  const limit = timeoutMs === Infinity ? '' : ` up to ${Math.ceil(timeoutMs / 1000)} s`
  const onWaiting = ({ message }: Error): void => {
    context.error(`Waiting${limit} for a broker at ${servers} - ${message}\n`)
  }
  const wait = { timeoutMs, signal, onWaiting }
  const settings = { clientId, requestTimeoutMs, wait, checksCluster: false }
  return withClient(context, servers, use, settings).catch(addAdvice)
}

function adviceFor(cause: unknown): string | undefined {
  if (cause instanceof ClientError && cause.api === 'Metadata')
    return "--bootstrap-server needs a broker's port, not a controller's or ZooKeeper's."
  if (!hasCode(cause, errors.COORDINATOR_NOT_AVAILABLE)) return undefined
  return (
    'An internal topic such as __consumer_offsets is missing or unavailable.\n' +
    'Start any stopped brokers, and check the topic with kafka-topics --describe.'
  )
}

function addAdvice(error: unknown): never {
  if (!(error instanceof StartFailure)) throw error
  const advice = adviceFor(error.cause)
  if (advice === undefined) throw error
  throw rewrapFailure(error, `${error.message}\n${advice}`)
}

/** Returns default.api.timeout.ms of --command-config. Throws ToolFailure if it is invalid. */
export function apiTimeoutMs(context: CommandContext, defaultMs = DEFAULT_TIMEOUT_MS): number {
  return millisecondsOf(context.clientProperties, 'default.api.timeout.ms') ?? defaultMs
}

/** Returns a producer's max.block.ms. Throws ToolFailure if it is invalid. */
export function maxBlockMs(properties: ReadonlyMap<string, string>): number {
  return millisecondsOf(properties, 'max.block.ms') ?? DEFAULT_TIMEOUT_MS
}

/** Returns the value of --timeout (default: 30 seconds) for the tools that manage groups. */
export function groupToolTimeoutMs(options: ToolOptions): number {
  return options.number('timeout') ?? GROUP_TOOL_TIMEOUT_MS
}

function millisecondsOf(
  properties: ReadonlyMap<string, string> | undefined,
  key: string,
): number | undefined {
  const text = properties?.get(key)?.trim()
  if (text === undefined) return undefined
  if (/^\d+$/.test(text)) return Number(text)
  throw new ToolFailure(`Invalid value ${text} for configuration ${key}: expected milliseconds`)
}

/**
 * Reads the properties files that these options name. Throws StartFailure if a file cannot be read.
 */
export function propertiesIn(
  context: CommandContext,
  options: ToolOptions,
  ...names: readonly string[]
): Map<string, string> {
  const texts = names.flatMap((name) => options.all(name)).map((path) => readText(context, path))
  return new Map(texts.flatMap(parseProperties).map(({ name, value }) => [name, value]))
}

/**
 * Returns the client properties of a console tool or performance test. Properties on the command
 * line override those in the file. Throws StartFailure if the file cannot be read.
 */
export function clientProperties(
  context: CommandContext,
  options: ToolOptions,
  role: 'consumer' | 'producer',
): Map<string, string> {
  return withTrimmedValues([
    ...propertiesIn(context, options, `${role}.config`, 'command-config'),
    ...options.pairs(`${role}-property`, 'command-property'),
  ])
}

/** Throws ToolFailure for the first of these options that is missing. */
export function requireOptions(options: ToolOptions, names: readonly string[]): void {
  const missing = names.find((name) => !options.has(name))
  if (missing !== undefined) throw new ToolFailure(`Missing required argument "[${missing}]"`)
}

/** Throws ToolFailure if the option `used` is given together with any of the others. */
export function rejectCombination(
  options: ToolOptions,
  used: string,
  others: readonly string[],
): void {
  if (!options.isGiven(used)) return
  const wrong = others.find((name) => options.isGiven(name))
  if (wrong === undefined) return
  throw new ToolFailure(`Option "[${used}]" can't be used with option "[${wrong}]"`)
}

/** Throws ToolFailure if one of the options is given, with Apache Kafka's message. */
export function rejectUnavailable(options: ToolOptions, names: readonly string[]): void {
  const wrong = names.filter((name) => options.has(name))
  if (wrong.length === 0) return
  const why = 'are unavailable given other options on the command line'
  throw new ToolFailure(`Option(s) [${wrong.join(', ')}] ${why}`)
}

/** Throws ToolFailure if an action that changes groups would ignore a filter or --dry-run. */
export function checkGroupChange(options: ToolOptions): void {
  const deletions = ['delete', 'delete-offsets']
  if (![...deletions, 'reset-offsets'].some((action) => options.has(action))) return
  rejectUnavailable(options, ['members', 'offsets', 'state', 'type'])
  // Apache Kafka's tools ignore --dry-run here, and delete.
  rejectCombination(options, 'dry-run', deletions)
}
