// Performs the TLS handshakes of a listener, presenting and requesting certificates as configured.
// It does not listen itself. It receives connections that were already accepted and counted
// (tls-socket.ts).
import type { Socket as NodeSocket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import { tcpSocketOf } from './scratch-socket.ts'
import { addressesOf } from './tcp-socket.ts'
import { contextOf, peerWeakness, type TlsSettings, watchVerification } from './tls-context.ts'
import type { CloseCause } from './close-cause.ts'

/** The reasons that OpenSSL reports when a client's first bytes are not a TLS record. */
const PLAINTEXT_REASONS = new Set(['wrong version number', 'http request'])

/** A listener's TLS settings: its certificate and whether it requests one from clients. */
export interface ServerTls extends TlsSettings {
  readonly key: string
  readonly chain: readonly string[]
  readonly clientCertificate: 'none' | 'requested' | 'required'
}

export interface TlsListening {
  readonly tls: ServerTls
  /**
   * Called when a handshake fails, unless the connection's owner closed it during the handshake.
   */
  readonly rejected: (host: string, why: string, cause?: CloseCause) => void
  /** The timeout for a client's handshake (default: 30 seconds). */
  readonly patienceMs?: number
}

/**
 * Effectively disables Node.js's TLS handshake timeout, which measures only inactivity. The
 * connection's owner limits the duration of the whole handshake.
 */
const MAX_TIMER_MS = 2 ** 31 - 1

export class TlsServer {
  #server: Server
  readonly #listening: TlsListening
  /** The handshakes in progress, keyed by the local and remote address of their connections. */
  readonly #handshakes = new Map<string, (socket: TLSSocket) => void>()
  readonly #watched = new WeakMap<TLSSocket, (message: string) => string>()
  /** The connections that began like a Kafka request, whose size has a first byte of zero. */
  readonly #ofKafkaClients = new WeakSet<NodeSocket>()

  constructor(listening: TlsListening) {
    this.#listening = listening
    this.#server = this.#serverOf(listening.tls)
  }

  /**
   * Starts a handshake. Calls `done` with the TLS socket on success, and closes the TCP socket on
   * failure.
   */
  startHandshake(carrier: NodeSocket, done: (socket: TLSSocket) => void): void {
    const name = nameOf(carrier)
    this.#handshakes.set(name, done)
    carrier.once('close', () => {
      if (this.#handshakes.get(name) === done) this.#handshakes.delete(name)
    })
    const head = carrier.read() as Buffer | null
    if (head !== null) carrier.unshift(head)
    if (head?.[0] === 0) this.#ofKafkaClients.add(carrier)
    // A peer that half-closes the connection cannot finish a handshake.
    carrier.allowHalfOpen = false
    this.#server.emit('connection', carrier)
  }

  /** Replaces the settings for new connections. Open connections keep their certificate. */
  renew(tls: ServerTls): void {
    this.#server = this.#serverOf(tls)
  }

  #serverOf(tls: ServerTls): Server {
    const options = contextOf(tls)
    const server: Server & NodeInternals = createServer(
      {
        ...options,
        requestCert: tls.clientCertificate !== 'none',
        rejectUnauthorized: tls.clientCertificate === 'required',
        handshakeTimeout: MAX_TIMER_MS,
      },
      (socket) => this.#onSecured(socket, tls),
    )
    // Node's TLS server does not pass this option on to its secure context.
    if (options.allowPartialTrustChain === true) {
      server['_sharedCreds']?.context?.setAllowPartialTrustChain?.()
    }
    // No other event exposes the socket during every handshake. The key material is not used.
    server.on('keylog', (_, socket) => {
      if (!this.#watched.has(socket)) this.#watched.set(socket, watchVerification(socket, tls))
    })
    server.on('tlsClientError', (error, socket) => this.#onFailed(error, socket))
    return server
  }

  #onSecured(socket: TLSSocket, tls: ServerTls): void {
    // A client certificate may be optional, but an invalid one is always rejected.
    const isWrong = !socket.authorized && socket.getPeerX509Certificate() !== undefined
    if (isWrong && tls.clientCertificate !== 'none') {
      return this.#reject(socket, certificateRejection(socket), 'client-certificate')
    }
    const weakness = peerWeakness(tls, () => socket.getPeerCertificate(true))
    if (weakness !== undefined) return this.#reject(socket, weakness, 'client-certificate')
    const carrier = tcpSocketOf(socket)
    const name = nameOf(carrier)
    const done = this.#handshakes.get(name)
    if (done === undefined || carrier.destroyed)
      return this.#reject(socket, DISCONNECTED, 'unfinished-tls')
    this.#handshakes.delete(name)
    socket.allowHalfOpen = true
    done(socket)
  }

  #onFailed(error: Error & { reason?: string; code?: string }, socket: TLSSocket): void {
    // Despite its declared type, this is null until a certificate has been checked.
    if ((socket.authorizationError as unknown) !== null)
      return this.#reject(socket, certificateRejection(socket), 'client-certificate')
    if (error.code === 'ECONNRESET') return this.#reject(socket, DISCONNECTED, 'unfinished-tls')
    const reason = error.reason ?? error.message
    const isKafka = this.#ofKafkaClients.has(tcpSocketOf(socket))
    if (!PLAINTEXT_REASONS.has(reason))
      return this.#reject(socket, reason, causeOf(reason, isKafka))
    const detail = isKafka || reason === 'http request' ? reason : 'unknown protocol'
    this.#reject(
      socket,
      `the client is not using TLS (${detail})`,
      isKafka ? 'missing-tls' : 'not-tls',
    )
  }

  #reject(socket: TLSSocket, why: string, cause?: CloseCause): void {
    const carrier = tcpSocketOf(socket)
    // If the connection's owner closed it, the owner has already logged the reason.
    const isGivenUp = cause === 'unfinished-tls' && carrier.destroyed && !socket.readableEnded
    const explained = this.#watched.get(socket)?.(why) ?? why
    if (!isGivenUp) this.#listening.rejected(addressesOf(carrier).remote.host, explained, cause)
    socket.on('error', () => undefined)
    socket.destroy()
  }
}

interface NodeInternals {
  readonly _sharedCreds?: { readonly context?: { setAllowPartialTrustChain?(): void } }
}

const DISCONNECTED = 'the client disconnected during the TLS handshake'

/** Classifies OpenSSL's reason for a failed handshake. */
function causeOf(reason: string, isKafka: boolean): CloseCause | undefined {
  if (reason.includes('not return a certificate')) return 'client-certificate'
  if (/certificate|unknown ca/.test(reason)) return 'broker-certificate'
  if (isKafka) return 'tls-settings'
  return reason.includes('handshake') ? 'unfinished-tls' : undefined
}

function certificateRejection(socket: TLSSocket): string {
  return `the client certificate was rejected: ${String(socket.authorizationError)}`
}

function nameOf(carrier: NodeSocket): string {
  return JSON.stringify(addressesOf(carrier))
}
