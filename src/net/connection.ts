// One accepted connection. It splits the incoming bytes into requests, starts them in order, sends
// the responses in order, and limits the memory that a peer can make the broker hold. It knows only
// one fact about the protocol: a Produce request may start before earlier Produce requests have
// their responses.
//
// Any other request starts only after the previous request on the connection has its response
// (Apache Kafka mutes the channel). A Produce request may follow Produce requests whose order is
// already fixed by their appends. Requests that cannot start yet wait here as raw bytes.
import { assert } from '../../base/assert.ts'
import { isError } from '../../base/built-in-types.ts'
import type { Clock } from '../../base/clock.ts'
import type { Deadline, Deadlines } from '../../base/deadlines.ts'
import { printable, startOf } from '../../base/printable.ts'
import { MalformedFrame } from '../../protocol/wire/reader.ts'
import type { RequestStats } from './request-stats.ts'
import type { BufferPool } from './buffer-pool.ts'
import type { FlushQueue } from './flush-queue.ts'
import { FrameSplitter, describeProtocol, isTlsHello } from './frames.ts'
import type { Heartbeats } from './heartbeats.ts'
import type { Socket, SocketEvents } from './network.ts'
import type { PeerLog } from './peer-log.ts'
import type { BudgetHolder, ReceiveBudget } from './receive-budget.ts'
import { ResponseQueue } from './response-queue.ts'
import { ResponseSlot } from './response-slot.ts'
import { ANONYMOUS, type Principal, type Session } from './session.ts'
import type { CloseCause } from './close-cause.ts'

const PRODUCE_KEY = 0
/** How long to wait after end() before disconnecting a peer that has stopped reading. */
const LINGER_MS = 5000
/**
 * How long a parked request (such as a Fetch that waits for records) may still wait for its
 * response after the peer has half-closed the connection.
 */
const HALF_CLOSED_MS = 100
/**
 * The maximum number of requests that one connection may start per tick. The event loop can read
 * megabytes at once, and without a limit all their responses would pile up in memory while other
 * connections wait.
 */
const MAX_STARTS_PER_TICK = 256

/**
 * The state of a request when its handler returns. 'responded' means that the request is finished
 * and nothing is left to wait for. 'pending' means that the response comes later.
 * 'pending-order-fixed' is like 'pending', but a following Produce request may start now.
 */
export type StartResult = 'responded' | 'pending' | 'pending-order-fixed'

/**
 * Starts the request in frame[start..end), whose bytes are valid only during the call. The
 * connection is `slot.connection`. An exception closes the connection.
 */
export type OnRequest = (
  slot: ResponseSlot<Connection>,
  frame: Buffer,
  start: number,
  end: number,
) => StartResult

export interface ConnectionLimits {
  /** socket.request.max.bytes */
  readonly maxFrameBytes: number
  /**
   * Reading stops if the next request cannot start yet and this many received bytes are buffered.
   */
  readonly maxQueuedBytes: number
  /**
   * While more response bytes than this are unsent, the connection starts no request and reads
   * nothing.
   */
  readonly maxUnsentBytes: number
  /** The maximum number of pipelined Produce requests without a response. */
  readonly maxPendingRequests: number
  /** connections.max.idle.ms. Infinity or a negative value disables the timeout. */
  readonly maxIdleMs: number
}

/** The components that all connections of a broker share. */
export interface ConnectionContext {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly pool: BufferPool
  readonly flushQueue: FlushQueue
  readonly budget: ReceiveBudget
  readonly log: PeerLog
  readonly heartbeats: Heartbeats
  /** Returns a higher number on each call. */
  readonly nextConnectionId: () => number
  readonly limits: ConnectionLimits
  readonly onRequest: OnRequest
}

/**
 * - open: serving requests.
 * - peer-ended: the peer has half-closed, and requests that were already received are still served.
 * - stopping: no new request starts, but pending responses are still sent.
 * - ending: the socket is sending its last bytes.
 * - closed: the socket is closed.
 */
type State = 'open' | 'peer-ended' | 'stopping' | 'ending' | 'closed'

export class Connection implements SocketEvents, BudgetHolder {
  /**
   * Unique within the node, and higher for a newer connection. `socket.id` is neither, because a
   * node accepts sockets from several networks.
   */
  readonly id: number
  readonly socket: Socket
  readonly listenerName: string
  /** The client ID from the latest request header. */
  clientId: string | null = null
  /**
   * The client software name from ApiVersions (version 3 and later), or 'unknown' if the client has
   * not sent one.
   */
  softwareName = 'unknown'
  /** The principal that this connection's requests run as. */
  principal: Principal = ANONYMOUS
  /** The SASL session, or null on listeners without SASL. */
  session: Session | null = null
  /** The ID of the broker for which this is the newest heartbeat connection, or -1. */
  heartbeatsOf = -1
  softwareVersion = 'unknown'
  /** The monotonic time when bytes were last received or sent. */
  lastActiveMs: number
  /** Statistics for each API that the connection has used, if telemetry is on (src/telemetry/). */
  readonly requestStats: RequestStats[] = []
  readonly #context: ConnectionContext
  readonly #splitter: FrameSplitter
  #state: State = 'open'
  readonly #responses = new ResponseQueue<Connection>()
  #startsInTick = 0
  /** The number of pending requests that were started as 'pending-order-fixed'. */
  #orderFixedCount = 0
  /** The pending request that blocks all later requests. */
  #blockedBy: ResponseSlot<Connection> | null = null
  #isStartingRequests = false
  #isFlushQueued = false
  #isReading = true
  /**
   * True if the next request cannot start yet because of request ordering, unsent responses or
   * throttling.
   */
  #isStalled = false
  #heldBytes = 0
  #mutedUntilMs = 0
  #unmute: Deadline | null = null
  #idleTimeout: Deadline | null = null
  #linger: Deadline | null = null
  /** The deadline for parked requests after the peer has half-closed the connection. */
  #halfCloseTimeout: Deadline | null = null
  #whenClosed: ((connection: Connection) => void)[] = []

  constructor(socket: Socket, listenerName: string, context: ConnectionContext) {
    this.id = context.nextConnectionId()
    this.socket = socket
    this.listenerName = listenerName
    this.#context = context
    this.#splitter = new FrameSplitter(context.pool, context.limits.maxFrameBytes)
    this.lastActiveMs = context.clock.monotonic()
    this.#scheduleIdleTimeout()
  }

  /**
   * Returns the connection ID in Apache Kafka's format: local address, remote address and a number.
   */
  describe(): string {
    const { local, remote } = this.socket
    return `${local.host}:${local.port}-${remote.host}:${remote.port}-${this.id}`
  }

  /** Returns false once the connection can no longer send responses. */
  isServing(): boolean {
    return this.#state !== 'ending' && this.#state !== 'closed'
  }

  /**
   * Records a heartbeat from a broker, so that closing this connection can be taken as that
   * broker's failure. Returns false if the broker has already sent a heartbeat over a newer
   * connection.
   */
  heartbeatFrom(brokerId: number): boolean {
    return this.#context.heartbeats.record(brokerId, this)
  }

  /** Calls `run` when the connection closes, or immediately if it is already closed. */
  whenClosed(run: (connection: Connection) => void): void {
    if (this.#state === 'closed') run(this)
    else this.#whenClosed.push(run)
  }

  /**
   * Lets the handler of the current request keep the frame's memory until it calls `release`.
   * `view` must be a large part of that frame. Returns undefined if the caller must copy the bytes
   * instead.
   */
  keepMemory(view: Uint8Array): { readonly byteLength: number; release(): void } | undefined {
    const buffer = this.#splitter.transferBuffer(view)
    if (buffer === undefined) return undefined
    const { pool } = this.#context
    return { byteLength: buffer.length, release: () => pool.release(buffer) }
  }

  /** Sets the maximum request size, which is lower before authentication than after it. */
  limitFrames(maxBytes: number): void {
    this.#splitter.maxFrameBytes = maxBytes
  }

  /**
   * Starts no request for `ms` milliseconds, because a quota was exceeded. Responses are still
   * sent.
   */
  throttle(ms: number): void {
    const { clock, deadlines } = this.#context
    const until = clock.monotonic() + ms
    if (until <= this.#mutedUntilMs || !this.isServing()) return
    this.#mutedUntilMs = until
    if (this.#unmute !== null) deadlines.cancel(this.#unmute)
    this.#unmute = deadlines.set(until, () => this.#queueFlush())
  }

  endThrottle(): void {
    if (this.#mutedUntilMs === 0) return
    this.#mutedUntilMs = 0
    this.#queueFlush()
  }

  /**
   * Returns a function that starts the current request again, for a handler that leaves it pending.
   */
  postpone(slot: ResponseSlot<Connection>, frame: Buffer): () => void {
    const copy = Buffer.from(frame)
    return () => {
      if (slot.state === 'waiting' && this.isServing()) this.#run(slot, copy, 0, copy.length)
    }
  }

  /** Starts no further requests, and closes the connection once the pending responses are sent. */
  stop(): void {
    if (this.#state !== 'open' && this.#state !== 'peer-ended') return
    this.#state = 'stopping'
    this.#queueFlush()
  }

  /** Closes the connection immediately and logs the reason. */
  reject(reason: string, cause?: CloseCause): void {
    if (!this.isServing()) return
    this.#logClosing(reason, cause)
    this.#releaseResources()
    this.socket.destroy()
  }

  // Socket event callbacks.

  bytes(chunk: Buffer): void {
    if (this.#state !== 'open' && this.#state !== 'peer-ended') return
    this.lastActiveMs = this.#context.clock.monotonic()
    try {
      this.#splitter.offer(chunk)
      this.#startRequests()
    } catch (error) {
      this.#failed(error)
    }
  }

  drained(): void {
    try {
      this.#startRequests()
    } catch (error) {
      this.#failed(error)
    }
  }

  ended(): void {
    if (this.#state !== 'open') return
    this.#state = 'peer-ended'
    if (this.#responses.hasParked()) this.#scheduleHalfCloseTimeout()
    this.#queueFlush()
  }

  closed(error: Error | null): void {
    if (this.#state === 'closed') return
    if (error !== null) {
      const line = `connection ${this.describe()}: ${error.message}`
      this.#context.log.line('debug', this.socket.remote.host, line)
    }
    if (this.isServing()) this.#releaseResources()
    this.#state = 'closed'
    this.#context.heartbeats.closed(this)
    if (this.#linger !== null) this.#context.deadlines.cancel(this.#linger)
    const waiting = this.#whenClosed
    this.#whenClosed = []
    for (const run of waiting) run(this)
  }

  // Callbacks from response slots, the receive budget and the flush queue.

  responded(slot: ResponseSlot<Connection>): void {
    if (slot.state === 'rejected') this.#rejectAfter(slot)
    this.#responses.responded(slot)
    if (slot === this.#blockedBy) this.#blockedBy = null
    if (slot.isOrderFixed) this.#orderFixedCount--
    this.#queueFlush()
  }

  mayReadAgain(): void {
    this.#updateReading()
  }

  onReadTimeout(): void {
    this.reject(
      `the client was too slow to complete its requests (${this.#heldBytes} bytes buffered)`,
    )
  }

  /**
   * Sends the responses that are ready, in order, and starts the requests that they were blocking.
   */
  flush(): void {
    this.#isFlushQueued = false
    this.#startsInTick = 0
    if (!this.isServing()) return
    try {
      this.#sendReady()
      this.#startRequests()
    } catch (error) {
      this.#failed(error)
    }
  }

  /** Closes this connection after an error, so that the error affects no other connection. */
  #failed(error: unknown): void {
    this.reject(this.#reasonOf(error))
  }

  #startRequests(): void {
    if (this.#isStartingRequests || !this.isServing()) return
    this.#isStartingRequests = true
    try {
      while (this.#startNext());
    } finally {
      this.#isStartingRequests = false
    }
    if (!this.isServing()) return
    if (this.#state === 'stopping') this.#splitter.drop()
    else this.#splitter.copyRemainder()
    this.#setBufferedBytes(this.#splitter.heldBytes())
    this.#updateReading()
    this.#endWhenServed()
  }

  /**
   * Starts the next request if it is complete and may start. Returns false if there is nothing more
   * to do for now.
   */
  #startNext(): boolean {
    this.#isStalled = !this.#mayStart()
    if (this.#isStalled) return false
    const nextFrame = this.#splitter.next()
    if (nextFrame === 'more') return false
    if (nextFrame === 'rejected') {
      this.#rejectInvalidFrame()
      return false
    }
    const { buffer, start, end } = this.#splitter
    if (this.#orderFixedCount > 0 && !isProduce(buffer, start, end)) {
      this.#isStalled = true
      return false
    }
    this.#splitter.consume()
    this.#start(buffer, start, end)
    return this.#state === 'open' || this.#state === 'peer-ended'
  }

  #mayStart(): boolean {
    const { limits, clock } = this.#context
    if (this.#state !== 'open' && this.#state !== 'peer-ended') return false
    if (this.#blockedBy !== null) return false
    if (this.#orderFixedCount >= limits.maxPendingRequests) return false
    if (this.socket.unsent + this.#responses.readyBytes() > limits.maxUnsentBytes) return false
    if (this.#startsInTick >= MAX_STARTS_PER_TICK) {
      this.#queueFlush()
      return false
    }
    return this.#mutedUntilMs === 0 || clock.monotonic() >= this.#mutedUntilMs
  }

  #start(buffer: Buffer, start: number, end: number): void {
    const slot = new ResponseSlot<Connection>(this)
    this.#responses.add(slot)
    this.#startsInTick++
    const started = this.#run(slot, buffer, start, end)
    if (slot.state !== 'waiting' || !this.isServing()) return
    assert(started !== 'responded', 'a request that is reported as answered must have a response')
    if (started === 'pending-order-fixed') {
      slot.isOrderFixed = true
      this.#orderFixedCount++
    } else {
      this.#blockedBy = slot
      if (this.#state === 'peer-ended') this.#scheduleHalfCloseTimeout()
    }
  }

  #run(slot: ResponseSlot<Connection>, buffer: Buffer, start: number, end: number): StartResult {
    try {
      return this.#context.onRequest(slot, buffer, start, end)
    } catch (error) {
      const reason = this.#reasonOf(error)
      if (slot.state === 'waiting') slot.closeConnection(reason)
      else this.reject(reason)
      return 'responded'
    }
  }

  /**
   * Returns the reason for closing the connection. A malformed frame is the peer's error. Anything
   * else is a bug, so its stack is logged.
   */
  #reasonOf(error: unknown): string {
    if (error instanceof MalformedFrame) return error.message
    const stack = isError(error) ? (error.stack ?? error.message) : String(error)
    this.#context.log.line(
      'error',
      this.socket.remote.host,
      `unexpected error while handling a request: ${stack}`,
    )
    return 'an unexpected error occurred while handling the request'
  }

  #rejectInvalidFrame(): void {
    const first = this.#splitter.firstBytes()
    const known = describeProtocol(first)
    const { maxFrameBytes } = this.#context.limits
    const what =
      known ??
      `a request with an invalid size of ${first.readInt32BE(0)} bytes (expected 0 to ` +
        `${maxFrameBytes})`
    const ofProtocol = isTlsHello(first) ? 'unexpected-tls' : 'http'
    // No limit makes a negative size valid.
    const ofSize = first.readInt32BE(0) > 0 ? 'request-size' : undefined
    this.#logClosing(`the client sent ${what}`, known === undefined ? ofSize : ofProtocol)
    this.#splitter.drop()
    this.#state = 'stopping'
    this.#queueFlush()
  }

  #rejectAfter(slot: ResponseSlot<Connection>): void {
    if (slot.reason !== null) this.#logClosing(slot.reason, slot.cause)
    if (this.isServing()) this.#state = 'stopping'
  }

  #sendReady(): void {
    const { parts, release, isEnd } = this.#responses.takeReady()
    if (parts !== null) {
      this.lastActiveMs = this.#context.clock.monotonic()
      this.socket.send(parts, release ?? undefined)
    } else release?.()
    if (isEnd) this.#end()
  }

  #endWhenServed(): void {
    if (!this.#responses.isEmpty()) return
    if (this.#state === 'stopping' || (this.#state === 'peer-ended' && !this.#isStalled)) {
      this.#end()
    }
  }

  #end(): void {
    const { clock, deadlines } = this.#context
    this.#releaseResources()
    this.#linger = deadlines.set(clock.monotonic() + LINGER_MS, () => this.socket.destroy())
    this.socket.end()
  }

  #updateReading(): void {
    const wanted = this.#wantsBytes()
    if (wanted === this.#isReading || !this.isServing()) return
    this.#isReading = wanted
    if (wanted) this.socket.resume()
    else this.socket.pause()
  }

  #wantsBytes(): boolean {
    if (this.#state === 'stopping') return false
    const { limits, budget } = this.#context
    if (this.socket.unsent > limits.maxUnsentBytes) return false
    if (this.#isStalled) return this.#heldBytes < limits.maxQueuedBytes && !budget.isOver()
    return budget.mayRead(this, this.#heldBytes)
  }

  #setBufferedBytes(bytes: number): void {
    if (bytes === this.#heldBytes) return
    const before = this.#heldBytes
    this.#heldBytes = bytes
    this.#context.budget.update(this, before, bytes)
  }

  /**
   * Starts a short grace period after the peer has closed its side. If the peer only stopped
   * sending, it can still receive prompt responses. If it is gone, its parked requests must be
   * dropped. A paused Produce request is kept, because the next one would overtake it.
   */
  #scheduleHalfCloseTimeout(): void {
    if (this.#halfCloseTimeout !== null) return
    const { clock, deadlines } = this.#context
    this.#halfCloseTimeout = deadlines.set(clock.monotonic() + HALF_CLOSED_MS, () => {
      this.#halfCloseTimeout = null
      if (!this.isServing() || this.#blockedBy?.hasEffectsToCome === true) return
      this.#blockedBy = null
      this.#responses.abandonParked()
      this.#queueFlush()
    })
  }

  #queueFlush(): void {
    if (this.#isFlushQueued || !this.isServing()) return
    this.#isFlushQueued = true
    this.#context.flushQueue.enqueue(this)
  }

  #scheduleIdleTimeout(): void {
    const { clock, deadlines, limits } = this.#context
    if (limits.maxIdleMs < 0 || limits.maxIdleMs === Number.POSITIVE_INFINITY) return
    this.#idleTimeout = deadlines.set(this.lastActiveMs + limits.maxIdleMs, () => {
      if (clock.monotonic() - this.lastActiveMs < limits.maxIdleMs) this.#scheduleIdleTimeout()
      else if (this.isServing()) {
        this.#releaseResources()
        this.socket.destroy()
      }
    })
  }

  /** Releases the connection's timers and buffers, and abandons its pending requests. */
  #releaseResources(): void {
    this.#state = 'ending'
    if (this.#idleTimeout !== null) this.#context.deadlines.cancel(this.#idleTimeout)
    if (this.#halfCloseTimeout !== null) this.#context.deadlines.cancel(this.#halfCloseTimeout)
    if (this.#unmute !== null) this.#context.deadlines.cancel(this.#unmute)
    this.#splitter.drop()
    this.#setBufferedBytes(0)
    this.#blockedBy = null
    this.#responses.abandonAll()
  }

  #logClosing(reason: string, cause?: CloseCause): void {
    const { host, port } = this.socket.remote
    const { clientId, softwareName, softwareVersion } = this
    const who = clientId === null ? '' : ` (${printable(startOf(clientId, 100))})`
    const software = softwareName === 'unknown' ? null : `${softwareName} ${softwareVersion}`
    this.#context.log.reportRejected(
      { host, clientId, software, reason, cause },
      `connection from ${host}:${port}${who} closed: ${reason}`,
    )
  }
}

/**
 * Returns whether the request is a Produce request. The API key is the first two bytes of its
 * header.
 */
function isProduce(buffer: Buffer, start: number, end: number): boolean {
  return end - start >= 2 && buffer.readInt16BE(start) === PRODUCE_KEY
}
