// Sends back the dead letters that the user has chosen, or one that the user has edited.
import { maxOf, minOf } from '../../../base/arrays.ts'
import type { ConsumedRecord } from '../../client/index.ts'
import { originOf } from '../dead-letters/headers.ts'
import { RESEND_CHOICES, type SendBackCounts } from '../dead-letters/results.ts'
import { SendBackError } from '../dead-letters/errors.ts'
import { sendBack as send } from '../dead-letters/send-back.ts'
import type { ClusterSession } from './cluster-session.ts'
import { encodeRecords } from './encoding.ts'
import { ConsoleError } from './errors.ts'
import { fingerprintOf } from './previews.ts'
import { toOutgoingRecord } from './produce.ts'
import type { DeadLetterRef, SendBackRequest } from './record-contract.ts'

/** More than a list can show. */
const MAX_SENT_BACK = 100_000

/** Says which of the dead letters have been sent back. It fails if they cannot be sent. */
export function previewSendBack(
  session: ClusterSession,
  { topic, records, resend = 'none' }: SendBackRequest,
  signal: AbortSignal,
): Promise<SendBackCounts> {
  return run(session, { topic, records, resend }, signal, true)
}

/** Writes nothing unless all records are committed dead letters from the topics in `to`. */
export function sendBack(
  session: ClusterSession,
  request: SendBackRequest,
  signal: AbortSignal,
): Promise<SendBackCounts> {
  return run(session, request, signal, false)
}

async function run(
  session: ClusterSession,
  request: SendBackRequest,
  signal: AbortSignal,
  isDryRun: boolean,
): Promise<SendBackCounts> {
  const { topic, records, resend } = request
  if (records.length > MAX_SENT_BACK)
    throw new ConsoleError(`One call can send back at most ${MAX_SENT_BACK} records.`)
  if (resend !== undefined && !RESEND_CHOICES.includes(resend))
    throw new ConsoleError(`"resend" must be one of ${RESEND_CHOICES.join(', ')}.`, 400)
  const edit = await editOf(session, request)
  const unread = new Map(records.map((one) => [`${one.partition}:${one.offset}`, one]))
  const isChosen = (record: ConsumedRecord): boolean => {
    const place = `${record.partition}:${record.offset}`
    const chosen = unread.get(place)
    if (chosen !== undefined) requireSeen(topic, record, chosen)
    return unread.delete(place)
  }
  const client = (await session.client()).fork()
  try {
    return await send(client, {
      topic,
      codecs: session.codecs,
      random: session.options.random,
      range: rangeOf(records),
      select: (read) => Promise.resolve(read.filter(isChosen)),
      onPlanned() {
        const [missing] = unread.values()
        if (missing === undefined) return
        throw new ConsoleError(`${nameOf(topic, missing)} was deleted, or is not committed.`)
      },
      resend,
      edit,
      signal,
      isDryRun,
    })
  } catch (error) {
    throw error instanceof SendBackError ? new ConsoleError(error.message, 409, error) : error
  } finally {
    await client.close()
  }
}

async function editOf(session: ClusterSession, { records, edit }: SendBackRequest) {
  if (edit === undefined) return undefined
  if (records.length !== 1) throw new ConsoleError('An edit needs exactly one dead letter.', 400)
  const drafts = [toOutgoingRecord(edit.record)]
  const [encoded] = await encodeRecords(session, records[0]!.to, drafts, edit.encoders ?? {})
  return encoded
}

function rangeOf(records: readonly DeadLetterRef[]) {
  const from = new Map<number, number>()
  const until = new Map<number, number>()
  for (const [partition, own] of Map.groupBy(records, (one) => one.partition)) {
    const offsets = own.map(({ offset }) => offset)
    from.set(partition, minOf(offsets))
    until.set(partition, maxOf(offsets) + 1)
  }
  return { from, until }
}

function requireSeen(topic: string, record: ConsumedRecord, chosen: DeadLetterRef): void {
  const { partition, offset, fingerprint, to } = chosen
  if (fingerprint !== undefined && fingerprint !== fingerprintOf(record)) {
    const why = 'The topic may have been recreated or reset.'
    throw new ConsoleError(`${topic}-${partition} now has another record at ${offset}. ${why}`)
  }
  if (originOf(record.headers)?.topic !== to)
    throw new ConsoleError(`${nameOf(topic, chosen)} is not a dead letter from ${to}.`)
}

function nameOf(topic: string, { partition, offset }: DeadLetterRef): string {
  return `The record at offset ${offset} of ${topic}-${partition}`
}
