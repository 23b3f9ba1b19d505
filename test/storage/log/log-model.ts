// A model of the log as a list of batches. It defines the correct result of every operation, and is
// written from Kafka's rules rather than from the code under test. It has no files, segments or
// indexes, and never parses batch bytes.

export interface ModelRecord {
  readonly offsetDelta: number
  readonly timestampDelta: number
  readonly key: string | null
  readonly value: string | null
}

export interface ModelBatch {
  readonly base: number
  readonly last: number
  /** The bytes and records as stored in the log. Compaction rewrites both. */
  bytes: Buffer
  records: readonly ModelRecord[]
  readonly epoch: number
  /** In milliseconds, or -1 if the batch has no timestamps. */
  readonly baseTimestamp: number
  readonly maxTimestamp: number
  /** If true (LogAppendTime), every record has the batch's max timestamp. */
  readonly isAppendTime: boolean
  /** -1 if the batch has no producer. The producer fields below are then meaningless. */
  readonly producerId: number
  readonly producerEpoch: number
  readonly firstSequence: number
  readonly isTransactional: boolean
  readonly marker: 'commit' | 'abort' | undefined
  readonly coordinatorEpoch: number
  /** The transaction of a transactional batch. The model sets it. */
  txn?: ModelTxn
  /** The delete horizon, after which tombstones or a marker may be removed. Compaction sets it. */
  horizon?: number
}

export interface ModelTxn {
  readonly producerId: number
  /**
   * The first offset as the log knows it. After reopening, this may be that of the first remaining
   * batch.
   */
  first: number
  outcome: 'open' | 'commit' | 'abort'
  /** Offset of its marker; Infinity while it is open. */
  marker: number
}

export interface SentBatch {
  readonly firstSequence: number
  readonly lastSequence: number
  readonly lastOffset: number
}

export interface ModelProducer {
  epoch: number
  coordinatorEpoch: number
  timestamp: number
  /**
   * The oldest timestamps since the producer's last data batch and since its last marker. They show
   * whether the producer may have expired in between.
   */
  sentTimestamp: number
  markedTimestamp: number
  /**
   * `lastOffset` is the last offset of the producer's latest batch or marker. `markedAt` is the
   * offset of its latest marker, or -1 if it has none.
   */
  lastOffset: number
  markedAt: number
  /** The last five batches of the producer's current epoch. */
  sent: SentBatch[]
  open: ModelTxn | undefined
}

/** The state that the log still has for a producer after reopening. */
export interface Remembered {
  readonly epoch: number
  readonly coordinatorEpoch: number
  readonly timestamp: number
  readonly sent: SentBatch[]
  readonly openSince: number | undefined
}

export type Judgement = 'accepted' | SentBatch | 'epoch' | 'sequence' | 'txn state' | 'fenced'

const LARGEST_SEQUENCE = 0x7fff_ffff

export class LogModel {
  /** Includes the batches below `start`. */
  batches: ModelBatch[] = []
  /** Includes the batches that compaction removed, because they still count for producer state. */
  history: ModelBatch[] = []
  epochs: { epoch: number; start: number }[] = []
  producers = new Map<number, ModelProducer>()
  txns: ModelTxn[] = []
  start = 0
  end = 0
  /** The log may have forgotten producer activity below this offset. */
  knownFrom = 0
  /** Compaction has processed the offsets below this one. */
  cleanedTo = 0
  /** The end offsets of the written data and of the data that is known to be synced. */
  written = 0
  synced = 0

  append(batch: ModelBatch): void {
    this.batches.push(batch)
    this.history.push(batch)
    this.end = batch.last + 1
    this.noteEpoch(batch.epoch, batch.base)
    this.#produce(batch)
  }

  noteEpoch(epoch: number, start: number): void {
    if (epoch <= (this.epochs.at(-1)?.epoch ?? -1)) return
    this.epochs = [...this.epochs.filter((entry) => entry.start < start), { epoch, start }]
  }

  /** Returns the expected validation result for a data batch, using Kafka's order of checks. */
  judge(batch: ModelBatch): Judgement {
    const known = this.producers.get(batch.producerId)
    if (batch.producerId < 0 || known === undefined) return 'accepted'
    const { epoch, sent, open } = known
    const first = batch.firstSequence
    const last = lastSequenceOf(batch)
    const again = sent.find((one) => one.firstSequence === first && one.lastSequence === last)
    if (batch.producerEpoch === epoch && again !== undefined) return again
    if (batch.producerEpoch < epoch) return 'epoch'
    const newest = batch.producerEpoch > epoch ? undefined : sent.at(-1)
    if (first !== (newest === undefined ? 0 : follow(newest.lastSequence, 1))) return 'sequence'
    return open !== undefined && !batch.isTransactional ? 'txn state' : 'accepted'
  }

  judgeMarker(batch: ModelBatch, transactionVersion: number): Judgement {
    const known = this.producers.get(batch.producerId)
    if (known === undefined) return 'accepted'
    if (batch.producerEpoch < known.epoch) return 'epoch'
    const isSame = batch.producerEpoch === known.epoch && known.open !== undefined
    if (transactionVersion === 2 && isSame) return 'epoch'
    return batch.coordinatorEpoch < known.coordinatorEpoch ? 'fenced' : 'accepted'
  }

  truncateTo(offset: number): void {
    this.batches = this.batches.filter(({ last }) => last < offset)
    this.history = this.history.filter(({ last }) => last < offset)
    this.start = Math.min(this.start, offset)
    this.epochs = this.epochs.filter(({ start }) => start < offset)
    this.#endAt(offset)
  }

  startOver(offset: number): void {
    this.batches = []
    this.history = []
    this.epochs = []
    this.start = offset
    this.#endAt(offset)
    this.synced = this.knownFrom = offset
  }

  deleteBefore(offset: number): void {
    if (offset <= this.start) return
    this.start = offset
    this.knownFrom = Math.max(this.knownFrom, offset)
    const covering = this.epochs.findLastIndex(({ start }) => start <= this.start)
    if (covering < 0) return
    const { epoch } = this.epochs[covering]!
    this.epochs.splice(0, covering + 1, { epoch, start: this.start })
  }

  copy(): LogModel {
    const copy = new LogModel()
    copy.become(this)
    return copy
  }

  /** Restores the batches of `other`, as when a power loss undoes a truncation. */
  become(other: LogModel): void {
    const { batches, history, start, end, knownFrom, cleanedTo } = other
    Object.assign(this, { start, end, knownFrom, cleanedTo })
    this.batches = [...batches]
    this.history = [...history]
  }

  /**
   * Replaces a producer's state with what the log has after reopening, or removes the producer if
   * `told` is undefined. Later batches are validated against this state.
   */
  recall(producerId: number, told: Remembered | undefined): void {
    const known = this.producers.get(producerId)!
    const { open } = known
    if (told?.openSince === undefined) this.txns = this.txns.filter((txn) => txn !== open)
    else open!.first = told.openSince
    if (told === undefined) {
      this.producers.delete(producerId)
      return
    }
    const { openSince, ...left } = told
    Object.assign(known, left, { open: openSince === undefined ? undefined : open })
  }

  /** Applies a restart. From `start` on, keeps only the batches whose base offset is in `bases`. */
  keep(bases: ReadonlySet<number>, start: number, end: number): void {
    const compacted = new Set(this.history.filter(({ last }) => last < end))
    for (const batch of this.batches) compacted.delete(batch)
    this.batches = this.batches.filter(({ base, last }) => last < start || bases.has(base))
    const left = new Set(this.batches)
    this.history = this.history.filter((batch) => left.has(batch) || compacted.has(batch))
    this.start = start
    this.knownFrom = Math.max(this.knownFrom, start)
    this.#endAt(end)
  }

  /** Replaces the history, which includes compacted batches, and rebuilds the producer state. */
  remember(history: ModelBatch[]): void {
    this.history = history
    this.#replay()
  }

  #endAt(offset: number): void {
    // The compacted range keeps each producer's last batch, but no earlier one to fall back to.
    if (offset < this.end) this.knownFrom = Math.max(this.knownFrom, this.cleanedTo)
    this.end = this.written = offset
    this.synced = Math.min(this.synced, offset)
    this.knownFrom = Math.min(this.knownFrom, offset)
    this.cleanedTo = Math.min(this.cleanedTo, offset)
    this.#replay()
  }

  /** Rebuilds the producers and transactions from the history. */
  #replay(): void {
    this.producers.clear()
    this.txns = []
    for (const batch of this.history) this.#produce(batch)
  }

  /** Returns the index of the first batch whose last offset is at or after `offset`. */
  indexOf(offset: number): number {
    let low = 0
    let high = this.batches.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.batches[middle]!.last < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Returns the first offset that a read_committed consumer must not see. */
  lastStableOffset(): number {
    const unstable = this.txns.filter(({ marker }) => marker >= this.written)
    return Math.min(this.written, ...unstable.map(({ first }) => first))
  }

  /** Returns the end offset of `epoch`, or of the latest known epoch before it. */
  endOf(epoch: number): { epoch: number; endOffset: number } | undefined {
    const latest = this.epochs.at(-1)
    if (latest === undefined || epoch < 0 || epoch > latest.epoch) return undefined
    if (epoch === latest.epoch) return { epoch, endOffset: this.end }
    const next = this.epochs.findIndex((entry) => entry.epoch > epoch)
    const found = this.epochs[next - 1]?.epoch ?? epoch
    return { epoch: found, endOffset: this.epochs[next]!.start }
  }

  /**
   * Returns the first written record, from the log start offset on, whose timestamp is at least
   * `target`.
   */
  firstAt(target: number): { offset: number; timestamp: number } | undefined {
    for (let i = this.indexOf(this.start); i < this.batches.length; i++) {
      const batch = this.batches[i]!
      if (batch.last >= this.written) return undefined
      for (const record of batch.records) {
        const offset = batch.base + record.offsetDelta
        const timestamp = timestampOf(batch, record)
        if (offset >= this.start && timestamp >= target) return { offset, timestamp }
      }
    }
    return undefined
  }

  #produce(batch: ModelBatch): void {
    const { producerId, producerEpoch: epoch, marker, last } = batch
    if (producerId < 0) return
    const known = this.producers.get(producerId)
    const times = { sentTimestamp: Infinity, markedTimestamp: Infinity }
    const none = { coordinatorEpoch: -1, markedAt: -1, sent: [], open: undefined, epoch, ...times }
    const before = known ?? none
    const timestamp = batch.maxTimestamp
    const producer: ModelProducer = {
      ...before,
      epoch,
      sent: before.epoch === epoch ? before.sent : [],
      timestamp,
      sentTimestamp: marker ? Math.min(before.sentTimestamp, timestamp) : timestamp,
      markedTimestamp: marker ? timestamp : Math.min(before.markedTimestamp, timestamp),
      lastOffset: last,
    }
    this.producers.set(producerId, producer)
    if (marker !== undefined) {
      producer.coordinatorEpoch = batch.coordinatorEpoch
      producer.markedAt = last
      if (producer.open !== undefined) {
        producer.open.outcome = marker
        producer.open.marker = last
      }
      producer.open = undefined
      return
    }
    const { firstSequence } = batch
    const sent = { firstSequence, lastSequence: lastSequenceOf(batch), lastOffset: last }
    producer.sent = [...producer.sent.slice(-4), sent]
    if (!batch.isTransactional) return
    if (producer.open === undefined) {
      producer.open = { producerId, first: batch.base, outcome: 'open', marker: Infinity }
      this.txns.push(producer.open)
    }
    batch.txn = producer.open
  }
}

export function timestampOf(batch: ModelBatch, record: ModelRecord): number {
  return batch.isAppendTime ? batch.maxTimestamp : batch.baseTimestamp + record.timestampDelta
}

/** Adds `by` to a sequence number, wrapping from 2^31 - 1 to 0. */
export function follow(sequence: number, by: number): number {
  const next = sequence + by
  return next > LARGEST_SEQUENCE ? next - LARGEST_SEQUENCE - 1 : next
}

function lastSequenceOf({ firstSequence, base, last }: ModelBatch): number {
  return follow(firstSequence, last - base)
}
