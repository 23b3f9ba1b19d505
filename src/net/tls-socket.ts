// An accepted connection of a TLS listener as the seam's Socket, from its accept on: its owner can
// count, pause and close it before the handshake. The handshake begins when the peer has sent
// something and the socket is not paused, so a health check costs no cryptography; it has a limited
// time. Behind it a TcpSocket does the work.
import type { Socket as NodeSocket } from 'node:net'
import type { Alarm, Clock } from '../../base/clock.ts'
import type { Part } from '../../protocol/wire/part.ts'
import type { Address, Socket, SocketEvents } from './network.ts'
import { endsOf, type TcpSocket } from './tcp-socket.ts'

/** Where a listener names no other time. */
const HANDSHAKE_MS = 30_000

/** The connection behind its handshake. */
export interface Secured {
  readonly socket: TcpSocket
  readonly peerCertificate: Uint8Array | undefined
  /** Tells `events` from now on, and begins to read unless the socket is paused. */
  begin(events: SocketEvents): void
}

export interface TlsSocketSurroundings {
  readonly clock: Clock
  readonly patienceMs: number | undefined
  /** Begins the handshake. If it fails, `carrier` is closed and `done` is not called. */
  readonly shake: (carrier: NodeSocket, done: (secured: Secured) => void) => void
  readonly refused: (host: string, why: string) => void
}

type State = 'silent' | 'spoken' | 'shaking' | 'secured' | 'closed'

export class TlsSocket implements Socket {
  readonly id: number
  readonly local: Address
  readonly remote: Address
  peerCertificate?: Uint8Array
  /** The TCP connection. */
  readonly #carrier: NodeSocket
  readonly #around: TlsSocketSurroundings
  #state: State = 'silent'
  #inner: TcpSocket | undefined
  #events: SocketEvents | undefined
  #isPaused = false
  #isEnding = false
  /** Runs from the moment at which the handshake may begin. */
  #patience: Alarm | undefined
  #whenSecured: (() => void)[] = []
  /** Given to send() before the end of the handshake. */
  #early: { readonly parts: readonly Part[]; readonly sent: (() => void) | undefined }[] = []

  constructor(id: number, carrier: NodeSocket, around: TlsSocketSurroundings) {
    this.id = id
    this.#carrier = carrier
    this.#around = around
    const { local, remote } = endsOf(carrier)
    this.local = local
    this.remote = remote
  }

  /** Tells `events` from now on. */
  attach(events: SocketEvents): void {
    this.#events = events
    const carrier = this.#carrier
    // Whatever fails, 'close' follows.
    carrier.on('error', () => undefined)
    carrier.once('close', () => this.#carrierClosed())
    carrier.once('readable', () => {
      if (carrier.readableLength === 0) return this.destroy()
      this.#state = 'spoken'
      this.#goOn()
    })
    this.#goOn()
  }

  whenSecured(run: () => void): void {
    if (this.#state === 'secured') run()
    else this.#whenSecured.push(run)
  }

  get unsent(): number {
    if (this.#inner !== undefined) return this.#inner.unsent
    const parts = this.#early.flatMap((sending) => sending.parts)
    return parts.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }

  send(parts: readonly Part[], sent?: () => void): void {
    if (this.#inner !== undefined) this.#inner.send(parts, sent)
    else if (this.#state === 'closed' || this.#isEnding) sent?.()
    else this.#early.push({ parts, sent })
  }

  pause(): void {
    this.#isPaused = true
    if (this.#inner !== undefined) this.#inner.pause()
    else if (this.#state !== 'shaking') {
      this.#patience?.cancel()
      this.#patience = undefined
    }
  }

  resume(): void {
    this.#isPaused = false
    if (this.#inner !== undefined) this.#inner.resume()
    // The socket may be paused again before the caller returns.
    else process.nextTick(() => this.#goOn())
  }

  end(): void {
    this.#isEnding = true
    if (this.#inner !== undefined) this.#inner.end()
    else if (this.#early.length === 0) this.destroy()
  }

  destroy(): void {
    if (this.#inner === undefined) this.#carrier.destroy()
    else this.#inner.destroy()
  }

  #goOn(): void {
    if (this.#isPaused || this.#events === undefined || this.#carrier.destroyed) return
    if (this.#state !== 'silent' && this.#state !== 'spoken') return
    const { clock, patienceMs = HANDSHAKE_MS, shake, refused } = this.#around
    this.#patience ??= clock.at(clock.monotonic() + patienceMs, () => {
      refused(this.remote.host, `it did not finish the TLS handshake within ${patienceMs} ms`)
      this.destroy()
    })
    if (this.#state === 'silent') return
    this.#state = 'shaking'
    shake(this.#carrier, (secured) => this.#secured(secured))
  }

  #secured(secured: Secured): void {
    const { socket, peerCertificate } = secured
    this.#state = 'secured'
    this.#patience?.cancel()
    this.#inner = socket
    if (peerCertificate !== undefined) this.peerCertificate = peerCertificate
    if (this.#isPaused) socket.pause()
    // Bytes are told in a later tick, behind everything that follows here.
    secured.begin(this.#events!)
    for (const { parts, sent } of this.#early.splice(0)) socket.send(parts, sent)
    if (this.#isEnding) socket.end()
    for (const run of this.#whenSecured.splice(0)) run()
  }

  #carrierClosed(): void {
    if (this.#state === 'secured') return
    this.#state = 'closed'
    this.#patience?.cancel()
    for (const { sent } of this.#early.splice(0)) sent?.()
    this.#events!.closed(null)
  }
}
