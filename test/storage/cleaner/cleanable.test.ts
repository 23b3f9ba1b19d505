// Tests which part of a log can be cleaned, and where cleaning starts after restarts and
// truncations.
import { describe, expect, test } from 'vitest'
import { cleanablePart, dirtyRatio } from '../../../storage/cleaner/cleanable.ts'
import { CleanedPart } from '../../../storage/log/cleaned-part.ts'
import { NOW } from '../log/log-kit.ts'
import { CleanerKit, lines } from './cleaner-kit.ts'

/**
 * Creates sealed segments with base offsets 0, 1 and 2, one minute apart, and an active segment at
 * 3.
 */
function threeMinutes(): CleanerKit {
  const kit = new CleanerKit()
  for (let i = 0; i < 4; i++) {
    kit.seal()
    kit.put([[`k${i}`, 'v']], { timestamp: NOW + i * 60_000 })
  }
  kit.clock.advance(180_000)
  return kit
}

describe('cleanablePart', () => {
  test('excludes the active segment', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    expect(kit.cleanable()).toMatchObject({ firstDirtyOffset: 0, dirtyBytes: 0 })
    kit.sealAll()
    expect(kit.cleanable()).toMatchObject({ firstDirtyOffset: 0, upTo: 1, cleanBytes: 0 })
    expect(kit.cleanable().dirtyBytes).toBe(kit.log.segments().first().size)
  })

  test('ends at a segment with a record newer than min.compaction.lag.ms', () => {
    const kit = threeMinutes()
    const upTo = [0, 60_000, 60_001, 120_000, 120_001, 180_000, 180_001].map((lag) => {
      kit.lag = { ...kit.lag, minCompactionLagMs: lag }
      return kit.cleanable().upTo
    })
    expect(upTo).toEqual([3, 3, 2, 2, 1, 1, 0])
  })

  test('ends at the segment that contains the last stable offset', () => {
    const { log, lag } = threeMinutes()
    const upTo = [0, 1, 2, 3, 4].map(
      (lastStableOffset) => cleanablePart(log, lag, { now: NOW, lastStableOffset }).upTo,
    )
    expect(upTo).toEqual([0, 1, 2, 3, 3])
  })

  test('is overdue when the first batch of a dirty segment exceeds max.compaction.lag.ms', () => {
    const kit = threeMinutes()
    const overdue = [180_001, 180_000, 179_999].map((maxCompactionLagMs) => {
      kit.lag = { ...kit.lag, maxCompactionLagMs }
      return kit.cleanable().isOverdue
    })
    expect(overdue).toEqual([false, false, true])
    kit.clean()
    expect(kit.cleanable().isOverdue).toBe(false)
  })

  test('the dirty ratio is the dirty share of the cleanable bytes', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'x'.repeat(1000)]])
    kit.seal()
    kit.put([['b', '1']])
    expect(dirtyRatio(kit.cleanable())).toBe(1)
    kit.clean()
    expect(dirtyRatio(kit.cleanable())).toBe(0)
    kit.put([['c', '1']])
    kit.sealAll()
    const [clean, dirty] = [...kit.log.segments()].map(({ size }) => size)
    expect(dirtyRatio(kit.cleanable())).toBeCloseTo(dirty! / (clean! + dirty!))
  })
})

describe('the first dirty offset', () => {
  const ends = { logStartOffset: 10, logEndOffset: 100, activeBaseOffset: 80 }

  test.each([
    [10, 10, 'at the start'],
    [50, 50, 'at the checkpoint'],
    [80, 80, 'at the active segment'],
    [0, 10, 'no checkpoint'],
    [9, 10, 'below the start of the log'],
    [101, 10, 'behind its end: of another log'],
    [100, 80, 'in the active segment: a crash took what was cleaned'],
  ])('a checkpoint of %i means %i (%s)', (checkpoint, expected) => {
    expect(new CleanedPart(checkpoint, ends).upTo).toBe(expected)
  })

  test('advances with the log start offset', () => {
    const part = new CleanedPart(50, ends)
    expect(part.firstDirtyOffset({ ...ends, logStartOffset: 60 })).toBe(60)
  })

  test('offsets that are appended again after a truncation are dirty', () => {
    const kit = new CleanerKit()
    for (let i = 0; i < 4; i++) {
      kit.seal()
      kit.put([['a', `${i}`]])
    }
    kit.clean()
    expect(kit.log.cleaned.upTo).toBe(3)
    expect(kit.log.truncateTo(3)).toBeUndefined()
    expect(kit.log.truncateTo(2)).toBeUndefined()
    kit.put([['b', '1']])
    kit.put([['b', '2']])
    kit.sealAll()
    expect(kit.cleanable().firstDirtyOffset).toBe(2)
    kit.clean()
    expect(lines(kit.log)).toEqual(['3-3 3:b=2', '4-4 4:end=of the log'])
  })

  test('a reopened log resumes from the cleaner checkpoint', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    kit.sealAll()
    kit.clean()
    expect(kit.log.close()).toBeUndefined()
    expect(kit.open({ cleanedOffset: 1 }).cleaned.upTo).toBe(1)
    expect(kit.cleanable().dirtyBytes).toBe(0)
    kit.log.abandon()
    expect(kit.open({}).cleaned.upTo).toBe(0)
  })
})
