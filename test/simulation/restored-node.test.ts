// Restores one node of a stopped cluster. `SEEDS=1000 npx vitest run FILE` runs fresh seeds.
import { expect, test } from 'vitest'
import { seedsOf } from '../support/seeds.ts'
import { playRestoredNode } from './restored-node.ts'

test.each(seedsOf(1, 16, 1))('seed %i: min.insync.replicas=2 loses no record', async (seed) => {
  const { lost, lines } = await playRestoredNode(seed, ['min.insync.replicas=2'])
  expect(lost, lines.join('\n')).toEqual([])
  expect(lines.join('\n')).not.toContain('committed records')
})

test.each(seedsOf(1, 16, 1))('seed %i: the fast start adds no loss', async (seed) => {
  const { lost, lines } = await playRestoredNode(seed, ['min.insync.replicas=1'])
  expect(lines.join('\n').includes('the leader lacks these committed records')).toBe(
    lost.length > 0,
  )
  if (lost.length === 0) return
  const slow = await playRestoredNode(seed, ['min.insync.replicas=1', 'samsa.shortcuts=false'])
  expect(slow.lost).toEqual(lost)
})
