// The reason codes of MQTT 5 (section 2.4) that Samsa sends, acts on or reports.

export const REASONS = {
  SUCCESS: 0,
  NO_MATCHING_SUBSCRIBERS: 0x10,
  NO_SUBSCRIPTION_EXISTED: 0x11,
  /** This code and all higher codes indicate a failure. */
  UNSPECIFIED_ERROR: 0x80,
  MALFORMED_PACKET: 0x81,
  PROTOCOL_ERROR: 0x82,
  IMPLEMENTATION_SPECIFIC_ERROR: 0x83,
  UNSUPPORTED_PROTOCOL_VERSION: 0x84,
  CLIENT_IDENTIFIER_NOT_VALID: 0x85,
  BAD_USER_NAME_OR_PASSWORD: 0x86,
  NOT_AUTHORIZED: 0x87,
  SERVER_UNAVAILABLE: 0x88,
  SERVER_BUSY: 0x89,
  BANNED: 0x8a,
  SERVER_SHUTTING_DOWN: 0x8b,
  BAD_AUTHENTICATION_METHOD: 0x8c,
  KEEP_ALIVE_TIMEOUT: 0x8d,
  SESSION_TAKEN_OVER: 0x8e,
  TOPIC_FILTER_INVALID: 0x8f,
  TOPIC_NAME_INVALID: 0x90,
  PACKET_IDENTIFIER_IN_USE: 0x91,
  PACKET_IDENTIFIER_NOT_FOUND: 0x92,
  RECEIVE_MAXIMUM_EXCEEDED: 0x93,
  TOPIC_ALIAS_INVALID: 0x94,
  PACKET_TOO_LARGE: 0x95,
  MESSAGE_RATE_TOO_HIGH: 0x96,
  QUOTA_EXCEEDED: 0x97,
  ADMINISTRATIVE_ACTION: 0x98,
  PAYLOAD_FORMAT_INVALID: 0x99,
  RETAIN_NOT_SUPPORTED: 0x9a,
  QOS_NOT_SUPPORTED: 0x9b,
  USE_ANOTHER_SERVER: 0x9c,
  SERVER_MOVED: 0x9d,
  SHARED_SUBSCRIPTIONS_NOT_SUPPORTED: 0x9e,
  CONNECTION_RATE_EXCEEDED: 0x9f,
  MAXIMUM_CONNECT_TIME: 0xa0,
  SUBSCRIPTION_IDENTIFIERS_NOT_SUPPORTED: 0xa1,
  WILDCARD_SUBSCRIPTIONS_NOT_SUPPORTED: 0xa2,
} as const

interface Explanation {
  readonly reasonString?: string | undefined
  readonly serverReference?: string | undefined
}

export function isFailure(reasonCode: number): boolean {
  return reasonCode >= REASONS.UNSPECIFIED_ERROR
}

/**
 * Formats a reason code for messages, as in `not authorized (0x87)`. Appends the Reason String
 * and the Server Reference of the peer's packet.
 */
export function reasonText(
  reasonCode: number,
  { reasonString, serverReference }: Explanation = {},
): string {
  const name = Object.entries(REASONS).find(([, code]) => code === reasonCode)?.[0] ?? 'reason code'
  let text = `${name.toLowerCase().replaceAll('_', ' ')} (0x${reasonCode.toString(16)})`
  if (reasonString !== undefined) text += `: ${reasonString}`
  return serverReference === undefined
    ? text
    : `${text}; it refers to the server ${serverReference}`
}

/** Thrown when the peer sends invalid MQTT or exceeds a limit. The connection is then closed. */
export class MalformedPacket extends Error {
  override readonly name = 'MalformedPacket'
  /** The reason code to send to the peer before closing, if the protocol allows that. */
  readonly reasonCode: number

  constructor(message: string, reasonCode: number = REASONS.MALFORMED_PACKET) {
    super(message)
    this.reasonCode = reasonCode
  }
}
