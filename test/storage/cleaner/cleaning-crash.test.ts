// Crashes a cleaning at each of its file operations in turn, with every kind of power loss, and
// then fails each operation without a crash. The result must be the old log, the new log, or a mix
// of their segments, and a later cleaning must produce the same result from it.
import { expect, test } from 'vitest'
import { FaultyFileSystem, type Operation } from '../../../storage/fs/faulty-fs.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { LogCleaningError } from '../../../storage/cleaner/batch-reader.ts'
import type { Log } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { caseOf } from '../log/log-check.ts'
import { replayed } from '../log/log-kit.ts'
import { CleanerKit, lines, wrongs } from './cleaner-kit.ts'
import { SHORT_STRIDE, STRIDE } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'

const SURVIVALS: Survival[] = ['synced', 'written', 'torn']
const txn = { producerId: 5, producerEpoch: 0, transactional: true }

interface Prepared {
  readonly kit: CleanerKit
  readonly files: FaultyFileSystem
}

/**
 * Creates six segments that cleaning reduces to three. One of them loses its last batches, and one
 * becomes empty.
 */
function prepare(): Prepared {
  const kit = new CleanerKit({ segmentBytes: 600 })
  const files = new FaultyFileSystem(kit.memory)
  kit.fs = files
  kit.open({ cleanShutdown: false })
  for (let i = 0; i < 4; i++) kit.put([[`k${i}`, 'old'.repeat(10)]])
  kit.put([['gone', null]])
  kit.seal()
  kit.put([['k1', 'newer']], { ...txn, baseSequence: 0 })
  kit.put([['k2', 'aborted']], { ...txn, baseSequence: 1 })
  kit.finish(5, 'abort')
  kit.put([['k2', 'outdated']])
  kit.seal()
  kit.put([['k3', 'x'.repeat(400)]])
  kit.seal()
  kit.put([
    ['k2', 'newest'],
    ['k3', 'newest'],
  ])
  kit.put([['k4', 'v']], { producerId: 6, producerEpoch: 0, baseSequence: 0 })
  kit.sealAll()
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  return { kit, files }
}

/**
 * Returns `offset:key=value` for all records that a read_committed consumer would see, in order.
 */
function records(log: Log): string[] {
  const aborted = log.abortedTxns(0, log.logEndOffset)
  return lines(log).flatMap((line) => {
    const found = line.split(' ').filter((word) => /^\d+:/.test(word))
    const offset = Number.parseInt(line, 10)
    const isAborted =
      line.includes('txn') &&
      aborted.some(({ firstOffset, lastOffset }) => offset >= firstOffset && offset < lastOffset)
    return isAborted ? [] : found
  })
}

const before = records(prepare().kit.log)
const after = cleaned(prepare().kit)

function cleaned(kit: CleanerKit): string[] {
  if (kit.cleanable().dirtyBytes > 0) kit.clean()
  return records(kit.log)
}

function checkBetween(log: Log): void {
  const found = records(log)
  const offsets = replayed(log).map(([base]) => base)
  expect(offsets).toEqual([...new Set(offsets)].sort((a, b) => a - b))
  expect(found.filter((record) => !before.includes(record))).toEqual([])
  expect(after.filter((record) => !found.includes(record))).toEqual([])
  expect(log.logEndOffset).toBe(14)
  expect(log.producers.get(6)?.batches.at(-1)?.lastOffset).toBe(12)
  log.producers.onHighWatermark(log.writtenEndOffset)
  expect(log.producers.firstUnstableOffset()).toBeUndefined()
}

function leftOvers(kit: CleanerKit): string[] {
  return kit.memory.readdir('/logs/t-0').filter((name) => /\.(cleaned|swap)$/.test(name))
}

/**
 * Cleans the log and injects `fault` at operation `at`. Returns true if that operation was reached.
 */
function cleanUntil({ kit, files }: Prepared, at: number, fault: (of: Operation) => 'die' | 'EIO') {
  const first = files.operations.length
  let reached = false
  files.decide((operation) => {
    if (operation.index !== first + at) return undefined
    reached = true
    const how = fault(operation)
    return how === 'die'
      ? { kind: 'die', bytes: operation.length >> 1 }
      : { kind: 'fail', code: how }
  })
  try {
    kit.clean()
  } catch (error) {
    const isExpected = error instanceof LogCleaningError || error instanceof LogFailure
    if (!isExpected && !String(error).includes('overtaken')) throw error
  }
  files.decide(() => undefined)
  return reached
}

test('the test log has 11 records before cleaning and 7 after', () => {
  expect(before).toHaveLength(11)
  expect(after).toHaveLength(7)
})

for (const survival of sampleAt([2], SURVIVALS)) {
  test(`a crash at any operation leaves the old or the new records if ${survival} bytes survive`, () => {
    const seen = new Set<string>()
    let at = 0
    for (let died = true; died; at += STRIDE) {
      const prepared = prepare()
      const { kit } = prepared
      died = cleanUntil(prepared, at, () => 'die')
      kit.memory.crash(() => survival)
      kit.fs = kit.memory
      const left = caseOf(kit.memory, [], after)
      if (seen.has(left)) continue
      seen.add(left)
      try {
        kit.open({ cleanShutdown: false, recoveryPoint: 14 })
        checkBetween(kit.log)
        expect(leftOvers(kit)).toEqual([])
        expect(cleaned(kit)).toEqual(after)
        expect(kit.log.close()).toBeUndefined()
        expect(wrongs(kit)).toEqual([])
        kit.open({ recoveryPoint: 14 })
        expect(records(kit.log)).toEqual(after)
      } catch (error) {
        throw new Error(`operation ${at}: ${String(error)}`, { cause: error })
      }
    }
    expect(at).toBeGreaterThan(60)
  })
}

fullTest('a failed operation leaves the log either usable or marked as failed', () => {
  let failed = 0
  let at = 0
  for (let reached = true; reached; at += STRIDE) {
    const prepared = prepare()
    const { kit } = prepared
    reached = cleanUntil(prepared, at, () => 'EIO')
    try {
      if (kit.log.state === 'open') {
        checkBetween(kit.log)
      } else {
        failed++
        kit.log.abandon()
        kit.open({ cleanShutdown: false, recoveryPoint: 14 })
        checkBetween(kit.log)
      }
      expect(cleaned(kit)).toEqual(after)
      expect(leftOvers(kit)).toEqual([])
      kit.put([['more', 'v']])
      expect(kit.log.close()).toBeUndefined()
      kit.open({ recoveryPoint: 14 })
      expect(records(kit.log)).toEqual([...after, '14:more=v'])
      expect(prepared.files.openPaths().filter((path) => path.endsWith('.cleaned'))).toEqual([])
    } catch (error) {
      throw new Error(`operation ${at}: ${String(error)}`, { cause: error })
    }
  }
  expect(at).toBeGreaterThan(60)
  // Only a failure of the sync before the cleaning fails the log itself.
  expect(failed).toBeLessThanOrEqual(3)
})

fullTest('rolls back the swap if any rename fails', () => {
  for (let at = 0, reached = true; reached; at += SHORT_STRIDE) {
    const { kit, files } = prepare()
    let renames = 0
    files.decide(({ kind }) =>
      kind === 'rename' && renames++ === at ? { kind: 'fail', code: 'EIO' } : undefined,
    )
    reached = cleanFails(kit)
    files.decide(() => undefined)
    expect(kit.log.state).toBe('open')
    checkBetween(kit.log)
    expect(cleaned(kit)).toEqual(after)
    expect(leftOvers(kit)).toEqual([])
  }
})

test('fails the log if a swap can neither finish nor roll back, and recovers on reopen', () => {
  const { kit, files } = prepare()
  let renames = 0
  files.decide(({ kind }) =>
    kind === 'rename' && renames++ >= 7 ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  expect(cleanFails(kit)).toBe(true)
  expect(kit.log.failure?.operation).toBe('clean')
  expect(() => kit.put([['a', 'v']])).toThrow(LogFailure)
  files.decide(() => undefined)
  kit.log.abandon()
  kit.open({ cleanShutdown: false, recoveryPoint: 14 })
  checkBetween(kit.log)
  expect(cleaned(kit)).toEqual(after)
})

test('does not resume a log with a half-finished swap, even after ENOSPC', () => {
  const { kit, files } = prepare()
  let renames = 0
  files.decide(({ kind }) =>
    kind === 'rename' && renames++ >= 7 ? { kind: 'fail', code: 'ENOSPC' } : undefined,
  )
  expect(cleanFails(kit)).toBe(true)
  files.decide(() => undefined)
  expect(kit.log.resume()).toBe(kit.log.failure)
  expect(kit.log.state).toBe('failed')
  kit.log.abandon()
  kit.open({ cleanShutdown: false, recoveryPoint: 14 })
  checkBetween(kit.log)
  expect(cleaned(kit)).toEqual(after)
})

function cleanFails(kit: CleanerKit): boolean {
  try {
    kit.clean()
    return false
  } catch (error) {
    expect(error).toBeInstanceOf(LogCleaningError)
    return true
  }
}

test('an abort marker is synced before the records of its transaction are removed', () => {
  const kit = new CleanerKit()
  kit.put([['k', 'aborted']], { ...txn, baseSequence: 0 })
  kit.sealAll()
  kit.log.sync()
  kit.clock.settle()
  kit.finish(5, 'abort')
  kit.clean()
  kit.memory.crash(() => 'synced')
  const found = lines(kit.open({ cleanShutdown: false }))
  expect(found.join()).not.toContain('k=aborted')
  expect(found.at(-1)).toBe('2-2 txn producer 5 marker')
})
