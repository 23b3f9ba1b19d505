// Tests that the cost of an operation at the tail does not depend on the size of the log, by
// counting file operations and segment accesses with 10 and with 400 segments. Also tests that
// unused indexes are evicted from memory.
import { expect, test, vi } from 'vitest'
import { buildControlBatch } from '../../../protocol/records/control.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import { maxTimestampOffset } from './searches.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { Segment } from '../../../storage/segment/segment.ts'
import { batchesIn, collect, LogKit, NOW } from './log-kit.ts'
import { sampleOf } from '../../support/sample.ts'

const ROOMY = { text: 'x'.repeat(300) }

/** Creates a synced log of `segments` one-batch segments, with nothing in the tail cache. */
function logOf(segments: number, indexBytes = Infinity) {
  const kit = new LogKit({ segmentBytes: 400, indexIntervalBytes: 1 }, 0)
  const fs = new FaultyFileSystem(kit.memory)
  kit.fs = fs
  const shared = logShared(fs, { indexBytes })
  const log = kit.open({ cleanShutdown: false, shared })
  for (let i = 0; i < segments; i++) {
    kit.append(1, { ...ROOMY, producerId: 7, producerEpoch: 0, baseSequence: i })
    log.flushWrites()
    kit.clock.settle()
  }
  log.sync()
  expect(log.segmentCount).toBe(segments)
  return { kit, fs, log, shared }
}

/** Counts how often segments are checked for a pending sync, and the file operations. */
function costOf(segments: number, work: (place: ReturnType<typeof logOf>) => void) {
  const place = logOf(segments)
  // Warm up once, so that one-time lookups that are then cached do not count.
  work(place)
  const request = vi.spyOn(Segment.prototype, 'hasUnsyncedBytes', 'get')
  place.fs.operations.length = 0
  work(place)
  const looked = request.mock.calls.length
  request.mockRestore()
  return { looked, operations: place.fs.operations.map(({ kind }) => kind) }
}

const TAIL_WORK: [string, (place: ReturnType<typeof logOf>) => void][] = [
  [
    'a read',
    ({ log }) => {
      const end = log.writtenEndOffset
      expect(batchesIn(collect(log.read(end - 1, 1e6, {})))).toEqual([[end - 1, end - 1]])
      expect(log.abortedTxns(end - 1, end)).toEqual([])
    },
  ],
  [
    'an append with a roll and a sync',
    ({ kit, log }) => {
      kit.append(1, ROOMY)
      expect(log.sync()).toBeUndefined()
      kit.clock.settle()
    },
  ],
  [
    'a background sync',
    ({ kit, log }) => {
      kit.append(1, ROOMY)
      log.syncLater((failure) => expect(failure).toBeUndefined())
      kit.clock.settle()
    },
  ],
  [
    'a walk over the last batch, and the size',
    ({ log }) => {
      expect(log.forEachBatch(log.logEndOffset - 1, () => true)).toBe(log.writtenEndOffset)
      expect(log.sizeInBytes()).toBeGreaterThan(0)
    },
  ],
]

test.each(sampleOf(TAIL_WORK, 2))(
  '%s at the tail costs the same with 10 and with 400 segments',
  (_, work) => {
    const small = costOf(10, work)
    const large = costOf(400, work)
    expect(large).toEqual(small)
    expect(small.looked).toBeLessThan(20)
  },
)

test('the log size equals the sum of its segments across rolls, deletions and truncations', () => {
  const { kit, log } = logOf(12)
  const sum = () => [...log.segments()].reduce((bytes, { size }) => bytes + size, 0)
  expect(log.sizeInBytes()).toBe(sum())
  kit.append(1, ROOMY)
  kit.append(1, ROOMY)
  expect(log.sizeInBytes()).toBe(sum())
  log.flushWrites()
  log.deleteRecordsBefore(4)
  expect(log.sizeInBytes()).toBe(sum())
  log.truncateTo(9)
  expect(log.sizeInBytes()).toBe(sum())
  kit.append(1, ROOMY)
  log.flushWrites()
  expect(log.sizeInBytes()).toBe(sum())
  log.truncateFullyAndStartAt(50)
  expect(log.sizeInBytes()).toBe(0)
})

test('a sync after a truncation covers the newly appended batches', () => {
  const { kit, log } = logOf(12)
  log.truncateTo(5)
  kit.append(1, ROOMY)
  kit.append(1, ROOMY)
  expect(log.sync()).toBeUndefined()
  kit.memory.crash()
  expect(kit.open({ cleanShutdown: false }).logEndOffset).toBe(7)
})

test('indexes of sealed segments stay within their memory budget, and reads stay correct', () => {
  const { fs, log, shared } = logOf(40, 600)
  for (let round = 0; round < 2; round++) {
    for (let offset = 0; offset < 40; offset++) {
      const [first] = batchesIn(collect(log.read(offset, 1, { minOneMessage: true })))
      expect(first).toEqual([offset, offset])
      log.segments().at(log.segments().floor(offset))!.indexes()
      expect(shared.indexes.bytes).toBeLessThanOrEqual(600)
    }
  }
  const reread = fs.operations.filter(
    ({ kind, path }) => kind === 'open' && path.endsWith('.index'),
  )
  expect(reread.length).toBeGreaterThan(40)
})

/** Creates six aborted one-batch transactions, with a roll after about every second one. */
function abortedLog(indexBytes = Infinity): { kit: LogKit; shared: LogShared } {
  const kit = new LogKit({ segmentBytes: 1000, indexIntervalBytes: 1 })
  const shared = logShared(kit.memory, { indexBytes })
  kit.open({ cleanShutdown: false, shared })
  const txn = { producerId: 5, producerEpoch: 0, transactional: true }
  const abort = [{ type: 0, value: Buffer.from('000000000001', 'hex') }]
  for (let i = 0; i < 6; i++) {
    kit.append(1, { ...txn, ...ROOMY, baseSequence: i })
    const fields = { ...txn, baseOffset: kit.log.logEndOffset, partitionLeaderEpoch: 0 }
    const marker = buildControlBatch(abort, NOW, fields)
    kit.log.append(marker, 0, marker.length, 0)
    kit.log.flushWrites()
    kit.clock.settle()
  }
  expect(kit.log.segmentCount).toBeGreaterThan(2)
  return { kit, shared }
}

function expectAborted({ log }: LogKit): void {
  const offsets = log.abortedTxns(0, log.logEndOffset).map(({ lastOffset }) => lastOffset)
  expect(offsets).toEqual([1, 3, 5, 7, 9, 11])
}

test('finds aborted transactions after their indexes were evicted from memory', () => {
  const { kit, shared } = abortedLog(0)
  for (let round = 0; round < 2; round++) {
    expectAborted(kit)
    for (let offset = 0; offset < 12; offset += 2) {
      expect(batchesIn(collect(kit.log.read(offset, 1, { minOneMessage: true })))[0]?.[0]).toBe(
        offset,
      )
    }
    expect(shared.indexes.bytes).toBe(0)
  }
})

test('rebuilding an offset index keeps the aborted transactions of its segment', () => {
  const { kit } = abortedLog()
  kit.log.close()
  removeFile(kit.memory, '/logs/t-0/00000000000000000000.index')
  kit.open({})
  expectAborted(kit)
  expect(kit.reports.map(({ what }) => what)).toEqual(['index rebuilt'])
})

test('does not evict index entries that were appended since the indexes were loaded', () => {
  const kit = new LogKit()
  kit.append(1, { timestamp: NOW })
  kit.log.close()
  const log = kit.open({ recoveryPoint: 1, shared: logShared(kit.memory, { indexBytes: 0 }) })
  const latest = () => maxTimestampOffset(log, { codecs: new Codecs(), maxDecompressedBytes: 1e6 })
  kit.append(1, { timestamp: NOW + 10 })
  log.flushWrites()
  expect(latest()?.offset).toBe(1)
  kit.append(1, { timestamp: NOW + 20 })
  expect(log.segments().active().positionOf(1)).toBeGreaterThan(0)
  log.flushWrites()
  expect(latest()?.offset).toBe(2)
  expect(kit.reports).toEqual([])
})

test('a rebuilt index includes the max timestamp of batches that are not yet written', () => {
  const kit = new LogKit()
  kit.append(1, { timestamp: NOW })
  kit.log.flushWrites()
  kit.append(1, { timestamp: NOW + 20 })
  kit.log.segments().active().rebuildIndexes('a test says so')
  kit.log.flushWrites()
  expect(kit.log.segments().active().maxTimestamp()).toBe(NOW + 20)
  expect(kit.log.segments().active().offsetOfMaxTimestamp()).toBe(1)
})
