// Sends dead letters back once, for `samsa dead-letters` and the console. A first pass decides about
// every dead letter, so a refusal comes before any write. A returned record keeps the key, value,
// timestamp and the application's own headers.
import { getOrCreate } from '../../../base/maps.ts'
import { plural } from '../../../base/number-text.ts'
import type { NewRecord } from '../../../protocol/records/index.ts'
import { timestampRetentionMs } from '../../client/admin/retention.ts'
import { expiryProblem } from '../../client/readers/expiry.ts'
import { type Client, type ConsumedRecord, isRecordError, Producer } from '../../client/index.ts'
import { originalHeaders } from './headers.ts'
import { DeadLetters, type LetterQuery, type Problem } from './letters.ts'
import { type LockOptions, SendBackLock } from './lock.ts'
import { OffsetSet, type Place } from './offset-set.ts'
import { PROOF_HEADER, proofHeader } from './proof.ts'
import type { Resend, SendBackCounts } from './results.ts'

export interface SendBackOptions extends LetterQuery, LockOptions {
  /** Without a choice, a dead letter of unknown status refuses the run. */
  readonly resend?: Resend | undefined
  readonly isDryRun?: boolean
  /** Selects further headers to remove. */
  readonly isDropped?: (name: string) => boolean
  /** Replaces the content of the dead letters. */
  readonly edit?: Pick<NewRecord, 'key' | 'value' | 'headers'> | undefined
  /** Called after the first pass, which it can end by throwing. */
  readonly onPlanned?: (counts: SendBackCounts) => void
  /** Gets the number of further records that were acknowledged. */
  readonly onSent?: (count: number) => void
}

/** `message` is one or more sentences, to which the caller adds the remedy for `kind`. */
export class SendBackError extends Error {
  override readonly name = 'SendBackError'
  readonly kind: Problem['kind'] | 'unknown' | 'expired' | 'locked' | 'rejected'
  /** The first dead letter that has the problem. */
  readonly letter: Place | undefined

  constructor(kind: SendBackError['kind'], message: string, letter?: Place) {
    super(message)
    this.kind = kind
    this.letter = letter && { partition: letter.partition, offset: letter.offset }
  }
}

/** Rejects with SendBackError, the errors of the client, or the reason of the signal. */
export async function sendBack(client: Client, options: SendBackOptions): Promise<SendBackCounts> {
  const { topic, isDryRun } = options
  const letters = await DeadLetters.open(client, options)
  await using lock = isDryRun ? undefined : await SendBackLock.acquire(client, topic, options)
  if (!isDryRun && lock === undefined)
    throw new SendBackError('locked', `Another run is still sending back dead letters of ${topic}.`)
  const { chosen, counts } = await plan(client, letters, options)
  options.onPlanned?.(counts)
  if (lock === undefined || counts.targets.length === 0) return counts
  const producer = new Producer({
    client,
    isFatal: (error, failingMs) =>
      failingMs >= client.requestTimeoutMs || !client.isTransient(error),
  })
  const sentTo = new Map<string, number>()
  try {
    for await (const records of letters.read()) {
      const batch = records.filter((letter) => chosen.has(letter))
      if (batch.length === 0) continue
      if (!(await lock.isHeld()))
        throw new SendBackError('locked', 'This run has paused for so long that it lost its lock.')
      await write(batch, { producer, letters, sentTo }, options)
    }
  } finally {
    producer.close()
  }
  // Retention may have deleted dead letters since the first pass.
  return { ...counts, targets: Array.from(sentTo, ([name, count]) => ({ topic: name, count })) }
}

async function plan(client: Client, letters: DeadLetters, { topic, resend }: SendBackOptions) {
  const chosen = new OffsetSet()
  const found = { new: 0, sent: 0, unknown: 0 }
  const targets = new Map<string, { count: number; newest: Map<number, number> }>()
  let firstUnknown: { readonly letter: Place; readonly target: string } | undefined
  await letters.judge((letter, verdict) => {
    if (verdict.status === 'blocked') {
      const { kind, text } = verdict.problem
      throw new SendBackError(kind, `${nameOf(topic, letter)} ${text}.`, letter)
    }
    const { status, target, partition } = verdict
    found[status]++
    if (status === 'unknown') firstUnknown ??= { letter, target: target.name }
    if (status !== 'new' && resend !== 'all' && resend !== status) return
    chosen.add(letter)
    const planned = getOrCreate(targets, target.name, () => ({ count: 0, newest: new Map() }))
    planned.count++
    const time = letter.timestamp < 0 ? Infinity : letter.timestamp
    planned.newest.set(partition, Math.max(planned.newest.get(partition) ?? 0, time))
  })
  if (firstUnknown !== undefined && resend === undefined) {
    const message =
      `${plural(found.unknown, 'dead letter')} may have been sent back before. Records of ` +
      `${firstUnknown.target} that could prove it have been deleted or cannot be read.`
    throw new SendBackError('unknown', message, firstUnknown.letter)
  }
  for (const [name, { newest }] of targets) {
    const problem = await expiryProblem(
      client,
      name,
      newest,
      await timestampRetentionMs(client, name),
    )
    if (problem !== undefined) throw new SendBackError('expired', `The ${problem}`)
  }
  const planned = Array.from(targets, ([name, { count }]) => ({ topic: name, count }))
  return { chosen, counts: { found, targets: planned } }
}

interface Writing {
  readonly producer: Producer
  readonly letters: DeadLetters
  /** The number of acknowledged records, by topic. */
  readonly sentTo: Map<string, number>
}

/** The first failure closes the producer, so that no later record overtakes the failed one. */
function write(
  batch: readonly ConsumedRecord[],
  { producer, letters, sentTo }: Writing,
  { topic, edit, isDropped, onSent }: SendBackOptions,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  let left = batch.length
  for (const letter of batch) {
    const { topic: to, partition } = letters.destinationOf(letter)
    const { key, value } = edit ?? letter
    const headers = (edit ? (edit.headers ?? []) : originalHeaders(letter.headers)).filter(
      ({ key: name }) => name !== PROOF_HEADER && isDropped?.(name) !== true,
    )
    headers.push(proofHeader(letters.proofId, letter))
    const record = { key, value, headers, partition, timestamp: letter.timestamp, mayCreate: never }
    producer.send(to, record, (error) => {
      if (error === null) {
        sentTo.set(to, (sentTo.get(to) ?? 0) + 1)
        if (--left > 0) return
        onSent?.(batch.length)
        return resolve()
      }
      const message = `${nameOf(topic, letter)} was rejected: ${error.message}.`
      reject(isRecordError(error) ? new SendBackError('rejected', message, letter) : error)
      producer.close()
    })
  }
  return promise
}

function never(): boolean {
  return false
}

function nameOf(topic: string, { partition, offset }: Place): string {
  return `The dead letter at offset ${offset} of ${topic}-${partition}`
}
