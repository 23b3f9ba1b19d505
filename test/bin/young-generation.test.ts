// The young generation of the process that bin/samsa starts, seen from inside a process of its own.
import { execFileSync } from 'node:child_process'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'

const MODULE = pathToFileURL('bin/young-generation.cjs').href

/** Bytes of both halves after so many turns with a megabyte of garbage each, a fifth of which lives
 * until the next. */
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

test('without much garbage it stays at one megabyte for each half', () => {
  expect(youngBytesAfter(3)).toBeLessThanOrEqual(2 * 1024 * 1024)
})

test('with much garbage it grows once, to two megabytes for each half', () => {
  expect(youngBytesAfter(300)).toBe(4 * 1024 * 1024)
})
