// The API v3 routes for topic configurations, broker configurations and cluster-wide broker
// defaults.
import type { ConfigChange } from '../../../client/admin/configs.ts'
import { json, type ServedResponse } from '../../../net/rest/exchange.ts'
import { isTopicName, NO_CONTENT, reject, type Route } from '../call.ts'
import type { Config, ConfigOwner } from '../configs.ts'
import { changeConfigs, configsOf } from '../configs.ts'
import { Fields } from '../fields.ts'
import { brokersOf, requireBroker } from './clusters.ts'
import { type Cluster, type ClusterCall, type ClusterRoutes, listOf } from './resources.ts'
import { fetchMetadata } from '../../../client/admin/retries.ts'

/** The configuration sources, indexed by their number in DescribeConfigs. */
const SOURCES = [
  'UNKNOWN',
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
  'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'STATIC_BROKER_CONFIG',
  'DEFAULT_CONFIG',
  'DYNAMIC_BROKER_LOGGER_CONFIG',
]
const ALL_BROKERS: ConfigOwner = { kind: 'broker', name: '' }

export const CONFIG_ROUTES: ClusterRoutes = {
  'GET /topics/-/configs': async (call) => {
    const { topics } = await fetchMetadata(call.client, null)
    const names = topics.flatMap(({ name, isInternal }) => (isInternal ? [] : [name!])).toSorted()
    const owners = names.map((name) => ({ kind: 'topic' as const, name }))
    return listOf(call, 'TopicConfig', await listConfigs(call, owners))
  },
  'GET /brokers/-/configs': async (call) => {
    const requested = (await brokersOf(call)).map(({ nodeId }) =>
      listConfigs(call, [{ kind: 'broker', name: `${nodeId}` }]),
    )
    return listOf(call, 'BrokerConfig', (await Promise.all(requested)).flat())
  },
  ...routesAt('/topics/{topic}/configs', (_, name) =>
    isTopicName(name)
      ? { kind: 'topic', name }
      : reject(40403, `The topic ${name} does not exist.`),
  ),
  ...routesAt('/brokers/{id}/configs', async (call, id) => {
    return { kind: 'broker', name: `${(await requireBroker(call, id)).nodeId}` }
  }),
  ...routesAt('/broker-configs', () => ALL_BROKERS),
}

function routesAt(
  path: string,
  ownerOf: (call: ClusterCall, name: string) => ConfigOwner | Promise<ConfigOwner>,
): ClusterRoutes {
  const route =
    (
      serve: (call: ClusterCall, owner: ConfigOwner, name: string) => Promise<ServedResponse>,
    ): Route<ClusterCall> =>
    async (call, ...values) =>
      serve(call, await ownerOf(call, values[0] ?? ''), values.at(-1) ?? '')
  return {
    [`GET ${path}`]: route(async (call, owner) =>
      listOf(call, kindOf(owner), await listConfigs(call, [owner])),
    ),
    [`POST ${path}:alter`]: route((call, owner) => {
      const body = Fields.of(call.request.body).only('data', 'validate_only')
      const changes = body.requireObjects('data').map((entry) => ({
        name: entry.requireText('name'),
        value: entry.text('value') ?? null,
        isDeleted: entry.word('operation', ['SET', 'DELETE']) === 'DELETE',
      }))
      return change(call, owner, changes, body.flag('validate_only'))
    }),
    [`GET ${path}/{name}`]: route(async ({ client, cluster }, owner, name) => {
      const [configs] = await configsOf(client, [owner])
      return json(configJson(cluster, owner, requireConfig(configs!, name)))
    }),
    [`PUT ${path}/{name}`]: route((call, owner, name) => {
      const value = Fields.of(call.request.body).only('value').text('value') ?? null
      return change(call, owner, [{ name, value, isDeleted: false }])
    }),
    [`DELETE ${path}/{name}`]: route((call, owner, name) =>
      change(call, owner, [{ name, value: null, isDeleted: true }]),
    ),
  }
}

async function change(
  { client }: ClusterCall,
  owner: ConfigOwner,
  changes: readonly ConfigChange[],
  validateOnly?: boolean,
): Promise<ServedResponse> {
  // For cluster-wide defaults, Kafka lists only the keys that are set, so names cannot be checked.
  if (owner !== ALL_BROKERS) {
    const [configs] = await configsOf(client, [owner])
    for (const { name } of changes) requireConfig(configs!, name)
  }
  await changeConfigs(client, owner, changes, validateOnly)
  return NO_CONTENT
}

function requireConfig(configs: readonly Config[], name: string): Config {
  return (
    configs.find((one) => one.name === name) ??
    reject(404, `The configuration ${name} was not found.`)
  )
}

async function listConfigs(call: ClusterCall, owners: readonly ConfigOwner[]): Promise<object[]> {
  const all = await configsOf(call.client, owners)
  return owners.flatMap((owner, i) =>
    all[i]!.map((config) => configJson(call.cluster, owner, config)),
  )
}

function kindOf(owner: ConfigOwner): string {
  if (owner === ALL_BROKERS) return 'ClusterConfig'
  return owner.kind === 'topic' ? 'TopicConfig' : 'BrokerConfig'
}

function configJson(cluster: Cluster, owner: ConfigOwner, config: Config): object {
  const { name, value, readOnly, isSensitive, configSource, synonyms } = config
  const { kind } = owner
  const source = sourceOf(configSource)
  const own =
    owner === ALL_BROKERS
      ? {
          ...cluster.resource(kindOf(owner), ['broker-configs', name], `/broker-config=${name}`),
          config_type: 'BROKER',
        }
      : {
          ...cluster.resource(
            kindOf(owner),
            [`${kind}s`, owner.name, 'configs', name],
            `/${kind}=${owner.name}/config=${name}`,
          ),
          ...(kind === 'topic' ? { topic_name: owner.name } : { broker_id: Number(owner.name) }),
        }
  return {
    ...own,
    name,
    value,
    is_default: source === 'DEFAULT_CONFIG',
    is_read_only: readOnly,
    is_sensitive: isSensitive,
    source,
    synonyms: synonyms.map((one) => ({ ...one, source: sourceOf(one.source) })),
  }
}

function sourceOf(number: number): string {
  return SOURCES[number] ?? 'UNKNOWN'
}
