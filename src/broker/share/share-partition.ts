// What the members of one share group do with the records of one partition (KIP-932): which are
// acquired by whom and until when, how often each was delivered, which are accepted or given up.
// Decides and remembers; it reads no log, knows no clock, and writes nothing: the caller writes
// each StateChange and says how that went (`share-partitions.ts`).
import { assert } from '../../../base/assert.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  acquire,
  type AcquiredRecords,
  type AcquisitionLimits,
  type AcquisitionRequest,
  HELD_BY_NOBODY,
  isFree,
} from './acquisition.ts'
import { type DeliveryState, InFlight, isSettled, type Lot, type Run } from './in-flight.ts'
import type { PersisterError, ShareState, StateBatch } from './persister.ts'

export interface ShareRules extends AcquisitionLimits {
  readonly lockDurationMs: number
  readonly isRenewEnabled: boolean
  /** Records that are given up go to a topic first (KIP-1191). */
  readonly hasDeadLetters: boolean
}

/** Kafka's numbers, of which the client sends one for the whole batch or one for each offset. */
export interface Acknowledgement {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly acknowledgeTypes: readonly number[]
}

export const ACKNOWLEDGE = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const

export type GivenUpFor = 'rejected' | 'delivered too often'

/** Given up, and not yet in the dead letter topic. */
export interface DeadLetters {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryCount: number
  readonly cause: GivenUpFor
}

/** To be written by the caller, who then calls `settled`. */
export interface StateChange {
  readonly id: number
  readonly startOffset: number
  readonly deliveryCompleteCount: number
  readonly batches: readonly StateBatch[]
  readonly deadLetters: readonly DeadLetters[]
  /** Holds also where the write fails: a lock that ran out cannot be had back. */
  readonly isFinal: boolean
}

interface Draft extends StateChange {
  readonly batches: StateBatch[]
  readonly deadLetters: DeadLetters[]
}

const PERSISTED = { available: 0, acquired: 0, acknowledged: 2, archiving: 3, archived: 4 } as const

export class SharePartition {
  readonly #records: InFlight
  readonly #rules: () => ShareRules
  #changes = 0

  /** `state.startOffset` is known. Throws where no leader can have written such a state. */
  constructor(state: Pick<ShareState, 'startOffset' | 'batches'>, rules: () => ShareRules) {
    this.#rules = rules
    this.#records = new InFlight(state.startOffset)
    const free = { state: 'available', deliveryCount: 0, ...HELD_BY_NOBODY } as const
    for (const batch of state.batches) {
      const { firstOffset, lastOffset, deliveryCount } = batch
      const { endOffset } = this.#records
      assert(firstOffset >= endOffset && lastOffset >= firstOffset, 'state batches rise')
      // Records without a state were acquired by somebody who never said what became of them.
      if (firstOffset > endOffset) this.#records.append(firstOffset - 1, free)
      const found = { ...free, state: stateOf(batch), deliveryCount }
      this.#records.append(lastOffset, found)
    }
    this.#advance()
  }

  /** Everything below it is accepted or given up. */
  get startOffset(): number {
    return this.#records.startOffset
  }

  get endOffset(): number {
    return this.#records.endOffset
  }

  /** Offsets that the group's lag does not count: below the start, and settled behind it. */
  get doneCount(): number {
    return this.#records.startOffset + this.#records.deliveryCompleteCount
  }

  /** Where the next records for members are: given back by somebody, or new. */
  nextFetchOffset(): number {
    return this.#records.runs().find(isFree)?.firstOffset ?? this.#records.endOffset
  }

  canAcquire(): boolean {
    if (this.#records.size < this.#rules().maxRecordLocks) return true
    return this.nextFetchOffset() < this.#records.endOffset
  }

  acquire(
    request: Omit<AcquisitionRequest, 'lockedUntil'> & { readonly now: number },
  ): AcquiredRecords[] {
    const rules = this.#rules()
    const lockedUntil = request.now + rules.lockDurationMs
    const acquired = acquire(this.#records, { ...request, lockedUntil }, rules)
    this.#advance()
    return acquired
  }

  /** What was acquired in this turn did not leave: that delivery does not count. */
  takeBack(memberId: string, acquired: readonly AcquiredRecords[]): void {
    for (const { firstOffset, lastOffset } of acquired) {
      this.#records.change(firstOffset, lastOffset, (run) => {
        if (run.state !== 'acquired' || run.memberId !== memberId || run.write !== 0) return run
        const deliveryCount = run.deliveryCount - 1
        return { ...run, ...HELD_BY_NOBODY, state: 'available', deliveryCount }
      })
    }
  }

  /** All of it, or nothing. null: there is nothing to write. */
  acknowledge(
    memberId: string,
    acknowledgements: readonly Acknowledgement[],
    now: number,
  ): StateChange | PersisterError | null {
    let behind = this.startOffset
    for (const asked of acknowledgements) {
      const refusal = this.#refusal(memberId, asked, behind)
      if (refusal !== undefined) return refusal
      behind = Math.max(behind, asked.lastOffset + 1)
    }
    const change = this.#begin(false)
    for (const span of acknowledgements.flatMap(sameTypes)) {
      const { type } = span
      const cause = type === ACKNOWLEDGE.reject ? 'rejected' : 'delivered too often'
      if (type === ACKNOWLEDGE.renew) this.#renew(span, now)
      else this.#move(span, change, (run) => this.#after(type, run), cause)
    }
    return this.#finish(change)
  }

  /** The member is gone, and with it all that it had acquired. */
  release(memberId: string): StateChange | null {
    const change = this.#begin(false)
    for (const held of this.#heldRuns()) {
      if (held.memberId !== memberId) continue
      this.#move(held, change, (run) => this.#after(ACKNOWLEDGE.release, run))
    }
    return this.#finish(change)
  }

  /** Locks that have run out by `now`. */
  expire(now: number): StateChange | null {
    const change = this.#begin(true)
    for (const held of this.#heldRuns()) {
      if (held.lockedUntil > now) continue
      this.#move(held, change, (run) => this.#after(ACKNOWLEDGE.release, run))
    }
    return this.#finish(change)
  }

  /** When the next lock runs out; Infinity without one. */
  nextExpiry(): number {
    return this.#heldRuns().reduce((next, { lockedUntil }) => Math.min(next, lockedUntil), Infinity)
  }

  /** The write of `change` has ended. Returns what belongs into the dead letter topic now. Where it
   * failed, members hold their records as before: the caller has to `expire` those locks too. */
  settled(change: StateChange, isWritten: boolean): readonly DeadLetters[] {
    const { id, isFinal, deadLetters, batches } = change
    if (!isFinal) {
      for (const { firstOffset, lastOffset } of batches) {
        this.#records.change(firstOffset, lastOffset, (run) => {
          if (run.write !== id) return run
          return isWritten ? { ...run, ...HELD_BY_NOBODY } : { ...run, state: 'acquired', write: 0 }
        })
      }
    }
    this.#advance()
    return isWritten || isFinal ? deadLetters.filter((one) => this.#isOpen(one)) : []
  }

  /** The start, and the records behind it that were given up: all that a failed write of a final
   * change may have left unwritten. */
  restate(): StateChange {
    const batches = this.#records
      .runs()
      .filter(({ state, write }) => (state === 'archiving' || state === 'archived') && write === 0)
      .filter(({ deliveryCount }) => deliveryCount > 0)
      .map(({ firstOffset, lastOffset, state, deliveryCount }) => {
        return { firstOffset, lastOffset, deliveryState: PERSISTED[state], deliveryCount }
      })
    const { deliveryCompleteCount } = this.#records
    return { ...this.#begin(true), batches, deliveryCompleteCount }
  }

  /** What an earlier leader had begun to bring to the dead letter topic. */
  unfinished(): readonly DeadLetters[] {
    const limit = this.#rules().deliveryCountLimit
    return this.#records
      .runs()
      .filter(({ state }) => state === 'archiving')
      .map(({ firstOffset, lastOffset, deliveryCount }) => ({
        firstOffset,
        lastOffset,
        deliveryCount,
        cause: deliveryCount >= limit ? 'delivered too often' : 'rejected',
      }))
  }

  /** They are in the dead letter topic, or cannot be brought there. */
  archive({ firstOffset, lastOffset }: DeadLetters): StateChange | null {
    const change = this.#begin(true)
    for (const run of this.#records.within(firstOffset, lastOffset)) {
      if (run.state !== 'archiving') continue
      this.#move(run, change, () => 'archived')
    }
    return this.#finish(change)
  }

  /** Records below `offset` were deleted. Nobody has to say any more what became of them. */
  logStartMoved(offset: number): void {
    this.#records.dropBelow(offset)
    this.#advance()
  }

  /** The log lost its records from `offset` on: those that come there now are new. */
  logWasCut(offset: number): void {
    this.#records.dropFrom(offset)
  }

  #heldRuns(): Run[] {
    return this.#records.runs().filter(({ state, write }) => state === 'acquired' && write === 0)
  }

  #isOpen({ lastOffset }: DeadLetters): boolean {
    return lastOffset >= this.startOffset
  }

  /** Why `memberId` may not say this; `behind`: offsets below it were settled before. */
  #refusal(memberId: string, asked: Acknowledgement, behind: number): PersisterError | undefined {
    const { firstOffset, lastOffset } = asked
    if (lastOffset < this.startOffset) return undefined
    if (this.#records.size === 0) return invalidState('No records are acquired.')
    if (lastOffset >= this.#records.endOffset) {
      return {
        errorCode: errors.INVALID_REQUEST,
        errorMessage: `Offset ${lastOffset} was never acquired.`,
      }
    }
    const from = Math.max(firstOffset, this.startOffset)
    if (from < behind) return invalidState(`Offset ${from} is acknowledged twice.`)
    for (const run of this.#records.within(from, lastOffset)) {
      if (run.state !== 'acquired' || run.write !== 0) {
        return invalidState(`Offset ${run.firstOffset} is not acquired.`)
      }
      if (run.memberId !== memberId) {
        return invalidState(`Offset ${run.firstOffset} is acquired by another member.`)
      }
    }
    if (!asked.acknowledgeTypes.includes(ACKNOWLEDGE.renew)) return undefined
    if (this.#rules().isRenewEnabled) return undefined
    return invalidState('The group does not allow its members to renew locks.')
  }

  #renew({ firstOffset, lastOffset }: Lot, now: number): void {
    const lockedUntil = now + this.#rules().lockDurationMs
    this.#records.change(firstOffset, lastOffset, (run) => ({ ...run, lockedUntil }))
  }

  /** What an acquired record becomes. */
  #after(type: number, { deliveryCount }: Run): DeliveryState {
    const { deliveryCountLimit, hasDeadLetters } = this.#rules()
    const givenUp = hasDeadLetters ? 'archiving' : 'archived'
    switch (type) {
      case ACKNOWLEDGE.accept:
        return 'acknowledged'
      case ACKNOWLEDGE.release:
        return deliveryCount >= deliveryCountLimit ? givenUp : 'available'
      case ACKNOWLEDGE.reject:
        return givenUp
      default:
        // The client found no record there.
        return 'archived'
    }
  }

  #begin(isFinal: boolean): Draft {
    const { startOffset } = this
    const drawn = { id: ++this.#changes, startOffset, deliveryCompleteCount: 0, isFinal }
    return { ...drawn, batches: [], deadLetters: [] }
  }

  #finish(change: Draft): StateChange | null {
    if (change.batches.length === 0) return null
    return { ...change, deliveryCompleteCount: this.#records.deliveryCompleteCount }
  }

  /** Notes in `change` what the records of `span` become. */
  #move(
    { firstOffset, lastOffset }: Lot,
    change: Draft,
    next: (run: Run) => DeliveryState,
    cause: GivenUpFor = 'delivered too often',
  ): void {
    this.#records.change(firstOffset, lastOffset, (run) => {
      const state = next(run)
      if (state === run.state) return run
      const { deliveryCount } = run
      const span = { firstOffset: run.firstOffset, lastOffset: run.lastOffset, deliveryCount }
      const deliveryState = PERSISTED[state]
      add(
        change.batches,
        { ...span, deliveryState },
        (last) => last.deliveryState === deliveryState,
      )
      if (state === 'archiving') {
        add(change.deadLetters, { ...span, cause }, (last) => last.cause === cause)
      }
      if (change.isFinal) return { ...run, ...HELD_BY_NOBODY, state }
      return { ...run, state, write: change.id }
    })
  }

  /** The start moves behind what is accepted or given up, and written so. */
  #advance(): void {
    let start = this.startOffset
    for (const run of this.#records.runs()) {
      if (!isSettled(run) || run.write !== 0) break
      start = run.lastOffset + 1
    }
    this.#records.dropBelow(start)
  }
}

function stateOf({ deliveryState }: StateBatch): DeliveryState {
  if (deliveryState === PERSISTED.acknowledged) return 'acknowledged'
  if (deliveryState === PERSISTED.archiving) return 'archiving'
  return deliveryState === PERSISTED.archived ? 'archived' : 'available'
}

/** Adds a span to those of a change, or to the last one where it continues that. */
function add<Span extends Omit<StateBatch, 'deliveryState'>>(
  spans: Span[],
  next: Span,
  isAlike: (last: Span) => boolean,
): void {
  const last = spans.at(-1)
  const continues =
    last?.lastOffset === next.firstOffset - 1 &&
    last.deliveryCount === next.deliveryCount &&
    isAlike(last)
  if (continues) spans[spans.length - 1] = { ...last, lastOffset: next.lastOffset }
  else spans.push(next)
}

function invalidState(errorMessage: string): PersisterError {
  return { errorCode: errors.INVALID_RECORD_STATE, errorMessage }
}

/** One type for each run of offsets. */
function sameTypes({ firstOffset, lastOffset, acknowledgeTypes }: Acknowledgement): {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly type: number
}[] {
  const [type = ACKNOWLEDGE.gap] = acknowledgeTypes
  if (acknowledgeTypes.length <= 1) return [{ firstOffset, lastOffset, type }]
  const runs: { firstOffset: number; lastOffset: number; type: number }[] = []
  for (const [i, next] of acknowledgeTypes.entries()) {
    const offset = firstOffset + i
    const last = runs.at(-1)
    if (last?.type === next) last.lastOffset = offset
    else runs.push({ firstOffset: offset, lastOffset: offset, type: next })
  }
  return runs
}
