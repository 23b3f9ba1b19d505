// Encodes and decodes PUBLISH, the most frequent packet type, for MQTT 3.1.1 and MQTT 5.
import { FieldReader, NO_PROPERTIES, type Properties, propertyBytes } from './properties.ts'
import { varintOf } from './properties.ts'
import { MalformedPacket } from './reasons.ts'

/**
 * The protocol level: 4 is MQTT 3.1.1 and 5 is MQTT 5. MQTT 3.1 is treated as 4, because it differs
 * from 3.1.1 only in CONNECT.
 */
export type Version = 4 | 5

export type Qos = 0 | 1 | 2

export function lowerQos(one: Qos, other: Qos): Qos {
  return one < other ? one : other
}

export interface Publish {
  readonly cmd: 'publish'
  topic: string
  readonly payload: Buffer
  readonly qos: Qos
  readonly retain: boolean
  readonly dup: boolean
  /** The packet identifier, or 0 for QoS 0. */
  readonly messageId: number
  /** The MQTT 5 properties. They are not sent in MQTT 3.1.1. */
  readonly ofFive: Readonly<Properties>
}

const PUBLISH = 0x30
const DUP = 8
const NO_BYTES = Buffer.alloc(0)
const NO_PROPERTY_BYTES = Buffer.of(0)

/** Decodes a PUBLISH packet. The payload is a view of `bytes`. Throws MalformedPacket. */
export function readPublish(bytes: Buffer, version: Version): Publish {
  const head = bytes[0]!
  const qos = (head >>> 1) & 3
  if (qos === 3) throw new MalformedPacket('invalid QoS 3: expected 0, 1 or 2')
  const reader = new FieldReader(bytes, 1)
  reader.varint(version === 5)
  const topic = reader.text()
  const messageId = qos === 0 ? 0 : reader.packetId()
  const ofFive = version === 5 ? reader.properties('publish') : NO_PROPERTIES
  return {
    cmd: 'publish',
    topic,
    payload: bytes.subarray(reader.at),
    qos: qos as Qos,
    retain: (head & 1) !== 0,
    dup: (head & DUP) !== 0,
    messageId,
    ofFive,
  }
}

export function publishBytes(packet: Omit<Publish, 'cmd'>, version: Version): Buffer {
  const { topic, payload, qos, retain, dup, messageId, ofFive } = packet
  let properties: Buffer = NO_BYTES
  if (version === 5)
    properties = ofFive === NO_PROPERTIES ? NO_PROPERTY_BYTES : propertyBytes(ofFive)
  const topicBytes = Buffer.byteLength(topic)
  const length = 2 + topicBytes + (qos === 0 ? 0 : 2) + properties.length + payload.length
  const lengthBytes = varintOf(length)
  const bytes = Buffer.allocUnsafe(1 + lengthBytes.length + length)
  bytes[0] = PUBLISH | (dup ? DUP : 0) | (qos << 1) | (retain ? 1 : 0)
  bytes.set(lengthBytes, 1)
  let at = bytes.writeUInt16BE(topicBytes, 1 + lengthBytes.length)
  at += bytes.write(topic, at)
  if (qos !== 0) at = bytes.writeUInt16BE(messageId, at)
  bytes.set(properties, at)
  bytes.set(payload, at + properties.length)
  return bytes
}
