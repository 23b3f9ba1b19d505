// The TLS handshakes of a listener: certificates are shown and asked for as its configuration says.
// It does not listen: it is handed connections that were accepted and counted (tls-socket.ts).
import type { Socket as NodeSocket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import { carrierOf } from './scratch-socket.ts'
import { endsOf } from './tcp-socket.ts'
import { contextOf, peerWeakness, type TlsSettings } from './tls-context.ts'

/** What a listener shows and asks in a TLS handshake. */
export interface ServerTls extends TlsSettings {
  readonly key: string
  readonly chain: readonly string[]
  readonly clientCertificate: 'none' | 'requested' | 'required'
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
  #server: Server
  readonly #listening: TlsListening
  /** Handshakes under way, by the two ends of their connections. */
  readonly #shaking = new Map<string, (socket: TLSSocket) => void>()

  constructor(listening: TlsListening) {
    this.#listening = listening
    this.#server = this.#serverOf(listening.tls)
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
    this.#server = this.#serverOf(tls)
  }

  #serverOf(tls: ServerTls): Server {
    const options = contextOf(tls)
    const server: Server & NodeInternals = createServer(
      {
        ...options,
        requestCert: tls.clientCertificate !== 'none',
        rejectUnauthorized: tls.clientCertificate === 'required',
        handshakeTimeout: LONGEST_TIMER_MS,
      },
      (socket) => this.#shaken(socket, tls),
    )
    // Node's servers drop this option on the way to their context.
    if (options.allowPartialTrustChain === true) {
      server['_sharedCreds']?.context?.setAllowPartialTrustChain?.()
    }
    server.on('tlsClientError', (error, socket) => this.#refuse(socket, whyOf(error, socket)))
    return server
  }

  #shaken(socket: TLSSocket, tls: ServerTls): void {
    // One that shows no certificate is welcome here, one with a wrong certificate is not.
    const isWrong = !socket.authorized && socket.getPeerX509Certificate() !== undefined
    if (isWrong && tls.clientCertificate !== 'none') {
      return this.#refuse(socket, notAccepted(socket))
    }
    const weakness = peerWeakness(tls, () => socket.getPeerCertificate(true))
    if (weakness !== undefined) return this.#refuse(socket, weakness)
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

interface NodeInternals {
  readonly _sharedCreds?: { readonly context?: { setAllowPartialTrustChain?(): void } }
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
