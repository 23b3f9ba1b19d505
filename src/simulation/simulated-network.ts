// The simulated network. It builds on memory-network.ts and adds latency, links that are cut in one
// or both directions, and paused processes. Bytes in transit on a cut link arrive in order when the
// link is restored, or some time later, as with TCP retransmission and its growing backoff. A
// connection that died during an outage may therefore close long after its replacement has opened.
import { isError } from '../../base/built-in-types.ts'
import type { Clock } from '../../base/clock.ts'
import { CLOSE_GRACE_MS } from '../net/listener.ts'
import { memoryNetwork } from '../net/memory-network.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from '../net/network.ts'
import type { Part } from '../../protocol/wire/part.ts'

/** The id of a node or a client. */
type HostId = number

/** A chunk of bytes in transit between two hosts. */
export interface Packet {
  readonly from: HostId
  readonly to: HostId
  /** The connecting side's port, which identifies the connection. */
  readonly connection: number
  /** The listening side's port. */
  readonly port: number
  /** Whether the connecting side sent the bytes. */
  readonly isRequest: boolean
  readonly bytes: Buffer
  /** The expected arrival time, or Infinity if the link is cut. */
  readonly due: number
}

/** An observer that is notified when delayed bytes are sent, arrive or are lost. */
export interface NetworkObserver {
  left(packet: Packet): void
  arrived(packet: Packet): void
  /** Called if the connection closed before the bytes arrived. */
  lost(packet: Packet): void
}

export class SimulatedNetwork {
  readonly clock: Clock
  watch: NetworkObserver | undefined
  readonly shared: Network
  /** Returns the latency from one host to another, in milliseconds. */
  delayMs: (from: HostId, to: HostId) => number = () => 0
  /** Returns how long after the end of an outage the lost bytes are retransmitted. */
  resentAfterMs: (from: HostId, to: HostId, outageMs: number) => number = () => 0
  /** Maps each listening or connecting port to its host. */
  readonly owners = new Map<number, HostId>()
  /** All ports that have been used for listening. */
  readonly listening = new Set<number>()
  /** The time at which each currently cut link was cut. */
  readonly #cutAt = new Map<string, number>()
  readonly #restoredLinks = new Map<string, { readonly at: number; readonly outageMs: number }>()
  readonly #restoreWaiters = new Map<string, (() => void)[]>()
  readonly #breaks = new Map<Packet, () => void>()

  constructor(clock: Clock) {
    this.clock = clock
    this.shared = memoryNetwork(clock)
  }

  /**
   * Blocks traffic from `from` to `to` until the link is restored. Cutting a host off from itself
   * marks it as paused, so that it accepts no connections.
   */
  cut(from: HostId, to: HostId): void {
    const link = `${from}>${to}`
    if (!this.#cutAt.has(link)) this.#cutAt.set(link, this.clock.monotonic())
  }

  restore(from: HostId, to: HostId): void {
    const link = `${from}>${to}`
    const cutAt = this.#cutAt.get(link)
    if (cutAt === undefined) return
    this.#cutAt.delete(link)
    const at = this.clock.monotonic()
    this.#restoredLinks.set(link, { at, outageMs: at - cutAt })
    const waiting = this.#restoreWaiters.get(link) ?? []
    this.#restoreWaiters.delete(link)
    for (const run of waiting) run()
  }

  isCut(from: HostId, to: HostId): boolean {
    return this.#cutAt.size > 0 && this.#cutAt.has(`${from}>${to}`)
  }

  /**
   * Simulates the permanent loss of these bytes by breaking their connection, as TCP does when it
   * gives up retransmitting.
   */
  lose(packet: Packet): void {
    this.#breaks.get(packet)?.()
  }

  /** Registers bytes in transit, so that `lose` can drop them until `settled` is called. */
  track(packet: Packet, breakConnection: () => void): void {
    this.#breaks.set(packet, breakConnection)
    this.watch?.left(packet)
  }

  settled(packet: Packet, outcome: 'arrived' | 'lost'): void {
    if (this.#breaks.delete(packet)) this.watch?.[outcome](packet)
  }

  /** Returns the time since which the link has been up, or Infinity while it is cut. */
  upSince(from: HostId, to: HostId): number {
    const link = `${from}>${to}`
    return this.#cutAt.has(link) ? Infinity : (this.#restoredLinks.get(link)?.at ?? 0)
  }

  /**
   * Returns the time at which the bytes lost in the link's last outage arrive after retransmission,
   * or 0 if there was no outage.
   */
  resentAt(from: HostId, to: HostId): number {
    const outage = this.#restoredLinks.get(`${from}>${to}`)
    return outage === undefined ? 0 : outage.at + this.resentAfterMs(from, to, outage.outageMs)
  }

  /** Runs `run` as soon as the link is up. */
  whenWhole(from: HostId, to: HostId, run: () => void): void {
    const link = `${from}>${to}`
    if (!this.#cutAt.has(link)) return run()
    const waiting = this.#restoreWaiters.get(link) ?? []
    this.#restoreWaiters.set(link, waiting)
    waiting.push(run)
  }
}

/** The network as seen by one simulated process. */
export class NodeNetwork implements Network {
  /** Called for each connection that is closed by force when a listener's grace period ends. */
  onGraceEnded: ((socket: Socket) => void) | undefined
  readonly #network: SimulatedNetwork
  readonly #hostId: HostId
  readonly #clock: Clock
  readonly #sockets = new Set<NodeSocket>()
  readonly #listeners: Listening[] = []
  #isKilled = false

  /** `clock` must not fire timers while the process is paused. */
  constructor(wires: SimulatedNetwork, own: HostId, clock: Clock) {
    this.#network = wires
    this.#hostId = own
    this.#clock = clock
  }

  async listen(...[address, accept]: Parameters<Network['listen']>): Promise<Listening> {
    let graceEndMs = Infinity
    const listening = await this.#network.shared.listen(address, (socket) => {
      const created = this.#socket(socket)
      created.beforeDestroy = () => {
        if (!this.#isKilled && this.#clock.monotonic() >= graceEndMs) this.onGraceEnded?.(created)
      }
      const events = accept(created)
      return events === undefined ? undefined : created.withEvents(events)
    })
    this.#network.owners.set(listening.address.port, this.#hostId)
    this.#network.listening.add(listening.address.port)
    // Free the port if the process was killed in the meantime.
    if (this.#isKilled) await listening.close()
    this.#listeners.push(listening)
    return {
      ...listening,
      close: () => {
        graceEndMs = this.#clock.monotonic() + CLOSE_GRACE_MS
        return listening.close()
      },
    }
  }

  connect(...[address, events, connected]: Parameters<Network['connect']>): void {
    const wires = this.#network
    const own = this.#hostId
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
      wires.shared.connect(address, socket.withEvents(events), (result) => {
        if (isError(result)) return connected(result)
        wires.owners.set(result.local.port, own)
        socket.over(result)
        connected(this.#trackSocket(socket))
      })
    }
    dial()
  }

  /** Closes all listeners and sockets, as the operating system does when a process dies. */
  kill(): void {
    this.#isKilled = true
    for (const listening of this.#listeners) void listening.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #socket(socket: Socket): NodeSocket {
    const created = new NodeSocket(this.#clock, this.#network, this.#hostId)
    created.over(socket)
    return this.#trackSocket(created)
  }

  #trackSocket(socket: NodeSocket): NodeSocket {
    this.#sockets.add(socket)
    socket.gone = () => this.#sockets.delete(socket)
    if (this.#isKilled) socket.destroy()
    return socket
  }
}

/** One end of a connection. It holds back incoming events for the link's latency. */
class NodeSocket implements Socket, SocketEvents {
  gone: () => void = () => undefined
  beforeDestroy: (() => void) | undefined
  readonly #clock: Clock
  readonly #network: SimulatedNetwork
  readonly #hostId: HostId
  #socket: Socket | undefined
  #events: SocketEvents | undefined
  /** Events from the other side that have not been delivered yet. */
  readonly #pendingEvents: {
    readonly at: number
    readonly notify: () => void
    readonly packet?: Packet | undefined
  }[] = []
  #isWaiting = false
  #isPaused = false
  #isClosed = false
  /** Delivers the pending close event after the connection has ended. */
  #close: (() => void) | undefined

  constructor(clock: Clock, wires: SimulatedNetwork, own: HostId) {
    this.#clock = clock
    this.#network = wires
    this.#hostId = own
  }

  over(socket: Socket): void {
    this.#socket = socket
  }

  withEvents(events: SocketEvents): this {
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
    this.#deliverPending()
  }

  end(): void {
    this.#socket!.end()
    // A TCP socket that has ended reports its close even if it was paused.
    this.#isPaused = false
    this.#deliverPending()
  }

  /** Destroys the socket. A pending close event is delivered without waiting for the network. */
  destroy(): void {
    this.beforeDestroy?.()
    this.#socket?.destroy()
    if (this.#close !== undefined) this.#clock.endOfTurn(this.#close)
  }

  // The following methods receive events from the other side.

  bytes(chunk: Buffer): void {
    const delay = this.#delay()
    if (delay === 0 && this.#pendingEvents.length === 0) return this.#events!.bytes(chunk)
    const copy = Buffer.from(chunk)
    this.#deliver(delay, () => this.#events!.bytes(copy), this.#trackPacket(delay, copy))
  }

  /** Starts tracking bytes in transit. Returns undefined if no observer is set. */
  #trackPacket(delay: number, bytes: Buffer): Packet | undefined {
    const wires = this.#network
    if (wires.watch === undefined) return undefined
    const { local, remote } = this.#socket!
    const isRequest = wires.listening.has(local.port)
    const packet = {
      from: this.#remoteHost(),
      to: this.#hostId,
      connection: isRequest ? remote.port : local.port,
      port: isRequest ? local.port : remote.port,
      isRequest,
      // Copy the bytes, because the receiver may modify its buffer.
      bytes: Buffer.from(bytes),
      due: delay < 0 ? Infinity : wires.clock.monotonic() + delay,
    }
    wires.track(packet, () => this.#socket!.destroy())
    return packet
  }

  drained(): void {
    this.#clock.endOfTurn(() => {
      if (!this.#isClosed) this.#events!.drained()
    })
  }

  ended(): void {
    this.#deliver(this.#delay(), () => {
      const events = this.#events!
      if (events.ended === undefined) this.#socket!.end()
      else events.ended()
    })
  }

  closed(error: Error | null): void {
    const close = (): void => {
      if (this.#isClosed) return
      this.#isClosed = true
      for (const { packet } of this.#pendingEvents.splice(0)) {
        if (packet !== undefined) this.#network.settled(packet, 'lost')
      }
      this.gone()
      this.#events!.closed(error)
    }
    // A clean close is reported immediately. A close with an error reaches this side over the link,
    // with its delay.
    if (error === null) return close()
    this.#close = close
    this.#deliver(this.#delay(), close)
  }

  #remoteHost(): HostId {
    return this.#network.owners.get(this.#socket!.remote.port) ?? -1
  }

  /** Returns the current latency, or -1 if the link is cut or this process is paused. */
  #delay(): number {
    const other = this.#remoteHost()
    const own = this.#hostId
    if (this.#network.isCut(other, own) || this.#network.isCut(own, own)) return -1
    return this.#network.delayMs(other, own)
  }

  #deliver(delay: number, notify: () => void, packet?: Packet): void {
    if (delay === 0 && this.#pendingEvents.length === 0) return notify()
    this.#pendingEvents.push({
      at: this.#network.clock.monotonic() + Math.max(0, delay),
      notify,
      packet,
    })
    this.#deliverPending()
  }

  #deliverPending(): void {
    if (this.#isWaiting) return
    const next = this.#pendingEvents[0]
    if (next === undefined || this.#isPaused || this.#isClosed) return
    this.#isWaiting = true
    const wires = this.#network
    const other = this.#remoteHost()
    const isLost = wires.isCut(other, this.#hostId)
    wires.whenWhole(other, this.#hostId, () => {
      const at = isLost ? Math.max(next.at, wires.resentAt(other, this.#hostId)) : next.at
      const origin = wires.clock.monotonic() - this.#clock.monotonic()
      this.#clock.at(at - origin, () => {
        this.#isWaiting = false
        if (this.#isClosed || this.#isPaused) return
        // The link may have been cut again in the meantime.
        if (!wires.isCut(other, this.#hostId)) {
          this.#pendingEvents.shift()
          if (next.packet !== undefined) this.#network.settled(next.packet, 'arrived')
          next.notify()
        }
        this.#deliverPending()
      })
    })
  }
}
