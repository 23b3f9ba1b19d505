// By default, exhaustive sweeps and long simulations run a fixed sample of their cases.
// FULL_TESTS=1, which CI and `npm run verify` set, runs all of them. So does a run with SEEDS.

export const IS_FULL = process.env['FULL_TESTS'] === '1' || process.env['SEEDS'] !== undefined

/** The step of a sweep. It is prime, so that it does not follow a short cycle in the cases. */
export const STRIDE = IS_FULL ? 1 : 13

/** The step of a sweep that has only a few dozen cases. */
export const SHORT_STRIDE = IS_FULL ? 1 : 5

/** Returns all cases in a full run, and otherwise every `stride`th one, starting with the first. */
export function sampleOf<Case>(cases: Iterable<Case>, stride = STRIDE): Case[] {
  return [...cases].filter((_, i) => IS_FULL || i % stride === 0)
}

/** Returns how many of `count` random cases to run: all in a full run, and otherwise `sampled`. */
export function sampleSize(count: number, sampled = Math.ceil(count / 8)): number {
  return IS_FULL ? count : sampled
}
