// Sends dead letters back once, for `samsa dead-letters` and the console. A returned record keeps
// the key, value, timestamp and the application's own headers.
import type { NewRecord } from '../../../protocol/records/index.ts'
import { type Client, isRecordError, Producer } from '../../client/index.ts'
import { nameOf, SendBackError } from './errors.ts'
import { originalHeaders } from './headers.ts'
import { DeadLetters, type RoutedLetter } from './letters.ts'
import { type LockOptions, SendBackLock } from './lock.ts'
import { planSendBack, type PlanOptions } from './plan.ts'
import { PROOF_HEADER, proofHeader } from './proof.ts'
import type { SendBackCounts } from './results.ts'

export interface SendBackOptions extends PlanOptions, LockOptions {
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

/** Rejects with SendBackError, the errors of the client, or the reason of the signal. */
export async function sendBack(client: Client, options: SendBackOptions): Promise<SendBackCounts> {
  const { topic, isDryRun } = options
  const letters = await DeadLetters.open(client, options)
  await using lock = isDryRun ? undefined : await SendBackLock.acquire(client, topic, options)
  if (!isDryRun && lock === undefined)
    throw new SendBackError('locked', `Another run is still sending back dead letters of ${topic}.`)
  const { chosen, counts } = await planSendBack(client, letters, options)
  options.onPlanned?.(counts)
  if (lock === undefined || counts.targets.length === 0) return counts
  const producer = new Producer({
    client,
    isFatal: (error, failingMs) =>
      failingMs >= client.requestTimeoutMs || !client.isTransient(error),
    // The check comes last, so that a run that was suspended does not write what it had prepared.
    async beforeWrite() {
      if (await lock.isHeld()) return
      throw new SendBackError('locked', 'This run has paused for so long that it lost its lock.')
    },
  })
  const sentTo = new Map<string, number>()
  try {
    for await (const batch of letters.route(chosen))
      await write(batch, { producer, letters, sentTo }, options)
  } finally {
    producer.close()
  }
  // Retention may have deleted dead letters since the first pass.
  return { ...counts, targets: Array.from(sentTo, ([name, count]) => ({ topic: name, count })) }
}

interface Writing {
  readonly producer: Producer
  readonly letters: DeadLetters
  /** The number of acknowledged records, by topic. */
  readonly sentTo: Map<string, number>
}

/** The first failure closes the producer, so that no later record overtakes the failed one. */
function write(
  batch: readonly RoutedLetter[],
  { producer, letters, sentTo }: Writing,
  { topic, edit, isDropped, onSent }: SendBackOptions,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  let left = batch.length
  for (const { letter, to, partition } of batch) {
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
