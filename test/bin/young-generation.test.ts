// Tests how bin/samsa sizes V8's young generation, measured inside a child process.
import { execFileSync } from 'node:child_process'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'

const MODULE = pathToFileURL('bin/young-generation.cjs').href

/**
 * Returns the size of both semi-spaces after `turns` ticks. Each tick allocates 1 MB, a fifth of
 * which survives until the next tick.
 */
function youngBytesAfter(turns: number): number {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8'
    import { limitYoungGeneration } from ${JSON.stringify(MODULE)}
    limitYoungGeneration(0)
    let kept = []
    for (let turn = 0; turn < ${turns}; turn++) {
      const garbage = []
      for (let i = 0; i < 10_000; i++) garbage.push({ a: i, b: [i], c: null })
      kept = garbage.slice(0, 2000)
      await new Promise((resolve) => setImmediate(resolve))
    }
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
    console.log(young.space_size, kept.length)
  `
  const args = ['--input-type=module', '--eval', program]
  const printed = execFileSync(process.execPath, args)
  return Number(printed.toString().split(' ')[0])
}

test('each semi-space stays at 1 MB if there is little garbage', () => {
  expect(youngBytesAfter(3)).toBeLessThanOrEqual(2 * 1024 * 1024)
})

test('each semi-space grows once, to 2 MB, if there is a lot of garbage', () => {
  expect(youngBytesAfter(300)).toBe(4 * 1024 * 1024)
})
