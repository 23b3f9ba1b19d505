// Tests the first dirty offset of a compaction that ends early.
import { expect, test } from 'vitest'
import { CleanerKit, lines } from './cleaner-kit.ts'

test('covers each replaced group, and a later compaction does the rest', () => {
  const kit = new CleanerKit({ segmentBytes: 100 })
  for (const value of ['1', '2', '3', '4']) {
    kit.put([['k', value]])
    kit.seal()
  }
  kit.sealAll()
  const cleaning = kit.begin()!
  while (kit.log.cleaned.upTo === 0) {
    if (cleaning.step(1024) === 'waiting') kit.clock.settle()
  }
  cleaning.abandon()
  const { upTo } = kit.log.cleaned
  const values = () => lines(kit.log).flatMap((line) => line.match(/\d:k=\d/) ?? [])
  expect(upTo).toBeLessThan(3)
  expect(values()).toEqual(['0:k=1', '1:k=2', '2:k=3', '3:k=4'].slice(upTo))
  kit.clean()
  expect(values()).toEqual(['3:k=4'])
})
