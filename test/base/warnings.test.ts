import { expect, test } from 'vitest'
import { Warnings } from '../../base/warnings.ts'

test('reports a cause once, then its end, and then its return', () => {
  const lines: string[] = []
  const warnings = new Warnings((line) => lines.push(line))
  warnings.resolve('a', 'never started')
  warnings.raise('a', 'started')
  warnings.raise('a', 'repeated')
  warnings.raise('b', 'other')
  warnings.resolve('a', 'ended')
  warnings.raise('a', 'returned')
  expect(lines).toEqual(['started', 'other', 'ended', 'returned'])
})

test('forgets the oldest of too many causes', () => {
  const warnings = new Warnings(() => undefined)
  for (let i = 0; i <= 10_000; i++) warnings.raise(`${i}`, '')
  expect([warnings.has('0'), warnings.has('1')]).toEqual([false, true])
})
