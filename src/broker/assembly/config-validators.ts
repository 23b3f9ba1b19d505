// Adapts the validation rules in src/config to the callbacks that the controller defines, so that
// the rules and the controller do not depend on each other.
import { validateClientMetricsConfigs } from '../../config/client-metrics.ts'
import { describeTopicConfigs, type DescribedConfig } from '../../config/describe.ts'
import { validateBrokerConfigs, validateOtherBrokerConfigs } from '../../config/dynamic.ts'
import { validateGroupConfigs } from '../../config/group.ts'
import { brokerKey, groupKey, topicKey } from '../../config/keys/index.ts'
import type { Key } from '../../config/keys/key.ts'
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import { topicConfig, validateTopicConfigs } from '../../config/topic.ts'
import { type ApiError, apiError } from '../controller/api-error.ts'
import {
  RESOURCE_BROKER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../controller/image.ts'
import type { ConfigValidators } from '../controller/validators.ts'
import { errors } from '../../../protocol/errors.ts'

export function configValidators(layers: () => ConfigLayers): ConfigValidators {
  return {
    validate: ({ type, name }, after) => validateResource(layers(), { type, name }, after),
    isList: (type, name) => keyOf(type, name)?.kind === 'list',
    defaultValue: (type, name) => keyOf(type, name)?.defaultValue ?? undefined,
    effectiveTopicConfigs: (overrides) =>
      describeTopicConfigs(layers(), overrides).map((config: DescribedConfig) => ({
        name: config.name,
        value: config.value,
        readOnly: config.isReadOnly,
        configSource: config.source,
        isSensitive: config.isSensitive,
      })),
    defaultPartitions: () => effectiveValue(layers(), 'num.partitions'),
    defaultReplicationFactor: () => effectiveValue(layers(), 'default.replication.factor'),
    staticMinInsyncReplicas: () => layers().broker.get('min.insync.replicas'),
    uncleanLeaderElection: (overrides) =>
      topicConfig(layers(), overrides)['unclean.leader.election.enable'],
  }
}

function validateResource(
  layers: ConfigLayers,
  { type, name }: { type: number; name: string },
  after: ReadonlyMap<string, string>,
): ApiError | undefined {
  switch (type) {
    case RESOURCE_TOPIC:
      return toApiError(validateTopicConfigs(layers, after), errors.INVALID_CONFIG)
    case RESOURCE_BROKER: {
      const isOfOther = name !== '' && Number(name) !== layers.broker.nodeId
      const message = isOfOther
        ? validateOtherBrokerConfigs(after)
        : validateBrokerConfigs(layers, after, name !== '')
      return toApiError(message, errors.INVALID_REQUEST)
    }
    case RESOURCE_GROUP:
      return toApiError(validateGroupConfigs(layers, after), errors.INVALID_CONFIG)
    case RESOURCE_CLIENT_METRICS: {
      const found = validateClientMetricsConfigs(name, after)
      const code = found?.kind === 'request' ? errors.INVALID_REQUEST : errors.INVALID_CONFIG
      return toApiError(found?.message, code)
    }
    default:
      return apiError(
        errors.INVALID_REQUEST,
        `Resource type ${type} does not support configuration.`,
      )
  }
}

function toApiError(message: string | undefined, code: number): ApiError | undefined {
  return message === undefined ? undefined : apiError(code, message)
}

function keyOf(type: number, name: string): Key | undefined {
  if (type === RESOURCE_TOPIC) return topicKey(name)
  if (type === RESOURCE_GROUP) return groupKey(name)
  return type === RESOURCE_BROKER ? brokerKey(name) : undefined
}
