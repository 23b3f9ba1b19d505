// Tests a log that ran out of space and resumes without being reopened. Covers what it must write
// before a clean shutdown, and when it must refuse to resume because only reopening can determine
// the state of its files.
import { expect, test } from 'vitest'
import { FaultyFileSystem, type OperationKind } from '../../../storage/fs/faulty-fs.ts'
import { LogKit, replayed } from './log-kit.ts'

/**
 * Creates four batches in four segments. The next `kind` operation on a path that ends in `path`
 * fails once with ENOSPC.
 */
function fullAt(kind: OperationKind, path: string): LogKit {
  const kit = new LogKit({ segmentBytes: 300 })
  kit.log.abandon()
  let isFull = true
  kit.fs = new FaultyFileSystem(kit.memory, (operation) => {
    if (!isFull || operation.kind !== kind || !operation.path.endsWith(path)) return undefined
    isFull = false
    return { kind: 'fail', code: 'ENOSPC' }
  })
  kit.open({ cleanShutdown: false })
  for (let i = 0; i < 4; i++) kit.append(4, { text: 'x'.repeat(20) })
  return kit
}

test('a sealed segment has its index files after a clean shutdown, despite an earlier ENOSPC', () => {
  const kit = fullAt('open', '00000000000000000004.index')
  expect(kit.log.flushWrites()?.message).toContain('ENOSPC')
  expect(kit.log.resume()).toBeUndefined()
  expect(kit.log.close()).toBeUndefined()
  const names = kit.memory.readdir('/logs/t-0')
  for (const base of ['00', '04', '08']) expect(names).toContain(`000000000000000000${base}.index`)
  kit.open({})
  expect(kit.reports).toEqual([])
  expect(replayed(kit.log)).toHaveLength(4)
})

test('a partially completed truncation requires reopening the log', () => {
  const kit = fullAt('rename', '00000000000000000008.log')
  kit.log.sync()
  expect(kit.log.truncateTo(2)?.message).toContain('ENOSPC')
  expect(kit.log.isHalfDone).toBe(true)
  expect(kit.log.resume()?.operation).toBe('truncate')
  expect(kit.log.state).toBe('failed')
  kit.log.abandon()
  // Segments that were not yet renamed are still part of the log. The later ones are gone.
  expect(replayed(kit.open({ cleanShutdown: false })).map(([base]) => base)).toEqual([0, 4, 8])
})

test('a partially completed deletion leaves no index file without its segment', () => {
  const kit = fullAt('rename', '00000000000000000000.timeindex')
  kit.log.sync()
  expect(kit.log.deleteRecordsBefore(8)?.message).toContain('ENOSPC')
  expect(kit.log.resume()?.operation).toBe('delete')
  kit.log.abandon()
  kit.open({ cleanShutdown: false, logStartOffset: 8, recoveryPoint: 16 })
  expect(replayed(kit.log).map(([base]) => base)).toEqual([8, 12])
  expect(kit.memory.readdir('/logs/t-0')).not.toContain('00000000000000000000.timeindex')
})

test('a log whose first write failed needs no repair after a clean shutdown', () => {
  const kit = fullAt('open', '.log')
  expect(kit.log.flushWrites()?.message).toContain('ENOSPC')
  kit.log.abandon()
  kit.open({ cleanShutdown: false })
  expect(kit.log.close()).toBeUndefined()
  kit.open({})
  expect(kit.reports).toEqual([])
})
