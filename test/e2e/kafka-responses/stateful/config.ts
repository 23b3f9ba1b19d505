// The broker configuration for stateful sequences. A response must depend only on the requests
// before it, so nothing expires during a run and no work is deferred.

/** Only detects a broker that hangs, so it is generous enough for an overloaded machine. */
export const TIMEOUT_MS = 180_000
/** The session, rebalance and transaction timeout, which no sequence reaches. */
export const DAY_MS = 86_400_000
/**
 * The base for record timestamps. It is recent enough for producers to survive a restart, and old
 * enough for a transaction marker to roll a segment under the default `segment.ms` of seven days.
 */
export const RECORD_TIME = (Math.floor(Date.now() / DAY_MS) - 10) * DAY_MS
export const COORDINATOR_PARTITIONS = 2

const MIB = 1024 * 1024

export const STATEFUL_CONFIG: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    'auto.create.topics.enable': false,
    'broker.session.timeout.ms': 60_000,
    'request.timeout.ms': TIMEOUT_MS,
    'offsets.commit.timeout.ms': TIMEOUT_MS,
    'connections.max.idle.ms': DAY_MS,
    'transaction.max.timeout.ms': DAY_MS,
    'group.consumer.session.timeout.ms': DAY_MS,
    'group.consumer.max.session.timeout.ms': DAY_MS,
    'offsets.retention.check.interval.ms': DAY_MS,
    'log.retention.check.interval.ms': DAY_MS,
    'producer.id.expiration.ms': 20 * DAY_MS,
    'max.incremental.fetch.session.cache.slots': 100_000,

    'group.consumer.assignors': 'range,uniform',
    'group.consumer.assignment.interval.ms': 0,
    'group.consumer.assignor.offload.enable': false,
    'group.coordinator.append.linger.ms': 0,

    // With small segments, the coordinators of a long run reload their state from compacted logs.
    'offsets.topic.num.partitions': COORDINATOR_PARTITIONS,
    'offsets.topic.segment.bytes': MIB,
    'transaction.state.log.num.partitions': COORDINATOR_PARTITIONS,
    'transaction.state.log.segment.bytes': MIB,
    'log.cleaner.backoff.ms': 200,
    'log.cleaner.dedupe.buffer.size': 2 * MIB,
    'log.index.size.max.bytes': 4096,
    'log.segment.delete.delay.ms': 1000,
  }).map(([key, value]) => [key, String(value)]),
)
