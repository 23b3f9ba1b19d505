// The TLS handshakes of a listener: certificates are shown and asked for as its configuration says.
// It does not listen: it is handed connections that were accepted and counted (tls-socket.ts).
import type { Socket as NodeSocket } from 'node:net'
import { createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls'
import { carrierOf } from './scratch-socket.ts'
import { endsOf } from './tcp-socket.ts'

/** What a listener shows and asks in a TLS handshake. Keys and certificates are PEM texts. */
export interface ServerTls {
  readonly key: string
  /** The certificate of the key first. */
  readonly chain: readonly string[]
  /** Authorities of client certificates. */
  readonly trusted: readonly string[]
  readonly clientCertificate: 'none' | 'requested' | 'required'
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3'
  readonly maxVersion: 'TLSv1.2' | 'TLSv1.3'
  /** By their names in Java or OpenSSL; empty: those of Node. */
  readonly ciphers: readonly string[]
}

export interface TlsListening {
  readonly tls: ServerTls
  /** Told of each handshake that failed. */
  readonly refused: (host: string, why: string) => void
  /** Time that a client has for its handshake; thirty seconds without it. */
  readonly patienceMs?: number
}

/** Node's own limit counts silence only. The owner of a connection limits the whole handshake. */
const LONGEST_TIMER_MS = 2 ** 31 - 1

export class TlsServer {
  readonly #server: Server
  readonly #listening: TlsListening
  /** Handshakes under way, by the two ends of their connections. */
  readonly #shaking = new Map<string, (socket: TLSSocket) => void>()

  constructor(listening: TlsListening) {
    const { tls } = listening
    this.#listening = listening
    this.#server = createServer(
      {
        ...contextOf(tls),
        requestCert: tls.clientCertificate !== 'none',
        rejectUnauthorized: tls.clientCertificate === 'required',
        handshakeTimeout: LONGEST_TIMER_MS,
      },
      (socket) => this.#shaken(socket),
    )
    this.#server.on('tlsClientError', (error, socket) => this.#refuse(socket, whyOf(error, socket)))
  }

  /** `done` is told the socket behind a handshake that succeeded; else `carrier` is closed. */
  shake(carrier: NodeSocket, done: (socket: TLSSocket) => void): void {
    const name = nameOf(carrier)
    this.#shaking.set(name, done)
    carrier.once('close', () => {
      if (this.#shaking.get(name) === done) this.#shaking.delete(name)
    })
    // A peer that ends its side cannot finish a handshake.
    carrier.allowHalfOpen = false
    this.#server.emit('connection', carrier)
  }

  /** Connections that are open keep the certificate that they were shown. */
  renew(tls: ServerTls): void {
    this.#server.setSecureContext(contextOf(tls))
  }

  #shaken(socket: TLSSocket): void {
    // One that shows no certificate is welcome here, one with a wrong certificate is not.
    const isWrong = !socket.authorized && socket.getPeerX509Certificate() !== undefined
    if (isWrong && this.#listening.tls.clientCertificate !== 'none') {
      return this.#refuse(socket, notAccepted(socket))
    }
    const carrier = carrierOf(socket)
    const name = nameOf(carrier)
    const done = this.#shaking.get(name)
    if (done === undefined || carrier.destroyed) return this.#refuse(socket, LEFT)
    this.#shaking.delete(name)
    socket.allowHalfOpen = true
    done(socket)
  }

  #refuse(socket: TLSSocket, why: string): void {
    const carrier = carrierOf(socket)
    // Its owner has closed it, and has said why.
    const isGivenUp = why === LEFT && carrier.destroyed && !socket.readableEnded
    if (!isGivenUp) this.#listening.refused(endsOf(carrier).remote.host, why)
    socket.on('error', () => undefined)
    socket.destroy()
  }
}

const LEFT = 'it left in the middle of the TLS handshake'

function whyOf(error: Error & { reason?: string; code?: string }, socket: TLSSocket): string {
  // Null until a certificate was looked at, whatever its type says.
  if ((socket.authorizationError as unknown) !== null) return notAccepted(socket)
  return error.code === 'ECONNRESET' ? LEFT : (error.reason ?? error.message)
}

function notAccepted(socket: TLSSocket): string {
  return `its certificate is not accepted: ${String(socket.authorizationError)}`
}

function nameOf(carrier: NodeSocket): string {
  return JSON.stringify(endsOf(carrier))
}

function contextOf(tls: ServerTls): SecureContextOptions {
  const { key, chain, trusted, minVersion, maxVersion, ciphers } = tls
  return {
    key,
    cert: chain.join('\n'),
    ...(trusted.length > 0 && { ca: [...trusted] }),
    minVersion,
    maxVersion,
    ...(ciphers.length > 0 && { ciphers: ciphers.map(openSslName).join(':') }),
  }
}

/** Java writes TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 for ECDHE-RSA-AES128-GCM-SHA256. */
function openSslName(name: string): string {
  const match = /^TLS_(?:(.+)_)?WITH_(.+)$/.exec(name)
  if (match === null) return name
  const [, exchange, cipher] = match
  const isRsa = exchange === 'RSA' || exchange === undefined
  const words = cipher!
    .replace(/AES_(\d+)/, 'AES$1')
    .replace(/_CBC/, '')
    .replaceAll('_', '-')
  const text = words.replace(/^CHACHA20-POLY1305-SHA256$/, 'CHACHA20-POLY1305')
  return isRsa ? text : `${exchange.replaceAll('_', '-')}-${text}`
}
