// What is read without an error although MQTT forbids it to a client: the server closes the
// connection [MQTT-4.8.0-1].
import { MAX_USER_PROPERTIES } from './limits.ts'
import type { ConnectPacket, ReceivedPacket } from './packets.ts'
import type { Properties } from './properties.ts'
import { invalidTopicName, isShared } from './topic-filter.ts'

/** What is wrong with a packet of a client, of which `bytes` are the bytes; else undefined. */
export function violationOf(packet: ReceivedPacket, bytes: Buffer): string | undefined {
  switch (packet.cmd) {
    case 'connect':
      return violationOfConnect(packet)
    case 'publish':
      if (packet.qos === 0) {
        if (packet.dup) return 'a message of QoS 0 is no duplicate [MQTT-3.3.1-2]'
      } else if (packet.messageId === 0) return NO_ID
      if (packet.ofFive.subscriptionIds) return 'a client sends no subscription identifier'
      return violationOfMessage(packet.topic, packet.ofFive)
    case 'subscribe':
      if (packet.subscriptions.some(({ topic, nl }) => nl === true && isShared(topic))) {
        return 'a shared subscription does not have No Local'
      }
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

function violationOfMessage(topic: string, properties: Properties = {}): string | undefined {
  const { responseTopic, payloadFormat = 0, user = [] } = properties
  if (payloadFormat > 1) return 'the payload format is 0 or 1'
  if (user.length > MAX_USER_PROPERTIES) {
    return `a message has at most ${MAX_USER_PROPERTIES} user properties`
  }
  const wrong = responseTopic === undefined ? undefined : invalidTopicName(responseTopic)
  return wrong ?? invalidTopicName(topic)
}

function violationOfFilters(
  messageId: number | undefined,
  filters: readonly string[],
  bytes: Buffer,
): string | undefined {
  if (messageId === 0) return NO_ID
  if (filters.length === 0) return 'a packet names at least one filter [MQTT-3.8.3-3]'
  return filters.map((filter) => invalidText(filter, bytes)).find((wrong) => wrong !== undefined)
}

function violationOfConnect(packet: ConnectPacket): string | undefined {
  const { will, username, password, protocolVersion, protocolId, ofFive } = packet
  if (will?.qos !== undefined && (will.qos as number) === 3) {
    return 'the QoS of a will is not 3 [MQTT-3.1.2-14]'
  }
  if (protocolVersion === 5) {
    if (protocolId !== 'MQTT') return 'the name of the protocol is MQTT [MQTT-3.1.2-1]'
    if (ofFive?.authenticationData && ofFive.authenticationMethod === undefined) {
      return 'authentication data need a method'
    }
  } else if (password !== undefined && username === undefined) {
    return 'a password needs a user name [MQTT-3.1.2-22]'
  }
  return will === undefined ? undefined : violationOfMessage(will.topic, packet.ofWill)
}

/** Text that was ill-formed UTF-8 is not found again among the bytes: it holds U+FFFD in place of
 * what was wrong. */
function invalidText(text: string, bytes: Buffer): string | undefined {
  if (text.includes('\0')) return 'text holds no null character [MQTT-1.5.3-2]'
  if (!text.includes('\uFFFD') || bytes.includes(text)) return undefined
  return 'text is well-formed UTF-8 [MQTT-1.5.3-1]'
}
