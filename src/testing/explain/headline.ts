// Chooses what to say first about a wait that timed out. A "stop" is a place at which the records
// may have stopped. topic-stops.ts and group-stops.ts find the stops of the two kinds of waits.
//
// If the broker cannot choose, the message lists three stops, the most unusual first, and up to
// three more of the kinds that are always listed: a consumer that retries, hangs or has left, and a
// rejected write. For a share group, "finished" means accepted or archived.
import type { NearMiss } from '../../addons/trace/events.ts'
import type { Failure } from '../clients/journal.ts'
import { failuresOf } from './failures.ts'
import { groupStops } from './group-stops.ts'
import type { Reading } from './reading.ts'
import type { Survey } from './survey.ts'
import { topicStops } from './topic-stops.ts'
import { failureText, sinceText, type Stop, writerName } from './wording.ts'

const RANKS: readonly Stop['rank'][] = ['broken', 'unusual', 'usual']

/** The subject of a wait. Without a topic or group, it waited for all groups. */
export interface Goal {
  readonly topic?: string | undefined
  readonly group?: string | undefined
  /** The key that the wait's condition names. */
  readonly key?: string | undefined
  readonly nearMiss?: NearMiss | undefined
  /** Whether the wait accepts the topic's next record, whatever its content. */
  readonly wantsNext?: boolean
}

/** Returns the most unusual stop first. */
export function stopsOf(survey: Survey, readings: readonly Reading[], goal: Goal): Stop[] {
  const { topic } = goal
  const found =
    topic === undefined
      ? groupStops(survey, readings, goal.group)
      : topicStops(survey, readings, { ...goal, topic })
  const failures = failuresOf(survey).filter((failure) => isWorthAdding(failure, found, goal))
  const stops = mergeEqualFacts([...found, ...failures.map(failureStop)])
  if (stops.length === 0 && topic !== undefined) return [nothingWritten(survey, topic)]
  return stops.sort((a, b) => RANKS.indexOf(a.rank) - RANKS.indexOf(b.rank))
}

function isWorthAdding(failure: Failure, found: readonly Stop[], goal: Goal): boolean {
  const isMentioned = found.some((stop) => mentions(stop, failure))
  if (isMentioned || isOfOtherGroup(failure, goal)) return false
  if (isMissingTopic(failure)) return !found.some(({ rank }) => rank === 'broken')
  return true
}

/** The stop of a group also speaks for its other members that get the same error. */
function mentions({ failure: named }: Stop, { error, clientId, group }: Failure): boolean {
  if (named?.error !== error) return false
  const haveGroups = group !== undefined && named.group !== undefined
  return haveGroups ? named.group === group : named.clientId === clientId
}

function isOfOtherGroup(failure: Failure, goal: Goal): boolean {
  return goal.group !== undefined && failure.group !== undefined && failure.group !== goal.group
}

function isMissingTopic({ api, error }: Failure): boolean {
  return api === 'Metadata' && error === 'UNKNOWN_TOPIC_OR_PARTITION'
}

function failureStop(failure: Failure): Stop {
  const fact = isMissingTopic(failure)
    ? `${writerName(failure)} asked for topic ${failure.topics[0]}, which does not exist.`
    : `${writerName(failure)} has a problem: its ${failureText(failure)}.`
  return { fact, rank: 'unusual' }
}

/** A stop that was found for several sets of keys is about none of them in particular. */
function mergeEqualFacts(stops: readonly Stop[]): Stop[] {
  return Array.from(Map.groupBy(stops, ({ fact }) => fact).values(), (equal) => {
    const first = equal[0]!
    return equal.length === 1 ? first : { ...first, lost: undefined }
  })
}

function nothingWritten({ journal, writes, source }: Survey, topic: string): Stop {
  const isSeeded = [...source.initialEnds].some(
    ([place, end]) => end > 0 && place.replace(/-\d+$/, '') === topic,
  )
  // The message lists the records that the wait has skipped.
  if (writes.has(topic) || (isSeeded && journal.since === -Infinity))
    return { fact: `nothing else was written to ${topic} ${sinceText(journal)}.`, rank: 'usual' }
  const where = journal.writes.length === 0 ? 'any topic' : topic
  return { fact: `nothing was written to ${where} ${sinceText(journal)}.`, rank: 'usual' }
}

/**
 * Returns a sentence that suspects a service of not running, or none. All stops may belong to
 * bystanders, while the service that matters has sent no request at all.
 */
export function absentService(survey: Survey, stops: readonly Stop[], { topic }: Goal): string[] {
  if (topic === undefined) return []
  const isWriterKnown = survey.writes.has(topic) || survey.routeTo(topic) !== undefined
  if (isWriterKnown) return []

  const recordStops = stops.filter(({ record }) => record !== undefined)
  const hasInput = recordStops.length > 0 || survey.journal.writes.length > 0
  if (!hasInput || explainsWait(recordStops)) return []
  return [`A service on the way to ${topic} may not be running.`]
}

function explainsWait(stops: readonly Stop[]): boolean {
  if (stops.some(({ mayBeHeld }) => mayBeHeld)) return true
  // Something unusual, such as one key's dead letter, does not explain why other keys are missing.
  const hasOtherKeys = stops.some(({ rank, lost }) => rank === 'usual' && lost !== undefined)
  return !hasOtherKeys && stops.some(({ rank }) => rank !== 'usual')
}
