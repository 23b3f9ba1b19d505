// What an assignor of a newer group protocol is given and what it returns.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from './assignment.ts'

/** A member as assignors see it. */
export interface Candidate {
  readonly memberId: string
  readonly instanceId: string | null
  /** The topics of its subscription that exist. */
  readonly topicIds: ReadonlySet<Uuid>
  /** Its part of the assignment before. */
  readonly assignment: Assignment
}

export interface AssignorInput {
  readonly members: readonly Candidate[]
  readonly partitionCount: (topicId: Uuid) => number
}

/** By member id; a member without an entry gets nothing. */
export type Assignor = (input: AssignorInput) => ReadonlyMap<string, Assignment>
