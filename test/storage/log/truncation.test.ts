// Tests the cost of a truncation, and the behavior of a log during a stepwise truncation.
import { expect, test } from 'vitest'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { LogKit, replayed, truncateInSteps } from './log-kit.ts'

/** Creates batches that all have the same timestamp, so the time index has only one entry. */
function filled(batches: number, fields = {}): { kit: LogKit; files: FaultyFileSystem } {
  const kit = new LogKit({ indexIntervalBytes: 1000 })
  const files = new FaultyFileSystem(kit.memory)
  kit.log.abandon()
  kit.fs = files
  kit.open({ cleanShutdown: false })
  for (let i = 0; i < batches; i++) kit.append(1, { text: 'x'.repeat(500), ...fields })
  expect(kit.log.sync()).toBeUndefined()
  files.operations.length = 0
  return { kit, files }
}

test('a truncation near the end without producers costs the same for any segment size', () => {
  const readsOf = (batches: number): number => {
    const { kit, files } = filled(batches)
    expect(kit.log.truncateTo(batches - 2)).toBeUndefined()
    return files.operations.filter(({ kind }) => kind === 'read').length
  }
  expect(readsOf(2000)).toBe(readsOf(20))
})

test('rebuilds producer state in steps, and a sync during the truncation is honored', () => {
  const { kit } = filled(5000, { producerId: 7, producerEpoch: 0, baseSequence: 0 })
  const { log, clock } = kit
  const told: unknown[] = []
  let steps = 0
  const between = (): void => {
    steps++
    expect(log.state).toBe('truncating')
    expect(() => kit.append()).toThrow('truncated')
    if (steps === 2) log.syncLater((failure) => told.push(failure))
  }
  expect(truncateInSteps(kit, 4998, 'end', between)).toBeUndefined()
  clock.settle()
  expect(steps).toBeGreaterThan(5)
  expect([told, log.recoveryPoint, log.promisedEndOffset]).toEqual([[undefined], 4998, 4998])
  expect(log.producers.get(7)?.batches.at(-1)?.lastOffset).toBe(4997)
})

test('another change to the log first completes a running truncation', () => {
  for (const steps of [0, 1, 2, 3]) {
    const { kit } = filled(10)
    const { log, clock } = kit
    expect(log.beginTruncation(8)).toBeUndefined()
    for (let i = 0; i < steps; i++) log.truncationStep(() => undefined)
    expect(log.roll()).toBeUndefined()
    expect([log.state, log.logEndOffset, log.segmentCount]).toEqual(['open', 8, 2])
    // Background work that was still pending has no further effect.
    clock.settle()
    expect(log.truncationStep(() => undefined)).toBe('over')
    kit.append()
    expect(log.flushWrites()).toBeUndefined()
    expect(replayed(log, 7)).toEqual([
      [7, 7],
      [8, 8],
    ])
  }
})

test('any failure during a truncation requires reopening the log', () => {
  const { kit, files } = filled(10)
  const { log, clock } = kit
  expect(log.beginTruncation(8)).toBeUndefined()
  log.truncationStep(() => undefined)
  clock.settle()
  // This step starts its own fsync, which succeeds.
  log.truncationStep(() => undefined)
  files.decide(({ kind }) => (kind === 'sync' ? { kind: 'fail', code: 'ENOSPC' } : undefined))
  log.syncLater(() => undefined)
  clock.settle()
  files.decide(() => undefined)
  expect([log.state, log.isHalfDone]).toEqual(['failed', true])
  expect(log.resume()?.operation).toBe('truncate')
  log.abandon()
  kit.open({ cleanShutdown: false })
  expect(replayed(kit.log).length).toBeGreaterThanOrEqual(8)
})
