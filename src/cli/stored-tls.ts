// The TLS settings with which a listener of this machine's broker starts, for what runs beside it.
import { layersOnDisk } from '../assembly/stored-layers.ts'
import { type ConfigLayers, staticLayers } from '../config/layers.ts'
import { listenerValues } from '../config/listener-values.ts'
import type { BrokerConfig } from '../config/load.ts'
import type { ServerTls } from '../net/tls-server.ts'
import { storeReader } from '../security/configured-stores.ts'
import { listenerTls, serverTls } from '../security/listener-tls.ts'
import { StoreError } from '../security/stores.ts'
import type { CommandContext } from './context.ts'

/** Those of AlterConfigs where they can be read, else the configured ones. Throws StoreError. */
export function storedTls(
  { fs }: Pick<CommandContext, 'fs'>,
  config: BrokerConfig,
  listener: string,
): ServerTls {
  const by = (layers: ConfigLayers): ServerTls =>
    serverTls(listenerTls(listenerValues(layers, listener), storeReader(fs)))
  try {
    return by(layersOnDisk(fs, config))
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    return by(staticLayers(config))
  }
}
