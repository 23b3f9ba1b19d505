// A group within one decision: what it writes counts at once for the rest of the decision, and the
// group itself stays as it was until the records are in the log.
import type { ProtocolRecord } from '../protocol-record.ts'
import { append, type Turn } from '../shard-state.ts'
import type { ModernGroup } from './modern-group.ts'

export interface Draft<Group extends ModernGroup> {
  readonly turn: Turn
  readonly groupId: string
  /** The group itself until the first record, then a copy. */
  group: Group
  isCopy: boolean
}

export function draftOf<Group extends ModernGroup>(turn: Turn, group: Group): Draft<Group> {
  return { turn, groupId: group.groupId, group, isCopy: false }
}

/** Of a group that nobody else knows yet. */
export function draftOfNew<Group extends ModernGroup>(turn: Turn, group: Group): Draft<Group> {
  return { turn, groupId: group.groupId, group, isCopy: true }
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
  append(draft.turn, record)
}
