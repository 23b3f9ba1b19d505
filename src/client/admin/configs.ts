// Reads and changes the configuration of topics, brokers and other resources.
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { ListConfigResources } from '../../../protocol/api/74-list-config-resources.ts'
import {
  CONFIG_OPERATION,
  CONFIG_SOURCE,
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_TOPIC,
} from '../../../protocol/codes.ts'
import { api, array, bool, int16, int32, int8, string } from '../../../protocol/schema/index.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import type { AdminResult } from './requests.ts'
import { persist, sendAdmin } from './retries.ts'

export type DescribedConfigs = ResponseOf<typeof DescribeConfigs>['results'][number]

export interface ConfigChange {
  readonly name: string
  readonly value: string | null
  /** Whether to restore the default. Default: true if `value` is null. */
  readonly isDeleted?: boolean
}

interface DescribeOptions {
  /** Default: all keys. */
  readonly keys?: readonly string[] | null
  readonly includeSynonyms?: boolean
  readonly includeDocumentation?: boolean
  /** The broker that describes a topic, with its own defaults. Default: any broker. */
  readonly node?: number
}

/**
 * Version 0 of DescribeConfigs, the only version that Apache Kafka 0.11 and 1.0 support. It is
 * defined here because `protocol/` has only the versions of Apache Kafka 4.
 */
const DescribeConfigsV0 = api(32, 'DescribeConfigs', {
  versions: '0',
  flexible: 'none',
  request: {
    resources: array({
      resourceType: int8,
      resourceName: string,
      configurationKeys: array(string).nullable(),
    }),
  },
  response: {
    throttleTimeMs: int32,
    results: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
      configs: array({
        name: string,
        value: string.nullable(),
        readOnly: bool,
        isDefault: bool,
        isSensitive: bool,
      }),
    }),
  },
})

/** Describes resources of one type, but at most one broker. The caller must check for errors. */
export async function describeConfigs(
  client: Client,
  resourceType: number,
  names: readonly string[],
  options: DescribeOptions = {},
): Promise<readonly DescribedConfigs[]> {
  if (names.length === 0) return []
  return persist(client, () => sendDescribe(client, resourceType, names, options))
}

async function sendDescribe(
  client: Client,
  resourceType: number,
  names: readonly string[],
  { keys: configurationKeys = null, node, ...details }: DescribeOptions,
): Promise<readonly DescribedConfigs[]> {
  const resources = names.map((resourceName) => ({ resourceType, resourceName, configurationKeys }))
  const link = await client.link(node ?? nodeOf(resourceType, names[0]!))
  if (link.range(DescribeConfigs)?.max !== 0) {
    return (await link.call({ api: DescribeConfigs, draft: { resources, ...details } })).results
  }
  const { results } = await link.call({ api: DescribeConfigsV0, draft: { resources } })
  const own = resourceType === RESOURCE_TOPIC ? CONFIG_SOURCE.topic : CONFIG_SOURCE.static
  return results.map((result) => ({
    ...result,
    configs: result.configs.map(({ isDefault, ...config }) => {
      const configSource = isDefault ? CONFIG_SOURCE.default : own
      return { ...config, configSource, synonyms: [], configType: 0, documentation: null }
    }),
  }))
}

export function describeTopicConfigs(
  client: Client,
  topics: readonly string[],
  keys: readonly string[] | null = null,
): Promise<readonly DescribedConfigs[]> {
  return describeConfigs(client, RESOURCE_TOPIC, topics, { keys })
}

/** Applies all changes or none. Requires Apache Kafka 2.3. */
export async function alterConfigs(
  client: Client,
  [resourceType, resourceName]: readonly [type: number, name: string],
  changes: readonly ConfigChange[],
  validateOnly = false,
): Promise<AdminResult> {
  const resources = [{ name: resourceName, changes }]
  return (await alterResources(client, resourceType, resources, validateOnly))[0]!
}

/** Like `alterConfigs`, for several resources of one type, but at most one broker. */
export async function alterResources(
  client: Client,
  resourceType: number,
  wanted: readonly { readonly name: string; readonly changes: readonly ConfigChange[] }[],
  validateOnly = false,
): Promise<ResponseOf<typeof IncrementalAlterConfigs>['responses']> {
  const resources = wanted.map(({ name: resourceName, changes }) => {
    const configs = changes.map(({ name, value, isDeleted = value === null }) => {
      return { name, value, configOperation: CONFIG_OPERATION[isDeleted ? 'delete' : 'set'] }
    })
    return { resourceType, resourceName, configs }
  })
  // Any broker forwards the change, but among controllers only the active one accepts it.
  const isDirect = await client.isControllerBootstrap()
  const to = isDirect ? 'controller' : nodeOf(resourceType, wanted[0]!.name)
  return (await sendAdmin(client, IncrementalAlterConfigs, { resources, validateOnly }, { to }))
    .responses
}

export function alterTopicConfigs(
  client: Client,
  topic: string,
  changes: readonly ConfigChange[],
): Promise<AdminResult> {
  return alterConfigs(client, [RESOURCE_TOPIC, topic], changes)
}

/** Only a node itself knows its own configuration. */
function nodeOf(resourceType: number, name: string): number | 'any' {
  const isNode = resourceType === RESOURCE_BROKER || resourceType === RESOURCE_BROKER_LOGGER
  return isNode && /^\d+$/.test(name) ? Number(name) : 'any'
}

/** Lists the resources of a type that have a configuration, such as groups. */
export async function listConfigResources(client: Client, type: number) {
  const response = await sendAdmin(client, ListConfigResources, { resourceTypes: [type] })
  return { ...response, names: response.configResources.map(({ resourceName }) => resourceName) }
}
