// A model of compaction on a list of batches. It follows the rules in storage/FORMAT.md and is
// independent of the cleaner's implementation.

interface ModelRecord {
  readonly offset: number
  readonly key: string | null
  readonly value: string | null
}

export interface ModelBatch {
  readonly base: number
  readonly last: number
  readonly producerId?: number
  /** The number of the transaction that the batch belongs to. */
  readonly txn?: number
  readonly isMarker?: boolean
  horizon?: number
  records: ModelRecord[]
}

export interface ModelCleaning {
  readonly firstDirty: number
  /** The base offsets of the log's segments. The last is the active segment. */
  readonly bases: readonly number[]
  /** The maximum number of keys in the offset map. */
  readonly capacity: number
  readonly now: number
  readonly deleteRetentionMs: number
}

export class CompactionModel {
  batches: ModelBatch[] = []
  end = 0
  readonly #outcomes = new Map<number, 'commit' | 'abort'>()
  readonly #lastOfProducer = new Map<number, number>()

  add(batch: ModelBatch): void {
    this.batches.push(batch)
    this.end = batch.last + 1
    if (batch.producerId !== undefined && batch.isMarker !== true) {
      this.#lastOfProducer.set(batch.producerId, batch.last)
    }
  }

  finish(txn: number, how: 'commit' | 'abort'): void {
    this.#outcomes.set(txn, how)
  }

  /** Returns the base offset of the first segment that must not be cleaned. */
  limit(bases: readonly number[]): number {
    const open = this.batches.find(({ txn }) => txn !== undefined && !this.#outcomes.has(txn))
    const stable = Math.min(open?.base ?? Infinity, bases.at(-1)!)
    return bases.findLast((base) => base <= stable)!
  }

  /** Returns the offset up to which the log is clean. */
  clean(cleaning: ModelCleaning): number {
    const { bases } = cleaning
    const { newest, end } = this.#newest(cleaning, this.limit(bases))
    const copied = bases.find((base) => base >= end)!
    const before = this.batches
    this.batches = before.filter((batch) => {
      if (batch.base >= copied) return true
      this.#reduce(batch, { before, newest, end, cleaning })
      return batch.records.length > 0 || this.#keepsEmpty(batch)
    })
    return end
  }

  lines(epoch: number): string[] {
    return this.batches.map((batch) => {
      const { base, last, producerId, txn, isMarker, horizon, records } = batch
      const words = [`${base}-${last}`]
      if (txn !== undefined) words.push('txn')
      if (producerId !== undefined) words.push(`producer ${producerId}`)
      if (horizon !== undefined) words.push(`horizon ${horizon - epoch}`)
      if (isMarker === true && records.length > 0) words.push('marker')
      else words.push(...records.map(({ offset, key, value }) => `${offset}:${key}=${value}`))
      return words.join(' ')
    })
  }

  #isAborted({ txn, isMarker }: ModelBatch): boolean {
    return isMarker !== true && txn !== undefined && this.#outcomes.get(txn) === 'abort'
  }

  #newest({ firstDirty, capacity, bases }: ModelCleaning, limit: number) {
    const newest = new Map<string, number>()
    let end = firstDirty
    for (const batch of this.batches) {
      if (batch.last < firstDirty || batch.base >= limit) continue
      // Earlier segments count as read to their end, even if their last offsets were removed.
      end = Math.max(
        end,
        bases.findLast((base) => base <= batch.base)!,
      )
      if (batch.isMarker !== true && !this.#isAborted(batch)) {
        for (const { offset, key } of batch.records) {
          if (key === null || offset < firstDirty) continue
          if (newest.size === capacity) return { newest, end }
          newest.set(key, offset)
          end = offset + 1
        }
      }
      end = batch.last + 1
    }
    return { newest, end: limit }
  }

  #reduce(
    batch: ModelBatch,
    at: {
      before: readonly ModelBatch[]
      newest: ReadonlyMap<string, number>
      end: number
      cleaning: ModelCleaning
    },
  ): void {
    const { now, deleteRetentionMs } = at.cleaning
    const isPast = batch.horizon !== undefined && batch.horizon <= now
    if (batch.isMarker === true) {
      const isNeeded = at.before.some((other) => other.txn === batch.txn && other !== batch)
      if (isNeeded && batch.records.length > 0) return
      if (isPast || batch.records.length === 0) this.#empty(batch)
      else batch.horizon ??= now + deleteRetentionMs
      return
    }
    if (this.#isAborted(batch)) return this.#empty(batch)
    const kept = batch.records.filter(({ offset, key, value }) => {
      if (offset >= at.end) return true
      if (key === null || (value === null && isPast)) return false
      return offset >= (at.newest.get(key) ?? -1)
    })
    if (kept.length === 0) return this.#empty(batch)
    batch.records = kept
    if (kept.some(({ value }) => value === null)) batch.horizon ??= now + deleteRetentionMs
  }

  #empty(batch: ModelBatch): void {
    batch.records = []
    delete batch.horizon
  }

  #keepsEmpty({ last, producerId, isMarker }: ModelBatch): boolean {
    if (last === this.end - 1) return true
    if (producerId === undefined || isMarker === true) return false
    return this.#lastOfProducer.get(producerId) === last
  }
}
