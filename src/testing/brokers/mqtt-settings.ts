// Reads the settings of an MQTT port from the running broker, for the fixture and `samsa start`.
import { ALL_PERMISSIONS, type Guard } from '../../addons/mqtt/guard.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import { CLUSTER_NAME } from '../../broker/controller/authorizer.ts'
import { effectiveValue } from '../../config/layers.ts'
import { javaAddress } from '../../net/java-address.ts'

/** Derives a device's permissions from the broker's ACLs. */
export function permissionsFrom(parts: () => BrokerInternals | undefined): Guard['rightsOf'] {
  return (principal, host) => {
    const rights = parts()?.authorizer?.permissionsOf(principal, javaAddress(host))
    if (rights === undefined) return ALL_PERMISSIONS
    return {
      mayWrite: (topic) => rights.may('WRITE', 'TOPIC', topic),
      mayRead: (topic) => rights.may('READ', 'TOPIC', topic),
      maySeeStatistics: () => rights.may('DESCRIBE', 'CLUSTER', CLUSTER_NAME),
      mayCreate: (topic) =>
        rights.has('CREATE', 'CLUSTER', CLUSTER_NAME) || rights.may('CREATE', 'TOPIC', topic),
    }
  }
}

export function messageMaxBytesOf(parts: BrokerInternals): number {
  return effectiveValue(parts.configLayers(), 'message.max.bytes')
}
