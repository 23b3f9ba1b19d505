// Warns when min.insync.replicas in the broker's settings has no effect. A cluster that uses
// eligible leader replicas (KIP-966) copies the value into its metadata when it is created, and
// ignores later edits to the settings file.
import type { BrokerConfig } from '../../config/load.ts'
import { keepsEligibleLeaders } from '../controller/features.ts'
import { type MetadataImage, RESOURCE_BROKER } from '../controller/image.ts'

const KEY = 'min.insync.replicas'

export function warnIfMinIsrOverridden(
  config: BrokerConfig,
  image: MetadataImage,
  warn: (line: string) => void,
): void {
  const inCluster = image.config(RESOURCE_BROKER, '').get(KEY)
  const isNamed = config.sourceOf(KEY) !== 'default'
  if (!isNamed || inCluster === undefined || inCluster === config.text(KEY)) return
  if (!keepsEligibleLeaders(image)) return
  warn(
    `${KEY}=${config.text(KEY)} in the broker's settings has no effect, because the cluster ` +
      `metadata sets it to ${inCluster}. Use kafka-configs.sh to change it for all brokers`,
  )
}
