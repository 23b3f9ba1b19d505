// The TLS settings of a listener: from keys of the configuration, and the stores that they name, to
// what a handshake needs. Messages are sentences for people and hold no secret.
import { type ConfigLayers, staticLayers } from '../config/layers.ts'
import { type ListenerValue, listenerValues } from '../config/listener-values.ts'
import type { ClientTls } from '../net/tls-network.ts'
import type { ServerTls } from '../net/tls-server.ts'
import { clientTls, type ReadFile, stampOf, usable } from './configured-stores.ts'
import { StoreError } from './stores.ts'

/** A node connects to a listener of other nodes with the settings of its own one of that name. */
export type ListenerTls = ClientTls & Pick<ServerTls, 'clientCertificate'>

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const

/** It has no key where none is configured: a node that only connects may do without. Throws
 * StoreError with a whole sentence. */
function listenerTls(value: ListenerValue, read: ReadFile): ListenerTls {
  const stores = clientTls(value, read)
  const versions = VERSIONS.filter((version) => value('ssl.enabled.protocols').includes(version))
  const [minVersion, maxVersion] = [versions[0], versions.at(-1)]
  if (minVersion === undefined || maxVersion === undefined) {
    throw new StoreError(`ssl.enabled.protocols names none of ${VERSIONS.join(', ')}`)
  }
  const hasStore = (value('ssl.keystore.key') ?? value('ssl.keystore.location')) !== null
  if (hasStore && stores.key === undefined) {
    throw new StoreError('the key store holds no private key with its certificate')
  }
  const clientAuth = value('ssl.client.auth')
  return usable({
    ...stores,
    clientCertificate:
      clientAuth === 'required' || clientAuth === 'requested' ? clientAuth : 'none',
    minVersion,
    maxVersion,
    ciphers: value('ssl.cipher.suites'),
  })
}

/** Throws StoreError. */
export function serverTls(tls: ListenerTls): ServerTls {
  const { key, chain = [] } = tls
  if (key !== undefined) return { ...tls, key, chain }
  throw new StoreError('ssl.keystore.location is not set: TLS needs a key and its certificate')
}

/** Nobody could take back an altered value if it ended the start. So a store that cannot be read
 * gives way to the configured one, and the other altered values stay. `passedOver` says why. Throws
 * StoreError. */
export function startingTls(
  layers: ConfigLayers,
  listener: string,
  read: ReadFile,
): { readonly tls: ListenerTls; readonly passedOver: StoreError | undefined } {
  const without = (keys: RegExp): ConfigLayers => {
    const kept = [...layers.brokerOverrides].filter(([name]) => !keys.test(name))
    return { ...layers, brokerOverrides: new Map(kept) }
  }
  const stores = [/\.ssl\.key/, /\.ssl\.truststore/, /\.ssl\.(key|truststore)/]
  let passedOver: StoreError | undefined
  for (const tried of [layers, ...stores.map(without), staticLayers(layers.broker)]) {
    try {
      return { tls: nodeTls(tried, listener, read), passedOver }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      passedOver ??= error
    }
  }
  throw passedOver!
}

/** With a key where the node itself has the listener. Throws StoreError. */
export function nodeTls(layers: ConfigLayers, listener: string, read: ReadFile): ListenerTls {
  const tls = listenerTls(listenerValues(layers, listener), read)
  if (layers.broker.listeners.some(({ name }) => name === listener)) serverTls(tls)
  return tls
}

/** Changes with everything that `nodeTls` reads. */
export function listenerStamp(value: ListenerValue, read: ReadFile): string {
  const rules = [
    value('ssl.client.auth'),
    value('ssl.enabled.protocols'),
    value('ssl.cipher.suites'),
  ]
  return stampOf(value, read) + JSON.stringify(rules)
}
