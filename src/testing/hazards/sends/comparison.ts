// Lines up a rejected write with the calm round. Totals would mislead, because a failing test stops
// early or sends more input. Records are therefore compared at equal numbers of inputs.
import type { Period, SendRecording, StoredRecord, Writer } from './send-recording.ts'

export interface Trial {
  readonly own: SendRecording
  /** The group that is assumed to have made the write. */
  readonly writer: Writer
  readonly calm: CalmRound | undefined
}

interface CalmRound extends Pick<SendRecording, 'stored' | 'isTruncated'> {
  /** The periods of the writer's group. Empty if they cannot be compared. */
  readonly periods: readonly Period[]
  /** The number of inputs that the group had received when it committed the write's own input. */
  readonly committedAt: number | undefined
}

/** The records that each execution had stored after committing the same number of inputs. */
export interface Checkpoint {
  readonly inputs: number
  readonly own: readonly StoredRecord[]
  readonly calm: readonly StoredRecord[]
}

/** Returns the first and the last checkpoint that both executions have, or none. */
export function sharedCheckpoints({ own, writer, calm }: Trial): Checkpoint[] {
  const shared = writer.periods.flatMap(({ inputs, stored, isCommitted }) => {
    const other = calm?.periods.find((one) => one.isCommitted && one.inputs === inputs)
    return isCommitted && other !== undefined ? [{ inputs, stored, other }] : []
  })
  return shared
    .filter((_, index) => index === 0 || index === shared.length - 1)
    .map(({ inputs, stored, other }) => ({
      inputs,
      own: own.stored.slice(0, stored),
      calm: calm!.stored.slice(0, other.stored),
    }))
}

/** Returns the records after the write, apart from those that have the key of another input. */
export function possibleRescues({ own, writer }: Trial, end = Infinity): StoredRecord[] {
  const keys = new Set(writer.keys.filter(Boolean))
  return own.stored
    .slice(0, end)
    .filter(({ isLater, isRelated, key }) => isLater && (isRelated || !keys.has(key)))
}

export function outputsIn(records: readonly StoredRecord[]): StoredRecord[] {
  return records.filter(({ role }) => role === 'output')
}

/** Returns a function that says how many of the items have a label. */
export function labelCounter<Item>(
  items: readonly Item[],
  labelOf: (item: Item) => string,
): (label: string) => number {
  const counts = new Map<string, number>()
  for (const label of items.map(labelOf)) counts.set(label, (counts.get(label) ?? 0) + 1)
  return (label) => counts.get(label) ?? 0
}
