// Reads what really happened to the records of a plan, so that the judge need not trust the message.
import { Codecs } from '../../../protocol/records/index.ts'
import type { Client } from '../../../src/client/client.ts'
import { consume } from '../../../src/client/readers/consume.ts'
import { DROPPED_KEY, type Outcome, type Plan, type StoredRecord } from './planted.ts'

export async function outcomeOf(
  plan: Plan,
  client: Client,
  { message, hasDropped }: { message: string; hasDropped: boolean },
): Promise<Outcome> {
  const all = await Promise.all(plan.topics.map((topic) => recordsOf(client, topic, false)))
  const arrived = (await recordsOf(client, 'invoices', true)).map(({ key }) => key)
  const finishedKeys = hasDropped ? [...arrived, DROPPED_KEY] : arrived
  return { message, records: all.flat(), finishedKeys }
}

async function recordsOf(client: Client, topic: string, committed: boolean) {
  const records: StoredRecord[] = []
  for await (const batch of consume(client, topic, { codecs: new Codecs(), committed })) {
    for (const { partition, offset, key } of batch)
      records.push({ topic, partition, offset, key: Buffer.from(key!).toString() })
  }
  return records
}
