// Chooses the heartbeat interval for a response. The development profile's short interval speeds up
// every handover, but two clients also use the interval as a timeout: librdkafka for each heartbeat
// request, and Kafka Streams for a missing source topic. They get Apache Kafka's interval instead.
import type { ProtocolType } from '../records.ts'
import type { GroupContext } from '../shard-state.ts'

const KAFKA_INTERVAL_MS = 5000
const KEYS = {
  consumer: 'consumer.heartbeat.interval.ms',
  share: 'share.heartbeat.interval.ms',
  streams: 'streams.heartbeat.interval.ms',
} as const

export function heartbeatInterval(
  context: GroupContext,
  { type, groupId }: { readonly type: ProtocolType; readonly groupId: string },
  isUsedAsTimeout: boolean,
): number {
  const { settings } = context.environment.image
  const config = settings.of(groupId)
  const intervalMs = config[KEYS[type]]
  if (!isUsedAsTimeout || !settings.hasProfileInterval(type, groupId)) return intervalMs
  const thirdOfSession = Math.floor(config[`${type}.session.timeout.ms`] / 3)
  return Math.max(intervalMs, Math.min(KAFKA_INTERVAL_MS, thirdOfSession))
}
