// Runs the changes of a service one at a time. Each reads a table and then writes, so it must see
// the last one.
import { createHash } from 'node:crypto'

/** The results are kept in memory, so a retry after a restart counts as a new request. */
const MAX_RESULTS = 1000

/**
 * Returns the function that queues a change. If a change with the same `action` has succeeded, it
 * returns that result again, because the client's first response may have been lost.
 */
export function createChangeQueue() {
  const results = new Map<string, unknown>()
  let last: Promise<unknown> = Promise.resolve()

  async function runOnce(change: () => unknown, action: string): Promise<unknown> {
    // The action may contain a password.
    const key = createHash('sha256').update(action).digest('base64')
    if (results.has(key)) return results.get(key)
    const result = await change()
    results.set(key, result)
    if (results.size > MAX_RESULTS) results.delete(results.keys().next().value!)
    return result
  }

  return (change: () => unknown, action?: string): Promise<unknown> => {
    const run = () => (action ? runOnce(change, action) : change())
    last = last.then(run, run)
    return last
  }
}
