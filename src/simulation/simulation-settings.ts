// The broker settings for a simulation run. They vary with the seed. Full runs use short intervals,
// so that events that take a long time on a real cluster happen within a run.
import { KAFKA_RELEASE } from '../../base/kafka-version.ts'
import { randomBelow, randomOf } from '../../base/random.ts'
import type { ShareRules } from './checks/share-ledger.ts'

export const SESSION_TIMEOUT_MS = 6000
export const HEARTBEAT_MS = 2000

/**
 * Returns the settings for a full run. `release` is the Apache Kafka release whose feature levels
 * the cluster starts with.
 */
export function settingsOf(seed: number, release: string): string[] {
  const random = randomOf(seed, 'settings')
  return [
    'offsets.topic.num.partitions=2',
    'transaction.state.log.num.partitions=2',
    'share.coordinator.state.topic.num.partitions=2',
    'min.insync.replicas=2',
    `samsa.release.version=${release}`,
    `log.cleaner.backoff.ms=${500 + randomBelow(random, 3000)}`,
    // Frequent preferred leader elections move leadership while both the old and the new leader are
    // alive.
    `leader.imbalance.check.interval.seconds=${seed % 2 === 0 ? 5 : 300}`,
    `controller.quorum.retry.backoff.ms=${20 + randomBelow(random, 80)}`,
    `replica.fetch.wait.max.ms=${300 + randomBelow(random, 1500)}`,
    `broker.session.timeout.ms=${3000 + randomBelow(random, 6000)}`,
    `broker.heartbeat.interval.ms=${500 + randomBelow(random, 1500)}`,
    `replica.lag.time.max.ms=${2000 + randomBelow(random, 8000)}`,
    `controller.quorum.fetch.snapshot.max.bytes=${randomBelow(random, 2) === 0 ? 300 : 1_000_000}`,
    `metadata.log.max.record.bytes.between.snapshots=${randomBelow(random, 2) === 0 ? 3000 : 20_000_000}`,
    ...['consumer', 'share', 'streams'].flatMap(sessionsOf),
    ...shareSettings(seed),
  ]
}

/**
 * Returns the settings for a short run. They use long intervals, because messages between idle
 * nodes account for most of its CPU time.
 */
export function shortSettingsOf(seed: number, nodes: number): string[] {
  const replicas = Math.min(3, nodes)
  const inSync = Math.min(2, nodes)
  return [
    ...settingsOf(seed, KAFKA_RELEASE),
    'offsets.topic.num.partitions=1',
    `offsets.topic.replication.factor=${replicas}`,
    'transaction.state.log.num.partitions=1',
    `transaction.state.log.replication.factor=${replicas}`,
    `transaction.state.log.min.isr=${inSync}`,
    'share.coordinator.state.topic.num.partitions=1',
    `share.coordinator.state.topic.replication.factor=${replicas}`,
    `share.coordinator.state.topic.min.isr=${inSync}`,
    `min.insync.replicas=${inSync}`,
    'log.cleaner.backoff.ms=15000',
    'replica.fetch.wait.max.ms=5000',
    'replica.lag.time.max.ms=8000',
    'broker.heartbeat.interval.ms=2000',
    'broker.session.timeout.ms=5000',
    'metadata.log.max.record.bytes.between.snapshots=20000000',
  ]
}

/** Gives a newer group protocol the same short session timeout that the classic members use. */
function sessionsOf(protocol: string): string[] {
  return [
    `group.${protocol}.min.session.timeout.ms=${SESSION_TIMEOUT_MS}`,
    `group.${protocol}.session.timeout.ms=${SESSION_TIMEOUT_MS}`,
    `group.${protocol}.min.heartbeat.interval.ms=${HEARTBEAT_MS}`,
    `group.${protocol}.heartbeat.interval.ms=${HEARTBEAT_MS}`,
  ]
}

export function shareRulesOf(seed: number): ShareRules {
  const random = randomOf(seed, 'rules of share groups')
  const lockMs = 1000 + randomBelow(random, 4000)
  const deliveryCountLimit = 2 + randomBelow(random, 5)
  const onlyCommitted = randomBelow(random, 2) === 0
  return { lockMs, deliveryCountLimit, onlyCommitted, beginsAtEnd: randomBelow(random, 3) === 0 }
}

/** Returns the group-level configuration of the share group. */
export function shareGroupSettings(seed: number): Readonly<Record<string, string>> {
  const { onlyCommitted, beginsAtEnd } = shareRulesOf(seed)
  return {
    'share.auto.offset.reset': beginsAtEnd ? 'latest' : 'earliest',
    'share.isolation.level': onlyCommitted ? 'read_committed' : 'read_uncommitted',
  }
}

function shareSettings(seed: number): string[] {
  const { lockMs, deliveryCountLimit } = shareRulesOf(seed)
  const random = randomOf(seed, 'settings of share groups')
  return [
    'group.share.min.record.lock.duration.ms=1000',
    `group.share.record.lock.duration.ms=${lockMs}`,
    `group.share.delivery.count.limit=${deliveryCountLimit}`,
    'group.share.initialize.retry.interval.ms=2000',
    // Some runs write mostly snapshots of the share state, and others mostly incremental updates.
    `share.coordinator.snapshot.update.records.per.snapshot=${randomBelow(random, 2) === 0 ? 3 : 500}`,
    `share.coordinator.state.topic.prune.interval.ms=${1000 + randomBelow(random, 10_000)}`,
    `group.streams.num.standby.replicas=${randomBelow(random, 2)}`,
  ]
}
