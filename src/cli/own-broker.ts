// A broker of this process that the process uses itself, as the MQTT port does: through memory,
// where no listener asks for a login.
import { systemClock } from '../../base/clock.ts'
import type { BrokerParts } from '../broker/broker.ts'
import { startBroker } from '../broker/local-broker.ts'
import type { Network } from '../net/network.ts'
import { tcpNetwork } from '../net/tcp-network.ts'
import { InsideNetwork } from '../testing/inside-network.ts'
import type { StartBroker } from './start.ts'

export interface OwnBroker {
  readonly startBroker: StartBroker
  /** Connects to the broker. */
  readonly network: Network
  /** undefined before the start. */
  parts(): BrokerParts | undefined
}

export function ownBroker(): OwnBroker {
  const tcp = tcpNetwork()
  const network = new InsideNetwork(tcp, systemClock(), 0)
  // Other nodes are other processes, also where their ports have the same numbers as those here.
  const outer: Network = { ...network.outer, connect: tcp.connect.bind(tcp) }
  let parts: BrokerParts | undefined
  return {
    startBroker: (options) =>
      startBroker(options, outer, (made) => {
        parts = made
      }),
    network: network.inner,
    parts: () => parts,
  }
}
