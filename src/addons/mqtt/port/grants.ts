// Decides which subscriptions of a SUBSCRIBE packet are granted, and computes the reason codes for
// SUBACK.
import type { TopicMapper } from './topic-mapper.ts'
import type { TopicPermissions } from './guard.ts'
import type { SubscriptionOptions } from './inbox.ts'
import { MAX_SUBSCRIPTIONS } from '../limits.ts'
import type { SubscribePacket } from '../protocol/packets.ts'
import { REASONS } from '../protocol/reasons.ts'
import type { Session } from './session.ts'
import {
  invalidSubscription,
  isSystemTopic,
  isShared,
  withoutShare,
} from '../protocol/topic-filter.ts'

export interface Grant extends SubscriptionOptions {
  /**
   * The Retain Handling option: 0 always sends retained messages, 1 sends them only for a new
   * subscription, and 2 never sends them.
   */
  readonly retainHandling: number
}

export interface Grants {
  /** The granted subscriptions, by topic filter. */
  readonly granted: ReadonlyMap<string, Grant>
  /** One entry for each filter in the packet: the granted QoS, or an MQTT 5 failure reason code. */
  readonly codes: readonly number[]
}

export interface GrantOptions {
  readonly topicMapper: TopicMapper
  /** The client has set the bridge flag in CONNECT, as Mosquitto does before MQTT 5. Its
   * subscriptions have No Local and Retain As Published. */
  readonly isBridge: boolean
  /** Called for each rejected filter. */
  readonly rejected: (filter: string, why: string) => void
}

export function grantsOf(
  packet: SubscribePacket,
  session: Session,
  { topicMapper, isBridge, rejected }: GrantOptions,
): Grants {
  const granted = new Map<string, Grant>()
  const id = packet.ofFive?.subscriptionIds?.[0] ?? 0
  const codes = packet.subscriptions.map(({ topic: filter, qos, nl, rap, rh }) => {
    const reject = (code: number, why: string): number => {
      rejected(filter, why)
      return code
    }
    const wrong = invalidSubscription(filter)
    if (wrong !== undefined) return reject(REASONS.TOPIC_FILTER_INVALID, wrong)
    const isKnown = session.subscriptions.has(filter) || granted.has(filter)
    if (!isKnown && session.subscriptions.size + granted.size >= MAX_SUBSCRIPTIONS) {
      return reject(
        REASONS.QUOTA_EXCEEDED,
        `the client already has the maximum of ${MAX_SUBSCRIPTIONS} subscriptions`,
      )
    }
    if (!mayRead(withoutShare(filter), session.permissions, topicMapper)) {
      return reject(REASONS.NOT_AUTHORIZED, 'not authorized to read the topic')
    }
    const noLocal = nl ?? (isBridge && !isShared(filter))
    const options = { noLocal, retainAsPublished: rap ?? isBridge }
    granted.set(filter, { ...options, qos, id, retainHandling: rh ?? 0 })
    return qos
  })
  return { granted, codes }
}

function mayRead(filter: string, permissions: TopicPermissions, topicMapper: TopicMapper): boolean {
  if (isSystemTopic(filter)) return permissions.maySeeStatistics?.() ?? true
  // For a wildcard filter, each record is authorized when it is delivered.
  if (/[+#]/.test(filter)) return true
  return topicMapper.kafkaTopicsFor(filter).some((topic) => permissions.mayRead(topic))
}
