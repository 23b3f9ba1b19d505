// Writes the records that a user produces, resends, imports or copies.
//
// All records are serialized first, so none is written if one of them cannot be serialized.
import { consume, type Client, type OutgoingRecord } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { CopyLine, ProducedTo, ProduceRequest, RecordDraft, WriteResult } from './contract.ts'
import { encodeRecords } from './encoding.ts'
import { partitionsByLeader, partitionsOf } from './leaders.ts'
import { ConsoleError } from './errors.ts'
import { bytesOf } from './previews.ts'
import { writeInOrder } from './write-in-order.ts'

export async function writeRecords(
  session: ClusterSession,
  { topic, records, encoders = {} }: ProduceRequest,
): Promise<WriteResult> {
  const all = await encodeRecords(session, topic, records.map(toOutgoingRecord), encoders)
  return writeInOrder(await session.client(), topic, all)
}

/**
 * Like `writeRecords`, but for scripts that call the API. It waits for missing leaders, and reports
 * any failure as an HTTP error.
 */
export async function produceRecords(
  session: ClusterSession,
  request: ProduceRequest,
): Promise<readonly ProducedTo[]> {
  await partitionsOf(await session.client(), request.topic, null)
  const { written, left, failure } = await writeRecords(session, request)
  if (failure === null) return written
  const { length } = request.records
  const done = length > 1 ? `${length - left.length} of ${length} records were written. ` : ''
  const unsure = failure.unsure === 0 ? '' : ` ${failure.unsure} more may have been written.`
  throw new ConsoleError(`${done}${failure.error}${unsure}`, failure.unsure === 0 ? 409 : 502)
}

export function toOutgoingRecord({
  key,
  value,
  headers,
  partition,
  timestamp,
}: RecordDraft): OutgoingRecord {
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map(([name, content]) => ({ key: name, value: bytesOf(content) })),
    ...(partition === null ? {} : { partition }),
    ...(timestamp === null ? {} : { timestamp }),
  }
}

/**
 * Copies the records that a read_committed consumer can currently read from topic `from`. They keep
 * their partitions, unless the partition counts differ: keys are then hashed as producers do.
 */
export async function* copyRecords(
  session: ClusterSession,
  { from, to }: { readonly from: string; readonly to: string },
  signal: AbortSignal,
): AsyncGenerator<CopyLine> {
  const { codecs } = session
  yield* session.stream(async function* (client: Client): AsyncGenerator<CopyLine> {
    const { partitions } = await client.topic(to)
    const isSameCount = (await partitionsByLeader(client, from, null)).count === partitions.length
    let copied = 0
    for await (const records of consume(client, from, { codecs, committed: true, signal })) {
      const kept = records.map(({ key, value, headers, timestamp, partition }) => {
        const place = (isSameCount || key === null) && { partition: partition % partitions.length }
        return { key, value, headers, timestamp, ...place }
      })
      const { left, failure } = await writeInOrder(client, to, kept)
      copied += kept.length - left.length
      if (failure !== null)
        throw new ConsoleError(`Copying stopped after ${copied} records. ${failure.error}`)
      yield { copied, isDone: false }
    }
    yield { copied, isDone: true }
  })
}
