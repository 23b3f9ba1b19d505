/**
 * With one lane, processes that start up and wait for each other leave half of a two-core machine
 * idle.
 */
const LANES = 2

/**
 * Runs the tasks in order, `lanes` at a time. If one fails, the others still run, and the first
 * error is thrown at the end.
 */
export async function inLanes(
  work: readonly (() => Promise<void>)[],
  lanes = LANES,
): Promise<void> {
  const waiting = work.values()
  const failures: unknown[] = []
  const lane = async () => {
    // The lanes share one iterator, so each takes the next task that has not started.
    for (const one of waiting) await one().catch((error: unknown) => failures.push(error))
  }
  await Promise.all(Array.from({ length: lanes }, lane))
  if (failures.length > 0) throw failures[0]
}
