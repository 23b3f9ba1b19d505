// Detects client packets that parse correctly but violate the MQTT specification. The server must
// then close the connection [MQTT-4.8.0-1].
import { MAX_USER_PROPERTIES } from '../limits.ts'
import type { ConnectPacket, ReceivedPacket } from '../protocol/packets.ts'
import type { Properties } from '../protocol/properties.ts'
import { invalidTopicName, isShared } from '../protocol/topic-filter.ts'

/** Returns the rule that a client's packet violates, or undefined. */
export function violationOf(packet: ReceivedPacket): string | undefined {
  switch (packet.cmd) {
    case 'connect':
      return violationOfConnect(packet)
    case 'publish':
      if (packet.qos === 0 && packet.dup)
        return 'a QoS 0 message must not have the DUP flag [MQTT-3.3.1-2]'
      if (packet.ofFive.subscriptionIds)
        return 'a PUBLISH from a client must not contain a Subscription Identifier'
      return violationOfMessage(packet.topic, packet.ofFive)
    case 'subscribe':
      if (packet.subscriptions.some(({ topic, nl }) => nl === true && isShared(topic))) {
        return 'a shared subscription must not set No Local'
      }
      return undefined
    default:
      return undefined
  }
}

function violationOfMessage(topic: string, properties: Properties = {}): string | undefined {
  const { responseTopic, payloadFormat = 0, user = [] } = properties
  if (payloadFormat > 1) return 'the Payload Format Indicator must be 0 or 1'
  if (user.length > MAX_USER_PROPERTIES) {
    return `a message must not have more than ${MAX_USER_PROPERTIES} user properties`
  }
  const wrong = responseTopic === undefined ? undefined : invalidTopicName(responseTopic)
  return wrong ?? invalidTopicName(topic)
}

function violationOfConnect(packet: ConnectPacket): string | undefined {
  const { will, username, password, protocolVersion, protocolId, ofFive } = packet
  if (will?.qos !== undefined && (will.qos as number) === 3) {
    return 'the Will QoS must be 0, 1 or 2 [MQTT-3.1.2-14]'
  }
  if (protocolVersion === 5) {
    if (protocolId !== 'MQTT') return 'the protocol name must be MQTT [MQTT-3.1.2-1]'
    if (ofFive?.authenticationData && ofFive.authenticationMethod === undefined) {
      return 'Authentication Data requires an Authentication Method'
    }
  } else if (password !== undefined && username === undefined) {
    return 'a password requires a user name [MQTT-3.1.2-22]'
  }
  return will === undefined ? undefined : violationOfMessage(will.topic, packet.willProperties)
}
