// Encodes and decodes MQTT packets with the bundled mqtt-packet package. Incoming bytes are split
// into packets before parsing, so an oversized packet is rejected from its length field before it
// is buffered. PUBLISH packets are read by publish.ts, and MQTT 5 properties by properties.ts.
import type * as Mqtt from 'mqtt-packet'
import * as library from './bundled-mqtt-packet.ts'
import { checkLayout } from './packet-layout.ts'
import { FieldReader, type Properties } from './properties.ts'
import { type Publish, readPublish, type Version } from './publish.ts'
import { isFailure, MalformedPacket, REASONS } from './reasons.ts'

export type { IConnectPacket, Packet } from 'mqtt-packet'

interface WithProperties {
  /** The MQTT 5 properties. Use these instead of the properties that mqtt-packet has parsed. */
  readonly ofFive?: Readonly<Properties>
  readonly willProperties?: Readonly<Properties>
}

export type ReceivedPacket = Publish | (Exclude<Mqtt.Packet, Mqtt.IPublishPacket> & WithProperties)
export type ConnectPacket = Mqtt.IConnectPacket & WithProperties & { readonly bridgeMode?: boolean }
export type SubscribePacket = Mqtt.ISubscribePacket & WithProperties

export interface PacketFormat {
  /**
   * Parses one packet. Its payload is a view of `bytes`. A CONNECT packet carries its own version.
   * Throws MalformedPacket.
   */
  readonly parse: (bytes: Buffer, version?: Version) => ReceivedPacket
  readonly generate: (packet: Mqtt.Packet, version?: Version) => Buffer
}

/** By packet type. */
const PACKET_NAMES = (
  'reserved connect connack publish puback pubrec pubrel pubcomp subscribe suback unsubscribe ' +
  'unsuback pingreq pingresp disconnect auth'
).split(' ')
const CONNECT = 1
const PUBLISH = 3
const PUBACK_HEAD = 0x40
const DISCONNECT_HEAD = 0xe0
const PUBACK_SUCCESSES: readonly number[] = [REASONS.SUCCESS, REASONS.NO_MATCHING_SUBSCRIBERS]

export function loadPacketFormat(): PacketFormat {
  // A parser switches to the version of the last CONNECT that it has seen, so CONNECT packets get a
  // separate parser.
  const connect = createParser(4)
  const others = { 4: createParser(4), 5: createParser(5) }
  const parse = (bytes: Buffer, version: Version = 4): ReceivedPacket => {
    const type = bytes[0]! >>> 4
    if (type === PUBLISH) return readPublish(bytes, version)
    if (type === CONNECT) {
      rejectProtocolLevel(bytes)
      return checkedConnect(connect(bytes) as Mqtt.IConnectPacket, bytes)
    }
    if (bytes[0] === PUBACK_HEAD) return readPuback(bytes, version)
    // The layout comes first, because only its errors have the reason codes of MQTT 5.
    const ofFive = checkLayout(PACKET_NAMES[type]!, bytes, version)
    // Section 2.4 allows this code in DISCONNECT. mqtt-packet follows 3.14.2.1, which omits it.
    const reasonCode = bytes[0] === DISCONNECT_HEAD ? firstFieldOf(bytes) : undefined
    if (reasonCode === REASONS.BAD_AUTHENTICATION_METHOD)
      return { cmd: 'disconnect', reasonCode, ofFive: ofFive ?? {} }
    const packet = others[version](bytes) as Exclude<Mqtt.Packet, Mqtt.IPublishPacket>
    return ofFive === undefined ? packet : Object.assign(packet, { ofFive })
  }
  const generate = (packet: Mqtt.Packet, protocolVersion: Version = 4): Buffer =>
    library.generate(packet, { protocolVersion })
  return { generate, parse }
}

function firstFieldOf(bytes: Buffer): number | undefined {
  const reader = new FieldReader(bytes, 1)
  reader.varint(false)
  return bytes[reader.at]
}

/** mqtt-packet rejects failure codes that the standard does not list, and Mosquitto sends 0x95. */
function readPuback(bytes: Buffer, version: Version): ReceivedPacket {
  const ofFive = checkLayout('puback', bytes, version)
  const reader = new FieldReader(bytes, 1)
  reader.varint(version === 5)
  const messageId = reader.packetId()
  const reasonCode = bytes[reader.at] ?? REASONS.SUCCESS
  if (!isFailure(reasonCode) && !PUBACK_SUCCESSES.includes(reasonCode))
    throw new MalformedPacket(`PUBACK has the unknown reason code ${reasonCode}`)
  const packet = { cmd: 'puback', messageId, reasonCode } as const
  return ofFive === undefined ? packet : { ...packet, ofFive }
}

function createParser(protocolVersion: Version): (bytes: Buffer) => Mqtt.Packet {
  const found: { packet?: Mqtt.Packet; error?: Error }[] = []
  const create = (): Mqtt.Parser =>
    library
      .parser({ protocolVersion })
      .on('packet', (packet) => found.push({ packet }))
      .on('error', (error: Error) => found.push({ error }))
  let created = create()
  return (bytes) => {
    created.parse(bytes)
    const { packet, error } = found.splice(0)[0] ?? {}
    if (packet !== undefined) return packet
    // A parser keeps its position in the failed packet and would misread the next client's packet.
    created = create()
    throw new MalformedPacket(error?.message ?? 'a packet is incomplete')
  }
}

/**
 * Validates the fields that the CONNECT flags announce. mqtt-packet checks neither their text nor
 * whether extra bytes follow them [MQTT-3.1.4-1].
 */
function checkedConnect(packet: Mqtt.IConnectPacket, bytes: Buffer): ConnectPacket {
  const isFive = packet.protocolVersion === 5
  const reader = new FieldReader(bytes, 1)
  const found: { ofFive?: Properties; willProperties?: Properties } = {}
  reader.varint(isFive)
  reader.text()
  // Skip the protocol level, the flags and the keep-alive.
  reader.skip(4)
  if (isFive) found.ofFive = reader.properties('connect')
  reader.text()
  if (packet.will !== undefined) {
    if (isFive) found.willProperties = reader.properties('will')
    reader.text()
    reader.bytes()
  }
  if (packet.username !== undefined) reader.text()
  if (packet.password !== undefined) reader.bytes()
  if (!reader.isAtEnd())
    throw new MalformedPacket('the fields of the CONNECT packet do not match its flags')
  return Object.assign(packet, found)
}

const LEVELS: readonly number[] = [3, 4, 5]
const BRIDGE_FLAG = 0x80
const NAME = Buffer.from([0, 4, ...Buffer.from('MQTT')])

/**
 * Throws MalformedPacket for an unknown protocol level. Its reason code makes the server send a
 * CONNACK before it closes the connection [MQTT-3.1.2-2].
 */
function rejectProtocolLevel(bytes: Buffer): void {
  const name = bytes.indexOf(NAME)
  const level = bytes[name + NAME.length]
  if (name < 2 || name > 5 || level === undefined) return
  if (LEVELS.includes(level & ~BRIDGE_FLAG)) return
  throw new MalformedPacket(
    `protocol level ${level} is not supported`,
    REASONS.UNSUPPORTED_PROTOCOL_VERSION,
  )
}

/** Splits a byte stream into MQTT packets. */
export class PacketSplitter {
  readonly #maxBytes: number
  /**
   * While true, complete packets are buffered too. The first `offer` after it is cleared delivers
   * them.
   */
  isHolding = false
  /** Buffered bytes that have not been delivered, usually the start of an incomplete packet. */
  #buffered: Buffer | null = null
  #length = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /**
   * Calls `take` for each complete packet until it returns false. The bytes are valid only during
   * that call. Throws MalformedPacket.
   */
  offer(chunk: Buffer, take: (packet: Buffer) => boolean): void {
    const bytes = this.#buffered === null ? chunk : this.#append(chunk)
    let at = 0
    while (!this.isHolding) {
      const size = packetSize(bytes, at)
      if (size > this.#maxBytes) {
        const what = `the packet size of ${size} bytes exceeds the limit of ${this.#maxBytes}`
        throw new MalformedPacket(what, REASONS.PACKET_TOO_LARGE)
      }
      if (size === 0 || at + size > bytes.length) break
      const packet = bytes.subarray(at, at + size)
      at += size
      if (!take(packet)) {
        this.drop()
        return
      }
    }
    this.#bufferRest(bytes, at)
  }

  bufferedBytes(): number {
    return this.#length
  }

  drop(): void {
    this.#buffered = null
    this.#length = 0
  }

  #append(chunk: Buffer): Buffer {
    const length = this.#length + chunk.length
    let rest = this.#buffered!
    if (length > rest.length) {
      // Double the buffer, so that a packet that arrives byte by byte is not copied for every byte.
      const larger = Buffer.allocUnsafeSlow(Math.max(length, rest.length * 2))
      rest.copy(larger, 0, 0, this.#length)
      this.#buffered = rest = larger
    }
    chunk.copy(rest, this.#length)
    this.#length = length
    return rest.subarray(0, length)
  }

  #bufferRest(bytes: Buffer, from: number): void {
    const length = bytes.length - from
    if (length === 0) this.drop()
    else if (this.#buffered === null || from > 0) {
      this.#buffered = Buffer.allocUnsafeSlow(Math.max(length, 64))
      bytes.copy(this.#buffered, 0, from)
      this.#length = length
    }
  }
}

/**
 * Returns the size of the packet at `at`, including its fixed header, or 0 if the fixed header is
 * incomplete.
 */
function packetSize(bytes: Buffer, at: number): number {
  let length = 0
  for (let index = 1; index <= 4; index++) {
    const byte = bytes[at + index]
    if (byte === undefined || at + index >= bytes.length) return 0
    length += (byte & 0x7f) * 128 ** (index - 1)
    if (byte < 0x80) return 1 + index + length
  }
  throw new MalformedPacket('the Remaining Length field of a packet is longer than four bytes')
}
