// Picks random steps, offsets, batches and settings for the randomized log test. Most choices are
// valid and some are not. They depend only on the model, never on the log under test.
import { type Random, randomBelow } from '../../../base/random.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { dataBatch } from './log-batches.ts'
import { LIMITS } from './log-kit.ts'
import { follow, type LogModel, type ModelBatch } from './log-model.ts'

const PRODUCERS = 5

const WEIGHTS = {
  append: 30,
  mark: 6,
  flush: 14,
  sync: 4,
  read: 12,
  readCommitted: 5,
  byTime: 4,
  byEpoch: 2,
  holdRead: 3,
  releaseRead: 3,
  raiseEpoch: 2,
  truncate: 2,
  startOver: 0.3,
  deleteRecords: 2,
  roll: 2,
  retain: 2,
  compact: 2,
  configure: 2,
  pass: 4,
  expire: 1,
  cleanRestart: 1.5,
  crash: 1.5,
} as const

export type Step = keyof typeof WEIGHTS

const TOTAL_WEIGHT = Object.values(WEIGHTS).reduce((sum, weight) => sum + weight, 0)
/** Steps that can change only the last few batches of the log. */
export const QUIET: ReadonlySet<Step> = new Set<Step>([
  'append',
  'mark',
  'flush',
  'sync',
  'read',
  'readCommitted',
  'byTime',
  'byEpoch',
  'holdRead',
  'releaseRead',
  'raiseEpoch',
  'configure',
  'expire',
])
export function drawnStep(random: Random): Step {
  let dice = random.float() * TOTAL_WEIGHT
  for (const [name, weight] of Object.entries(WEIGHTS)) {
    dice -= weight
    if (dice < 0) return name as Step
  }
  return 'append'
}

export function drawn<T>(random: Random, ...values: readonly T[]): T {
  return values[randomBelow(random, values.length)]!
}

export function drawnLimits(
  random: Random,
  { isCompacted, hourMs }: { readonly isCompacted: boolean; readonly hourMs: number },
): LogLimits {
  const some = <T>(...values: readonly T[]): T => drawn(random, ...values)
  return {
    ...LIMITS,
    segmentBytes: some(600, 3000, 20_000, 100_000),
    segmentMs: some(5000, LIMITS.segmentMs, LIMITS.segmentMs),
    segmentJitterMs: some(0, 1000),
    segmentIndexBytes: some(LIMITS.segmentIndexBytes, 60),
    indexIntervalBytes: some(0, 200, 4096),
    flushMessages: some(Infinity, Infinity, 1, 7),
    flushMs: some(Infinity, Infinity, 500),
    fileDeleteDelayMs: some(0, 1000, 60_000),
    preallocate: some(false, false, true),
    deletes: some(true, !isCompacted, false),
    retentionBytes: some(Infinity, 4000, 30_000),
    retentionMs: some(Infinity, 60_000, hourMs),
  }
}

/** Returns an offset that is usually inside a batch and sometimes out of range. */
export function drawnOffset(random: Random, model: LogModel): number {
  if (randomBelow(random, 10) === 0) return model.start - 1 + randomBelow(random, 3)
  if (randomBelow(random, 10) === 0) return Math.max(0, model.end - 1 + randomBelow(random, 3))
  const first = model.indexOf(model.start)
  const batch = model.batches[first + randomBelow(random, model.batches.length - first)]
  if (batch === undefined) return model.end
  return Math.max(model.start, batch.base + randomBelow(random, batch.last - batch.base + 1))
}

export function drawnProducer(random: Random): number {
  return 1 + randomBelow(random, PRODUCERS)
}

export interface Place {
  readonly epoch: number
  readonly now: number
  readonly isCompacted: boolean
}

/**
 * Returns a batch without a producer ID, a producer's next batch, a retry, or a batch that must be
 * rejected.
 */
export function drawnBatch(
  random: Random,
  model: LogModel,
  { epoch: leaderEpoch, now, isCompacted }: Place,
): ModelBatch {
  const place = {
    // A follower of a compacted log gets offsets with gaps.
    base: model.end + (randomBelow(random, 25) === 0 ? randomBelow(random, 20) : 0),
    epoch: leaderEpoch,
    timestamp: now + randomBelow(random, 50) - 10,
    // A topic may have accepted records without keys before compaction was enabled.
    isKeyed: isCompacted && randomBelow(random, 10) > 0,
  }
  if (randomBelow(random, 3) === 0) return dataBatch(random, place)
  const id = drawnProducer(random)
  const known = model.producers.get(id)
  const kind = randomBelow(random, 12)
  const sent = known?.sent[randomBelow(random, known.sent.length)]
  const isOpen = known?.open !== undefined
  const isTransactional =
    randomBelow(random, 8) === 0 ? !isOpen : isOpen || randomBelow(random, 3) === 0
  let epoch = known?.epoch ?? randomBelow(random, 3)
  const newest = known?.sent.at(-1)
  let firstSequence = newest === undefined ? 0 : follow(newest.lastSequence, 1)
  const isAnyones = known === undefined && randomBelow(random, 3) === 0
  if (isAnyones) firstSequence = 0x7fff_ffff - randomBelow(random, 9)
  let count: number | undefined
  if (kind === 0 && sent !== undefined) {
    firstSequence = sent.firstSequence
    count = 1 + countBetween(sent.firstSequence, sent.lastSequence)
  } else if (kind === 1) firstSequence = follow(firstSequence, 1 + randomBelow(random, 3))
  else if (kind === 2) epoch = Math.max(0, epoch - 1)
  else if (kind === 3) {
    epoch++
    firstSequence = randomBelow(random, 3) === 0 ? 1 : 0
  }
  const producer = { id, epoch, firstSequence, isTransactional }
  return dataBatch(random, { ...place, producer, ...(count === undefined ? {} : { count }) })
}

function countBetween(first: number, last: number): number {
  return last >= first ? last - first : last + 0x8000_0000 - first
}
