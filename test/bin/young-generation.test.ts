// Tests how bin/samsa sizes V8's young generation, measured inside a child process.
import { execFileSync } from 'node:child_process'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { fullTest } from '../support/full-test.ts'

const MODULE = pathToFileURL('bin/young-generation.cjs').href

/**
 * Returns the median capacity of a semi-space over `turns` ticks, in whole MB. V8 exceeds the
 * capacity for a few ticks while it marks the heap. Each tick allocates 1 MB, a fifth of which
 * survives until the next tick.
 */
function megabytesDuring(turns: number, setup = 'limitYoungGeneration(0)'): number {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8'
    import { limitYoungGeneration } from ${JSON.stringify(MODULE)}
    ${setup}
    let kept = []
    const capacities = []
    for (let turn = 0; turn < ${turns}; turn++) {
      const garbage = []
      for (let i = 0; i < 10_000; i++) garbage.push({ a: i, b: [i], c: null })
      kept = garbage.slice(0, 2000)
      await new Promise((resolve) => setImmediate(resolve))
      const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
      capacities.push(young.space_used_size + young.space_available_size)
    }
    console.log(capacities.sort((a, b) => a - b)[capacities.length >> 1], kept.length)
  `
  const args = ['--input-type=module', '--eval', program]
  const printed = execFileSync(process.execPath, args)
  return Math.round(Number(printed.toString().split(' ')[0]) / 2 ** 20)
}

test('each semi-space stays at 1 MB if there is little garbage', () => {
  expect(megabytesDuring(3)).toBe(1)
})

fullTest('each semi-space grows once, to 2 MB, if there is a lot of garbage', () => {
  expect(megabytesDuring(300)).toBe(2)
})

fullTest('each semi-space grows further without the limit', () => {
  expect(megabytesDuring(300, '')).toBeGreaterThan(2)
})
