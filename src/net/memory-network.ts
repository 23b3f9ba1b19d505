// An in-process network with the same contract as TCP, including windows and backpressure. Bytes
// are delivered, and connections are opened and closed, at the end of a tick, so the order of
// events is deterministic with a virtual clock. It does not simulate loss or delay.
import { isBytes, isError } from '../../base/built-in-types.ts'
import type { Clock } from '../../base/clock.ts'
import type { Part } from '../../protocol/wire/part.ts'
import type {
  Address,
  Listening,
  Network,
  ReadableRegion,
  Socket,
  SocketEvents,
} from './network.ts'
import type { Principal } from './session.ts'

type Accept = (socket: Socket) => SocketEvents | undefined

export interface MemoryNetworkOptions {
  /**
   * The number of bytes that can be in flight in each direction, like an operating system's socket
   * buffers.
   */
  readonly windowBytes?: number
  /** The maximum size of a delivered chunk. */
  readonly chunkBytes?: number
  /** The principal of all connections. Without it, listeners authenticate clients as usual. */
  readonly principal?: Principal
  /**
   * The host and certificate that listeners see, for connections made on behalf of another client.
   */
  readonly peer?: { readonly host: string; readonly peerCertificate: Uint8Array | undefined }
  /** Addresses by lowercase host name, in addition to localhost. The map is read on each lookup. */
  readonly names?: ReadonlyMap<string, readonly string[]> | undefined
}

type Flow = Required<Omit<MemoryNetworkOptions, 'principal' | 'peer' | 'names'>>

export function memoryNetwork(clock: Clock, options: MemoryNetworkOptions = {}): Network {
  return new MemoryNetwork(clock, options)
}

class MemoryNetwork implements Network {
  readonly #clock: Clock
  readonly #options: Flow
  readonly #principal: Principal | undefined
  readonly #peer: MemoryNetworkOptions['peer']
  readonly #names: MemoryNetworkOptions['names']
  readonly #listeners = new Map<number, { readonly address: Address; readonly accept: Accept }>()
  #nextPort = 20_000
  #nextId = 1

  constructor(clock: Clock, options: MemoryNetworkOptions) {
    this.#clock = clock
    this.#principal = options.principal
    this.#peer = options.peer
    this.#names = options.names
    this.#options = {
      windowBytes: options.windowBytes ?? 1024 * 1024,
      chunkBytes: options.chunkBytes ?? 256 * 1024,
    }
  }

  resolve(name: string, found: (addresses: readonly string[]) => void): void {
    const lower = name.toLowerCase()
    const addresses = lower === 'localhost' ? ['127.0.0.1'] : (this.#names?.get(lower) ?? [])
    this.#clock.endOfTurn(() => found(addresses))
  }

  listen(wanted: Address, accept: Accept): Promise<Listening> {
    const port = wanted.port === 0 ? this.#nextPort++ : wanted.port
    if (this.#listeners.has(port)) {
      return Promise.reject(networkError('EADDRINUSE', `port ${port} is already in use`))
    }
    const address = { host: wanted.host, port }
    this.#listeners.set(port, { address, accept })
    const close = () => {
      this.#listeners.delete(port)
      return Promise.resolve()
    }
    return Promise.resolve({ address, close, unref: () => undefined })
  }

  connect(address: Address, events: SocketEvents, connected: (result: Socket | Error) => void) {
    this.#clock.endOfTurn(() => {
      const listener = this.#listeners.get(address.port)
      if (listener === undefined) {
        connected(networkError('ECONNREFUSED', `no listener on port ${address.port}`))
        return
      }
      const { host = '127.0.0.1', peerCertificate } = this.#peer ?? {}
      const near = { host, port: this.#nextPort++ }
      const far = { host: '127.0.0.1', port: address.port }
      const client = new MemorySocket(this.#nextId++, { local: near, remote: far }, this.#clock)
      const server = new MemorySocket(this.#nextId++, { local: far, remote: near }, this.#clock)
      if (this.#principal !== undefined) server.principal = this.#principal
      if (peerCertificate !== undefined) server.peerCertificate = peerCertificate
      client.join(server, this.#options)
      server.join(client, this.#options)
      const receiver = listener.accept(server)
      if (receiver === undefined) {
        connected(networkError('ECONNRESET', 'the connection was refused'))
        return
      }
      server.attach(receiver)
      client.attach(events)
      connected(client)
    })
  }
}

interface QueuedSend {
  readonly parts: readonly Part[]
  readonly sent: (() => void) | undefined
}

class MemorySocket implements Socket {
  readonly id: number
  readonly local: Address
  readonly remote: Address
  principal?: Principal
  peerCertificate?: Uint8Array
  unsent = 0
  readonly #clock: Clock
  #options: Flow | null = null
  #peer: MemorySocket | null = null
  #events: SocketEvents | null = null
  #queue: QueuedSend[] = []
  #partIndex = 0
  #partFrom = 0
  /** The chunks that the peer has sent but that are not delivered yet, and their total size. */
  #inboundChunks: Buffer[] = []
  #inboundBytes = 0
  #isPaused = false
  /**
   * True until the first byte arrives. Until then, the peer's close is reported even if the socket
   * is paused.
   */
  #awaitsFirstByte = true
  #isScheduled = false
  #isDrainEventPending = false
  /** This side will send no more. */
  #isEnding = false
  /** True once the peer's end of stream has been reported. */
  #sawEnd = false
  #isClosed = false

  constructor(id: number, ends: { local: Address; remote: Address }, clock: Clock) {
    this.id = id
    this.local = ends.local
    this.remote = ends.remote
    this.#clock = clock
  }

  join(peer: MemorySocket, options: Flow): void {
    this.#peer = peer
    this.#options = options
  }

  attach(events: SocketEvents): void {
    this.#events = events
    this.#schedule()
  }

  send(parts: readonly Part[], sent?: () => void): void {
    if (this.#isClosed || this.#isEnding) {
      sent?.()
      return
    }
    for (const part of parts) this.unsent += part.byteLength
    this.#queue.push({ parts, sent })
    this.#fillWindow()
    if (this.unsent > 0) this.#isDrainEventPending = true
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#schedule()
  }

  end(): void {
    this.#isEnding = true
    this.#schedule()
    this.#peer!.#schedule()
  }

  destroy(): void {
    this.#fail(null)
    // Bytes that were already sent still arrive. The peer then sees the end of the stream, and its
    // writes fail.
    this.#peer!.#schedule()
  }

  #fail(error: Error | null): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#inboundChunks = []
    this.#inboundBytes = 0
    this.unsent = 0
    const queue = this.#queue
    this.#queue = []
    for (const { sent } of queue) sent?.()
    this.#clock.endOfTurn(() => this.#events?.closed(error))
  }

  /** Passes as many queued bytes to the peer as its window allows. */
  #fillWindow(): void {
    const peer = this.#peer!
    if (peer.#isClosed) {
      this.#fail(networkError('EPIPE', 'the peer has closed the connection'))
      return
    }
    while (this.#queue.length > 0) {
      const { parts, sent } = this.#queue[0]!
      while (this.#partIndex < parts.length) {
        const room = this.#options!.windowBytes - peer.#inboundBytes
        const part = parts[this.#partIndex]!
        const length = Math.min(room, part.byteLength - this.#partFrom)
        if (length <= 0 && part.byteLength > 0) return
        if (!this.#transferToPeer(part, length)) return
        if (this.#partFrom < part.byteLength) continue
        this.#partIndex++
        this.#partFrom = 0
      }
      this.#queue.shift()
      this.#partIndex = 0
      sent?.()
    }
  }

  #transferToPeer(part: Part, length: number): boolean {
    if (length === 0) return true
    let piece: Buffer
    if (isBytes(part)) {
      piece = Buffer.from(part.subarray(this.#partFrom, this.#partFrom + length))
    } else {
      piece = Buffer.allocUnsafe(length)
      const failure = readPiece(part as ReadableRegion, piece, this.#partFrom)
      if (failure !== null) {
        this.#fail(failure)
        this.#peer!.#schedule()
        return false
      }
    }
    this.#partFrom += piece.length
    this.unsent -= piece.length
    const peer = this.#peer!
    peer.#inboundChunks.push(piece)
    peer.#inboundBytes += piece.length
    peer.#schedule()
    return true
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isClosed || this.#events === null) return
    this.#isScheduled = true
    this.#clock.endOfTurn(() => {
      this.#isScheduled = false
      this.#tick()
    })
  }

  #tick(): void {
    if (this.#isClosed) return
    this.#deliver()
    if (this.#isClosed) return
    const peer = this.#peer!
    if (this.#inboundBytes === 0 && !this.#sawEnd && (!this.#isPaused || this.#awaitsFirstByte)) {
      if (peer.#isClosed || (peer.#isEnding && peer.unsent === 0)) this.#emitEnded()
    }
    if (this.#isClosed) return
    // A send that waits for the window of a closed peer fails, as after a TCP reset.
    const hasDelivered = this.#isPaused || this.#inboundBytes === 0
    if (peer.#isClosed && this.unsent > 0 && hasDelivered) return this.#fillWindow()
    if (this.#isDrainEventPending && this.unsent === 0) {
      this.#isDrainEventPending = false
      this.#events!.drained()
    }
    if (this.#isEnding && this.unsent === 0) this.destroy()
  }

  /** Delivers one chunk per tick, as an event loop reads a socket. */
  #deliver(): void {
    if (this.#isPaused || this.#inboundBytes === 0) return
    const all =
      this.#inboundChunks.length === 1
        ? this.#inboundChunks[0]!
        : Buffer.concat(this.#inboundChunks)
    const chunk = all.subarray(0, this.#options!.chunkBytes)
    const rest = all.subarray(chunk.length)
    this.#inboundChunks = rest.length === 0 ? [] : [rest]
    this.#inboundBytes = rest.length
    this.#awaitsFirstByte = false
    this.#events!.bytes(chunk)
    // Overwrite the chunk to expose code that keeps a view of borrowed memory.
    chunk.fill(0xdd)
    const peer = this.#peer!
    if (!peer.#isClosed && peer.unsent > 0) peer.#fillWindow()
    if (peer.unsent === 0) peer.#schedule()
    this.#schedule()
  }

  #emitEnded(): void {
    this.#sawEnd = true
    const events = this.#events!
    if (events.ended === undefined) this.end()
    else events.ended()
  }
}

function readPiece(region: ReadableRegion, piece: Buffer, from: number): Error | null {
  try {
    region.readInto(piece, 0, from, piece.length)
    return null
  } catch (error) {
    return isError(error) ? error : new Error(String(error))
  }
}

function networkError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}

/** Returns an in-memory network whose only listener is `accept`, on a port of localhost. */
export function networkTo(
  port: number,
  accept: Parameters<Network['listen']>[1],
  clock: Clock,
  options: MemoryNetworkOptions,
): Network {
  const memory = memoryNetwork(clock, options)
  // The listener is ready at once, and needs no cleanup after its last connection.
  void memory.listen({ host: 'localhost', port }, accept)
  return memory
}
