// Adapts a `Network` socket to a Node stream for node:http. This lets HTTP use the same TLS code as
// the Kafka listeners, and run in memory in tests.
import { Duplex } from 'node:stream'
import type { Socket, SocketEvents } from '../network.ts'

export class SocketStream extends Duplex {
  /** The event receiver to pass to the network. */
  readonly events: SocketEvents = {
    bytes: (chunk) => {
      this.bytesRead += chunk.length
      if (this.push(Buffer.from(chunk))) return
      this.#isPaused = true
      this.#socket?.pause()
    },
    drained: () => undefined,
    ended: () => {
      this.#hasEnded = true
      this.push(null)
    },
    closed: () => {
      this.#socket = undefined
      // A response may have arrived just before the connection closed, and must still be readable.
      if (this.readableLength === 0 || this.#isServed) this.destroy()
      else this.once('end', () => this.destroy()).push(null)
    },
  }
  /**
   * The number of bytes received, like `net.Socket.bytesRead`. The HTTP server uses it to detect
   * whether a body is still arriving.
   */
  bytesRead = 0
  readonly #isServed: boolean
  #socket: Socket | undefined
  #isPaused = false
  #hasEnded = false

  /**
   * `accepted` is a socket from a listener. Without it, the caller must call `connected` before
   * writing.
   */
  constructor(accepted?: Socket) {
    super()
    this.#socket = accepted
    this.#isServed = accepted !== undefined
  }

  /** Whether both sides can still send, and nothing is unread. */
  get isOpen(): boolean {
    return (
      this.#socket !== undefined && this.writable && !this.#hasEnded && this.readableLength === 0
    )
  }

  connected(socket: Socket): void {
    this.#socket = socket
    if (this.destroyed) socket.destroy()
  }

  /** Does nothing, because the network configures keep-alive itself. */
  setKeepAlive(): this {
    return this
  }

  override _read(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#socket?.resume()
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const parts = chunks.map(({ chunk }) => chunk).filter(({ length }) => length > 0)
    if (this.#socket === undefined || parts.length === 0) done()
    else this.#socket.send(parts, () => done())
  }

  override _final(done: () => void): void {
    this.#socket?.end()
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket?.destroy()
    done(error)
  }
}
