import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { type ClusterPlan, likeOf, planFor } from '../../../src/cli/cluster/plan.ts'
import { likeSettings } from '../../../src/cli/shared/like-option.ts'

test('an unknown release is rejected with the name of the option', () => {
  expect(() => likeSettings('2.8')).toThrow("Invalid value '2.8' for --like: expected an Apache")
})

test('a cluster remembers --like, and keeps its other settings when --like changes', () => {
  const next = (before: ClusterPlan | undefined, set: string[], release?: string): ClusterPlan => {
    const all = [...set, ...likeSettings(release)]
    return planFor(before, { voters: undefined, port: undefined, set: all }, seededRandom(1))
  }
  const first = next(undefined, ['log.retention.ms=-1'], '3.9')
  expect(next(first, []).set).toEqual(['log.retention.ms=-1', 'samsa.like=3.9'])
  expect(next(first, [], '4.0').set).toEqual(['log.retention.ms=-1', 'samsa.like=4.0'])
  expect(likeOf(first)).toBe('3.9')
  expect(next(first, ['num.partitions=3']).set).toEqual([...first.set, 'num.partitions=3'])
})
