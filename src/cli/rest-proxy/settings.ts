// Reads the settings of `samsa rest-proxy`, which uses the keys of Confluent REST Proxy and its
// KAFKA_REST_* environment variables.
import { usageFailure } from '../../../base/start-failure.ts'
import {
  type ConsumerDefaults,
  ISOLATION_LEVELS,
  type IsolationLevel,
  OFFSET_RESETS,
} from '../../addons/rest-proxy/instances.ts'
import type { CommandContext } from '../shared/context.ts'
import {
  keysOf,
  listenersOf,
  type ServerSettings,
  type ServerArguments,
} from '../shared/servers/server-settings.ts'

export interface ProxySettings extends ServerSettings {
  readonly registryUrl: string | undefined
  /**
   * The credentials for the registry. If undefined, the credentials in the registry's URL are used.
   * The value 'of the user' (SASL_INHERIT) forwards the credentials of the proxy's caller.
   */
  readonly registryLogin: undefined | { username: string; password: string } | 'of the user'
  readonly registryTls: ReadonlyMap<string, string>
  readonly advertised: string | undefined
  readonly instanceTimeoutMs: number | undefined
  readonly isolationLevel: IsolationLevel | undefined
  readonly consumerDefaults: ConsumerDefaults
}

const DEFAULT_PORT = 8082
const CLIENT_SECURITY_KEY = /^client\.((security|sasl|ssl)\..*)$/
/**
 * Keys that are ignored without a warning: JVM options, and the variables that Kubernetes sets for
 * a service of this name.
 */
const NO_SETTING = /^((.+\.)?opts|jmx\..*|cub\..*|log4j\..*|service\..*|port\.\d+.*)$/

/** Returns the proxy's settings. Throws StartFailure if one is invalid. */
export function proxySettings(
  context: CommandContext,
  words: ServerArguments & { readonly registry: string | undefined },
): ProxySettings {
  const keys = keysOf(context, 'KAFKA_REST_', words)
  const { take, section, choice } = keys
  const servers = take('bootstrap.servers')?.replaceAll(/\w+:\/\//g, '')
  const registry = take('schema.registry.url')
  const timeout = take('consumer.instance.timeout.ms')
  if (timeout !== undefined && !/^[1-9]\d{0,9}$/.test(timeout)) {
    throw usageFailure(
      `Invalid value '${timeout}' for consumer.instance.timeout.ms: expected a positive integer.`,
    )
  }
  const advertised = take('advertised.listeners')?.split(',')[0]!.replace(/\/$/, '')
  if (advertised !== undefined && !/^https?:\/\/[!-~]+$/.test(advertised)) {
    throw usageFailure(
      `Invalid value '${advertised}' for advertised.listeners: expected http://HOST:PORT.`,
    )
  }
  const spellings = (name: string): string[] => [`schema.registry.${name}`, `client.${name}`, name]
  const sources = ['URL', 'USER_INFO', 'SASL_INHERIT']
  const source = choice(sources, ...spellings('basic.auth.credentials.source'))
  const user = /^([^:]*):(.*)$/s.exec(take(...spellings('basic.auth.user.info')) ?? '')
  const own = user === null ? undefined : { username: user[1]!, password: user[2]! }
  const method = choice(['NONE', 'BASIC'], 'authentication.method')
  const commits = choice(['true', 'false'], 'consumer.enable.auto.commit')
  choice(['standard'], 'protobuf.json')
  return {
    servers: words.servers ?? servers,
    client: section(CLIENT_SECURITY_KEY),
    listeners: listenersOf(context, keys, words.port, DEFAULT_PORT),
    tls: section(/^(ssl\..*)$/),
    hostName: take('host.name'),
    requiresLogin: method && method === 'BASIC',
    registryUrl: checkedUrl(words.registry ?? registry),
    registryLogin: source === 'SASL_INHERIT' ? 'of the user' : own,
    registryTls: section(/^schema\.registry\.(ssl\..*)$/),
    advertised,
    instanceTimeoutMs: timeout === undefined ? undefined : Number(timeout),
    isolationLevel: choice(ISOLATION_LEVELS, 'consumer.isolation.level'),
    consumerDefaults: {
      reset: choice(OFFSET_RESETS, 'consumer.auto.offset.reset'),
      autoCommit: commits && commits === 'true',
    },
    idle: keys.left().filter((name) => !NO_SETTING.test(name)),
  }
}

function checkedUrl(url: string | undefined): string | undefined {
  const isUrl = (entry: string): boolean =>
    entry.includes('://')
      ? /^https?:\/\//i.test(entry) && URL.canParse(entry)
      : URL.canParse(`http://${entry}`)
  if (url === undefined || url.split(/,\s*(?=https?:)/).every(isUrl)) return url
  // The message omits the value, because it may contain a password.
  throw usageFailure(
    'Invalid schema registry address: expected a URL such as http://localhost:8081.',
  )
}
