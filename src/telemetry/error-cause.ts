// Some of Kafka's error codes have several causes, which need different advice. A response, or a
// part of one, names the cause in its field `errorCause`, which no API declares and is never sent.
export type ErrorCause =
  | 'missing-key'
  | 'decompressed-limit'
  | 'memory-limit'
  | 'decompression-backlog'
  /** A write failed only because its transaction coordinator was busy or unavailable. */
  | 'transaction-coordinator'
  | 'assignor-clash'
  /** The group ID is in use with another protocol. */
  | 'other-group-type'
  /** A member's group no longer exists. Clients do not rejoin after this error. */
  | 'lost-group'
  | 'oauth-token'
