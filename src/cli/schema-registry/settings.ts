// Reads the settings of `samsa schema-registry`, which uses the keys of Confluent Schema Registry.
// The command line overrides SCHEMA_REGISTRY_* environment variables, which override the properties
// file.
import { usageFailure } from '../../../base/start-failure.ts'
import type { Level } from '../../addons/registry/config.ts'
import { LEVELS } from '../../addons/registry/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { REGISTRY_DEFAULTS } from '../shared/servers/registry-parts.ts'
import {
  keysOf,
  listenersOf,
  type ServerSettings,
  type ServerArguments,
} from '../shared/servers/server-settings.ts'

export interface RegistrySettings extends ServerSettings {
  readonly topic: string
  readonly groupId: string
  readonly level: Level
  readonly replicationFactor: number
  readonly isEligible: boolean
}

const PREFIX = 'SCHEMA_REGISTRY_'
const CLIENT_SECURITY_KEY = /^kafkastore\.((security|sasl|ssl)\..*)$/
/**
 * Keys that are ignored without a warning: settings for registry clients, JVM options, and the
 * variables that Kubernetes sets for a service of this name.
 */
const NO_SETTING =
  /^(url|basic\.auth\..*|(.+\.)?opts|jmx\..*|cub\..*|log4j\..*|service\..*|port\.\d+.*)$/
const DEFAULT_PORT = 8081

/** Returns the registry's settings. Throws StartFailure if one is invalid. */
export function registrySettings(
  context: CommandContext,
  words: ServerArguments,
): RegistrySettings {
  const keys = keysOf(context, PREFIX, words)
  const { take, section, choice } = keys
  const stored = take('kafkastore.bootstrap.servers')?.replaceAll(/\w+:\/\//g, '')
  const servers = words.servers ?? stored
  if (take('kafkastore.connection.url') !== undefined && servers === undefined) {
    throw usageFailure(
      'kafkastore.connection.url is a ZooKeeper address, which is not supported. Set ' +
        'kafkastore.bootstrap.servers instead.',
    )
  }
  const copies =
    take('kafkastore.topic.replication.factor') ?? `${REGISTRY_DEFAULTS.replicationFactor}`
  if (!/^[1-9]\d{0,3}$/.test(copies)) {
    throw usageFailure(
      `Invalid value '${copies}' for kafkastore.topic.replication.factor: expected a positive ` +
        'integer.',
    )
  }
  const method = choice(['NONE', 'BASIC'], 'authentication.method')
  return {
    servers,
    client: section(CLIENT_SECURITY_KEY),
    listeners: listenersOf(context, keys, words.port, DEFAULT_PORT),
    tls: section(/^(ssl\..*)$/),
    hostName: take('host.name'),
    topic: take('kafkastore.topic') ?? REGISTRY_DEFAULTS.topic,
    groupId: take('schema.registry.group.id') ?? REGISTRY_DEFAULTS.groupId,
    level:
      choice(LEVELS, 'schema.compatibility.level', 'avro.compatibility.level') ??
      REGISTRY_DEFAULTS.level,
    replicationFactor: Number(copies),
    isEligible: choice(['true', 'false'], 'leader.eligibility', 'master.eligibility') !== 'false',
    requiresLogin: method && method === 'BASIC',
    idle: keys.left().filter((name) => !NO_SETTING.test(name)),
  }
}
