// Times of the group coordinator that no key changes.

/** How long a member that joins for the first time may wait for the rebalance to complete. */
export const NEW_MEMBER_JOIN_TIMEOUT_MS = 5 * 60 * 1000

/** A timer that fires this much later than asked means that the process was suspended. */
export const SUSPENSION_MS = 1000

/** A dynamic member without an open connection is a ghost after this long without a request. */
export const GHOST_GRACE_MS = 1000
