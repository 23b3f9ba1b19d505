// Implements kafka-configs, which describes and alters the configuration of topics, brokers,
// groups, users and clients. Quotas and credentials are handled in client-quotas.ts.
import {
  CONFIG_SOURCE,
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  alterConfigs,
  describeConfigs,
  type DescribedConfigs,
  listConfigResources,
} from '../../client/admin/configs.ts'
import { parseProperties } from '../../../base/properties.ts'
import type { Client } from '../../client/index.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { BOOTSTRAP_OPTIONS } from './bootstrap-options.ts'
import { alterQuotas, describeQuotas } from './client-quotas.ts'
import { type Changes, entitiesOf, type Entity, type EntityType } from './config-entities.ts'
import { BrokerError, checked } from './java-error.ts'
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { listGroups } from '../../client/admin/groups.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { onlyAction, withToolClient } from './tool-client.ts'
import { isZooKeeperOption } from './zookeeper-option.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const configsTool = {
  name: 'kafka-configs',
  summary: 'Describe and alter the configuration of topics, brokers, groups, users and clients',
  actions: { describe: 'all', alter: 'add-config add-config-file delete-config' },
  options: {
    describe: ['flag', 'Show the configuration that is set for the selected entities'],
    alter: ['flag', 'Change the configuration with --add-config and --delete-config'],
    ...BOOTSTRAP_OPTIONS,
    'entity-type': [
      'value',
      'Select the entity type: topics, brokers, groups, users, clients, ips or client-metrics',
    ],
    'entity-name': ['value', 'Select the entity by name, or a broker by id'],
    'entity-default': [
      'flag',
      'Select the defaults for the entity type, which apply unless an entity overrides them',
    ],
    topic: ['value', 'Select a topic. This is short for --entity-type topics --entity-name VALUE'],
    broker: ['value', 'Select a broker by id'],
    'broker-defaults': ['flag', 'Select the default configuration that applies to all brokers'],
    group: ['value', 'Select a group'],
    user: ['value', 'Select a user'],
    'user-defaults': [
      'flag',
      'Select the default quotas, which apply to users that have none of their own',
    ],
    client: ['value', 'Select a client id'],
    'client-defaults': [
      'flag',
      'Select the default quotas, which apply to client ids that have none of their own',
    ],
    ip: ['value', 'Select an IP address'],
    'ip-defaults': [
      'flag',
      'Select the default quotas, which apply to IP addresses that have none of their own',
    ],
    'client-metrics': ['value', 'Select a client metrics subscription'],
    'broker-logger': ['value', 'Select the log levels of the broker with this id'],
    all: ['flag', 'With --describe, include default and inherited values'],
    'add-config': [
      'value',
      'With --alter, set these comma-separated NAME=VALUE pairs. Put a list in brackets, as in ' +
        'retention.ms=60000,cleanup.policy=[compact,delete]',
    ],
    'add-config-file': ['value', 'With --alter, read the values to set from this properties file'],
    'delete-config': ['value', 'With --alter, delete these comma-separated configuration keys'],
  },
  withoutEffect: { force: 'flag' },
} as const satisfies ToolDeclaration

export async function configs(context: CommandContext, options: ToolOptions): Promise<number> {
  const action = onlyAction(
    options,
    ['describe', 'alter'],
    'Command must include exactly one action: --describe, --alter',
  )
  const servers = options.one('bootstrap-server') ?? options.one('bootstrap-controller')
  if (servers === undefined) {
    throw new ToolFailure('Either --bootstrap-server or --bootstrap-controller must be specified.')
  }
  if (options.has('bootstrap-server'))
    options.ignore('bootstrap-controller', 'with --bootstrap-server')
  const entities = entitiesOf(options)
  try {
    return await withToolClient(context, servers, actionOf(context, options, action, entities))
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error
    const words = options.typed.words.join(' ')
    throw new ToolError(
      `Error while executing config command with args '${words}'\n${error.message}`,
    )
  }
}

/**
 * Validates the options and returns the function that runs the action. Throws ToolFailure if they
 * are invalid.
 */
function actionOf(
  context: CommandContext,
  options: ToolOptions,
  action: 'describe' | 'alter',
  entities: readonly Entity[],
): (client: Client) => Promise<number> {
  const [{ type, name }] = entities as [Entity]
  const isQuota = type === 'users' || type === 'clients' || type === 'ips'
  if (action === 'describe') {
    if (isQuota) options.ignore('all', `for ${type}`)
    return async (client) => {
      if (isQuota) await describeQuotas(client, entities, context.out)
      else await describe(client, entities[0]!, options.has('all'), context.out)
      return 0
    }
  }
  const changes = changesOf(context, options)
  if (entities.some((entity) => entity.name === undefined)) {
    throw new ToolFailure(
      type === 'brokers' || isQuota
        ? 'An entity-name or default entity must be specified with --alter of users, clients, brokers or ips'
        : `An entity name must be specified with --alter of ${type}`,
    )
  }
  const isViaZooKeeper = options.typed.words.some(isZooKeeperOption)
  return async (client) => {
    if (isQuota) await alterQuotas(context, client, entities, { ...changes, isViaZooKeeper })
    else await alterSettings(client, { type, name: name! }, changes)
    context.out(
      name === ''
        ? `Completed updating default config for ${type} in the cluster.\n`
        : `Completed updating config for ${type.slice(0, -1)} ${name}.\n`,
    )
    return 0
  }
}

/** Matches a comma that is not inside square brackets. */
const ENTRY_SEPARATOR = /,(?=[^\]]*(?:\[|$))/
const EQUALS = /\s*=\s*(?=[^\]]*(?:\[|$))/

function changesOf(context: CommandContext, options: ToolOptions): Changes {
  const list = options.one('add-config')
  const file = options.one('add-config-file')
  const deleted = options.all('delete-config').flatMap((names) => names.split(','))
  if (list === undefined && file === undefined && deleted.length === 0) {
    throw new ToolFailure(
      'At least one of --add-config, --add-config-file, or --delete-config must be specified with ' +
        '--alter',
    )
  }
  const added = new Map<string, string>()
  if (file !== undefined) {
    for (const { name, value } of parseProperties(readText(context, file))) added.set(name, value)
  }
  for (const text of list?.split(ENTRY_SEPARATOR) ?? []) {
    const pair = text.split(EQUALS)
    if (pair.length !== 2) {
      throw new ToolFailure(
        'requirement failed: Invalid entity config: all configs to be added must be in the format ' +
          '"key=val" or  "key=[val1,val2]" to group values which contain commas.',
      )
    }
    added.set(pair[0]!.trim(), pair[1]!.replace(/[[\]]/g, '').trim())
  }
  return { added, deleted: deleted.map((name) => name.trim()) }
}

type ResourceType = Exclude<EntityType, 'users' | 'clients' | 'ips'>

/**
 * For each entity type, Kafka's resource type code and the config source of values set directly on
 * the entity.
 */
export const RESOURCES: Readonly<Record<ResourceType, readonly [type: number, source: number]>> = {
  topics: [RESOURCE_TOPIC, CONFIG_SOURCE.topic],
  brokers: [RESOURCE_BROKER, CONFIG_SOURCE.broker],
  'broker-loggers': [RESOURCE_BROKER_LOGGER, CONFIG_SOURCE.brokerLogger],
  'client-metrics': [RESOURCE_CLIENT_METRICS, CONFIG_SOURCE.clientMetrics],
  groups: [RESOURCE_GROUP, CONFIG_SOURCE.group],
}

const SOURCES: Readonly<Record<number, string>> = {
  [CONFIG_SOURCE.topic]: 'DYNAMIC_TOPIC_CONFIG',
  [CONFIG_SOURCE.broker]: 'DYNAMIC_BROKER_CONFIG',
  [CONFIG_SOURCE.clusterDefault]: 'DYNAMIC_DEFAULT_BROKER_CONFIG',
  [CONFIG_SOURCE.static]: 'STATIC_BROKER_CONFIG',
  [CONFIG_SOURCE.default]: 'DEFAULT_CONFIG',
  6: 'DYNAMIC_BROKER_LOGGER_CONFIG',
  [CONFIG_SOURCE.clientMetrics]: 'DYNAMIC_CLIENT_METRICS_CONFIG',
  [CONFIG_SOURCE.group]: 'DYNAMIC_GROUP_CONFIG',
}

async function describe(
  client: Client,
  entity: Entity,
  includesDefaults: boolean,
  print: (text: string) => void,
): Promise<void> {
  const type = entity.type as ResourceType
  const names = entity.name === undefined ? await namesOf(client, type) : [entity.name]
  if (type === 'topics' && entity.name !== undefined) {
    const { topics } = await fetchMetadata(client, [entity.name])
    if (topics[0]!.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) {
      print(`The topic '${entity.name}' doesn't exist and doesn't have dynamic config.\n`)
      return
    }
  }
  const [, ownSource] = RESOURCES[type]
  for (const resourceName of names) {
    const found = await settingsOf(client, type, resourceName)
    const source =
      type === 'brokers' && resourceName === '' ? CONFIG_SOURCE.clusterDefault : ownSource
    const shown = found
      .filter(({ configSource }) => includesDefaults || configSource === source)
      .sort((one, other) => (one.name < other.name ? -1 : 1))
    print(
      resourceName === ''
        ? `Default configs for ${type} in the cluster are:\n`
        : `${includesDefaults ? 'All' : 'Dynamic'} configs for ${type.slice(0, -1)} ${resourceName} are:\n`,
    )
    for (const { name, value, isSensitive, synonyms } of shown) {
      const from = synonyms.map((one) => `${SOURCES[one.source]}:${one.name}=${one.value}`)
      print(`  ${name}=${value} sensitive=${isSensitive} synonyms={${from.join(', ')}}\n`)
    }
  }
}

type Settings = DescribedConfigs['configs']

/**
 * Fetches all configuration values of a resource, including defaults. Throws if the broker returns
 * an error.
 */
export async function settingsOf(
  client: Client,
  type: ResourceType,
  resourceName: string,
): Promise<Settings> {
  checkEntityName(type, resourceName)
  const details = { includeSynonyms: true }
  const results = await describeConfigs(client, RESOURCES[type][0], [resourceName], details)
  return checked(results[0]!).configs
}

function checkEntityName(type: EntityType, name: string): void {
  if ((type !== 'brokers' && type !== 'broker-loggers') || /^\d{0,9}$/.test(name)) return
  throw new ToolFailure(
    `The entity name for ${type} must be a valid integer broker id, but it is: ${name}`,
  )
}

async function namesOf(client: Client, type: ResourceType): Promise<string[]> {
  if (type === 'topics') {
    const { topics } = await fetchMetadata(client, null)
    return inHashMapOrder(
      topics.map(({ name }) => name!),
      stringHash,
    )
  }
  const { brokers } = await fetchMetadata(client, [])
  const ids = brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)
  if (type === 'brokers') return [...ids.map(String), '']
  if (type === 'broker-loggers') return ids.map(String)
  const names = new Set((await listConfigResources(client, RESOURCES[type][0])).names)
  if (type === 'groups') for (const { groupId } of await listGroups(client)) names.add(groupId)
  return [...names].sort()
}

/**
 * Sets and deletes configuration values with IncrementalAlterConfigs. Throws if the broker returns
 * an error.
 */
export async function alterSettings(
  client: Client,
  { type, name }: { readonly type: EntityType; readonly name: string },
  { added, deleted }: Changes,
): Promise<void> {
  const [resourceType] = RESOURCES[type as ResourceType]
  const changes = [
    ...Array.from(added, ([key, value]) => ({ name: key, value })),
    ...deleted.map((key) => ({ name: key, value: null })),
  ]
  checkEntityName(type, name)
  checked(await alterConfigs(client, [resourceType, name], changes))
}
