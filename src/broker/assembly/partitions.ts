// Creates a broker's ReplicaManager from its configuration.
import { isSamePath } from '../../../storage/fs/path.ts'
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import { topicConfig } from '../../config/topic.ts'
import { type MetadataImage, RESOURCE_TOPIC } from '../controller/image.ts'
import { topicLimits } from '../partition/limits.ts'
import { ReplicaManager, type ReplicaManagerOptions } from '../partition/replica-manager.ts'
import { isrLimits } from './replication.ts'
import { brokerLimits, type BrokerEnvironment } from '../lifecycle/environment.ts'

interface PartitionsEnvironment extends BrokerEnvironment {
  readonly nodeId: number
  image(): MetadataImage
  layers(): ConfigLayers
}

export function partitionsOf(
  env: PartitionsEnvironment,
  hooks: Pick<
    ReplicaManagerOptions,
    | 'logDirectories'
    | 'moves'
    | 'directoryFailed'
    | 'isStarting'
    | 'wasDeleted'
    | 'fenced'
    | 'reopened'
  > & {
    isRegistered(): boolean
  },
): ReplicaManager {
  const { config, clock, scheduler, budgets } = env
  const limits = brokerLimits(config)
  return new ReplicaManager({
    ...env,
    ...hooks,
    onError: env.unexpected,
    tail: budgets.tail,
    shared: budgets.logs,
    producerIdExpirationMs: () => effectiveValue(env.layers(), 'producer.id.expiration.ms'),
    isCordoned: (path) =>
      effectiveValue(env.layers(), 'cordoned.log.dirs').some(
        (each) => each === '*' || isSamePath(each, path),
      ),
    repair: config.get('samsa.log.repair'),
    settingsOf: (image, topic) =>
      topicLimits(topicConfig(env.layers(), image.config(RESOURCE_TOPIC, topic)), limits),
    isrLimits: () =>
      hooks.isRegistered() ? [isrLimits(env.image(), config), clock.monotonic()] : undefined,
    settleSoon: (partition) => scheduler.dirty(partition),
  })
}
