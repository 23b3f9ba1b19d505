// Tests the background work that a log does after a failure or a roll, without blocking the event
// loop.
import { expect, test } from 'vitest'
import type { Clock } from '../../../base/clock.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { LogKit, records } from './log-kit.ts'
import { fullTest } from '../../support/full-test.ts'

const BATCHES = 30
const producer = { producerId: 7, producerEpoch: 0 }

/**
 * Creates a log with 30 large batches from one producer, whose next write fails. Each clock read
 * advances time by one millisecond.
 */
function failed(): { kit: LogKit; files: FaultyFileSystem } {
  const kit = new LogKit()
  const files = new FaultyFileSystem(kit.memory)
  let looks = 0
  const clock: Clock = {
    now: () => kit.clock.now(),
    monotonic: () => kit.clock.monotonic() + looks++,
    at: (deadline, run) => kit.clock.at(deadline, run),
    endOfTurn: (run) => kit.clock.endOfTurn(run),
  }
  kit.fs = files
  kit.open({ clock })
  for (let i = 0; i <= BATCHES; i++) {
    if (i === BATCHES) {
      expect(kit.log.flushWrites()).toBeUndefined()
      files.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'ENOSPC' } : undefined))
    }
    const fields = { ...producer, partitionLeaderEpoch: 0, baseSequence: i, baseOffset: i }
    const batch = records(1, { ...fields, text: 'x'.repeat(700_000) })
    kit.log.append(batch, 0, batch.length, 0)
  }
  return { kit, files }
}

test('a failed log rebuilds producer state in slices, then resumes if that was requested', () => {
  const { kit, files } = failed()
  const { log } = kit
  expect(log.flushWrites()).toBeInstanceOf(LogFailure)
  expect([log.state, log.logEndOffset]).toEqual(['failed', BATCHES])
  expect(log.resume()).toBe(log.failure)
  const batch = records(1, { baseOffset: BATCHES, partitionLeaderEpoch: 0 })
  expect(() => log.append(batch, 0, batch.length, 0)).toThrow(LogFailure)
  files.decide(() => undefined)
  const first = files.operations.length
  let most = 0
  for (let turns = 0; log.state === 'failed'; turns++) {
    const from = files.operations.length
    expect(kit.clock.runTick()).toBe(true)
    most = Math.max(most, files.operations.length - from)
    expect(turns).toBeLessThan(BATCHES)
  }
  const all = files.operations.length - first
  expect(all).toBeGreaterThan(15)
  expect(most).toBeLessThan(all / 2)
  expect(log.failure).toBeUndefined()
  expect(log.producers.get(7)?.batches.map(({ lastSequence }) => lastSequence)).toEqual([
    25, 26, 27, 28, 29,
  ])
  log.append(batch, 0, batch.length, 0)
  expect(log.flushWrites()).toBeUndefined()
})

fullTest('a failed log stays failed until resume is called', () => {
  const { kit, files } = failed()
  expect(kit.log.flushWrites()).toBeInstanceOf(LogFailure)
  files.decide(() => undefined)
  kit.clock.settle()
  expect(kit.log.state).toBe('failed')
  expect(kit.log.resume()).toBeUndefined()
  expect(kit.log.producers.get(7)?.batches.at(-1)?.lastSequence).toBe(29)
})

fullTest('closing the log stops the rebuild and leaves no file open', () => {
  const { kit, files } = failed()
  expect(kit.log.flushWrites()).toBeInstanceOf(LogFailure)
  files.decide(() => undefined)
  kit.log.abandon()
  const from = files.operations.length
  kit.clock.settle()
  expect(files.operations.length).toBe(from)
  expect(files.openPaths()).toEqual([])
  expect(kit.open({ cleanShutdown: false }).logEndOffset).toBe(BATCHES)
})

fullTest('resume returns the error that prevented rebuilding the producer state', () => {
  const { kit, files } = failed()
  files.decide(({ kind }) => {
    if (kind === 'write') return { kind: 'fail', code: 'ENOSPC' }
    return kind === 'read' ? { kind: 'fail', code: 'EIO' } : undefined
  })
  expect(kit.log.flushWrites()?.message).toContain('ENOSPC')
  kit.clock.settle()
  expect(kit.log.resume()?.message).toContain('EIO')
  expect(kit.log.producers.size).toBe(0)
  files.decide(() => undefined)
  for (let requested = 0; kit.log.resume() !== undefined; requested++) {
    kit.clock.settle()
    expect(requested).toBeLessThan(3)
  }
  expect(kit.log.producers.get(7)?.batches.at(-1)?.lastSequence).toBe(29)
})

test('a roll syncs in the background, and the recovery point waits for the sync', () => {
  const kit = new LogKit({ segmentBytes: 300, indexIntervalBytes: 100 })
  const files = new FaultyFileSystem(kit.memory)
  kit.fs = files
  kit.open({})
  kit.append(1, { text: 'x'.repeat(200) })
  expect(kit.log.sync()).toBeUndefined()
  const from = files.operations.length
  kit.append(1, { text: 'y'.repeat(200) })
  expect(kit.log.flushWrites()).toBeUndefined()
  const syncs = (): string[] =>
    files.operations
      .slice(from)
      .filter(({ kind }) => /sync/.test(kind))
      .map(({ path }) => path.slice('/logs/t-0'.length).replace(/^.*\./, ''))
  // The sync has only been submitted to the thread pool.
  expect(syncs()).toEqual(['log'])
  expect(kit.log.recoveryPoint).toBe(1)
  expect(kit.log.checkpointableRecoveryPoint()).toBe(0)
  while (kit.log.recoveryPoint === 1) {
    expect(kit.log.checkpointableRecoveryPoint()).toBe(0)
    expect(kit.clock.runTick()).toBe(true)
  }
  expect(syncs()).toEqual(['log', 'index', 'timeindex', ''])
  expect(kit.log.checkpointableRecoveryPoint()).toBe(1)
})
