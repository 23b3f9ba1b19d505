// Interprets the remote MQTT broker's reason codes and CONNACK properties: what is temporary, what
// stops the bridge, what a lost connection may be blamed on, and how to report it.
import type { Properties } from '../protocol/properties.ts'
import { REASONS, reasonText } from '../protocol/reasons.ts'
import { isShared, wildcardsOf, withoutShare } from '../protocol/topic-filter.ts'

interface Credentials {
  readonly username?: string
  readonly password?: string
}

/** What the routes need from the broker. */
interface Needs {
  readonly filters: readonly string[]
  readonly publishes: boolean
  readonly retains: boolean
}

/** The return code of MQTT 3.1.1 for "server unavailable". */
const UNAVAILABLE = 3

/**
 * The reason codes by their cause, which is the same in every packet. The codes from 1 to 5 are
 * the CONNACK return codes of MQTT 3.1.1.
 *
 * A failure that is not temporary is final in PUBACK, SUBACK and UNSUBACK. In CONNACK and
 * DISCONNECT, it is final only if it names the client or a filter. Otherwise the bridge warns and
 * reconnects, because a vague code can also mean an outage.
 */
const CODES: Readonly<Record<'temporary' | 'client' | 'filter' | 'message', readonly number[]>> = {
  /** The broker's load or state is the cause, so the same packet can succeed later. */
  temporary: [
    UNAVAILABLE,
    REASONS.SERVER_UNAVAILABLE,
    REASONS.SERVER_BUSY,
    REASONS.SERVER_SHUTTING_DOWN,
    REASONS.KEEP_ALIVE_TIMEOUT,
    REASONS.SESSION_TAKEN_OVER,
    REASONS.PACKET_IDENTIFIER_IN_USE,
    REASONS.RECEIVE_MAXIMUM_EXCEEDED,
    REASONS.MESSAGE_RATE_TOO_HIGH,
    REASONS.QUOTA_EXCEEDED,
    REASONS.ADMINISTRATIVE_ACTION,
    REASONS.USE_ANOTHER_SERVER,
    REASONS.CONNECTION_RATE_EXCEEDED,
    REASONS.MAXIMUM_CONNECT_TIME,
  ],
  client: [
    2,
    4,
    5,
    REASONS.CLIENT_IDENTIFIER_NOT_VALID,
    REASONS.BAD_USER_NAME_OR_PASSWORD,
    REASONS.NOT_AUTHORIZED,
    REASONS.BANNED,
    REASONS.BAD_AUTHENTICATION_METHOD,
  ],
  filter: [
    REASONS.TOPIC_FILTER_INVALID,
    REASONS.SHARED_SUBSCRIPTIONS_NOT_SUPPORTED,
    REASONS.SUBSCRIPTION_IDENTIFIERS_NOT_SUPPORTED,
    REASONS.WILDCARD_SUBSCRIPTIONS_NOT_SUPPORTED,
  ],
  /** One message can be the cause, whenever it is sent. */
  message: [
    REASONS.SUCCESS,
    REASONS.UNSPECIFIED_ERROR,
    REASONS.MALFORMED_PACKET,
    REASONS.PROTOCOL_ERROR,
    REASONS.IMPLEMENTATION_SPECIFIC_ERROR,
    REASONS.NOT_AUTHORIZED,
    REASONS.TOPIC_NAME_INVALID,
    REASONS.PACKET_TOO_LARGE,
    REASONS.PAYLOAD_FORMAT_INVALID,
    REASONS.RETAIN_NOT_SUPPORTED,
    REASONS.QOS_NOT_SUPPORTED,
  ],
}

/** The messages for the codes that name the client. */
const REJECTION_REASONS: Readonly<Record<number, string>> = {
  2: 'the client id is not valid',
  4: 'the user name or password is wrong',
  5: 'this client is not authorized to connect',
  [REASONS.CLIENT_IDENTIFIER_NOT_VALID]: 'the client id is not valid',
  [REASONS.BAD_USER_NAME_OR_PASSWORD]: 'the user name or password is wrong',
  [REASONS.NOT_AUTHORIZED]: 'this client is not authorized to connect',
  [REASONS.BANNED]: 'this client is banned',
  [REASONS.BAD_AUTHENTICATION_METHOD]: 'the broker requires a different authentication method',
}

/** Mosquitto, among others, responds to a wrong password with "not authorized". */
const CREDENTIAL_CODES: readonly number[] = [
  4,
  5,
  REASONS.BAD_USER_NAME_OR_PASSWORD,
  REASONS.NOT_AUTHORIZED,
]

export function isTemporary(code: number): boolean {
  return CODES.temporary.includes(code)
}

/** Returns the error message for a CONNACK code, or undefined if retrying may help. */
export function finalRejection(
  code: number,
  { reasonString }: Properties,
  credentials: Credentials,
): string | undefined {
  if (!CODES.client.includes(code)) return undefined
  const rejection = REJECTION_REASONS[code] ?? reasonText(code)
  const detail = reasonString === undefined ? '' : ` (${reasonString})`
  const advice = CREDENTIAL_CODES.includes(code) ? ` ${credentialAdvice(credentials)}` : ''
  return `rejected the connection: ${rejection}${detail}.${advice}`
}

export function connackText(code: number, properties: Properties): string {
  return code === UNAVAILABLE ? 'server unavailable (3)' : reasonText(code, properties)
}

export function disconnectText(code: number, properties?: Properties): string {
  return reasonText(code, properties).replace(/^success/, 'normal disconnection')
}

/** Returns the error message if CONNACK rules out a feature that the routes need. */
export function missingFeature(offer: Properties, needs: Needs): string | undefined {
  if (needs.publishes && offer.maximumQos === 0)
    return 'does not support QoS 1, which routes with <= require.'
  if (needs.retains && offer.retainAvailable === 0)
    return "does not support retained messages. Remove 'retain' from the routes."
  const wild = needs.filters.find((filter) => wildcardsOf(withoutShare(filter)) > 0)
  if (wild !== undefined && offer.wildcardsAvailable === 0)
    return `does not support wildcards, which ${wild} has. Add a route for each MQTT topic.`
  const shared = needs.filters.find(isShared)
  if (shared !== undefined && offer.sharedSubscriptionsAvailable === 0)
    return `does not support shared subscriptions. Remove the $share prefix from ${shared}.`
  return undefined
}

export function rejectsFilter(disconnectCode: number): boolean {
  return CODES.filter.includes(disconnectCode)
}

/** `code` is the reason code that ended the connection, or undefined if there was none. */
export function mayBlameMessage(code: number | undefined): boolean {
  return code === undefined || CODES.message.includes(code)
}

/** Returns true if another client with the same ID may have ended the connection. */
export function mayBeTakeover(code: number | undefined): boolean {
  return code === undefined || code === REASONS.SESSION_TAKEN_OVER
}

function credentialAdvice({ username, password }: Credentials): string {
  const how =
    'Pass the user with samsa mqtt --connect mqtt://USER@HOST, and the password in the environment ' +
    'variable MQTT_PASSWORD. A password in the URL takes precedence.'
  if (username === undefined)
    return `No user name${password ? '' : ' or password'} was sent. ${how}`
  if (!password) return `No password was sent for user '${username}'. ${how}`
  return `Check the password and the permissions of user '${username}'. ${how}`
}
