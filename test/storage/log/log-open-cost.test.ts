// Counts the file operations needed to open one partition, because a broker start opens thousands.
import { expect, test } from 'vitest'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { LogKit } from './log-kit.ts'

function costOf(
  kit: LogKit,
  cleanShutdown: boolean,
  recoveryPoint: number,
): Record<string, number> {
  const files = new FaultyFileSystem(kit.memory)
  kit.fs = files
  kit.open({ cleanShutdown, recoveryPoint })
  const cost: Record<string, number> = {}
  for (const { kind } of files.operations) cost[kind] = (cost[kind] ?? 0) + 1
  kit.log.abandon()
  kit.fs = kit.memory
  return cost
}

test('after kill -9, opens a one-record log with few operations and no writes', () => {
  const kit = new LogKit()
  kit.append(1)
  kit.log.flushWrites()
  kit.log.abandon()
  // The epoch checkpoint needs open, size, read and close. The segment needs size, open and a read
  // of its batches.
  expect(costOf(kit, false, 0)).toEqual({
    readdir: 1,
    stat: 1,
    open: 2,
    size: 1,
    read: 2,
    close: 1,
  })
})

test('after a clean shutdown, also reads the index files', () => {
  const kit = new LogKit()
  kit.append(1)
  kit.log.close()
  const cost = costOf(kit, true, 1)
  expect(cost).toEqual({ readdir: 1, stat: 1, open: 5, size: 4, read: 6, close: 4 })
})

test('recovery does not rewrite index files that are already correct', () => {
  const kit = new LogKit({ segmentBytes: 1000, indexIntervalBytes: 200 })
  for (let i = 0; i < 20; i++) kit.append(2, { text: 'x'.repeat(60) })
  kit.log.close()
  const cost = costOf(kit, false, 0)
  expect([cost['write'], cost['sync'], cost['truncate']]).toEqual([undefined, undefined, undefined])
})
