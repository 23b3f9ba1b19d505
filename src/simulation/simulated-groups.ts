// The groups that read the topic of a simulation: one of each protocol.
import { randomOf } from '../../base/random.ts'
import type { GroupSurroundings } from './clients/crowd.ts'
import type { StoredRecord } from './checks/log-check.ts'
import { SimulatedReaders } from './clients/readers.ts'
import { SimulatedShareGroup } from './simulated-share-group.ts'
import { SimulatedStreamsGroup } from './simulated-streams-group.ts'
import { SESSION_TIMEOUT_MS, shareRulesOf } from './simulation-settings.ts'

export const SHARE_GROUP = 'sharers'

export interface SimulatedGroup {
  readonly group: string
  /** A member comes, leaves or crashes. */
  act(): void
  /** Its members take no more time: else they write down for minutes what they do. */
  hurry?(): void
  /** Its members do what is left to do. */
  finish(): void
  /** What is left to do, where these are the records of the topic. */
  missing(partitions: readonly (readonly StoredRecord[])[]): string | undefined
}

export interface SimulatedGroupsOptions extends Omit<GroupSurroundings, 'random' | 'firstId'> {
  readonly seed: number
  readonly topic: string
  readonly partitions: number
}

export function simulatedGroups(options: SimulatedGroupsOptions): readonly SimulatedGroup[] {
  const { seed } = options
  const around = (group: string, firstId: number) => {
    return { ...options, group, firstId, random: randomOf(seed, group) }
  }
  const sessionTimeoutMs = SESSION_TIMEOUT_MS
  return [
    new SimulatedReaders({ ...around('readers', 1000), protocol: 'classic' }),
    new SimulatedReaders({
      ...around('readers-of-the-consumer-protocol', 2000),
      protocol: 'consumer',
    }),
    new SimulatedShareGroup({ ...around(SHARE_GROUP, 3000), rules: shareRulesOf(seed) }),
    new SimulatedStreamsGroup({ ...around('streams', 4000), sessionTimeoutMs }),
  ]
}
