// One TCP connection as the seam's Socket: how parts leave. Small parts are put together, larger
// ones go by writev. Regions go from the page cache to the socket where the accelerator can do
// that; otherwise they are read piece by piece as the peer takes them: at once where that is quick
// (read-pace.ts), else in the background (region-reader.ts).
import { accelerator } from '../../base/accelerator.ts'
import type { Socket as NodeSocket } from 'node:net'
import { isBytes, isError } from '../../base/built-in-types.ts'
import type { Part } from '../../protocol/wire/part.ts'
import type { BufferPool } from './buffer-pool.ts'
import type { Address, ReadableRegion, Socket, SocketEvents } from './network.ts'
import { ReadPace } from './read-pace.ts'
import { type RegionPiece, RegionReader } from './region-reader.ts'
import type { TurnBudget } from './turn-budget.ts'

/** Runs of parts below this are copied together: one small write is cheaper than a vector. */
const COALESCE_BYTES = 16 * 1024
const REGION_PIECE_BYTES = 256 * 1024
/** Reading so much at once costs less than a thread's turn, wherever it comes from. */
const READ_AT_ONCE_BYTES = 64 * 1024
/** Smaller regions leave in one write with the bytes in front of them. */
const SEND_FILE_FROM_BYTES = 64 * 1024
/** Written the ordinary way to a full socket: the callback says when there is room again. */
const PROBE_BYTES = 16 * 1024

/** What the sockets of a network share. */
export interface TcpSurroundings {
  readonly pool: BufferPool
  /** Milliseconds, to see how long reads take. */
  readonly monotonic: () => number
  /** How much of regions may be sent before the event loop goes on. */
  readonly turn: TurnBudget
  /** Where a file can be sent without being read; -1 for a socket that changes what it is given. */
  readonly descriptorOf: (socket: NodeSocket) => number
}

interface Told {
  /** When so many writes are finished. */
  readonly after: number
  readonly run: () => void
}

interface Sending {
  readonly parts: readonly Part[]
  readonly sent: (() => void) | undefined
}

export class TcpSocket implements Socket {
  readonly id: number
  readonly local: Address
  readonly remote: Address
  readonly #socket: NodeSocket
  readonly #pool: BufferPool
  readonly #monotonic: () => number
  readonly #turn: TurnBudget
  readonly #descriptorOf: (socket: NodeSocket) => number
  #events: SocketEvents | null = null
  #queue: Sending[] = []
  /** Where the first entry of the queue stands: part, byte of that part (regions). */
  #partIndex = 0
  #regionFrom = 0
  /** Reads the region that is being sent, when that may take a while. */
  #reader: RegionReader | undefined
  /** Made by the first region that may have to wait. */
  #pace: ReadPace | undefined
  /** The peer took the last piece of a region at once: the next one is read ahead. */
  #peerKeepsUp = true
  #queuedBytes = 0
  /** Writes given to the socket, and those of them that it has finished, in order. */
  #writesBegun = 0
  #writesDone = 0
  /** Who is told when what is written is finished. */
  #untold: Told[] = []
  /** The number of the write that carries a piece of a region; nothing goes behind it yet. */
  #heldByWrite = 0
  /** The budget of this turn is spent: the region goes on in the next one. */
  #awaitsTurn = false
  #hasBegun = false
  #isPaused = false
  /** A paused socket is read until its first bytes: a peer that leaves without any is seen. */
  #isSilent = true
  /** Came while the socket was paused: at most one read of it. */
  readonly #late: Buffer[] = []
  /** The peer's end came behind late bytes, and is told behind them. */
  #owesEnded = false
  #isEnding = false
  #isClosed = false
  /** Something had to wait since drained() was last told. */
  #owesDrained = false

  constructor(id: number, socket: NodeSocket, around: TcpSurroundings) {
    this.id = id
    this.#socket = socket
    this.#pool = around.pool
    this.#monotonic = around.monotonic
    this.#turn = around.turn
    this.#descriptorOf = around.descriptorOf
    const { local, remote } = endsOf(socket)
    this.local = local
    this.remote = remote
  }

  /** Tells `events` from now on. */
  attach(events: SocketEvents): void {
    this.#events = events
    let failure: Error | null = null
    this.#socket.on('error', (error) => {
      failure = error
    })
    this.#socket.on('end', () => {
      if (this.#late.length > 0) this.#owesEnded = true
      else this.#tellEnded()
    })
    this.#socket.on('finish', () => this.#socket.destroy())
    this.#socket.on('close', () => {
      this.#isClosed = true
      this.#dropQueue()
      events.closed(failure)
    })
  }

  #tellEnded(): void {
    this.#owesEnded = false
    if (this.#events!.ended === undefined) this.end()
    else this.#events!.ended()
  }

  /** For the reader: bytes have come. */
  receive(chunk: Buffer): void {
    if (this.#isClosed) return
    this.#isSilent = false
    if (this.#isPaused) this.#socket.pause()
    if (this.#isPaused || this.#late.length > 0) this.#late.push(Buffer.from(chunk))
    else this.#events!.bytes(chunk)
  }

  get unsent(): number {
    return this.#queuedBytes + this.#socket.writableLength
  }

  send(parts: readonly Part[], sent?: () => void): void {
    if (this.#isClosed || this.#isEnding) {
      sent?.()
      return
    }
    for (const part of parts) this.#queuedBytes += part.byteLength
    const first = parts[0]
    if (parts.length === 1 && isBytes(first) && this.#isFree()) {
      // Nearly every reply: neither a queue nor a cork.
      this.#write(first, sent)
      if (this.unsent > 0) this.#owesDrained = true
      return
    }
    this.#queue.push({ parts, sent })
    this.#advance()
  }

  /** Nothing stands before what is sent now. */
  #isFree(): boolean {
    return this.#queue.length === 0 && this.#heldByWrite === 0 && !this.#socket.destroyed
  }

  /** For the network: reading may begin. */
  begin(): void {
    this.#hasBegun = true
    this.#read()
  }

  pause(): void {
    this.#isPaused = true
    if (!this.#isSilent) this.#socket.pause()
  }

  resume(): void {
    this.#isPaused = false
    if (!this.#hasBegun || this.#isClosed) return
    if (this.#late.length > 0) {
      // The caller does not expect bytes before it returns.
      process.nextTick(this.#tellLate)
      return
    }
    this.#read()
  }

  #read(): void {
    this.#socket.resume()
    this.#socket.read(0)
  }

  readonly #tellLate = (): void => {
    while (this.#late.length > 0 && !this.#isPaused && !this.#isClosed) {
      this.#events!.bytes(this.#late.shift()!)
    }
    if (this.#late.length > 0 || this.#isClosed) return
    if (this.#owesEnded) this.#tellEnded()
    else if (!this.#isPaused) this.resume()
  }

  end(): void {
    if (this.#isEnding || this.#isClosed) return
    this.#isEnding = true
    if (this.#queue.length === 0) this.#socket.end()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  /** Writes what may be written now. */
  #advance(): void {
    if (this.#heldByWrite !== 0 || this.#awaitsTurn) return
    if (this.#isClosed || this.#socket.destroyed) return
    this.#socket.cork()
    while (this.#queue.length > 0 && this.#advanceFirst());
    this.#socket.uncork()
    if (this.unsent > 0) this.#owesDrained = true
    if (this.#isEnding && this.#queue.length === 0) this.#socket.end()
  }

  /** Writes the first entry of the queue; false: a region holds it. */
  #advanceFirst(): boolean {
    const { parts, sent } = this.#queue[0]!
    while (this.#partIndex < parts.length) {
      const part = parts[this.#partIndex]!
      if (isBytes(part)) {
        if (this.#isHead(parts)) return false
        this.#writeBytes(parts)
      } else if (this.#writeRegion(part as ReadableRegion)) this.#partIndex++
      else return false
    }
    this.#queue.shift()
    this.#partIndex = 0
    if (sent !== undefined) this.#untold.push({ after: this.#writesBegun, run: sent })
    this.#tell()
    return true
  }

  /** A few bytes at #partIndex stand before a region that is still being read: they leave with its
   * first piece, so that the peer is woken once. */
  #isHead(parts: readonly Part[]): boolean {
    let bytes = 0
    for (let index = this.#partIndex; index < parts.length; index++) {
      const part = parts[index]!
      if (!isBytes(part)) return !this.#isFirstPieceRead(part as ReadableRegion)
      bytes += part.byteLength
      if (bytes > COALESCE_BYTES) return false
    }
    return false
  }

  #isFirstPieceRead(region: ReadableRegion): boolean {
    if (this.#isReadNow(region) || this.#isSendable(region)) return true
    const reader = this.#readerOf(region)
    reader.readAhead()
    return reader.isReady()
  }

  /** Writes the run of byte parts at #partIndex. */
  #writeBytes(parts: readonly Part[]): void {
    const first = this.#partIndex
    let bytes = 0
    let next = first
    for (; next < parts.length; next++) {
      const part = parts[next]!
      if (!isBytes(part) || bytes + part.byteLength > COALESCE_BYTES) break
      bytes += part.byteLength
    }
    const after = Math.max(next, first + 1)
    this.#partIndex = after
    if (after === first + 1) {
      this.#write(parts[first] as Uint8Array, undefined)
      return
    }
    const joined = this.#pool.take(bytes)
    let at = 0
    for (let index = first; index < after; index++) {
      joined.set(parts[index] as Uint8Array, at)
      at += parts[index]!.byteLength
    }
    this.#write(joined.subarray(0, bytes), () => this.#pool.give(joined))
  }

  /** Sends the rest of a region; false: the peer, a read or the next turn has to come first. */
  #writeRegion(region: ReadableRegion): boolean {
    while (this.#regionFrom < region.byteLength) {
      if (this.#turn.left === 0) {
        this.#awaitTurn()
        return false
      }
      const isFull = this.#isSendable(region) && this.#sendFile(region)
      if (this.#regionFrom === region.byteLength || this.#turn.left === 0) continue
      const piece = isFull ? this.#readNow(region, PROBE_BYTES) : this.#nextPiece(region)
      if (piece === undefined || !this.#writePiece(piece)) return false
    }
    this.#regionFrom = 0
    this.#reader = undefined
    return true
  }

  #awaitTurn(): void {
    this.#awaitsTurn = true
    this.#turn.wait(() => {
      this.#awaitsTurn = false
      this.#advance()
      this.#tellDrained()
    })
  }

  /** The region may go from the page cache to the socket. */
  #isSendable(region: ReadableRegion): boolean {
    if (region.descriptor < 0 || this.#reader !== undefined) return false
    return region.byteLength >= SEND_FILE_FROM_BYTES && accelerator().isNative
  }

  /** Gives the rest of the region to the system, as far as the socket and this turn take it. True:
   * the socket is full; false also when the next byte has to be read. */
  #sendFile(region: ReadableRegion): boolean {
    this.#socket.uncork()
    const isTaken = this.#socket.writableLength === 0
    this.#socket.cork()
    // The file would overtake what has not left Node yet.
    if (!isTaken) return true
    const socket = this.#descriptorOf(this.#socket)
    const length = Math.min(region.byteLength - this.#regionFrom, this.#turn.left)
    const from = region.position + this.#regionFrom
    const result = socket < 0 ? -1 : accelerator().sendFile(socket, region.descriptor, from, length)
    const sent = result < 0 ? -1 - result : result
    this.#regionFrom += sent
    this.#queuedBytes -= sent
    if (sent > 0) this.#turn.spend(sent)
    return result >= 0 && sent < length
  }

  /** False: the socket is full, and its callback goes on with the region. */
  #writePiece({ buffer, length }: RegionPiece): boolean {
    this.#regionFrom += length
    this.#turn.spend(length)
    if (this.#peerKeepsUp) this.#reader?.readAhead()
    const write = this.#writesBegun + 1
    this.#heldByWrite = write
    this.#write(buffer.subarray(0, length), () => this.#pieceWritten(buffer, write))
    this.#socket.uncork()
    this.#peerKeepsUp = this.#socket.writableLength === 0
    this.#socket.cork()
    if (!this.#peerKeepsUp) return false
    // The system has its bytes: the next piece goes into the same warm buffer.
    this.#heldByWrite = 0
    this.#pool.give(buffer)
    return true
  }

  #pieceWritten(buffer: Buffer, write: number): void {
    if (this.#heldByWrite !== write) return
    this.#heldByWrite = 0
    this.#pool.give(buffer)
    this.#advance()
  }

  /** The next piece is read on the event loop: it is small, or as good as in memory. */
  #isReadNow(region: ReadableRegion): boolean {
    if (!region.mayWait || region.byteLength <= READ_AT_ONCE_BYTES) return true
    return this.#reader === undefined && this.#pace !== undefined && this.#pace.isQuick()
  }

  /** undefined: it is being read, or cannot be, and then the connection is destroyed, because the
   * frame cannot be finished. */
  #nextPiece(region: ReadableRegion): RegionPiece | undefined {
    if (!this.#isReadNow(region)) return this.#readerOf(region).take()
    return this.#readNow(region, REGION_PIECE_BYTES)
  }

  #readNow(region: ReadableRegion, most: number): RegionPiece | undefined {
    const length = Math.min(most, region.byteLength - this.#regionFrom)
    const buffer = this.#pool.take(length)
    const beganAt = this.#monotonic()
    try {
      region.readInto(buffer, 0, this.#regionFrom, length)
    } catch (error) {
      this.#pool.give(buffer)
      this.#socket.destroy(isError(error) ? error : new Error(String(error)))
      return undefined
    }
    this.#pace?.now(this.#monotonic() - beganAt)
    return { buffer, length }
  }

  #readerOf(region: ReadableRegion): RegionReader {
    this.#pace ??= new ReadPace()
    this.#reader ??= new RegionReader({
      region,
      from: this.#regionFrom,
      pool: this.#pool,
      pace: this.#pace,
      monotonic: this.#monotonic,
      ready: (error) => this.#pieceRead(error),
    })
    return this.#reader
  }

  #pieceRead(error: Error | null): void {
    if (error === null) {
      this.#advance()
      return
    }
    this.#reader = undefined
    this.#socket.destroy(error)
  }

  #write(bytes: Uint8Array, run: (() => void) | undefined): void {
    this.#queuedBytes -= bytes.byteLength
    this.#writesBegun++
    if (run !== undefined) this.#untold.push({ after: this.#writesBegun, run })
    this.#socket.write(bytes, this.#written)
  }

  /** A write is finished; the same function for all, of which Node tells several at once. */
  readonly #written = (): void => {
    this.#writesDone++
    this.#tell()
    this.#tellDrained()
  }

  #tellDrained(): void {
    if (!this.#owesDrained || this.#socket.destroyed || this.unsent > 0) return
    this.#owesDrained = false
    this.#events!.drained()
  }

  /** Tells the senders whose parts are not needed any more. */
  #tell(): void {
    while (this.#untold.length > 0 && this.#untold[0]!.after <= this.#writesDone) {
      this.#untold.shift()!.run()
    }
  }

  #dropQueue(): void {
    const queue = this.#queue
    this.#queue = []
    this.#queuedBytes = 0
    this.#writesDone = this.#writesBegun
    this.#tell()
    const tell = (): void => {
      for (const { sent } of queue) sent?.()
    }
    // A file that is being read must not be let go of.
    if (this.#reader === undefined) tell()
    else this.#reader.abandon(tell)
    this.#reader = undefined
  }
}

/** Node remembers the addresses from the first question on. */
export function endsOf(socket: NodeSocket): { readonly local: Address; readonly remote: Address } {
  return {
    local: { host: plainHost(socket.localAddress), port: socket.localPort ?? 0 },
    remote: { host: plainHost(socket.remoteAddress), port: socket.remotePort ?? 0 },
  }
}

/** IPv4 addresses that came over an IPv6 socket in their usual form. */
function plainHost(host: string | undefined): string {
  if (host === undefined) return ''
  return host.startsWith('::ffff:') && host.includes('.') ? host.slice(7) : host
}
