// Checks whether this broker supports the consumer group protocol (KIP-848).
import { GROUP_VERSION } from '../../controller/features.ts'
import type { Node } from '../dispatch/node.ts'
import { offersFeature } from '../dispatch/release-cap.ts'

export function servesConsumerGroups(node: Node): boolean {
  const protocols = node.groups.settings().broker['group.coordinator.rebalance.protocols']
  return protocols.includes('consumer') && offersFeature(node, GROUP_VERSION)
}
