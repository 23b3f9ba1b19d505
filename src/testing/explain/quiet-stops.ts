// The stops at consumers that are not stuck: a "quiet" consumer, which has received a record but
// may not have passed it on, and a group whose members may be different services.
import { plural } from '../../../base/number-text.ts'
import { durationText, positionText } from '../../addons/trace/events.ts'
import type { Member } from '../../diagnostics/consumers/members.ts'
import { commitKey } from '../clients/journal.ts'
import {
  type Consumer,
  hasPartition,
  isKafkaStreams,
  isShareGroup,
  serviceOf,
} from './consumers.ts'
import { MIN_ATTEMPTS_TO_GIVE_UP } from './read-stops.ts'
import type { Reading } from './reading.ts'
import type { Receipt } from './receipts.ts'
import type { Survey } from './survey.ts'
import { capitalized, names, type Stop, timesText } from './wording.ts'

/** The default client IDs of NestJS and Java, which are the same in all services of a group. */
const FRAMEWORK_ID = /^nestjs-consumer|^consumer-.+-\d+$/

/** The last record that a consumer has received. */
interface LastInput {
  readonly consumer: Consumer
  readonly record: Receipt
  /** All records that the consumer has received from that topic. */
  readonly received: readonly Receipt[]
}

/** The topics that a consumer may have written to since its last input was written. */
interface Outputs {
  readonly topics: readonly string[]
  /** Those of the topics that neither the test nor a consumer reads. */
  readonly unread: readonly string[]
  /** Whether any of the topics has a reader. */
  readonly isPassedOn: boolean
}

/** Returns the consumers that may not have passed on the last record that they received. */
export function quietStops(survey: Survey, readings: readonly Reading[], goal: string): Stop[] {
  const quiet = lastInputsOf(readings).filter((input) => !hasCertainOutput(survey, input))
  const newestFirst = quiet.sort((a, b) => b.record.write.at - a.record.write.at)
  const byTopic = Map.groupBy(newestFirst, ({ record }) => record.topic)
  return [...byTopic.values()].flatMap((inputs) => stopsOfTopic(survey, inputs, goal))
}

function lastInputsOf(readings: readonly Reading[]): LastInput[] {
  const inputs = new Map<Consumer, LastInput>()
  for (const { consumer, received, rivals } of readings) {
    for (const receipt of received) {
      const latestAt = inputs.get(consumer)?.record.last!.at ?? -Infinity
      if (receipt.last!.at < latestAt) continue
      // The retries on a connection that several groups may own are not those of all of them.
      const record = rivals.length > 0 ? { ...receipt, times: 1 } : receipt
      inputs.set(consumer, { consumer, record, received })
    }
  }
  return [...inputs.values()]
}

/** Whether a write since the delivery can only be this consumer's. */
function hasCertainOutput(survey: Survey, { consumer, record }: LastInput): boolean {
  const outputs = survey.outputsOf(consumer, record.last!.at)
  return outputs.some((write) => survey.linkedTo(write).length === 1)
}

/**
 * Judges the quiet consumers of one topic together. Without client IDs of their own, a write may be
 * that of any consumer that had a record by then.
 */
function stopsOfTopic(survey: Survey, inputs: readonly LastInput[], goal: string): Stop[] {
  const outputs = outputsAfter(survey, inputs[0]!, goal)
  if (outputs.isPassedOn) {
    // Only more consumers than outputs show that one of them was quiet.
    return inputs.length > outputs.topics.length ? [quietStop(survey, inputs, outputs)] : []
  }
  const givenUp = inputs.flatMap((input) => givenUpStop(survey, input) ?? [])
  return givenUp.length > 0 ? givenUp : [quietStop(survey, inputs, outputs)]
}

function outputsAfter(survey: Survey, { consumer, record }: LastInput, goal: string): Outputs {
  const topics = survey
    .outputsOf(consumer, record.write.at)
    .map(({ topic }) => topic)
    .filter((topic) => topic !== record.topic)
  const unread = topics.filter((topic) => topic !== goal && !isRead(survey, topic))
  return { topics, unread, isPassedOn: unread.length < topics.length }
}

function quietStop(survey: Survey, inputs: readonly LastInput[], outputs: Outputs): Stop {
  const { record } = inputs[0]!
  const { topics, unread, isPassedOn } = outputs
  const sentences = receivedSentences(survey, inputs)
  if (topics.length > 0) {
    const ending = isPassedOn ? '' : ', which no consumer reads'
    sentences.push(`Since then, clients wrote to ${names(topics)}${ending}.`)
  } else if (hasNobodyWrittenSince(survey, record)) {
    const age = durationText(survey.now - record.last!.at)
    sentences.push(`In the ${age} since, no client has written.`)
  }
  const mayBeHeld = inputs.some(({ consumer }) => isKafkaStreams(consumer))
  const guess = whyQuiet(mayBeHeld, unread)
  return { fact: sentences.join(' '), guess, mayBeHeld, record, rank: 'usual', unread }
}

function isRead(survey: Survey, topic: string): boolean {
  return survey.subscribersOf(topic).length > 0 || survey.journal.mqttTopics.has(topic)
}

/** A survey of some keys cannot tell, because it lacks the other writes. */
function hasNobodyWrittenSince(survey: Survey, record: Receipt): boolean {
  return !survey.isPartial && survey.outputsOf(undefined, record.last!.at).length === 0
}

function whyQuiet(mayBeHeld: boolean, unread: readonly string[]): string {
  if (mayBeHeld) return 'It may have filtered the record, or hold the result in a window or cache.'
  if (unread.length > 0)
    return 'A handler may have skipped the record, or the next service may not read that topic.'
  return 'A handler may have skipped the record, caught an error, or not finished.'
}

/** Returns a record that the consumer has given up, although it does not block the partition. */
function givenUpStop(survey: Survey, { consumer, record }: LastInput): Stop | undefined {
  const { name, exit, group = '' } = consumer
  const key = commitKey(group, record.topic, record.partition)
  if (survey.journal.rejections.get(key) === record.offset)
    return { fact: `${name} rejected ${positionText(record)}.`, record, rank: 'unusual' }

  const received = `${name} ${receivedText(consumer, [record])}`
  if (record.times >= MIN_ATTEMPTS_TO_GIVE_UP) {
    const guess = 'Its handler probably failed each time.'
    return { fact: `${received}.`, guess, record, rank: 'unusual' }
  }
  if (exit !== undefined) {
    const guess = 'It may have failed: most clients auto-commit even a failed record on close.'
    return { fact: `${received}, and then ${exit.how}.`, guess, record, rank: 'unusual' }
  }
  return undefined
}

/** The consumers that have done the same share a sentence. */
function receivedSentences(survey: Survey, inputs: readonly LastInput[]): string[] {
  const byText = Map.groupBy(inputs, ({ consumer, record, received }) => {
    // In a survey of the missing keys, each received record is a lost one.
    const listsAll = survey.isPartial && received.length > 1
    return receivedText(consumer, listsAll ? received : [record])
  })
  return Array.from(byText, ([text, same]) => {
    const subject = names(same.map(({ consumer }) => consumer.name))
    return `${capitalized(subject)} ${text}.`
  })
}

function receivedText(consumer: Consumer, records: readonly Receipt[]): string {
  const isSingle = records.length === 1
  const times = isSingle ? timesText(records[0]!.times) : ''
  const received = `received ${names(records.map(positionText))}${times}`
  // A share group also moves past the records that its members have rejected or released.
  const isCommitted = !isShareGroup(consumer) && records.every((record) => record.isCommitted)
  return isCommitted ? `${received} and committed ${isSingle ? 'it' : 'them'}` : received
}

/** Returns a record that went to one of several members, which may be different services. */
export function sharedGroup(survey: Survey, { consumer, received }: Reading): Stop | undefined {
  const members = consumer.members.filter(({ peer }) => peer.isOpen)
  const record = received.at(-1)
  if (record === undefined || members.length < 2) return undefined

  const services = new Set(members.map(serviceOfMember))
  const isOneService = services.size === 1 && !services.has(undefined)
  const isOwnerOld = isOwnerFromEarlierTest(survey, members, record)
  if (isOneService && !isOwnerOld) return undefined

  const hasSeveralServices = services.size > 1
  const receiver = hasSeveralServices ? `client ${record.last!.reader.peer.name}` : 'one of them'
  const age = isOwnerOld ? ', which joined before the last reset' : ''
  const memberNames = names(members.map(({ peer }) => peer.name))
  const fact =
    `${consumer.name} has ${plural(members.length, 'member')} (${memberNames}), ` +
    `and ${positionText(record)} went only to ${receiver}${age}.`
  const guess = 'If they are different services, each needs its own group.id.'
  return { fact, guess, record, rank: hasSeveralServices || isOwnerOld ? 'unusual' : 'usual' }
}

function serviceOfMember({ peer: { clientId } }: Member): string | undefined {
  return FRAMEWORK_ID.test(clientId) ? undefined : serviceOf(clientId)
}

/** Whether the partition's owner joined before the last reset, and another member after it. */
function isOwnerFromEarlierTest(
  { journal: { since } }: Survey,
  members: readonly Member[],
  { topic, partition }: Receipt,
): boolean {
  const owner = members.find((member) => hasPartition(member, topic, partition))
  if (owner === undefined) return false
  return owner.joinedAt < since && members.some(({ joinedAt }) => joinedAt > since)
}
