// Copies dead letters to the topic that they came from, without the headers of their failure.
// A copy keeps the key, value, timestamp and the application's own headers.
import type { OutgoingRecord, PlacedRecord } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import { deadLetterOf, MAX_SENT_BACK, originalHeaders } from './dead-letter.ts'
import { ConsoleError } from './errors.ts'
import { toOutgoingRecord } from './produce.ts'
import type { SendBackRequest, WriteResult } from './record-contract.ts'
import { readRecord, toFullRecord } from './records.ts'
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
  const original = (record: PlacedRecord) => originalOf(record, topic, to)
  const originals: OutgoingRecord[] = []
  for (const place of records)
    originals.push(await readRecord(session, { ...place, topic }, original))
  return writeInOrder(client, to, originals)
}

function originalOf(placed: PlacedRecord, topic: string, to: string): OutgoingRecord {
  const record = toFullRecord(placed)
  const name = `The record at offset ${record.offset} of ${topic}-${record.partition}`
  if (placed.transaction === 'aborted' || placed.transaction === 'undecided')
    throw new ConsoleError(`${name} is not committed.`)
  const origin = deadLetterOf(record.headers)?.origin
  if (origin?.topic !== to) throw new ConsoleError(`${name} is not a dead letter from ${to}.`)
  const headers = originalHeaders(record.headers)
  return toOutgoingRecord({ ...record, headers, partition: origin.partition })
}
