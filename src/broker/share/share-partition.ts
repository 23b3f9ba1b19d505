// Tracks the delivery state of one partition's records for one share group (KIP-932). It knows
// which member has acquired each record and until when, how often the record was delivered, and
// whether it is acknowledged or archived. It has no I/O and no clock. The caller
// (`share-leader.ts`) persists each StateChange and reports the result.
//
// Samsa persists three changes that Apache Kafka 4.3 can lose at a leader change. If writing a
// record that was archived after its lock expired fails, Samsa retries every second. If the
// acknowledgement of a final delivery is rejected after the lock has expired, Samsa also sends the
// record to the dead letter topic. If the group skips an aborted transaction at the end of the log,
// Apache Kafka's lag still includes its records.
//
// If DeleteRecords removes acquired records, Samsa advances the start offset and ignores
// acknowledgements below it. Apache Kafka can keep the start offset at the new log start after
// later records are acknowledged, and returns INVALID_RECORD_STATE if those are acknowledged again.
import { assert } from '../../../base/assert.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  acquire,
  type AcquiredRecords,
  type AcquisitionLimits,
  type AcquisitionRequest,
  UNLOCKED,
  isFree,
} from './acquisition.ts'
import {
  type DeliveryState,
  InFlightRecords,
  isSettled,
  type DeliveryRange,
  type Run,
} from './in-flight.ts'
import type { PersisterError, ShareState, StateBatch } from './persister.ts'

export interface ShareRules extends AcquisitionLimits {
  readonly lockDurationMs: number
  readonly isRenewEnabled: boolean
  /**
   * Whether rejected or undeliverable records go to a dead letter topic before they are archived
   * (KIP-1191).
   */
  readonly hasDeadLetters: boolean
}

/**
 * `acknowledgeTypes` holds Kafka's acknowledge type codes, either one for the whole range or one
 * per offset.
 */
export interface Acknowledgement {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly acknowledgeTypes: readonly number[]
}

export const ACKNOWLEDGE = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const

export type DeadLetterCause = 'rejected' | 'delivered too often'

/**
 * A range of rejected or undeliverable records that have not been written to the dead letter topic
 * yet.
 */
export interface DeadLetters {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryCount: number
  readonly cause: DeadLetterCause
}

/** A change that the caller must persist, and then report by calling `onWriteComplete`. */
export interface StateChange {
  readonly id: number
  readonly startOffset: number
  readonly deliveryCompleteCount: number
  readonly batches: readonly StateBatch[]
  readonly deadLetters: readonly DeadLetters[]
  /**
   * Whether the change stays in effect even if the write fails. For example, an expired lock cannot
   * be restored.
   */
  readonly isFinal: boolean
}

interface Draft extends StateChange {
  readonly batches: StateBatch[]
  readonly deadLetters: DeadLetters[]
}

const PERSISTED_STATE_CODES = {
  available: 0,
  acquired: 0,
  acknowledged: 2,
  archiving: 3,
  archived: 4,
} as const

export class SharePartition {
  readonly #records: InFlightRecords
  readonly #rules: () => ShareRules
  #changes = 0

  /**
   * Restores the stored state, whose start offset must be set. Throws if the batches overlap or are
   * out of order, which no leader would write.
   */
  constructor(state: Pick<ShareState, 'startOffset' | 'batches'>, rules: () => ShareRules) {
    this.#rules = rules
    this.#records = new InFlightRecords(state.startOffset)
    const free = { state: 'available', deliveryCount: 0, ...UNLOCKED } as const
    for (const batch of state.batches) {
      const { firstOffset, lastOffset, deliveryCount } = batch
      const { endOffset } = this.#records
      assert(
        firstOffset >= endOffset && lastOffset >= firstOffset,
        'state batches must be in ascending order and must not overlap',
      )
      // A gap between batches holds records that were acquired but never acknowledged, so they are
      // available again.
      if (firstOffset > endOffset) this.#records.append(firstOffset - 1, free)
      const found = { ...free, state: stateOf(batch), deliveryCount }
      this.#records.append(lastOffset, found)
    }
    this.#advanceStartOffset()
  }

  /** The start offset. All records below it are acknowledged or archived. */
  get startOffset(): number {
    return this.#records.startOffset
  }

  get endOffset(): number {
    return this.#records.endOffset
  }

  /**
   * The number of offsets that do not count towards the group's lag: those below the start offset,
   * and the delivered records after it that are acknowledged or archived.
   */
  get doneCount(): number {
    return this.#records.startOffset + this.#records.deliveryCompleteCount
  }

  /**
   * Returns the offset of the next available record, which is either a released record or a new
   * one.
   */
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
    this.#advanceStartOffset()
    return acquired
  }

  /**
   * Undoes an acquisition from this tick whose records were never sent. The delivery is not
   * counted.
   */
  undoAcquire(memberId: string, acquired: readonly AcquiredRecords[]): void {
    for (const { firstOffset, lastOffset } of acquired) {
      this.#records.updateRange(firstOffset, lastOffset, (run) => {
        if (run.state !== 'acquired' || run.memberId !== memberId || run.write !== 0) return run
        const deliveryCount = run.deliveryCount - 1
        return { ...run, ...UNLOCKED, state: 'available', deliveryCount }
      })
    }
  }

  /**
   * Applies all of the acknowledgements, or none of them if one is invalid. Returns null if there
   * is nothing to write.
   */
  acknowledge(
    memberId: string,
    acknowledgements: readonly Acknowledgement[],
    now: number,
  ): StateChange | PersisterError | null {
    let minOffset = this.startOffset
    for (const acknowledgement of acknowledgements) {
      const error = this.#validate(memberId, acknowledgement, minOffset)
      if (error !== undefined) return error
      minOffset = Math.max(minOffset, acknowledgement.lastOffset + 1)
    }
    const change = this.#startChange(false)
    for (const span of acknowledgements.flatMap(sameTypes)) {
      const { type } = span
      const cause = type === ACKNOWLEDGE.reject ? 'rejected' : 'delivered too often'
      if (type === ACKNOWLEDGE.renew) this.#renew(span, now)
      else this.#transition(span, change, (run) => this.#nextState(type, run), cause)
    }
    return this.#finishChange(change)
  }

  /** Releases all records that a departed member had acquired. */
  release(memberId: string): StateChange | null {
    const change = this.#startChange(false)
    for (const held of this.#acquiredRuns()) {
      if (held.memberId !== memberId) continue
      this.#transition(held, change, (run) => this.#nextState(ACKNOWLEDGE.release, run))
    }
    return this.#finishChange(change)
  }

  /** Releases the records whose locks have expired by `now`. */
  expire(now: number): StateChange | null {
    const change = this.#startChange(true)
    for (const held of this.#acquiredRuns()) {
      if (held.lockedUntil > now) continue
      this.#transition(held, change, (run) => this.#nextState(ACKNOWLEDGE.release, run))
    }
    return this.#finishChange(change)
  }

  /** Returns the time at which the next lock expires, or Infinity if there are no locks. */
  nextExpiry(): number {
    return this.#acquiredRuns().reduce(
      (next, { lockedUntil }) => Math.min(next, lockedUntil),
      Infinity,
    )
  }

  /**
   * Records the result of writing `change`, and returns the records that must now go to the dead
   * letter topic. If the write failed and the change is not final, the members get their locks
   * back, so the caller must schedule the expiry of those locks again.
   */
  onWriteComplete(change: StateChange, isWritten: boolean): readonly DeadLetters[] {
    const { id, isFinal, deadLetters, batches } = change
    if (!isFinal) {
      for (const { firstOffset, lastOffset } of batches) {
        this.#records.updateRange(firstOffset, lastOffset, (run) => {
          if (run.write !== id) return run
          return isWritten ? { ...run, ...UNLOCKED } : { ...run, state: 'acquired', write: 0 }
        })
      }
    }
    this.#advanceStartOffset()
    return isWritten || isFinal ? deadLetters.filter((one) => this.#isOpen(one)) : []
  }

  /**
   * Returns a change that repeats the start offset and the archived or archiving records after it,
   * except those that were never delivered or have a write pending. This covers everything that a
   * failed write of a final change may have left unwritten.
   */
  rewriteState(): StateChange {
    const batches = this.#records
      .runs()
      .filter(({ state, write }) => (state === 'archiving' || state === 'archived') && write === 0)
      .filter(({ deliveryCount }) => deliveryCount > 0)
      .map(({ firstOffset, lastOffset, state, deliveryCount }) => {
        return {
          firstOffset,
          lastOffset,
          deliveryState: PERSISTED_STATE_CODES[state],
          deliveryCount,
        }
      })
    const { deliveryCompleteCount } = this.#records
    return { ...this.#startChange(true), batches, deliveryCompleteCount }
  }

  /** Returns the records that an earlier leader had started to send to the dead letter topic. */
  pendingDeadLetters(): readonly DeadLetters[] {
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

  /**
   * Archives records after they were written to the dead letter topic, or could not be written
   * there.
   */
  archive({ firstOffset, lastOffset }: DeadLetters): StateChange | null {
    const change = this.#startChange(true)
    for (const run of this.#records.runsInRange(firstOffset, lastOffset)) {
      if (run.state !== 'archiving') continue
      this.#transition(run, change, () => 'archived')
    }
    return this.#finishChange(change)
  }

  /**
   * Called when the records below `offset` have been deleted. They no longer need to be
   * acknowledged.
   */
  logStartMoved(offset: number): void {
    this.#records.dropBelow(offset)
    this.#advanceStartOffset()
  }

  /**
   * Called when the log was truncated to `offset`. Records that are appended at those offsets later
   * count as new.
   */
  logTruncated(offset: number): void {
    this.#records.dropFrom(offset)
  }

  #acquiredRuns(): Run[] {
    return this.#records.runs().filter(({ state, write }) => state === 'acquired' && write === 0)
  }

  #isOpen({ lastOffset }: DeadLetters): boolean {
    return lastOffset >= this.startOffset
  }

  /**
   * Returns an error if the member may not make this acknowledgement. Offsets below `minOffset` are
   * already settled, or covered earlier in the same request.
   */
  #validate(
    memberId: string,
    acknowledgement: Acknowledgement,
    minOffset: number,
  ): PersisterError | undefined {
    const { firstOffset, lastOffset } = acknowledgement
    if (lastOffset < this.startOffset) return undefined
    if (this.#records.size === 0)
      return invalidState(
        'Cannot acknowledge records, because the member currently has no acquired records in ' +
          'this partition.',
      )
    if (lastOffset >= this.#records.endOffset) {
      return {
        errorCode: errors.INVALID_REQUEST,
        errorMessage: `Offset ${lastOffset} was never acquired.`,
      }
    }
    const from = Math.max(firstOffset, this.startOffset)
    if (from < minOffset)
      return invalidState(`Offset ${from} is acknowledged more than once in the request.`)
    for (const run of this.#records.runsInRange(from, lastOffset)) {
      if (run.state !== 'acquired' || run.write !== 0) {
        return invalidState(
          `Offset ${run.firstOffset} cannot be acknowledged because it is not in the acquired ` +
            'state.',
        )
      }
      if (run.memberId !== memberId) {
        return invalidState(
          `Offset ${run.firstOffset} cannot be acknowledged because another member has ` +
            'acquired it.',
        )
      }
    }
    if (!acknowledgement.acknowledgeTypes.includes(ACKNOWLEDGE.renew)) return undefined
    if (this.#rules().isRenewEnabled) return undefined
    return invalidState(
      "The share group's configuration does not allow members to renew record locks.",
    )
  }

  #renew({ firstOffset, lastOffset }: DeliveryRange, now: number): void {
    const lockedUntil = now + this.#rules().lockDurationMs
    this.#records.updateRange(firstOffset, lastOffset, (run) => ({ ...run, lockedUntil }))
  }

  /** Returns the state of an acquired record after an acknowledgement of the given type. */
  #nextState(type: number, { deliveryCount }: Run): DeliveryState {
    const { deliveryCountLimit, hasDeadLetters } = this.#rules()
    const archivedState = hasDeadLetters ? 'archiving' : 'archived'
    switch (type) {
      case ACKNOWLEDGE.accept:
        return 'acknowledged'
      case ACKNOWLEDGE.release:
        return deliveryCount >= deliveryCountLimit ? archivedState : 'available'
      case ACKNOWLEDGE.reject:
        return archivedState
      default:
        // A gap: the client found no record at this offset.
        return 'archived'
    }
  }

  #startChange(isFinal: boolean): Draft {
    const { startOffset } = this
    const drawn = { id: ++this.#changes, startOffset, deliveryCompleteCount: 0, isFinal }
    return { ...drawn, batches: [], deadLetters: [] }
  }

  #finishChange(change: Draft): StateChange | null {
    if (change.batches.length === 0) return null
    return { ...change, deliveryCompleteCount: this.#records.deliveryCompleteCount }
  }

  /** Moves the records in the range to their next state, and adds the transition to `change`. */
  #transition(
    { firstOffset, lastOffset }: DeliveryRange,
    change: Draft,
    next: (run: Run) => DeliveryState,
    cause: DeadLetterCause = 'delivered too often',
  ): void {
    this.#records.updateRange(firstOffset, lastOffset, (run) => {
      const state = next(run)
      if (state === run.state) return run
      const { deliveryCount } = run
      const span = { firstOffset: run.firstOffset, lastOffset: run.lastOffset, deliveryCount }
      const deliveryState = PERSISTED_STATE_CODES[state]
      add(
        change.batches,
        { ...span, deliveryState },
        (last) => last.deliveryState === deliveryState,
      )
      if (state === 'archiving') {
        add(change.deadLetters, { ...span, cause }, (last) => last.cause === cause)
      }
      if (change.isFinal) return { ...run, ...UNLOCKED, state }
      return { ...run, state, write: change.id }
    })
  }

  /**
   * Advances the start offset past the acknowledged and archived records that have no pending
   * write.
   */
  #advanceStartOffset(): void {
    let start = this.startOffset
    for (const run of this.#records.runs()) {
      if (!isSettled(run) || run.write !== 0) break
      start = run.lastOffset + 1
    }
    this.#records.dropBelow(start)
  }
}

function stateOf({ deliveryState }: StateBatch): DeliveryState {
  if (deliveryState === PERSISTED_STATE_CODES.acknowledged) return 'acknowledged'
  if (deliveryState === PERSISTED_STATE_CODES.archiving) return 'archiving'
  return deliveryState === PERSISTED_STATE_CODES.archived ? 'archived' : 'available'
}

/** Appends a span to a change's list, or extends the last span if the new one continues it. */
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

/** Splits an acknowledgement into ranges that each have a single acknowledge type. */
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
