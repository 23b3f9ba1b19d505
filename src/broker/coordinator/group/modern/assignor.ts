// The input and output types of server-side partition assignors.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from './assignment.ts'

/** A member as assignors see it. */
export interface MemberSpec {
  readonly memberId: string
  readonly instanceId: string | null
  /** The ids of the subscribed topics that exist. */
  readonly topicIds: ReadonlySet<Uuid>
  /** The member's part of the previous target assignment. */
  readonly assignment: Assignment
}

export interface AssignorInput {
  readonly members: readonly MemberSpec[]
  readonly partitionCount: (topicId: Uuid) => number
}

/** Returns the assignments by member id. A member without an entry gets no partitions. */
export type Assignor = (input: AssignorInput) => ReadonlyMap<string, Assignment>
