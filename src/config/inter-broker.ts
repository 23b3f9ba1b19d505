// The listener on which brokers reach each other, and whether any connection of a node is secured.
import type { BrokerConfig } from './load.ts'

/** By name; without inter.broker.listener.name it is called after its protocol, as in Apache Kafka.
 * */
export function interBrokerListener(config: BrokerConfig): string {
  const name = config.get('inter.broker.listener.name')
  return (name ?? config.get('security.inter.broker.protocol')).toUpperCase()
}

/** The listener on which nodes reach controllers, by name. */
export function controllerListener(config: BrokerConfig): string | undefined {
  return config.get('controller.listener.names')?.[0]?.toUpperCase()
}

/** Broker and the only controller: it needs no other node. */
export function isFirstNode(config: BrokerConfig): boolean {
  const roles = config.get('process.roles')
  const isCombined = roles === null || (roles.includes('broker') && roles.includes('controller'))
  return isCombined && config.get('controller.quorum.voters').length < 2
}

/** Without a port for them no other nodes can join. */
export function isAlone(config: BrokerConfig): boolean {
  return isFirstNode(config) && !config.listeners.some(({ isController }) => isController)
}

/** False where all clients and other nodes come and are reached without TLS and login. */
export function needsSecurity(config: BrokerConfig): boolean {
  const others = [controllerListener(config), interBrokerListener(config)]
  const protocols = [
    ...config.listeners.map(({ protocol }) => protocol),
    ...others.map((name) => config.protocols.get(name ?? '')),
  ]
  return protocols.some((protocol) => protocol !== undefined && protocol !== 'PLAINTEXT')
}
