// Decides which records a share group member acquires from a read of the log (KIP-932). It can get
// new records, and records that were released. It normally gets whole log batches, so that it can
// acknowledge them together, but it gets single records if it asks for an exact limit (KIP-1206).
// Records that have failed many times are delivered in ever smaller groups, and alone on the last
// attempt, so that one bad record does not use up the delivery attempts of its neighbours.
//
// If a member in record_limit mode acquires part of a batch, that part is the unit of redelivery.
// Apache Kafka uses the whole batch, both to fill a response and to halve the deliveries of records
// that keep failing.
import type { InFlightRecords, DeliveryRange, Run } from './in-flight.ts'

/** The offset range of a record batch in the log. */
export interface LoggedBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  /** Whether the batch belongs to an aborted transaction and the group uses read_committed. */
  readonly isAborted: boolean
}

export interface AcquisitionRequest {
  readonly memberId: string
  readonly mode: 'batch_optimized' | 'record_limit'
  /** The number of records that the client wants to acknowledge together. */
  readonly batchSize: number
  readonly maxRecords: number
  /** The offset from which `batches` were read. */
  readonly fetchOffset: number
  readonly batches: readonly LoggedBatch[]
  readonly lockedUntil: number
}

export interface AcquisitionLimits {
  readonly deliveryCountLimit: number
  readonly maxRecordLocks: number
}

export interface AcquiredRecords {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryCount: number
}

const MIN_DELIVERIES_BEFORE_THROTTLING = 2

export function acquire(
  records: InFlightRecords,
  request: AcquisitionRequest,
  limits: AcquisitionLimits,
): AcquiredRecords[] {
  const { batches, fetchOffset } = request
  const first = batches[0]
  const last = batches.at(-1)
  if (first === undefined || last === undefined) return []
  if (last.lastOffset < records.startOffset) return []
  const room = acquisitionCapacity(records, request, limits)
  if (room.records <= 0) return []
  skipGap(records, fetchOffset, first.baseOffset)
  const acquisition = new Acquisition(records, request, limits)
  acquisition.take(
    {
      firstOffset: Math.max(first.baseOffset, records.startOffset),
      lastOffset: Math.min(last.lastOffset, room.lastOffset),
    },
    room.records,
  )
  return batches.reduce(
    (taken, batch) => (batch.isAborted ? withoutAborted(records, taken, batch) : taken),
    acquisition.taken,
  )
}

/**
 * Returns how many records can be acquired, and up to which offset. If all record locks are in use,
 * released records can still be acquired again.
 */
function acquisitionCapacity(
  { endOffset, size }: InFlightRecords,
  { maxRecords, fetchOffset }: AcquisitionRequest,
  { maxRecordLocks }: AcquisitionLimits,
): { readonly records: number; readonly lastOffset: number } {
  const free = Math.min(maxRecords, maxRecordLocks - size)
  if (free > 0) return { records: free, lastOffset: Infinity }
  return { records: Math.min(maxRecords, endOffset - fetchOffset), lastOffset: endOffset - 1 }
}

/**
 * Archives the offsets between the fetch offset and the first batch, which compaction has removed
 * from the log.
 */
function skipGap(records: InFlightRecords, fetchOffset: number, baseOffset: number): void {
  if (fetchOffset >= baseOffset) return
  records.updateRange(fetchOffset, baseOffset - 1, (run) =>
    isFree(run) ? { ...run, state: 'archived' } : run,
  )
  if (records.endOffset < baseOffset) {
    records.append(baseOffset - 1, { state: 'archived', deliveryCount: 0, ...UNLOCKED })
  }
}

export const UNLOCKED = { memberId: '', lockedUntil: Infinity, write: 0 } as const

export function isFree({ state, write }: Run): boolean {
  return state === 'available' && write === 0
}

/** The state of one acquisition while it collects records. */
class Acquisition {
  readonly taken: AcquiredRecords[] = []
  readonly #records: InFlightRecords
  readonly #request: AcquisitionRequest
  readonly #deliveryCountLimit: number
  /** The delivery count from which records are delivered in smaller groups. */
  readonly #throttledFrom: number
  #count = 0

  constructor(records: InFlightRecords, request: AcquisitionRequest, limits: AcquisitionLimits) {
    this.#records = records
    this.#request = request
    this.#deliveryCountLimit = limits.deliveryCountLimit
    const half = Math.ceil(limits.deliveryCountLimit / 2)
    this.#throttledFrom = Math.max(MIN_DELIVERIES_BEFORE_THROTTLING, half)
  }

  /**
   * Acquires about `max` records. The last batch is acquired whole, unless the mode is
   * record_limit.
   */
  take({ firstOffset, lastOffset }: DeliveryRange, max: number): void {
    const { endOffset } = this.#records
    const known = this.#records.runsInRange(firstOffset, Math.min(lastOffset, endOffset - 1))
    for (const runs of groupByDeliveryRange(known.filter(isFree))) {
      if (this.#count >= max) return
      const isThrottled = runs.some(({ deliveryCount }) => deliveryCount >= this.#throttledFrom)
      if (isThrottled && this.#count > 0) return
      for (const run of runs.filter(isNew)) this.#takeNew(run, max - this.#count)
      this.#redeliver(
        runs.filter((run) => !isNew(run)),
        max - this.#count,
      )
      if (isThrottled) return
    }
    if (this.#count >= max || lastOffset < endOffset) return
    this.#takeNew({ firstOffset: Math.max(firstOffset, endOffset), lastOffset }, max - this.#count)
  }

  #takeNew(span: DeliveryRange, max: number): void {
    if (max <= 0) return
    for (const lot of deliveryRangesOf(span, max, this.#request)) {
      const { firstOffset, lastOffset } = lot
      if (firstOffset === this.#records.endOffset) {
        this.#records.append(lastOffset, this.#acquiredState(1))
      } else {
        const state = { ...this.#acquiredState(1), lot }
        this.#records.updateRange(firstOffset, lastOffset, (run) => ({ ...run, ...state }))
      }
      this.taken.push({ firstOffset, lastOffset, deliveryCount: 1 })
      this.#count += lastOffset - firstOffset + 1
    }
    // In record_limit mode, the rest of a partly acquired batch is made available to the next
    // member.
    const rest = Math.min(
      batchEnd(this.#request.batches, this.#records.endOffset - 1),
      span.lastOffset,
    )
    if (rest < this.#records.endOffset) return
    this.#records.append(rest, { state: 'available', deliveryCount: 0, ...UNLOCKED })
  }

  /** Acquires records for redelivery. All runs must come from the same original delivery. */
  #redeliver(runs: readonly Run[], remaining: number): void {
    let max = this.#request.mode === 'record_limit' ? remaining : Infinity
    let got = 0
    for (const { firstOffset, lastOffset, deliveryCount, lot } of runs) {
      const isLastChance =
        this.#deliveryCountLimit > MIN_DELIVERIES_BEFORE_THROTTLING &&
        deliveryCount >= this.#deliveryCountLimit - 1
      if (isLastChance) {
        if (got > 0) return
        max = Math.min(max, 1)
      } else if (deliveryCount >= this.#throttledFrom) {
        const half = sizeOf(lot) >> (deliveryCount - this.#throttledFrom + 1)
        max = Math.min(max, Math.max(1, half))
      }
      const until = Math.min(lastOffset, firstOffset + max - got - 1)
      if (until < firstOffset) return
      const state = this.#acquiredState(deliveryCount + 1)
      this.#records.updateRange(firstOffset, until, (run) => ({ ...run, ...state }))
      this.#add({ firstOffset, lastOffset: until, deliveryCount: deliveryCount + 1 }, got > 0)
      got += until - firstOffset + 1
    }
  }

  #add(next: AcquiredRecords, isSameRange: boolean): void {
    this.#count += sizeOf(next)
    const last = this.taken.at(-1)
    const follows =
      isSameRange &&
      last?.lastOffset === next.firstOffset - 1 &&
      last.deliveryCount === next.deliveryCount
    if (follows) this.taken[this.taken.length - 1] = { ...last, lastOffset: next.lastOffset }
    else this.taken.push(next)
  }

  #acquiredState(deliveryCount: number): Omit<Run, keyof DeliveryRange | 'lot'> {
    const { memberId, lockedUntil } = this.#request
    return { state: 'acquired', deliveryCount, memberId, lockedUntil, write: 0 }
  }
}

function isNew({ deliveryCount }: Run): boolean {
  return deliveryCount === 0
}

function sizeOf({ firstOffset, lastOffset }: DeliveryRange): number {
  return lastOffset - firstOffset + 1
}

function groupByDeliveryRange(runs: readonly Run[]): Run[][] {
  const lots: Run[][] = []
  for (const run of runs) {
    const last = lots.at(-1)
    if (last?.[0]?.lot === run.lot) last.push(run)
    else lots.push([run])
  }
  return lots
}

/**
 * Splits `span` into ranges that hold about `max` records in total. They end at log batch
 * boundaries, unless the mode is record_limit.
 */
function deliveryRangesOf(
  span: DeliveryRange,
  max: number,
  { batches, mode, batchSize }: AcquisitionRequest,
): DeliveryRange[] {
  const wanted = span.firstOffset + max - 1
  if (mode === 'record_limit') {
    return [{ ...span, lastOffset: Math.min(wanted, span.lastOffset) }]
  }
  const lastOffset = Math.min(batchEnd(batches, wanted), span.lastOffset)
  const lots: DeliveryRange[] = []
  const min = Math.max(1, batchSize)
  let { firstOffset } = span
  for (const { baseOffset } of batches) {
    if (baseOffset > lastOffset) break
    if (baseOffset - firstOffset < min) continue
    lots.push({ firstOffset, lastOffset: baseOffset - 1 })
    firstOffset = baseOffset
  }
  lots.push({ firstOffset, lastOffset })
  return lots
}

/**
 * Returns the last offset of the batch that contains `offset`, or `offset` itself if no batch does.
 */
function batchEnd(batches: readonly LoggedBatch[], offset: number): number {
  const found = batches.findLast(({ baseOffset }) => baseOffset <= offset)
  return Math.max(offset, found?.lastOffset ?? offset)
}

function withoutAborted(
  records: InFlightRecords,
  taken: readonly AcquiredRecords[],
  { baseOffset, lastOffset }: LoggedBatch,
): AcquiredRecords[] {
  return taken.flatMap((range) => {
    const from = Math.max(range.firstOffset, baseOffset)
    const to = Math.min(range.lastOffset, lastOffset)
    if (from > to) return [range]
    records.updateRange(from, to, (run) => ({ ...run, ...UNLOCKED, state: 'archived' }))
    return [
      { ...range, lastOffset: from - 1 },
      { ...range, firstOffset: to + 1 },
    ].filter((part) => part.firstOffset <= part.lastOffset)
  })
}
