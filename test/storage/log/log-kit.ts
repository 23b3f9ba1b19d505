// A fixture for log tests: a log on a crashable in-memory file system with a virtual clock, and
// helpers that build and read batches.
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { seededRandom } from '../../../base/random.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { type BatchFields, buildBatch } from '../../../protocol/records/builder.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { FileRegion } from '../../../storage/segment/file-region.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { Log, type LogOptions, type TruncationScope } from '../../../storage/log/log.ts'
import type { LogFailure, LogReport } from '../../../storage/segment/log-failure.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import { memoryFiles } from '../../support/memory-files.ts'

export const TOPIC_ID = 'S0ME-topic_id-22-chars'
export const NOW = 1_700_000_000_000

export const LIMITS: LogLimits = {
  segmentBytes: 1024 * 1024 * 1024,
  segmentMs: 7 * 24 * 3600 * 1000,
  segmentJitterMs: 0,
  segmentIndexBytes: 10 * 1024 * 1024,
  indexIntervalBytes: 4096,
  flushMessages: Infinity,
  flushMs: Infinity,
  fileDeleteDelayMs: 60_000,
  preallocate: false,
  deletes: true,
  retentionBytes: Infinity,
  retentionMs: Infinity,
}

type RecordFields = BatchFields & { timestamp?: number; text?: string }

export class LogKit {
  readonly clock = new VirtualClock(NOW)
  readonly memory: MemoryFileSystem
  readonly reports: LogReport[] = []
  fs: FileSystem
  tail: TailCache
  limits: LogLimits
  log: Log

  constructor(limits: Partial<LogLimits> = {}, tailBytes = 8 * 1024 * 1024) {
    const { clock } = this
    this.memory = memoryFiles({
      defer: (run) => clock.endOfTurn(run),
      now: () => clock.now(),
      crashable: true,
    })
    this.memory.mkdir('/logs')
    this.memory.syncDirectory('/')
    this.fs = this.memory
    this.tail = new TailCache(tailBytes)
    this.limits = { ...LIMITS, ...limits }
    this.log = this.open({ cleanShutdown: false })
  }

  open(options: Partial<LogOptions>): Log {
    this.log = Log.open({
      fs: this.fs,
      directory: '/logs/t-0',
      topicId: TOPIC_ID,
      clock: this.clock,
      random: seededRandom(1),
      tail: this.tail,
      limits: this.limits,
      producerIdExpirationMs: 24 * 3600 * 1000,
      cleanShutdown: true,
      recoveryPoint: 0,
      logStartOffset: 0,
      report: (report) => this.reports.push(report),
      ...options,
    })
    return this.log
  }

  /** Appends one batch of `count` records and returns its base offset. */
  append(count = 1, fields: RecordFields = {}, codecs?: Codecs): number {
    const baseOffset = this.log.logEndOffset
    const batch = records(count, { partitionLeaderEpoch: 0, ...fields, baseOffset }, codecs)
    this.log.append(batch, 0, batch.length, 1_000_000)
    return baseOffset
  }
}

/** Truncates in steps, as a follower does, and calls `between` between the steps. */
export function truncateInSteps(
  { log, clock }: Pick<LogKit, 'log' | 'clock'>,
  offset: number,
  removed: TruncationScope = 'end',
  between: () => void = () => undefined,
): LogFailure | undefined {
  const failure = log.beginTruncation(offset, removed)
  if (failure !== undefined) return failure
  for (;;) {
    const step = log.truncationStep(() => undefined)
    if (step === 'over') return log.failure
    between()
    if (step === 'waiting') clock.settle()
  }
}

/** Builds a batch in which each record's value is its offset followed by `text`. */
export function records(count: number, fields: RecordFields, codecs?: Codecs): Buffer {
  const { timestamp = NOW, text = '', ...rest } = fields
  const values = Array.from({ length: count }, (_, i) => ({
    timestamp: timestamp + i,
    key: null,
    value: Buffer.from(`${(fields.baseOffset ?? 0) + i}${text}`),
  }))
  return buildBatch(values, rest, codecs)
}

/** Copies the bytes of a slice into one buffer and releases the slice. */
export function collect(slice: LogSlice | 'OFFSET_OUT_OF_RANGE'): Buffer {
  if (slice === 'OFFSET_OUT_OF_RANGE') throw new Error(slice)
  const bytes = Buffer.allocUnsafe(slice.byteLength)
  let at = 0
  try {
    for (const part of slice.parts) {
      if (part instanceof FileRegion) part.readInto(bytes, at, 0, part.byteLength)
      else if (ArrayBuffer.isView(part)) bytes.set(part, at)
      at += part.byteLength
    }
  } finally {
    slice.release()
  }
  return bytes.subarray(0, at)
}

/** Returns [baseOffset, lastOffset] for every complete batch in `bytes`. */
export function batchesIn(bytes: Buffer): [number, number][] {
  const found: [number, number][] = []
  const view = new BatchView(bytes)
  for (let at = 0; bytes.length - at >= 61; at = view.end) {
    view.at(bytes, at)
    if (view.end > bytes.length) break
    found.push([view.baseOffset, view.lastOffset])
  }
  return found
}

/** Returns [baseOffset, lastOffset] for every batch that a replay from offset `from` visits. */
export function replayed(log: Log, from = 0): [number, number][] {
  const found: [number, number][] = []
  log.forEachBatch(from, (batch) => {
    found.push([batch.baseOffset, batch.lastOffset])
  })
  return found
}

/** The default compaction settings of a partition. */
export const COMPACTION = {
  minCleanableDirtyRatio: 0.5,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Infinity,
  deleteRetentionMs: 24 * 3600 * 1000,
}
