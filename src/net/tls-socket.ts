// Implements `Socket` for a connection that a TLS listener has accepted, so that its owner can
// count, pause and close it before the handshake. The handshake starts only when the peer has sent
// data and the socket is not paused, so a health check costs no cryptography. The connection is
// closed if the handshake does not finish in time. After the handshake, a TcpSocket does the work.
import type { Socket as NodeSocket } from 'node:net'
import type { Alarm, Clock } from '../../base/clock.ts'
import type { Part } from '../../protocol/wire/part.ts'
import type { Address, Socket, SocketEvents } from './network.ts'
import { addressesOf, type TcpSocket } from './tcp-socket.ts'
import type { CloseCause } from './close-cause.ts'

/** The default handshake timeout. */
const HANDSHAKE_MS = 30_000

/** A connection whose handshake has succeeded. */
export interface Secured {
  readonly socket: TcpSocket
  readonly peerCertificate: Uint8Array | undefined
  /** Sets the event receiver, and starts reading unless the socket is paused. */
  begin(events: SocketEvents): void
}

export interface TlsSocketOptions {
  readonly clock: Clock
  readonly patienceMs: number | undefined
  /** Starts the handshake. If it fails, the TCP socket is closed and `done` is not called. */
  readonly shake: (carrier: NodeSocket, done: (secured: Secured) => void) => void
  readonly rejected: (host: string, why: string, cause: CloseCause) => void
}

type State = 'silent' | 'spoken' | 'shaking' | 'secured' | 'closed'

export class TlsSocket implements Socket {
  readonly id: number
  readonly local: Address
  readonly remote: Address
  peerCertificate?: Uint8Array
  /** The TCP connection. */
  readonly #tcpSocket: NodeSocket
  readonly #options: TlsSocketOptions
  #state: State = 'silent'
  #inner: TcpSocket | undefined
  #events: SocketEvents | undefined
  #isPaused = false
  #isEnding = false
  /** The handshake timeout, which runs from the moment the handshake is allowed to start. */
  #timeout: Alarm | undefined
  #whenSecured: (() => void)[] = []
  /** Data that was passed to send() before the handshake finished. */
  #earlySends: { readonly parts: readonly Part[]; readonly sent: (() => void) | undefined }[] = []

  constructor(id: number, carrier: NodeSocket, options: TlsSocketOptions) {
    this.id = id
    this.#tcpSocket = carrier
    this.#options = options
    const { local, remote } = addressesOf(carrier)
    this.local = local
    this.remote = remote
  }

  /** Sets the receiver of this socket's events. */
  attach(events: SocketEvents): void {
    this.#events = events
    const carrier = this.#tcpSocket
    // Errors can be ignored here, because 'close' always follows.
    carrier.on('error', () => undefined)
    carrier.once('close', () => this.#onTcpClosed())
    carrier.once('readable', () => {
      if (carrier.readableLength === 0) return this.destroy()
      this.#state = 'spoken'
      this.#advance()
    })
    this.#advance()
  }

  whenSecured(run: () => void): void {
    if (this.#state === 'secured') run()
    else this.#whenSecured.push(run)
  }

  get unsent(): number {
    if (this.#inner !== undefined) return this.#inner.unsent
    const parts = this.#earlySends.flatMap((sending) => sending.parts)
    return parts.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }

  send(parts: readonly Part[], sent?: () => void): void {
    if (this.#inner !== undefined) this.#inner.send(parts, sent)
    else if (this.#state === 'closed' || this.#isEnding) sent?.()
    else this.#earlySends.push({ parts, sent })
  }

  pause(): void {
    this.#isPaused = true
    if (this.#inner !== undefined) this.#inner.pause()
    else if (this.#state !== 'shaking') {
      this.#timeout?.cancel()
      this.#timeout = undefined
    }
  }

  resume(): void {
    this.#isPaused = false
    if (this.#inner !== undefined) this.#inner.resume()
    // Defer, because the socket may be paused again before the caller returns.
    else process.nextTick(() => this.#advance())
  }

  end(): void {
    this.#isEnding = true
    if (this.#inner !== undefined) this.#inner.end()
    else if (this.#earlySends.length === 0) this.destroy()
  }

  destroy(): void {
    if (this.#inner === undefined) this.#tcpSocket.destroy()
    else this.#inner.destroy()
  }

  #advance(): void {
    if (this.#isPaused || this.#events === undefined || this.#tcpSocket.destroyed) return
    if (this.#state !== 'silent' && this.#state !== 'spoken') return
    const { clock, patienceMs = HANDSHAKE_MS, shake, rejected } = this.#options
    this.#timeout ??= clock.at(clock.monotonic() + patienceMs, () => {
      rejected(
        this.remote.host,
        `the client did not complete the TLS handshake within ${patienceMs} ms`,
        'unfinished-tls',
      )
      this.destroy()
    })
    if (this.#state === 'silent') return
    this.#state = 'shaking'
    shake(this.#tcpSocket, (secured) => this.#secured(secured))
  }

  #secured(secured: Secured): void {
    const { socket, peerCertificate } = secured
    this.#state = 'secured'
    this.#timeout?.cancel()
    this.#inner = socket
    if (peerCertificate !== undefined) this.peerCertificate = peerCertificate
    if (this.#isPaused) socket.pause()
    // Bytes are delivered in a later tick, after the rest of this method has run.
    secured.begin(this.#events!)
    for (const { parts, sent } of this.#earlySends.splice(0)) socket.send(parts, sent)
    if (this.#isEnding) socket.end()
    for (const run of this.#whenSecured.splice(0)) run()
  }

  #onTcpClosed(): void {
    if (this.#state === 'secured') return
    this.#state = 'closed'
    this.#timeout?.cancel()
    for (const { sent } of this.#earlySends.splice(0)) sent?.()
    this.#events!.closed(null)
  }
}
