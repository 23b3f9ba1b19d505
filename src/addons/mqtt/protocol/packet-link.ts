// The packet layer of one MQTT connection, for both client and server. Splits incoming bytes into
// packets and parses them, and sends outgoing packets in one write per event loop tick. The owner
// interprets the packets.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { startOf } from '../../../../base/printable.ts'
import type { Socket, SocketEvents } from '../../../net/network.ts'
import { type Packet, PacketSplitter, type PacketFormat, type ReceivedPacket } from './packets.ts'
import type { Properties } from './properties.ts'
import { type Publish, publishBytes, type Version } from './publish.ts'
import { MalformedPacket, REASONS } from './reasons.ts'
import { TopicAliases } from './topic-aliases.ts'

export interface PacketLinkOptions {
  readonly clock: Clock
  readonly format: PacketFormat
  readonly maxPacketBytes: number
  /** How many bytes of held packets a paused connection still reads. Default: 0. */
  readonly readAheadBytes?: number
  /** Traffic counters that this connection increments. */
  readonly counts?: LinkCounts
  /**
   * Called with each packet and its bytes. The bytes and the payload are valid only during the
   * call.
   */
  readonly received: (packet: ReceivedPacket, bytes: Buffer) => void
  /**
   * Called when the peer sends a malformed packet. If omitted, the connection is closed
   * immediately.
   */
  readonly malformed?: (error: MalformedPacket) => void
  /**
   * Called once when the connection has closed. `reason` describes the error, or is null if there
   * was none.
   */
  readonly closed: (reason: string | null) => void
  /** Called when the operating system has accepted all buffered bytes, so more can be sent. */
  readonly drained?: () => void
}

/** Traffic counters that any number of connections can share. A message is a PUBLISH packet. */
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

/** The underlying byte stream: a socket, or a WebSocket on top of a socket. */
export interface Transport extends Pick<Socket, 'unsent' | 'pause' | 'resume' | 'end' | 'destroy'> {
  send(parts: readonly Buffer[]): void
}

/** How long `end()` waits for a peer that has stopped reading before it destroys the socket. */
const LINGER_MS = 5000
const PEER_ENDED = 'the other side closed the connection'
const NO_BYTES = Buffer.alloc(0)
const PUBACK = 0x40
const PUBREC = 0x50
/** Reason strings are truncated to this length, because they can quote data from the peer. */
const MAX_REASON_CHARACTERS = 500

export class PacketLink implements SocketEvents {
  readonly #options: PacketLinkOptions
  readonly #splitter: PacketSplitter
  #socket: Transport | null = null
  #sendBuffer: Buffer[] = []
  #sendBufferBytes = 0
  #isFlushing = false
  #isClosed = false
  #reason: string | null = null
  #hasReportedClose = false
  #isSilent = true
  #hasPeerEnded = false
  #isPaused = false
  #isAwaitingClose = false
  #linger: Alarm | null = null
  /** The number of packets received. Used for keep-alive checks. */
  receivedCount = 0
  receivedBytes = 0
  /** False if bytes have arrived since the last write to the socket. */
  hasSentLast = true
  version: Version = 4
  /** The peer's Receive Maximum: how many unacknowledged QoS 1 and QoS 2 messages it accepts. */
  receiveMaximum = Infinity
  #maxSentBytes = Infinity
  #aliases: TopicAliases | undefined

  constructor(options: PacketLinkOptions) {
    this.#options = options
    this.#splitter = new PacketSplitter(options.maxPacketBytes)
  }

  attach(socket: Transport): void {
    this.#socket = socket
    if (this.#isClosed) socket.destroy()
    else this.#flushLater()
  }

  /** Switches to MQTT 5 and applies the limits from the peer's CONNECT or CONNACK. */
  useMqtt5({ receiveMaximum, maximumPacketBytes, topicAliasMaximum }: Properties = {}): void {
    this.version = 5
    this.receiveMaximum = receiveMaximum ?? Infinity
    this.#maxSentBytes = maximumPacketBytes ?? Infinity
    this.#aliases = topicAliasMaximum ? new TopicAliases(topicAliasMaximum) : undefined
  }

  isClosed(): boolean {
    return this.#isClosed
  }

  /** Returns true if the peer closed or reset the connection without sending a byte. */
  hasLeftSilently(): boolean {
    return this.#isSilent && (this.#reason === null || this.#reason === PEER_ENDED)
  }

  /** Returns the number of bytes that are buffered for sending. */
  unsent(): number {
    return this.#sendBufferBytes + (this.#socket?.unsent ?? 0)
  }

  send(packet: Packet): void {
    this.sendBytes(this.#options.format.generate(packet, this.version))
  }

  /** Returns false, without sending, if the packet exceeds the peer's Maximum Packet Size. */
  sendIfFits(packet: Packet): boolean {
    const bytes = this.#options.format.generate(packet, this.version)
    if (bytes.length > this.#maxSentBytes) return false
    this.sendBytes(bytes)
    return true
  }

  /**
   * Sends a PUBLISH packet. Returns false, without sending, if it exceeds the peer's Maximum Packet
   * Size [MQTT-3.1.2-24 in MQTT 5].
   */
  publish(packet: Omit<Publish, 'cmd'>): boolean {
    let sent = this.#aliases?.shorten(packet) ?? packet
    let bytes = publishBytes(sent, this.version)
    // A new topic alias makes the packet longer, so try again without it.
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

  /**
   * Sends an MQTT 5 CONNACK or DISCONNECT and closes the connection. The reason string is omitted
   * if the packet would be too large for the peer.
   */
  endWith(cmd: 'connack' | 'disconnect', reasonCode: number, reason: string): void {
    const packet = { cmd, reasonCode, sessionPresent: false }
    const properties = { reasonString: startOf(reason, MAX_REASON_CHARACTERS) }
    const bytes = this.#options.format.generate({ ...packet, properties }, 5)
    if (bytes.length <= this.#maxSentBytes) this.sendBytes(bytes)
    else this.send(packet)
    this.end()
  }

  /** Sends a packet that is already encoded. */
  sendBytes(bytes: Buffer): void {
    if (this.#isClosed) return
    this.#sendBuffer.push(bytes)
    this.#sendBufferBytes += bytes.length
    this.#flushLater()
  }

  /**
   * Sends PUBACK or PUBREC. They are encoded by hand because they are the most frequent packets.
   */
  acknowledge(messageId: number, qos: 1 | 2, reasonCode: number = REASONS.SUCCESS): void {
    const head = qos === 1 ? PUBACK : PUBREC
    const high = messageId >>> 8
    const low = messageId & 0xff
    const isPlain = reasonCode === REASONS.SUCCESS || this.version === 4
    this.sendBytes(
      isPlain ? Buffer.of(head, 2, high, low) : Buffer.of(head, 3, high, low, reasonCode),
    )
  }

  pause(): void {
    this.#isPaused = true
    const { readAheadBytes = 0 } = this.#options
    if (this.#splitter.bufferedBytes() >= readAheadBytes) this.#socket?.pause()
  }

  resume(): void {
    this.#isPaused = false
    if (!this.#isClosed) this.#socket?.resume()
  }

  /**
   * Holds back received packets, and the end of the stream after them, until `release`. The caller
   * must also pause the connection to limit how much is held.
   */
  hold(): void {
    this.#splitter.isHolding = true
  }

  /** Synchronously delivers the packets that were held back. */
  release(): void {
    this.#splitter.isHolding = false
    this.bytes(NO_BYTES)
    if (this.#hasPeerEnded) this.ended()
    else if (this.#options.readAheadBytes && !this.#isClosed) this.#readAhead()
  }

  /** Sends the buffered packets, then closes the connection. */
  end(): void {
    if (this.#isClosed) return
    this.#flush()
    this.#isClosed = true
    const { clock } = this.#options
    this.#linger = clock.at(clock.monotonic() + LINGER_MS, () => this.#socket?.destroy())
    this.#socket?.end()
  }

  /**
   * Sends the buffered packets, and discards what arrives until the peer closes the connection.
   * Closing it from this side with unread data would reset it, and the peer could miss those
   * packets.
   */
  awaitClose(timeoutMs: number): void {
    if (this.#isClosed) return
    this.#flush()
    this.resume()
    this.#isClosed = true
    const { clock } = this.#options
    this.#linger = clock.at(clock.monotonic() + timeoutMs, () => this.#socket?.destroy())
    this.#isAwaitingClose = true
  }

  /** Closes the connection immediately. */
  destroy(reason: string | null): void {
    if (this.#isClosed) return
    this.#reason = reason
    this.#isClosed = true
    this.#splitter.drop()
    if (this.#socket === null) this.#options.clock.endOfTurn(() => this.closed(null))
    else this.#socket.destroy()
  }

  // The following methods implement SocketEvents.

  bytes(chunk: Buffer): void {
    if (this.#isClosed) return
    this.#isSilent = false
    this.receivedBytes += chunk.length
    this.hasSentLast = false
    try {
      this.#splitter.offer(chunk, (bytes) => {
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
    if (this.#isPaused) this.pause()
  }

  drained(): void {
    if (!this.#isClosed) this.#options.drained?.()
  }

  ended(): void {
    this.#hasPeerEnded = true
    if (this.#isAwaitingClose) this.#socket?.destroy()
    if (!this.#splitter.isHolding) this.destroy(PEER_ENDED)
  }

  closed(error: Error | null): void {
    if (this.#hasReportedClose) return
    this.#hasReportedClose = true
    this.#linger?.cancel()
    this.#isClosed = true
    this.#splitter.drop()
    this.#sendBuffer = []
    this.#options.closed(this.#reason ?? error?.message ?? null)
  }

  #readAhead(): void {
    if (this.#splitter.bufferedBytes() < this.#options.readAheadBytes!) this.#socket?.resume()
  }

  #flushLater(): void {
    if (this.#isFlushing || this.#socket === null || this.#sendBuffer.length === 0) return
    this.#isFlushing = true
    this.#options.clock.endOfTurn(() => this.#flush())
  }

  #flush(): void {
    this.#isFlushing = false
    if (this.#isClosed || this.#socket === null || this.#sendBuffer.length === 0) return
    const parts = this.#sendBuffer
    const { counts } = this.#options
    if (counts !== undefined) {
      counts.packetsSent += parts.length
      counts.bytesSent += this.#sendBufferBytes
    }
    this.#sendBuffer = []
    this.#sendBufferBytes = 0
    this.hasSentLast = true
    this.#socket.send(parts)
    // The socket reports `drained` only if it had to buffer data.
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
