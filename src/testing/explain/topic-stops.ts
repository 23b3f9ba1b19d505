// Finds the stops of a wait for a record in a topic. A rejected write is always listed, and so is a
// "trouble": a consumer that is stuck at a record, or has not received one. Each other place at
// which the missing records stop is listed too, because a healthy service can look the same.
import { durationText, type NearMiss, positionText } from '../../addons/trace/events.ts'
import { contentOf } from './content.ts'
import { type Trail, trailsOf } from './keys.ts'
import { quietStops, sharedGroup } from './quiet-stops.ts'
import { consumerStop } from './read-stops.ts'
import { type Reading, readingsOf } from './reading.ts'
import { strayWrites } from './stray-writes.ts'
import { Survey } from './survey.ts'
import { names, recordsText, type Stop, writerName } from './wording.ts'
import { hiddenWrite, obstacleOf, rejectedWrite } from './write-stops.ts'

interface TopicGoal {
  readonly topic: string
  readonly key?: string | undefined
  readonly nearMiss?: NearMiss | undefined
  readonly wantsNext?: boolean
}

export function topicStops(survey: Survey, readings: readonly Reading[], goal: TopicGoal): Stop[] {
  const troubles = readings.flatMap((reading) => troubleOf(survey, reading, goal) ?? [])
  const rejected = [...survey.writes.keys()].flatMap((topic) => rejectedWrite(survey, topic) ?? [])

  // Follow the missing keys if possible, and otherwise all records.
  const trails = trailsOf(survey, goal.topic, goal.key)
  const placesOfKeys = trails.flatMap((trail) => placesOnTrail(survey, trail, goal, troubles))
  const followsKeys = placesOfKeys.length > 0
  const places = followsKeys ? placesOfKeys : placesIn(survey, readings, goal, troubles)

  const unlisted = [...rejected, ...troubles].filter((stop) => !isAmong(places, stop))
  const unsent = unsentRecord(survey, goal.topic)
  const nearMiss = followsKeys ? arrivedNearMiss(survey, goal, trails, places) : undefined
  return [...places, ...unlisted, unsent, nearMiss].filter((stop) => stop !== undefined)
}

function troubleOf(survey: Survey, reading: Reading, goal: TopicGoal): Stop | undefined {
  // A reader of the awaited topic can be on the way to a later record there, but rarely is.
  const missed = reading.topic === goal.topic ? [] : reading.missed
  const stop = consumerStop(survey, { ...reading, missed })
  return stop && { ...stop, id: idOf(reading) }
}

/** Identifies a reading both in the whole survey and in that of a trail. */
function idOf({ consumer, topic }: Reading): string {
  return `${consumer.name} ${topic}`
}

/** Compares stops by their IDs, or by their facts if they have none. */
function isAmong(places: readonly Stop[], { id, fact }: Stop): boolean {
  return places.some((place) => (id ? place.id === id : place.fact === fact))
}

/** Surveys only the trail's records, and adds to each place which keys are missing there. */
function placesOnTrail(
  survey: Survey,
  trail: Trail,
  goal: TopicGoal,
  troubles: readonly Stop[],
): Stop[] {
  const part = new Survey(survey.source, goal.topic, trail.records)
  const places = placesIn(part, readingsOf(part), goal, troubles)
  return places.map((place) => ({ ...place, lost: trail.lostAt(place) }))
}

/** Returns the places at which the survey's records stop, with the troubles that affect them. */
function placesIn(
  survey: Survey,
  readings: readonly Reading[],
  goal: TopicGoal,
  allTroubles: readonly Stop[],
): Stop[] {
  const troubles = allTroubles.flatMap((one) => troubleIn(survey, readings, goal, one) ?? [])
  const untroubled = untroubledOnRoute(survey, readings, goal, troubles)
  const found = [...troubles, ...otherPlaces(survey, untroubled, goal)]
  const mismatch = mismatchOf(survey, goal)
  const places =
    mismatch === undefined ? found : found.filter((one) => mattersAfterArrival(survey, goal, one))

  // Something unusual explains the usual stops, unless it may concern another record.
  const isExplained = (followsOneRecord(survey) ? places : troubles).some(isUnusual)
  const shown = isExplained ? places.filter(isUnusual) : places
  // For the next record, the message already says why the wait has skipped the others.
  if (mismatch === undefined || goal.wantsNext === true) return shown

  const isMismatchExplained = goal.nearMiss === undefined ? isExplained : explainsNearMiss(troubles)
  return isMismatchExplained ? shown : [...shown, mismatch]
}

/** If records get through, a usual stop matters only if it concerns a later record. */
function mattersAfterArrival({ writes }: Survey, goal: TopicGoal, place: Stop): boolean {
  if (isUnusual(place)) return true
  const lastWriteAt = (topic = ''): number => writes.get(topic)?.at(-1)?.at ?? -Infinity
  return lastWriteAt(place.record?.topic) > lastWriteAt(goal.topic)
}

/** If a consumer keeps failing, a near miss is probably an earlier state of the record. */
function explainsNearMiss(troubles: readonly Stop[]): boolean {
  return troubles.some(({ rank }) => rank === 'broken')
}

/** Returns the trouble if it affects the records of this survey, which may be that of a trail. */
function troubleIn(
  survey: Survey,
  readings: readonly Reading[],
  goal: TopicGoal,
  trouble: Stop,
): Stop | undefined {
  const reading = readings.find((one) => idOf(one) === trouble.id)
  if (reading === undefined || !hasUnfinishedRecord(reading)) return undefined
  // The key that a wait names can be blocked by another key's record, which stays the suspect.
  if (!survey.isPartial || goal.key !== undefined) return trouble
  // A trail lacks the keys that have arrived, so its first suspect is a record of a missing key.
  const own = consumerStop(survey, reading)
  return own === undefined ? trouble : { ...own, id: idOf(reading) }
}

function hasUnfinishedRecord({ received, missed }: Reading): boolean {
  return missed.length > 0 || received.some(({ isCommitted, times }) => !isCommitted || times > 1)
}

/** Returns the readings without a trouble that may lead to the awaited topic. */
function untroubledOnRoute(
  survey: Survey,
  readings: readonly Reading[],
  goal: TopicGoal,
  troubles: readonly Stop[],
): Reading[] {
  const troubledIds = new Set(troubles.map(({ id }) => id))
  const untroubled = readings.filter(
    (reading) => reading.topic !== goal.topic && !troubledIds.has(idOf(reading)),
  )
  const route = Array.from(survey.routeTo(goal.topic) ?? [], ({ name }) => name)
  const isOnRoute = ({ consumer }: Reading): boolean => route.includes(consumer.name)
  return readings.some(isOnRoute) ? untroubled.filter(isOnRoute) : untroubled
}

/** Returns the places other than troubles. */
function otherPlaces(survey: Survey, readings: readonly Reading[], goal: TopicGoal): Stop[] {
  const hidden = [...survey.writes.keys()].flatMap((topic) => hiddenWrite(survey, topic) ?? [])
  const quiet = quietStops(survey, readings, goal.topic)
  const shared = readings.flatMap((reading) => sharedGroup(survey, reading) ?? [])
  // The stop of a quiet consumer already names the unread topics that were written after it.
  const mentioned = quiet.flatMap(({ unread = [] }) => unread)
  const strays = strayWrites(survey, goal.topic, hidden).filter(
    ({ unread = [] }) => !unread.some((topic) => mentioned.includes(topic)),
  )
  return [...hidden, ...quiet, ...shared, ...strays]
}

/** Includes the rank 'broken'. */
function isUnusual({ rank }: Stop): boolean {
  return rank !== 'usual'
}

/** Whether the survey is that of a trail, or the first topic has had only one record. */
function followsOneRecord({ isPartial, writes }: Survey): boolean {
  if (isPartial) return true
  const [inputs = []] = writes.values()
  return inputs.length === 1 && inputs[0]!.count === 1
}

/** Describes the records that have reached the awaited topic without satisfying the wait. */
function mismatchOf(survey: Survey, { topic, nearMiss }: TopicGoal): Stop | undefined {
  const visible = (survey.writes.get(topic) ?? []).filter(
    (write) => write.error === undefined && obstacleOf(survey, write) === undefined,
  )
  const [first] = visible
  if (first === undefined) return undefined

  if (nearMiss !== undefined) {
    const record = { topic, ...nearMiss }
    const fact = `Record ${positionText(record)} almost matched the test's filter: ${nearMiss.difference}.`
    return { fact, record, rank: 'unusual' }
  }

  const count = visible.reduce((sum, write) => sum + write.count, 0)
  const wrote = `${names(visible.map(writerName))} wrote ${recordsText(first, count)}`
  const age = durationText(survey.now - visible.at(-1)!.at)
  if (count !== 1) {
    const fact = `${wrote}, the last ${age} ago, but they do not satisfy the wait.`
    return { fact, record: first, rank: 'usual' }
  }
  const content = contentOf(survey, first)
  const ending = content === '' ? '.' : `: ${content}`
  const fact = `${wrote} ${age} ago, but it does not satisfy the wait${ending}`
  return { fact, record: first, rank: 'usual' }
}

/** A record that has arrived is in no trail, but may be the one that the test meant. */
function arrivedNearMiss(
  survey: Survey,
  goal: TopicGoal,
  trails: readonly Trail[],
  places: readonly Stop[],
): Stop | undefined {
  if (goal.nearMiss === undefined) return undefined
  const hasArrivals = trails.some(({ hasWay }) => hasWay)
  const isListed = places.some(({ record }) => record?.topic === goal.topic)
  return hasArrivals && !isListed ? mismatchOf(survey, goal) : undefined
}

/** Finds a producer that has prepared its first write to the topic, but sent nothing. */
function unsentRecord(survey: Survey, topic: string): Stop | undefined {
  const { lookups, lastWrites } = survey.journal
  const clientId = lookups.get(topic)
  if (clientId === undefined || lastWrites.has(topic)) return undefined
  if (!survey.source.exists(topic)) return undefined

  // A consumer looks up its topics too.
  const readers = survey.consumers.filter(({ topics }) => topics.has(topic))
  const peers = readers.flatMap((consumer) => [...consumer.peers])
  if (peers.some((peer) => peer.clientId === clientId)) return undefined

  const fact = `${writerName({ clientId })} looked up topic ${topic}, but has sent no record to it.`
  const guess = 'The record may still be in its buffer, or its library may have rejected it.'
  return { fact, guess, rank: 'usual' }
}
