// Explains why an input record has no result.
import type { Failure } from './failure.ts'
import { inputFailureFields, describeInput, type Input } from './input.ts'

export const NO_ACKS_HINT =
  'With acks=0, a send succeeds without a response from the broker, so waiting for it proves ' +
  'nothing. Some clients, such as kafka-go, have this default. Which value of acks do you need?'

const BATCH_HINT =
  'One poll can return several records of a partition, and the position of the consumer is then ' +
  'after the last one. Does the program finish all of them before it commits that position?'

const OFFSET_STORE_HINT =
  'In clients built on librdkafka, such as confluent-kafka, auto commit includes a record as soon ' +
  'as poll has returned it, unless you set enable.auto.offset.store to false and store each ' +
  'offset yourself.'

/** `result` names what is missing, such as 'invoice'. `hasNoAcks` means acks=0. */
export function lossOf(input: Input, result: string, hasNoAcks: boolean): Failure {
  const lost = (cause: string, hint: string): Failure => ({
    ...inputFailureFields(input),
    reason: 'lost',
    message: `${describeInput(input)} was lost: it has no ${result}. ${cause}`,
    hint,
  })
  if (input.deliveries.size === 0) {
    return lost(
      'No instance ever fetched it, because reading began at a later offset.',
      'Where does a consumer start in a partition for which its group has no offset?',
    )
  }
  if (input.forwardedTo !== undefined) {
    return lost(
      `The program wrote it to ${input.forwardedTo}, and nothing came of that.`,
      'Check the names of the topics, and that something finishes the records in this one.',
    )
  }
  const culprit = input.committedEarlyBy
  const cause =
    culprit === undefined
      ? 'The program fetched it and moved on.'
      : `${culprit.name} committed its offset before the ${result} was written, so any later ` +
        'instance starts after it.'
  if (hasNoAcks) return lost(`${cause} The program writes with acks=0.`, NO_ACKS_HINT)
  if (input.write === 'rejected') {
    const times = input.rejections === 1 ? 'once' : `${input.rejections} times`
    return lost(
      `The broker rejected the ${result} ${times}. ${cause}`,
      'A send can fail, and flushing need not report that. Check the result of each send. After ' +
        'an error, send again until it succeeds, or exit without committing this record or a ' +
        'later one.',
    )
  }
  const hint =
    `A commit says "this record is finished". When do you know that the ${result} is in ` +
    'Kafka, and can anything commit before then, such as your client in the background?'
  const mayBeSkipped = input.isLaterInBatch && input.write === undefined
  if (mayBeSkipped) return lost(cause, `${hint} ${BATCH_HINT}`)
  return lost(cause, culprit === undefined ? hint : `${hint} ${OFFSET_STORE_HINT}`)
}
