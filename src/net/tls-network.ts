// Outgoing connections over TLS. Certificates are checked against those that Node trusts, or
// against the given ones.
import { isIP } from 'node:net'
import {
  checkServerIdentity,
  connect as connectTls,
  type ConnectionOptions,
  type TLSSocket,
} from 'node:tls'
import { isError } from '../../base/built-in-types.ts'
import { type Clock, systemClock } from '../../base/clock.ts'
import { BufferPool } from './buffer-pool.ts'
import type { Address, Network } from './network.ts'
import { TcpSocket } from './tcp-socket.ts'
import { contextOf, peerWeakness, type TlsSettings } from './tls-context.ts'
import { TurnBudget } from './turn-budget.ts'

/** What a client trusts, and what it shows. */
export interface ClientTls extends TlsSettings {
  /** The name in the certificate has to be that of the host. */
  readonly checksHost: boolean
  /** Any certificate will do: nothing is said that others must not hear. */
  readonly acceptsAll?: boolean
}

export interface TlsNetworkOptions {
  /** Certificates of authorities (PEM), in place of those that Node trusts; a function is asked for
   * each connection. */
  readonly ca?: string | (() => string)
  readonly clock?: Clock
}

const SILENCE_MS = 30_000

/** Without listeners, for what a client reaches outside Kafka. */
export function tlsNetwork(options: TlsNetworkOptions = {}): Network {
  const { ca, clock = systemClock() } = options
  const around = {
    pool: new BufferPool(),
    monotonic: () => clock.monotonic(),
    turn: new TurnBudget(clock),
    // Its descriptor is that of the TCP connection: a file would leave unencrypted.
    descriptorOf: () => -1,
  }
  let nextId = 1
  return {
    listen: () => Promise.reject(new Error('this network is for outgoing connections only')),
    connect(address, events, connected) {
      const trusted = ca === undefined ? undefined : [typeof ca === 'string' ? ca : ca()]
      openTls(address, { trusted, checksHost: true }, (raw) => {
        if (isError(raw)) return connected(raw)
        const socket = new TcpSocket(nextId++, raw, around)
        socket.attach(events)
        raw.on('data', (chunk: Buffer) => socket.receive(chunk))
        socket.begin()
        connected(socket)
      })
    },
  }
}

/** `opened` is told a socket whose certificate is accepted, or why there is none. */
export function openTls(
  { host, port }: Address,
  tls: ClientTls,
  opened: (socket: TLSSocket | Error) => void,
): void {
  const raw = connectTls({
    host,
    port,
    // An address is no name for SNI; the certificate is compared with it all the same.
    ...(isIP(host) === 0 && { servername: host }),
    ...clientOptions(tls),
  })
  raw.setNoDelay(true)
  // The caller has no socket yet that it could close when it gives up.
  raw.setTimeout(SILENCE_MS, () => {
    const error = new Error(`no TLS handshake within ${SILENCE_MS} ms`)
    raw.destroy(Object.assign(error, { code: 'ETIMEDOUT' }))
  })
  raw.once('error', opened)
  raw.once('secureConnect', () => {
    raw.setTimeout(0)
    raw.off('error', opened)
    opened(raw)
  })
}

/** For `tls.connect`. */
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
