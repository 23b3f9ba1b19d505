// One MQTT connection as packets, of either side: cuts and parses what arrives, sends once a turn.
// What the packets mean is its owner's affair.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Socket, SocketEvents } from '../../net/network.ts'
import { type Packet, PacketCutter, type PacketFormat, type ReceivedPacket } from './packets.ts'
import type { Properties } from './properties.ts'
import { type Publish, publishBytes, type Version } from './publish.ts'
import { MalformedPacket, REASONS } from './reasons.ts'
import { TopicAliases } from './topic-aliases.ts'

export interface PacketLinkOptions {
  readonly clock: Clock
  readonly format: PacketFormat
  readonly maxPacketBytes: number
  /** It adds to them. */
  readonly counts?: LinkCounts
  /** A packet and its bytes; they and the payload are borrowed during the call. */
  readonly received: (packet: ReceivedPacket, bytes: Buffer) => void
  /** The peer has sent what cannot be read. Without this the connection is closed at once. */
  readonly malformed?: (error: MalformedPacket) => void
  /** Told once. `reason` says what went wrong, if anything did. */
  readonly closed: (reason: string | null) => void
  /** The system has taken everything that was sent: more can follow. */
  readonly drained?: () => void
}

/** What has come and gone by any number of connections. Messages are packets of PUBLISH. */
export interface LinkCounts {
  bytesReceived: number
  bytesSent: number
  packetsReceived: number
  packetsSent: number
  messagesReceived: number
  messagesSent: number
  payloadBytesReceived: number
  payloadBytesSent: number
}

/** What carries the bytes: a socket, or a WebSocket over one. */
export interface Transport extends Pick<Socket, 'unsent' | 'pause' | 'resume' | 'end' | 'destroy'> {
  send(parts: readonly Buffer[]): void
}

/** After end() a peer that takes nothing any more is cut off. */
const LINGER_MS = 5000
const PEER_ENDED = 'the other side closed the connection'
const NOTHING = Buffer.alloc(0)
const PUBACK = 0x40
const PUBREC = 0x50
/** Longer ones quote what a peer has sent. */
const MAX_REASON_CHARACTERS = 500

export class PacketLink implements SocketEvents {
  readonly #options: PacketLinkOptions
  readonly #cutter: PacketCutter
  #socket: Transport | null = null
  #outgoing: Buffer[] = []
  #outgoingBytes = 0
  #isFlushing = false
  #isClosed = false
  #reason: string | null = null
  #isTold = false
  #isSilent = true
  #hasPeerEnded = false
  #linger: Alarm | null = null
  /** Packets that were received, for keep-alives. */
  receivedCount = 0
  version: Version = 4
  /** Messages of QoS 1 and 2 that the peer takes before it has acknowledged one. */
  receiveMaximum = Infinity
  #maxSentBytes = Infinity
  #aliases: TopicAliases | undefined

  constructor(options: PacketLinkOptions) {
    this.#options = options
    this.#cutter = new PacketCutter(options.maxPacketBytes)
  }

  attach(socket: Transport): void {
    this.#socket = socket
    if (this.#isClosed) socket.destroy()
    else this.#flushLater()
  }

  /** From now on MQTT 5 is spoken, within the limits of the peer's CONNECT or CONNACK. */
  speakFive({ receiveMaximum, maximumPacketBytes, topicAliasMaximum }: Properties = {}): void {
    this.version = 5
    this.receiveMaximum = receiveMaximum ?? Infinity
    this.#maxSentBytes = maximumPacketBytes ?? Infinity
    this.#aliases = topicAliasMaximum ? new TopicAliases(topicAliasMaximum) : undefined
  }

  isClosed(): boolean {
    return this.#isClosed
  }

  /** The peer has closed or reset the connection without sending a byte. */
  hasLeftSilently(): boolean {
    return this.#isSilent && (this.#reason === null || this.#reason === PEER_ENDED)
  }

  /** Bytes that the peer has not taken yet. */
  unsent(): number {
    return this.#outgoingBytes + (this.#socket?.unsent ?? 0)
  }

  send(packet: Packet): void {
    this.sendBytes(this.#options.format.generate(packet, this.version))
  }

  /** False: it is larger than the peer allows, and is not sent [MQTT-3.1.2-24]. */
  publish(packet: Omit<Publish, 'cmd'>): boolean {
    let sent = this.#aliases?.shorten(packet) ?? packet
    let bytes = publishBytes(sent, this.version)
    // A new alias makes it longer.
    if (bytes.length > this.#maxSentBytes) bytes = publishBytes((sent = packet), this.version)
    if (bytes.length > this.#maxSentBytes) return false
    this.#aliases?.sent(sent)
    this.sendBytes(bytes)
    const { counts } = this.#options
    if (counts !== undefined) {
      counts.messagesSent++
      counts.payloadBytesSent += packet.payload.length
    }
    return true
  }

  /** Sends a CONNACK or DISCONNECT of MQTT 5 with the reason, as far as the peer takes it, and
   * closes. */
  endWith(cmd: 'connack' | 'disconnect', reasonCode: number, reason: string): void {
    const packet = { cmd, reasonCode, sessionPresent: false }
    const properties = { reasonString: reason.slice(0, MAX_REASON_CHARACTERS) }
    const bytes = this.#options.format.generate({ ...packet, properties }, 5)
    if (bytes.length <= this.#maxSentBytes) this.sendBytes(bytes)
    else this.send(packet)
    this.end()
  }

  /** Sends what mqtt-packet does not make. */
  sendBytes(bytes: Buffer): void {
    if (this.#isClosed) return
    this.#outgoing.push(bytes)
    this.#outgoingBytes += bytes.length
    this.#flushLater()
  }

  /** The answer to a PUBLISH, the packet that is sent most. */
  acknowledge(messageId: number, qos: 1 | 2, reasonCode: number = REASONS.SUCCESS): void {
    const [head, high, low] = [qos === 1 ? PUBACK : PUBREC, messageId >>> 8, messageId & 0xff]
    const isPlain = reasonCode === REASONS.SUCCESS || this.version === 4
    this.sendBytes(
      isPlain ? Buffer.of(head, 2, high, low) : Buffer.of(head, 3, high, low, reasonCode),
    )
  }

  pause(): void {
    this.#socket?.pause()
  }

  resume(): void {
    if (!this.#isClosed) this.#socket?.resume()
  }

  /** Packets that have arrived are not told for now, and neither is the end behind them. The
   * caller pauses the link, which bounds them. */
  hold(): void {
    this.#cutter.isHolding = true
  }

  /** Tells what was held, before it returns. */
  release(): void {
    this.#cutter.isHolding = false
    this.bytes(NOTHING)
    if (this.#hasPeerEnded) this.ended()
  }

  /** Sends what is left, then closes. */
  end(): void {
    if (this.#isClosed) return
    this.#flush()
    this.#isClosed = true
    const { clock } = this.#options
    this.#linger = clock.at(clock.monotonic() + LINGER_MS, () => this.#socket?.destroy())
    this.#socket?.end()
  }

  /** Closes at once. */
  destroy(reason: string | null): void {
    if (this.#isClosed) return
    this.#reason = reason
    this.#isClosed = true
    this.#cutter.drop()
    if (this.#socket === null) this.#options.clock.endOfTurn(() => this.closed(null))
    else this.#socket.destroy()
  }

  // Events of the socket.

  bytes(chunk: Buffer): void {
    if (this.#isClosed) return
    this.#isSilent = false
    try {
      this.#cutter.offer(chunk, (bytes) => {
        this.receivedCount++
        const packet = this.#options.format.parse(bytes, this.version)
        if (packet.cmd === 'publish' && packet.ofFive.topicAlias !== undefined) {
          this.#aliases ??= new TopicAliases(0)
          this.#aliases.resolve(packet, packet.ofFive.topicAlias)
        }
        if (this.#options.counts) count(this.#options.counts, packet, bytes)
        this.#options.received(packet, bytes)
        return !this.isClosed()
      })
    } catch (error) {
      if (!(error instanceof MalformedPacket)) throw error
      if (this.#options.malformed === undefined) this.destroy(error.message)
      else this.#options.malformed(error)
    }
  }

  drained(): void {
    if (!this.#isClosed) this.#options.drained?.()
  }

  ended(): void {
    this.#hasPeerEnded = true
    if (!this.#cutter.isHolding) this.destroy(PEER_ENDED)
  }

  closed(error: Error | null): void {
    if (this.#isTold) return
    this.#isTold = true
    this.#linger?.cancel()
    this.#isClosed = true
    this.#cutter.drop()
    this.#outgoing = []
    this.#options.closed(this.#reason ?? error?.message ?? null)
  }

  #flushLater(): void {
    if (this.#isFlushing || this.#socket === null || this.#outgoing.length === 0) return
    this.#isFlushing = true
    this.#options.clock.endOfTurn(() => this.#flush())
  }

  #flush(): void {
    this.#isFlushing = false
    if (this.#isClosed || this.#socket === null || this.#outgoing.length === 0) return
    const parts = this.#outgoing
    const { counts } = this.#options
    if (counts !== undefined) {
      counts.packetsSent += parts.length
      counts.bytesSent += this.#outgoingBytes
    }
    this.#outgoing = []
    this.#outgoingBytes = 0
    this.#socket.send(parts)
    // The socket tells only of what had to wait.
    if (this.#socket.unsent === 0) this.drained()
  }
}

function count(counts: LinkCounts, received: ReceivedPacket, bytes: Buffer): void {
  counts.packetsReceived++
  counts.bytesReceived += bytes.length
  if (received.cmd !== 'publish') return
  counts.messagesReceived++
  counts.payloadBytesReceived += received.payload.length
}
