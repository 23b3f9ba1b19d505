// Converts between Kafka record headers and MQTT message metadata: the topic, the QoS, the retain
// flag and the MQTT 5 properties. Headers other than the reserved ones below correspond to user
// properties.
//
// The records of a client that subscribes with No Local get the header mqtt.client-id.
import { isUtf8 } from 'node:buffer'
import { copyUnpooled } from '../../../base/unpooled.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import { NO_PROPERTIES, type Properties } from './protocol/properties.ts'
import type { Qos } from './protocol/publish.ts'
import {
  hasControlCharacter,
  invalidTopicName,
  MAX_TEXT_BYTES,
  textOf,
} from './protocol/topic-filter.ts'

/** Holds the MQTT topic of every record that was published over MQTT. */
export const TOPIC_HEADER = 'mqtt.topic'
/** The QoS with which a message was published. Omitted for QoS 1. */
const QOS_HEADER = 'mqtt.qos'
const QOS_0: RecordHeader = { key: QOS_HEADER, value: copyUnpooled('0') }
const QOS_2: RecordHeader = { key: QOS_HEADER, value: copyUnpooled('2') }
export const RETAINED: RecordHeader = { key: 'mqtt.retain', value: copyUnpooled('1') }
/**
 * Marks the additional records of a message that matches several routes. Subscribers receive only
 * the first record under the original MQTT topic.
 */
export const COPY: RecordHeader = { key: 'mqtt.copy', value: copyUnpooled('1') }
/** Holds the reason why a message is a dead letter. */
export const ERROR_HEADER = 'mqtt.error'
/** Numbers the parts of a dead letter that is too large for one record, as in `2/3`. */
export const PART_HEADER = 'mqtt.part'
/** Marks a dead letter that a client of the MQTT port has published, and that subscribers get. */
export const DELIVERED: RecordHeader = { key: 'mqtt.delivered', value: copyUnpooled('1') }
/** Holds the client ID of a publisher that has a No Local subscription. */
export const PUBLISHER_HEADER = 'mqtt.client-id'
/**
 * Holds the source Kafka topic of a retained message created by an outbound route. That topic's
 * ACLs apply to the message.
 */
export const SOURCE_HEADER = 'mqtt.source'

const FORMAT = 'mqtt.payload-format'
const EXPIRY = 'mqtt.message-expiry'
const CONTENT_TYPE = 'mqtt.content-type'
const RESPONSE_TOPIC = 'mqtt.response-topic'
const CORRELATION = 'mqtt.correlation-data'
const OWN_PREFIX = 'mqtt.'
/**
 * Prepended to a user property whose name starts with `mqtt.`, so that a device cannot forge a
 * reserved header.
 */
const USER_PREFIX = 'mqtt.user.'
const NO_PROPERTY: ReadonlySet<string> = new Set([
  TOPIC_HEADER,
  QOS_HEADER,
  RETAINED.key,
  COPY.key,
  DELIVERED.key,
  PUBLISHER_HEADER,
  SOURCE_HEADER,
])
/** Bytes of memory that a header or user property takes besides its name and value. */
export const HEADER_WEIGHT = 200
const MAX_EXPIRY_SECONDS = 0xffff_ffff
const NO_HEADERS: readonly RecordHeader[] = []

/** Removes the headers that say where, how and until when a message is delivered. */
export function withoutDelivery(headers: readonly RecordHeader[]): RecordHeader[] {
  return headers.filter(({ key }) => !NO_PROPERTY.has(key) && key !== EXPIRY && key !== FORMAT)
}

/** Returns the highest QoS with which subscribers get a record. */
export function qosOf(headers: readonly RecordHeader[]): Qos {
  const text = headerText(headers, QOS_HEADER)
  return text === '0' ? 0 : text === '2' ? 2 : 1
}

/** Returns the headers, followed by the header that records the QoS if one is needed. */
export function withQos(headers: readonly RecordHeader[], qos: Qos): readonly RecordHeader[] {
  return qos === 1 ? headers : [...headers, qos === 0 ? QOS_0 : QOS_2]
}

/** Returns the value of the first header with this name, as text. */
export function headerText(headers: readonly RecordHeader[], name: string): string | undefined {
  const value = headers.find(({ key }) => key === name)?.value
  return value ? textOf(value) : undefined
}

export function bytesOf(headers: readonly RecordHeader[]): number {
  let bytes = 0
  for (const { key, value } of headers) bytes += key.length + (value?.length ?? 0)
  return bytes
}

/** Estimates the memory that the headers use, including a fixed overhead for each header. */
export function weightOf(headers: readonly RecordHeader[]): number {
  return bytesOf(headers) + headers.length * HEADER_WEIGHT
}

export function headersOf(properties: Readonly<Properties>): readonly RecordHeader[] {
  if (properties === NO_PROPERTIES) return NO_HEADERS
  const headers: RecordHeader[] = []
  const add = (key: string, value: string | number | Buffer | undefined): void => {
    if (value === undefined) return
    headers.push({ key, value: typeof value === 'object' ? value : copyUnpooled(String(value)) })
  }
  add(FORMAT, properties.payloadFormat)
  add(EXPIRY, properties.messageExpirySeconds)
  add(CONTENT_TYPE, properties.contentType)
  add(RESPONSE_TOPIC, properties.responseTopic)
  add(CORRELATION, properties.correlationData)
  for (const [name, value] of properties.user ?? []) {
    add(name.startsWith(OWN_PREFIX) ? USER_PREFIX + name : name, value)
  }
  return headers
}

/**
 * Converts headers to MQTT 5 properties. Omits headers that could make a receiver close its
 * connection. All buffers in the result are copies.
 */
export function propertiesOf(headers: readonly RecordHeader[]): Readonly<Properties> {
  let found: Properties | undefined
  for (const { key, value } of headers) {
    if (NO_PROPERTY.has(key) || (value?.length ?? 0) > MAX_TEXT_BYTES) continue
    found ??= {}
    const bytes = Buffer.from(value ?? [])
    if (key === CORRELATION) found.correlationData = copyUnpooled(bytes)
    else if (isUtf8(bytes)) addText(found, key, bytes.toString('utf8'))
  }
  return found ?? NO_PROPERTIES
}

function addText(found: Properties, key: string, text: string): void {
  if (hasControlCharacter(key + text) || Buffer.byteLength(key) > MAX_TEXT_BYTES) return
  if (key === FORMAT) {
    if (text === '0' || text === '1') found.payloadFormat = Number(text)
  } else if (key === EXPIRY) {
    if (/^\d+$/.test(text)) found.messageExpirySeconds = Math.min(Number(text), MAX_EXPIRY_SECONDS)
  } else if (key === CONTENT_TYPE) found.contentType = text
  else if (key === RESPONSE_TOPIC) {
    if (invalidTopicName(text) === undefined) found.responseTopic = text
  } else {
    found.user ??= []
    found.user.push([key.startsWith(USER_PREFIX) ? key.slice(USER_PREFIX.length) : key, text])
  }
}

export function hasExpiry(headers: readonly RecordHeader[]): boolean {
  return headers.some(({ key }) => key === EXPIRY)
}

/**
 * Returns true if the Message Expiry Interval has passed. `ageMs` is the time since the record's
 * timestamp. An interval of 0 counts as one second, because every message takes some time to pass
 * through Kafka.
 */
export function isExpired({ messageExpirySeconds }: Properties, ageMs: number): boolean {
  return messageExpirySeconds !== undefined && ageMs >= Math.max(1, messageExpirySeconds) * 1000
}

/**
 * Returns the properties with the Message Expiry Interval reduced by the message's age
 * [MQTT-3.3.2-6].
 */
export function withReducedExpiry(
  properties: Readonly<Properties>,
  ageMs: number,
): Readonly<Properties> {
  const seconds = properties.messageExpirySeconds
  if (seconds === undefined || ageMs < 1000) return properties
  return { ...properties, messageExpirySeconds: Math.max(1, seconds - Math.floor(ageMs / 1000)) }
}
