// What Apache's tools have in common: the broker to ask, one action, and how failures are told.
import type { Client } from '../../client/index.ts'
import { parseProperties } from '../../config/properties.ts'
import { withClient } from '../connection.ts'
import { type CommandContext, readText } from '../context.ts'
import { ToolFailure, type ToolOptions } from './options.ts'

/** Throws ToolFailure with `sentence` when none is named. `--broker-list` is the name of old. */
export function serversOf(options: ToolOptions, sentence: string): string {
  const servers = options.one('bootstrap-server') ?? options.one('broker-list')
  if (servers === undefined) throw new ToolFailure(sentence)
  return servers
}

/** Throws ToolFailure with `sentence` unless exactly one is given. */
export function onlyAction<Name extends string>(
  options: ToolOptions,
  names: readonly Name[],
  sentence: string,
): Name {
  const [name, ...others] = names.filter((each) => options.has(each))
  if (name === undefined || others.length > 0) throw new ToolFailure(sentence)
  return name
}

interface NamedClient {
  readonly servers: string
  /** By which quotas and lists of members know the tool. */
  readonly clientId: string
}

/** Like withClient, which turns what the connection can fail with into a sentence. */
export async function withToolClient<Result>(
  context: CommandContext,
  to: string | NamedClient,
  use: (client: Client) => Promise<Result>,
): Promise<Result> {
  const { servers, clientId } = typeof to === 'string' ? { servers: to, clientId: undefined } : to
  return withClient(context, servers.replace(/\b[A-Z_]+:\/\//g, ''), use, clientId)
}

/** The properties in the files that these options name. Throws StartFailure. */
export function propertiesIn(
  context: CommandContext,
  options: ToolOptions,
  ...names: readonly string[]
): Map<string, string> {
  const texts = names.flatMap((name) => options.all(name)).map((path) => readText(context, path))
  return new Map(texts.flatMap(parseProperties).map(({ name, value }) => [name, value]))
}

/** The settings of a console tool's or a load's client: those of its file, and over them those of
 * its command line. Throws StartFailure. */
export function clientProperties(
  context: CommandContext,
  options: ToolOptions,
  role: 'consumer' | 'producer',
): Map<string, string> {
  return new Map([
    ...propertiesIn(context, options, `${role}.config`, 'command-config'),
    ...options.pairs(`${role}-property`, 'command-property'),
  ])
}

/** Throws ToolFailure for the first one that is missing. */
export function requireOptions(options: ToolOptions, names: readonly string[]): void {
  const missing = names.find((name) => !options.has(name))
  if (missing !== undefined) throw new ToolFailure(`Missing required argument "[${missing}]"`)
}

/** Throws ToolFailure when `used` is given together with one of the others. */
export function refuseBeside(options: ToolOptions, used: string, others: readonly string[]): void {
  if (!options.has(used)) return
  const wrong = others.find((name) => options.has(name))
  if (wrong === undefined) return
  throw new ToolFailure(`Option "[${used}]" can't be used with option "[${wrong}]"`)
}
