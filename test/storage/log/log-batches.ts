// Generates batches of every kind for the randomized log test. Records are encoded and compressed
// once for all runs. Each append only fills in the header of a copy, which makes a million appends
// affordable.
import { type Random, randomBelow, seededRandom } from '../../../base/random.ts'
import {
  ATTRIBUTES_AT,
  BASE_SEQUENCE_AT,
  BASE_TIMESTAMP_AT,
  BatchView,
  CRC_AT,
  LEADER_EPOCH_AT,
  LOG_APPEND_TIME_BIT,
  MAX_TIMESTAMP_AT,
  PRODUCER_EPOCH_AT,
  PRODUCER_ID_AT,
  TRANSACTIONAL_BIT,
} from '../../../protocol/records/batch.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { CONTROL_TYPES, buildControlBatch } from '../../../protocol/records/control.ts'
import { putInt16, putInt32, putInt64 } from '../../../protocol/records/int.ts'
import type { ModelBatch, ModelRecord } from './log-model.ts'

/**
 * The number of batch templates per codec. They share few keys, so that compaction has work to do.
 */
const BATCHES_OF_A_CODEC = 60
const KEYS = 12

interface Pattern {
  readonly bytes: Buffer
  readonly records: readonly ModelRecord[]
  readonly largestDelta: number
  readonly isKeyed: boolean
  readonly hasTimes: boolean
}

export interface BatchChoice {
  readonly base: number
  readonly epoch: number
  readonly timestamp: number
  /** If true, every record has a key, as a compacted topic requires. */
  readonly isKeyed: boolean
  readonly producer?: {
    readonly id: number
    readonly epoch: number
    readonly firstSequence: number
    readonly isTransactional: boolean
  }
  /** The number of records. A retried batch must have as many as the original. */
  readonly count?: number
}

let patterns: readonly Pattern[] | undefined

export function dataBatch(random: Random, choice: BatchChoice): ModelBatch {
  const { base, epoch, producer } = choice
  const pattern = chosen(random, choice)
  const isAppendTime = pattern.hasTimes && randomBelow(random, 12) === 0
  const baseTimestamp = pattern.hasTimes ? choice.timestamp : -1
  const maxTimestamp = baseTimestamp + (isAppendTime ? 30 : pattern.largestDelta)
  const bytes = Buffer.from(pattern.bytes)
  const isTransactional = producer?.isTransactional === true
  putInt64(bytes, 0, base)
  putInt32(bytes, LEADER_EPOCH_AT, epoch)
  let attributes = bytes[ATTRIBUTES_AT + 1]!
  if (isAppendTime) attributes |= LOG_APPEND_TIME_BIT
  if (isTransactional) attributes |= TRANSACTIONAL_BIT
  putInt16(bytes, ATTRIBUTES_AT, attributes)
  putInt64(bytes, BASE_TIMESTAMP_AT, baseTimestamp)
  putInt64(bytes, MAX_TIMESTAMP_AT, maxTimestamp)
  putInt64(bytes, PRODUCER_ID_AT, producer?.id ?? -1)
  putInt16(bytes, PRODUCER_EPOCH_AT, producer?.epoch ?? -1)
  putInt32(bytes, BASE_SEQUENCE_AT, producer?.firstSequence ?? -1)
  putInt32(bytes, CRC_AT, new BatchView(bytes).computeCrc())
  return {
    base,
    last: base + pattern.records.length - 1,
    bytes,
    records: pattern.records,
    epoch,
    baseTimestamp,
    maxTimestamp,
    isAppendTime,
    producerId: producer?.id ?? -1,
    producerEpoch: producer?.epoch ?? -1,
    firstSequence: producer?.firstSequence ?? -1,
    isTransactional,
    marker: undefined,
    coordinatorEpoch: -1,
  }
}

export interface MarkerChoice {
  readonly base: number
  readonly epoch: number
  readonly timestamp: number
  readonly producerId: number
  readonly producerEpoch: number
  readonly marker: 'commit' | 'abort'
  readonly coordinatorEpoch: number
}

export function markerBatch(choice: MarkerChoice): ModelBatch {
  const { base, epoch, timestamp, producerId, producerEpoch, marker, coordinatorEpoch } = choice
  const value = Buffer.alloc(6)
  value.writeInt32BE(coordinatorEpoch, 2)
  const type = CONTROL_TYPES[marker]
  const fields = { baseOffset: base, partitionLeaderEpoch: epoch, producerId, producerEpoch }
  return {
    base,
    last: base,
    bytes: buildControlBatch([{ type, value }], timestamp, { ...fields, transactional: true }),
    records: [{ offsetDelta: 0, timestampDelta: 0, key: null, value: null }],
    epoch,
    baseTimestamp: timestamp,
    maxTimestamp: timestamp,
    isAppendTime: false,
    producerId,
    producerEpoch,
    firstSequence: -1,
    isTransactional: true,
    marker,
    coordinatorEpoch,
  }
}

function chosen(random: Random, { isKeyed, count }: BatchChoice): Pattern {
  patterns ??= makePatterns()
  for (;;) {
    const pattern = patterns[randomBelow(random, patterns.length)]!
    if (isKeyed && !pattern.isKeyed) continue
    if (count === undefined || pattern.records.length === count) return pattern
  }
}

/**
 * Builds the batch templates, which are the same for every seed. A few have no timestamps, like
 * batches from clients that do not set them.
 */
function makePatterns(): Pattern[] {
  const random = seededRandom(5)
  const codecs = new Codecs()
  const made: Pattern[] = []
  for (let i = 0; i < BATCHES_OF_A_CODEC * 5; i++) {
    const isKeyed = i % 3 !== 0
    const hasTimes = i % 20 !== 19
    const count = 1 + randomBelow(random, 5)
    const size = [20, 60, 200, 2500][randomBelow(random, 4)]!
    const records = Array.from({ length: count }, (_, offsetDelta) => ({
      offsetDelta,
      // The first record has the base timestamp. Later records may be older.
      timestampDelta: hasTimes && offsetDelta > 0 ? randomBelow(random, 30) - 8 : 0,
      key: isKeyed ? `key-${randomBelow(random, KEYS)}` : null,
      value:
        isKeyed && randomBelow(random, 4) === 0
          ? null
          : `${i}-${offsetDelta}-`.padEnd(randomBelow(random, size), 'x'),
    }))
    const bytes = buildBatch(
      records.map(({ timestampDelta, key, value }) => ({
        timestamp: timestampDelta,
        key: key === null ? null : Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
      })),
      { codec: Math.floor(i / BATCHES_OF_A_CODEC) },
      codecs,
    )
    const largestDelta = Math.max(...records.map(({ timestampDelta }) => timestampDelta))
    made.push({ bytes, records, largestDelta, isKeyed, hasTimes })
  }
  return made
}
