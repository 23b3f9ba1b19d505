// The group coordinator's configuration for one metadata image, like Apache Kafka's
// GroupCoordinatorConfig and GroupConfigManager. Plain settings are looked up by their Kafka keys.
// Derived values have their own fields.
import type { BrokerGroupConfig, GroupConfig } from '../../../config/group.ts'

export interface GroupCoordinatorConfig {
  readonly broker: BrokerGroupConfig
  /** Returns a group's configuration, with the broker's values as defaults. */
  of(groupId: string): GroupConfig
  /**
   * The maximum size of the batch that one coordinator operation writes, which is max.message.bytes
   * of __consumer_offsets.
   */
  readonly maxBatchBytes: number
  /**
   * Whether ghost eviction is in effect. It requires a single broker, and
   * samsa.group.ghost.eviction set to `on`, or to `auto` with the development profile.
   */
  readonly ghostEviction: boolean
  /** Whether the group's heartbeat interval comes from the profile, and not from the user. */
  hasProfileInterval(type: 'consumer' | 'share' | 'streams', groupId: string): boolean
  /**
   * The entries of group.consumer.assignors that Samsa implements, or all built-in assignors if
   * there are none. The first one is the default.
   */
  readonly consumerAssignors: readonly string[]
}

/**
 * Returns whether the session timeout is in the allowed range. As in Apache Kafka, this is checked
 * before the shard is looked up.
 */
export function allowsSessionTimeout(
  { broker }: GroupCoordinatorConfig,
  sessionTimeoutMs: number,
): boolean {
  return (
    sessionTimeoutMs >= broker['group.min.session.timeout.ms'] &&
    sessionTimeoutMs <= broker['group.max.session.timeout.ms']
  )
}

/**
 * Returns whether group.consumer.migration.policy allows a non-empty group to change from classic
 * to consumer (UPGRADE) or back (DOWNGRADE).
 */
export function mayMigrate(
  { broker }: GroupCoordinatorConfig,
  direction: 'UPGRADE' | 'DOWNGRADE',
): boolean {
  const policy = broker['group.consumer.migration.policy'].toUpperCase()
  return policy === direction || policy === 'BIDIRECTIONAL'
}
