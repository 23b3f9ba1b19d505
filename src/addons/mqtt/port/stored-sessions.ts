// The stored format of persistent sessions. It contains offsets, but no messages. The keys are:
//
//   session/CLIENT-ID   the user, host, subscriptions and `owed`, which is the offset of the
//                       first unacknowledged message in each channel and partition that has one
//   share/FILTER        `owed` and `since` of a shared subscription with a persistent member
//   topic/NAME          the position of each channel in the topic. A session has received all
//                       earlier records, except those from its `owed` offsets on
//   used-routes         the routes of the run that saved these positions
//
// Keys are written in this order, so a crash between two writes can repeat messages but cannot lose
// any.
//
// Up to 0.10.0, a topic had one position, and offsets named no channel. They apply to all channels.
// Records without a route were delivered on kafka/NAME, which counts as a removed route.
import type { Channel, Offsets } from './channel.ts'
import type { PartitionOffsets, FeedPartition, SubscriptionOptions } from './inbox.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import type { Qos } from '../protocol/publish.ts'
import type { Progress } from './topic-feed.ts'
import type { StoredRoutes } from './topic-mapper.ts'

export const SESSION_KEY = 'session/'
export const SHARE_KEY = 'share/'
export const TOPIC_KEY = 'topic/'
export const ROUTES_KEY = 'used-routes'
const KAFKA_PREFIX = 'kafka/'

export type StoredOffsets = readonly (readonly [
  topic: string,
  partition: number,
  offset: number,
  channel?: string,
])[]

interface StoredSubscription extends Partial<SubscriptionOptions> {
  readonly filter: string
  readonly qos: Qos
  readonly since: StoredOffsets
}

export interface StoredSession {
  readonly user: string
  /** The client address of the last connection. */
  readonly host?: string | undefined
  readonly subscriptions: readonly StoredSubscription[]
  readonly owed: StoredOffsets
  /** Omitted if the session never expires. */
  readonly expirySeconds?: number
  /**
   * The time of the disconnect. Omitted if the client was connected or the session never expires.
   */
  readonly leftAt?: number
  /**
   * The packet identifiers of the client's QoS 2 messages that are in Kafka and await PUBREL. Only
   * a clean stop saves them, because an outdated identifier would make a new message a duplicate.
   */
  readonly unreleased?: readonly number[]
}

export function toStoredOffsets(offsets: PartitionOffsets): StoredOffsets {
  return [...offsets]
    .filter(([source]) => !source.isGone)
    .map(([{ topic, partition, channel }, offset]) => [topic, partition, offset, channel.name])
}

/** `filters` are those of the subscriber that the offsets belong to. */
export function fromStoredOffsets(
  stored: StoredOffsets,
  filters: readonly string[],
  channelsOf: (topic: string) => readonly Channel[],
): Map<FeedPartition, number> {
  // A wildcard alone did not ask for the records that have no route.
  const isAskedFor = ({ isRemoved }: Channel): boolean =>
    !isRemoved || filters.some((filter) => filter.startsWith(KAFKA_PREFIX))
  const offsets = new Map<FeedPartition, number>()
  for (const [topic, partition, offset, name] of stored) {
    for (const channel of channelsOf(topic)) {
      if (name === undefined ? !isAskedFor(channel) : name !== channel.name) continue
      const source = channel.source(partition)
      // An offset ahead of a running route belongs to an earlier topic with the same name.
      offsets.set(source, channel.wasRemoved ? offset : Math.min(offset, source.next))
    }
  }
  return offsets
}

/**
 * Parses a `topic/` value. Returns undefined if it does not have the expected format. `routesNow`
 * are the topic's outbound routes.
 */
export function readProgress(
  text: string,
  topic: string,
  routesNow: readonly OutwardRoute[],
): Progress | undefined {
  const found = fieldsOf(text)
  const { topicId, offsets, routes: retaining, channels, earlier = [] } = found
  if (typeof topicId !== 'string') return undefined
  if (isListOf(channels, isChannel) && isListOf(earlier, isRoutes))
    return found as unknown as Progress
  if (!isOffsets(offsets)) return undefined
  // `routes` lists the routes that have retained the earlier records. It is missing up to 0.3.0.
  const routes = routesNow.map(({ name, mapping }) =>
    Array.isArray(retaining) && !retaining.includes(name) ? mapping : name,
  )
  const unrouted = `${KAFKA_PREFIX}${topic} <= ${topic}`
  const isRouted = routesNow.some(({ mapping }) => mapping === unrouted)
  const removed = isRouted ? [] : [{ route: unrouted, offsets, until: offsets }]
  const running = [undefined, ...routes].map((route) => ({ route, offsets }))
  return { topicId, channels: [...running, ...removed] }
}

/** Parses the `used-routes` value. Returns undefined if it does not have the expected format. */
export function readRoutes(text: string): StoredRoutes | undefined {
  const found = fieldsOf(text)
  return isRoutes(found) ? found : undefined
}

/** Parses a `session/` value. Returns undefined if it does not have the expected format. */
export function readSession(text: string): StoredSession | undefined {
  const found = fieldsOf(text)
  const { user, host = '', subscriptions, owed, expirySeconds = 0, leftAt = 0 } = found
  if (!isListOf(found['unreleased'] ?? [], isCount)) return undefined
  if (!isCount(expirySeconds) || typeof leftAt !== 'number' || typeof host !== 'string')
    return undefined
  if (typeof user !== 'string' || !isStoredOffsets(owed) || !Array.isArray(subscriptions)) {
    return undefined
  }
  const areValid = subscriptions.every((subscription: Record<string, unknown> | null) => {
    const { filter, qos, since, id = 0 } = subscription ?? {}
    const isQos = qos === 0 || qos === 1 || qos === 2
    return typeof filter === 'string' && isQos && isStoredOffsets(since) && isCount(id)
  })
  return areValid ? (found as unknown as StoredSession) : undefined
}

/** Parses a `share/` value. Returns undefined if it does not have the expected format. */
export function readShare(text: string): Record<'owed' | 'since', StoredOffsets> | undefined {
  const { owed, since = [] } = fieldsOf(text)
  return isStoredOffsets(owed) && isStoredOffsets(since) ? { owed, since } : undefined
}

function fieldsOf(text: string): Record<string, unknown> {
  try {
    return (JSON.parse(text) as Record<string, unknown> | null) ?? {}
  } catch {
    return {}
  }
}

function isStoredOffsets(value: unknown): value is StoredOffsets {
  const isPlace = (one: unknown): boolean =>
    Array.isArray(one) && typeof one[0] === 'string' && isCount(one[1]) && isCount(one[2])
  return isListOf(value, isPlace)
}

function isOffsets(value: unknown): value is Offsets {
  const isOffset = ([at, offset]: [string, unknown]): boolean => /^\d+$/.test(at) && isCount(offset)
  return typeof value === 'object' && value !== null && Object.entries(value).every(isOffset)
}

function isRoutes(value: unknown): value is StoredRoutes {
  const { routes, deadLetterTopic } = (value ?? {}) as Record<string, unknown>
  return isListOf(routes, (text) => typeof text === 'string') && typeof deadLetterTopic === 'string'
}

function isChannel(value: unknown): boolean {
  const { route = '', offsets, until = {} } = (value ?? {}) as Record<string, unknown>
  return typeof route === 'string' && isOffsets(offsets) && isOffsets(until)
}

function isListOf(value: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(isItem)
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
