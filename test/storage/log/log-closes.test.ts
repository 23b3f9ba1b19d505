// Tests failures of close(2), which releases the descriptor even if it fails. If the data was
// synced, nothing is lost and the error only needs to be reported. If it was not, the next sync
// must not treat it as durable.
import { expect, test } from 'vitest'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { FsError, type FsErrorCode } from '../../../storage/fs/fs-error.ts'
import { logShared } from '../../../storage/segment/log-context.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { LogKit, collect, replayed } from './log-kit.ts'

/** Creates a log of `batches` segments whose `.log` files fail on close. */
function sulking(batches: number, openFiles = Infinity, code: FsErrorCode = 'EIO') {
  // Without a tail cache, every read goes to a file.
  const kit = new LogKit({ segmentBytes: 1 }, 0)
  kit.log.abandon()
  const fs = new FaultyFileSystem(kit.memory, ({ kind, path }) =>
    kind === 'close' && path.endsWith('.log') ? { kind: 'fail', code } : undefined,
  )
  kit.fs = fs
  kit.open({ cleanShutdown: false, shared: logShared(fs, { openFiles }) })
  for (let i = 0; i < batches; i++) kit.append()
  return { kit, fs }
}

test('a clean shutdown closes every file, succeeds, and reports the failed closes', () => {
  const { kit, fs } = sulking(3)
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  expect(kit.log.close()).toBeUndefined()
  expect(fs.openPaths()).toEqual([])
  expect(kit.reports.map(({ what }) => what)).toEqual(
    Array.from({ length: 3 }, () => 'clean-up failed'),
  )
  kit.fs = kit.memory
  kit.reports.length = 0
  expect(replayed(kit.open({ recoveryPoint: 3 }))).toHaveLength(3)
  expect(kit.reports).toEqual([])
})

test('deletes segments even if one of their files fails to close', () => {
  const { kit, fs } = sulking(3)
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  expect(kit.log.deleteRecordsBefore(2)).toBeUndefined()
  expect(fs.openPaths()).toEqual(['/logs/t-0/00000000000000000002.log'])
  expect(kit.log.truncateTo(2)).toBeUndefined()
  expect(kit.log.state).toBe('open')
})

test('the last reader of a deleted segment does not see the close error', () => {
  const { kit, fs } = sulking(2)
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  const slice = kit.log.read(0, 1e6, {})
  expect(kit.log.deleteRecordsBefore(1)).toBeUndefined()
  expect(collect(slice).length).toBeGreaterThan(60)
  expect(fs.openPaths()).toEqual(['/logs/t-0/00000000000000000001.log'])
})

test('does not treat data as durable if its file failed to close before the sync', () => {
  const { kit } = sulking(2, 1, 'ENOSPC')
  const failure = kit.log.sync()
  expect(failure?.message).toContain('close')
  // The kernel may have dropped the data, so the log must be reopened and read again before it
  // continues.
  expect(shortageOf(failure)).toBeUndefined()
  expect(kit.log.resume()).toBe(failure)
  expect(kit.log.recoveryPoint).toBe(0)
})

test('a failed close does not count as a resource shortage', () => {
  expect(shortageOf(new FsError('ENOSPC', 'close', '/a'))).toBeUndefined()
  expect(shortageOf(new FsError('ENOSPC', 'write', '/a'))).toBe('space')
})
