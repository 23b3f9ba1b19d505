// The TLS settings of a listener: from keys of the configuration, and the stores that they name, to
// what a handshake needs. Messages are sentences for people and hold no secret.
import type { ListenerValue } from '../config/listener-values.ts'
import type { ClientTls } from '../net/tls-network.ts'
import type { ServerTls } from '../net/tls-server.ts'
import { clientTls, type ReadFile, stampOf, usable } from './configured-stores.ts'
import { StoreError } from './stores.ts'

/** A node connects to a listener of other nodes with the settings of its own one of that name. */
export type ListenerTls = ClientTls & Pick<ServerTls, 'clientCertificate'>

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const

/** It has no key where none is configured: a node that only connects may do without. Throws
 * StoreError with a whole sentence. */
export function listenerTls(value: ListenerValue, read: ReadFile): ListenerTls {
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

/** Changes with everything that `listenerTls` reads. */
export function listenerStamp(value: ListenerValue, read: ReadFile): string {
  const rules = [
    value('ssl.client.auth'),
    value('ssl.enabled.protocols'),
    value('ssl.cipher.suites'),
  ]
  return stampOf(value, read) + JSON.stringify(rules)
}
