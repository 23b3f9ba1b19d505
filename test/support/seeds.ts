// Provides the seeds of all randomized tests. They are fixed by default, so that results are
// reproducible. `SEEDS=200 npx vitest run FILE` uses 200 new seeds (vitest.config.ts picks them and
// prints the range), and `SEEDS=FROM-TO` repeats a range.
import { configureGlobal } from 'fast-check'

const asked = process.env['SEEDS']?.split('-').map(Number)

/** Returns `count` seeds starting at `first`, or the range given in SEEDS. */
export function seedsOf(first: number, count: number): number[] {
  const [from, to] = asked ?? [first, first + count - 1]
  return Array.from({ length: to! - from! + 1 }, (_, i) => from! + i)
}

/**
 * Returns how often fast-check runs a property: `count` times, or once per seed in SEEDS if that is
 * more.
 */
export function runsOf(count: number): number {
  return asked === undefined ? count : Math.max(count, seedsOf(0, 0).length)
}

// Vitest runs this file before each test file.
configureGlobal({ seed: seedsOf(1, 1)[0]!, numRuns: runsOf(100) })
