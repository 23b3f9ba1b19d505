// Outgoing TLS connections. Unless `acceptsAll` is set, server certificates are verified against
// the given CA certificates, or against Node's defaults.
import { isIP, type LookupFunction } from 'node:net'
import {
  checkServerIdentity,
  connect as connectTls,
  type ConnectionOptions,
  type TLSSocket,
} from 'node:tls'
import { isError } from '../../base/built-in-types.ts'
import { type Clock, systemClock } from '../../base/clock.ts'
import { BufferPool } from './buffer-pool.ts'
import type { Address, CancelConnect, Network } from './network.ts'
import { TcpSocket } from './tcp-socket.ts'
import { contextOf, peerWeakness, type TlsSettings, watchVerification } from './tls-context.ts'
import { FileSendBudget } from './file-send-budget.ts'

/**
 * A client's TLS settings: the CA certificates that it trusts and the certificate that it presents.
 */
export interface ClientTls extends TlsSettings {
  /** If true, the server's certificate must match the host name. */
  readonly checksHost: boolean
  /** Explains why the configured keystore provides no client certificate. */
  readonly missingKey?: string | undefined
  /**
   * If true, any certificate is accepted. Use this only for connections that carry nothing
   * confidential.
   */
  readonly acceptsAll?: boolean
}

export interface TlsNetworkOptions {
  /**
   * CA certificates (PEM) that replace Node's defaults. If this is a function, it is called for
   * each connection.
   */
  readonly ca?: string | (() => string)
  /** Returns the client's certificate and key. It is called for each connection. */
  readonly identity?: (() => Pick<TlsSettings, 'key' | 'chain'>) | undefined
  readonly clock?: Clock
}

const HANDSHAKE_TIMEOUT_MS = 30_000

/**
 * Returns a network for outgoing TLS connections to services other than Kafka. It cannot listen.
 */
export function tlsNetwork(options: TlsNetworkOptions = {}): Network {
  const { ca, identity, clock = systemClock() } = options
  const context = {
    pool: new BufferPool(),
    monotonic: () => clock.monotonic(),
    sendBudget: new FileSendBudget(clock),
    // Disable zero-copy: the descriptor belongs to the TCP connection, so a file would be sent
    // unencrypted.
    descriptorOf: () => -1,
    beforeLargeSend: () => undefined,
  }
  let nextId = 1
  return {
    listen: () => Promise.reject(new Error('this network is for outgoing connections only')),
    connect(address, events, connected) {
      const trusted = ca === undefined ? undefined : [typeof ca === 'string' ? ca : ca()]
      return openTls(address, { ...identity?.(), trusted, checksHost: true }, (raw) => {
        if (isError(raw)) return connected(raw)
        const socket = new TcpSocket(nextId++, raw, context)
        socket.attach(events)
        raw.on('data', (chunk: Buffer) => socket.receive(chunk))
        socket.startReading()
        connected(socket)
      })
    },
  }
}

/**
 * Opens a TLS connection. Calls the callback with the socket once the certificate is accepted, or
 * with an error.
 */
export function openTls(
  { host, port, lookup }: Address & { readonly lookup?: LookupFunction },
  tls: ClientTls,
  opened: (socket: TLSSocket | Error) => void,
): CancelConnect {
  let isOpen = false
  const raw = connectTls({
    host,
    port,
    lookup,
    // SNI does not allow IP addresses. The certificate is still checked against the address.
    ...(isIP(host) === 0 && { servername: host }),
    ...clientOptions(tls),
  })
  raw.setNoDelay(true)
  // The timeout is set here, because the caller has no socket yet that it could close.
  raw.setTimeout(HANDSHAKE_TIMEOUT_MS, () => {
    const error = new Error(`the TLS handshake timed out after ${HANDSHAKE_TIMEOUT_MS} ms`)
    raw.destroy(Object.assign(error, { code: 'ETIMEDOUT' }))
  })
  const explained = watchVerification(raw, tls)
  const failed = (error: Error): void =>
    opened(Object.assign(error, { message: explained(error.message) }))
  raw.once('error', failed)
  raw.once('secureConnect', () => {
    raw.setTimeout(0)
    raw.off('error', failed)
    isOpen = true
    opened(raw)
  })
  return () => {
    if (!isOpen) raw.destroy()
  }
}

/** Returns the options for `tls.connect`. */
export function clientOptions(tls: ClientTls): ConnectionOptions {
  return {
    ...contextOf(tls),
    rejectUnauthorized: tls.acceptsAll !== true,
    checkServerIdentity(host, certificate) {
      const weakness = peerWeakness(tls, () => certificate)
      if (weakness === undefined) {
        return tls.checksHost ? checkServerIdentity(host, certificate) : undefined
      }
      return Object.assign(new Error(weakness), { code: 'CERT_TOO_WEAK' })
    },
  }
}
