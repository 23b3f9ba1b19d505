// Timeouts of the group coordinator that are not configurable.

/** How long a member that joins for the first time may wait for the rebalance to complete. */
export const NEW_MEMBER_JOIN_TIMEOUT_MS = 5 * 60 * 1000

/** How long a ghost has to reconnect, and how often its process is checked after that. */
export const GHOST_GRACE_MS = 1000

/**
 * How long a member has to send a request after a restart of the broker. librdkafka waits up to 10
 * seconds between attempts to reconnect, and must then find the coordinator.
 */
export const RECONNECT_GRACE_MS = 12_000
