// Tests the features of the faulty file system: rule-based faults, reproducible random faults, and
// a disk size limit.
import { describe, expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { type Decide, FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { fileSystemConformance } from './conformance.ts'

const ALPHABET = Buffer.from('abcdefghijklmnopqrstuvwxyz')

function fresh(): { fs: FaultyFileSystem; inner: MemoryFileSystem; clock: VirtualClock } {
  const clock = new VirtualClock()
  const defer = (run: () => void): void => clock.endOfTurn(run)
  const inner = new MemoryFileSystem({ defer, now: () => clock.now(), crashable: true })
  inner.mkdir('/logs')
  inner.syncDirectory('/')
  return { fs: new FaultyFileSystem(inner), inner, clock }
}

function failure(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    return codeOf(error)
  }
  return 'none'
}

describe('with short reads and writes everywhere', () => {
  fileSystemConformance(() => {
    const inner = new MemoryFileSystem({
      defer: (run) => void setImmediate(run),
      now: () => 7,
      crashable: true,
    })
    inner.mkdir('/logs')
    const plan: Decide = ({ kind }) =>
      kind === 'write' ? { kind: 'short', bytes: 100_000 } : undefined
    return { fs: new FaultyFileSystem(inner, plan), directory: '/logs' }
  })
})

describe('with a quota that is never reached', () => {
  fileSystemConformance(() => {
    const inner = new MemoryFileSystem({ defer: (run) => void setImmediate(run), now: () => 7 })
    inner.mkdir('/logs')
    const fs = new FaultyFileSystem(inner)
    fs.limit('/logs', 10_000_000)
    return { fs, directory: '/logs' }
  })
})

test('a short write continues with the rest and can fail partway', () => {
  const { fs } = fresh()
  const handle = fs.open('/logs/a', 'create')
  fs.decide(({ kind }) => (kind === 'write' ? { kind: 'short', bytes: 10 } : undefined))
  handle.write(ALPHABET, 0, 26, 0)
  expect(fs.operations.filter(({ kind }) => kind === 'write').map(({ length }) => length)).toEqual([
    26, 16, 6,
  ])
  expect(readFile(fs, '/logs/a')).toEqual(ALPHABET)
  let writes = 0
  fs.decide(({ kind }) => {
    if (kind !== 'write') return undefined
    return writes++ === 0 ? { kind: 'short', bytes: 10 } : { kind: 'fail', code: 'EIO' }
  })
  expect(failure(() => handle.write(ALPHABET, 0, 26, 26))).toBe('EIO')
  expect(handle.size()).toBe(36)
})

test('a short background write completes once, asynchronously, with all its bytes', () => {
  const { fs, clock } = fresh()
  const handle = fs.open('/logs/a', 'create')
  fs.decide(({ kind }) => (kind === 'write' ? { kind: 'short', bytes: 10 } : undefined))
  const ends: (Error | null)[] = []
  handle.writeLater(ALPHABET, 0, 26, 0, (error) => ends.push(error))
  expect(ends).toEqual([])
  clock.settle()
  expect(ends).toEqual([null])
  expect(readFile(fs, '/logs/a')).toEqual(ALPHABET)
})

test('a failed background operation reports asynchronously and has no effect', () => {
  const { fs, inner, clock } = fresh()
  writeFile(fs, '/logs/a', ALPHABET)
  fs.decide(() => ({ kind: 'fail', code: 'EIO' }))
  const ends: string[] = []
  fs.unlinkLater('/logs/a', (error) => ends.push(codeOf(error)))
  fs.syncDirectoryLater('/logs', (error) => ends.push(codeOf(error)))
  expect(ends).toEqual([])
  clock.settle()
  expect(ends).toEqual(['EIO', 'EIO'])
  expect(inner.readdir('/logs')).toEqual(['a'])
  inner.crash()
  expect(inner.readdir('/logs')).toEqual([])
})

test('a full disk accepts a partial write, then no more, and can still be read', () => {
  const { fs } = fresh()
  fs.limit('/logs', 64 + 20)
  const handle = fs.open('/logs/a', 'create')
  expect(failure(() => handle.write(ALPHABET, 0, 26, 0))).toBe('ENOSPC')
  expect(readFile(fs, '/logs/a')?.toString()).toBe('abcdefghijklmnopqrst')
  expect(fs.space('/logs')).toEqual({ totalBytes: 84, usableBytes: 0 })
  // Overwriting, truncating and renaming existing files still works.
  handle.write(ALPHABET, 5, 10, 0)
  expect(failure(() => fs.open('/logs/b', 'create'))).toBe('ENOSPC')
  expect(failure(() => fs.mkdir('/logs/d'))).toBe('ENOSPC')
  fs.rename('/logs/a', '/logs/c')
  fs.unlink('/logs/c')
  expect(failure(() => writeFile(fs, '/logs/b', ALPHABET.subarray(0, 20)))).toBe('none')
})

test('space is available again after raising the limit or truncating a file', () => {
  const { fs } = fresh()
  fs.limit('/logs', 100)
  const handle = fs.open('/logs/a', 'create')
  expect(failure(() => handle.write(Buffer.alloc(60), 0, 60, 0))).toBe('ENOSPC')
  handle.truncate(10)
  handle.write(ALPHABET, 0, 26, 10)
  expect(failure(() => handle.write(ALPHABET, 0, 26, 36))).toBe('ENOSPC')
  fs.limit('/logs', Infinity)
  handle.write(ALPHABET, 0, 26, 36)
  expect(handle.size()).toBe(62)
})
