// Admission control for one port. A connection is checked against max.connections and related
// limits, and against the connection creation rates, as soon as it is accepted and before any
// handshake. In-process connections from the host application are exempt. Nothing is read from a
// connection while it waits. The gate is independent of the port's protocol.
import type { Clock } from '../../base/clock.ts'
import type { Deadline, Deadlines } from '../../base/deadlines.ts'
import type { ConnectionLimiter, CountedConnection, WaitingClient } from './connection-limiter.ts'
import type { Socket, SocketEvents } from './network.ts'
import type { PeerLog } from './peer-log.ts'
import type { CloseCause } from './close-cause.ts'

/** The effect of the connection creation rate limits on a new connection. */
export interface Admission {
  /** How long to wait before reading from the connection. */
  readonly waitMs: number
  /** If set, the connection is closed with this reason after the wait. */
  readonly rejection?: string
}

export interface GateOptions {
  /** The listener name as in `listeners`, such as PLAINTEXT or CONTROLLER. */
  readonly name: string
  readonly count: ConnectionLimiter
  /** Applies the rate limits. Called once for each connection that gets a slot. */
  readonly pace?: (host: string) => Admission
  readonly context: { readonly clock: Clock; readonly deadlines: Deadlines; readonly log: PeerLog }
}

/** Takes over an admitted connection. It must call `left` once, when the connection has closed. */
export type Serve = (socket: Socket, left: () => void) => SocketEvents

interface Rejection {
  readonly reason: string
  readonly cause: CloseCause
}

export class ConnectionGate {
  readonly #options: GateOptions
  readonly #serve: Serve
  /** Sockets that are waiting for a connection slot or for the end of a rate limit delay. */
  readonly #waitingSockets = new Set<Socket>()
  #isClosed = false

  /** `occupants` is the live set of connections that are being served. */
  constructor(options: GateOptions, occupants: ReadonlySet<CountedConnection>, serve: Serve) {
    this.#options = options
    this.#serve = serve
    options.count.registerListener(options.name, occupants)
  }

  /** The accept callback for Network.listen. */
  accept(socket: Socket): SocketEvents | undefined {
    if (this.#isClosed) return undefined
    // An in-process connection from the host application uses no file descriptor and no connection
    // slot.
    if (socket.principal !== undefined) return this.#serve(socket, () => undefined)
    const { count, name } = this.#options
    const denial = count.acquireSlot(socket.remote.host, name)
    if (denial === undefined) return this.#admit(socket)
    const waiting = denial.isTemporary ? this.#awaitSlot(socket) : undefined
    if (waiting === undefined) this.#logRejection(socket, denial)
    return waiting
  }

  /** Closes the waiting connections and accepts no new ones. */
  close(): void {
    this.#isClosed = true
    for (const socket of this.#waitingSockets) socket.destroy()
  }

  /** Applies the rate limits to a connection that has a slot, and then serves it. */
  #admit(socket: Socket): SocketEvents {
    const { count, name, pace, context } = this.#options
    const { host } = socket.remote
    const left = (): void => count.releaseSlot(host, name)
    const { waitMs = 0, rejection } = pace?.(host) ?? {}
    if (waitMs === 0 && rejection === undefined) return this.#serve(socket, left)
    const events = this.#hold(socket, () => {
      context.deadlines.cancel(time)
      left()
    })
    const denial =
      rejection === undefined ? undefined : { reason: rejection, cause: 'connection-rate' as const }
    const time: Deadline = context.deadlines.set(context.clock.monotonic() + waitMs, () => {
      if (this.#endWait(socket, denial)) events.receiver = this.#serve(socket, left)
    })
    return events
  }

  /** Queues the socket for a connection slot. Returns undefined if the queue is full. */
  #awaitSlot(socket: Socket): SocketEvents | undefined {
    const { count, name } = this.#options
    const { host } = socket.remote
    const client: WaitingClient = {
      host,
      listener: name,
      onDecision: (denial) => {
        if (this.#endWait(socket, denial)) events.receiver = this.#admit(socket)
        else if (denial === undefined) count.releaseSlot(host, name)
      },
    }
    if (!count.wait(client)) return undefined
    const events = this.#hold(socket, () => count.cancelWait(client))
    return events
  }

  /** Pauses the socket. `gone` is called if it closes before it has a receiver. */
  #hold(socket: Socket, gone: () => void): DeferredEvents {
    this.#waitingSockets.add(socket)
    socket.pause()
    return new DeferredEvents(socket, () => {
      this.#waitingSockets.delete(socket)
      gone()
    })
  }

  /** Ends a socket's wait. Returns false if the socket was closed instead of resumed. */
  #endWait(socket: Socket, rejection: Rejection | undefined): boolean {
    this.#waitingSockets.delete(socket)
    if (rejection !== undefined) this.#logRejection(socket, rejection)
    const isAdmitted = rejection === undefined && !this.#isClosed
    // Resume before the receiver gets the socket, because the receiver may pause it again.
    if (isAdmitted) socket.resume()
    else socket.destroy()
    return isAdmitted
  }

  #logRejection({ remote: { host } }: Socket, { reason, cause }: Rejection): void {
    const { context, name } = this.#options
    context.log.reportRejected(
      { host, clientId: null, software: null, reason, cause },
      `connection from ${host} on ${name} rejected: ${reason}`,
    )
  }
}

/** Forwards socket events to a receiver that is created later. */
class DeferredEvents implements SocketEvents {
  receiver: SocketEvents | undefined
  readonly #socket: Socket
  readonly #onEarlyClose: () => void

  constructor(socket: Socket, goneBefore: () => void) {
    this.#socket = socket
    this.#onEarlyClose = goneBefore
  }

  bytes(chunk: Buffer): void {
    this.receiver?.bytes(chunk)
  }

  drained(): void {
    this.receiver?.drained()
  }

  ended(): void {
    if (this.receiver?.ended === undefined) this.#socket.end()
    else this.receiver.ended()
  }

  closed(error: Error | null): void {
    if (this.receiver === undefined) this.#onEarlyClose()
    else this.receiver.closed(error)
  }
}
