// Tests what retention deletes, and that a crash during it neither restores deleted records nor
// leaves a gap.
import { describe, expect, test } from 'vitest'
import { buildControlBatch } from '../../../protocol/records/control.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { type Expired, expireSegments } from '../../../storage/log/retention.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { LogKit, NOW, replayed } from './log-kit.ts'
import { SHORT_STRIDE } from '../../support/sample.ts'

const ALL = 1000

/** A log with `count` segments of one batch with two records each: 0-1, 2-3, ... */
function segmented(count: number, limits: Partial<LogLimits> = {}): LogKit {
  const kit = new LogKit(limits)
  for (let i = 0; i < count; i++) {
    kit.append(2, { timestamp: NOW + 1000 * i })
    if (i < count - 1) expect(kit.log.roll()).toBeUndefined()
  }
  expect(kit.log.sync()).toBeUndefined()
  return kit
}

function retain(kit: LogKit, { highWatermark = kit.log.logEndOffset, most = ALL } = {}): Expired {
  const expired = expireSegments(kit.log, highWatermark, most)
  if (expired instanceof LogFailure) throw expired
  return expired
}

function bases(kit: LogKit): number[] {
  return [...kit.log.segments()].map(({ baseOffset }) => baseOffset)
}

function sizes(kit: LogKit): number {
  return kit.log.segments().first().size
}

describe('a roll', () => {
  test('seals a non-empty segment, and the next record starts a new one', () => {
    const kit = new LogKit()
    kit.append(3)
    expect(kit.log.roll()).toBeUndefined()
    expect(bases(kit)).toEqual([0, 3])
    expect(kit.log.writtenEndOffset).toBe(3)
    expect(kit.memory.readdir('/logs/t-0')).toEqual([
      '00000000000000000000.index',
      '00000000000000000000.log',
      '00000000000000000000.timeindex',
      '00000000000000000003.log',
      '00000000000000000003.snapshot',
      'leader-epoch-checkpoint',
      'partition.metadata',
    ])
    kit.append(1)
    kit.log.flushWrites()
    expect(replayed(kit.log)).toEqual([
      [0, 2],
      [3, 3],
    ])
  })

  test('of an empty segment does nothing', () => {
    const kit = new LogKit()
    expect(kit.log.roll()).toBeUndefined()
    expect(kit.memory.stat('/logs/t-0')).toBeUndefined()
    kit.append(1)
    kit.log.roll()
    kit.log.roll()
    expect(bases(kit)).toEqual([0, 1])
  })

  for (const clean of [true, false]) {
    test(`survives ${clean ? 'a clean shutdown' : 'kill -9'}`, () => {
      const kit = new LogKit()
      kit.append(3)
      kit.log.roll()
      if (clean) kit.log.close()
      else kit.memory.crash(() => 'written')
      const log = kit.open({ cleanShutdown: clean })
      expect(bases(kit)).toEqual([0, 3])
      expect(log.logEndOffset).toBe(3)
      expect(kit.reports).toEqual([])
    })
  }

  test('that fails fences the log and loses nothing that was written', () => {
    const kit = new LogKit()
    kit.append(3)
    kit.log.flushWrites()
    const files = new FaultyFileSystem(kit.memory)
    kit.log.close()
    kit.fs = files
    kit.open({})
    files.decide(({ kind, path }) =>
      kind === 'open' && path.endsWith('3.log') ? { kind: 'fail', code: 'ENOSPC' } : undefined,
    )
    expect(kit.log.roll()).toMatchObject({ operation: 'roll', code: 'KAFKA_STORAGE_ERROR' })
    expect(kit.log.state).toBe('failed')
    files.decide(() => undefined)
    kit.log.close()
    expect(kit.open({ cleanShutdown: false }).logEndOffset).toBe(3)
  })
})

describe('retention by time', () => {
  test('deletes a segment only when its newest record is strictly older than retention.ms', () => {
    const kit = segmented(4, { retentionMs: 5000 })
    kit.clock.advance(5001)
    expect(retain(kit)).toMatchObject({ segments: 0 })
    kit.clock.advance(1)
    expect(retain(kit)).toMatchObject({ segments: 1, more: false })
    expect(kit.log.logStartOffset).toBe(2)
  })

  test('deletes no segment after one that is retained, however old it is', () => {
    const kit = new LogKit({ retentionMs: 100 })
    for (const timestamp of [NOW - 1000, NOW, NOW - 1000, NOW - 1000]) {
      kit.append(2, { timestamp })
      kit.log.roll()
    }
    expect(retain(kit)).toMatchObject({ segments: 1 })
    expect(kit.log.logStartOffset).toBe(2)
  })

  test('rolls and deletes the active segment if all records have expired', () => {
    const kit = segmented(3, { retentionMs: 1000 })
    kit.append(1)
    kit.log.flushWrites()
    kit.clock.advance(1e6)
    expect(retain(kit)).toMatchObject({ segments: 3 })
    expect(kit.log.dropBelowStart(ALL)).toBe('done')
    expect(bases(kit)).toEqual([7])
    expect([kit.log.logStartOffset, kit.log.logEndOffset]).toEqual([7, 7])
    expect(retain(kit)).toMatchObject({ segments: 0 })
    kit.append(2)
    kit.log.flushWrites()
    expect(replayed(kit.log)).toEqual([[7, 8]])
  })

  test('does not sync the indexes of an active segment that is being deleted', () => {
    const kit = new LogKit({ retentionMs: 1000 })
    kit.append(1)
    kit.log.sync()
    kit.clock.advance(1e6)
    kit.log.close()
    const files = new FaultyFileSystem(kit.memory)
    kit.fs = files
    kit.open({})
    files.operations.length = 0
    expect(retain(kit)).toMatchObject({ segments: 1 })
    expect(files.operations.filter(({ kind }) => kind === 'sync')).toEqual([])
    expect(kit.log.dropBelowStart(ALL)).toBe('done')
    kit.log.close()
    expect(kit.open({}).logEndOffset).toBe(1)
    expect(kit.reports).toEqual([])
  })

  test('an unlimited retention keeps everything, and 0 deletes records after a millisecond', () => {
    const kit = segmented(3)
    kit.clock.advance(1e12)
    expect(retain(kit).segments).toBe(0)
    kit.log.configure({ ...kit.limits, retentionMs: 0 })
    expect(retain(kit).segments).toBe(3)
  })

  test('uses the file modification time if the records have no timestamp', () => {
    const kit = new LogKit({ retentionMs: 1000 })
    kit.append(1, { timestamp: -1 })
    kit.log.roll()
    kit.clock.advance(1000)
    expect(retain(kit).segments).toBe(0)
    kit.clock.advance(1)
    expect(retain(kit).segments).toBe(1)
  })

  test('a record with a future timestamp retains its segment, and this is reported', () => {
    const kit = new LogKit({ retentionMs: 10 })
    kit.append(1, { timestamp: NOW + 1e9 })
    kit.log.roll()
    kit.append(1, { timestamp: NOW - 1e9 })
    kit.log.flushWrites()
    expect(retain(kit)).toMatchObject({ segments: 0, heldByFuture: true })
    kit.clock.advance(2e9)
    expect(retain(kit)).toMatchObject({ segments: 2, heldByFuture: false })
  })
})

describe('retention by size', () => {
  test('deletes the oldest segments as long as at least retention.bytes remain', () => {
    const kit = segmented(5)
    const size = sizes(kit)
    const allow = (retentionBytes: number): number => {
      kit.log.configure({ ...kit.limits, retentionBytes })
      return retain(kit).segments
    }
    expect(allow(5 * size)).toBe(0)
    expect(allow(4 * size + 1)).toBe(0)
    expect(allow(4 * size)).toBe(1)
    expect(allow(2 * size)).toBe(2)
    expect(kit.log.logStartOffset).toBe(6)
    expect(allow(2 * size - 1)).toBe(0)
  })

  test('retention.bytes=0 deletes everything', () => {
    const kit = segmented(3, { retentionBytes: 0 })
    expect(retain(kit)).toMatchObject({ segments: 3, bytes: 3 * sizes(kit) })
    expect(kit.log.logStartOffset).toBe(6)
  })
})

describe('retention', () => {
  test('deletes nothing at or above the high watermark', () => {
    const kit = segmented(3, { retentionMs: 0 })
    kit.clock.advance(1e6)
    expect(retain(kit, { highWatermark: 3 }).segments).toBe(1)
    expect(retain(kit, { highWatermark: 4 }).segments).toBe(1)
    expect(retain(kit, { highWatermark: 5 }).segments).toBe(0)
    expect(kit.log.logStartOffset).toBe(4)
  })

  test('without cleanup.policy=delete, deletes only segments below the log start offset', () => {
    const kit = segmented(4, { retentionMs: 0, retentionBytes: 0, deletes: false })
    kit.clock.advance(1e6)
    kit.log.moveStartTo(3)
    expect(retain(kit).segments).toBe(0)
    expect(bases(kit)).toEqual([0, 2, 4, 6])
    expect(kit.log.dropBelowStart(ALL)).toBe('done')
    expect(bases(kit)).toEqual([2, 4, 6])
  })

  test('deletes the same segments in steps as in one pass', () => {
    const kit = segmented(7, { retentionMs: 3000 })
    const size = sizes(kit)
    kit.log.configure({ ...kit.limits, retentionMs: 3000, retentionBytes: 4 * size })
    kit.clock.advance(7500)
    const steps: number[] = []
    for (;;) {
      const { segments, more } = retain(kit, { most: 2 })
      steps.push(segments)
      if (!more) break
    }
    // Three segments are deleted by size, and then two by time, with the timestamps 3000 and 4000.
    expect(steps).toEqual([2, 2, 1])
    expect(kit.log.logStartOffset).toBe(10)
    expect(kit.log.dropBelowStart(3)).toBe('more')
    expect(kit.log.dropBelowStart(3)).toBe('done')
    expect(bases(kit)).toEqual([10, 12])
  })

  test('renames files immediately and deletes them after file.delete.delay.ms', () => {
    const kit = segmented(3, { retentionMs: 0, fileDeleteDelayMs: 5000 })
    kit.clock.advance(1500)
    retain(kit)
    kit.log.dropBelowStart(ALL)
    const names = () =>
      kit.memory.readdir('/logs/t-0').filter((name) => name.startsWith('00000000000000000000.'))
    expect(names()).toEqual([
      '00000000000000000000.index.deleted',
      '00000000000000000000.log.deleted',
      '00000000000000000000.timeindex.deleted',
    ])
    kit.clock.advance(4999)
    expect(names()).toHaveLength(3)
    kit.clock.advance(10)
    expect(names()).toEqual([])
  })

  test('also removes leader epochs, producer snapshots and aborted transactions', () => {
    const kit = new LogKit({ retentionMs: 0 })
    const txn = { producerId: 4, producerEpoch: 0, transactional: true }
    kit.append(2, { ...txn, baseSequence: 0, partitionLeaderEpoch: 1 })
    const value = Buffer.from('000000000001', 'hex')
    const place = { ...txn, baseOffset: 2, partitionLeaderEpoch: 1 }
    const marker = buildControlBatch([{ type: 0, value }], NOW, place)
    kit.log.append(marker, 0, marker.length, 1)
    kit.log.roll()
    kit.append(2, { partitionLeaderEpoch: 2, timestamp: NOW + 100 })
    kit.log.roll()
    kit.append(2, { partitionLeaderEpoch: 3, timestamp: NOW + 100 })
    kit.log.flushWrites()
    kit.clock.advance(50)
    expect(kit.log.abortedTxns(0, 10)).toHaveLength(1)
    expect(retain(kit).segments).toBe(1)
    kit.log.dropBelowStart(ALL)
    expect(kit.log.abortedTxns(0, 10)).toEqual([])
    expect(kit.log.leaderEpochs.entries()).toEqual([
      { epoch: 2, startOffset: 3 },
      { epoch: 3, startOffset: 5 },
    ])
    const snapshots = kit.memory.readdir('/logs/t-0').filter((name) => name.endsWith('.snapshot'))
    expect(snapshots).toEqual(['00000000000000000003.snapshot', '00000000000000000005.snapshot'])
    // The producer state outlives its records, so the next batch must continue the sequence.
    expect(kit.log.producers.get(4)?.batches.at(-1)).toMatchObject({ lastSequence: 1 })
    kit.memory.crash(() => 'written')
    kit.open({ cleanShutdown: false, recoveryPoint: 5, logStartOffset: 3 })
    expect(kit.log.producers.get(4)).toMatchObject({ epoch: 0, currentTxnFirstOffset: undefined })
  })

  test('does nothing on a closed log', () => {
    const kit = segmented(2, { retentionMs: 0 })
    kit.log.close()
    expect(expireSegments(kit.log, 4, ALL)).toMatchObject({ segments: 0 })
    expect(kit.log.dropBelowStart(ALL)).toBe('done')
  })
})

describe('a crash that reverts the log start offset', () => {
  /** Creates one synced segment that has fully expired but is not yet deleted. */
  function letGo(): LogKit {
    const kit = new LogKit({ preallocate: true, segmentBytes: 4096, retentionMs: 1000 })
    const txn = { producerId: 4, producerEpoch: 0, transactional: true }
    kit.append(2, { ...txn, baseSequence: 0, partitionLeaderEpoch: 0 })
    const place = { ...txn, baseOffset: 2, partitionLeaderEpoch: 0 }
    const value = Buffer.from('000000000001', 'hex')
    const marker = buildControlBatch([{ type: 0, value }], NOW, place)
    kit.log.append(marker, 0, marker.length, 0)
    kit.log.flushWrites()
    kit.clock.advance(1e6)
    expect(retain(kit)).toMatchObject({ segments: 1 })
    expect(kit.log.sync()).toBeUndefined()
    expect([kit.log.logStartOffset, kit.log.recoveryPoint]).toEqual([3, 3])
    return kit
  }

  function expectWhole(kit: LogKit, recoveryPoint: number): void {
    kit.memory.crash(() => 'written')
    const log = kit.open({ cleanShutdown: false, recoveryPoint, logStartOffset: 0 })
    expect(replayed(log)).toEqual([
      [0, 1],
      [2, 2],
    ])
    expect(log.abortedTxns(0, 3)).toHaveLength(1)
  }

  test('rescans the last segment, which was sealed without index files', () => {
    const kit = letGo()
    expectWhole(kit, kit.log.checkpointableRecoveryPoint())
  })

  test('uses the index files of the last segment if the log was closed first', () => {
    const kit = letGo()
    expect(kit.log.close()).toBeUndefined()
    expect(kit.log.checkpointableRecoveryPoint()).toBe(3)
    expectWhole(kit, 3)
  })

  test('restores the leader epochs that were trimmed from the checkpoint', () => {
    const kit = new LogKit()
    kit.append(2, { partitionLeaderEpoch: 1 })
    kit.log.roll()
    kit.append(2, { partitionLeaderEpoch: 1 })
    kit.append(2, { partitionLeaderEpoch: 2 })
    kit.log.sync()
    kit.log.moveStartTo(2)
    kit.append(1, { partitionLeaderEpoch: 2 })
    kit.log.flushWrites()
    kit.memory.crash(() => 'written')
    const log = kit.open({ cleanShutdown: false, recoveryPoint: 6, logStartOffset: 0 })
    expect([log.logStartOffset, log.logEndOffset]).toEqual([0, 7])
    expect(log.leaderEpochs.entries()).toEqual([
      { epoch: 1, startOffset: 0 },
      { epoch: 2, startOffset: 4 },
    ])
  })

  test('is no longer possible once the segment is deleted', () => {
    const kit = letGo()
    expect(kit.log.dropBelowStart(ALL)).toBe('done')
    expect(kit.log.checkpointableRecoveryPoint()).toBe(3)
  })
})

/** The outcomes of a power loss or kill -9 for unsynced data. */
const SURVIVALS: Survival[] = ['synced', 'written', 'torn']

for (const survival of SURVIVALS) {
  test(`a crash at any operation of retention leaves no gap if ${survival} bytes survive`, () => {
    let at = 0
    for (let died = true; died; at += SHORT_STRIDE) {
      const kit = segmented(4, { retentionMs: 2500, fileDeleteDelayMs: 10 })
      kit.clock.advance(5000)
      let started = 0
      const files = new FaultyFileSystem(kit.memory, ({ index, length }) =>
        index === at ? { kind: 'die', bytes: length >> 1 } : undefined,
      )
      kit.log.close()
      kit.fs = files
      died = false
      try {
        kit.open({})
        // Use the same order as the partition layer: the log start offset is durable before files
        // are deleted.
        retain(kit)
        started = kit.log.logStartOffset
        expect(started).toBe(6)
        if (kit.log.dropBelowStart(ALL) !== 'done') died = true
        kit.clock.advance(1000)
      } catch (error) {
        expect(String(error)).toContain('EIO')
        died = true
      }
      died ||= kit.log.state === 'failed' || files.operations.length > at
      kit.memory.crash(() => survival)
      kit.fs = kit.memory
      const log = kit.open({ cleanShutdown: false, recoveryPoint: 8, logStartOffset: started })
      const found = replayed(log).map(([base]) => base)
      expect(found, `operation ${at}`).toEqual([0, 2, 4, 6].filter((base) => base >= started))
      expect([log.logStartOffset, log.logEndOffset]).toEqual([started, 8])
    }
    expect(at).toBeGreaterThan(10)
  })
}
