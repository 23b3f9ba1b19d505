// Polls in real time for something that another process does. Unit tests use a virtual clock instead.

const POLL_INTERVAL_MS = 20

type Condition = () => boolean | Promise<boolean>

/**
 * Polls until `condition` is true. Rejects if the condition throws or `timeoutMs` passes.
 * `what` completes "Timed out waiting for ...". Pass a function to include the last observed state.
 */
export async function until(
  what: string | (() => string),
  timeoutMs: number,
  condition: Condition,
  intervalMs = POLL_INTERVAL_MS,
): Promise<void> {
  const deadline = performance.now() + timeoutMs
  while (!(await condition())) {
    if (performance.now() > deadline) {
      const awaited = typeof what === 'string' ? what : what()
      throw new Error(`Timed out after ${timeoutMs} ms waiting for ${awaited}`)
    }
    await sleep(intervalMs)
  }
}

/** Like `until`, but resolves with false where `until` would reject. */
export function reached(timeoutMs: number, condition: Condition): Promise<boolean> {
  return until('the condition', timeoutMs, condition).then(
    () => true,
    () => false,
  )
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
