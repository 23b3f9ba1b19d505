// The settings that groups obey, as they are under one metadata image. Keys have Kafka's names; a
// field of its own is for what has to be worked out from several sources, or once.
import type { BrokerGroupConfig, GroupConfig } from '../../../config/group.ts'

export interface GroupSettings {
  readonly broker: BrokerGroupConfig
  /** The keys of a group, with the broker's values where it has none. */
  of(groupId: string): GroupConfig
  /** Most bytes of one decision's records: max.message.bytes of __consumer_offsets. */
  readonly maxBatchBytes: number
  /** samsa.group.ghost.eviction: false with more than one broker, or by the profile. */
  readonly ghostEviction: boolean
  /** Those of group.consumer.assignors that exist here, the default one first. */
  readonly consumerAssignors: readonly string[]
}

/** Asked before the shard is even looked for, as Kafka does. */
export function allowsSessionTimeout({ broker }: GroupSettings, sessionTimeoutMs: number): boolean {
  return (
    sessionTimeoutMs >= broker['group.min.session.timeout.ms'] &&
    sessionTimeoutMs <= broker['group.max.session.timeout.ms']
  )
}

/** Whether a running classic group may become a consumer group (UPGRADE), or the way back. */
export function mayMigrate({ broker }: GroupSettings, way: 'UPGRADE' | 'DOWNGRADE'): boolean {
  const policy = broker['group.consumer.migration.policy'].toUpperCase()
  return policy === way || policy === 'BIDIRECTIONAL'
}
