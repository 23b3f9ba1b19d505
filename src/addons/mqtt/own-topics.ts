// The names of the Kafka topics that the MQTT port and the bridge create for themselves.

/**
 * The topic that stores retained messages. Any client that can write to it can set retained
 * messages.
 */
export const RETAINED_TOPIC = 'mqtt-retained'

/**
 * The topic that stores persistent sessions. Routes cannot use topics that start with two
 * underscores.
 */
export const SESSIONS_TOPIC = '__mqtt_sessions'

export const DEFAULT_DEAD_LETTER_TOPIC = 'mqtt-dead-letters'

/** The topic in which each bridge stores the routes of its last run. */
export const BRIDGES_TOPIC = '__mqtt_bridges'
