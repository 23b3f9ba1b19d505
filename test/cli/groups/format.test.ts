import { expect, test } from 'vitest'
import { formatList } from '../../../src/cli/groups/format.ts'

test.each([
  ['has no leader', { offset: 1, endOffset: null }, '3+'],
  ['has no committed offset', { offset: null, endOffset: 5 }, '3'],
])('the lag of a group in which a partition %s', (_, offsets, shown) => {
  const known = { topic: 't', partition: 0, offset: 1, endOffset: 4, lag: 3, memberIds: [] }
  const partitions = [known, { ...known, partition: 1, lag: null, ...offsets }]
  const group = { group: 'g', type: 'classic', state: 'Empty', coordinator: 1 } as const
  const [, row] = formatList([{ ...group, lag: 3, members: [], partitions }])
  expect(row!.split(' ').at(-1)).toBe(shown)
})
