// The records of a share partition that are not settled yet, as runs of neighbours in the same
// state. Owns how runs are split and joined; `share-partition.ts` says what may become of them.
import { replaceRange } from '../../../base/arrays.ts'

export type DeliveryState = 'available' | 'acquired' | 'acknowledged' | 'archiving' | 'archived'

/** Records that were first given out together. */
export interface Lot {
  readonly firstOffset: number
  readonly lastOffset: number
}

export interface Run {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly state: DeliveryState
  /** 0: never given to a member. */
  readonly deliveryCount: number
  /** Who holds them; '' for nobody. Kept while a write is on its way, in case it fails. */
  readonly memberId: string
  /** Monotonic milliseconds; Infinity without a lock. */
  readonly lockedUntil: number
  /** The write that has to succeed for this state to hold; 0 when nothing is awaited. */
  readonly write: number
  readonly lot: Lot
}

/** Runs that follow each other without a gap. */
export class InFlight {
  #runs: Run[] = []
  #startOffset: number
  /** Exclusive. */
  #endOffset: number
  #deliveryCompleteCount = 0

  constructor(startOffset: number) {
    this.#startOffset = startOffset
    this.#endOffset = startOffset
  }

  get startOffset(): number {
    return this.#startOffset
  }

  /** The first offset that was never in flight. */
  get endOffset(): number {
    return this.#endOffset
  }

  /** Delivered records that are accepted or given up. */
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

  /** Begins at `endOffset`, and is a lot of its own. */
  append(lastOffset: number, state: Omit<Run, 'firstOffset' | 'lastOffset' | 'lot'>): void {
    const span = { firstOffset: this.#endOffset, lastOffset }
    const run = { ...span, ...state, lot: span }
    this.#runs.push(run)
    this.#endOffset = lastOffset + 1
    this.#deliveryCompleteCount += completeIn(run)
  }

  /** Runs with records in [firstOffset, lastOffset], cut to it. */
  within(firstOffset: number, lastOffset: number): Run[] {
    const found: Run[] = []
    for (let i = this.#indexOf(firstOffset); i < this.#runs.length; i++) {
      const run = this.#runs[i]!
      if (run.firstOffset > lastOffset) break
      found.push(cut(run, firstOffset, lastOffset))
    }
    return found
  }

  /** Replaces what stands in [firstOffset, lastOffset]. `changed` gets each run, cut to it. */
  change(firstOffset: number, lastOffset: number, changed: (run: Run) => Run): void {
    const from = this.#indexOf(firstOffset)
    const next: Run[] = []
    let to = from
    for (; to < this.#runs.length && this.#runs[to]!.firstOffset <= lastOffset; to++) {
      const run = this.#runs[to]!
      if (run.firstOffset < firstOffset) join(next, { ...run, lastOffset: firstOffset - 1 })
      const old = cut(run, firstOffset, lastOffset)
      const fresh = changed(old)
      this.#deliveryCompleteCount += completeIn(fresh) - completeIn(old)
      join(next, fresh)
      if (run.lastOffset > lastOffset) join(next, { ...run, firstOffset: lastOffset + 1 })
    }
    if (next.length === 0) return
    const before = this.#runs[from - 1]
    const after = this.#runs[to]
    const joined = before === undefined ? next : next.reduce(joinedTo, [before])
    if (after !== undefined) join(joined, after)
    const first = before === undefined ? from : from - 1
    replaceRange(this.#runs, first, to - first + (after === undefined ? 0 : 1), joined)
  }

  /** Forgets everything below `offset`. */
  dropBelow(offset: number): void {
    if (offset <= this.#startOffset) return
    for (const gone of this.within(this.#startOffset, offset - 1)) {
      this.#deliveryCompleteCount -= completeIn(gone)
    }
    this.#runs.splice(0, this.#indexOf(offset))
    const first = this.#runs[0]
    if (first !== undefined) this.#runs[0] = cut(first, offset, Infinity)
    this.#startOffset = offset
    this.#endOffset = Math.max(this.#endOffset, offset)
  }

  /** Forgets everything from `offset` on. */
  dropFrom(offset: number): void {
    if (offset >= this.#endOffset) return
    const gone = this.within(offset, this.#endOffset)
    for (const run of gone) this.#deliveryCompleteCount -= completeIn(run)
    this.#runs = this.within(this.#startOffset, offset - 1)
    this.#endOffset = offset
    this.#startOffset = Math.min(this.#startOffset, offset)
  }

  /** Of the first run that ends at or behind `offset`. */
  #indexOf(offset: number): number {
    let low = 0
    let high = this.#runs.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#runs[middle]!.lastOffset < offset) low = middle + 1
      else high = middle
    }
    return low
  }
}

export function isSettled({ state }: Run): boolean {
  return state === 'acknowledged' || state === 'archived'
}

/** Where the log has a gap nothing was delivered. */
function completeIn(run: Run): number {
  return run.deliveryCount > 0 && isSettled(run) ? run.lastOffset - run.firstOffset + 1 : 0
}

function cut(run: Run, firstOffset: number, lastOffset: number): Run {
  if (run.firstOffset >= firstOffset && run.lastOffset <= lastOffset) return run
  return {
    ...run,
    firstOffset: Math.max(run.firstOffset, firstOffset),
    lastOffset: Math.min(run.lastOffset, lastOffset),
  }
}

function joinedTo(runs: Run[], run: Run): Run[] {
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
