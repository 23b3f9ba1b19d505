// The state of a failed test: its writes, its consumers, and the services that they belong to. It
// reads the logs directly, because a request of the fixture could change findings.
import { maxOf } from '../../../base/arrays.ts'
import { getOrCreate } from '../../../base/maps.ts'
import { isChangelogTopic } from '../../../protocol/streams-topics.ts'
import { FIXTURE_CLIENT_ID, isInternalClient } from '../../telemetry/own-clients.ts'
import type { Journal, LogOf, Write } from '../clients/journal.ts'
import type { JsonOf } from '../schemas/schema-decoder.ts'
import { type Consumer, consumersOf, isOfService, serviceOf } from './consumers.ts'

/** These topics hold the state of Samsa's add-ons, and lead nowhere. */
const STATE_TOPIC = /^_|^mqtt-retained$/

export interface SurveySource {
  readonly journal: Journal
  /** Returns the partition on its leader, if that is running. */
  readonly logOf: LogOf
  readonly jsonOf?: JsonOf
  readonly exists: (topic: string) => boolean
  /** The end offsets of the set-up's records, by `formatTopicPartition`. */
  readonly initialEnds: ReadonlyMap<string, number>
  /** Returns the offset below which a share group has finished all records. */
  readonly shareStartOf: (group: string, topic: string, partition: number) => number | undefined
}

export class Survey {
  readonly source: SurveySource
  readonly journal: Journal
  readonly now: number
  /** By topic, in the order of the first writes. */
  readonly writes: ReadonlyMap<string, readonly Write[]>
  readonly consumers: readonly Consumer[]
  readonly awaitedTopic: string | undefined
  /** Whether it has only the records of some keys. */
  readonly isPartial: boolean
  /** The results of `linkedTo`. */
  readonly #links = new Map<string, Consumer[]>()

  /** With `part`, the survey has those writes instead of the journal's. */
  constructor(source: SurveySource, awaitedTopic?: string, part?: readonly Write[]) {
    const { journal } = source
    this.source = source
    this.journal = journal
    this.now = journal.now()
    this.awaitedTopic = awaitedTopic
    this.isPartial = part !== undefined

    const isShown = (topic: string): boolean =>
      topic === awaitedTopic || !(STATE_TOPIC.test(topic) || isStreamsChangelog(journal, topic))
    const shown = (part ?? journal.writes).filter(
      ({ topic, clientId }) => isShown(topic) && !isInternalClient(clientId),
    )
    this.writes = Map.groupBy(distinctWrites(shown), ({ topic }) => topic)
    this.consumers = consumersOf(journal, isShown)
  }

  /** Omits a consumer of an earlier test, unless it was the last to subscribe to the topic. */
  subscribersOf(topic: string): Consumer[] {
    const all = this.consumers.filter(({ topics }) => topics.has(topic))
    const former = all.filter((consumer) => this.isFormer(consumer))
    const lastExitAt = maxOf(former.map(({ exit }) => exit!.at))
    const lastJoinAt = maxOf(all.map(({ subscription }) => subscription?.firstJoinAt ?? -Infinity))
    const wasLast = ({ exit }: Consumer): boolean =>
      exit!.at === lastExitAt && lastExitAt > lastJoinAt
    return all.filter((consumer) => !this.isFormer(consumer) || wasLast(consumer))
  }

  /** Whether the consumer exited before the last reset. */
  isFormer({ exit }: Consumer): boolean {
    return exit !== undefined && exit.at < this.journal.since
  }

  /**
   * Returns the consumers in the same service as a producer, or none if that is unknown. A
   * transaction names its group. Otherwise the only link is a client ID that is not a default.
   */
  linkedTo({ clientId, transaction }: Write): Consumer[] {
    const group = transaction?.group
    return getOrCreate(this.#links, `${group} ${clientId}`, () => {
      if (group !== undefined) return this.consumers.filter((one) => one.group === group)
      const service = serviceOf(clientId)
      if (service === undefined) return []
      const all = this.consumers.filter((consumer) => isOfService(consumer, service))
      const current = all.filter((consumer) => !this.isFormer(consumer))
      return current.length > 0 ? current : all
    })
  }

  /**
   * Returns the last write to each topic since `at` that may be the consumer's output. Without a
   * consumer, it may be that of any client but the test.
   */
  outputsOf(consumer: Consumer | undefined, at: number): Write[] {
    const mayBeOutput = (write: Write): boolean => {
      if (write.at < at || write.clientId === FIXTURE_CLIENT_ID) return false
      if (consumer === undefined) return true
      const linked = this.linkedTo(write)
      if (linked.length > 0) return linked.includes(consumer)
      return !consumer.topics.has(write.topic)
    }
    return [...this.writes.values()].flatMap((writes) => writes.findLast(mayBeOutput) ?? [])
  }

  /** Whether the topic is an input: the test writes it, or it was written before any delivery. */
  isSource(topic: string): boolean {
    const { writes, deliveries, lastWrites } = this.journal
    if (lastWrites.get(topic)?.clientId === FIXTURE_CLIENT_ID) return true
    const firstWriteAt = writes.find((write) => write.topic === topic)?.at ?? Infinity
    const firstDeliveryAt = deliveries[0]?.at ?? Infinity
    return firstWriteAt < firstDeliveryAt
  }

  /**
   * Returns the consumers that lead to a topic, by the writers of this or an earlier test. Returns
   * undefined if a link is unknown.
   */
  routeTo(goal: string): Set<Consumer> | undefined {
    const route = new Set<Consumer>()
    // The loop walks upstream: it also visits the topics that it adds.
    const topics = new Set([goal])
    for (const topic of topics) {
      if (topic !== goal && this.isSource(topic)) continue
      const writers = this.#consumersWritingTo(topic)
      if (writers.length === 0) return undefined
      for (const consumer of writers) {
        route.add(consumer)
        for (const input of consumer.topics) topics.add(input)
      }
    }
    return route
  }

  #consumersWritingTo(topic: string): Consumer[] {
    const write = this.journal.lastWrites.get(topic)
    if (write === undefined) return []
    // Each test may start a service of its own, under another name.
    const isStillSubscriber = (consumer: Consumer): boolean =>
      [...consumer.topics].some((input) => this.subscribersOf(input).includes(consumer))
    return this.linkedTo(write).filter(isStillSubscriber)
  }
}

/** Whether the consumer is running, and none of its topics has had a write. */
export function isIdle({ writes }: Survey, { topics, exit }: Consumer): boolean {
  return exit === undefined && topics.size > 0 && [...topics].every((topic) => !writes.has(topic))
}

/** Kafka Streams names a changelog GROUP-STORE-changelog, and does not subscribe to it. */
function isStreamsChangelog({ subscriptions, tracker }: Journal, topic: string): boolean {
  if (!isChangelogTopic(topic)) return false
  if ([...subscriptions.values()].some(({ topics }) => topics.includes(topic))) return false
  const groupsOfMembers = Array.from(tracker.members.byId.values(), ({ group }) => group)
  const groups = [...groupsOfMembers, ...subscriptions.keys()]
  return groups.some((group) => isChangelogTopic(topic, group) && topic !== `${group}-changelog`)
}

/** Keeps one write for each offset, because an idempotent retry gets that of the original. */
function distinctWrites(writes: readonly Write[]): Write[] {
  // A failed write has no offset, so it is its own key.
  const distinct = new Map<string | Write, Write>()
  for (const write of writes) {
    const { topic, partition, offset, error } = write
    const key = error === undefined ? `${partition} ${offset} ${topic}` : write
    const earlier = distinct.get(key)
    // A write with acks=0 gets no response. If a later write has its offset, it was not stored.
    if (earlier?.hasNoAcks)
      distinct.set(earlier, { ...earlier, error: 'an unknown error (acks=0)' })
    distinct.set(key, write)
  }
  return [...distinct.values()]
}
