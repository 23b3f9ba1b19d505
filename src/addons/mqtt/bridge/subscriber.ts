// Sends the SUBSCRIBE packets of one connection, and repeats those that the MQTT broker rejects
// with a temporary reason code. Each filter has its own packet, because a packet has only one
// Subscription Identifier.
import { pushAll } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import { Backoff } from '../../../../base/retry.ts'
import type { PacketLink } from '../protocol/packet-link.ts'
import type { Properties } from '../protocol/properties.ts'
import { isFailure, reasonText } from '../protocol/reasons.ts'
import { isShared } from '../protocol/topic-filter.ts'
import { isTemporary } from './rejections.ts'

/** Values of the Retain Handling option of MQTT 5. */
export const ALL_RETAINED = 0
export const RETAINED_IF_NEW = 1
export const NO_RETAINED = 2

export interface Subscription {
  readonly filter: string
  readonly retainHandling: number
  /** Undefined if the broker does not support Subscription Identifiers. */
  readonly id: number | undefined
  /** The subscription to the same filter that must follow this one. */
  readonly replacement?: Subscription
}

export interface SubscriberOptions {
  readonly clock: Clock
  readonly link: PacketLink
  readonly isPacketIdInUse: (messageId: number) => boolean
  /** Called when the broker has accepted all subscriptions. */
  readonly subscribed: () => void
  /** Called when temporary rejections have lasted for a while. */
  readonly stalled: (reason: string) => void
  readonly failed: (what: string) => void
}

const MAX_PACKET_ID = 0xffff

export class Subscriber {
  readonly #options: SubscriberOptions
  readonly #backoff: Backoff
  /** The subscriptions that await their SUBACK, by packet identifier. */
  readonly #inFlight = new Map<number, Subscription>()
  /** Sent one at a time, so that each attempt can succeed under any rate limit. */
  readonly #repeats: Subscription[] = []
  #isRepeating = false
  #lastPacketId = 0

  constructor(options: SubscriberOptions) {
    this.#options = options
    const onOutage = ({ message }: Error): void => options.stalled(message)
    this.#backoff = new Backoff(options.clock, { onOutage })
  }

  subscribe(subscription: Subscription): void {
    this.#send(subscription)
    if (subscription.replacement !== undefined) this.#send(subscription.replacement)
  }

  /** Returns the oldest filter that awaits its SUBACK. */
  pendingFilter(): string | undefined {
    return this.#inFlight.values().next().value?.filter
  }

  /** Handles SUBACK. */
  responded(messageId: number, reasonCode: number, properties?: Properties): void {
    const { clock, link, subscribed, failed } = this.#options
    const subscription = this.#inFlight.get(messageId)
    if (subscription === undefined) return
    this.#inFlight.delete(messageId)
    const { filter } = subscription
    const reason = link.version === 5 ? ` with ${reasonText(reasonCode, properties)}` : ''
    const rejection = `rejected the subscription to ${filter}${reason}`
    if (reasonCode === 0)
      return failed(
        `grants only QoS 0 for ${filter}, so messages could be lost. Allow QoS 1 there.`,
      )
    if (isFailure(reasonCode) && !isTemporary(reasonCode)) return failed(`${rejection}.`)

    if (!isFailure(reasonCode)) {
      if (this.#isRepeating) this.#repeats.shift()
      this.#backoff.succeeded()
    } else if (!this.#isRepeating) pushAll(this.#repeats, repeatsOf(subscription))
    if (this.#inFlight.size > 0) return
    const [next] = this.#repeats
    if (next === undefined) return subscribed()
    this.#isRepeating = true
    const delayMs = isFailure(reasonCode) ? this.#backoff.failed(new Error(rejection)) : 0
    clock.at(clock.monotonic() + delayMs, () => {
      if (!link.isClosed()) this.#send(next)
    })
  }

  #send(subscription: Subscription): void {
    const { link, isPacketIdInUse, failed } = this.#options
    const { filter: topic, retainHandling: rh, id } = subscription
    // The messages that will be resent still have their identifiers [MQTT-2.2.1-3].
    do this.#lastPacketId = (this.#lastPacketId % MAX_PACKET_ID) + 1
    while (isPacketIdInUse(this.#lastPacketId))
    const messageId = this.#lastPacketId
    this.#inFlight.set(messageId, subscription)
    // Without Retain As Published, the broker clears the flag of live messages.
    const subscriptions = [{ topic, qos: 1 as const, nl: !isShared(topic), rap: true, rh }]
    const properties = id === undefined ? {} : { subscriptionIdentifier: id }
    const fits = link.sendIfFits({ cmd: 'subscribe', messageId, subscriptions, properties })
    if (!fits) failed(`has a maximum packet size that is too small to subscribe to ${topic}.`)
  }
}

function repeatsOf(rejected: Subscription): Subscription[] {
  if (rejected.replacement === undefined) return [rejected]
  // The broker may have accepted the replacement, so the subscription is no longer new.
  return [{ ...rejected, retainHandling: ALL_RETAINED }, rejected.replacement]
}
