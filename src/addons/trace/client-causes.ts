// The diagnoses that start from what the application's clients did or failed to do.
import { closestMatch } from '../../../base/nearest.ts'
import { plural } from '../../../base/number-text.ts'
import { type Diagnosis, recordText, type ShownEvent, type Timeline } from './document.ts'
import { truncateText } from './events.ts'
import { pathOf } from './record-path.ts'

const TEST_LANE = 0
const MAX_LIST_LENGTH = 100

/** Finds a last transactional write whose transaction was aborted, or is still open. */
export function unfinishedTransaction(
  timeline: Timeline,
  wait?: ShownEvent,
): Diagnosis | undefined {
  const { events, records, lanes } = timeline
  const write = relevantWrites(timeline, wait).findLast(
    ({ transaction }) => transaction !== undefined,
  )
  if (write === undefined) return undefined
  const outcome = records[write.record!]?.transaction
  if (outcome === undefined || outcome === 'committed') return undefined

  const event = events.indexOf(write)
  const wrote = `Client ${lanes[write.lane]} wrote ${recordText(timeline, write.record!)} in a transaction`
  const abortByBroker = pathOf(timeline, write.record!)
    .map((step) => events[step]!)
    .find(({ cause }) => cause !== undefined)
  if (abortByBroker !== undefined) {
    return {
      sentence: `${wrote} that the broker aborted because ${abortByBroker.cause}.`,
      advice: 'Consumers with read_committed cannot see the record.',
      event,
    }
  }
  const effect = 'so read_committed consumers cannot see the record'
  if (outcome === 'aborted') {
    return {
      sentence: `${wrote} that was aborted, ${effect}.`,
      advice: `Find out why the application aborted transaction ${write.transaction}.`,
      event,
    }
  }
  return {
    sentence: `${wrote} that it did not commit, ${effect}.`,
    advice: `Commit transaction ${write.transaction}. While it is open, it also blocks later records.`,
    event,
  }
}

export function rejectedWrite(timeline: Timeline, wait?: ShownEvent): Diagnosis | undefined {
  const last = relevantWrites(timeline, wait).at(-1)
  if (last?.error === undefined) return undefined
  return {
    sentence:
      `The last write of client ${timeline.lanes[last.lane]} to ` +
      `${timeline.records[last.record!]!.topic} failed with ${last.error}.`,
    event: timeline.events.indexOf(last),
  }
}

/** If the test waited for a topic, considers only that one and those that consumers poll. */
function relevantWrites({ events, records }: Timeline, wait: ShownEvent | undefined): ShownEvent[] {
  const writes = events.filter(
    ({ kind, lane }) => (kind === 'write' || kind === 'retry') && lane !== TEST_LANE,
  )
  if (wait?.topic === undefined) return writes
  const polled = events.flatMap(({ kind, topics = [] }) => (kind === 'poll' ? topics : []))
  const topics = new Set([wait.topic, ...polled])
  return writes.filter(({ record }) => topics.has(records[record!]!.topic))
}

/** Finds an error that was the last thing to happen to its client. */
export function unresolvedError({ events, lanes }: Timeline): Diagnosis | undefined {
  const lastByLane = new Map(events.map((event) => [event.lane, event]))
  const failed = [...lastByLane.values()].findLast(
    (event) => event.kind === 'error' && !isExpected(events, event) && !hasRecovered(events, event),
  )
  if (failed === undefined) return undefined
  const about = failed.topics?.length ? ` for ${listText(failed.topics)}` : ''
  return {
    sentence:
      `Client ${lanes[failed.lane]} wrote and read nothing after its ${failed.name} request` +
      `${about} failed with ${failed.error}.`,
    event: events.indexOf(failed),
  }
}

/** Whether setup and cleanup code often expects the error. */
function isExpected(events: readonly ShownEvent[], failed: ShownEvent): boolean {
  const { name = '', error = '' } = failed
  if (error === 'TOPIC_ALREADY_EXISTS' || name.startsWith('Delete')) return true
  if (!error.startsWith('UNKNOWN_TOPIC')) return false
  // Cleanup code often deletes a topic before it stops the topic's consumer.
  return events
    .slice(0, events.indexOf(failed))
    .filter(({ outcome }) => outcome === 'deleted')
    .some(({ topics = [] }) => topics.some((topic) => failed.topics?.includes(topic)))
}

/** Whether the client polled the error's topics afterwards. Folded polls have their first time. */
function hasRecovered(events: readonly ShownEvent[], error: ShownEvent): boolean {
  const { topics = [] } = error
  if (topics.length === 0) return false
  const endOf = ({ at, durationMs = 0 }: ShownEvent): number => at + durationMs
  return events
    .filter(({ kind, lane }) => kind === 'poll' && lane === error.lane)
    .filter((poll) => endOf(poll) > endOf(error))
    .some((poll) => topics.every((topic) => poll.topics?.includes(topic)))
}

/** Finds a wait during which no client did anything, or no client wrote to the awaited topic. */
export function silence(
  { events, records, lanes }: Timeline,
  wait?: ShownEvent,
): Diagnosis | undefined {
  if (wait === undefined) return undefined
  const event = events.indexOf(wait)
  const hasOnlyTestLane = lanes.length === 1
  if (hasOnlyTestLane) {
    return {
      sentence: `No client wrote, read or joined a group before or during ${wait.name}.`,
      advice: "Check that the application has started, and that it uses this broker's address.",
      event,
    }
  }
  if (wait.topic === undefined || records.some(({ topic }) => topic === wait.topic))
    return undefined
  const written = events.filter(({ kind, lane }) => kind === 'write' && lane !== TEST_LANE)
  const topics = [...new Set(written.map(({ record }) => records[record!]!.topic))]
  const others =
    topics.length === 0
      ? ''
      : ` (clients wrote ${plural(written.length, 'record')} to ${listText(topics)})`
  return {
    sentence: `The test waited for ${wait.topic}, but no client wrote to it${others}.`,
    event,
  }
}

/** Finds records that nobody read, while a consumer polled an empty topic with a similar name. */
export function similarTopic({ events, records, lanes }: Timeline): Diagnosis | undefined {
  if (events.some(({ kind }) => kind === 'delivery')) return undefined
  const polls = events.filter(({ kind }) => kind === 'poll')
  const polled = new Set(polls.flatMap(({ topics = [] }) => topics))
  const written = new Set(records.map(({ topic }) => topic))
  if ([...polled].some((topic) => written.has(topic))) return undefined
  for (const topic of written) {
    const similar = closestMatch(topic, polled)
    if (similar === undefined) continue
    const reader = polls.find(({ topics }) => topics?.includes(similar))!
    return {
      sentence:
        `Records were written to ${topic}, which no client read, while ${lanes[reader.lane]} ` +
        `polled ${similar}, which got none.`,
      advice: 'The two names are similar. Check whether one of them is mistyped.',
      event: events.findIndex(({ record }) => records[record ?? -1]?.topic === topic),
    }
  }
  return undefined
}

function listText(topics: readonly string[]): string {
  return truncateText(topics.join(', '), MAX_LIST_LENGTH)
}
