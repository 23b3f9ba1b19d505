// Tests reads, truncations and corruption during and after a cleaning.
import { describe, expect, test } from 'vitest'
import type { Cleaner } from '../../../storage/cleaner/cleaner.ts'
import { LogCleaningError } from '../../../storage/cleaner/batch-reader.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { FileRegion } from '../../../storage/segment/file-region.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import { maxTimestampOffset, offsetForTimestamp } from '../log/searches.ts'
import { batchesIn, collect, NOW } from '../log/log-kit.ts'
import { bases, CleanerKit, codecs, lines, recordsOf, wrongs } from './cleaner-kit.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { sampleOf, SHORT_STRIDE } from '../../support/sample.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

/**
 * Writes keys a, b and c, and then a and b again, one record per segment. Cleaning leaves offsets
 * 2, 3 and 4.
 */
function gaps(): CleanerKit {
  const kit = new CleanerKit()
  for (const [i, key] of ['a', 'b', 'c', 'a', 'b'].entries()) {
    kit.seal()
    kit.put([[key, `${i}`]], { timestamp: NOW + i * 1000 })
  }
  kit.sealAll()
  return kit
}

/** Opens other files, which evicts every segment file that can be reopened. */
function closeIdleFiles({ files }: LogShared): void {
  const owner = { hasUnsyncedBytes: false, fileClosed: () => undefined }
  for (let i = 0; i < 3 * files.budget; i++) files.open('/logs/other', 'create', owner)
}

describe('reads', () => {
  test('a read at a removed offset returns the next remaining batch', () => {
    const kit = gaps()
    kit.clean()
    for (const [offset, first] of [
      [0, 2],
      [1, 2],
      [2, 2],
      [3, 3],
      [5, 5],
    ] as const) {
      const bytes = collect(kit.log.read(offset, 1e6, { minOneMessage: true }))
      expect(batchesIn(bytes)[0]).toEqual([first, first])
    }
    expect(kit.log.read(6, 100, {})).toMatchObject({ byteLength: 0 })
    expect(kit.log.read(7, 100, {})).toBe('OFFSET_OUT_OF_RANGE')
  })

  test('the tail cache drops records that cleaning removed', () => {
    const kit = gaps()
    kit.log.read(0, 1e6, {})
    kit.clean()
    const bytes = collect(kit.log.read(0, 1e6, {}))
    expect(recordsOf(new BatchView(bytes))).toEqual(['2:c=2'])
  })

  test('a slice of a replaced segment can still be read completely', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'x'.repeat(500)]])
    kit.put([['a', '2']])
    kit.sealAll()
    expect(kit.log.close()).toBeUndefined()
    kit.open({ recoveryPoint: 3 })
    const slice = kit.log.read(0, 1e6, {})
    kit.clean()
    kit.clock.advance(120_000)
    expect(batchesIn(collect(slice)).slice(0, 2)).toEqual([
      [0, 0],
      [1, 1],
    ])
    expect(lines(kit.log)[0]).toBe('1-1 1:a=2')
  })

  fullTest('a slice never reads another file, at any step of a swap or of its rollback', () => {
    // Each round fails a later operation, until the cleaning ends before it.
    for (let failAt = 0, hasFailed = true; hasFailed; failAt++) {
      const kit = new CleanerKit()
      kit.put([['a', 'x'.repeat(200)]])
      kit.put([['b', '1']])
      kit.seal()
      kit.put([['a', 'y'.repeat(300)]])
      kit.sealAll()
      kit.log.close()
      const fs = new FaultyFileSystem(kit.memory)
      const shared = logShared(fs, { openFiles: 4 })
      kit.open({ fs, shared, recoveryPoint: 4 })
      let operations = 0
      fs.decide(({ kind }) => {
        const isCounted = kind === 'rename' || kind === 'syncDirectory'
        return isCounted && operations++ === failAt ? { kind: 'fail', code: 'EIO' } : undefined
      })
      const held: { region: FileRegion; bytes: Buffer }[] = []
      const checkSlices = () => {
        const read = () => kit.log.read(0, 1e6, {}) as LogSlice
        held.push({ region: read().parts[0] as FileRegion, bytes: collect(read()) })
        for (const { region, bytes } of held) {
          closeIdleFiles(shared)
          const found = Buffer.alloc(bytes.length)
          region.readInto(found, 0, 0, found.length)
          expect(found).toEqual(bytes)
        }
        closeIdleFiles(shared)
      }
      const cleaning = kit.begin()!
      try {
        for (let step = ''; step !== 'done'; kit.clock.settle()) {
          checkSlices()
          step = cleaning.step(100)
        }
      } catch (error) {
        if (!(error instanceof LogCleaningError)) throw error
      }
      checkSlices()
      hasFailed = operations > failAt
      expect(hasFailed || failAt > 10).toBe(true)
    }
  })

  test('a timestamp lookup finds the first remaining record', () => {
    const kit = gaps()
    kit.clean()
    const options = { codecs, maxDecompressedBytes: 1e6 }
    const found = [0, 1, 2001, 3000].map(
      (after) => offsetForTimestamp(kit.log, NOW + after, options)?.offset,
    )
    expect(found).toEqual([2, 2, 3, 3])
    expect(maxTimestampOffset(kit.log, options)?.offset).toBe(4)
  })

  test('a timestamp lookup skips empty batches', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']], { producerId: 7, producerEpoch: 0, baseSequence: 0, timestamp: NOW + 9 })
    kit.put([['a', '2']], { timestamp: NOW + 20 })
    kit.sealAll()
    kit.clean()
    const options = { codecs, maxDecompressedBytes: 1e6 }
    expect(offsetForTimestamp(kit.log, NOW + 5, options)?.offset).toBe(1)
  })
})

describe('a log that changes during cleaning', () => {
  test('accepts appends, which do not affect the running cleaning', () => {
    const kit = gaps()
    const cleaning = kit.begin()!
    for (let i = 0; cleaning.step(50) !== 'done'; i++) {
      kit.clock.settle()
      if (i < 5) kit.put([['a', `more ${i}`]])
    }
    expect(lines(kit.log)).toEqual([
      '2-2 2:c=2',
      '3-3 3:a=3',
      '4-4 4:b=4',
      '5-5 5:end=of the log',
      ...[0, 1, 2, 3, 4].map((i) => `${6 + i}-${6 + i} ${6 + i}:a=more ${i}`),
    ])
  })

  sampledTest(3).each([
    ['truncated', (kit: CleanerKit) => kit.log.truncateTo(3)],
    ['emptied', (kit: CleanerKit) => kit.log.truncateFullyAndStartAt(100)],
    ['cut at its start', (kit: CleanerKit) => kit.log.deleteRecordsBefore(4)],
    ['closed', (kit: CleanerKit) => kit.log.close()],
    ['abandoned', (kit: CleanerKit) => kit.log.abandon()],
  ])('aborts its cleaning if it is %s at any step', (_, change) => {
    let overtaken = 0
    for (let at = 0; ; at += SHORT_STRIDE) {
      const kit = gaps()
      const cleaning = kit.begin()!
      let step: string = 'more'
      for (let i = 0; i < at && step !== 'done'; i++) {
        step = cleaning.step(50)
        kit.clock.settle()
      }
      if (step === 'done') break
      change(kit)
      const left = kit.log.state === 'open' ? lines(kit.log) : []
      step = kit.drive(cleaning)
      if (step === 'overtaken') overtaken++
      if (kit.log.state === 'open') {
        const cleaned = new Set(lines(kit.log))
        expect(left.filter((line) => cleaned.has(line))).toEqual([...cleaned])
      }
      const files = kit.memory.readdir('/logs/t-0').filter((name) => name.endsWith('.cleaned'))
      expect(files).toEqual([])
    }
    expect(overtaken).toBeGreaterThan(5 / SHORT_STRIDE)
  })
})

interface Stepped {
  readonly kit: CleanerKit
  readonly files: FaultyFileSystem
  readonly cleaning: Cleaner
}

describe('while a cleaning has I/O in flight', () => {
  const BEGIN = ['0-0 0:a=0', '1-1 txn producer 5 1:b=aborted', '2-2 txn producer 5 marker']
  const DIRTY = [...BEGIN, '3-3 3:a=3', '4-4 4:b=4', '5-5 5:a=5']
  const CLEAN = ['1-1 txn producer 5', '2-2 txn producer 5 marker', '4-4 4:b=4', '5-5 5:a=5']

  /**
   * Runs a cleaning of four segments up to step `at`. No open file or index is cached in memory.
   */
  function stepped(at: number): Stepped & { readonly isOver: boolean } {
    const kit = new CleanerKit({ indexIntervalBytes: 1 })
    const files = new FaultyFileSystem(kit.memory)
    kit.fs = files
    kit.open({ shared: logShared(files, { openFiles: 1, indexBytes: 1 }) })
    const txn = { producerId: 5, producerEpoch: 0, transactional: true }
    kit.put([['a', '0']])
    kit.put([['b', 'aborted']], { ...txn, baseSequence: 0 })
    kit.finish(5, 'abort')
    for (const key of ['a', 'b', 'a']) {
      kit.seal()
      kit.put([[key, `${kit.log.logEndOffset}`]])
    }
    kit.sealAll()
    const cleaning = kit.begin()!
    let step: string = 'more'
    for (let i = 0; i < at && step !== 'done'; i++) {
      kit.clock.runTick()
      step = cleaning.step(50)
    }
    return { kit, files, cleaning, isOver: step === 'done' }
  }

  /** Calls `look` for each step of the cleaning in turn. */
  function atEach(look: (at: Stepped) => void): void {
    let at = 0
    for (let isOver = false; !isOver; at += SHORT_STRIDE) {
      const one = stepped(at)
      isOver = one.isOver
      try {
        look(one)
      } catch (error) {
        throw new Error(`step ${at}: ${String(error)}`, { cause: error })
      }
    }
    expect(at).toBeGreaterThan(20)
  }

  /**
   * Checks that the log has either all records or exactly the cleaned ones, and still reports the
   * aborted transaction.
   */
  function checkEither(kit: CleanerKit): void {
    const found = lines(kit.log).filter((line) => Number.parseInt(line, 10) < 6)
    const aborted = kit.log.abortedTxns(0, 6).map(({ producerId }) => producerId)
    expect([
      [DIRTY, [5]],
      [CLEAN, [5]],
    ]).toContainEqual([found, aborted])
  }

  test('reads and appends are not affected', () => {
    atEach(({ kit, cleaning }) => {
      checkEither(kit)
      kit.put([['c', 'more']])
      kit.clock.runTick()
      checkEither(kit)
      kit.drive(cleaning)
      checkEither(kit)
      expect(lines(kit.log).at(-1)).toBe('7-7 7:c=more')
    })
  })

  test.each(
    sampleOf(
      [
        ['truncated', (kit: CleanerKit) => kit.log.truncateTo(6)],
        ['rolled', (kit: CleanerKit) => kit.log.roll()],
        ['synced', (kit: CleanerKit) => kit.log.sync()],
        ['closed', (kit: CleanerKit) => kit.log.close()],
        ['abandoned', (kit: CleanerKit) => kit.log.abandon()],
      ],
      2,
    ),
  )('a log that is %s keeps its records, also after reopening', (_, change) => {
    atEach(({ kit, cleaning }) => {
      expect(change(kit)).toBeUndefined()
      kit.drive(cleaning)
      kit.clock.settle()
      if (kit.log.state === 'open') checkEither(kit)
      kit.log.abandon()
      kit.open({ cleanShutdown: false, recoveryPoint: 6 })
      checkEither(kit)
      const names = kit.memory.readdir('/logs/t-0')
      expect(names.filter((name) => /cleaned|swap/.test(name))).toEqual([])
      expect(wrongs(kit)).toEqual([])
    })
  })

  test('advancing the log start offset removes only the records below it', () => {
    atEach(({ kit, cleaning }) => {
      expect(kit.log.deleteRecordsBefore(4)).toBeUndefined()
      kit.drive(cleaning)
      kit.clock.settle()
      expect(lines(kit.log).slice(0, 2)).toEqual(['4-4 4:b=4', '5-5 5:a=5'])
    })
  })

  fullTest('a log that ran out of space finishes its swap before it resumes', () => {
    atEach(({ kit, files, cleaning }) => {
      files.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'ENOSPC' } : undefined))
      expect(() => kit.put([['c', 'more']])).toThrow(LogFailure)
      files.decide(() => undefined)
      expect(kit.drive(cleaning)).toBe('overtaken')
      expect(kit.log.resume()).toBeUndefined()
      checkEither(kit)
      kit.put([['c', 'more']])
      if (kit.cleanable().dirtyBytes > 0) kit.clean()
      expect(lines(kit.log).slice(0, 4)).toEqual(CLEAN)
    })
  })
})

describe('corruption', () => {
  test.each([
    ['in the clean part', 0],
    ['in the dirty part', 2],
  ])('%s is reported with its position and is not copied', (_, base) => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    kit.put([['b', '1']])
    kit.sealAll('x')
    kit.clean()
    kit.put([['a', '2']])
    kit.sealAll('y')
    const segment = [...kit.log.segments()].find(({ baseOffset }) => baseOffset === base)!
    const position = segment.batchAt(0).bytes
    const handle = kit.memory.open(segment.path, 'read-write')
    const byte = Buffer.alloc(1)
    handle.read(byte, 0, 1, position + 65)
    byte[0]! ^= 0x10
    handle.write(byte, 0, 1, position + 65)
    kit.clock.advance(kit.limits.fileDeleteDelayMs + 1000)
    const before = bases(kit.log)
    const failure = caught(() => kit.clean())
    // The partial output is deleted immediately.
    kit.clock.advance(0)
    expect(failure).toBeInstanceOf(LogCleaningError)
    expect(failure).toMatchObject({ file: segment.path, position })
    expect(bases(kit.log)).toEqual(before)
    expect(kit.log.state).toBe('open')
    const files = kit.memory.readdir('/logs/t-0')
    expect(files.filter((name) => /\.(cleaned|swap|deleted)$/.test(name))).toEqual([])
    expect(kit.put([['c', '1']])).toBe(5)
  })
})

function caught(work: () => void): unknown {
  try {
    work()
    return undefined
  } catch (error) {
    return error
  }
}
