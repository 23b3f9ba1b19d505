import { describe, expect, test, vi } from 'vitest'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  BASE_TIMESTAMP_AT,
  BatchView,
  CRC_AT,
  RECORD_BATCH_OVERHEAD,
} from '../../../protocol/records/batch.ts'
import { type BatchFields, buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { decodeRecords } from '../../../protocol/records/decode.ts'
import { Partition } from '../../../src/broker/partition/partition.ts'
import { lacksReplicas, type PartitionSettings } from '../../../src/broker/partition/settings.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { Log } from '../../../storage/log/log.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import { COMPACTION } from '../../storage/log/log-kit.ts'
import { partitionOn } from './partition-kit.ts'
import { fullTest } from '../../support/full-test.ts'

const NOW = 1_700_000_000_000
const codecs = new Codecs()

const SETTINGS: PartitionSettings = {
  maxMessageBytes: 1000,
  compacted: false,
  compaction: COMPACTION,
  deletes: true,
  logAppendTime: false,
  timestampBeforeMaxMs: Infinity,
  timestampAfterMaxMs: 3_600_000,
  targetCodec: -1,
  targetLevel: undefined,
  minInsyncReplicas: 1,
  segmentBytes: 1 << 20,
  validateRecords: true,
  decompressedMaxBytes: 1 << 20,
  decompressedRecordMaxBytes: 2_147_483_639,
}

/** If `stopped` is given, the new partition reopens its files. */
function openPartition(settings: Partial<PartitionSettings> = {}, stopped?: Partition): Partition {
  const clock = new VirtualClock(NOW)
  const log = Log.open({
    fs:
      stopped?.log.context().fs ??
      new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() }),
    directory: '/data/t-0',
    clock,
    random: seededRandom(1),
    tail: new TailCache(1 << 20),
    limits: {
      segmentBytes: 1 << 20,
      segmentMs: Infinity,
      segmentJitterMs: 0,
      segmentIndexBytes: 1 << 20,
      indexIntervalBytes: 4096,
      flushMessages: Infinity,
      flushMs: Infinity,
      fileDeleteDelayMs: 0,
      preallocate: false,
      deletes: true,
      retentionBytes: Infinity,
      retentionMs: Infinity,
    },
    producerIdExpirationMs: 86_400_000,
    cleanShutdown: true,
    recoveryPoint: 0,
    logStartOffset: 0,
  })
  const identity = { topic: 't', topicId: 'AAAAAAAAAAAAAAAAAAAABQ', index: 0 }
  const surroundings = {
    leaderEpoch: 3,
    settings: { ...SETTINGS, ...settings },
    codecs,
    now: () => clock.now(),
    onError: (error: unknown) => {
      throw error
    },
    fenced: () => undefined,
  }
  return new Partition(identity, log, surroundings)
}

function batchOf(count: number, fields: BatchFields = {}, key: string | null = 'k'): Buffer {
  const records = Array.from({ length: count }, (_, i) => ({
    timestamp: NOW + i,
    key: key === null ? null : Buffer.from(key),
    value: Buffer.from(`value ${i}`),
  }))
  return buildBatch(records, fields, codecs)
}

function append(partition: Partition, bytes: Uint8Array, version = 13) {
  return partition.append({ bytes, version, origin: 'client' })
}

function written(partition: Partition): BatchView[] {
  expect(partition.log.flushWrites()).toBeUndefined()
  partition.settle()
  const read = partition.read({
    offset: 0,
    maxBytes: 1 << 20,
    minOneMessage: true,
    isolation: 'read_uncommitted',
  })
  const bytes = Buffer.concat((read.records?.parts ?? []) as Uint8Array[])
  read.records?.release()
  const batches: BatchView[] = []
  for (let at = 0; at < bytes.length; at += batches.at(-1)!.sizeInBytes) {
    batches.push(new BatchView(bytes, at))
  }
  return batches
}

describe('fields that the leader sets', () => {
  test('assigns consecutive offsets and the leader epoch, and keeps the CRC valid', () => {
    const partition = openPartition()
    expect(append(partition, batchOf(2))).toMatchObject({
      errorCode: 0,
      baseOffset: 0,
      lastOffset: 1,
    })
    expect(append(partition, batchOf(3))).toMatchObject({
      baseOffset: 2,
      lastOffset: 4,
      logAppendTimeMs: -1,
    })
    const batches = written(partition)
    expect(batches.map((batch) => batch.baseOffset)).toEqual([0, 2])
    expect(batches.map((batch) => batch.partitionLeaderEpoch)).toEqual([3, 3])
    expect(batches.every((batch) => batch.verifyCrc())).toBe(true)
    expect(partition.highWatermark).toBe(5)
  })

  test("LogAppendTime sets the broker's time and recomputes the CRC", () => {
    const partition = openPartition({ logAppendTime: true })
    expect(append(partition, batchOf(1)).logAppendTimeMs).toBe(NOW)
    const [batch] = written(partition)
    expect(batch).toMatchObject({ isLogAppendTime: true, maxTimestamp: NOW })
    expect(batch!.verifyCrc()).toBe(true)
  })

  test("recompresses records with the topic's codec", () => {
    const partition = openPartition({ targetCodec: 1 })
    append(partition, batchOf(3, { codec: 0 }))
    const [batch] = written(partition)
    expect(batch!.codec).toBe(1)
    const records = decodeRecords(batch!.buffer, codecs, 1 << 20, batch!.start)
    expect(Array.isArray(records) && records.map((record) => String(record.value))).toEqual([
      'value 0',
      'value 1',
      'value 2',
    ])
  })
})

describe('the leader rejects', () => {
  test.each([
    ['no batch at all', new Uint8Array(0), errors.INVALID_RECORD],
    ['a truncated batch', batchOf(1).subarray(0, 60), errors.INVALID_RECORD],
    ['two batches', Buffer.concat([batchOf(1), batchOf(1)]), errors.INVALID_RECORD],
    [
      'a control batch',
      batchOf(1, { control: true, producerId: 5, producerEpoch: 0, baseSequence: 0 }),
      errors.INVALID_RECORD,
    ],
    ['a nonzero base offset', batchOf(1, { baseOffset: 7 }), errors.INVALID_RECORD],
    [
      'a producer id without a sequence',
      batchOf(1, { producerId: 5, producerEpoch: 0, baseSequence: -1 }),
      errors.INVALID_RECORD,
    ],
    ['more bytes than max.message.bytes', batchOf(60), errors.MESSAGE_TOO_LARGE],
  ])('%s', (_, bytes, code) => {
    const partition = openPartition()
    expect(append(partition, bytes).errorCode).toBe(code)
    expect(partition.log.logEndOffset).toBe(0)
  })

  test('a flipped bit', () => {
    const bytes = batchOf(1)
    bytes[bytes.length - 1]! ^= 1
    expect(append(openPartition(), bytes).errorCode).toBe(errors.CORRUPT_MESSAGE)
  })

  test('magic 1', () => {
    const bytes = batchOf(1)
    bytes[16] = 1
    expect(append(openPartition(), bytes).errorCode).toBe(errors.INVALID_RECORD)
  })

  test('zstd before version 7', () => {
    const bytes = batchOf(1, { codec: 4 })
    expect(append(openPartition(), bytes, 6).errorCode).toBe(errors.UNSUPPORTED_COMPRESSION_TYPE)
    expect(append(openPartition(), bytes, 7).errorCode).toBe(errors.NONE)
  })

  test('records without keys on a compacted topic, and reports each index', () => {
    const result = append(openPartition({ compacted: true }), batchOf(2, {}, null))
    expect(result.errorCode).toBe(errors.INVALID_RECORD)
    expect(result.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([0, 1])
    expect(result.logStartOffset).toBe(0)
  })

  test('records without keys on a compacted topic, even with record validation off', () => {
    const partition = openPartition({ compacted: true, validateRecords: false })
    expect(append(partition, batchOf(1, {}, null)).errorCode).toBe(errors.INVALID_RECORD)
    expect(append(partition, batchOf(1)).errorCode).toBe(errors.NONE)
  })

  for (const codec of [0, 1, 2, 3, 4]) {
    test(`a record larger than max.decompressed.message.bytes, with codec ${codec}`, () => {
      const partition = openPartition({ decompressedRecordMaxBytes: 106 })
      // Attributes, two deltas, key length, a two-byte value length and header count take 7 bytes,
      // plus a value of up to 100.
      const bytes = (value: number): Buffer =>
        buildBatch([{ timestamp: NOW, key: null, value: Buffer.alloc(value) }], { codec }, codecs)
      expect(append(partition, bytes(99)).errorCode).toBe(errors.NONE)
      const expected = codec === 0 ? errors.NONE : errors.INVALID_RECORD
      expect(append(partition, bytes(100)).errorCode).toBe(expected)
    })
  }

  test('a timestamp too far in the future', () => {
    const bytes = buildBatch([{ timestamp: NOW + 3_600_001, key: null, value: null }])
    const result = append(openPartition(), bytes)
    expect(result.errorCode).toBe(errors.INVALID_TIMESTAMP)
    expect(result.recordErrors).toHaveLength(1)
  })
})

test('a timestamp that cannot be re-encoded fails its batch but not the partition', () => {
  const partition = openPartition({ targetCodec: 3 })
  const bytes = batchOf(2)
  const batch = new BatchView(bytes)
  bytes.writeBigInt64BE(-(2n ** 60n), BASE_TIMESTAMP_AT)
  bytes.writeUInt32BE(batch.computeCrc(), CRC_AT)
  expect(append(partition, bytes).errorCode).toBe(errors.UNKNOWN_SERVER_ERROR)
  expect(append(partition, batchOf(2))).toMatchObject({ errorCode: errors.NONE, baseOffset: 0 })
})

test('acks=all requires min.insync.replicas, capped at the replication factor', () => {
  const lacking = (replicas: number[], isr: number[], minInsyncReplicas: number): boolean =>
    lacksReplicas({ replicas, isr }, { ...SETTINGS, minInsyncReplicas })
  expect(lacking([1], [1], 2)).toBe(false)
  expect(lacking([1, 2, 3], [1], 2)).toBe(true)
  expect(lacking([1, 2, 3], [1, 3], 2)).toBe(false)
  expect(lacking([1, 2], [1], 5)).toBe(true)
  expect(lacking([1, 2], [1, 2], 5)).toBe(false)
})

describe('idempotent producers', () => {
  const fields = (baseSequence: number, producerEpoch = 0): BatchFields => ({
    producerId: 9,
    producerEpoch,
    baseSequence,
  })

  test('a retry of one of the last five batches gets its original offset and is not appended', () => {
    const partition = openPartition()
    for (let i = 0; i < 5; i++) append(partition, batchOf(2, fields(i * 2)))
    expect(append(partition, batchOf(2, fields(2)))).toMatchObject({
      errorCode: 0,
      baseOffset: 2,
      lastOffset: 3,
    })
    expect(partition.log.logEndOffset).toBe(10)
  })

  describe("after a restart, which restores only the last batch's metadata", () => {
    function restarted(partition: Partition): Partition {
      expect(partition.log.close()).toBeUndefined()
      return openPartition({}, partition)
    }

    function appendOthers(partition: Partition, count: number): void {
      for (let i = 0; i < count; i++) append(partition, batchOf(1))
    }

    // librdkafka would count up from a base offset of -1 and report offsets 0, 1, 2 and so on.
    test.each([0, 1, 150])(
      'earlier batches get their original offsets, %i batches apart',
      (between) => {
        const before = openPartition()
        before.log.configure({ ...before.log.limits, segmentBytes: 4000 })
        const offsets = [0, 3, 6, 9, 12].map((sequence) => {
          append(before, batchOf(3, { ...fields(sequence), producerId: 10 }))
          const { baseOffset, lastOffset } = append(before, batchOf(3, fields(sequence)))
          append(before, batchOf(3, { ...fields(sequence), producerId: 11 }))
          appendOthers(before, between)
          return { errorCode: errors.NONE, baseOffset, lastOffset }
        })
        const partition = restarted(before)
        const again = [0, 3, 6, 9, 12].map((at) => append(partition, batchOf(3, fields(at))))
        expect(again).toMatchObject(offsets)
        expect(partition.log.logEndOffset).toBe(before.log.logEndOffset)
      },
    )

    test('a batch that was never appended is not acknowledged', () => {
      const before = openPartition()
      appendOthers(before, 40)
      // The first batch reached a broker that was not yet the leader, and an unknown producer may
      // start at any sequence.
      append(before, batchOf(3, fields(3)))
      const again = append(restarted(before), batchOf(3, fields(0)))
      expect(again.errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
    })

    fullTest(
      'bounds the search and rejects a batch far back in the log, as Apache Kafka does',
      () => {
        const before = openPartition()
        append(before, batchOf(3, fields(0)))
        appendOthers(before, 20_000)
        append(before, batchOf(3, fields(3)))
        const again = append(restarted(before), batchOf(3, fields(0)))
        expect(again.errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
      },
    )

    test.each(['retention', 'compaction'])('rejects a batch that %s may have removed', (by) => {
      const before = openPartition()
      if (by === 'retention') before.log.truncateFullyAndStartAt(3)
      const kept = batchOf(3, fields(3))
      new BatchView(kept).setBaseOffset(3)
      before.log.append(kept, 0, kept.length, 3)
      const again = append(restarted(before), batchOf(3, fields(0)))
      expect(again.errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
    })

    test('rejects a batch that is older than the last five', () => {
      const before = openPartition()
      for (let sequence = 0; sequence < 6; sequence++) append(before, batchOf(1, fields(sequence)))
      const partition = restarted(before)
      const again = [0, 1].map((at) => append(partition, batchOf(1, fields(at))).errorCode)
      expect(again).toEqual([errors.OUT_OF_ORDER_SEQUENCE_NUMBER, errors.NONE])
    })

    test('counts batches that were appended after the restart among the last five', () => {
      const before = openPartition()
      for (const sequence of [0, 1, 2]) append(before, batchOf(1, fields(sequence)))
      const partition = restarted(before)
      for (const sequence of [3, 4, 5]) append(partition, batchOf(1, fields(sequence)))
      const again = [0, 1].map((at) => append(partition, batchOf(1, fields(at))).errorCode)
      expect(again).toEqual([errors.OUT_OF_ORDER_SEQUENCE_NUMBER, errors.NONE])
    })

    describe.each([
      ['unchanged', {}],
      ['stamped with the append time', { logAppendTime: true }],
      ['recompressed', { targetCodec: 1 }],
    ])('with batches that are stored %s', (_, settings) => {
      const record = (value: string, sequence: number, timestamp = NOW): Uint8Array =>
        buildBatch([{ timestamp, key: null, value: Buffer.from(value) }], fields(sequence), codecs)

      function afterThree(): Partition {
        const before = openPartition(settings)
        for (const sequence of [0, 1, 2]) append(before, record('old', sequence))
        expect(before.log.close()).toBeUndefined()
        return openPartition(settings, before)
      }

      test('acknowledges a retry with its original offset', () => {
        const retry = append(afterThree(), record('old', 1))
        expect(retry).toMatchObject({ errorCode: errors.NONE, baseOffset: 1 })
      })

      // franz-go starts again at sequence 0 after PurgeTopicsFromProducing.
      test('rejects other records that reuse a sequence number', () => {
        const partition = afterThree()
        const sent = [record('new', 0), record('new', 1), record('longer', 1)]
        for (const batch of sent) {
          expect(append(partition, batch).errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
        }
      })
    })

    test('rejects the same value with another timestamp', () => {
      const record = (sequence: number, timestamp: number): Uint8Array =>
        buildBatch([{ timestamp, key: null, value: Buffer.from('tick') }], fields(sequence), codecs)
      const before = openPartition()
      for (const sequence of [0, 1]) append(before, record(sequence, NOW))
      const again = append(restarted(before), record(0, NOW + 1))
      expect(again.errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
    })
  })

  test('rejects a sequence gap and an old epoch', () => {
    const partition = openPartition()
    append(partition, batchOf(1, fields(0, 1)))
    expect(append(partition, batchOf(1, fields(5, 1))).errorCode).toBe(
      errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
    )
    expect(append(partition, batchOf(1, fields(1, 0))).errorCode).toBe(
      errors.INVALID_PRODUCER_EPOCH,
    )
    expect(partition.log.logEndOffset).toBe(1)
  })
})

test('compression.type applies even if record validation is off', () => {
  const partition = openPartition({ validateRecords: false, targetCodec: 1 })
  const bytes = buildBatch([{ timestamp: NOW, key: null, value: Buffer.from('value') }])
  partition.append({ bytes, version: 9, origin: 'client' })
  partition.log.flushWrites()
  const stored: number[] = []
  partition.log.forEachBatch(0, ({ codec }) => void stored.push(codec))
  expect(stored).toEqual([1])
})

test('rejects a batch that is larger than a segment', () => {
  const { length } = batchOf(2)
  const codeWith = (segmentBytes) => append(openPartition({ segmentBytes }), batchOf(2)).errorCode
  expect([length, length - 1].map(codeWith)).toEqual([errors.NONE, errors.RECORD_LIST_TOO_LARGE])
})

test('returns the log start offset with INVALID_RECORD', () => {
  const batch = batchOf(1, { producerId: 1, producerEpoch: 0, baseSequence: -1 })
  expect(append(openPartition(), batch)).toMatchObject({
    errorCode: errors.INVALID_RECORD,
    logStartOffset: 0,
  })
})

test('reports a failed read during an append, and keeps the partition online', () => {
  const onError = vi.fn()
  const partition = partitionOn(openPartition().log, { onError })
  const failure = new LogFailure('/data/t-0', 'read', new Error('EIO'))
  vi.spyOn(partition.log.producers, 'validate').mockThrowOnce(failure)
  expect(append(partition, batchOf(1)).errorCode).toBe(errors.KAFKA_STORAGE_ERROR)
  expect(onError.mock.calls).toEqual([[failure]])
  expect(append(partition, batchOf(1)).errorCode).toBe(errors.NONE)
})

test.each([
  [true, NOW + 1],
  [false, NOW + 50],
])(
  'corrects the largest timestamp only if records are validated: %s',
  (validateRecords, stored) => {
    const partition = openPartition({ validateRecords })
    const bytes = batchOf(2)
    new BatchView(bytes).setMaxTimestamp(NOW + 50, false)
    append(partition, bytes)
    expect(written(partition)[0]!.maxTimestamp).toBe(stored)
  },
)

test("does not recompress a batch that has the topic's codec", () => {
  const partition = openPartition({ targetCodec: 1, targetLevel: 9 })
  const bytes = batchOf(20, { codec: 1, level: 1 })
  const compressed = Buffer.from(bytes.subarray(RECORD_BATCH_OVERHEAD))
  append(partition, bytes)
  expect(written(partition)[0]!.buffer.subarray(RECORD_BATCH_OVERHEAD)).toEqual(compressed)
})

test.each([true, false])('reports a failed read unless its disk went offline: %s', (isOffline) => {
  const onError = vi.fn()
  const partition = partitionOn(openPartition().log, { onError, diskFailed: () => isOffline })
  const failure = new LogFailure('/data/t-0', 'read', new Error('EIO'))
  expect(partition.guardRead(vi.fn().mockThrow(failure), Number)).toBe(errors.KAFKA_STORAGE_ERROR)
  expect(onError.mock.calls).toEqual(isOffline ? [] : [[failure]])
})
