// Finds the stops of a wait for one group, or for all groups.
import { durationText } from '../../addons/trace/events.ts'
import { commitKey } from '../clients/journal.ts'
import { type Consumer, isKafkaStreams, isShareGroup, usesLibrary } from './consumers.ts'
import { type Reason, whyNotReading } from './missed-record.ts'
import { consumerStop } from './read-stops.ts'
import type { Reading } from './reading.ts'
import type { Survey } from './survey.ts'
import { recordsText, type Stop } from './wording.ts'
import { hiddenWrite } from './write-stops.ts'

const AUTO_COMMIT = {
  intro: 'With auto commit, most clients commit',
  seconds: 5,
  setting: 'auto.commit.interval.ms',
}
const STREAMS_COMMIT = {
  intro: 'By default, Kafka Streams commits',
  seconds: 30,
  setting: 'commit.interval.ms',
}
/** After this many commit intervals, a longer timeout would no longer help. */
const OVERDUE_INTERVALS = 1.5

/** Without `awaitedGroup`, the wait was for all groups that are running. */
export function groupStops(
  survey: Survey,
  readings: readonly Reading[],
  awaitedGroup: string | undefined,
): Stop[] {
  const awaited =
    awaitedGroup === undefined
      ? survey.consumers.filter(({ group, exit }) => group !== undefined && exit === undefined)
      : survey.consumers.filter(({ group }) => group === awaitedGroup)
  return awaited.flatMap((consumer) => {
    const ownReadings = readings.filter((reading) => reading.consumer === consumer)
    return stopsOfGroup(survey, consumer, ownReadings)
  })
}

function stopsOfGroup(survey: Survey, consumer: Consumer, readings: readonly Reading[]): Stop[] {
  const troubles = readings.flatMap((reading) => consumerStop(survey, reading) ?? [])
  if (troubles.length > 0) return troubles

  const reason = whyIdle(survey, consumer)
  if (reason !== undefined) {
    const fact = `${consumer.name} is not reading: ${reason.text}.`
    return [{ fact, guess: reason.guess, failure: reason.failure, rank: 'unusual' }]
  }

  const hidden = [...consumer.topics].flatMap((topic) => hiddenWrite(survey, topic) ?? [])
  const uncommitted = missingCommit(survey, consumer, readings)
  return uncommitted === undefined ? hidden : [...hidden, uncommitted]
}

function whyIdle(survey: Survey, consumer: Consumer): Reason | undefined {
  const { exit, topics, members } = consumer
  if (exit !== undefined)
    return { text: `it ${exit.how} ${durationText(survey.now - exit.at)} ago` }

  const missingTopic = [...topics].find((topic) => !survey.source.exists(topic))
  if (missingTopic !== undefined) return { text: `its topic ${missingTopic} does not exist` }

  const reason = whyNotReading(survey, consumer)
  if (reason !== undefined) return reason

  if (topics.size === 0 && members.length > 0) return { text: 'it subscribes to no topic' }
  return undefined
}

function missingCommit(
  survey: Survey,
  consumer: Consumer,
  readings: readonly Reading[],
): Stop | undefined {
  // The members of a share group acknowledge records instead.
  if (isShareGroup(consumer)) return undefined
  const uncommitted = readings.flatMap(({ received }) => received).filter((one) => !one.isCommitted)
  const [record] = uncommitted
  if (record === undefined) return undefined

  const received = `${consumer.name} received ${recordsText(record, uncommitted.length)}`
  const receivedAt = record.last!.at
  const key = commitKey(consumer.group!, record.topic, record.partition)
  const commit = survey.journal.commits.get(key)
  if (commit !== undefined && commit.at > receivedAt) {
    const fact = `${received}, but its last commit is offset ${commit.offset}.`
    return { fact, record, rank: 'usual' }
  }

  const stop: Stop = { fact: `${received}, but no commit followed.`, record, rank: 'usual' }
  // Advice on commits fits only a consumer that has moved on, and not one that is still busy.
  const hasMovedOn = uncommitted.every(({ last, offset }) => last!.reader.fetchOffset > offset)
  return hasMovedOn ? { ...stop, guess: whyNoCommit(consumer, survey.now - receivedAt) } : stop
}

function whyNoCommit(consumer: Consumer, ageMs: number): string {
  const isStreams = isKafkaStreams(consumer)
  // kafkajs has no interval to wait for, because it commits after each batch.
  if (!isStreams && usesLibrary(consumer, 'kafkajs'))
    return 'It may have autoCommit: false, and never commit.'

  const { intro, seconds, setting } = isStreams ? STREAMS_COMMIT : AUTO_COMMIT
  const isOverdue = ageMs > OVERDUE_INTERVALS * seconds * 1000
  if (isOverdue) return 'It may never commit, or its handler may not have finished.'
  return `${intro} only every ${seconds} seconds, so it may need a longer timeout or ${setting}=100.`
}
