// Finds the records that were written to a topic where nobody looks for them: a dead letter topic,
// a misspelled topic, or one without a consumer.
import { positionText } from '../../addons/trace/events.ts'
import { isTypo, plainName } from '../../diagnostics/findings/mistyped-topic.ts'
import type { Write } from '../clients/journal.ts'
import type { Consumer } from './consumers.ts'
import { isIdle, type Survey } from './survey.ts'
import { type Stop, writerName } from './wording.ts'

const DEAD_LETTER_TOPIC =
  /(^|[._-])(dlq|dlt|dead(letters?)?|retry|retries|errors?|failed|rejected|invalid)(?![a-z])/i

/** A topic in which someone waits for a record. */
interface Expectation {
  readonly topic: string
  /** Such as 'group billing subscribes to'. */
  readonly whoWaits: string
}

/** Of several dead letters, returns only the last. Skips the topics of the `hidden` stops. */
export function strayWrites(survey: Survey, goal: string, hidden: readonly Stop[]): Stop[] {
  const records = lastAcceptedWrites(survey).filter(
    ({ topic }) =>
      topic !== goal &&
      !survey.journal.mqttTopics.has(topic) &&
      !hidden.some(({ record }) => record?.topic === topic),
  )
  const lastDeadLetter = records.findLast(({ topic }) => DEAD_LETTER_TOPIC.test(topic))
  const route = survey.routeTo(goal)
  return records.flatMap((record) => {
    if (record === lastDeadLetter) return deadLetterStop(record)
    if (DEAD_LETTER_TOPIC.test(record.topic)) return []
    return misspelledStop(survey, record, goal) ?? unreadStop(survey, record, route) ?? []
  })
}

function lastAcceptedWrites({ writes }: Survey): Write[] {
  return [...writes.values()].flatMap((all) => all.findLast((one) => one.error === undefined) ?? [])
}

function deadLetterStop(record: Write): Stop {
  const guess = 'By its name, that topic is probably for records that have failed.'
  return { fact: `${wroteText(record)}.`, guess, rank: 'unusual', record }
}

function misspelledStop(survey: Survey, record: Write, goal: string): Stop | undefined {
  const similar = expectationsOf(survey, record, goal).find(
    ({ topic }) => isTypo(record.topic, topic) || plainName(record.topic) === plainName(topic),
  )
  if (similar === undefined) return undefined
  const fact = `${wroteText(record)}, but ${similar.whoWaits} ${similar.topic}.`
  return { fact, guess: 'The names are similar, so one may be wrong.', rank: 'unusual', record }
}

/** Returns the topics for which the record may have been meant. */
function expectationsOf(survey: Survey, record: Write, goal: string): Expectation[] {
  const unwrittenTopicsOf = (consumer: Consumer): Expectation[] =>
    [...consumer.topics]
      .filter((topic) => topic !== goal && !survey.writes.has(topic))
      .map((topic) => ({ topic, whoWaits: `${consumer.name} subscribes to` }))

  // If the record's topic has a reader, only a consumer without any input casts doubt on its name.
  if (survey.subscribersOf(record.topic).length > 0)
    return survey.consumers.filter((one) => isIdle(survey, one)).flatMap(unwrittenTopicsOf)

  const running = survey.consumers.filter(({ exit }) => exit === undefined)
  return [{ topic: goal, whoWaits: 'the test waits for' }, ...running.flatMap(unwrittenTopicsOf)]
}

function unreadStop(
  survey: Survey,
  record: Write,
  route: ReadonlySet<Consumer> | undefined,
): Stop | undefined {
  const { topic } = record
  if (survey.subscribersOf(topic).length > 0) return undefined

  // A service that does not lead to the awaited topic may well end with a topic that nobody reads.
  const service = survey.linkedTo(record)
  const isKnown = route !== undefined && service.length > 0
  if (isKnown && !service.some((consumer) => route.has(consumer))) return undefined

  const fact = `${wroteText(record)}, but no consumer reads ${topic}.`
  return { fact, rank: 'usual', record, unread: [topic] }
}

function wroteText(record: Write): string {
  return `${writerName(record)} wrote ${positionText(record)}`
}
