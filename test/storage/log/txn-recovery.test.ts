// Tests aborted transactions across crashes, restarts and truncations.
import { describe, expect, test } from 'vitest'
import { CONTROL_TYPES, buildControlBatch } from '../../../protocol/records/control.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { readPartitionMetadata } from '../../../storage/directory/identity.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { logShared } from '../../../storage/segment/log-context.ts'
import { CleanerKit } from '../cleaner/cleaner-kit.ts'
import { indexFaults } from './log-check.ts'
import { sampleAt } from '../../support/sample-at.ts'

const TXN = { producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }

test('aborted transactions found by recovery survive the next clean restart', () => {
  const kit = new CleanerKit()
  kit.put([['a', 'aborted']], TXN)
  kit.finish(1, 'abort')
  kit.sealAll()
  const aborted = [{ producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]
  kit.memory.crash(() => 'written')
  expect(kit.open({ cleanShutdown: false }).abortedTxns(0, 3)).toEqual(aborted)
  expect(kit.log.close()).toBeUndefined()
  expect(kit.open({ recoveryPoint: 3 }).abortedTxns(0, 3)).toEqual(aborted)
})

test('a truncation keeps earlier aborted transactions, even if no index stays in memory', () => {
  const kit = new CleanerKit()
  kit.put([['a', 'aborted']], TXN)
  kit.finish(1, 'abort')
  const cut = kit.put([['b', 'kept']])
  kit.put([['c', 'cut off']])
  expect(kit.log.close()).toBeUndefined()
  const shared = logShared(kit.memory, { indexBytes: 1 })
  kit.open({ recoveryPoint: 4, shared })
  kit.sealAll()
  const aborted = [{ producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]
  expect(kit.log.truncateTo(cut + 1)).toBeUndefined()
  expect(kit.log.abortedTxns(0, 3)).toEqual(aborted)
  expect(kit.log.close()).toBeUndefined()
  expect(kit.open({ recoveryPoint: 3, shared }).abortedTxns(0, 3)).toEqual(aborted)
})

/**
 * Creates a sealed segment with an aborted transaction, written by a process that was killed before
 * it synced.
 */
function killed(): CleanerKit {
  const kit = new CleanerKit()
  kit.log.sync()
  kit.put([['a', 'aborted']], TXN)
  kit.finish(1, 'abort')
  kit.sealAll()
  const names = kit.memory.readdir('/logs/t-0').filter((name) => name.includes('index'))
  // The roll wrote these files without syncing them. Syncing them from the page cache is left to
  // the next process.
  for (const name of names) {
    const path = `/logs/t-0/${name}`
    const bytes = readFile(kit.memory, path)!
    removeFile(kit.memory, path)
    writeFile(kit.memory, path, bytes)
  }
  kit.memory.kill()
  return kit
}

test('syncs data that a killed process left unsynced before the recovery point passes it', () => {
  const kit = killed()
  kit.open({ cleanShutdown: false })
  expect(kit.log.sync()).toBeUndefined()
  const recoveryPoint = kit.log.checkpointableRecoveryPoint()
  expect(recoveryPoint).toBe(2)
  kit.memory.crash()
  kit.open({ cleanShutdown: false, recoveryPoint })
  const aborted = [{ producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]
  expect(kit.log.abortedTxns(0, 3)).toEqual(aborted)
  expect(readPartitionMetadata(kit.memory, '/logs/t-0')).toBeTypeOf('string')
})

test('the checkpointed recovery point waits for the directory entries of index files', () => {
  const kit = new CleanerKit()
  kit.put([['a', 'aborted']], TXN)
  kit.finish(1, 'abort')
  expect(kit.log.sync()).toBeUndefined()
  expect(kit.log.roll()).toBeUndefined()
  // The index files of the sealed segment are written and synced, but their directory entries are
  // not.
  const recoveryPoint = kit.log.checkpointableRecoveryPoint()
  expect(recoveryPoint).toBe(0)
  kit.memory.crash()
  kit.open({ cleanShutdown: false, recoveryPoint })
  const aborted = [{ producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]
  expect(kit.log.abortedTxns(0, 2)).toEqual(aborted)
  expect(kit.log.roll()).toBeUndefined()
  kit.clock.settle()
  expect(kit.log.checkpointableRecoveryPoint()).toBe(2)
})

test('preallocated zeros of a sealed segment do not reappear below the recovery point', () => {
  const kit = new CleanerKit({ preallocate: true, segmentBytes: 100_000 })
  kit.put([['a', '1']])
  expect(kit.log.sync()).toBeUndefined()
  expect(kit.log.roll()).toBeUndefined()
  const recoveryPoint = kit.log.checkpointableRecoveryPoint()
  // The directory reached the disk, the new length of the segment did not.
  kit.memory.crash((path) => (path.endsWith('.log') ? 'synced' : 'written'))
  kit.open({ cleanShutdown: false, recoveryPoint })
  expect(kit.log.logEndOffset).toBe(1)
})

test('a segment truncated to zero before a kill does not reappear after a sync', () => {
  const kit = new CleanerKit()
  kit.put([['a', '1']])
  expect(kit.log.sync()).toBeUndefined()
  // Simulate a truncation whose sync failed, in a process that was then killed.
  kit.log.abandon()
  kit.memory.open('/logs/t-0/00000000000000000000.log', 'read-write').truncate(0)
  kit.memory.kill()
  kit.open({ cleanShutdown: false })
  expect(kit.log.logEndOffset).toBe(0)
  expect(kit.log.sync()).toBeUndefined()
  kit.memory.crash()
  expect(kit.open({ cleanShutdown: false }).logEndOffset).toBe(0)
})

test('an abort that replaces a truncated one is reported before and after it is written', () => {
  const kit = new CleanerKit()
  kit.put([['a', 'aborted']], TXN)
  kit.finish(1, 'abort')
  expect(kit.log.close()).toBeUndefined()
  kit.open({ recoveryPoint: 2 }).truncateTo(1)
  const value = Buffer.from([0, 0, 0, 0, 0, 1])
  const marker = buildControlBatch([{ type: CONTROL_TYPES.abort, value }], kit.clock.now(), {
    producerId: 1,
    producerEpoch: 0,
    transactional: true,
    partitionLeaderEpoch: 0,
    baseOffset: 1,
  })
  kit.log.append(marker, 0, marker.length, 0)
  const aborted = [{ producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]
  expect(kit.log.abortedTxns(0, 1)).toEqual(aborted)
  expect(kit.log.flushWrites()).toBeUndefined()
  expect(kit.log.abortedTxns(0, 2)).toEqual(aborted)
  expect(kit.reports).toEqual([])
})

const DIRECTORY = '/logs/t-0'
const END = 8

/** Creates three segments, with transactions that span the first two and one in the last. */
function closedLog(): { kit: CleanerKit; aborted: unknown } {
  const kit = new CleanerKit()
  kit.put([['a', 'aborted']], TXN)
  kit.put([['b', 'committed']], { ...TXN, producerId: 2 })
  kit.seal()
  kit.put([['c', 'aborted']], { ...TXN, producerId: 3 })
  kit.finish(1, 'abort')
  kit.finish(2, 'commit')
  kit.finish(3, 'abort')
  kit.seal()
  kit.put([['d', 'aborted']], { ...TXN, producerId: 4 })
  kit.finish(4, 'abort')
  expect(kit.log.logEndOffset).toBe(END)
  const aborted = kit.log.abortedTxns(0, Infinity)
  expect(aborted).toHaveLength(3)
  expect(kit.log.close()).toBeUndefined()
  return { kit, aborted }
}

function remove(kit: CleanerKit, suffixes: readonly string[]): void {
  for (const name of kit.memory.readdir(DIRECTORY)) {
    const isLost = suffixes.some((suffix) => name.endsWith(suffix))
    if (isLost) removeFile(kit.memory, `${DIRECTORY}/${name}`)
  }
  kit.memory.syncDirectory(DIRECTORY)
}

describe('segments without index files keep their aborted transactions', () => {
  const losses = [
    ['.index', '.timeindex', '.txnindex'],
    ['.index', '.txnindex'],
    ['.timeindex', '.txnindex'],
    ['.index'],
    ['.index', '.timeindex', '.txnindex', '.snapshot'],
  ]
  const cases = losses.flatMap((lost) => [true, false].map((isClean) => [lost, isClean] as const))
  test.each(cases)('without %j, clean shutdown: %s', (lost, cleanShutdown) => {
    const { kit, aborted } = closedLog()
    remove(kit, lost)
    kit.open({ cleanShutdown, recoveryPoint: END })
    expect(kit.log.abortedTxns(0, Infinity)).toEqual(aborted)
    expect(kit.reports.map(({ what }) => what)).toContain('index rebuilt')
    expect(indexFaults(kit.log)).toEqual([])
    kit.memory.crash(() => 'synced')
    kit.open({ cleanShutdown: false, recoveryPoint: END })
    expect(kit.log.abortedTxns(0, Infinity)).toEqual(aborted)
    expect(kit.log.close()).toBeUndefined()
    kit.reports.length = 0
    kit.open({ recoveryPoint: END })
    expect(kit.log.abortedTxns(0, Infinity)).toEqual(aborted)
    expect(kit.reports).toEqual([])
  })

  test.each(sampleAt([2], ['synced', 'written', 'torn'] as const))(
    'if the rebuild crashes at any operation (%s bytes survive)',
    (survival) => {
      let died = true
      let at = 0
      for (; died; at++) {
        const { kit, aborted } = closedLog()
        remove(kit, losses[0]!)
        kit.fs = new FaultyFileSystem(kit.memory, ({ index, length }) =>
          index === at ? { kind: 'die', bytes: length >> 1 } : undefined,
        )
        const stop = { cleanShutdown: false, recoveryPoint: END }
        try {
          kit.open(stop)
          died = false
        } catch (error) {
          expect(error).toBeInstanceOf(LogFailure)
        }
        kit.memory.crash(() => survival)
        kit.fs = kit.memory
        kit.open(stop)
        expect([at, kit.log.abortedTxns(0, Infinity)]).toEqual([at, aborted])
      }
      expect(at).toBeGreaterThan(15)
    },
  )
})

test('fails the log instead of returning wrong results if a transaction index disappears', () => {
  const { kit } = closedLog()
  kit.open({ recoveryPoint: END })
  remove(kit, ['.txnindex'])
  expect(() => kit.log.abortedTxns(0, Infinity)).toThrow(LogFailure)
  expect(kit.log.failure?.damage?.file).toContain('.txnindex')
})

test.each([1, 2, 3, 4, 5, 6])(
  'accepts an index that was recovered from start offset %i',
  (logStartOffset) => {
    const kit = new CleanerKit()
    for (const baseSequence of [0, 1]) {
      for (const producerId of [1, 2])
        kit.put([['a', 'aborted']], { ...TXN, producerId, baseSequence })
    }
    for (const producerId of [2, 1]) kit.finish(producerId, 'abort')
    kit.put([['a', 'aborted']], { ...TXN, producerId: 3 })
    kit.finish(3, 'abort')
    kit.memory.crash(() => 'written')
    const aborted = kit
      .open({ cleanShutdown: false, logStartOffset })
      .abortedTxns(logStartOffset, 8)
    kit.log.close()
    expect(kit.open({ logStartOffset }).abortedTxns(logStartOffset, 8)).toEqual(aborted)
    kit.log.close()
    kit.open({ logStartOffset: logStartOffset + 1 }).abortedTxns(7, 8)
    expect(kit.reports).toEqual([])
  },
)
