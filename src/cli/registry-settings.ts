// The settings of `samsa schema-registry`, under the keys of Confluent's registry: from its
// properties file, then from variables SCHEMA_REGISTRY_..., then from the command line.
import { dotted } from '../config/environment.ts'
import { parseProperties } from '../config/properties.ts'
import { usageFailure } from '../config/start-failure.ts'
import type { Address } from '../net/network.ts'
import type { Level } from '../registry/config.ts'
import { LEVELS } from '../registry/index.ts'
import { portNumber } from './configuration.ts'
import { type CommandContext, readText } from './context.ts'
import { isWildcard, USUAL } from './registry-parts.ts'

export interface RegistrySettings {
  /** HOST:PORT with commas; undefined: the usual one. */
  readonly servers: string | undefined
  /** Properties of the client of the cluster. */
  readonly client: ReadonlyMap<string, string>
  readonly listeners: readonly (Address & { readonly scheme: 'http' | 'https' })[]
  /** The keys that begin with `ssl.`, for listeners and for other registries. */
  readonly tls: ReadonlyMap<string, string>
  readonly hostName: string | undefined
  readonly topic: string
  readonly groupId: string
  readonly level: Level
  readonly replicationFactor: number
  readonly isEligible: boolean
  /** undefined: as the cluster asks for a login. */
  readonly asksForLogin: boolean | undefined
  /** Keys that were given and have no effect here. */
  readonly idle: readonly string[]
}

export interface RegistryWords {
  readonly file: string | undefined
  readonly servers: string | undefined
  readonly port: string | undefined
  readonly set: readonly string[]
}

const PREFIX = 'SCHEMA_REGISTRY_'
const OF_CLIENT = /^kafkastore\.((security|sasl|ssl)\..*)$/
/** For clients of a registry, for Java, and what Kubernetes sets for a service of this name. */
const NO_SETTING =
  /^(url|basic\.auth\..*|(.+\.)?opts|jmx\..*|cub\..*|log4j\..*|service\..*|port\.\d+.*)$/
const DEFAULT_PORT = 8081

/** Throws StartFailure. */
export function registrySettings(context: CommandContext, words: RegistryWords): RegistrySettings {
  const given = entriesOf(context, words)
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
  const stored = take('kafkastore.bootstrap.servers')?.replaceAll(/\w+:\/\//g, '')
  const servers = words.servers ?? stored
  if (take('kafkastore.connection.url') !== undefined && servers === undefined) {
    throw usageFailure(
      'kafkastore.connection.url names ZooKeeper: set kafkastore.bootstrap.servers.',
    )
  }
  const copies = take('kafkastore.topic.replication.factor') ?? `${USUAL.replicationFactor}`
  if (!/^[1-9]\d{0,3}$/.test(copies)) {
    throw usageFailure(`kafkastore.topic.replication.factor is '${copies}': allowed is a number.`)
  }
  const method = choice(['NONE', 'BASIC'], 'authentication.method')
  const isInContainer = context.environment['SAMSA_CONTAINER'] === 'true'
  return {
    servers,
    client: section(OF_CLIENT),
    listeners: listenersOf(take('listeners'), words.port, take('port'), isInContainer),
    tls: section(/^(ssl\..*)$/),
    hostName: take('host.name'),
    topic: take('kafkastore.topic') ?? USUAL.topic,
    groupId: take('schema.registry.group.id') ?? USUAL.groupId,
    level: choice(LEVELS, 'schema.compatibility.level', 'avro.compatibility.level') ?? USUAL.level,
    replicationFactor: Number(copies),
    isEligible: choice(['true', 'false'], 'leader.eligibility', 'master.eligibility') !== 'false',
    asksForLogin: method && method === 'BASIC',
    idle: [...given.keys()].filter((name) => !NO_SETTING.test(name)),
  }
}

function entriesOf(context: CommandContext, { file, set }: RegistryWords): Map<string, string> {
  const properties = file === undefined ? [] : parseProperties(readText(context, file))
  const given = new Map(properties.map(({ name, value }) => [name, value]))
  for (const [variable, value] of Object.entries(context.environment)) {
    if (!variable.startsWith(PREFIX) || value === undefined || value.startsWith('tcp://')) continue
    given.set(dotted(variable.slice(PREFIX.length)), value)
  }
  for (const text of set) {
    const at = text.indexOf('=')
    if (at < 1) throw usageFailure(`--set is '${text}': expected is KEY=VALUE.`)
    given.set(text.slice(0, at), text.slice(at + 1))
  }
  return given
}

/** Outside a container the default is this machine's own interface. */
function listenersOf(
  text: string | undefined,
  option: string | undefined,
  key: string | undefined,
  isInContainer: boolean,
): RegistrySettings['listeners'] {
  const wanted = option === undefined ? undefined : portNumber('--port', option)
  if (text === undefined) {
    const port = wanted ?? (key === undefined ? DEFAULT_PORT : portNumber('port', key))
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
