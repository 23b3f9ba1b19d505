// Messages that are embedded in bytes fields of other messages. Each is encoded as an int16 version
// followed by the body.
import { array, bool, bytes, int32, message, string } from '../schema/index.ts'

/**
 * Subscription of a consumer that joins a classic group. A reader decodes a newer version as the
 * highest version that it knows. Version 1 adds ownedPartitions. Version 2 adds generationId.
 * Version 3 adds rackId.
 */
export const ConsumerProtocolSubscription = message('ConsumerProtocolSubscription', {
  versions: '0-3',
  flexible: 'none',
  fields: {
    topics: array(string),
    userData: bytes.nullable().default(null),
    ownedPartitions: array({ topic: string, partitions: array(int32) })
      .since(1)
      .ignorable(),
    generationId: int32.since(2).default(-1).ignorable(),
    rackId: string.since(3).nullable().default(null).ignorable(),
  },
})

/**
 * Partitions that the leader of a classic group assigns to a member. A reader decodes a newer
 * version as the highest version that it knows. All versions have the same fields.
 */
export const ConsumerProtocolAssignment = message('ConsumerProtocolAssignment', {
  versions: '0-3',
  flexible: 'none',
  fields: {
    assignedPartitions: array({ topic: string, partitions: array(int32) }),
    userData: bytes.nullable().default(null),
  },
})

/** The principal inside an Envelope request, after an int16 version. */
export const DefaultPrincipalData = message('DefaultPrincipalData', {
  versions: '0',
  flexible: '0+',
  fields: { type: string, name: string, tokenAuthenticated: bool },
})
