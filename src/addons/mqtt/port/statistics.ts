// Publishes the MQTT port's statistics under $SYS/broker/, with the same topic names and formats as
// Mosquitto. A new subscription receives all values as retained messages, and then each value that
// changes. The statistics are not stored in Kafka.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import type { OutgoingMessage, Subscription } from './inbox.ts'
import type { LinkCounts } from '../protocol/packet-link.ts'
import { NO_PROPERTIES } from '../protocol/properties.ts'
import type { RetainedReplay } from './replay.ts'
import type { SubscriptionTree } from './subscription-tree.ts'
import { matchTopic } from '../protocol/topic-filter.ts'

/** A snapshot of the numbers of clients, subscriptions and retained messages. */
export interface ClientCounts {
  readonly connected: number
  /** The number of persistent sessions without a connection. */
  readonly disconnected: number
  /** The number of sessions that have expired since startup. */
  readonly expired: number
  readonly subscriptions: number
  readonly sharedSubscriptions: number
  readonly retained: number
}

export interface StatisticsOptions {
  readonly clock: Clock
  /** The product name and version. */
  readonly version: string
  readonly subscriptions: SubscriptionTree<Subscription>
  readonly census: () => ClientCounts
}

/** The publishing interval, which corresponds to Mosquitto's sys_interval. */
const PUBLISH_MS = 10_000
const PREFIX = '$SYS/broker/'
const LOAD_MINUTES = [1, 5, 15]

export class Statistics {
  /** Totals since startup. Other parts of the MQTT server increment them directly. */
  readonly counts: LinkCounts & { dropped: number; sockets: number; connections: number } = {
    bytesReceived: 0,
    bytesSent: 0,
    packetsReceived: 0,
    packetsSent: 0,
    messagesReceived: 0,
    messagesSent: 0,
    payloadBytesReceived: 0,
    payloadBytesSent: 0,
    dropped: 0,
    sockets: 0,
    connections: 0,
  }
  readonly #options: StatisticsOptions
  readonly #startedAt: number
  /**
   * For each load statistic, its count at the last interval and the moving averages of its
   * per-minute rate.
   */
  readonly #loads = new Map<string, { count: number; readonly averages: number[] }>()
  #published: ReadonlyMap<string, string> = new Map()
  #maxClients = 0
  #alarm: Alarm

  constructor(options: StatisticsOptions) {
    this.#options = options
    this.#startedAt = options.clock.monotonic()
    this.#alarm = this.#schedulePublish()
    for (const name of Object.keys(this.#loadCounts())) {
      this.#loads.set(name, { count: 0, averages: LOAD_MINUTES.map(() => 0) })
    }
  }

  /** Records a new connection. `clients` is the number of clients that are now connected. */
  connected(clients: number): void {
    this.counts.connections++
    this.#maxClients = Math.max(this.#maxClients, clients)
  }

  /** Returns the current values that match the filter of a new subscription. */
  replay(filter: string): RetainedReplay {
    const levels = filter.split('/')
    const left = this.#values()
    for (const topic of left.keys()) {
      if (matchTopic(levels, topic.split('/')) === undefined) left.delete(topic)
    }
    const take = (topic: string | undefined): OutgoingMessage | undefined => {
      const value = topic === undefined ? undefined : left.get(topic)
      if (value === undefined) return undefined
      left.delete(topic!)
      return messageOf(topic!, value)
    }
    return { take: ({ topic }) => take(topic), next: () => take(left.keys().next().value) }
  }

  close(): void {
    this.#alarm.cancel()
  }

  #schedulePublish(): Alarm {
    const { clock } = this.#options
    return clock.at(clock.monotonic() + PUBLISH_MS, () => {
      this.#alarm = this.#schedulePublish()
      this.#average()
      this.#publish()
    })
  }

  #loadCounts(): Record<string, number> {
    const { counts } = this
    return {
      'bytes/received': counts.bytesReceived,
      'bytes/sent': counts.bytesSent,
      'messages/received': counts.packetsReceived,
      'messages/sent': counts.packetsSent,
      'publish/received': counts.messagesReceived,
      'publish/sent': counts.messagesSent,
      'publish/dropped': counts.dropped,
      sockets: counts.sockets,
      connections: counts.connections,
    }
  }

  #average(): void {
    for (const [name, count] of Object.entries(this.#loadCounts())) {
      const load = this.#loads.get(name)!
      const perMinute = ((count - load.count) * 60_000) / PUBLISH_MS
      load.count = count
      for (const [index, minutes] of LOAD_MINUTES.entries()) {
        const kept = Math.exp(-PUBLISH_MS / (minutes * 60_000))
        load.averages[index] = perMinute + kept * (load.averages[index]! - perMinute)
      }
    }
  }

  #publish(): void {
    const values = this.#values()
    for (const [topic, value] of values) {
      if (this.#published.get(topic) === value) continue
      const found = Map.groupBy(
        this.#options.subscriptions.match(topic).keys(),
        (one) => one.subscriber,
      )
      for (const [subscriber, matching] of found)
        subscriber.offer(messageOf(topic, value), matching)
    }
    this.#published = values
  }

  #values(): Map<string, string> {
    const { clock, version } = this.#options
    const { counts } = this
    const census = this.#options.census()
    const values: Record<string, string | number> = {
      version,
      uptime: `${Math.floor((clock.monotonic() - this.#startedAt) / 1000)} seconds`,
      'clients/connected': census.connected,
      'clients/active': census.connected,
      'clients/disconnected': census.disconnected,
      'clients/inactive': census.disconnected,
      'clients/total': census.connected + census.disconnected,
      'clients/maximum': this.#maxClients,
      'clients/expired': census.expired,
      'subscriptions/count': census.subscriptions,
      'shared_subscriptions/count': census.sharedSubscriptions,
      'retained messages/count': census.retained,
      'bytes/received': counts.bytesReceived,
      'bytes/sent': counts.bytesSent,
      'messages/received': counts.packetsReceived,
      'messages/sent': counts.packetsSent,
      'publish/messages/received': counts.messagesReceived,
      'publish/messages/sent': counts.messagesSent,
      'publish/messages/dropped': counts.dropped,
      'publish/bytes/received': counts.payloadBytesReceived,
      'publish/bytes/sent': counts.payloadBytesSent,
    }
    for (const [name, { averages }] of this.#loads) {
      for (const [index, minutes] of LOAD_MINUTES.entries()) {
        values[`load/${name}/${minutes}min`] = averages[index]!.toFixed(2)
      }
    }
    return new Map(Object.entries(values).map(([name, value]) => [PREFIX + name, String(value)]))
  }
}

/**
 * Builds a statistics message. It uses QoS 0, so that statistics do not pile up in disconnected
 * sessions.
 */
function messageOf(topic: string, value: string): OutgoingMessage {
  const content = { topic, payload: Buffer.from(value), properties: NO_PROPERTIES, timestamp: 0 }
  const origin = { kafkaTopic: null, isForged: false, source: null, offset: -1 }
  return { ...content, ...origin, qos: 0, isRetained: true }
}
