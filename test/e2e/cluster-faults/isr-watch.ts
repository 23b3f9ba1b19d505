// Detects replicas that flap in and out of the ISR. The rounds of probes are too far apart for that,
// and could by chance see the same state every time.
import { sleep } from '../../support/until.ts'
import type { ClusterClient } from '../apache-kafka/cluster-client.ts'

const POLL_MS = 200
/** One departure is caused by the fault, and a stall of the machine may cause another. */
const MAX_DEPARTURES = 2

/** Watches until `signal` aborts, and returns a message for each replica that flapped. */
export async function watchIsr(
  client: ClusterClient,
  topics: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const isrs = new Map<string, readonly number[]>()
  const departures = new Map<string, number>()
  while (!signal.aborted) {
    for (const { topic, partition, isrNodes } of await client.describe(
      client.running().at(-1)!,
      ...topics,
    )) {
      const name = `${topic}-${partition}`
      for (const node of isrs.get(name)?.filter((one) => !isrNodes.includes(one)) ?? []) {
        const event = `node ${node} left the ISR of ${name}`
        departures.set(event, (departures.get(event) ?? 0) + 1)
      }
      isrs.set(name, isrNodes)
    }
    await sleep(POLL_MS)
  }
  return [...departures]
    .filter(([, count]) => count > MAX_DEPARTURES)
    .map(([event, count]) => `${event} ${count} times`)
}
