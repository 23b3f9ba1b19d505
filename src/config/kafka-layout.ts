// Adapts a tutorial's configuration in a folder of `samsa kafka-home`. In the Kafka 3 layout, a
// controller-only node stands in for ZooKeeper, and zookeeper.connect is its address.
import { usageFailure } from '../../base/start-failure.ts'
import { needsSecurity } from './inter-broker.ts'
import type { BrokerConfig } from './load.ts'
import type { BrokerValues } from './shortcuts.ts'

/** The folder's launcher sets samsa.kafka.layout, so that it also applies to a tutorial's files. */
export const LAYOUT_VARIABLE = 'SAMSA_KAFKA_LAYOUT'
/**
 * The variable in which kafka-server-start.sh passes the path of server.log. Its name does not
 * start with SAMSA_ or KAFKA_, because such variables are read as configuration keys.
 */
export const SERVER_LOG_VARIABLE = 'SERVER_LOG_OF_SAMSA'
export const STAND_IN_NODE_ID = 10_000
export const ZOOKEEPER_PORT = 2181

/** Whether this node is the controller that stands in for ZooKeeper, or one of its brokers. */
export function usesStandIn(config: BrokerConfig): boolean {
  if (config.get('samsa.kafka.layout') !== '3') return false
  return config.get('controller.quorum.voters')[0]?.startsWith(`${STAND_IN_NODE_ID}@`) === true
}

/** Returns the first HOST:PORT of a ZooKeeper connection string. Throws StartFailure. */
export function standInAddress(text: string, origin: string): string {
  const [, host, port = ZOOKEEPER_PORT] =
    /^\s*(\[[^\]]+\]|[\w.-]*)(?::(\d+))?\s*(?:[,/]|$)/.exec(text) ?? []
  if (host === undefined || /^\d+$/.test(host) || Number(port) < 1 || Number(port) > 65_535) {
    throw usageFailure(`Invalid value '${text}' for ${origin}: expected HOST:PORT.`)
  }
  return `${host || 'localhost'}:${port}`
}

/** Returns the settings of a node whose only controller is the stand-in at `address`. */
export function standInValues(role: 'broker' | 'controller', address: string): BrokerValues {
  return {
    'process.roles': role,
    'controller.listener.names': 'ZOOKEEPER',
    'controller.quorum.voters': `${STAND_IN_NODE_ID}@${address}`,
  }
}

/** The controller decides on users and ACLs, and the stand-in authenticates nobody. */
export function mayTrustStandIn(config: BrokerConfig): boolean {
  return !needsSecurity(config) && config.get('authorizer.class.name') === ''
}

/**
 * Returns the settings that the layout changes, and the prefixes of the keys in `removed` that it
 * has handled. `removed` has the user's values for keys that Kafka 4 has removed.
 */
export function layoutChanges(config: BrokerConfig, removed: ReadonlyMap<string, string>) {
  const isKafka3 = config.get('samsa.kafka.layout') === '3'
  const isDefault = ['default', 'profile'].includes(config.sourceOf('listeners'))
  const oldPort = isKafka3 && isDefault ? removed.get('port')?.trim() : undefined
  const listeners = config.listeners.map(({ name, host, port, advertised }) => {
    // The parsed host is also empty for 0.0.0.0, which keeps its meaning.
    const isOmitted = isDefault || config.explicit.get('listeners')!.includes(`://:${port}`)
    const isLocal = ['localhost', '127.0.0.1', '::1'].includes(advertised?.host ?? 'localhost')
    const bound = host || (isOmitted && isLocal ? 'localhost' : '')
    return `${name}://${bound.includes(':') ? `[${bound}]` : bound}:${oldPort ?? port}`
  })
  const values: BrokerValues = { listeners: listeners.join(',') }
  const handled = oldPort === undefined ? [] : ['port']
  const connect = removed.get('zookeeper.connect')?.trim()
  const isKRaft = config.explicit.has('process.roles') || config.get('controller.listener.names')
  if (!isKafka3 || !connect || isKRaft || !mayTrustStandIn(config)) return { values, handled }
  const joined = standInValues('broker', standInAddress(connect, 'zookeeper.connect'))
  return { values: { ...values, ...joined }, handled: [...handled, 'zookeeper.connect'] }
}
