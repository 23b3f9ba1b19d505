// The history of voter sets in the metadata log (KIP-853). The latest KRaftVersionRecord and
// VotersRecord take effect as soon as they are in the local log, even if uncommitted, and are
// undone if they are truncated. Older entries are kept for that case, and for snapshots that end
// before the latest entry.
import { assert } from '../../../base/assert.ts'
import { CONTROL_TYPES, type ControlRecord } from '../../../protocol/records/index.ts'
import { kraftVersionOf, type Voter, votersOf } from './control-records.ts'

/** The voter set and kraft.version in effect from `offset` onward. */
export interface VotersAt {
  /**
   * The record's offset. For an entry from a snapshot, it is the last offset that the snapshot
   * covers. It is -1 for the bootstrap snapshot or the configuration.
   */
  readonly offset: number
  readonly kraftVersion: number
  /** Undefined if the log has no voter set, in which case the configured voters apply. */
  readonly voters: readonly Voter[] | undefined
}

/** The entries, oldest first. The list is never empty. */
export type VoterHistory = readonly VotersAt[]

export interface ControlRecordAtOffset {
  readonly record: ControlRecord
  readonly offset: number
}

export const STATIC_VOTERS: VotersAt = { offset: -1, kraftVersion: 0, voters: undefined }

export function newestVoters(history: VoterHistory): VotersAt {
  return history.at(-1)!
}

/** Adds the records to the history. Returns the same object if none of them affects the voters. */
export function withControls(
  history: VoterHistory,
  records: readonly ControlRecordAtOffset[],
): VoterHistory {
  let next = history
  for (const { record, offset } of records) {
    const before = newestVoters(next)
    if (record.type === CONTROL_TYPES.kraftVersion) {
      next = [...next, { ...before, offset, kraftVersion: kraftVersionOf(record) }]
    } else if (record.type === CONTROL_TYPES.kraftVoters) {
      next = [...next, { ...before, offset, voters: votersOf(record) }]
    }
  }
  return next
}

/** Removes the entries at or after `endOffset`, after a truncation. */
export function truncateHistory(history: VoterHistory, endOffset: number): VoterHistory {
  if (newestVoters(history).offset < endOffset) return history
  const kept = history.filter(({ offset }) => offset < endOffset)
  assert(kept.length > 0, 'a committed voter set must never be truncated')
  return kept
}

/** Returns the voter set for a snapshot that ends at `endOffset` (exclusive). */
export function votersBefore(history: VoterHistory, endOffset: number): VotersAt {
  return history.findLast(({ offset }) => offset < endOffset) ?? history[0]!
}

/** Drops old entries, once no truncation or snapshot can go back before `endOffset`. */
export function dropBefore(history: VoterHistory, endOffset: number): VoterHistory {
  const oldest = history.indexOf(votersBefore(history, endOffset))
  return oldest === 0 ? history : history.slice(oldest)
}
