// Offers a record to each subscriber with a matching filter, once per subscriber. Used both for new
// records and for records that are reread.
import { append } from '../../../../base/maps.ts'
import { copyUnpooled } from '../../../../base/unpooled.ts'
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { headerText, propertiesOf, PUBLISHER_HEADER, RETAINED } from '../headers.ts'
import type { OutgoingMessage, FeedPartition, Subscriber, Subscription } from './inbox.ts'
import type { SubscriptionTree } from './subscription-tree.ts'

export interface FanoutContext {
  readonly subscriptions: SubscriptionTree<Subscription>
  /** Called with the MQTT topic of each client's message that has a subscriber. */
  readonly offered: (topic: string) => void
}

/**
 * Offers a record to the subscribers of a channel. If `rereaders` is given, only those subscribers
 * receive it, each starting at its own offset.
 */
export function offerRecord(
  { subscriptions, offered }: FanoutContext,
  source: FeedPartition,
  record: DecodedRecord,
  rereaders?: ReadonlyMap<Subscriber, number>,
): void {
  const mapped = source.channel.map(record, source.partition)
  if (mapped === undefined || source.channel.isSkipped(source.partition, record.offset)) return
  const { topic, qos, headers, isForged } = mapped
  const { offset, timestamp } = record
  const isOld = offset < source.liveFrom
  const found = new Map<Subscriber, Subscription[]>()
  for (const subscription of subscriptions.match(topic).keys()) {
    const { subscriber, since, isRestored } = subscription
    if ((isOld && !isRestored) || offset < (since.get(source) ?? 0)) continue
    // QoS 0 means at most once, and this record may already have been sent.
    if ((isOld || rereaders) && (qos === 0 || subscription.qos === 0)) continue
    if (rereaders && offset < (rereaders.get(subscriber) ?? Infinity)) continue
    append(found, subscriber, subscription)
  }
  if (found.size === 0) return
  const { route } = source.channel
  if (route === null && !isOld) offered(topic)
  const message: OutgoingMessage = {
    topic,
    // Copy the value, because a queued view would keep the whole fetch response in memory.
    payload: copyUnpooled(record.value ?? ''),
    qos,
    isRetained: route?.retain ?? headers.some(({ key }) => key === RETAINED.key),
    properties: propertiesOf(headers),
    timestamp,
    publisher: route === null ? headerText(headers, PUBLISHER_HEADER) : undefined,
    kafkaTopic: source.topic,
    isForged,
    source,
    offset,
  }
  for (const [subscriber, matching] of found) subscriber.offer(message, matching)
}
