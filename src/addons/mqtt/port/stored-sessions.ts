// The stored format of persistent sessions. It contains offsets, but no messages. The keys are:
//
//   session/CLIENT-ID   the user, host, subscriptions and `owed`, which is the offset of the
//                       first unacknowledged message in each partition that has one
//   share/FILTER        `owed` of a shared subscription with a persistent member
//   topic/NAME          the feed's position in the topic. A session has received all earlier
//                       records, except those from its `owed` offsets on
//
// The topic keys sort last, so a crash between two writes can repeat messages but cannot lose any.
import type { TopicPartition } from '../../../client/index.ts'
import type { Progress } from './feed.ts'
import type { PartitionOffsets, FeedPartition, SubscriptionOptions } from './inbox.ts'
import type { Qos } from '../protocol/publish.ts'

export const SESSION_KEY = 'session/'
export const SHARE_KEY = 'share/'
export const TOPIC_KEY = 'topic/'

export type StoredOffsets = readonly (readonly [topic: string, partition: number, offset: number])[]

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
}

export function toStoredOffsets(offsets: PartitionOffsets): StoredOffsets {
  return [...offsets]
    .filter(([source]) => !source.isGone)
    .map(([{ topic, partition }, offset]) => [topic, partition, offset])
}

export function fromStoredOffsets(
  stored: StoredOffsets,
  sourceOf: (partition: TopicPartition) => FeedPartition | undefined,
): Map<FeedPartition, number> {
  const offsets = new Map<FeedPartition, number>()
  for (const [topic, partition, offset] of stored) {
    const source = sourceOf({ topic, partition })
    // An offset ahead of the feed belongs to an earlier topic with the same name.
    if (source !== undefined) offsets.set(source, Math.min(offset, source.next))
  }
  return offsets
}

/** Parses a `topic/` value. Returns undefined if it does not have the expected format. */
export function readProgress(text: string): Progress | undefined {
  const { topicId, offsets, routes, routesHash } = fieldsOf(text)
  if (typeof topicId !== 'string' || typeof offsets !== 'object' || !offsets) return undefined
  const isOffset = ([at, offset]: [string, unknown]): boolean => /^\d+$/.test(at) && isCount(offset)
  if (!Object.entries(offsets).every(isOffset)) return undefined
  const names = Array.isArray(routes) ? routes.map(String) : undefined
  const hash = typeof routesHash === 'string' ? routesHash : undefined
  return { topicId, offsets: offsets as Progress['offsets'], routes: names, routesHash: hash }
}

/** Parses a `session/` value. Returns undefined if it does not have the expected format. */
export function readSession(text: string): StoredSession | undefined {
  const found = fieldsOf(text)
  const { user, host = '', subscriptions, owed, expirySeconds = 0, leftAt = 0 } = found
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
export function readShare(text: string): StoredOffsets | undefined {
  const { owed } = fieldsOf(text)
  return isStoredOffsets(owed) ? owed : undefined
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
  return Array.isArray(value) && value.every(isPlace)
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
