// Finds out whether a topic's retention would delete new records at once. That happens on a broker
// that goes by timestamps, if the newest record of a partition is older than retention.ms.
import type { Client } from '../client.ts'
import { printedCommand } from '../printed-command.ts'
import { listOffsets } from './consume.ts'

/**
 * `newest` has the newest timestamp to be written to each partition, and `retentionMs` is from
 * `timestampRetentionMs`. The result has the problem and its remedy, without the first "The".
 */
export async function expiryProblem(
  client: Client,
  topic: string,
  newest: ReadonlyMap<number, number>,
  retentionMs: number,
): Promise<string | undefined> {
  const cutoff = client.clock.now() - retentionMs
  const old = [...newest].flatMap(([index, time]) => (time < cutoff ? index : []))
  if (old.length === 0) return undefined
  // A newer record that the partition already has keeps the segment.
  const newer = await listOffsets(client, topic, old, cutoff)
  const index = old.find((one) => (newer.get(one) ?? -1) < 0)
  if (index === undefined) return undefined
  const alter = ['topics', 'alter', topic, '--config', 'retention.ms=-1']
  return (
    `newest record for ${topic}-${index} is older than the topic's retention.ms ` +
    `(${retentionMs}), so retention deletes that partition's records at its next check. To ` +
    `keep old records, run: ${printedCommand(client.target, ...alter)}`
  )
}
