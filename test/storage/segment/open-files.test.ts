// Tests many logs with few file descriptors: how many files are open, which are never closed, and
// what happens when the process runs out of descriptors.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { Log } from '../../../storage/log/log.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { FileRegion } from '../../../storage/segment/file-region.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import { seedsOf } from '../../support/seeds.ts'
import { batchesIn, collect, LIMITS, NOW, records } from '../log/log-kit.ts'

const BUDGET = 4

/** Logs that share a descriptor budget, and cache only their last block. */
class Shelf {
  readonly clock = new VirtualClock(NOW)
  readonly memory = new MemoryFileSystem({
    defer: (run) => this.clock.endOfTurn(run),
    now: () => this.clock.now(),
    crashable: true,
  })
  readonly fs = new FaultyFileSystem(this.memory)
  readonly shared: LogShared
  readonly logs: Log[] = []

  constructor(count: number, budget = BUDGET) {
    this.memory.mkdir('/logs')
    this.memory.syncDirectory('/')
    this.shared = logShared(this.fs, { openFiles: budget })
    for (let i = 0; i < count; i++) this.open(i)
  }

  open(i: number): Log {
    const log = Log.open({
      fs: this.fs,
      shared: this.shared,
      directory: `/logs/t-${i}`,
      clock: this.clock,
      random: seededRandom(1),
      tail: new TailCache(0),
      limits: { ...LIMITS, segmentBytes: 400 },
      producerIdExpirationMs: 1e9,
      cleanShutdown: true,
      recoveryPoint: 0,
      logStartOffset: 0,
    })
    this.logs[i] = log
    return log
  }

  /** Appends a batch with one record and returns its offset. */
  append(i: number): number {
    const log = this.logs[i]!
    const baseOffset = log.logEndOffset
    const batch = records(1, { baseOffset, partitionLeaderEpoch: 0 })
    log.append(batch, 0, batch.length, 0)
    expect(log.flushWrites()).toBeUndefined()
    return baseOffset
  }

  /** Closes and opens all logs, so that every read goes to a file. */
  restart(): void {
    for (const [i, log] of this.logs.entries()) {
      expect(log.close()).toBeUndefined()
      this.open(i)
    }
  }

  /** Reads log `i` from `offset`. */
  read(i: number, offset: number): LogSlice {
    const slice = this.logs[i]!.read(offset, 1, { minOneMessage: true })
    if (slice === 'OFFSET_OUT_OF_RANGE') throw new Error(slice)
    return slice
  }

  openLogFiles(): string[] {
    return this.fs.openPaths().filter((path) => path.endsWith('.log'))
  }
}

/** Returns the base offset of the first batch in a slice, and releases the slice. */
function firstOffset(slice: LogSlice): number | undefined {
  return batchesIn(collect(slice))[0]?.[0]
}

test('writes and reads more logs than the budget allows without exceeding it', () => {
  const shelf = new Shelf(40)
  for (let round = 0; round < 5; round++) {
    for (let i = 0; i < 40; i++) {
      expect(shelf.append(i)).toBe(round)
      expect(shelf.openLogFiles().length).toBeLessThanOrEqual(BUDGET)
    }
  }
  shelf.restart()
  for (let i = 0; i < 40; i++) {
    for (let offset = 0; offset < 5; offset++) {
      expect(firstOffset(shelf.read(i, offset))).toBe(offset)
    }
    expect(shelf.openLogFiles().length).toBeLessThanOrEqual(BUDGET)
  }
  for (const log of shelf.logs) expect(log.close()).toBeUndefined()
  expect(shelf.fs.openPaths()).toEqual([])
})

test('reads a slice whose file was closed in the meantime', () => {
  const shelf = new Shelf(10)
  for (let i = 0; i < 10; i++) shelf.append(i)
  shelf.restart()
  const held = [0, 1, 2, 3].map((i) => shelf.read(i, 0))
  for (let i = 4; i < 10; i++) expect(firstOffset(shelf.read(i, 0))).toBe(0)
  for (const slice of held) expect(firstOffset(slice)).toBe(0)
  for (let i = 4; i < 10; i++) expect(firstOffset(shelf.read(i, 0))).toBe(0)
  expect(shelf.openLogFiles().length).toBeLessThanOrEqual(BUDGET)
})

test('background reads take turns, and leave files for appends', () => {
  const shelf = new Shelf(20)
  for (let i = 0; i < 20; i++) for (let n = 0; n <= i % 3; n++) shelf.append(i)
  shelf.restart()
  const found = shelf.logs.map((_, i) => {
    const region = shelf.read(i, i % 3).parts[0] as FileRegion
    const result = { bytes: Buffer.alloc(region.byteLength), error: undefined as unknown }
    region.readLater(result.bytes, 0, region.byteLength, (error) => (result.error = error))
    return result
  })
  for (let i = 0; i < 20; i++) {
    shelf.append(i)
    expect(shelf.openLogFiles().length).toBeLessThanOrEqual(BUDGET)
  }
  shelf.clock.settle()
  expect(found.map(({ bytes, error }) => [error, batchesIn(bytes)[0]?.[0]])).toEqual(
    shelf.logs.map((_, i) => [null, i % 3]),
  )
})

test('a background read that cannot open its file fails later, and ends its turn', () => {
  const shelf = new Shelf(2, 1)
  shelf.append(0)
  shelf.restart()
  const region = shelf.read(0, 0).parts[0] as FileRegion
  shelf.append(1)
  const results: (string | undefined)[] = []
  const read = () => region.readLater(Buffer.alloc(8), 0, 8, (e) => results.push(e?.message))
  shelf.fs.decide(({ kind }) => (kind === 'open' ? { kind: 'fail', code: 'EMFILE' } : undefined))
  read()
  expect([region.descriptor, results]).toEqual([-1, []])
  shelf.fs.decide(() => undefined)
  read()
  shelf.clock.settle()
  expect(results).toEqual([expect.stringContaining('EMFILE'), undefined])
})

test('keeps the file of a deleted segment for its slices, while other files can be closed', () => {
  const shelf = new Shelf(10)
  for (let i = 0; i < 10; i++) shelf.append(i)
  while (shelf.logs[0]!.segments().length === 1) shelf.append(0)
  shelf.restart()
  const held = [shelf.read(0, 0), shelf.read(0, 0)]
  const readOthers = () => {
    for (let i = 1; i < 10; i++) expect(firstOffset(shelf.read(i, 0))).toBe(0)
  }
  readOthers()
  expect(shelf.logs[0]!.deleteRecordsBefore(shelf.logs[0]!.logEndOffset)).toBeUndefined()
  shelf.clock.advance(2 * LIMITS.fileDeleteDelayMs)
  for (const slice of held) {
    readOthers()
    expect(firstOffset(slice)).toBe(0)
  }
  expect(shelf.openLogFiles()).not.toContain('/logs/t-0/00000000000000000000.log')
})

test('a slice fails if any later truncation reaches it', () => {
  const shelf = new Shelf(1)
  for (let i = 0; i < 4; i++) shelf.append(0)
  shelf.restart()
  const kept = shelf.read(0, 0)
  const replaced = shelf.read(0, 1)
  for (const offset of [3, 1]) expect(shelf.logs[0]!.truncateTo(offset)).toBeUndefined()
  shelf.append(0)
  expect(firstOffset(kept)).toBe(0)
  expect(() => collect(replaced)).toThrow('EIO')
})

test('keeps a file open until its background sync completes', () => {
  const shelf = new Shelf(8, 1)
  shelf.append(0)
  let failure: unknown = 'not yet'
  shelf.logs[0]!.syncLater((result) => (failure = result))
  for (let i = 1; i < 8; i++) shelf.append(i)
  shelf.clock.settle()
  expect(failure).toBeUndefined()
  expect(shelf.logs[0]!.recoveryPoint).toBe(1)
})

test('a background sync that cannot reopen its file fails only its own log', () => {
  const shelf = new Shelf(3, 1)
  shelf.append(0)
  shelf.append(1)
  shelf.fs.decide(({ kind, path }) =>
    kind === 'open' && path.startsWith('/logs/t-0') ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  let failure: { message: string } | undefined
  shelf.logs[0]!.syncLater((result) => (failure = result))
  shelf.clock.settle()
  expect(failure?.message).toContain('EIO')
  expect(shelf.logs.map(({ state }) => state)).toEqual(['failed', 'open', 'open'])
})

test('closes synced files before unsynced ones', () => {
  const shelf = new Shelf(6)
  for (let i = 0; i < 4; i++) shelf.append(i)
  shelf.logs[2]!.sync()
  shelf.append(4)
  expect(shelf.openLogFiles().map((path) => path.slice(0, 9))).toEqual([
    '/logs/t-0',
    '/logs/t-1',
    '/logs/t-3',
    '/logs/t-4',
  ])
})

test('syncs a file that was closed unsynced through a new descriptor', () => {
  const shelf = new Shelf(12)
  for (let i = 0; i < 12; i++) shelf.append(i)
  expect(shelf.openLogFiles().length).toBeLessThan(12)
  expect(shelf.logs.map(({ recoveryPoint }) => recoveryPoint)).toEqual(Array(12).fill(0))
  for (const log of shelf.logs) expect(log.sync()).toBeUndefined()
  shelf.memory.crash()
  for (let i = 0; i < 12; i++) expect(shelf.open(i).logEndOffset).toBe(1)
})

test('reports a close error on the next sync of that log only', () => {
  const shelf = new Shelf(6, 1)
  shelf.fs.decide(({ kind, path }) =>
    kind === 'close' && path.startsWith('/logs/t-0') && path.endsWith('.log')
      ? { kind: 'fail', code: 'EIO' }
      : undefined,
  )
  shelf.append(0)
  shelf.append(1)
  shelf.fs.decide(() => undefined)
  expect(shelf.logs[1]!.sync()).toBeUndefined()
  expect(shelf.logs[0]!.sync()?.message).toContain('EIO')
  expect(shelf.logs[0]!.state).toBe('failed')
})

test('closes idle files when the process runs out of descriptors', () => {
  const shelf = new Shelf(20, 20)
  for (let i = 0; i < 10; i++) shelf.append(i)
  const most = shelf.fs.openPaths().length
  const full = new Set<string>()
  shelf.fs.decide(({ kind, path }) => {
    if (kind !== 'open' || shelf.fs.openPaths().length < most) return undefined
    full.add(path)
    return { kind: 'fail', code: full.size % 2 === 0 ? 'ENFILE' : 'EMFILE' }
  })
  for (let i = 10; i < 20; i++) shelf.append(i)
  expect(full.size).toBeGreaterThan(0)
  expect(shelf.logs.map(({ state }) => state)).toEqual(Array(20).fill('open'))
})

test('fails after a few retries if no file can be closed', () => {
  const shelf = new Shelf(2)
  shelf.append(0)
  shelf.restart()
  const held = shelf.read(0, 0)
  const region = held.parts[0] as FileRegion
  region.readLater(Buffer.alloc(8), 0, 8, () => undefined)
  let rejected = 0
  shelf.fs.decide(({ kind }) => {
    if (kind !== 'open') return undefined
    rejected++
    return { kind: 'fail', code: 'EMFILE' }
  })
  const batch = records(1, { baseOffset: 0, partitionLeaderEpoch: 0 })
  shelf.logs[1]!.append(batch, 0, batch.length, 0)
  expect(shelf.logs[1]!.flushWrites()?.message).toContain('EMFILE')
  expect(rejected).toBeLessThan(5)
  shelf.fs.decide(() => undefined)
  expect(firstOffset(held)).toBe(0)
  expect(shelf.logs[0]!.state).toBe('open')
})

test.each(seedsOf(1, 5))(
  'handles random appends, reads, syncs and restarts with few descriptors (%i)',
  (seed) => {
    const random = seededRandom(seed)
    const below = (count: number): number => random.uint32() % count
    const budget = 1 + below(6)
    const shelf = new Shelf(12, budget)
    let held: { slice: LogSlice; offset: number; log: Log }[] = []
    for (let step = 0; step < 600; step++) {
      const i = below(12)
      const log = shelf.logs[i]!
      const kind = below(8)
      if (kind < 3) shelf.append(i)
      else if (kind < 5 && log.logEndOffset > 0) {
        const offset = below(log.logEndOffset)
        held.push({ slice: shelf.read(i, offset), offset, log })
      } else if (kind === 5) log.syncLater((failure) => expect(failure).toBeUndefined())
      else if (kind === 6) shelf.clock.settle()
      else if (below(4) === 0) {
        shelf.clock.settle()
        const end = log.logEndOffset
        // The slices of a closed log may lose their files to other logs.
        for (const { slice, offset } of held.filter((one) => one.log === log))
          expect(firstOffset(slice)).toBe(offset)
        held = held.filter((one) => one.log !== log)
        expect(log.close()).toBeUndefined()
        expect(shelf.open(i).logEndOffset).toBe(end)
      }
      if (held.length > 5) {
        const { slice, offset } = held.splice(below(held.length), 1)[0]!
        expect(firstOffset(slice)).toBe(offset)
      }
      // A sync in flight holds one file per log.
      expect(shelf.shared.files.size).toBeLessThanOrEqual(budget + 12)
    }
    for (const { slice, offset } of held) expect(firstOffset(slice)).toBe(offset)
    for (let i = 0; i < 12; i++) {
      shelf.append(i)
      // Let all syncs finish, so that no file is in use when the next one is opened.
      shelf.clock.settle()
    }
    shelf.read(0, 0).release()
    expect(shelf.openLogFiles().length).toBeLessThanOrEqual(budget)
    for (const log of shelf.logs) expect(log.close()).toBeUndefined()
    shelf.clock.settle()
    expect(shelf.fs.openPaths()).toEqual([])
  },
)

test('closes deleted segments even if renaming one of them fails', () => {
  const shelf = new Shelf(1, 100)
  for (let i = 0; i < 20; i++) shelf.append(0)
  const log = shelf.logs[0]!
  expect(shelf.openLogFiles().length).toBeGreaterThan(2)
  log.moveStartTo(log.writtenEndOffset)
  shelf.fs.decide(({ kind }) => (kind === 'rename' ? { kind: 'fail', code: 'EIO' } : undefined))
  expect(log.dropBelowStart(Infinity)).toBe(log.failure)
  expect(log.failure).toBeDefined()
  log.close()
  shelf.clock.settle()
  expect(shelf.openLogFiles()).toEqual([])
})

test('closes unsynced files, which can be reopened, before the file of a deleted segment', () => {
  const shelf = new Shelf(10)
  while (shelf.logs[0]!.segments().length < 2) shelf.append(0)
  shelf.restart()
  const held = shelf.read(0, 0)
  expect(shelf.logs[0]!.deleteRecordsBefore(shelf.logs[0]!.logEndOffset)).toBeUndefined()
  for (let i = 1; i < 10; i++) shelf.append(i)
  expect(shelf.shared.files.size).toBeLessThanOrEqual(BUDGET)
  expect(firstOffset(held)).toBe(0)
})

test('a slice fails if its log is reopened and then truncated', () => {
  const shelf = new Shelf(1)
  for (let i = 0; i < 3; i++) shelf.append(0)
  shelf.restart()
  const kept = shelf.read(0, 0)
  const replaced = shelf.read(0, 1)
  shelf.restart()
  expect(shelf.logs[0]!.truncateTo(1)).toBeUndefined()
  shelf.append(0)
  expect(firstOffset(kept)).toBe(0)
  expect(() => collect(replaced)).toThrow('EIO')
})
