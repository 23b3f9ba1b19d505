// Writes the records that a user produces, resends or imports.
//
// All records are serialized first, so none is written if one of them cannot be serialized.
import type { OutgoingRecord } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { ProducedTo, ProduceRequest, RecordDraft, WriteResult } from './contract.ts'
import { encodeRecords } from './encoding.ts'
import { partitionsOf } from './leaders.ts'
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
