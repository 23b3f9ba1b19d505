// A socket of the network seam as one of Node's streams, which is what node:http reads and writes.
// So HTTP has the TLS of Kafka's listeners, and runs through memory in tests.
import { Duplex } from 'node:stream'
import type { Socket, SocketEvents } from '../network.ts'

export class SocketStream extends Duplex {
  /** For the network. */
  readonly events: SocketEvents = {
    bytes: (chunk) => {
      this.bytesRead += chunk.length
      if (this.push(Buffer.from(chunk))) return
      this.#isPaused = true
      this.#socket?.pause()
    },
    drained: () => undefined,
    ended: () => void this.push(null),
    closed: () => {
      this.#socket = undefined
      // An answer may have come with the end of its connection, and is still to be read.
      if (this.readableLength === 0 || this.#isServed) this.destroy()
      else this.once('end', () => this.destroy()).push(null)
    },
  }
  /** As of Node's sockets: the server sees by it whether a body still comes. */
  bytesRead = 0
  readonly #isServed: boolean
  #socket: Socket | undefined
  #isPaused = false

  /** `accepted` came to a listener. Without it nothing is written before `connected`. */
  constructor(accepted?: Socket) {
    super()
    this.#socket = accepted
    this.#isServed = accepted !== undefined
  }

  connected(socket: Socket): void {
    this.#socket = socket
    if (this.destroyed) socket.destroy()
  }

  /** The network has set this itself. */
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
