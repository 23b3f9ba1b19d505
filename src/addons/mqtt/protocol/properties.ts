// Encodes and decodes MQTT 5 properties (section 2.2.2). mqtt-packet can do this too, but it loses
// the order of user properties and accepts properties that a packet type does not allow.
import { isUtf8 } from 'node:buffer'
import { copyUnpooled } from '../../../../base/unpooled.ts'
import { MalformedPacket, REASONS } from './reasons.ts'

export type UserProperty = readonly [name: string, value: string]

interface Values {
  payloadFormat: number
  messageExpirySeconds: number
  contentType: string
  responseTopic: string
  correlationData: Buffer
  subscriptionIds: number[]
  sessionExpirySeconds: number
  assignedClientId: string
  serverKeepAliveSeconds: number
  authenticationMethod: string
  authenticationData: Buffer
  requestProblemInformation: number
  willDelaySeconds: number
  requestResponseInformation: number
  responseInformation: string
  serverReference: string
  reasonString: string
  receiveMaximum: number
  topicAliasMaximum: number
  topicAlias: number
  maximumQos: number
  retainAvailable: number
  user: UserProperty[]
  maximumPacketBytes: number
  wildcardsAvailable: number
  subscriptionIdsAvailable: number
  sharedSubscriptionsAvailable: number
}

export type Properties = { [Name in keyof Values]?: Values[Name] | undefined }
type Value = number | string | Buffer | UserProperty
type Kind = 'flag' | 'byte' | 'two bytes' | 'four bytes' | 'varint' | 'text' | 'bytes' | 'pair'

const MESSAGE = 'publish will'
const RESPONSE_PACKETS = 'connack puback pubrec pubrel pubcomp suback unsuback disconnect auth'

/** The identifier and data type of each property, and the packet types that may contain it. */
const PROPERTIES: Readonly<Record<keyof Values, readonly [number, Kind, string]>> = {
  // The parser accepts any byte, and violations.ts checks the value in packets from clients.
  // Mosquitto forwards invalid values, so if the bridge closed the connection for one, Mosquitto
  // would resend the message after every reconnect.
  payloadFormat: [0x01, 'byte', MESSAGE],
  messageExpirySeconds: [0x02, 'four bytes', MESSAGE],
  contentType: [0x03, 'text', MESSAGE],
  responseTopic: [0x08, 'text', MESSAGE],
  correlationData: [0x09, 'bytes', MESSAGE],
  subscriptionIds: [0x0b, 'varint', 'publish subscribe'],
  sessionExpirySeconds: [0x11, 'four bytes', 'connect connack disconnect'],
  assignedClientId: [0x12, 'text', 'connack'],
  serverKeepAliveSeconds: [0x13, 'two bytes', 'connack'],
  authenticationMethod: [0x15, 'text', 'connect connack auth'],
  authenticationData: [0x16, 'bytes', 'connect connack auth'],
  requestProblemInformation: [0x17, 'flag', 'connect'],
  willDelaySeconds: [0x18, 'four bytes', 'will'],
  requestResponseInformation: [0x19, 'flag', 'connect'],
  responseInformation: [0x1a, 'text', 'connack'],
  serverReference: [0x1c, 'text', 'connack disconnect'],
  reasonString: [0x1f, 'text', RESPONSE_PACKETS],
  receiveMaximum: [0x21, 'two bytes', 'connect connack'],
  topicAliasMaximum: [0x22, 'two bytes', 'connect connack'],
  topicAlias: [0x23, 'two bytes', 'publish'],
  maximumQos: [0x24, 'flag', 'connack'],
  retainAvailable: [0x25, 'flag', 'connack'],
  user: [0x26, 'pair', `${MESSAGE} ${RESPONSE_PACKETS} connect subscribe unsubscribe`],
  maximumPacketBytes: [0x27, 'four bytes', 'connect connack'],
  wildcardsAvailable: [0x28, 'flag', 'connack'],
  subscriptionIdsAvailable: [0x29, 'flag', 'connack'],
  sharedSubscriptionsAvailable: [0x2a, 'flag', 'connack'],
}

const BY_ID = new Map(
  Object.entries(PROPERTIES).map(([name, [id, kind, places]]) => [
    id,
    { name: name as keyof Values, kind, places: new Set(places.split(' ')) },
  ]),
)
const NEVER_ZERO: readonly string[] = ['subscriptionIds', 'receiveMaximum', 'maximumPacketBytes']

/** The Session Expiry Interval that means that the session never expires. */
export const NEVER_EXPIRES = 0xffff_ffff
export const NO_PROPERTIES: Readonly<Properties> = Object.freeze({})

/** Reads the fields of a packet in sequence. The methods throw MalformedPacket on invalid input. */
export class FieldReader {
  at: number
  readonly #bytes: Buffer

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes
    this.at = at
  }

  isAtEnd(): boolean {
    return this.at >= this.#bytes.length
  }

  /** Skips `count` bytes and returns the index of the first one. */
  skip(count: number): number {
    if (this.at + count > this.#bytes.length) throw new MalformedPacket('a packet is too short')
    this.at += count
    return this.at - count
  }

  number(size: 1 | 2 | 4): number {
    return this.#bytes.readUIntBE(this.skip(size), size)
  }

  packetId(): number {
    const id = this.number(2)
    if (id === 0) throw protocolError('the packet identifier must not be 0 [MQTT-2.3.1-1]')
    return id
  }

  /** Reads a Variable Byte Integer. Only MQTT 5 requires the shortest encoding [MQTT-1.5.5-1]. */
  varint(mustBeShortest = true): number {
    let value = 0
    for (let index = 0; index < 4; index++) {
      const byte = this.number(1)
      value += (byte & 0x7f) * 128 ** index
      if (byte === 0 && index > 0 && mustBeShortest) {
        throw new MalformedPacket('a variable byte integer must use its shortest encoding')
      }
      if (byte < 0x80) return value
    }
    throw new MalformedPacket('a variable byte integer is longer than four bytes')
  }

  /** Reads length-prefixed binary data. The result is a view of the packet, not a copy. */
  bytes(): Buffer {
    return this.#bytes.subarray(this.skip(this.number(2)), this.at)
  }

  text(): string {
    const from = this.skip(this.number(2))
    const text = this.#bytes.toString('utf8', from, this.at)
    if (text.includes('\0')) throw new MalformedPacket('a string contains a null character')
    if (!text.includes('\uFFFD') || isUtf8(this.#bytes.subarray(from, this.at))) return text
    throw new MalformedPacket('a string is not valid UTF-8')
  }

  /**
   * Reads a property list. `place` is the packet type, or `will`. All buffers in the result are
   * copies.
   */
  properties(place: string): Readonly<Properties> {
    const length = this.varint()
    if (length === 0) return NO_PROPERTIES
    const reader = new FieldReader(this.#bytes.subarray(this.skip(length), this.at), 0)
    const found: Partial<Record<keyof Values, Value | Value[]>> = {}
    while (!reader.isAtEnd()) {
      const id = reader.number(1)
      const property = BY_ID.get(id)
      if (property?.places.has(place) !== true) {
        throw new MalformedPacket(`property ${id} is not allowed in ${place.toUpperCase()}`)
      }
      const { name, kind } = property
      const value = reader.#value(kind)
      const mayRepeat = kind === 'pair' || (kind === 'varint' && place === 'publish')
      if (name in found && !mayRepeat) throw protocolError(`property ${id} appears more than once`)
      if (value === 0 ? NEVER_ZERO.includes(name) : kind === 'flag' && value !== 1) {
        throw protocolError(`property ${id} has an invalid value`)
      }
      if (kind === 'pair' || kind === 'varint') ((found[name] ??= []) as Value[]).push(value)
      else found[name] = value
    }
    return found as Properties
  }

  #value(kind: Kind): Value {
    switch (kind) {
      case 'flag':
      case 'byte':
        return this.number(1)
      case 'two bytes':
        return this.number(2)
      case 'four bytes':
        return this.number(4)
      case 'varint':
        return this.varint()
      case 'text':
        return this.text()
      case 'bytes':
        return copyUnpooled(this.bytes())
      case 'pair':
        return [this.text(), this.text()]
    }
  }
}

function protocolError(message: string): MalformedPacket {
  return new MalformedPacket(message, REASONS.PROTOCOL_ERROR)
}

/** Encodes properties, preceded by their total length. */
export function propertyBytes(properties: Readonly<Properties>): Buffer {
  const parts: Buffer[] = []
  for (const [name, given] of Object.entries(properties)) {
    if (given === undefined) continue
    const [id, kind] = PROPERTIES[name as keyof Values]
    const values = (kind === 'pair' || kind === 'varint' ? given : [given]) as Value[]
    for (const value of values) parts.push(Buffer.of(id), ...valueBytes(kind, value))
  }
  const all = Buffer.concat(parts)
  return Buffer.concat([Buffer.from(varintOf(all.length)), all])
}

function valueBytes(kind: Kind, value: Value): Buffer[] {
  if (typeof value === 'number') {
    if (kind === 'varint') return [Buffer.from(varintOf(value))]
    const bytes = Buffer.allocUnsafe(kind === 'four bytes' ? 4 : kind === 'two bytes' ? 2 : 1)
    bytes.writeUIntBE(value, 0, bytes.length)
    return [bytes]
  }
  const fields = typeof value === 'string' || Buffer.isBuffer(value) ? [value] : value
  return fields.flatMap((field) => {
    const bytes = typeof field === 'string' ? Buffer.from(field) : field
    return [Buffer.of(bytes.length >>> 8, bytes.length & 0xff), bytes]
  })
}

/** Encodes a Variable Byte Integer in as few bytes as possible [MQTT-1.5.5-1]. */
export function varintOf(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varintOf(value >>> 7)]
}
