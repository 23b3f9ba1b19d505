// Times small writes with acks=all while something happens to a cluster. A client library would add
// its own timeouts and backoffs, which are longer than the differences between the brokers.
import assert from 'node:assert/strict'
import {
  type ClusterClient,
  outcomeOf,
  type Partition,
  STUCK_MS,
} from '../../test/e2e/apache-kafka/cluster-client.ts'
import { batch } from '../../test/e2e/kafka-responses/batch.ts'
import { until } from '../../test/support/until.ts'

const GAP_INTERVAL_MS = 10
const LATENCY_INTERVAL_MS = 5

/**
 * Returns the longest time in milliseconds for which one of the topic's partitions acknowledged no
 * write, from the start of `fault` until all of them accept writes after it.
 */
export async function longestWriteGap(
  client: ClusterClient,
  topic: string,
  fault: () => unknown,
): Promise<number> {
  const describe = () => client.describe(client.running()[0]!, topic)
  const latest = (await describe()).map(() => ({ sentAt: 0, acknowledgedAt: performance.now() }))
  assert(latest.length > 0, `Cannot describe ${topic}`)
  // A request to a paused leader must not delay the first request to its successor.
  const inFlight = new Set<string>()
  let longest = 0
  async function write(leaderId: number, partition: number): Promise<void> {
    const key = `${partition} ${leaderId}`
    if (leaderId < 0 || inFlight.has(key)) return
    inFlight.add(key)
    const sentAt = performance.now()
    const outcome = await writeRecord(client, leaderId, { topic, partition })
    inFlight.delete(key)
    if (outcome !== 'NONE') return
    const acknowledgedAt = performance.now()
    longest = Math.max(longest, acknowledgedAt - latest[partition]!.acknowledgedAt)
    latest[partition] = { sentAt, acknowledgedAt }
  }
  const writeAll = async () =>
    Promise.all((await describe()).map((one) => write(one.leaderId, one.partition)))
  await repeatDuring(GAP_INTERVAL_MS, writeAll, async () => {
    await fault()
    const from = performance.now()
    await until('writes to resume', STUCK_MS, () => latest.every(({ sentAt }) => sentAt > from))
  })
  return longest
}

/** Returns the milliseconds that each write took during `work`. Throws if a write fails. */
export async function writeLatencies(
  client: ClusterClient,
  leader: number,
  target: Partition,
  work: () => Promise<void>,
): Promise<number[]> {
  const write = async () => {
    const from = performance.now()
    return { outcome: await writeRecord(client, leader, target), ms: performance.now() - from }
  }
  return (await repeatDuring(LATENCY_INTERVAL_MS, write, work)).map(({ outcome, ms }) => {
    assert(outcome === 'NONE', `A write to ${target.topic} failed: ${outcome}`)
    return ms
  })
}

/** Starts `send` at each interval without waiting for earlier calls, so a stall gets its share of samples. */
async function repeatDuring<Result>(
  intervalMs: number,
  send: () => Promise<Result>,
  work: () => Promise<void>,
): Promise<Result[]> {
  const results: Promise<Result>[] = []
  const timer = setInterval(() => results.push(send()), intervalMs)
  await work().finally(() => clearInterval(timer))
  return Promise.all(results)
}

async function writeRecord(
  client: ClusterClient,
  node: number,
  target: Partition,
): Promise<string> {
  const records = batch([{ value: 'v'.repeat(100) }], { baseTimestamp: Date.now() })
  return outcomeOf(await client.produce(node, target, records))
}
