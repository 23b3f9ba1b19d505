// Exercise 1. The broker rejects one event while the customer's next events arrive, and rejects the
// last event when the input has ended. Both errors are retriable, and each happens once.
// A second instance gets no response, and a third gets an error that is not retriable.
import { errors } from '../../../protocol/errors.ts'
import { CheckFailure, type Failure, partitionName, placeName } from '../failure.ts'
import { contentOf, fieldsOf, type Output, type SentRecord } from '../ledger.ts'
import { outputFailureFields } from '../input.ts'
import { NO_ACKS_HINT } from '../loss.ts'
import type { Trial } from '../trial.ts'

export const EVENT_TOPICS = { events: 4 } as const

const CUSTOMERS = ['anna', 'ben', 'chen', 'dara', 'emil', 'fatima', 'gus', 'hana']
/** Time for a producer to send the next batch, or to exit, before it hears of the error. */
const REJECT_AFTER_MS = 3000
/**
 * Longer than the 5 or 10 seconds after which a program may assume that its records were sent. The
 * check misses a program that waits longer before it exits with code 0.
 */
const NO_RESPONSE_MS = 12_000

interface Event {
  readonly id: string
  readonly customer: string
  readonly type: string
}

export async function orderedEvents(trial: Trial): Promise<void> {
  const events: Event[] = []
  const published = new Map<string, Output>()
  const rejected = new Map<string, SentRecord>()
  const create = (customer: string, type: string): Event => {
    events.push({ id: `event-${events.length + 1}`, customer, type })
    return events.at(-1)!
  }
  const rejectOnce = ({ id }: Event): void => {
    trial.treat = ({ sent }) => {
      const record = sent.find((one) => fieldsOf(one)['id'] === id)
      if (rejected.has(id) || record === undefined) return
      rejected.set(id, record)
      trial.announce(`Samsa rejected ${id} with the retriable error NOT_ENOUGH_REPLICAS`)
      return { rejectAfterMs: REJECT_AFTER_MS, errorCode: errors.NOT_ENOUGH_REPLICAS }
    }
  }
  trial.listener.published = (output) => {
    const failure = output.topic === 'events' && judgeEvent(output, events, published)
    if (failure) trial.fail(failure)
  }

  // Kafka accepts any sequence number in a producer's first batch. Rejecting that batch would
  // therefore reorder the records of a correct producer too, so these events are all accepted.
  const first = ['registered', 'ordered'].flatMap((type) => CUSTOMERS.map((it) => create(it, type)))
  const instance = await trial.start(linesOf(first))
  for (const event of first) await untilEvent(trial, () => published.has(event.id), event)
  if (new Set([...published.values()].map(({ partition }) => partition)).size === 1) {
    throw new CheckFailure(ONE_PARTITION)
  }

  const overtaken = create('anna', 'paid')
  rejectOnce(overtaken)
  instance.writeLines(linesOf([overtaken]))
  await untilEvent(trial, () => rejected.has(overtaken.id), overtaken)
  const next = create('anna', 'cancelled')
  instance.writeLines(linesOf([next]))
  await untilEvent(trial, () => published.has(next.id), next)

  const last = create('ben', 'paid')
  rejectOnce(last)
  instance.writeLines(linesOf([last]))
  instance.closeInput()
  trial.announce(`Samsa closed the input of instance 1 after ${last.id}`)
  await trial.exitOf(instance, 'When the input ends, close the producer so that the process exits.')
  const lost = events.find(({ id }) => !published.has(id))
  if (lost !== undefined) throw new CheckFailure(loss(lost, lost === last, rejected.get(lost.id)))

  await withoutResponse(trial, create('chen', 'paid'))
  await withPermanentError(trial, create('dara', 'paid'))
}

async function withoutResponse(trial: Trial, pending: Event): Promise<void> {
  let isHeld = false
  trial.treat = ({ sent }) => {
    if (!sent.some((record) => isEvent(record, pending))) return undefined
    isHeld = true
    return 'hold'
  }
  const second = await trial.start(linesOf([pending]))
  await untilEvent(trial, () => isHeld, pending)
  second.closeInput()
  trial.announce(`Samsa is holding back ${pending.id}, and closed the input of instance 2`)
  // The program may keep waiting or exit with an error. It must not report success.
  await trial.within(NO_RESPONSE_MS, () => second.exit !== undefined)
  if (second.exit === 0) throw new CheckFailure(earlySuccess(pending))
  await trial.kill(second, `without an acknowledgement of ${pending.id}`)
}

async function withPermanentError(trial: Trial, invalid: Event): Promise<void> {
  let isRejected = false
  trial.treat = ({ sent }) => {
    if (!sent.some((record) => isEvent(record, invalid))) return undefined
    isRejected = true
    return { rejectAfterMs: 0, errorCode: errors.INVALID_RECORD }
  }
  const third = await trial.start(linesOf([invalid]))
  // With its input closed, the program is free to exit as soon as it hears of the error.
  third.closeInput()
  trial.announce(
    `Samsa closed the input of instance 3, and rejects ${invalid.id} with INVALID_RECORD`,
  )
  await untilEvent(trial, () => isRejected || third.exit !== undefined, invalid)
  await trial.within(NO_RESPONSE_MS, () => third.exit !== undefined)
  if (third.exit !== 0) return
  throw new CheckFailure(isRejected ? ignoredError(invalid) : loss(invalid, true))
}

function linesOf(events: readonly Event[]): string[] {
  return events.map((one) => JSON.stringify(one))
}

function untilEvent(trial: Trial, isDone: () => boolean, { id }: Event): Promise<void> {
  return trial.until(isDone, {
    what: `${id} to arrive in the topic events`,
    hang: (message) => ({ reason: 'hung', id, message, hint: HANG_HINT }),
  })
}

function ignoredError({ id, customer, type }: Event): Failure {
  return {
    reason: 'lost',
    id,
    message:
      `${id} (${customer} ${type}) was lost. The broker rejected it with an error that is not ` +
      'retriable, but the program exited with code 0.',
    hint:
      'A flush also returns when a send has failed. Check the result of each send, such as its ' +
      'delivery report, and exit with an error if one has failed.',
  }
}

function earlySuccess({ id, customer, type }: Event): Failure {
  return {
    reason: 'lost',
    id,
    message:
      `${id} (${customer} ${type}) was lost. The program exited with code 0, although the ` +
      'broker had not acknowledged it.',
    hint:
      'Waiting for a fixed time proves nothing, and a flush with a timeout can leave records in ' +
      'the queue. Wait for every acknowledgement, or exit with an error.',
  }
}

const HANG_HINT =
  'Publish each line as soon as you have read it, because Samsa sends more only after that. ' +
  'Check the name of the topic, and that the producer retries after an error.'

const ONE_PARTITION: Failure = {
  reason: 'wrong-partition',
  message: `The events of all ${CUSTOMERS.length} customers are in one partition of four.`,
  hint: 'That keeps them in order, but only one consumer could work. Whose order matters?',
}

/** Adds an output to `published`, or returns the failure that it shows. */
function judgeEvent(
  output: Output,
  events: readonly Event[],
  published: Map<string, Output>,
): Failure | undefined {
  const index = events.findIndex((event) => isEvent(output, event))
  const event = events[index]
  if (event === undefined) {
    return {
      ...outputFailureFields(output),
      reason: 'wrong-output',
      message: `The record at ${placeName(output)} has ${contentOf(output)}, which is no input line.`,
      hint: 'The value must be the JSON object of one line, with all of its fields.',
    }
  }
  const { id, customer } = event
  if (published.has(id)) return undefined
  published.set(id, output)
  const about = { ...outputFailureFields(output), id }
  const own = events.filter((other) => other.customer === customer && published.has(other.id))
  const apart = own.find((other) => published.get(other.id)!.partition !== output.partition)
  if (apart !== undefined || output.key === null) {
    const message =
      apart === undefined
        ? `${id} has no key, so nothing keeps it in the partition of ${customer}'s other events.`
        : `${id} of ${customer} is in ${partitionName(output)}, but ${apart.id} of the same ` +
          `customer is in ${partitionName(published.get(apart.id)!)}.`
    const hint = 'Kafka keeps records in order only within a partition. What chooses the partition?'
    return { ...about, reason: 'wrong-partition', message, hint }
  }
  const later = own.find(
    (other) => events.indexOf(other) > index && published.get(other.id)!.offset < output.offset,
  )
  if (later === undefined) return undefined
  return {
    ...about,
    reason: 'reordered',
    message:
      `${id} (${customer} ${event.type}) is at ${placeName(output)}, after the later ` +
      `${later.id} (${customer} ${later.type}), which overtook it.`,
    hint:
      'While one request waited for its retry, the producer sent the next. Which producer ' +
      'setting, or which way of sending, keeps the order across retries?',
  }
}

function isEvent(record: SentRecord, event: Event): boolean {
  const { id, customer, type } = fieldsOf(record)
  return id === event.id && customer === event.customer && type === event.type
}

function loss({ id, customer, type }: Event, isLast: boolean, rejected?: SentRecord): Failure {
  const start = `${id} (${customer} ${type}) was lost.`
  if (rejected?.acks === 0) {
    const message = `${start} The broker rejected it once, and with acks=0 the producer got no error.`
    return { reason: 'lost', id, message, hint: NO_ACKS_HINT }
  }
  const cause = rejected
    ? 'The broker rejected it once, and the program exited without sending it again.'
    : 'The program exited without sending it.'
  return {
    reason: 'lost',
    id,
    message: `${start} ${cause}`,
    hint: isLast
      ? 'Sending only puts a record into a queue. How do you know that the broker has written it?'
      : 'Does your producer hear of errors (acks), and does it retry after them?',
  }
}
