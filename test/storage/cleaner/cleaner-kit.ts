// A fixture for cleaner tests. It builds a log with keyed records, transactions and segment
// boundaries that the test chooses, and runs the cleaner on it.
import { BatchView } from '../../../protocol/records/batch.ts'
import { type BatchFields, buildBatch, type NewRecord } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { buildControlBatch, CONTROL_TYPES } from '../../../protocol/records/control.ts'
import { decodeRecords } from '../../../protocol/records/decode.ts'
import { cleanablePart, type CompactionLag } from '../../../storage/cleaner/cleanable.ts'
import { Cleaner, type CleanerOptions } from '../../../storage/cleaner/cleaner.ts'
import type { Log } from '../../../storage/log/log.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { verifyLog } from '../../../storage/inspect/verify.ts'
import { LogKit, NOW } from '../log/log-kit.ts'

export const codecs = new Codecs()
export const SECRET = Uint8Array.from({ length: 16 }, (_, i) => i)
export const DAY = 24 * 3600 * 1000
const NO_LAG: CompactionLag = { minCompactionLagMs: 0, maxCompactionLagMs: Infinity }
const STEP_BYTES = 300

/** A record's key and value. A null key means no key, and a null value is a tombstone. */
export type Pair = readonly [key: string | null, value: string | null]

export type Fields = BatchFields & { readonly timestamp?: number }

export class CleanerKit extends LogKit {
  deleteRetentionMs = DAY
  lag = NO_LAG
  #seals = false

  constructor(limits: Partial<LogLimits> = {}) {
    super({ indexIntervalBytes: 100, ...limits })
  }

  /** Makes the next batch start a new segment. */
  seal(): void {
    this.#seals = true
  }

  /** Appends one batch and returns its base offset. */
  put(pairs: readonly Pair[], fields: Fields = {}): number {
    const { timestamp = this.clock.now(), ...rest } = fields
    const records = pairs.map(([key, value], i) => recordOf(key, value, timestamp + i))
    const baseOffset = this.log.logEndOffset
    return this.take(buildBatch(records, { partitionLeaderEpoch: 0, ...rest, baseOffset }, codecs))
  }

  /** Ends the transaction of a producer with a marker. */
  finish(producerId: number, how: 'commit' | 'abort', producerEpoch = 0): number {
    const value = Buffer.from([0, 0, 0, 0, 0, 1])
    const fields = { producerId, producerEpoch, transactional: true, partitionLeaderEpoch: 0 }
    const baseOffset = this.log.logEndOffset
    const records = [{ type: CONTROL_TYPES[how], value }]
    return this.take(buildControlBatch(records, this.clock.now(), { ...fields, baseOffset }))
  }

  /** Seals all existing records by appending one more record in a new segment. */
  sealAll(key = 'end'): void {
    this.seal()
    this.put([[key, 'of the log']])
  }

  take(batch: Buffer): number {
    const baseOffset = this.log.logEndOffset
    if (this.#seals) this.log.configure({ ...this.limits, segmentBytes: 1 })
    this.#seals = false
    this.log.append(batch, 0, batch.length, 1_000_000)
    this.log.configure(this.limits)
    const failure = this.log.flushWrites()
    if (failure !== undefined) throw failure
    this.log.producers.onHighWatermark(this.log.writtenEndOffset)
    return baseOffset
  }

  cleanable(): ReturnType<typeof cleanablePart> {
    const { log } = this
    const unstable = log.producers.firstUnstableOffset() ?? Infinity
    const lastStableOffset = Math.min(unstable, log.writtenEndOffset)
    return cleanablePart(log, this.lag, { now: this.clock.now(), lastStableOffset })
  }

  /** Creates a cleaner, or returns undefined if there is nothing to clean. */
  begin(options: Partial<CleanerOptions> = {}): Cleaner | undefined {
    const { log } = this
    const { firstDirtyOffset, upTo, dirtyBytes } = this.cleanable()
    if (dirtyBytes === 0) return undefined
    return new Cleaner({
      log,
      firstDirtyOffset,
      upTo,
      deleteRetentionMs: this.deleteRetentionMs,
      highWatermark: () => log.writtenEndOffset,
      codecs,
      limits: {
        mapBytes: 24 * 1000,
        mapLoadFactor: 0.9,
        bufferBytes: 512,
        maxDecompressedBytes: 1 << 24,
      },
      hashSecret: SECRET,
      resume: () => undefined,
      ...options,
    })
  }

  /** Cleans the cleanable part of the log. Throws LogCleaningError if the cleaner fails. */
  clean(options: Partial<CleanerOptions> = {}): Cleaner {
    const cleaning = this.begin(options)
    if (cleaning === undefined) throw new Error('there is nothing to clean')
    const ended = this.drive(cleaning)
    if (ended !== 'done') throw new Error(`the cleaning was ${ended}`)
    return cleaning
  }

  drive(cleaning: Cleaner): 'done' | 'overtaken' {
    for (;;) {
      const step = cleaning.step(STEP_BYTES)
      if (step === 'waiting') this.clock.settle()
      else if (step !== 'more') return step
    }
  }
}

export function recordOf(key: string | null, value: string | null, timestamp = NOW): NewRecord {
  return {
    timestamp,
    key: key === null ? null : Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  }
}

/** Formats each batch of the log as one line with its offsets, attributes and records. */
export function lines(log: Log): string[] {
  const found: string[] = []
  log.forEachBatch(log.logStartOffset, (batch) => {
    const kinds = [
      batch.isTransactional ? 'txn' : '',
      batch.hasProducerId ? `producer ${batch.producerId}` : '',
      batch.hasDeleteHorizon ? `horizon ${batch.baseTimestamp - NOW}` : '',
    ].filter((kind) => kind !== '')
    const records = batch.isControl && batch.recordCount > 0 ? ['marker'] : recordsOf(batch)
    found.push([`${batch.baseOffset}-${batch.lastOffset}`, ...kinds, ...records].join(' '))
  })
  return found
}

/** Formats each record as `offset:key=value`. */
export function recordsOf(batch: BatchView): string[] {
  const bytes = batch.buffer.subarray(batch.start, batch.end)
  const records = decodeRecords(bytes, codecs, 1 << 24)
  if (!Array.isArray(records)) throw new Error(records.reason)
  return records.map(({ offset, key, value }) => `${offset}:${text(key)}=${text(value)}`)
}

function text(bytes: Uint8Array | null): string {
  return bytes === null ? 'null' : Buffer.from(bytes).toString()
}

/** Returns the findings of `samsa log verify` for the log's files, except notes. */
export function wrongs(kit: LogKit): string[] {
  return verifyLog(kit.memory, '/logs/t-0')
    .filter(({ severity }) => severity !== 'note')
    .map((finding) => JSON.stringify(finding))
}

/** Base offsets of the log's segments. */
export function bases(log: Log): number[] {
  return [...log.segments()].map(({ baseOffset }) => baseOffset)
}

/** Returns a copy of the bytes of each batch. */
export function batchBytes(log: Log): Buffer[] {
  const found: Buffer[] = []
  log.forEachBatch(log.logStartOffset, (batch) => {
    found.push(Buffer.from(batch.buffer.subarray(batch.start, batch.end)))
  })
  return found
}
