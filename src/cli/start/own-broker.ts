// A broker of this process that the process uses itself, as the MQTT port does: through memory,
// where no listener asks for a login.
import { systemClock } from '../../../base/clock.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import { startBroker } from '../../broker/local-broker.ts'
import { interBrokerListener } from '../../config/inter-broker.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Address, Network, Socket, SocketEvents } from '../../net/network.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import { InsideNetwork } from '../../net/inside-network.ts'
import type { StartBroker } from './command.ts'

export interface OwnBroker {
  readonly startBroker: StartBroker
  /** Connects to the broker. */
  readonly network: Network
  /** Hands a connection to the broker's listener at that port. */
  accept(socket: Socket, port: number): SocketEvents | undefined
  /** undefined before the start. */
  parts(): BrokerInternals | undefined
}

/** `watch` is told the parts of the broker before they start. */
export function ownBroker(watch?: (parts: BrokerInternals) => void): OwnBroker {
  const tcp = tcpNetwork()
  const network = new InsideNetwork(tcp, systemClock(), 0)
  // Other nodes are other processes, also where their ports have the same numbers as those here.
  const outer: Network = { ...network.outer, connect: tcp.connect.bind(tcp) }
  let parts: BrokerInternals | undefined
  return {
    startBroker: (options) =>
      startBroker(options, outer, (made) => {
        parts = made
        watch?.(made)
      }),
    network: network.inner,
    accept: (socket, port) => network.accept(socket, port),
    parts: () => parts,
  }
}

const WILDCARDS: readonly string[] = ['', '0.0.0.0', '::']

/** How a client in this process reaches every broker of the cluster, beginning `here`. `listener`
 * is the started broker's one for clients. Others are asked on the listener between brokers, for
 * which this node has a login. */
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
      // The own broker advertises an address for others, which may lead nowhere from here.
      if (other === undefined) own.network.connect(here, events, connected)
      else parts.toBrokers.connect(other, events, connected)
    },
  }
}

/** The address on `listener` of the broker that advertises an address to clients. undefined: no
 * other broker advertises it. */
export function otherBroker(
  { id, metadata }: BrokerInternals,
  listener: string,
  { host, port }: Address,
): Address | undefined {
  const found = [...metadata.image().brokers].filter(([, { endpoints }]) =>
    [...endpoints.values()].some((one) => one.host === host && one.port === port),
  )
  if (found.some(([brokerId]) => brokerId === id)) return undefined
  // A broker that has gone stays registered, and another one may have its address by now.
  const [, broker] = found.find(([, { fenced }]) => !fenced) ?? found[0] ?? []
  return broker && (broker.endpoints.get(listener) ?? { host, port })
}
