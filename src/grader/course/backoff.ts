// Checks that a follower pauses between attempts that fail. Samsa sees each attempt before it
// fails, so a slow machine can only lengthen the intervals. It rarely lengthens all of them, and
// the check therefore looks for the fastest burst instead of the average rate.
import { Rule } from './rule.ts'
import type { Setup } from './scenario.ts'

/** Even a ticker of 100 ms that catches up after a stall needs longer for this many attempts. */
const BURST_ATTEMPTS = 4
const BURST_MS = 90
const MIN_ATTEMPTS = 10
/** A follower is watched for this many attempts if one interval was shorter than BURST_MS. */
const MAX_ATTEMPTS = 100
const MAX_WATCH_MS = 3000
const BACKOFF = new Rule('After an error code or a failed connection, wait about 100 ms.')

/** All attempts of the node `from` to fetch from the node `to` must currently fail. */
export async function expectBackoff(
  { run, cluster }: Setup,
  from: number,
  to: number,
): Promise<void> {
  const link = cluster.link(from, to)
  const times = { connection: [] as number[], fetch: [] as number[] }
  const shortest = (count: number) =>
    Math.min(shortestSpan(times.connection, count), shortestSpan(times.fetch, count))
  const isTooFast = () => shortest(BURST_ATTEMPTS) < BURST_MS
  const hasSeenEnough = () =>
    Math.max(times.connection.length, times.fetch.length) >=
    (shortest(2) < BURST_MS ? MAX_ATTEMPTS : MIN_ATTEMPTS)
  link.onAttempt = (kind) => times[kind].push(run.nowMs)
  await run.until(() => isTooFast() || hasSeenEnough(), MAX_WATCH_MS)
  link.onAttempt = undefined
  if (!isTooFast()) return
  const ms = Math.round(shortest(BURST_ATTEMPTS))
  throw BACKOFF.failure('flooded', `Node ${from} tried ${BURST_ATTEMPTS} times in ${ms} ms.`)
}

/** Returns the shortest duration of `count` consecutive times, or Infinity if there are fewer. */
function shortestSpan(times: readonly number[], count: number): number {
  return times.slice(count - 1).reduce((min, time, i) => Math.min(min, time - times[i]!), Infinity)
}
