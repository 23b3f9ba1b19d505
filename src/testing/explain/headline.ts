// Chooses what to say first about a wait that timed out. A consumer in trouble and a rejected write
// are always listed. So is each other place at which the missing records stop, because a healthy
// service can look the same.
import { groupBy } from '../../../base/maps.ts'
import { durationText, type NearMiss, positionText } from '../../addons/trace/events.ts'
import { commitKey } from '../clients/journal.ts'
import { contentOf } from './content.ts'
import { type Trail, trailsOf } from './keys.ts'
import { failuresOf, whyNotReading } from './missed-record.ts'
import { consumerStop, isKafkaStreams, quietStops, sharedGroup } from './read-stops.ts'
import { type Reading, readingsOf } from './reading.ts'
import { type Consumer, isShareGroup, Survey, usesLibrary } from './survey.ts'
import { failureText, names, recordsText, sinceText, type Stop, writerName } from './wording.ts'
import { hiddenWrite, obstacleOf, rejectedWrite, strayWrites } from './write-stops.ts'

const RANKS = ['broken', 'unusual', 'usual']
const idOf = ({ consumer, topic }: Reading): string => `${consumer.name} ${topic}`

/** The subject of a wait. Without a topic or group, it waited for all groups. */
export interface Goal {
  readonly topic?: string | undefined
  readonly group?: string | undefined
  /** The key that the wait's condition names. */
  readonly key?: string | undefined
  readonly nearMiss?: NearMiss | undefined
}

type TopicGoal = Goal & { readonly topic: string }

/** Returns the most unusual stop first. */
export function stopsOf(survey: Survey, readings: readonly Reading[], goal: Goal): Stop[] {
  const { topic } = goal
  const found =
    topic === undefined
      ? groupStops(survey, readings, goal)
      : topicStops(survey, readings, { ...goal, topic })
  const unmentioned = failuresOf(survey).flatMap((failure): Stop[] => {
    if (found.some(({ fact }) => fact.includes(failure.error))) return []
    if (goal.group !== undefined && (failure.group ?? goal.group) !== goal.group) return []
    const isMissing = failure.error === 'UNKNOWN_TOPIC_OR_PARTITION' && failure.api === 'Metadata'
    if (isMissing && found.some(({ rank }) => rank === 'broken')) return []
    const fact = isMissing
      ? `${writerName(failure)} asked for topic ${failure.topics[0]}, which does not exist.`
      : `${writerName(failure)} has a problem: its ${failureText(failure)}.`
    return [{ fact, rank: 'unusual' }]
  })
  // A stop that several trails share is about none of their keys in particular.
  const stops = [...groupBy([...found, ...unmentioned], ({ fact }) => fact).values()].map(
    ([one, ...same]): Stop => (same.length > 0 ? { ...one!, lost: undefined } : one!),
  )
  stops.sort((a, b) => RANKS.indexOf(a.rank) - RANKS.indexOf(b.rank))
  if (stops.length > 0 || topic === undefined) return stops
  const what = survey.journal.writes.length === 0 ? 'any topic' : topic
  return [{ fact: `nothing was written to ${what} ${sinceText(survey.journal)}.`, rank: 'usual' }]
}

/** Any of the stops may belong to a bystander, while the service that matters has done nothing. */
export function absentService(survey: Survey, stops: readonly Stop[], { topic }: Goal): string[] {
  if (topic === undefined || survey.writes.has(topic) || survey.routeTo(topic)) return []
  const ofRecords = stops.filter(({ record }) => record !== undefined)
  const hasInput = ofRecords.length > 0 || survey.journal.writes.length > 0
  const hasOtherKeys = ofRecords.some(({ rank, lost }) => rank === 'usual' && lost !== undefined)
  const isClear = ofRecords.some((one) => one.mayBeHeld || (one.rank !== 'usual' && !hasOtherKeys))
  return hasInput && !isClear ? [`A service on the way to ${topic} may not be running.`] : []
}

function topicStops(survey: Survey, readings: readonly Reading[], goal: TopicGoal): Stop[] {
  // A reader of the awaited topic can be on the way to a later record there, but rarely is.
  const troubles = readings.flatMap((reading) => {
    const stop = consumerStop(
      survey,
      reading.topic === goal.topic ? { ...reading, missed: [] } : reading,
    )
    return stop === undefined ? [] : [{ ...stop, id: idOf(reading) }]
  })
  const rejected = [...survey.writes.keys()].flatMap((one) => rejectedWrite(survey, one) ?? [])
  const placesOf = (trail?: Trail): Stop[] => {
    const part = trail ? new Survey(survey.source, goal.topic, trail.records) : survey
    const stops = placesIn(part, trail ? readingsOf(part) : readings, goal, troubles)
    return stops.map((one) => ({ ...one, lost: trail?.lostAt(one) }))
  }
  const trails = trailsOf(survey, goal.topic, goal.key)
  const ofKeys = trails.flatMap(placesOf)
  const places = ofKeys.length > 0 ? ofKeys : placesOf()
  const others = [...rejected, ...troubles].filter(
    ({ id, fact }) => !places.some((one) => (id ? one.id === id : one.fact === fact)),
  )
  // A record that has arrived is in no trail, but may be the one that the test meant.
  const hasArrivals = ofKeys.length > 0 && trails.some(({ hasWay }) => hasWay)
  const isListed = places.some(({ record }) => record?.topic === goal.topic)
  const nearMiss = goal.nearMiss && hasArrivals && !isListed && mismatchOf(survey, goal)
  return [...places, ...others, ...unsent(survey, goal.topic), ...(nearMiss ? [nearMiss] : [])]
}

/** Returns the places at which the survey's records stop, with the troubles that affect them. */
function placesIn(
  survey: Survey,
  readings: readonly Reading[],
  goal: TopicGoal,
  troubles: readonly Stop[],
): Stop[] {
  const own = troubles.flatMap((trouble) => {
    const reading = readings.find((one) => idOf(one) === trouble.id)
    // Without the records of the keys that have arrived, the first suspect is a missing one. The
    // key that a wait names can be blocked by another.
    const exact =
      reading && survey.isPartial && goal.key === undefined && consumerStop(survey, reading)
    const isOpen = reading?.received.some(({ isCommitted, times }) => !isCommitted || times > 1)
    return isOpen || reading?.missed.length ? [{ ...trouble, ...exact }] : []
  })
  const route = Array.from(survey.routeTo(goal.topic) ?? [], ({ name }) => name)
  const troubled = new Set(own.map(({ id }) => id))
  const free = readings.filter((one) => one.topic !== goal.topic && !troubled.has(idOf(one)))
  const onRoute = readings.some(({ consumer }) => route.includes(consumer.name))
    ? free.filter(({ consumer }) => route.includes(consumer.name))
    : free
  const quiet = quietStops(survey, onRoute, goal.topic)
  const mentioned = quiet.flatMap(({ unread = [] }) => unread)
  const hidden = [...survey.writes.keys()].flatMap((one) => hiddenWrite(survey, one) ?? [])
  const strays = strayWrites(survey, goal.topic, hidden).filter(
    ({ unread = [] }) => !unread.some((topic) => mentioned.includes(topic)),
  )
  const mismatch = mismatchOf(survey, goal)
  // If records get through, a usual stop matters only if it concerns a later record.
  const atOf = (topic = ''): number => survey.writes.get(topic)?.at(-1)?.at ?? -Infinity
  const found = [
    ...own,
    ...hidden,
    ...quiet,
    ...onRoute.flatMap((one) => sharedGroup(survey, one) ?? []),
    ...strays,
  ].filter((one) => one.rank !== 'usual' || !mismatch || atOf(one.record?.topic) > atOf(goal.topic))
  // Something unusual explains the usual stops, unless it may concern another record.
  const [inputs = []] = survey.writes.values()
  const isOneRecord = survey.isPartial || (inputs.length === 1 && inputs[0]!.count === 1)
  const isExplained = (isOneRecord ? found : own).some(({ rank }) => rank !== 'usual')
  const stops = isExplained ? found.filter(({ rank }) => rank !== 'usual') : found
  // Beside a consumer that keeps failing, a near miss is probably an earlier state of the record.
  const isOpen = goal.nearMiss ? !own.some(({ rank }) => rank === 'broken') : !isExplained
  return mismatch && isOpen ? [...stops, mismatch] : stops
}

function mismatchOf(survey: Survey, { topic, nearMiss }: TopicGoal): Stop | undefined {
  const visible = (survey.writes.get(topic) ?? []).filter(
    (one) => one.error === undefined && obstacleOf(survey, one) === undefined,
  )
  const first = visible[0]
  const last = visible.at(-1)
  if (first === undefined || last === undefined) return undefined
  const by = names(visible.map(writerName))
  if (nearMiss !== undefined) {
    const record = { topic, ...nearMiss }
    const fact = `Record ${positionText(record)} almost matched the test's filter: ${nearMiss.difference}.`
    return { fact, record, rank: 'unusual' }
  }
  const count = visible.reduce((sum, one) => sum + one.count, 0)
  const content = count === 1 && contentOf(survey, first)
  const ago = `${durationText(survey.now - last.at)} ago`
  const end = count === 1 ? ` ${ago}, but it does` : `, the last ${ago}, but they do`
  const fact = `${by} wrote ${recordsText(first, count)}${end} not satisfy the wait${content ? `: ${content}` : '.'}`
  return { fact, record: first, rank: 'usual' }
}

/** Finds a producer that has prepared its first write to the topic, but sent nothing. */
function unsent(survey: Survey, topic: string): Stop[] {
  const { lookups, lastWrites } = survey.journal
  const clientId = lookups.get(topic)
  const readers = survey.consumers.flatMap((one) => (one.topics.has(topic) ? [...one.peers] : []))
  if (clientId === undefined || lastWrites.has(topic) || !survey.source.exists(topic)) return []
  if (readers.some((peer) => peer.clientId === clientId)) return []
  const fact = `${writerName({ clientId })} looked up topic ${topic}, but has sent no record to it.`
  const guess = 'The record may still be in its buffer, or its library may have rejected it.'
  return [{ fact, guess, rank: 'usual' }]
}

function groupStops(survey: Survey, readings: readonly Reading[], goal: Goal): Stop[] {
  const awaited = survey.consumers.filter(({ group, exit }) =>
    goal.group === undefined ? group !== undefined && exit === undefined : group === goal.group,
  )
  return awaited.flatMap((consumer): Stop[] => {
    const { name, exit, topics } = consumer
    const own = readings.filter((one) => one.consumer === consumer)
    const stops = own.flatMap((one) => consumerStop(survey, one) ?? [])
    if (stops.length > 0) return stops
    const missing = [...topics].filter((topic) => !survey.source.exists(topic))
    let reason = whyNotReading(survey, consumer)
    if (exit) reason = { text: `it ${exit.how} ${durationText(survey.now - exit.at)} ago` }
    else if (topics.size === 0 && consumer.members.length > 0)
      reason ??= { text: 'it subscribes to no topic' }
    else if (missing.length > 0) reason = { text: `its topic ${missing[0]} does not exist` }
    if (reason !== undefined)
      return [
        { fact: `${name} is not reading: ${reason.text}.`, guess: reason.guess, rank: 'unusual' },
      ]
    const hidden = [...topics].flatMap((topic) => hiddenWrite(survey, topic) ?? [])
    const open = own.flatMap(({ received }) => received.filter(({ isCommitted }) => !isCommitted))
    if (open.length === 0 || isShareGroup(consumer)) return hidden
    const record = open[0]!
    const got = `${name} received ${recordsText(record, open.length)}`
    const commit = survey.journal.commits.get(
      commitKey(consumer.group!, record.topic, record.partition),
    )
    if (commit !== undefined && commit.at > record.last!.at) {
      const fact = `${got}, but its last commit is offset ${commit.offset}.`
      return [...hidden, { fact, record, rank: 'usual' }]
    }
    const fact = `${got}, but no commit followed.`
    const guess = whyNoCommit(consumer, survey.now - record.last!.at)
    const hasFetchedOn = open.every(({ last, offset }) => last!.reader.fetchOffset > offset)
    const stop: Stop = { fact, record, rank: 'usual' }
    return [...hidden, hasFetchedOn ? { ...stop, guess } : stop]
  })
}

function whyNoCommit(consumer: Consumer, ageMs: number): string {
  const isStreams = isKafkaStreams(consumer)
  if (!isStreams && usesLibrary(consumer, 'kafkajs'))
    return 'It may have autoCommit: false, and never commit.'
  const [who, seconds, key] = isStreams
    ? ['By default, Kafka Streams commits', 30, 'commit.interval.ms']
    : ['With auto commit, most clients commit', 5, 'auto.commit.interval.ms']
  if (ageMs > 1500 * seconds) return 'It may never commit, or its handler may not have finished.'
  return `${who} only every ${seconds} seconds, so it may need a longer timeout or ${key}=100.`
}
