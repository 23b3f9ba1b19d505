// The settings of `samsa schema-registry`, under the keys of Confluent's registry: from its
// properties file, then from variables SCHEMA_REGISTRY_..., then from the command line.
import { usageFailure } from '../../config/start-failure.ts'
import type { Level } from '../../addons/registry/config.ts'
import { LEVELS } from '../../addons/registry/index.ts'
import type { CommandContext } from '../context.ts'
import { USUAL } from './parts.ts'
import {
  keysOf,
  listenersOf,
  type ServerSettings,
  type ServerWords,
} from '../servers/server-settings.ts'

export interface RegistrySettings extends ServerSettings {
  readonly topic: string
  readonly groupId: string
  readonly level: Level
  readonly replicationFactor: number
  readonly isEligible: boolean
}

const PREFIX = 'SCHEMA_REGISTRY_'
const OF_CLIENT = /^kafkastore\.((security|sasl|ssl)\..*)$/
/** For clients of a registry, for Java, and what Kubernetes sets for a service of this name. */
const NO_SETTING =
  /^(url|basic\.auth\..*|(.+\.)?opts|jmx\..*|cub\..*|log4j\..*|service\..*|port\.\d+.*)$/
const DEFAULT_PORT = 8081

/** Throws StartFailure. */
export function registrySettings(context: CommandContext, words: ServerWords): RegistrySettings {
  const keys = keysOf(context, PREFIX, words)
  const { take, section, choice } = keys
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
  return {
    servers,
    client: section(OF_CLIENT),
    listeners: listenersOf(context, keys, words.port, DEFAULT_PORT),
    tls: section(/^(ssl\..*)$/),
    hostName: take('host.name'),
    topic: take('kafkastore.topic') ?? USUAL.topic,
    groupId: take('schema.registry.group.id') ?? USUAL.groupId,
    level: choice(LEVELS, 'schema.compatibility.level', 'avro.compatibility.level') ?? USUAL.level,
    replicationFactor: Number(copies),
    isEligible: choice(['true', 'false'], 'leader.eligibility', 'master.eligibility') !== 'false',
    asksForLogin: method && method === 'BASIC',
    idle: keys.left().filter((name) => !NO_SETTING.test(name)),
  }
}
