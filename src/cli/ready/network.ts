// Connects `samsa ready` to a TLS listener. The broker's certificate is not verified, because the
// command only checks whether requests are served.
import type { Listener } from '../../config/listeners.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Network } from '../../net/network.ts'
import { securedNetwork } from '../../security/secured-network.ts'
import { StoreError } from '../../security/stores.ts'
import type { CommandContext } from '../shared/context.ts'
import { storedTls } from '../shared/stored-tls.ts'

/**
 * Returns a network that connects to the listener over TLS. It presents the broker's own
 * certificate as the client certificate, in case the listener requires one.
 */
export async function readyNetwork(
  context: CommandContext,
  config: BrokerConfig,
  { name }: Listener,
): Promise<Network> {
  try {
    const tls = { ...storedTls(context, config, name), checksHost: false, acceptsAll: true }
    return securedNetwork(await context.network(), { tls: () => tls, login: undefined }, context)
  } catch (error) {
    throw error instanceof StoreError ? usageFailure(`${name}: ${error.message}.`) : error
  }
}
