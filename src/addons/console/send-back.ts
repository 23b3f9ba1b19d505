// Copies dead letters to the topic that they came from, without the headers of their failure.
import { type Client, type OutgoingRecord, readMerged } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import { deadLetterOf, MAX_SENT_BACK, originalHeaders } from './dead-letter.ts'
import { ConsoleError } from './errors.ts'
import { toOutgoingRecord } from './produce.ts'
import type { RecordLocation, SendBackRequest, WriteResult } from './record-contract.ts'
import { toFullRecord } from './records.ts'
import { writeInOrder } from './write-in-order.ts'

/** Writes nothing unless all records are committed dead letters from the topic `to`. */
export async function sendBack(
  session: ClusterSession,
  { topic, to, records }: SendBackRequest,
): Promise<WriteResult> {
  if (records.length > MAX_SENT_BACK) {
    throw new ConsoleError(`One call can send back at most ${MAX_SENT_BACK} records.`)
  }
  const client = await session.client()
  const originals: OutgoingRecord[] = []
  for (const place of records)
    originals.push(await originalOf(session, client, { ...place, topic }, to))
  return writeInOrder(client, to, originals)
}

async function originalOf(
  { codecs }: ClusterSession,
  client: Client,
  { topic, partition, offset }: RecordLocation,
  to: string,
): Promise<OutgoingRecord> {
  const { rows } = await readMerged(client, topic, {
    codecs,
    towards: 'newer',
    from: new Map([[partition, offset]]),
    until: new Map([[partition, offset + 1]]),
    count: 1,
    row: (record) => ({ ...toFullRecord(record), transaction: record.transaction ?? 'committed' }),
  })
  const [record] = rows
  const name = `The record at offset ${offset} of ${topic}-${partition}`
  if (record === undefined) throw new ConsoleError(`${name} does not exist.`, 404)
  if (record.transaction !== 'committed') throw new ConsoleError(`${name} is not committed.`)
  const origin = deadLetterOf(record.headers)?.origin
  if (origin?.topic !== to) throw new ConsoleError(`${name} is not a dead letter from ${to}.`)
  const headers = originalHeaders(record.headers)
  return toOutgoingRecord({ ...record, headers, partition: origin.partition })
}
