// Shrinks a failing list of steps by delta debugging. It tests all candidates of a round together,
// so that they can share one restart of the brokers.

/** Returns, for each candidate, its steps up to the failure, or undefined if it does not fail. */
export type TestAll<Step> = (
  candidates: readonly (readonly Step[])[],
) => Promise<(readonly Step[] | undefined)[]>

const FIRST_CHUNK_COUNT = 8

/** Removes steps until each remaining one is needed or `hasTime` is false. Keeps the last step. */
export async function shrink<Step>(
  failing: readonly Step[],
  testAll: TestAll<Step>,
  hasTime: () => boolean,
): Promise<readonly Step[]> {
  let steps = failing
  let size = Math.ceil(steps.length / FIRST_CHUNK_COUNT)
  while (steps.length > 1 && hasTime()) {
    const fewer = await removeChunks(steps, size, testAll)
    if (size === 1 && fewer.length === steps.length) break
    steps = fewer
    size = Math.ceil(size / 2)
  }
  return steps
}

/** Tries to remove each chunk of `size` steps, and then several of the removable chunks at once. */
async function removeChunks<Step>(
  steps: readonly Step[],
  size: number,
  testAll: TestAll<Step>,
): Promise<readonly Step[]> {
  const last = steps.length - 1
  const without = (removed: readonly number[]) =>
    steps.filter((_, at) => at === last || !removed.includes(Math.floor(at / size)))
  const chunks = Array.from({ length: Math.ceil(last / size) }, (_, chunk) => chunk)
  const single = await testAll(chunks.map((chunk) => without([chunk])))
  const removable = chunks.filter((chunk) => single[chunk] !== undefined)
  const combined = await testAll(
    removable.slice(1).map((_, i) => without(removable.slice(0, i + 2))),
  )
  return [...single, ...combined]
    .filter((candidate) => candidate !== undefined)
    .reduce((best, candidate) => (candidate.length < best.length ? candidate : best), steps)
}
