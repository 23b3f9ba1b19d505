// Finds the work of a test that no running consumer group accounts for, because its consumer has
// crashed or has not started yet.
import { getOrCreate } from '../../../base/maps.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../../addons/mqtt/own-topics.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { Delivery, Journal, Write } from '../clients/journal.ts'

/** The offset after the last record that was delivered, by `formatTopicPartition`. */
export type Received = ReadonlyMap<string, number>

/** Returns what each group has received since this time. */
export function receivedByGroups(journal: Journal, since: number): Map<string, Received> {
  const byGroup = new Map<string, Delivery[]>()
  for (const delivery of journal.deliveries) {
    if (delivery.at < since) continue
    for (const group of groupsOf(delivery.reader))
      getOrCreate(byGroup, group, () => []).push(delivery)
  }
  return new Map(Array.from(byGroup, ([group, deliveries]) => [group, endsOf(deliveries)]))
}

/**
 * Returns the first write of the test since this time that no client has received. If groups have
 * received records, the application has started, and only their subscribed topics count.
 */
export function firstUnread(
  journal: Journal,
  since: number,
  topicsOf: (group: string) => ReadonlySet<string>,
): Write | undefined {
  const deliveries = journal.deliveries.filter(({ at }) => at >= since)
  const received = endsOf(deliveries)
  // Once a client has received records, a write may be its output, which needs no reader.
  const outputsFrom = deliveries[0]?.at ?? Infinity
  const groups = new Set(deliveries.flatMap(({ reader }) => groupsOf(reader)))
  const groupTopics = new Set([...groups].flatMap((group) => [...topicsOf(group)]))
  const isInput = ({ at, clientId, topic }: Write): boolean =>
    at >= since &&
    (clientId === FIXTURE_CLIENT_ID || at < outputsFrom) &&
    (groupTopics.size === 0 || groupTopics.has(topic))
  const isRead = (write: Write): boolean =>
    journal.mqttTopics.has(write.topic) ||
    (received.get(formatTopicPartition(write)) ?? 0) >= write.offset + write.count
  return journal.writes.find((write) => isInput(write) && isForConsumers(write) && !isRead(write))
}

/** Groups with the same client ID cannot be told apart. An open connection is a running one's. */
function groupsOf({ group, peer, claims }: Delivery['reader']): string[] {
  if (group !== undefined) return [group]
  return peer.isOpen ? [] : claims.map(({ by }) => by.group)
}

function isForConsumers({ topic, error, transaction }: Write): boolean {
  if (error !== undefined || (transaction?.end ?? 'committed') !== 'committed') return false
  return !['_schemas', RETAINED_TOPIC, SESSIONS_TOPIC].includes(topic)
}

function endsOf(deliveries: readonly Delivery[]): Received {
  const ends = new Map<string, number>()
  for (const { reader, to } of deliveries) {
    const { topic, index: partition } = reader.partition
    const key = formatTopicPartition({ topic, partition })
    ends.set(key, Math.max(ends.get(key) ?? 0, to))
  }
  return ends
}
