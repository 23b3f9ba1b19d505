// Writes the records that a user produces, resends, imports or copies.
import { consume, type Client, type OutgoingRecord } from '../../client/index.ts'
import type { Around } from './around.ts'
import type { CopyLine, ProducedTo, ProduceWish, RecordDraft, Written } from './contract.ts'
import { encoded } from './encoding.ts'
import { partitionsOf } from './leaders.ts'
import { Refused } from './sentences.ts'
import { bytesOf } from './shown.ts'
import { writeInOrder } from './write-in-order.ts'

export async function writeRecords(
  around: Around,
  { topic, records, encoders = {} }: ProduceWish,
): Promise<Written> {
  const all = await encoded(around, records.map(outgoing), encoders)
  return writeInOrder(await around.client(), topic, all)
}

/**
 * The variant for scripts that call the API. It waits for missing leaders, and reports any failure
 * as an HTTP error.
 */
export async function produceRecords(
  around: Around,
  wish: ProduceWish,
): Promise<readonly ProducedTo[]> {
  await partitionsOf(await around.client(), wish.topic, null)
  const { written, left, failure } = await writeRecords(around, wish)
  if (failure === null) return written
  const { length } = wish.records
  const done = length > 1 ? `${length - left.length} of ${length} records were written. ` : ''
  const unsure = failure.unsure === 0 ? '' : ` ${failure.unsure} more may have been written.`
  throw new Refused(`${done}${failure.error}${unsure}`, failure.unsure === 0 ? 409 : 502)
}

function outgoing({ key, value, headers, partition, timestamp }: RecordDraft): OutgoingRecord {
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map(([name, content]) => ({ key: name, value: bytesOf(content) })),
    ...(partition === null ? {} : { partition }),
    ...(timestamp === null ? {} : { timestamp }),
  }
}

/**
 * Copies the current records of topic `from`, keeping their partition numbers (modulo the target's
 * partition count).
 */
export async function* copyRecords(
  around: Around,
  { from, to }: { readonly from: string; readonly to: string },
  signal: AbortSignal,
): AsyncGenerator<CopyLine> {
  const { codecs } = around
  yield* around.stream(async function* (client: Client): AsyncGenerator<CopyLine> {
    const { partitions } = await client.topic(to)
    let copied = 0
    for await (const records of consume(client, from, { codecs, committed: true, signal })) {
      const kept = records.map(({ key, value, headers, timestamp, partition }) => {
        return { key, value, headers, timestamp, partition: partition % partitions.length }
      })
      const { left, failure } = await writeInOrder(client, to, kept)
      copied += kept.length - left.length
      if (failure !== null)
        throw new Refused(`The copy stopped after ${copied} records. ${failure.error}`)
      yield { copied, isDone: false }
    }
    yield { copied, isDone: true }
  })
}
