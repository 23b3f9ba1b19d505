// Collects the deliveries and commits of one consumer in one topic.
import { pushAll } from '../../../base/arrays.ts'
import type { Reader } from '../../diagnostics/consumers/reader.ts'
import { commitKey, type Delivery } from '../clients/journal.ts'
import type { Consumer } from './consumers.ts'
import { type Receipt, receiptsOf } from './receipts.ts'
import type { Survey } from './survey.ts'
import { names, SET_UP } from './wording.ts'

/** The weights of `troubleScore`. A millisecond without a Fetch has the weight 1. */
const NO_DELIVERY_WEIGHT = 1e12
const DELIVERY_WEIGHT = 1e6

export interface Reading {
  readonly consumer: Consumer
  /** The other groups whose connections cannot be told apart from this one's. */
  readonly rivals: readonly string[]
  readonly topic: string
  readonly readers: readonly Reader[]
  /** Both are in the order of the writes. */
  readonly received: readonly Receipt[]
  readonly missed: readonly Receipt[]
}

type DeliveriesByReader = ReadonlyMap<Reader, readonly Delivery[]>

/** Returns a reading for each consumer and topic that has received or missed a record. */
export function readingsOf(survey: Survey): Reading[] {
  const deliveries = Map.groupBy(survey.journal.deliveries, ({ reader }) => reader)
  const servedTopics = Array.from(deliveries.keys(), ({ partition }) => partition.topic)
  const topics = [...new Set([...survey.writes.keys(), ...servedTopics])]
  const readings = topics.flatMap((topic) =>
    survey.subscribersOf(topic).map((consumer) => readingOf(survey, consumer, topic, deliveries)),
  )
  return readings.filter(({ received, missed }) => received.length + missed.length > 0)
}

function readingOf(
  survey: Survey,
  consumer: Consumer,
  topic: string,
  allDeliveries: DeliveriesByReader,
): Reading {
  const { readers, rivals } = readersOf(survey, consumer, topic, allDeliveries)
  const deliveries = readers.flatMap((reader) => allDeliveries.get(reader) ?? [])
  const isReadCommitted = readers.every(({ peer }) => peer.isReadCommitted)
  const receipts = receiptsOf(survey, { consumer, topic, isReadCommitted, deliveries })
  const received = receipts.filter(({ times }) => times > 0)
  // A consumer is expected to skip the records of the set-up.
  const missed = receipts.filter(({ times, write }) => times === 0 && write.clientId !== SET_UP)
  return { consumer, rivals, topic, readers, received, missed }
}

/**
 * Returns the connections by which the consumer is judged. A Fetch request names no group, so the
 * readers of groups with the same client ID share a pool. Each running group is then judged by the
 * connection that has done worst, so that a statement about all of them stays true.
 */
function readersOf(
  survey: Survey,
  consumer: Consumer,
  topic: string,
  deliveries: DeliveriesByReader,
): { readers: Reader[]; rivals: string[] } {
  const scoreOf = (reader: Reader): number => troubleScore(survey, reader, deliveries)
  const ofTopic = [...consumer.readers].filter(({ partition }) => partition.topic === topic)
  const readers: Reader[] = []
  const rivals = new Set<string>()
  for (const [pool, pooled] of Map.groupBy(ofTopic, (reader) => reader.pool)) {
    const otherClaims = [...pool.claims].filter(({ by }) => by.group !== consumer.group)
    const closed = pooled.filter(({ isOpen }) => !isOpen)
    if (otherClaims.length === 0) {
      pushAll(readers, pooled)
    } else if (consumer.exit !== undefined) {
      pushAll(readers, closed)
    } else {
      const running = new Set(otherClaims.filter(({ isLive }) => isLive).map(({ by }) => by.group))
      for (const group of running) rivals.add(group)
      // Each running rival is assumed to have one of the best connections.
      const bestFirst = pooled
        .filter(({ isOpen }) => isOpen)
        .sort((a, b) => scoreOf(a) - scoreOf(b))
      const worst = bestFirst.slice(running.size)
      pushAll(readers, worst.length > 0 ? worst : closed)
    }
  }
  return { readers, rivals: [...rivals] }
}

/** The worst is to have received nothing. Next come many deliveries, and then a long silence. */
function troubleScore(
  { journal, now }: Survey,
  reader: Reader,
  deliveries: DeliveriesByReader,
): number {
  const count = deliveries.get(reader)?.length ?? 0
  const silentMs = Math.max(0, now - (journal.fetchedAt.get(reader.peer) ?? now))
  return (count === 0 ? NO_DELIVERY_WEIGHT : count * DELIVERY_WEIGHT) + silentMs
}

/** Names the consumer and its rivals, except those that have committed `record`. */
export function subjectOf(survey: Survey, { consumer, rivals }: Reading, record?: Receipt): string {
  const suspects =
    record === undefined ? rivals : rivals.filter((group) => !hasCommitted(survey, group, record))
  if (suspects.length === 0) return consumer.name
  return `group ${names([consumer.group!, ...suspects].sort(), 'or')}`
}

function hasCommitted({ journal }: Survey, group: string, record: Receipt): boolean {
  const commit = journal.commits.get(commitKey(group, record.topic, record.partition))
  return (commit?.offset ?? 0) > record.offset
}
