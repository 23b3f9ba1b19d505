// Reads the settings of `samsa schema-registry` and `samsa rest-proxy` in the same way as
// Confluent's servers do. The command line overrides prefixed environment variables, which override
// the properties file.
import { toDottedKey } from '../../../config/environment.ts'
import { joinContinuedLines, parseProperties } from '../../../../base/properties.ts'
import { usageFailure } from '../../../../base/start-failure.ts'
import type { Address } from '../../../net/network.ts'
import { portNumber } from '../../../config/port-number.ts'
import { type CommandContext } from '../context.ts'
import { readText } from '../../../config/text-file.ts'
import { isWildcard } from './rest-ports.ts'

export interface ServerSettings {
  /** The bootstrap servers, separated by commas. Defaults to localhost:9092. */
  readonly servers: string | undefined
  /** The client properties for connecting to the cluster. */
  readonly client: ReadonlyMap<string, string>
  readonly listeners: readonly (Address & { readonly scheme: 'http' | 'https' })[]
  /** The `ssl.*` keys, used for the listeners and for connections to other registries. */
  readonly tls: ReadonlyMap<string, string>
  readonly hostName: string | undefined
  /**
   * Whether callers must send a password. By default they must if this server authenticates to the
   * cluster, unless all of its listeners require a client certificate.
   */
  readonly requiresLogin: boolean | undefined
  /** The keys that were set but are not supported. */
  readonly idle: readonly string[]
}

export interface ServerArguments {
  readonly file: string | undefined
  readonly servers: string | undefined
  readonly port: string | undefined
  readonly set: readonly string[]
}

/**
 * Consumes configuration keys, so that the unused ones can be reported. If several names are given,
 * the first that has a value is used.
 */
export interface Keys {
  readonly take: (...names: string[]) => string | undefined
  /** Takes all keys that match, and returns them under the name in the pattern's first group. */
  readonly section: (pattern: RegExp) => Map<string, string>
  /**
   * Takes a key whose value must be one of `words`, ignoring case. Returns undefined if the key is
   * not set, and throws StartFailure for any other value.
   */
  readonly choice: <Word extends string>(
    words: readonly Word[],
    ...names: string[]
  ) => Word | undefined
  readonly left: () => string[]
}

/** Collects the settings from all sources. Throws StartFailure. */
export function keysOf(context: CommandContext, prefix: string, typed: ServerArguments): Keys {
  const given = entriesOf(context, prefix, typed)
  const take = (...names: string[]): string | undefined => {
    const values = names.map((name) => given.get(name)?.trim())
    for (const name of names) given.delete(name)
    return values.find((value) => value !== undefined && value !== '')
  }
  const section = (pattern: RegExp): Map<string, string> => {
    const names = [...given.keys()].filter((name) => pattern.test(name))
    return new Map(names.map((name) => [pattern.exec(name)![1]!, take(name) ?? '']))
  }
  const choice = <Word extends string>(
    words: readonly Word[],
    ...names: string[]
  ): Word | undefined => {
    const value = take(...names)
    const found = words.find((word) => word.toLowerCase() === value?.toLowerCase())
    if (value === undefined || found !== undefined) return found
    throw usageFailure(
      `Invalid value '${value}' for ${names[0]}: expected one of ${words.join(', ')}.`,
    )
  }
  return { take, section, choice, left: () => [...given.keys()] }
}

function entriesOf(
  context: CommandContext,
  prefix: string,
  { file, set }: ServerArguments,
): Map<string, string> {
  const properties = file === undefined ? [] : parseProperties(readText(context, file))
  const given = new Map(properties.map(({ name, value }) => [name, value]))
  for (const [variable, value] of Object.entries(context.environment)) {
    if (!variable.startsWith(prefix) || value === undefined || value.startsWith('tcp://')) continue
    given.set(toDottedKey(variable.slice(prefix.length)), joinContinuedLines(value))
  }
  for (const text of set) {
    const at = text.indexOf('=')
    if (at < 1) throw usageFailure(`Invalid value '${text}' for --set: expected KEY=VALUE.`)
    given.set(text.slice(0, at), text.slice(at + 1))
  }
  return given
}

/**
 * Parses the listeners. Outside a container, the default is to listen on the loopback interface
 * only.
 */
export function listenersOf(
  { environment }: CommandContext,
  { take }: Keys,
  option: string | undefined,
  usualPort: number,
): ServerSettings['listeners'] {
  const text = take('listeners')
  const key = take('port')
  const isInContainer = environment['SAMSA_CONTAINER'] === 'true'
  const wanted = option === undefined ? undefined : portNumber('--port', option)
  if (text === undefined) {
    const port = wanted ?? (key === undefined ? usualPort : portNumber('port', key))
    return [{ scheme: 'http', host: isInContainer ? '' : '127.0.0.1', port }]
  }
  return text.split(',').map((entry, i) => {
    const match = /^(https?):\/\/(?:\[([^\]]+)\]|([^:/]*)):(\d+)\/?$/i.exec(entry.trim())
    if (match === null) {
      throw usageFailure(
        `Invalid entry '${entry}' in listeners: expected http://HOST:PORT or https://HOST:PORT.`,
      )
    }
    const host = match[2] ?? match[3]!
    return {
      scheme: match[1]!.toLowerCase() as 'http' | 'https',
      host: isWildcard(host) ? '' : host,
      port: (i === 0 ? wanted : undefined) ?? portNumber('listeners', match[4]!),
    }
  })
}
