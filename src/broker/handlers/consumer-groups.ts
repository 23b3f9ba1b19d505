// Checks whether this broker supports the consumer group protocol (KIP-848).
import { GROUP_VERSION } from '../controller/features.ts'
import type { Node } from './node.ts'

export function servesConsumerGroups({ groups, metadata }: Node): boolean {
  const protocols = groups.settings().broker['group.coordinator.rebalance.protocols']
  return protocols.includes('consumer') && metadata.image().features.has(GROUP_VERSION)
}
