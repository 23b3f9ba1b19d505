// A draft is a copy-on-write view of a group during one coordinator operation. Records written to
// the draft are visible for the rest of the operation, while the stored group stays unchanged until
// the records are in the log.
import type { ProtocolRecord } from '../protocol-record.ts'
import { append, type GroupContext } from '../shard-state.ts'
import type { ModernGroup } from './modern-group.ts'

export interface Draft<Group extends ModernGroup> {
  readonly context: GroupContext
  readonly groupId: string
  /**
   * The stored group until the first record is written, and a copy after that. A newly created
   * group is never copied.
   */
  group: Group
  isCopy: boolean
}

export function draftOf<Group extends ModernGroup>(
  context: GroupContext,
  group: Group,
): Draft<Group> {
  return { context, groupId: group.groupId, group, isCopy: false }
}

/**
 * Returns a draft of a newly created group, which needs no copy because nothing else refers to it.
 */
export function draftOfNew<Group extends ModernGroup>(
  context: GroupContext,
  group: Group,
): Draft<Group> {
  return { context, groupId: group.groupId, group, isCopy: true }
}

export function writeRecord<Group extends ModernGroup>(
  draft: Draft<Group>,
  record: ProtocolRecord,
  by: {
    readonly copy: (group: Group) => Group
    readonly change: (group: Group, record: ProtocolRecord) => void
  },
): void {
  if (!draft.isCopy) {
    draft.group = by.copy(draft.group)
    draft.isCopy = true
  }
  by.change(draft.group, record)
  append(draft.context, record)
}
