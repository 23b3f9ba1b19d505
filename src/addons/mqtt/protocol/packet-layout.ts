// Checks that the bytes of a packet match the layout of its type. mqtt-packet accepts packets that
// are too short or too long, packet identifier 0 and ill-formed text, all of which must close the
// connection [MQTT-4.8.0-1]. CONNECT and PUBLISH are checked where they are read.
import { FieldReader, type Properties } from './properties.ts'
import type { Version } from './publish.ts'
import { MalformedPacket, REASONS } from './reasons.ts'

const NO_FILTER = 'the packet must contain at least one topic filter [MQTT-3.8.3-3]'

/** Returns the MQTT 5 properties of the packet, if it has any. Throws MalformedPacket. */
export function checkLayout(
  cmd: string,
  bytes: Buffer,
  version: Version,
): Readonly<Properties> | undefined {
  const reader = new FieldReader(bytes, 1)
  reader.varint(version === 5)
  const properties = readFields(cmd, reader, version === 5)
  if (reader.isAtEnd()) return properties
  const extra = bytes.length - reader.at
  throw new MalformedPacket(`${cmd.toUpperCase()} has ${extra} unexpected bytes at its end`)
}

function readFields(
  cmd: string,
  reader: FieldReader,
  isFive: boolean,
): Readonly<Properties> | undefined {
  const optionalProperties = (): Readonly<Properties> | undefined =>
    isFive && !reader.isAtEnd() ? reader.properties(cmd) : undefined
  switch (cmd) {
    case 'connack':
      reader.skip(2)
      // The properties may be absent, because a server that does not support MQTT 5 responds in the
      // format of 3.1.1.
      return optionalProperties()
    case 'puback':
    case 'pubrec':
    case 'pubrel':
    case 'pubcomp':
    case 'disconnect':
    case 'auth':
      if (cmd.startsWith('pub')) reader.packetId()
      // MQTT 5 may omit the reason code as well as the properties.
      if (isFive && !reader.isAtEnd()) reader.skip(1)
      return optionalProperties()
    case 'subscribe':
    case 'unsubscribe':
    case 'suback':
    case 'unsuback': {
      reader.packetId()
      const properties = isFive ? reader.properties(cmd) : undefined
      if (cmd.endsWith('subscribe') && reader.isAtEnd())
        throw new MalformedPacket(NO_FILTER, REASONS.PROTOCOL_ERROR)
      while (!reader.isAtEnd()) {
        if (cmd.endsWith('subscribe')) reader.text()
        // This byte holds the subscription options or a reason code. mqtt-packet checks its value.
        if (cmd !== 'unsubscribe') reader.skip(1)
      }
      return properties
    }
    default:
      return undefined
  }
}
