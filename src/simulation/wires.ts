// The network between nodes of one process: memory-network.ts, with bytes that arrive late, links
// that are cut in one direction or both, and processes that are paused. What is on its way when a
// link is cut arrives, in order, when it is whole again or some time later, as TCP sends again what
// was lost after growing pauses. A connection that died so may close long after its successor
// opened.
import { isError } from '../../base/built-in-types.ts'
import type { Clock } from '../../base/clock.ts'
import { memoryNetwork } from '../net/memory-network.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from '../net/network.ts'
import type { Part } from '../../protocol/wire/part.ts'

/** A node, or a client, by its id. */
type End = number

/** Bytes on their way from one end to another. */
export interface Parcel {
  readonly from: End
  readonly to: End
  /** The port that dialled: it names the connection. */
  readonly connection: number
  /** On which the other end listens. */
  readonly port: number
  /** Sent by the end that dialled. */
  readonly isRequest: boolean
  readonly bytes: Buffer
  /** When they arrive, if nothing is cut; Infinity while the link is. */
  readonly due: number
}

/** Told of everything that is sent, and what became of it. */
export interface WireWatch {
  left(parcel: Parcel): void
  arrived(parcel: Parcel): void
  /** The connection ended before. */
  lost(parcel: Parcel): void
}

export class Wires {
  readonly clock: Clock
  watch: WireWatch | undefined
  readonly shared: Network
  /** Milliseconds that bytes from one end to another need. */
  delayMs: (from: End, to: End) => number = () => 0
  /** How long after the end of an outage lost bytes arrive. */
  resentAfterMs: (from: End, to: End, outageMs: number) => number = () => 0
  /** Which end listens on a port, or dialled from it. */
  readonly owners = new Map<number, End>()
  /** Ports on which somebody has listened. */
  readonly listening = new Set<number>()
  /** Since when. */
  readonly #cut = new Map<string, number>()
  readonly #mended = new Map<string, { readonly at: number; readonly outageMs: number }>()
  readonly #waiting = new Map<string, (() => void)[]>()
  readonly #breaks = new Map<Parcel, () => void>()

  constructor(clock: Clock) {
    this.clock = clock
    this.shared = memoryNetwork(clock)
  }

  /** Nothing arrives from `from` at `to` until `mend`. An end that is cut off from itself is
   * paused: it takes no connection. */
  cut(from: End, to: End): void {
    const link = `${from}>${to}`
    if (!this.#cut.has(link)) this.#cut.set(link, this.clock.monotonic())
  }

  mend(from: End, to: End): void {
    const link = `${from}>${to}`
    const cutAt = this.#cut.get(link)
    if (cutAt === undefined) return
    this.#cut.delete(link)
    const at = this.clock.monotonic()
    this.#mended.set(link, { at, outageMs: at - cutAt })
    const waiting = this.#waiting.get(link) ?? []
    this.#waiting.delete(link)
    for (const run of waiting) run()
  }

  isCut(from: End, to: End): boolean {
    return this.#cut.size > 0 && this.#cut.has(`${from}>${to}`)
  }

  /** Breaks the connection on which a parcel is, as the loss of it does in the end: TCP sends again
   * what was lost, until it gives up. */
  lose(parcel: Parcel): void {
    this.#breaks.get(parcel)?.()
  }

  /** A parcel that `lose` can lose, until it is `settled`. */
  track(parcel: Parcel, breakConnection: () => void): void {
    this.#breaks.set(parcel, breakConnection)
    this.watch?.left(parcel)
  }

  settled(parcel: Parcel, outcome: 'arrived' | 'lost'): void {
    if (this.#breaks.delete(parcel)) this.watch?.[outcome](parcel)
  }

  /** Infinity while the link is cut. */
  wholeSince(from: End, to: End): number {
    const link = `${from}>${to}`
    return this.#cut.has(link) ? Infinity : (this.#mended.get(link)?.at ?? 0)
  }

  /** When bytes arrive that were lost in the last outage of the link. */
  resentAt(from: End, to: End): number {
    const outage = this.#mended.get(`${from}>${to}`)
    return outage === undefined ? 0 : outage.at + this.resentAfterMs(from, to, outage.outageMs)
  }

  /** Runs `run` when the link is whole. */
  whenWhole(from: End, to: End, run: () => void): void {
    const link = `${from}>${to}`
    if (!this.#cut.has(link)) return run()
    const waiting = this.#waiting.get(link) ?? []
    this.#waiting.set(link, waiting)
    waiting.push(run)
  }
}

/** The network as the process of one end sees it. */
export class NodeNetwork implements Network {
  readonly #wires: Wires
  readonly #own: End
  readonly #clock: Clock
  readonly #sockets = new Set<NodeSocket>()
  readonly #listeners: Listening[] = []
  #isKilled = false

  /** `clock` stands still while the process is paused. */
  constructor(wires: Wires, own: End, clock: Clock) {
    this.#wires = wires
    this.#own = own
    this.#clock = clock
  }

  async listen(...[address, accept]: Parameters<Network['listen']>): Promise<Listening> {
    const listening = await this.#wires.shared.listen(address, (socket) => {
      const made = this.#socket(socket)
      const events = accept(made)
      return events === undefined ? undefined : made.told(events)
    })
    this.#wires.owners.set(listening.address.port, this.#own)
    this.#wires.listening.add(listening.address.port)
    // Killed meanwhile: the port is free again.
    if (this.#isKilled) await listening.close()
    this.#listeners.push(listening)
    return listening
  }

  connect(...[address, events, connected]: Parameters<Network['connect']>): void {
    const wires = this.#wires
    const own = this.#own
    const other = wires.owners.get(address.port) ?? -1
    const ways = [
      [own, other],
      [other, own],
      [other, other],
      [own, own],
    ] as const
    const dial = (): void => {
      const broken = ways.find(([from, to]) => wires.isCut(from, to))
      if (broken !== undefined) return wires.whenWhole(...broken, dial)
      const socket = new NodeSocket(this.#clock, wires, own)
      wires.shared.connect(address, socket.told(events), (result) => {
        if (isError(result)) return connected(result)
        wires.owners.set(result.local.port, own)
        socket.over(result)
        connected(this.#kept(socket))
      })
    }
    dial()
  }

  /** As the operating system does when the process is gone. */
  kill(): void {
    this.#isKilled = true
    for (const listening of this.#listeners) void listening.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #socket(socket: Socket): NodeSocket {
    const made = new NodeSocket(this.#clock, this.#wires, this.#own)
    made.over(socket)
    return this.#kept(made)
  }

  #kept(socket: NodeSocket): NodeSocket {
    this.#sockets.add(socket)
    socket.gone = () => this.#sockets.delete(socket)
    if (this.#isKilled) socket.destroy()
    return socket
  }
}

/** One end of a connection: what arrives waits here as long as the wire needs. */
class NodeSocket implements Socket, SocketEvents {
  gone: () => void = () => undefined
  readonly #clock: Clock
  readonly #wires: Wires
  readonly #own: End
  #socket: Socket | undefined
  #events: SocketEvents | undefined
  /** Arrived from the other side and not told yet. */
  readonly #late: {
    readonly at: number
    readonly tell: () => void
    readonly parcel?: Parcel | undefined
  }[] = []
  #isWaiting = false
  #isPaused = false
  #isClosed = false
  /** The connection has ended, and this side is to learn of it. */
  #close: (() => void) | undefined

  constructor(clock: Clock, wires: Wires, own: End) {
    this.#clock = clock
    this.#wires = wires
    this.#own = own
  }

  over(socket: Socket): void {
    this.#socket = socket
  }

  told(events: SocketEvents): this {
    this.#events = events
    return this
  }

  get id(): number {
    return this.#socket!.id
  }
  get local(): Address {
    return this.#socket!.local
  }
  get remote(): Address {
    return this.#socket!.remote
  }
  get unsent(): number {
    return this.#socket!.unsent
  }

  send(parts: readonly Part[], sent?: () => void): void {
    this.#socket!.send(parts, sent)
  }

  pause(): void {
    this.#isPaused = true
    this.#socket!.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#socket!.resume()
    this.#tellLate()
  }

  end(): void {
    this.#socket!.end()
  }

  /** Whoever gives up a connection does not wait for news of its end. */
  destroy(): void {
    this.#socket?.destroy()
    if (this.#close !== undefined) this.#clock.endOfTurn(this.#close)
  }

  // From the other side.

  bytes(chunk: Buffer): void {
    const delay = this.#delay()
    if (delay === 0 && this.#late.length === 0) return this.#events!.bytes(chunk)
    const copy = Buffer.from(chunk)
    this.#tell(delay, () => this.#events!.bytes(copy), this.#parcel(delay, copy))
  }

  /** undefined where nobody watches. */
  #parcel(delay: number, bytes: Buffer): Parcel | undefined {
    const wires = this.#wires
    if (wires.watch === undefined) return undefined
    const { local, remote } = this.#socket!
    const isRequest = wires.listening.has(local.port)
    const parcel = {
      from: this.#other(),
      to: this.#own,
      connection: isRequest ? remote.port : local.port,
      port: isRequest ? local.port : remote.port,
      isRequest,
      // The receiver may write into its own.
      bytes: Buffer.from(bytes),
      due: delay < 0 ? Infinity : this.#clock.monotonic() + delay,
    }
    wires.track(parcel, () => this.#socket!.destroy())
    return parcel
  }

  drained(): void {
    this.#clock.endOfTurn(() => {
      if (!this.#isClosed) this.#events!.drained()
    })
  }

  ended(): void {
    this.#tell(this.#delay(), () => {
      const events = this.#events!
      if (events.ended === undefined) this.#socket!.end()
      else events.ended()
    })
  }

  closed(error: Error | null): void {
    const close = (): void => {
      if (this.#isClosed) return
      this.#isClosed = true
      for (const { parcel } of this.#late.splice(0)) {
        if (parcel !== undefined) this.#wires.settled(parcel, 'lost')
      }
      this.gone()
      this.#events!.closed(error)
    }
    // Closed by this side, or by one that is gone: which its end learns over the same wire.
    if (error === null) return close()
    this.#close = close
    this.#tell(this.#delay(), close)
  }

  #other(): End {
    return this.#wires.owners.get(this.#socket!.remote.port) ?? -1
  }

  /** -1 while nothing arrives. */
  #delay(): number {
    const other = this.#other()
    const own = this.#own
    if (this.#wires.isCut(other, own) || this.#wires.isCut(own, own)) return -1
    return this.#wires.delayMs(other, own)
  }

  #tell(delay: number, tell: () => void, parcel?: Parcel): void {
    if (delay === 0 && this.#late.length === 0) return tell()
    this.#late.push({ at: this.#clock.monotonic() + Math.max(0, delay), tell, parcel })
    this.#tellLate()
  }

  #tellLate(): void {
    if (this.#isWaiting) return
    const next = this.#late[0]
    if (next === undefined || this.#isPaused || this.#isClosed) return
    this.#isWaiting = true
    const wires = this.#wires
    const other = this.#other()
    const isLost = wires.isCut(other, this.#own)
    wires.whenWhole(other, this.#own, () => {
      const at = isLost ? Math.max(next.at, wires.resentAt(other, this.#own)) : next.at
      this.#clock.at(at, () => {
        this.#isWaiting = false
        if (this.#isClosed || this.#isPaused) return
        // It was cut again meanwhile.
        if (!wires.isCut(other, this.#own)) {
          this.#late.shift()
          if (next.parcel !== undefined) this.#wires.settled(next.parcel, 'arrived')
          next.tell()
        }
        this.#tellLate()
      })
    })
  }
}
