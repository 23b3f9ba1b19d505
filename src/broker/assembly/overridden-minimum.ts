// A cluster that keeps eligible leader replicas (KIP-966) takes min.insync.replicas into its
// metadata when it begins. Whoever changes the settings file afterwards would believe that it has
// an effect.
import type { BrokerConfig } from '../../config/load.ts'
import { keepsEligibleLeaders } from '../controller/features.ts'
import { type MetadataImage, RESOURCE_BROKER } from '../controller/image.ts'

const KEY = 'min.insync.replicas'

export function tellOfMinimum(
  config: BrokerConfig,
  image: MetadataImage,
  warn: (line: string) => void,
): void {
  const inCluster = image.config(RESOURCE_BROKER, '').get(KEY)
  const isNamed = config.sourceOf(KEY) !== 'default'
  if (!isNamed || inCluster === undefined || inCluster === config.text(KEY)) return
  if (!keepsEligibleLeaders(image)) return
  warn(
    `${KEY}=${config.text(KEY)} of the settings has no effect: the metadata of the cluster has ` +
      `${inCluster}, and kafka-configs.sh alters it there, for all brokers at once`,
  )
}
