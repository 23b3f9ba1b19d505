// How `samsa schema-registry` and `samsa rest-proxy` are set up, as Confluent's servers are: by a
// properties file, then by variables with a prefix, then by the command line.
import { dotted } from '../../config/environment.ts'
import { parseProperties } from '../../config/properties.ts'
import { usageFailure } from '../../config/start-failure.ts'
import type { Address } from '../../net/network.ts'
import { portNumber } from '../shared/configuration.ts'
import { type CommandContext, readText } from '../context.ts'
import { isWildcard } from './rest-ports.ts'

export interface ServerSettings {
  /** HOST:PORT with commas; undefined: the usual one. */
  readonly servers: string | undefined
  /** Properties of the client of the cluster. */
  readonly client: ReadonlyMap<string, string>
  readonly listeners: readonly (Address & { readonly scheme: 'http' | 'https' })[]
  /** The keys that begin with `ssl.`, for listeners and for other registries. */
  readonly tls: ReadonlyMap<string, string>
  readonly hostName: string | undefined
  /** undefined: as the cluster asks for a login. */
  readonly asksForLogin: boolean | undefined
  /** Keys that were given and have no effect here. */
  readonly idle: readonly string[]
}

export interface ServerWords {
  readonly file: string | undefined
  readonly servers: string | undefined
  readonly port: string | undefined
  readonly set: readonly string[]
}

/** Each key is given out once. Of several names, the first with a value counts. */
export interface Keys {
  readonly take: (...names: string[]) => string | undefined
  /** By the pattern's first group. */
  readonly section: (pattern: RegExp) => Map<string, string>
  /** Throws StartFailure. */
  readonly choice: <Word extends string>(
    words: readonly Word[],
    ...names: string[]
  ) => Word | undefined
  readonly left: () => string[]
}

/** Throws StartFailure. */
export function keysOf(context: CommandContext, prefix: string, typed: ServerWords): Keys {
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
    throw usageFailure(`${names[0]} is '${value}': allowed are ${words.join(', ')}.`)
  }
  return { take, section, choice, left: () => [...given.keys()] }
}

function entriesOf(
  context: CommandContext,
  prefix: string,
  { file, set }: ServerWords,
): Map<string, string> {
  const properties = file === undefined ? [] : parseProperties(readText(context, file))
  const given = new Map(properties.map(({ name, value }) => [name, value]))
  for (const [variable, value] of Object.entries(context.environment)) {
    if (!variable.startsWith(prefix) || value === undefined || value.startsWith('tcp://')) continue
    given.set(dotted(variable.slice(prefix.length)), value)
  }
  for (const text of set) {
    const at = text.indexOf('=')
    if (at < 1) throw usageFailure(`--set is '${text}': expected is KEY=VALUE.`)
    given.set(text.slice(0, at), text.slice(at + 1))
  }
  return given
}

/** Outside a container the default is this machine's own interface. */
export function listenersOf(
  { environment }: CommandContext,
  { take }: Keys,
  option: string | undefined,
  usualPort: number,
): ServerSettings['listeners'] {
  const [text, key] = [take('listeners'), take('port')]
  const isInContainer = environment['SAMSA_CONTAINER'] === 'true'
  const wanted = option === undefined ? undefined : portNumber('--port', option)
  if (text === undefined) {
    const port = wanted ?? (key === undefined ? usualPort : portNumber('port', key))
    return [{ scheme: 'http', host: isInContainer ? '' : '127.0.0.1', port }]
  }
  return text.split(',').map((each, i) => {
    const match = /^(https?):\/\/(?:\[([^\]]+)\]|([^:/]*)):(\d+)\/?$/i.exec(each.trim())
    if (match === null) {
      throw usageFailure(`listeners has '${each}': allowed is http://HOST:PORT, or https.`)
    }
    const host = match[2] ?? match[3]!
    return {
      scheme: match[1]!.toLowerCase() as 'http' | 'https',
      host: isWildcard(host) ? '' : host,
      port: (i === 0 ? wanted : undefined) ?? portNumber('listeners', match[4]!),
    }
  })
}
