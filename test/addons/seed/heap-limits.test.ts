import { expect, test } from 'vitest'
import { manifestBytesLimit, recordCountLimit } from '../../../src/addons/seed/heap-limits.ts'
import { load } from './harness.ts'

test('rejects a large seed.yaml before parsing it', async () => {
  const manifest = `topics: {{ invalid\n${'# comment\n'.repeat(500_000)}`
  await expect(load({ 'seed.yaml': manifest })).rejects.toThrow(
    'Move its records into record files',
  )
})

test('only a small heap lowers the limits', () => {
  expect(recordCountLimit(2 ** 31)).toEqual({ max: 2_000_000, advice: '' })
  expect(manifestBytesLimit(2 ** 31)).toEqual({ max: 4 * 2 ** 20, advice: '' })
  expect(recordCountLimit(304 * 2 ** 20).max).toBeLessThan(600_000)
  expect(manifestBytesLimit(304 * 2 ** 20).max).toBeLessThan(2_000_000)
  expect(manifestBytesLimit(304 * 2 ** 20).advice).toContain('--max-old-space-size')
})
