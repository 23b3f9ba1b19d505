// What the bridge holds at most, by name. docs/mqtt.md says what happens past each of them.

/** Of one MQTT packet from a device: Kafka's own limit for a batch, less what surrounds a
 * record. */
export const MAX_PACKET_BYTES = 1_000_000
/** Of the HTTP request with which a WebSocket begins. */
export const MAX_HANDSHAKE_BYTES = 16 * 1024
/** Payloads that Kafka does not have yet, of all connections together. Past it nothing is read. */
export const MAX_WAITING_BYTES = 32 * 1024 * 1024
/** Messages of one connection that Kafka does not have yet. Past it the connection is not read. */
export const MAX_WAITING_MESSAGES = 5000
/** MQTT topics whose destination is remembered; past it they are worked out anew. */
export const MAX_REMEMBERED_TOPICS = 10_000
/** Connected devices. */
export const MAX_CONNECTIONS = 20_000
/** Sessions that are kept without a connection. Past it the one that left first goes. */
export const MAX_KEPT_SESSIONS = 10_000
export const MAX_SUBSCRIPTIONS = 1000
/** Topic aliases of a connection, in each direction. */
export const MAX_TOPIC_ALIASES = 64
/** Of a message or will of a device. Each costs far more memory than its five bytes. */
export const MAX_USER_PROPERTIES = 1000
/** Messages on their way to a subscriber without its acknowledgement. */
export const MAX_UNACKNOWLEDGED = 100
/** Unacknowledged QoS 2 messages of one subscriber, and the number of packet identifiers that are
 * reserved for them. After a restart a session gets a PUBREL for each identifier. */
export const MAX_UNACKNOWLEDGED_QOS_2 = 20
/** Messages that wait in memory for a subscriber, or for the MQTT broker of the bridge. */
export const MAX_QUEUED_MESSAGES = 1000
/** Of the messages that wait in memory for one subscriber. */
export const MAX_QUEUED_BYTES = 8 * 1024 * 1024
/** Of the messages that wait in memory for all subscribers together; one message counts for each of
 * them. Subscribers without a connection get half of it. */
export const MAX_INBOXES_BYTES = 128 * 1024 * 1024
/** Values of the records that wait in memory for the MQTT broker of the bridge. */
export const MAX_OUTFLOW_BYTES = 8 * 1024 * 1024
/** Bytes that a subscriber has not taken from its socket. */
export const MAX_UNSENT_BYTES = 1024 * 1024
/** Retained messages, and their topics and payloads together. Past it no new topic is retained. */
export const MAX_RETAINED_MESSAGES = 100_000
export const MAX_RETAINED_BYTES = 64 * 1024 * 1024
/** Packets that a device may have answered while it takes nothing from a full socket. */
export const MAX_UNTAKEN_ANSWERS = 20_000
