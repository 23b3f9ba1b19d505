// What mqtt-packet reads although MQTT 3.1.1 forbids it to a client: the server closes the
// connection [MQTT-4.8.0-1].
import type { IConnectPacket, Packet } from './packets.ts'
import { invalidTopicName } from './topic-filter.ts'

/** What is wrong with a packet of a client, of which `bytes` are the bytes; else undefined. */
export function violationOf(packet: Packet, bytes: Buffer): string | undefined {
  switch (packet.cmd) {
    case 'connect':
      return violationOfConnect(packet, bytes)
    case 'publish':
      if (packet.qos === 0) {
        if (packet.dup) return 'a message of QoS 0 is no duplicate [MQTT-3.3.1-2]'
      } else if (packet.messageId === 0) return NO_ID
      return invalidTopicName(packet.topic) ?? invalidText(packet.topic, bytes)
    case 'subscribe':
      return violationOfFilters(
        packet.messageId,
        packet.subscriptions.map(({ topic }) => topic),
        bytes,
      )
    case 'unsubscribe':
      return violationOfFilters(packet.messageId, packet.unsubscriptions, bytes)
    default:
      return undefined
  }
}

const NO_ID = 'a packet identifier is not 0 [MQTT-2.3.1-1]'

function violationOfFilters(
  messageId: number | undefined,
  filters: readonly string[],
  bytes: Buffer,
): string | undefined {
  if (messageId === 0) return NO_ID
  if (filters.length === 0) return 'a packet names at least one filter [MQTT-3.8.3-3]'
  return firstOf(filters, (filter) => invalidText(filter, bytes))
}

function violationOfConnect(packet: IConnectPacket, bytes: Buffer): string | undefined {
  const { will, username, password, clientId, protocolId = 'MQTT' } = packet
  // MQTT 5 is refused by its own answer.
  if (packet.protocolVersion === 5) return undefined
  if (will?.qos !== undefined && (will.qos as number) === 3) {
    return 'the QoS of a will is not 3 [MQTT-3.1.2-14]'
  }
  if (password !== undefined && username === undefined) {
    return 'a password needs a user name [MQTT-3.1.2-22]'
  }
  const fields = [protocolId, clientId, will?.topic, will?.payload, username, password]
  const sizes = fields.map((field) => (field === undefined ? 0 : 2 + Buffer.byteLength(field)))
  // Level, flags and keep-alive stand between the first two.
  const length = sizes.reduce((sum, size) => sum + size, 4)
  if (length !== bytes.length - sizeOfFixedHeader(bytes)) {
    return 'CONNECT has other fields than its flags say [MQTT-3.1.4-1]'
  }
  const wrong = will === undefined ? undefined : invalidTopicName(will.topic)
  return wrong ?? firstOf([clientId, will?.topic, username], (text) => invalidText(text, bytes))
}

/** Text that was ill-formed UTF-8 is not found again among the bytes: it holds U+FFFD in place of
 * what was wrong. */
function invalidText(text: string | undefined, bytes: Buffer): string | undefined {
  if (text === undefined) return undefined
  if (text.includes('\0')) return 'text holds no null character [MQTT-1.5.3-2]'
  if (!text.includes('\uFFFD') || bytes.includes(text)) return undefined
  return 'text is well-formed UTF-8 [MQTT-1.5.3-1]'
}

function sizeOfFixedHeader(bytes: Buffer): number {
  let size = 2
  while (bytes[size - 1]! >= 0x80) size++
  return size
}

function firstOf<T>(all: readonly T[], check: (one: T) => string | undefined): string | undefined {
  for (const one of all) {
    const wrong = check(one)
    if (wrong !== undefined) return wrong
  }
  return undefined
}
