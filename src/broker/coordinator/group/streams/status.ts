// The group statuses that a StreamsGroupHeartbeat response can report. See KIP-1071 and KIP-1331.

/** The status codes as they are sent on the wire. */
export const STATUS = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const

export interface GroupStatus {
  readonly statusCode: number
  readonly statusDetail: string
}

export function status(statusCode: number, statusDetail: string): GroupStatus {
  return { statusCode, statusDetail }
}
