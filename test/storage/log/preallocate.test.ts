// Tests `preallocate`. A segment file has its full length from the first write, and is trimmed to
// its records when it is rolled or closed. Files that a crash of Samsa or Apache Kafka leaves
// behind must open.
import { describe, expect, test } from 'vitest'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { LogKit, batchesIn, collect, replayed } from './log-kit.ts'

const BYTES = 4096
const SURVIVALS: Survival[] = ['synced', 'written', 'torn']

function preallocated(): LogKit {
  return new LogKit({ preallocate: true, segmentBytes: BYTES })
}

function sizeOf(kit: LogKit, base: number): number | undefined {
  const name = `${String(base).padStart(20, '0')}.log`
  return kit.memory.stat(`/logs/t-0/${name}`)?.size
}

describe('a preallocated segment', () => {
  test('has its full length from the first write, and the padding is not read or counted', () => {
    const kit = preallocated()
    kit.append(3)
    kit.log.flushWrites()
    expect(sizeOf(kit, 0)).toBe(BYTES)
    expect(kit.log.sizeInBytes()).toBeLessThan(300)
    expect(batchesIn(collect(kit.log.read(0, 1e6, {})))).toEqual([[0, 2]])
    expect(collect(kit.log.read(0, 1e6, {})).length).toBe(kit.log.sizeInBytes())
    kit.append(2)
    kit.log.flushWrites()
    expect(replayed(kit.log)).toEqual([
      [0, 2],
      [3, 4],
    ])
  })

  test('is trimmed to its records on a roll', () => {
    const kit = preallocated()
    kit.append(3)
    kit.log.roll()
    expect(sizeOf(kit, 0)).toBe(kit.log.sizeInBytes())
    expect(sizeOf(kit, 3)).toBe(0)
    kit.append(1)
    kit.log.flushWrites()
    expect(sizeOf(kit, 3)).toBe(BYTES)
    for (let i = 0; i < 60; i++) kit.append(1)
    kit.log.flushWrites()
    const active = kit.log.segments().active()
    for (const segment of kit.log.segments()) {
      const expected = segment === active ? BYTES : segment.size
      expect(sizeOf(kit, segment.baseOffset)).toBe(expected)
    }
    expect(kit.log.segmentCount).toBeGreaterThan(2)
  })

  test('is trimmed on a clean shutdown, and a later power loss loses nothing', () => {
    const kit = preallocated()
    kit.append(3)
    expect(kit.log.close()).toBeUndefined()
    expect(sizeOf(kit, 0)).toBe(kit.log.sizeInBytes())
    kit.memory.crash()
    expect(sizeOf(kit, 0)).toBe(kit.log.sizeInBytes())
    expect(kit.open({}).logEndOffset).toBe(3)
    expect(kit.reports.map(({ what }) => what)).not.toContain('zeros cut off')
  })

  test('can be truncated and appended to again', () => {
    const kit = preallocated()
    kit.append(3)
    kit.append(2)
    kit.log.flushWrites()
    expect(kit.log.truncateTo(3)).toBeUndefined()
    kit.append(4)
    kit.log.flushWrites()
    expect(replayed(kit.log)).toEqual([
      [0, 2],
      [3, 6],
    ])
    kit.log.close()
    expect(sizeOf(kit, 0)).toBe(kit.log.sizeInBytes())
  })

  test('stays preallocated if the setting is turned off, but the next segment is not', () => {
    const kit = preallocated()
    kit.append(1)
    kit.log.flushWrites()
    kit.log.configure({ ...kit.limits, preallocate: false })
    kit.append(1)
    kit.log.roll()
    expect(sizeOf(kit, 0)).toBe(kit.log.segments().first().size)
    kit.append(1)
    kit.log.flushWrites()
    expect(sizeOf(kit, 2)).toBe(kit.log.segments().active().size)
  })
})

for (const survival of SURVIVALS) {
  test(`after a crash that left ${survival} bytes, zeros are removed and synced records stay`, () => {
    const kit = preallocated()
    kit.append(3)
    kit.log.sync()
    kit.append(2)
    kit.log.flushWrites()
    kit.memory.crash(() => survival)
    const log = kit.open({ cleanShutdown: false })
    // A write does not change the file length, so 'torn' loses nothing either.
    expect(log.logEndOffset).toBe(survival === 'synced' ? 3 : 5)
    expect(sizeOf(kit, 0)).toBe(log.sizeInBytes())
    kit.append(1)
    log.flushWrites()
    expect(replayed(log).length).toBe(survival === 'synced' ? 2 : 3)
  })
}

test('zeros that Apache Kafka leaves after a full segment do not drop later segments', () => {
  const kit = new LogKit()
  kit.append(3)
  kit.log.roll()
  kit.append(2)
  kit.log.sync()
  kit.memory.crash(() => 'written')
  // Simulate a crash between a roll and the trimming of the old segment.
  const handle = kit.memory.open('/logs/t-0/00000000000000000000.log', 'read-write')
  handle.truncate(1 << 20)
  handle.close()
  const log = kit.open({ cleanShutdown: false })
  expect(log.logEndOffset).toBe(5)
  expect(replayed(log)).toEqual([
    [0, 2],
    [3, 4],
  ])
  expect(kit.reports).toEqual([
    expect.objectContaining({ what: 'zeros cut off', lostBytes: expect.any(Number) }),
  ])
  const bytes = readFile(kit.memory, '/logs/t-0/00000000000000000000.log')
  expect(bytes?.length).toBe(log.segments().first().size)
})
