// What a client gets of the subscriptions that it asks for, and the code that tells it so.
import type { Appearances } from './appearances.ts'
import type { TopicRights } from './guard.ts'
import type { SubscriptionOptions } from './inbox.ts'
import { MAX_SUBSCRIPTIONS } from './limits.ts'
import type { SubscribePacket } from './packets.ts'
import { REASONS } from './reasons.ts'
import type { Session } from './session.ts'
import { invalidSubscription, isOfSystem, isShared, withoutShare } from './topic-filter.ts'

export interface Grant extends SubscriptionOptions {
  /** Retained messages are sent: 0 always, 1 if the subscription is new, 2 never. */
  readonly retainHandling: number
}

export interface Grants {
  /** By filter. */
  readonly granted: ReadonlyMap<string, Grant>
  /** For each filter of the packet its QoS, or a reason code of MQTT 5. */
  readonly codes: readonly number[]
}

export interface GrantOptions {
  readonly appearances: Appearances
  /** The client has set the bridge flag in CONNECT, as Mosquitto does before MQTT 5. Its
   * subscriptions have No Local and Retain As Published. */
  readonly isBridge: boolean
  /** Called for each rejected filter. */
  readonly refused: (filter: string, why: string) => void
}

export function grantsOf(
  packet: SubscribePacket,
  session: Session,
  { appearances, isBridge, refused }: GrantOptions,
): Grants {
  const granted = new Map<string, Grant>()
  const id = packet.ofFive?.subscriptionIds?.[0] ?? 0
  const codes = packet.subscriptions.map(({ topic: filter, qos, nl, rap, rh }) => {
    const refuse = (code: number, why: string): number => {
      refused(filter, why)
      return code
    }
    const wrong = invalidSubscription(filter)
    if (wrong !== undefined) return refuse(REASONS.TOPIC_FILTER_INVALID, wrong)
    const isKnown = session.subscriptions.has(filter) || granted.has(filter)
    if (!isKnown && session.subscriptions.size + granted.size >= MAX_SUBSCRIPTIONS) {
      return refuse(REASONS.QUOTA_EXCEEDED, `it has ${MAX_SUBSCRIPTIONS} already`)
    }
    if (!mayRead(withoutShare(filter), session.rights, appearances)) {
      return refuse(REASONS.NOT_AUTHORIZED, 'it may not read it')
    }
    const noLocal = nl ?? (isBridge && !isShared(filter))
    const options = { noLocal, retainAsPublished: rap ?? isBridge }
    granted.set(filter, { ...options, qos, id, retainHandling: rh ?? 0 })
    return qos
  })
  return { granted, codes }
}

function mayRead(filter: string, rights: TopicRights, appearances: Appearances): boolean {
  if (isOfSystem(filter)) return rights.maySeeStatistics?.() ?? true
  // With a wildcard each record is looked at when it comes.
  if (/[+#]/.test(filter)) return true
  return appearances.topicsBehind(filter).some((topic) => rights.mayRead(topic))
}
