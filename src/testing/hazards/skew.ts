// The hazard 'skew' hides every other partition from a consumer for one second, starting when one
// of those partitions has a new record. Records of the visible partitions overtake the hidden ones.
//
// A client that fetches each partition on its own connection gets a late response instead. Kafka
// never leaves the only partition of a Fetch empty if it has a record (KIP-74), and kafka-go fails
// on such a response.
//
// Turning the hazard off does not shorten the delay of such a response.
import type { Connection } from '../../net/connection.ts'
import { type Behavior, type HazardContext, MAX_TRACKED } from './behavior.ts'
import type { OpenEvent } from './hazard-log.ts'
import { isMultiplexing } from './libraries.ts'
import type { PartitionRead } from './partition-read.ts'
import { readerName } from './wording.ts'

const HIDDEN_MS = 1000
/**
 * The maximum number of times that partitions are hidden from one consumer. This limits how much
 * its test is delayed.
 */
const MAX_DELAYS = 3

interface Partition {
  readonly topic: string
  readonly partition: number
}

interface Consumer {
  /** The partitions that the consumer has fetched, by name. */
  readonly partitions: Map<string, Partition & { readonly connection: Connection }>
  /** For each partition, the offset below which records have been delayed already. */
  readonly delayedTo: Map<string, number>
  delays: number
  hiddenUntil: number
  event?: OpenEvent
  retractSkip?: () => void
}

export class Skew implements Behavior {
  readonly #context: HazardContext
  /** The consumers by their groups and client ID. */
  readonly #consumers = new Map<string, Consumer>()
  #hiddenUntil = 0
  /** The monotonic time at which the last delayed response is sent. */
  #delayedUntil = 0
  #endedAt = Infinity
  #isOff = false

  constructor(context: HazardContext) {
    this.#context = context
  }

  runningUntil(): number {
    return Math.max(this.#delayedUntil, this.#endedAt === Infinity ? this.#hiddenUntil : 0)
  }

  /**
   * Freezes the hazard's time, so that hidden records stay hidden until the reset has removed them.
   */
  end(): void {
    this.#endedAt = this.#context.cluster.now()
  }

  turnOff(): void {
    this.#hiddenUntil = 0
    this.#isOff = true
  }

  /**
   * Records that the consumer reads this partition. It is called for all partitions of a response
   * before any of them is filtered.
   */
  preview(read: PartitionRead): void {
    const context = this.#context
    if (!context.selectsReader(read) || read.source.shareGroup !== undefined) return
    const key = consumerKey(read)
    let consumer = this.#consumers.get(key)
    if (consumer === undefined) {
      if (!context.hasRoom(this.#consumers)) return
      consumer = { partitions: new Map(), delayedTo: new Map(), delays: 0, hiddenUntil: 0 }
      this.#consumers.set(key, consumer)
    }
    if (!context.selectsTopic(read.topic) || consumer.partitions.size >= MAX_TRACKED) return
    const { topic, partition, connection } = read.source
    consumer.partitions.set(nameOf(read), { topic, partition, connection })
  }

  filter(read: PartitionRead): void {
    const context = this.#context
    if (this.#isOff) return
    if (read.isEmpty || !context.selectsReader(read) || !context.selectsTopic(read.topic)) return
    const { shareGroup, fetchOffset, highWatermark } = read.source
    if (shareGroup !== undefined) {
      return context.skipShareGroup(shareGroup, 'which does not deliver records in order anyway')
    }
    const consumer = this.#consumers.get(consumerKey(read))
    if (consumer === undefined) return
    const isHiding = Math.min(context.cluster.now(), this.#endedAt) < consumer.hiddenUntil
    if (!isHiding && (consumer.delays >= MAX_DELAYS || context.cluster.isEnding())) return
    if (!isHiding && fetchOffset < (consumer.delayedTo.get(nameOf(read)) ?? 0)) return
    if (!this.#hides(consumer, read) || !(isHiding || this.#startDelay(consumer, read))) return
    consumer.delayedTo.set(nameOf(read), highWatermark)
    if (!read.source.isDedicated) return read.hide()
    read.delayMs = Math.max(0, consumer.hiddenUntil - context.cluster.now())
    this.#delayedUntil = Math.max(this.#delayedUntil, consumer.hiddenUntil)
  }

  served(read: PartitionRead): void {
    if (read.isEmpty || read.isInside || read.delayMs > 0) return
    const { event, hiddenUntil = 0 } = this.#consumers.get(consumerKey(read)) ?? {}
    if (event?.outcome !== 'delayed' || this.#context.cluster.now() >= hiddenUntil) return
    const first = read.firstRecord()
    if (first === undefined) return
    event.outcome = 'overtaken'
    event.other = { topic: read.topic, partition: read.partition, offset: first.offset }
  }

  /** Returns whether the partition is one of those to hide from this consumer. */
  #hides(consumer: Consumer, read: PartitionRead): boolean {
    const context = this.#context
    const all = new Map<string, Partition>(
      [...consumer.partitions].filter(([, one]) =>
        mayShareConsumer(one.connection, read.source.connection),
      ),
    )
    // Add the assignment, because a consumer may not have fetched all of its partitions yet.
    for (const { partitions } of read.source.members) {
      for (const partition of partitions ?? []) {
        if (context.selectsTopic(partition.topic)) all.set(nameOf(partition), partition)
      }
    }
    if (all.size < 2) {
      const { clientId } = read
      const about = context.groupOf(read)
      const where = context.options.topic === undefined ? '' : ` of ${context.options.topic}`
      const message = `${readerName(clientId, about.group)} reads only one partition${where}.`
      consumer.retractSkip ??= context.skip({
        reason: 'single-partition',
        ...about,
        clientId,
        message,
      })
      return false
    }
    consumer.retractSkip?.()
    const position = [...all.values()].filter((one) => isBefore(one, read)).length
    return position % 2 === (context.options.hide === 'odd' ? 1 : 0)
  }

  /** Starts a delay. Returns false if the response has no record for the application. */
  #startDelay(consumer: Consumer, read: PartitionRead): boolean {
    const context = this.#context
    const first = read.firstRecord()
    if (first === undefined) return false
    const { topic, partition, clientId } = read
    const about = { topic, partition, offset: first.offset, clientId, ...context.groupOf(read) }
    consumer.delays++
    consumer.hiddenUntil = context.cluster.now() + HIDDEN_MS
    consumer.event = context.fire({ ...about, outcome: 'delayed' })
    this.#hiddenUntil = consumer.hiddenUntil
    return true
  }
}

/** Unrelated consumers often have the same client ID, such as those of successive tests. */
function mayShareConsumer(other: Connection, own: Connection): boolean {
  if (other === own) return true
  if (!other.isServing()) return false
  return !isMultiplexing(own) || other.socket.local.port !== own.socket.local.port
}

function consumerKey({ clientId, groups }: PartitionRead): string {
  return JSON.stringify([clientId, groups.toSorted()])
}

function nameOf({ topic, partition }: Partition): string {
  return `${topic}-${partition}`
}

function isBefore(one: Partition, other: Partition): boolean {
  return one.topic === other.topic ? one.partition < other.partition : one.topic < other.topic
}
