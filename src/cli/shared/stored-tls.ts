// The TLS settings with which a listener of this machine's broker starts, for what runs beside it.
import { layersOnDisk } from '../../broker/assembly/stored-layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { ServerTls } from '../../net/tls-server.ts'
import { storeReader } from '../../security/configured-stores.ts'
import { serverTls, startingTls } from '../../security/listener-tls.ts'
import type { CommandContext } from '../context.ts'

/** Those of AlterConfigs where they can be read, else the configured ones. Throws StoreError. */
export function storedTls(
  { fs }: Pick<CommandContext, 'fs'>,
  config: BrokerConfig,
  listener: string,
): ServerTls {
  return serverTls(startingTls(layersOnDisk(fs, config), listener, storeReader(fs)).tls)
}
