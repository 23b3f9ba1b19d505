// A broker that add-ons in the same process, such as the MQTT port, connect to in memory and
// without authentication.
import { systemClock } from '../../../base/clock.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import { startBroker } from '../../broker/local-broker.ts'
import { interBrokerListener } from '../../config/inter-broker.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Address, Network, Socket, SocketEvents } from '../../net/network.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import { InsideNetwork } from '../../net/inside-network.ts'
import type { StartBroker } from './running-broker.ts'

export interface OwnBroker {
  readonly startBroker: StartBroker
  /** The in-memory network that connects to the broker. */
  readonly network: Network
  /** Passes a connection to the broker's listener on `port`. */
  accept(socket: Socket, port: number): SocketEvents | undefined
  /** Returns the broker's components, or undefined before it has started. */
  parts(): BrokerInternals | undefined
}

/** Creates the broker. `watch` is called with its components before they start. */
export function ownBroker(
  watch?: (parts: BrokerInternals) => void,
  tcp: Network = tcpNetwork(),
): OwnBroker {
  const network = new InsideNetwork(tcp, systemClock(), 0)
  // Always connect to other nodes over TCP, even if they use the same port numbers as this one.
  const outer: Network = { ...network.outer, connect: tcp.connect.bind(tcp) }
  let parts: BrokerInternals | undefined
  return {
    startBroker: (options) =>
      startBroker(options, outer, (created) => {
        parts = created
        watch?.(created)
      }),
    network: network.inner,
    accept: (socket, port) => network.accept(socket, port),
    parts: () => parts,
  }
}

export const WILDCARDS: readonly string[] = ['', '0.0.0.0', '::']

/**
 * Returns a bootstrap address and a connect function with which a client in this process reaches
 * every broker. The last parameter is this broker's client listener. Other brokers are reached on
 * the inter-broker listener, for which this node has credentials.
 */
export function toOwnCluster(
  own: OwnBroker,
  config: BrokerConfig,
  { host, port }: Address,
): { readonly here: Address; readonly connect: Network['connect'] } {
  const here = { host: WILDCARDS.includes(host) ? 'localhost' : host, port }
  return {
    here,
    connect: (advertised, events, connected) => {
      const parts = own.parts()!
      const other =
        advertised === here
          ? undefined
          : otherBroker(parts, interBrokerListener(config), advertised)
      // Connect to this broker in memory, because its advertised address may not be reachable from
      // here.
      if (other === undefined) return own.network.connect(here, events, connected)
      return parts.toBrokers.connect(other, events, connected)
    },
  }
}

/**
 * Finds the other broker that advertises this address, and returns its address on `listener`.
 * Returns undefined if this broker advertises the address, or if no broker does.
 */
export function otherBroker(
  { id, metadata }: BrokerInternals,
  listener: string,
  { host, port }: Address,
): Address | undefined {
  const found = [...metadata.image().brokers].filter(([, { endpoints }]) =>
    [...endpoints.values()].some((one) => one.host === host && one.port === port),
  )
  if (found.some(([brokerId]) => brokerId === id)) return undefined
  // Prefer an unfenced broker, because a stopped one stays registered and its address may have been
  // reused.
  const [, broker] = found.find(([, { fenced }]) => !fenced) ?? found[0] ?? []
  return broker && (broker.endpoints.get(listener) ?? { host, port })
}
