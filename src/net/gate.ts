// The way into one port: from its accept on, before any handshake, a connection counts against
// max.connections and its like, and against the rates of new connections. Nothing of it is read
// while it waits. The gate does not know which protocol is spoken behind it.
import type { Clock } from '../../base/clock.ts'
import type { Deadline, Deadlines } from '../../base/deadlines.ts'
import type { ConnectionCount, Occupant, Waiting } from './connection-count.ts'
import type { Socket, SocketEvents } from './network.ts'
import type { PeerLog } from './peer-log.ts'

/** What the rates of new connections say about one of them. */
export interface Admission {
  /** Nothing is read for so long. */
  readonly waitMs: number
  /** Why the connection is closed then. */
  readonly refusal?: string
}

export interface GateOptions {
  /** As in `listeners`: PLAINTEXT, CONTROLLER, ... */
  readonly name: string
  readonly count: ConnectionCount
  /** Called once for each connection that gets a place. */
  readonly pace?: (host: string) => Admission
  readonly context: { readonly clock: Clock; readonly deadlines: Deadlines; readonly log: PeerLog }
}

/** Takes a connection that may come in, and calls `left` once when it has closed. */
export type Serve = (socket: Socket, left: () => void) => SocketEvents

export class Gate {
  readonly #options: GateOptions
  readonly #serve: Serve
  /** Sockets that wait for a place or for their time. */
  readonly #held = new Set<Socket>()
  #isClosed = false

  /** `occupants` are the connections that are served, as they come and go. */
  constructor(options: GateOptions, occupants: ReadonlySet<Occupant>, serve: Serve) {
    this.#options = options
    this.#serve = serve
    options.count.watch(options.name, occupants)
  }

  /** For Network.listen. */
  accept(socket: Socket): SocketEvents | undefined {
    if (this.#isClosed) return undefined
    // The program in whose process the broker runs takes no descriptor and no client's place.
    if (socket.principal !== undefined) return this.#serve(socket, () => undefined)
    const { count, name } = this.#options
    const denial = count.enter(socket.remote.host, name)
    if (denial === undefined) return this.#enter(socket)
    const waiting = denial.isPassing ? this.#awaitPlace(socket) : undefined
    if (waiting === undefined) this.#logRefusal(socket, denial.reason)
    return waiting
  }

  /** Closes the connections that wait, and takes no more. */
  close(): void {
    this.#isClosed = true
    for (const socket of this.#held) socket.destroy()
  }

  /** The connection has a place. */
  #enter(socket: Socket): SocketEvents {
    const { count, name, pace, context } = this.#options
    const { host } = socket.remote
    const left = (): void => count.leave(host, name)
    const { waitMs = 0, refusal } = pace?.(host) ?? {}
    if (waitMs === 0 && refusal === undefined) return this.#serve(socket, left)
    const events = this.#hold(socket, () => {
      context.deadlines.cancel(time)
      left()
    })
    const time: Deadline = context.deadlines.set(context.clock.monotonic() + waitMs, () => {
      if (this.#mayGoOn(socket, refusal)) events.receiver = this.#serve(socket, left)
    })
    return events
  }

  /** undefined: too many wait. */
  #awaitPlace(socket: Socket): SocketEvents | undefined {
    const { count, name } = this.#options
    const { host } = socket.remote
    const client: Waiting = {
      host,
      listener: name,
      called: (refusal) => {
        if (this.#mayGoOn(socket, refusal)) events.receiver = this.#enter(socket)
        else if (refusal === undefined) count.leave(host, name)
      },
    }
    if (!count.wait(client)) return undefined
    const events = this.#hold(socket, () => count.forget(client))
    return events
  }

  /** `gone` is called if the socket closes before it has a receiver. */
  #hold(socket: Socket, gone: () => void): LateEvents {
    this.#held.add(socket)
    socket.pause()
    return new LateEvents(socket, () => {
      this.#held.delete(socket)
      gone()
    })
  }

  /** Ends the waiting of a socket; false: it is closed instead. */
  #mayGoOn(socket: Socket, refusal: string | undefined): boolean {
    this.#held.delete(socket)
    if (refusal !== undefined) this.#logRefusal(socket, refusal)
    const mayGoOn = refusal === undefined && !this.#isClosed
    // Before its receiver sees the socket, which may pause it again.
    if (mayGoOn) socket.resume()
    else socket.destroy()
    return mayGoOn
  }

  #logRefusal({ remote: { host } }: Socket, reason: string): void {
    const { context, name } = this.#options
    context.log.turnedAway(
      { host, clientId: null, software: null, reason },
      `connection from ${host} on ${name} refused: ${reason}`,
    )
  }
}

/** The events of a socket whose receiver is made later. */
class LateEvents implements SocketEvents {
  receiver: SocketEvents | undefined
  readonly #socket: Socket
  readonly #goneBefore: () => void

  constructor(socket: Socket, goneBefore: () => void) {
    this.#socket = socket
    this.#goneBefore = goneBefore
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
    if (this.receiver === undefined) this.#goneBefore()
    else this.receiver.closed(error)
  }
}
