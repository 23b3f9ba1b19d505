// Creates the groups that consume the simulation's main topic, one for each group protocol.
import { randomOf } from '../../base/random.ts'
import type { GroupEnvironment } from './clients/member-pool.ts'
import type { StoredRecord } from './checks/log-check.ts'
import { SimulatedReaders } from './clients/readers.ts'
import { SimulatedShareGroup } from './simulated-share-group.ts'
import { SimulatedStreamsGroup } from './simulated-streams-group.ts'
import { SESSION_TIMEOUT_MS, shareRulesOf } from './simulation-settings.ts'

export const SHARE_GROUP = 'sharers'

export interface SimulatedGroup {
  readonly group: string
  /** Makes a member join, leave or crash. */
  act(): void
  addMember?(): void
  /**
   * Removes the members' processing delays. Otherwise they would keep writing state for minutes.
   */
  hurry?(): void
  /** Makes the members finish the remaining work. */
  finish(): void
  /**
   * Given the topic's records, describes the remaining work, or returns undefined if there is none.
   */
  missing(partitions: readonly (readonly StoredRecord[])[]): string | undefined
}

export interface SimulatedGroupsOptions extends Omit<GroupEnvironment, 'random' | 'firstId'> {
  readonly seed: number
  readonly topic: string
  readonly partitions: number
}

export const GROUP_TYPES = ['classic', 'consumer', 'share', 'streams'] as const
export type GroupType = (typeof GROUP_TYPES)[number]

export function simulatedGroups(options: SimulatedGroupsOptions): readonly SimulatedGroup[] {
  return GROUP_TYPES.map((type) => simulatedGroup(type, options))
}

export function simulatedGroup(type: GroupType, options: SimulatedGroupsOptions): SimulatedGroup {
  const { seed } = options
  const environment = (group: string, firstId: number) => {
    return { ...options, group, firstId, random: randomOf(seed, group) }
  }
  const sessionTimeoutMs = SESSION_TIMEOUT_MS
  switch (type) {
    case 'classic':
      return new SimulatedReaders({ ...environment('readers', 1000), protocol: type })
    case 'consumer':
      return new SimulatedReaders({
        ...environment('readers-of-the-consumer-protocol', 2000),
        protocol: type,
      })
    case 'share':
      return new SimulatedShareGroup({
        ...environment(SHARE_GROUP, 3000),
        rules: shareRulesOf(seed),
      })
    case 'streams':
      return new SimulatedStreamsGroup({ ...environment('streams', 4000), sessionTimeoutMs })
  }
}
