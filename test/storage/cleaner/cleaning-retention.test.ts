// With cleanup.policy=compact,delete, retention and DeleteRecords can run between any two steps of
// a cleaning. Neither waits for the other, and the log must be consistent for readers at every
// step.
import { expect, test } from 'vitest'
import { CleanerKit, lines } from './cleaner-kit.ts'
import { NOW } from '../log/log-kit.ts'
import { expireSegments } from '../../../storage/log/retention.ts'
import { SHORT_STRIDE } from '../../support/sample.ts'

const KEYS = ['a', 'b', 'c']
const SEGMENTS = 6

/** Creates six segments that each contain every key once, and a seventh, active segment. */
function filled(): CleanerKit {
  const kit = new CleanerKit({ retentionMs: 10_000, fileDeleteDelayMs: 100 })
  for (let i = 0; i < SEGMENTS; i++) {
    kit.seal()
    const pairs = KEYS.map((key) => [key, `${key}${i}`] as const)
    kit.put(pairs, { timestamp: NOW + 1000 * i })
  }
  kit.sealAll()
  return kit
}

/** Returns the offsets of all records from the log start offset on. */
function offsets(kit: CleanerKit): number[] {
  const { logStartOffset } = kit.log
  return lines(kit.log)
    .flatMap((line) => Array.from(line.matchAll(/(\d+):\w+=/g), ([, offset]) => Number(offset)))
    .filter((offset) => offset >= logStartOffset)
}

for (const how of ['retention', 'DeleteRecords'] as const) {
  test(`${how} after any cleaning step keeps the newest record of each key above the log start`, () => {
    const outcomes = new Set<string>()
    let isOver = false
    for (let at = 0; !isOver; at += SHORT_STRIDE) {
      const kit = filled()
      const cleaning = kit.begin()!
      for (let i = 0; i < at && !isOver; i++) {
        const step = cleaning.step(300)
        if (step === 'waiting') kit.clock.settle()
        isOver = step === 'done'
      }
      // Either three segments expire, or the log start offset moves into the fourth.
      kit.clock.advance(12_500)
      if (how === 'retention') {
        expect(expireSegments(kit.log, kit.log.writtenEndOffset, 1000)).not.toBeInstanceOf(Error)
      } else kit.log.moveStartTo(10)
      const start = kit.log.logStartOffset
      expect(kit.log.dropBelowStart(1000)).toBe('done')
      if (!isOver) outcomes.add(kit.drive(cleaning))
      kit.clock.advance(1000)
      const left = offsets(kit)
      const newest = 3 * (SEGMENTS - 1)
      expect(left.slice(-4), `after ${at} steps`).toEqual([0, 1, 2, 3].map((i) => newest + i))
      expect(left.every((offset) => offset >= start)).toBe(true)
      expect(kit.log.state).toBe('open')
      const before = lines(kit.log)
      kit.reports.length = 0
      kit.log.close()
      kit.open({ logStartOffset: start })
      expect(kit.reports).toEqual([])
      expect([kit.log.logStartOffset, lines(kit.log)]).toEqual([start, before])
      const names = kit.memory.readdir('/logs/t-0')
      expect(names.filter((name) => /cleaned|swap|deleted/.test(name))).toEqual([])
    }
    expect([...outcomes].sort()).toEqual(['done', 'overtaken'])
  })
}

test('compaction does not renew the age of a segment that it empties', () => {
  const kit = new CleanerKit({ retentionMs: 20_000 })
  kit.put([[null, 'no key']])
  kit.sealAll()
  const modifiedAt = () => kit.memory.stat(kit.log.segments().first().path)!.mtimeMs
  kit.clock.advance(15_000)
  kit.clean()
  expect(modifiedAt()).toBe(NOW)
  kit.clock.advance(6000)
  expect(expireSegments(kit.log, 2, 10)).toMatchObject({ segments: 2 })
})
