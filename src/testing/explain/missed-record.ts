// Says why a consumer has not received a record.
import { maxOf, minOf } from '../../../base/arrays.ts'
import { durationText, positionText } from '../../addons/trace/events.ts'
import type { Reader } from '../../diagnostics/consumers/reader.ts'
import type { Failure } from '../clients/journal.ts'
import { type Consumer, hasPartition, isShareGroup, usesLibrary } from './consumers.ts'
import { failuresOf } from './failures.ts'
import type { Reading } from './reading.ts'
import type { Receipt } from './receipts.ts'
import type { Survey } from './survey.ts'
import { failureText } from './wording.ts'
import { obstacleOf } from './write-stops.ts'

/** A consumer that polls sends its next Fetch sooner, even on a busy machine. */
export const SILENCE_MS = 1000
/** A record that is younger than this may just be on its way. */
const IN_FLIGHT_MS = 300

export interface Reason {
  /** A clause such as 'it has been rebalancing for 2 s'. */
  readonly text: string
  readonly guess?: string
  readonly failure?: Failure
}

/** Returns the first reason that applies. */
export function whyMissed(survey: Survey, reading: Reading, record: Receipt): Reason {
  const { consumer } = reading
  if (survey.isFormer(consumer))
    return { text: `it ${consumer.exit!.how} before the last reset, and has not come back` }

  const readers = reading.readers.filter(({ partition }) => partition.index === record.partition)
  return (
    notInLog(survey, record) ??
    fetchesAfterRecord(survey, consumer, readers, record) ??
    exited(consumer, record) ??
    whyNotReading(survey, consumer) ??
    stillInFlight(survey, record) ??
    unfitOwner(consumer, record) ??
    shareStartsAfterRecord(survey, consumer, record) ??
    noReader(consumer, readers, record) ??
    whyNotFetching(survey, readers, record)
  )
}

/** Returns what keeps a whole group from reading. */
export function whyNotReading(survey: Survey, consumer: Consumer): Reason | undefined {
  const [failure] = failuresOf(survey, consumer)
  if (failure !== undefined) return { text: `its ${failureText(failure)}`, failure }
  return pendingRebalance(survey, consumer)
}

function pendingRebalance({ journal, now }: Survey, consumer: Consumer): Reason | undefined {
  const { members, subscription } = consumer
  const peers = members.map(({ peer }) => peer)
  if (subscription !== undefined) peers.push(subscription.peer)
  const joinTimes = peers
    .filter(({ isOpen }) => isOpen)
    .flatMap((peer) => journal.joining.get(peer) ?? [])
  if (joinTimes.length === 0) return undefined

  const rebalancing = `it has been rebalancing for ${durationText(now - minOf(joinTimes))}`
  const absent = members.find(({ peer }) => !peer.isOpen || !journal.joining.has(peer))
  if (absent === undefined) return { text: rebalancing }

  const age = absent.joinedAt < journal.since ? ' from before the last reset' : ''
  const waits = `${rebalancing}, and waits for its member ${absent.peer.name}${age}`
  if (!absent.peer.isOpen) return { text: `${waits}, which disconnected without leaving` }
  const guess = 'That consumer is probably still open, but not polling.'
  return { text: `${waits}, which has not rejoined`, guess }
}

function notInLog(survey: Survey, { write }: Receipt): Reason | undefined {
  const obstacle = obstacleOf(survey, write)
  if (obstacle === undefined || obstacle.isInTransaction) return undefined
  return { text: `the record is ${obstacle.text}` }
}

function fetchesAfterRecord(
  { source }: Survey,
  consumer: Consumer,
  readers: readonly Reader[],
  { topic, partition, offset }: Receipt,
): Reason | undefined {
  // After a reset, a reader has a position that does not exist until it has looked up a new one.
  const end = source.logOf(topic, partition)?.highWatermark ?? 0
  const positioned = readers.filter((one) => one.startOffset >= 0 && one.fetchOffset <= end)
  const reader = positioned.find(({ fetchOffset }) => fetchOffset > offset)
  if (reader === undefined) return undefined
  if (reader.startOffset <= offset) return { text: `it skipped to offset ${reader.fetchOffset}` }

  const text = `it started at offset ${reader.startOffset}`
  if (!reader.hadNoOffset) return { text, guess: 'It may have committed or sought that offset.' }
  const isKafkaJs = usesLibrary(consumer, 'kafkajs')
  const setting = isKafkaJs ? 'fromBeginning: false' : 'auto.offset.reset=latest'
  const guess = `It probably has ${setting}, and joined after the write.`
  return { text: `${text}, without a committed offset`, guess }
}

function exited({ exit }: Consumer, { write }: Receipt): Reason | undefined {
  if (exit === undefined) return undefined
  const when = exit.at < write.at ? 'before' : 'after'
  const gap = durationText(Math.abs(exit.at - write.at))
  return { text: `it ${exit.how} ${gap} ${when} the write` }
}

function stillInFlight({ now }: Survey, { write }: Receipt): Reason | undefined {
  const ageMs = now - write.at
  if (ageMs >= IN_FLIGHT_MS) return undefined
  return { text: `the record is only ${durationText(ageMs)} old` }
}

/** Finds a partition whose owner has disconnected, or that no subscriber of its topic has. */
function unfitOwner({ members }: Consumer, { topic, partition }: Receipt): Reason | undefined {
  const place = positionText({ topic, partition })
  const owner = members.find((member) => hasPartition(member, topic, partition))
  if (owner !== undefined && !owner.peer.isOpen) {
    const text = `${place} belongs to client ${owner.peer.name}, which disconnected without leaving`
    return { text }
  }

  const subscriptions = new Set(members.map(({ topics }) => topics.toSorted().join()))
  if (subscriptions.size <= 1 || owner?.topics.includes(topic)) return undefined
  const text = `its members subscribe to different topics, and no subscriber has ${place}`
  return { text, guess: 'They probably need separate groups.' }
}

function shareStartsAfterRecord(
  { source }: Survey,
  consumer: Consumer,
  { topic, partition, offset }: Receipt,
): Reason | undefined {
  if (!isShareGroup(consumer)) return undefined
  const startOffset = source.shareStartOf(consumer.group ?? '', topic, partition) ?? 0
  if (startOffset <= offset) return undefined
  const guess = 'It probably has share.auto.offset.reset=latest, and joined after the write.'
  return { text: 'its start offset is after the record', guess }
}

function noReader(
  { members }: Consumer,
  readers: readonly Reader[],
  { topic, partition }: Receipt,
): Reason | undefined {
  const isAssigned = members.some((member) => hasPartition(member, topic, partition))
  if (isAssigned || readers.length > 0) return undefined
  const place = positionText({ topic, partition })
  return { text: members.length > 0 ? `no member has ${place}` : `it does not fetch ${place}` }
}

function whyNotFetching(
  { journal, now }: Survey,
  readers: readonly Reader[],
  { topic, partition }: Receipt,
): Reason {
  const place = positionText({ topic, partition })
  const guess = 'It may be paused, not polling, or stuck in a handler.'
  const open = readers.filter(({ isOpen }) => isOpen)
  if (open.length === 0) return { text: `it has ${place}, but has not started to fetch it`, guess }

  const fetchedAt = maxOf(open.map(({ peer }) => journal.fetchedAt.get(peer) ?? 0))
  const silentMs = now - fetchedAt
  if (silentMs < SILENCE_MS) {
    const text = `its fetches return nothing from ${place}`
    return { text, guess: 'That partition may be paused.' }
  }
  if (fetchedAt <= journal.since) return { text: 'it has not fetched since the last reset', guess }
  return { text: `it has not fetched for ${durationText(silentMs)}`, guess }
}
