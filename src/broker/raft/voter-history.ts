// Which nodes vote, as the metadata log says it (KIP-853): the newest KRaftVersion and Voters
// record count from the moment at which they are in this node's log, committed or not, and no
// longer when the end of the log is cut off. Older ones are kept for that, and for snapshots that
// end before the newest. Knows offsets and voters, no file.
import { assert } from '../../../base/assert.ts'
import { CONTROL_TYPES, type ControlRecord } from '../../../protocol/records/index.ts'
import { kraftVersionOf, type Voter, votersOf } from './control-records.ts'

/** What is valid from the record at `offset` on. */
export interface VotersAt {
  /** -1: from the 0-0 checkpoint, which is in no log, or from the configuration. */
  readonly offset: number
  readonly kraftVersion: number
  /** undefined: the log names none, and those of the configuration vote. */
  readonly voters: readonly Voter[] | undefined
}

/** Oldest first, never empty. */
export type VoterHistory = readonly VotersAt[]

export interface PlacedControl {
  readonly record: ControlRecord
  readonly offset: number
}

export const STATIC_VOTERS: VotersAt = { offset: -1, kraftVersion: 0, voters: undefined }

export function newestVoters(history: VoterHistory): VotersAt {
  return history.at(-1)!
}

/** The same history where none of the records is about voters. */
export function withControls(
  history: VoterHistory,
  records: readonly PlacedControl[],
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

/** The log ends at `endOffset` now. */
export function cutHistory(history: VoterHistory, endOffset: number): VoterHistory {
  if (newestVoters(history).offset < endOffset) return history
  const kept = history.filter(({ offset }) => offset < endOffset)
  assert(kept.length > 0, 'the voters of a committed record are never cut off')
  return kept
}

/** What a snapshot says that ends at `endOffset` (exclusive). */
export function votersBefore(history: VoterHistory, endOffset: number): VotersAt {
  return history.findLast(({ offset }) => offset < endOffset) ?? history[0]!
}

/** Nothing before `endOffset` is cut off any more, and no snapshot ends before it. */
export function forgetBefore(history: VoterHistory, endOffset: number): VoterHistory {
  const oldest = history.indexOf(votersBefore(history, endOffset))
  return oldest === 0 ? history : history.slice(oldest)
}
