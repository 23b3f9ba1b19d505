// Helpers for communication between nodes: which listeners they use, and whether any connection is
// secured.
import type { BrokerConfig } from './load.ts'

/**
 * Returns the name of the inter-broker listener. As in Apache Kafka, it defaults to
 * security.inter.broker.protocol if inter.broker.listener.name is not set.
 */
export function interBrokerListener(config: BrokerConfig): string {
  const name = config.get('inter.broker.listener.name')
  return (name ?? config.get('security.inter.broker.protocol')).toUpperCase()
}

/** Returns the name of the listener that nodes use to connect to controllers. */
export function controllerListener(config: BrokerConfig): string | undefined {
  return config.get('controller.listener.names')?.[0]?.toUpperCase()
}

/**
 * Returns true if this node is both a broker and a controller, and controller.quorum.voters lists
 * no more than one voter.
 */
export function isSelfContained(config: BrokerConfig): boolean {
  const roles = config.get('process.roles')
  const isCombined = roles === null || (roles.includes('broker') && roles.includes('controller'))
  return isCombined && config.get('controller.quorum.voters').length < 2
}

/**
 * Returns true for a self-contained node without a controller listener, which other nodes cannot
 * join.
 */
export function isStandalone(config: BrokerConfig): boolean {
  return isSelfContained(config) && !config.listeners.some(({ isController }) => isController)
}

/** Returns true if any incoming or outgoing connection of this node uses TLS or SASL. */
export function needsSecurity(config: BrokerConfig): boolean {
  const others = [controllerListener(config), interBrokerListener(config)]
  const protocols = [
    ...config.listeners.map(({ protocol }) => protocol),
    ...others.map((name) => config.protocols.get(name ?? '')),
  ]
  return protocols.some((protocol) => protocol !== undefined && protocol !== 'PLAINTEXT')
}
