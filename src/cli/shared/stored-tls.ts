// Loads the TLS settings of a local broker's listener, for the add-ons and commands that share
// them.
import { layersOnDisk } from '../../broker/lifecycle/stored-layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { ServerTls } from '../../net/tls-server.ts'
import { storeReader } from '../../security/configured-stores.ts'
import { serverTls, startupTls } from '../../security/listener-tls.ts'
import type { CommandContext } from './context.ts'

/**
 * Uses the dynamic configs from the metadata log if they are readable, and the static ones
 * otherwise. Throws StoreError.
 */
export function storedTls(
  { fs }: Pick<CommandContext, 'fs'>,
  config: BrokerConfig,
  listener: string,
): ServerTls {
  return serverTls(startupTls(layersOnDisk(fs, config), listener, storeReader(fs)).tls)
}
