// Size and count limits of the MQTT port and the bridge. docs/add-ons/mqtt.md lists the
// limits that users commonly reach.
//
// A device that exceeds the limit for user properties, topic aliases or unread responses is
// disconnected, and an oversized WebSocket handshake is rejected. If a queue in memory is full,
// further messages stay in Kafka until there is room. A receiver's Receive Maximum lowers the limit
// for unacknowledged messages, at which further messages wait.

/** The room for a batch header, and for the key and headers that a route adds to a message. */
const RECORD_OVERHEAD_BYTES = 1024
/** A small message.max.bytes must not reject SUBSCRIBE packets, or topics with a higher limit. */
const MIN_PACKET_LIMIT_BYTES = 1_000_000

/** Returns the maximum size of an MQTT packet from a device, given message.max.bytes. */
export function maxPacketBytes(messageMaxBytes = 0): number {
  return Math.max(messageMaxBytes - RECORD_OVERHEAD_BYTES, MIN_PACKET_LIMIT_BYTES)
}

/** The maximum size of the HTTP head of a WebSocket handshake. */
export const MAX_HANDSHAKE_BYTES = 16 * 1024
/**
 * The maximum size of the messages not yet written to Kafka, across all connections. At this limit,
 * connections stop being read.
 */
export const MAX_WAITING_BYTES = 32 * 1024 * 1024
/**
 * Above this size, even the packets that were already read have to wait. With topic aliases or
 * several routes, one read can hold thousands of times its size in records.
 */
export const MAX_FORWARDED_BYTES = 2 * MAX_WAITING_BYTES
/**
 * The maximum number of messages from one connection that are not yet written to Kafka. At this
 * limit, the connection stops being read.
 */
export const MAX_WAITING_MESSAGES = 5000
/**
 * The bridge's Receive Maximum. It is the highest that MQTT allows, because a broker may drop the
 * messages that it cannot send, as Mosquitto does after 1000.
 */
export const MAX_BRIDGED_MESSAGES = 65_535
/** The maximum number of edits of the inbound routes that a queued message survives. */
export const MAX_EARLIER_ROUTE_SETS = 100
/**
 * The maximum number of MQTT topics whose destinations are cached. At this limit, the cache is
 * cleared.
 */
export const MAX_REMEMBERED_TOPICS = 10_000
/** The maximum number of connections to the MQTT port. */
export const MAX_CONNECTIONS = 20_000
/**
 * The maximum number of persistent sessions. Above this limit, the least recently used disconnected
 * session is discarded.
 */
export const MAX_KEPT_SESSIONS = 2 * MAX_CONNECTIONS
/** The maximum per client. A home automation hub has several subscriptions for each entity. */
export const MAX_SUBSCRIPTIONS = 50_000
/** The maximum number of topic aliases of a connection, in each direction. */
export const MAX_TOPIC_ALIASES = 64
/**
 * The maximum number of user properties in a device's message or will. Each uses far more memory
 * than the five bytes that it needs on the wire.
 */
export const MAX_USER_PROPERTIES = 1000
/** The maximum number of unacknowledged messages in flight to one subscriber. */
export const MAX_UNACKNOWLEDGED = 100
/**
 * The maximum number of unacknowledged QoS 2 messages of one subscriber, and the number of packet
 * identifiers that are reserved for them. After a restart, a session with a QoS 2 subscription
 * sends a PUBREL for each identifier.
 */
export const MAX_UNACKNOWLEDGED_QOS_2 = 20
/**
 * The maximum number of messages queued in memory for one subscriber, or for the bridge's remote
 * MQTT broker.
 */
export const MAX_QUEUED_MESSAGES = 1000
/** The maximum size of the messages queued in memory for one subscriber. */
export const MAX_QUEUED_BYTES = 8 * 1024 * 1024
/**
 * The maximum size of the messages queued in memory for all subscribers together. A message counts
 * once for each subscriber. Disconnected subscribers can use only half of this limit.
 */
export const MAX_INBOXES_BYTES = 128 * 1024 * 1024
/** The maximum size of the records queued in memory for the bridge's remote MQTT broker. */
export const MAX_OUTFLOW_BYTES = 8 * 1024 * 1024
/** The maximum number of bytes buffered for a subscriber's socket. */
export const MAX_UNSENT_BYTES = 1024 * 1024
/**
 * The maximum number and total size of retained messages. A message that would exceed either limit
 * is not retained.
 */
export const MAX_RETAINED_MESSAGES = 100_000
export const MAX_RETAINED_BYTES = 64 * 1024 * 1024
/**
 * The maximum number of packets requiring a response that a device may send while its connection
 * has a backlog of at least MAX_UNSENT_BYTES of outgoing data.
 */
export const MAX_UNREAD_RESPONSES = 20_000
