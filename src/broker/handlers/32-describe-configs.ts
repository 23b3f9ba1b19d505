// DescribeConfigs: returns configuration values with their sources and synonyms (KIP-133, KIP-226,
// KIP-569). It covers topics, brokers, groups, client metrics subscriptions and the root logger.
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { defaultError, errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import {
  describeBrokerConfigs,
  describeClientMetricsConfigs,
  type DescribedConfig,
  describeGroupConfigs,
  describeTopicConfigs,
} from '../../config/describe.ts'
import { throttleKeys } from '../../config/keys/quota.ts'
import type { ConfigLayers } from '../../config/layers.ts'
import { ROOT_LOGGER } from '../../telemetry/root-logger.ts'
import { invalidTopicName } from '../controller/topic-name.ts'
import {
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../controller/image.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize, authorizeOnCluster } from './security/permissions.ts'
import { serveInquiry } from './configs/inquiry.ts'

type Request = RequestOf<typeof DescribeConfigs>
type Resource = Request['resources'][number]
type Response = ResponseDraft<typeof DescribeConfigs>
type Result = Response['results'][number]
type Entry = Result['configs'][number]
type Context = RequestContext<Response>
/**
 * Widens `source` and `type`, because the root logger uses values that no configuration key has.
 */
type Described = Omit<DescribedConfig, 'source' | 'type'> & Record<'source' | 'type', number>

export const describeConfigs = handle(
  DescribeConfigs,
  '1-4',
  (context: Context, request: Request) => {
    const inquiry = serveInquiry(context, request)
    if (inquiry !== undefined) return inquiry
    const described: Result[] = []
    const rejected: Result[] = []
    for (const resource of request.resources) {
      const denial = denialOf(context, resource)
      const { resourceType, resourceName } = resource
      if (denial === undefined) described.push(describe(context, request, resource))
      else rejected.push({ ...denial, resourceType, resourceName, configs: [] })
    }
    return { throttleTimeMs: 0, results: [...described, ...rejected] }
  },
)

function describe(context: Context, request: Request, resource: Resource): Result {
  const found = describeResource(context, resource)
  const { resourceType, resourceName, configurationKeys: keys } = resource
  if ('errorCode' in found) return { ...found, resourceType, resourceName, configs: [] }
  // An empty list of keys means all of them, as null does.
  const isAll = keys === null || keys.length === 0
  const wanted = isAll ? found : found.filter(({ name }) => keys.includes(name))
  // For a logger, Apache Kafka returns an empty documentation string even if none was requested.
  const includeDocumentation =
    request.includeDocumentation || resourceType === RESOURCE_BROKER_LOGGER
  const details = { ...request, includeDocumentation }
  const configs = wanted.map((config) => entry(config, details))
  return { errorCode: errors.NONE, errorMessage: '', resourceType, resourceName, configs }
}

/**
 * Returns the authorization error, if any. Topics and groups have their own ACLs. All other
 * resources need permission on the cluster.
 */
function denialOf(
  context: Context,
  { resourceType, resourceName }: Resource,
): ResourceError | undefined {
  if (resourceType === RESOURCE_TOPIC) {
    if (authorize(context, 'DESCRIBE_CONFIGS', 'TOPIC', resourceName)) return undefined
    return defaultError('TOPIC_AUTHORIZATION_FAILED')
  }
  if (resourceType === RESOURCE_GROUP) {
    if (authorize(context, 'DESCRIBE_CONFIGS', 'GROUP', resourceName)) return undefined
    return defaultError('GROUP_AUTHORIZATION_FAILED')
  }
  if (authorizeOnCluster(context, 'DESCRIBE_CONFIGS')) return undefined
  return defaultError('CLUSTER_AUTHORIZATION_FAILED')
}

interface ResourceError {
  readonly errorCode: number
  readonly errorMessage: string | null
}

function describeResource(
  context: Context,
  { resourceType, resourceName }: Resource,
): readonly Described[] | ResourceError {
  const { node } = context
  const image = node.metadata.image()
  const layers = node.configLayers()
  switch (resourceType) {
    case RESOURCE_TOPIC:
      if (invalidTopicName(resourceName) !== undefined) {
        return resourceError(
          errors.INVALID_TOPIC_EXCEPTION,
          `Invalid topic name '${resourceName}'.`,
        )
      }
      if (!image.topicsByName.has(resourceName)) {
        return { errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: '' }
      }
      return describeTopicConfigs(layers, image.config(RESOURCE_TOPIC, resourceName))
    case RESOURCE_BROKER:
      return describeBroker(node.id, layers, resourceName)
    case RESOURCE_BROKER_LOGGER:
      if (!isOwnId(node.id, resourceName)) return wrongBroker(node.id, resourceName)
      return [describeRootLogger(node.logger.rootLevel)]
    case RESOURCE_GROUP:
      if (resourceName === '')
        return resourceError(errors.INVALID_REQUEST, 'The group name must not be empty.')
      return describeGroupConfigs(layers, image.config(RESOURCE_GROUP, resourceName))
    case RESOURCE_CLIENT_METRICS:
      if (resourceName === '')
        return resourceError(
          errors.INVALID_REQUEST,
          'The client metrics subscription name must not be empty.',
        )
      return describeClientMetricsConfigs(image.config(RESOURCE_CLIENT_METRICS, resourceName))
    default:
      return resourceError(errors.INVALID_REQUEST, `Unsupported resource type ${resourceType}.`)
  }
}

function describeBroker(
  id: number,
  layers: ConfigLayers,
  name: string,
): DescribedConfig[] | ResourceError {
  if (name === '') return describeBrokerConfigs(layers, false)
  if (!isOwnId(id, name)) return wrongBroker(id, name)
  return describeBrokerConfigs(layers, true).map(withoutThrottleDefault)
}

/** Apache Kafka does not list the default of a replication throttle among its synonyms. */
function withoutThrottleDefault(config: DescribedConfig): DescribedConfig {
  if (!Object.hasOwn(throttleKeys, config.name)) return config
  const synonyms = config.synonyms.filter(({ source }) => source !== CONFIG_SOURCE.default)
  return { ...config, synonyms }
}

const UNKNOWN_TYPE = 0

function describeRootLogger(level: string): Described {
  return {
    name: ROOT_LOGGER,
    value: level,
    isReadOnly: false,
    source: CONFIG_SOURCE.brokerLogger,
    isSensitive: false,
    synonyms: [],
    type: UNKNOWN_TYPE,
    documentation: '',
  }
}

function isOwnId(id: number, name: string): boolean {
  return /^-?\d+$/.test(name) && Number(name) === id
}

function wrongBroker(id: number, name: string): ResourceError {
  return resourceError(
    errors.INVALID_REQUEST,
    `Unexpected broker ID '${name}': this is broker ${id}. Send the request to the broker ` +
      'that it describes.',
  )
}

function resourceError(errorCode: number, errorMessage: string): ResourceError {
  return { errorCode, errorMessage }
}

function entry(config: Described, request: Request): Entry {
  return {
    name: config.name,
    value: config.value,
    readOnly: config.isReadOnly,
    configSource: config.source,
    isSensitive: config.isSensitive,
    synonyms: request.includeSynonyms ? config.synonyms : [],
    configType: config.type,
    documentation: request.includeDocumentation ? config.documentation : null,
  }
}
