// The reason codes of MQTT 5 (section 2.4) that Samsa sends or acts on.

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
  PACKET_IDENTIFIER_NOT_FOUND: 0x92,
  TOPIC_ALIAS_INVALID: 0x94,
  PACKET_TOO_LARGE: 0x95,
  QUOTA_EXCEEDED: 0x97,
  PAYLOAD_FORMAT_INVALID: 0x99,
  MAXIMUM_CONNECT_TIME: 0xa0,
} as const

export function isFailure(reasonCode: number): boolean {
  return reasonCode >= REASONS.UNSPECIFIED_ERROR
}

/**
 * Formats a reason code for messages, as in `not authorized (0x87)`. Appends the peer's reason
 * string if it sent one.
 */
export function reasonText(reasonCode: number, reasonString?: string): string {
  const name = Object.entries(REASONS).find(([, code]) => code === reasonCode)?.[0] ?? 'reason code'
  const text = `${name.toLowerCase().replaceAll('_', ' ')} (0x${reasonCode.toString(16)})`
  return reasonString === undefined ? text : `${text}: ${reasonString}`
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
