// Compares a log with its model. A run makes millions of comparisons, so they work on bytes and
// numbers and build an error message only on a mismatch.
import { type Random, randomBelow } from '../../../base/random.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { Log } from '../../../storage/log/log.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { ProducerVerdict } from '../../../storage/producers/producers.ts'
import { maxTimestampOffset, offsetForTimestamp } from './searches.ts'
import { collect } from './log-kit.ts'
import type { Judgement, LogModel, ModelBatch } from './log-model.ts'

const DECOMPRESSION = { codecs: new Codecs(), maxDecompressedBytes: 1e6 }

export function claim(isTrue: boolean, say: () => string): asserts isTrue {
  if (!isTrue) throw new Error(say())
}

export function same(what: string, found: unknown, expected: unknown): void {
  if (found === expected) return
  throw new Error(`${what}: ${JSON.stringify(found)}, expected ${JSON.stringify(expected)}`)
}

/** Checks the log's start and end offsets and its recovery point. Runs after every operation. */
export function checkEnds(log: Log, model: LogModel): void {
  same('log start', log.logStartOffset, model.start)
  same('written end', log.writtenEndOffset, model.written)
  same('log end', log.logEndOffset, model.end)
  claim(log.recoveryPoint <= model.written, () => `synced up to ${log.recoveryPoint}`)
}

/** Checks the bytes and the leader epoch of every written batch from offset `from` on. */
export function checkBatches(log: Log, model: LogModel, from = model.start): void {
  const first = model.indexOf(from)
  let at = first
  const next = log.forEachBatch(from, (batch) => {
    const expected = model.batches[at++]
    claim(expected !== undefined && isSame(batch, expected), () => `found ${placeOf(batch)}`)
    const epoch = log.leaderEpochs.epochFor(Math.max(batch.baseOffset, model.start))
    same(`epoch at ${batch.baseOffset}`, epoch, batch.partitionLeaderEpoch)
  })
  same('end of the walk', next, Math.max(from, model.written))
  same('batches of the walk', at, Math.max(first, model.indexOf(model.written)))
}

export function checkEpochs(log: Log, model: LogModel, random: Random): void {
  const found = log.leaderEpochs.entries().map(({ epoch, startOffset }) => [epoch, startOffset])
  const expected = model.epochs.map(({ epoch, start }) => [epoch, start])
  same('epochs', String(found), String(expected))
  const epoch = randomBelow(random, (model.epochs.at(-1)?.epoch ?? 0) + 3) - 1
  const requested = JSON.stringify(log.endOffsetForEpoch(epoch))
  same(`end of epoch ${epoch}`, requested, JSON.stringify(model.endOf(epoch)))
}

export interface ReadRequest {
  readonly offset: number
  readonly maxBytes: number
  readonly upTo: number
  readonly minOneMessage: boolean
}

/**
 * Checks that a read returns a prefix of the available data, is not empty if data is available, and
 * respects its limits.
 */
export function checkRead(log: Log, model: LogModel, request: ReadRequest): void {
  const { offset, maxBytes, upTo, minOneMessage } = request
  const slice = log.read(offset, maxBytes, { upTo, minOneMessage })
  if (offset < model.start || offset > model.end) {
    same(`read at ${offset}`, slice, 'OFFSET_OUT_OF_RANGE')
    return
  }
  claim(slice !== 'OFFSET_OUT_OF_RANGE', () => `no offset ${offset}`)
  const first = model.batches[model.indexOf(offset)]
  const end = Math.min(upTo, model.written)
  if (first === undefined || first.last >= end || offset >= end) {
    same('bytes where nothing is to be read', slice.byteLength, 0)
    slice.release()
    return
  }
  const most = minOneMessage ? Math.max(maxBytes, first.bytes.length) : maxBytes
  const { byteLength, firstOffset, firstBatchCut } = slice
  const bytes = collect(slice)
  same('bytes of the parts', bytes.length, byteLength)
  same('first offset', firstOffset, first.base)
  same('first batch is cut', firstBatchCut, most < first.bytes.length)
  claim(bytes.length <= most, () => `${bytes.length} bytes, at most ${most}`)
  claim(bytes.length >= Math.min(most, first.bytes.length), () => `${bytes.length} of ${most}`)
  const read = comparePrefix(bytes, model, offset)
  claim(read.last < end, () => `a record at ${read.last} is read below ${end}`)
}

/**
 * Checks that `bytes` are a prefix of the model's batches from `offset` on. Returns the last offset
 * of the final batch, which may be incomplete.
 */
function comparePrefix(bytes: Buffer, model: LogModel, offset: number): { last: number } {
  let last = -1
  let at = 0
  for (let i = model.indexOf(offset); at < bytes.length; i++) {
    const expected = model.batches[i]
    claim(expected !== undefined, () => `${bytes.length - at} bytes too many`)
    const length = Math.min(expected.bytes.length, bytes.length - at)
    const isEqual = bytes.compare(expected.bytes, 0, length, at, at + length) === 0
    claim(isEqual, () => `bytes of the batch at ${expected.base} differ`)
    at += length
    last = expected.last
  }
  return { last }
}

/**
 * Checks that a consumer with isolation.level=read_committed gets exactly the committed records.
 */
export function checkCommitted(log: Log, model: LogModel, offset: number): void {
  const stable = lastStableOffset(log)
  same('last stable offset', stable, model.lastStableOffset())
  const slice = log.read(offset, 1e6, { upTo: stable, minOneMessage: true })
  claim(slice !== 'OFFSET_OUT_OF_RANGE', () => `no offset ${offset}`)
  const bytes = collect(slice)
  const aborted = log.abortedTxns(offset, stable).sort((a, b) => a.firstOffset - b.firstOffset)
  const skipping = new Set<number>()
  const view = new BatchView(bytes)
  let i = model.indexOf(offset)
  for (let at = 0; at < bytes.length; at += view.sizeInBytes) {
    view.at(bytes, at)
    while (aborted[0] !== undefined && aborted[0].firstOffset <= view.lastOffset) {
      skipping.add(aborted.shift()!.producerId)
    }
    const batch = model.batches[i++]!
    same('batch of a committed read', view.baseOffset, batch.base)
    if (batch.marker === 'abort') skipping.delete(batch.producerId)
    // A consumer sees no records from a marker, or from a batch that compaction emptied.
    if (batch.marker !== undefined || batch.records.length === 0) continue
    const isShown = !view.isTransactional || !skipping.has(view.producerId)
    const isCommitted = batch.txn === undefined || batch.txn.outcome === 'commit'
    same(`the batch at ${batch.base} is shown to a committed reader`, isShown, isCommitted)
  }
}

export function lastStableOffset(log: Log): number {
  return Math.min(log.producers.firstUnstableOffset() ?? Infinity, log.writtenEndOffset)
}

export function checkTimes(log: Log, model: LogModel, target: number): void {
  const found = offsetForTimestamp(log, target, DECOMPRESSION)
  const expected = model.firstAt(target)
  same(`offset at time ${target}`, found?.offset, expected?.offset)
  same(`time at time ${target}`, found?.timestamp, expected?.timestamp)
  if (model.written < model.end) return
  const largest = maxTimestampOffset(log, DECOMPRESSION)
  if (largest === undefined) {
    // The largest timestamp may belong to a record that compaction removed.
    if (model.cleanedTo === 0) same('a record with a time', model.firstAt(0), undefined)
  } else if (largest.offset >= model.start) {
    same('first of the largest time', model.firstAt(largest.timestamp)?.offset, largest.offset)
    same('later times', model.firstAt(largest.timestamp + 1), undefined)
  }
}

/** Checks that the log's validation result for a batch matches the model's. */
export function checkVerdict(verdict: ProducerVerdict, expected: Judgement): void {
  const words = {
    INVALID_PRODUCER_EPOCH: 'epoch',
    OUT_OF_ORDER_SEQUENCE_NUMBER: 'sequence',
    INVALID_TXN_STATE: 'txn state',
    TRANSACTION_COORDINATOR_FENCED: 'fenced',
  } as const
  if (verdict.kind === 'duplicate') {
    const offset = typeof expected === 'string' ? expected : expected.lastOffset
    same('duplicate of', verdict.batch.lastOffset, offset)
    return
  }
  const found = verdict.kind === 'accepted' ? 'accepted' : words[verdict.error]
  same('verdict', found, expected)
}

/** Returns the first model that contains every batch of the log, or `models[0]` if none does. */
export function modelOf(log: Log, models: readonly [LogModel, ...LogModel[]]): LogModel {
  const isOf = (model: LogModel): boolean => {
    let isWhole = true
    log.forEachBatch(log.logStartOffset, (batch) => {
      const expected = model.batches[model.indexOf(batch.baseOffset)]
      isWhole = expected !== undefined && isSame(batch, expected)
      return isWhole
    })
    return isWhole
  }
  return models.length === 1 ? models[0] : (models.find(isOf) ?? models[0])
}

/**
 * Returns the base offsets of the batches left after a restart, and checks that each one was really
 * appended.
 */
export function basesLeft(log: Log, model: LogModel): Set<number> {
  const left = new Set<number>()
  log.forEachBatch(log.logStartOffset, (batch) => {
    const expected = model.batches[model.indexOf(batch.baseOffset)]
    claim(expected !== undefined && isSame(batch, expected), () => `found ${placeOf(batch)}`)
    claim(!left.has(expected.base), () => `the batch at ${expected.base} is there twice`)
    left.add(expected.base)
  })
  return left
}

/** A read whose bytes are consumed later, as with a slow consumer. */
export interface HeldRead {
  readonly slice: LogSlice
  readonly bytes: Buffer
  readonly hasFileBudget: boolean
}

export function hold(log: Log, offset: number, hasFileBudget: boolean): HeldRead | undefined {
  const now = log.read(offset, 5000, { minOneMessage: true })
  if (now === 'OFFSET_OUT_OF_RANGE') return undefined
  const bytes = collect(now)
  const slice = log.read(offset, 5000, { minOneMessage: true })
  return slice === 'OFFSET_OUT_OF_RANGE' ? undefined : { slice, bytes, hasFileBudget }
}

/** At its budget of open files, a log may close a deleted segment's file. The read then fails. */
export function checkHeld({ slice, bytes, hasFileBudget }: HeldRead): void {
  try {
    claim(collect(slice).equals(bytes), () => 'the bytes of a read in flight changed')
  } catch (error) {
    if (!hasFileBudget || !/was closed before its records were sent/.test(error.message))
      throw error
  }
}

function isSame(batch: BatchView, expected: ModelBatch): boolean {
  const { bytes } = expected
  return bytes.compare(batch.buffer, batch.start, batch.start + bytes.length) === 0
}

function placeOf(batch: BatchView): string {
  return `a batch of ${batch.sizeInBytes} bytes at ${batch.baseOffset}-${batch.lastOffset}`
}
