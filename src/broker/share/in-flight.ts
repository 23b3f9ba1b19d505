// Stores the in-flight records of a share partition as runs of consecutive offsets in the same
// state. This file splits and merges the runs. `share-partition.ts` decides which state changes are
// allowed.
import { binarySearch, replaceRange } from '../../../base/arrays.ts'

export type DeliveryState = 'available' | 'acquired' | 'acknowledged' | 'archiving' | 'archived'

/**
 * An inclusive range of offsets, such as the records that were first delivered together
 * (`Run.lot`).
 */
export interface DeliveryRange {
  readonly firstOffset: number
  readonly lastOffset: number
}

export interface Run {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly state: DeliveryState
  /** The number of deliveries, which is 0 if no member has received the records yet. */
  readonly deliveryCount: number
  /**
   * The member that holds the lock, or '' if none does. It is kept during a state write, in case
   * the write fails.
   */
  readonly memberId: string
  /** The monotonic time at which the lock expires, or Infinity if there is no lock. */
  readonly lockedUntil: number
  /**
   * The id of the state write that must succeed for this state to take effect, or 0 if no write is
   * pending.
   */
  readonly write: number
  readonly lot: DeliveryRange
}

/** The in-flight records, as a sequence of runs without gaps. */
export class InFlightRecords {
  #runs: Run[] = []
  #startOffset: number
  /** The end offset, which is exclusive. */
  #endOffset: number
  #deliveryCompleteCount = 0

  constructor(startOffset: number) {
    this.#startOffset = startOffset
    this.#endOffset = startOffset
  }

  get startOffset(): number {
    return this.#startOffset
  }

  /**
   * The offset after the in-flight records, where newly acquired records are appended. A log
   * truncation can lower it.
   */
  get endOffset(): number {
    return this.#endOffset
  }

  /** The number of delivered in-flight records that are acknowledged or archived. */
  get deliveryCompleteCount(): number {
    return this.#deliveryCompleteCount
  }

  get size(): number {
    return this.#endOffset - this.#startOffset
  }

  runs(): readonly Run[] {
    return this.#runs
  }

  first(): Run | undefined {
    return this.#runs[0]
  }

  /** Appends a run that starts at `endOffset` and forms its own delivery range. */
  append(lastOffset: number, state: Omit<Run, 'firstOffset' | 'lastOffset' | 'lot'>): void {
    const span = { firstOffset: this.#endOffset, lastOffset }
    const run = { ...span, ...state, lot: span }
    this.#runs.push(run)
    this.#endOffset = lastOffset + 1
    this.#deliveryCompleteCount += countCompleted(run)
  }

  /** Returns the runs that overlap [firstOffset, lastOffset], trimmed to that range. */
  runsInRange(firstOffset: number, lastOffset: number): Run[] {
    const found: Run[] = []
    for (let i = this.#indexOf(firstOffset); i < this.#runs.length; i++) {
      const run = this.#runs[i]!
      if (run.firstOffset > lastOffset) break
      found.push(trimRun(run, firstOffset, lastOffset))
    }
    return found
  }

  /**
   * Replaces each run in [firstOffset, lastOffset] with the result of `changed`, which receives the
   * run trimmed to that range.
   */
  updateRange(firstOffset: number, lastOffset: number, changed: (run: Run) => Run): void {
    const from = this.#indexOf(firstOffset)
    const next: Run[] = []
    let to = from
    for (; to < this.#runs.length && this.#runs[to]!.firstOffset <= lastOffset; to++) {
      const run = this.#runs[to]!
      if (run.firstOffset < firstOffset) join(next, { ...run, lastOffset: firstOffset - 1 })
      const old = trimRun(run, firstOffset, lastOffset)
      const fresh = changed(old)
      this.#deliveryCompleteCount += countCompleted(fresh) - countCompleted(old)
      join(next, fresh)
      if (run.lastOffset > lastOffset) join(next, { ...run, firstOffset: lastOffset + 1 })
    }
    if (next.length === 0) return
    const before = this.#runs[from - 1]
    const after = this.#runs[to]
    const joined = before === undefined ? next : next.reduce(appendRun, [before])
    if (after !== undefined) join(joined, after)
    const first = before === undefined ? from : from - 1
    replaceRange(this.#runs, first, to - first + (after === undefined ? 0 : 1), joined)
  }

  /** Drops all records below `offset`. */
  dropBelow(offset: number): void {
    if (offset <= this.#startOffset) return
    for (const gone of this.runsInRange(this.#startOffset, offset - 1)) {
      this.#deliveryCompleteCount -= countCompleted(gone)
    }
    this.#runs.splice(0, this.#indexOf(offset))
    const first = this.#runs[0]
    if (first !== undefined) this.#runs[0] = trimRun(first, offset, Infinity)
    this.#startOffset = offset
    this.#endOffset = Math.max(this.#endOffset, offset)
  }

  /** Drops all records at or after `offset`. */
  dropFrom(offset: number): void {
    if (offset >= this.#endOffset) return
    const gone = this.runsInRange(offset, this.#endOffset)
    for (const run of gone) this.#deliveryCompleteCount -= countCompleted(run)
    this.#runs = this.runsInRange(this.#startOffset, offset - 1)
    this.#endOffset = offset
    this.#startOffset = Math.min(this.#startOffset, offset)
  }

  /** Returns the index of the first run that ends at or after `offset`. */
  #indexOf(offset: number): number {
    return binarySearch(this.#runs.length, (i) => this.#runs[i]!.lastOffset < offset)
  }
}

export function isSettled({ state }: Run): boolean {
  return state === 'acknowledged' || state === 'archived'
}

/**
 * Counts the run's records if they were delivered and are now acknowledged or archived. Gaps in the
 * log were never delivered, so they do not count.
 */
function countCompleted(run: Run): number {
  return run.deliveryCount > 0 && isSettled(run) ? run.lastOffset - run.firstOffset + 1 : 0
}

function trimRun(run: Run, firstOffset: number, lastOffset: number): Run {
  if (run.firstOffset >= firstOffset && run.lastOffset <= lastOffset) return run
  return {
    ...run,
    firstOffset: Math.max(run.firstOffset, firstOffset),
    lastOffset: Math.min(run.lastOffset, lastOffset),
  }
}

function appendRun(runs: Run[], run: Run): Run[] {
  join(runs, run)
  return runs
}

function join(runs: Run[], run: Run): void {
  const last = runs.at(-1)
  if (last !== undefined && isSame(last, run)) {
    runs[runs.length - 1] = { ...last, lastOffset: run.lastOffset }
  } else runs.push(run)
}

function isSame(left: Run, right: Run): boolean {
  return (
    left.state === right.state &&
    left.deliveryCount === right.deliveryCount &&
    left.memberId === right.memberId &&
    left.lockedUntil === right.lockedUntil &&
    left.write === right.write &&
    left.lot === right.lot
  )
}
