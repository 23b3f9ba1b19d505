// A connection as the server in a container sees it. While the container is paused, the connection
// stays open, but the server receives and sends nothing.
import type { Part } from '../../protocol/wire/part.ts'
import type { Address, Socket } from '../net/network.ts'

export class ContainerSocket implements Socket {
  readonly id: number
  readonly local: Address
  readonly remote: Address
  readonly whenSecured?: (run: () => void) => void
  peerCertificate?: Uint8Array
  readonly #inner: Socket
  #isPausedByServer = false
  /** The output since `freeze`. It holds only responses to requests that were read before. */
  #heldOutput: (() => void)[] | undefined

  constructor(inner: Socket, local = inner.local) {
    this.#inner = inner
    this.id = inner.id
    this.local = local
    this.remote = inner.remote
    if (inner.whenSecured === undefined) return
    this.whenSecured = (run) => inner.whenSecured!(run)
    inner.whenSecured(() => {
      if (inner.peerCertificate !== undefined) this.peerCertificate = inner.peerCertificate
    })
  }

  get unsent(): number {
    return this.#inner.unsent
  }

  freeze(): void {
    this.#heldOutput ??= []
    this.#inner.pause()
  }

  thaw(): void {
    if (this.#heldOutput === undefined) return
    // A callback may send more. That output joins the list, and so keeps its order.
    for (const run of this.#heldOutput) run()
    this.#heldOutput = undefined
    if (!this.#isPausedByServer) this.#inner.resume()
  }

  send(parts: readonly Part[], sent?: () => void): void {
    if (this.#heldOutput === undefined) this.#inner.send(parts, sent)
    else this.#heldOutput.push(() => this.#inner.send(parts, sent))
  }

  pause(): void {
    this.#isPausedByServer = true
    this.#inner.pause()
  }

  resume(): void {
    this.#isPausedByServer = false
    if (this.#heldOutput === undefined) this.#inner.resume()
  }

  end(): void {
    if (this.#heldOutput === undefined) this.#inner.end()
    else this.#heldOutput.push(() => this.#inner.end())
  }

  destroy(): void {
    this.#inner.destroy()
  }
}
