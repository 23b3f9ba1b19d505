// Elections and ISR changes of one partition, as the record that brings them about: the current
// leader stays while it is valid, then the first replica in the ISR, then, if the topic allows
// unclean elections, any live one. The last member of an ISR is never dropped: it holds the data,
// and does not lead while the log directory with its replica is gone. With eligible leader replicas
// an ISR can be empty; then one of those leads, and without any the last leader.
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { eligibleAfter, lastLeaderAfter, minInsyncOf } from './eligible-leaders.ts'
import {
  assignsDirectories,
  bumpsLeaderEpochOnShrink,
  keepsEligibleLeaders,
  metadataVersionOf,
  partitionRecordVersion,
} from './features.ts'
import type { BrokerImage, PartitionImage } from './image.ts'
import { configsOf } from './configs.ts'
import { RESOURCE_TOPIC } from './image.ts'
import { type Assignment, assignmentOf, completed } from './reassignment.ts'
import { newRecord, type MetadataRecord, type ValueOf } from './records.ts'
import { directoryIn, directoryOf, hasDirectory } from './replica-directories.ts'
import type { MetadataState } from './state.ts'
import { LEADER_UNCHANGED, RECOVERY_STATE_UNCHANGED } from './topics.ts'
import type { ConfigValidators } from './validators.ts'

export const NO_LEADER = -1
export const RECOVERING = 1

export type Election = 'preferred' | 'online' | 'unclean'

export interface PartitionChange {
  /** The ISR and the replicas that the partition is to have; as they are by default. */
  readonly isr?: readonly number[]
  readonly assignment?: Assignment
  readonly election: Election
  /** Active brokers by default. */
  isAcceptableLeader?(broker: number): boolean
  /** Directories in which replicas are by now, by broker. */
  readonly directories?: ReadonlyMap<number, Uuid>
  /** As the leader says; by default it stays. */
  readonly leaderRecoveryState?: number
  /** A broker that stopped uncleanly is no eligible leader any more. */
  readonly uncleanBroker?: number
}

/** undefined when nothing would change. Completes a reassignment whose replicas are all in sync. */
export function partitionChange(
  state: MetadataState,
  partition: PartitionImage,
  change: PartitionChange,
): Extract<MetadataRecord, { readonly name: 'PartitionChangeRecord' }> | undefined {
  const metadataVersion = metadataVersionOf(state)
  const { assignment, isr: targetIsr } = completed(
    change.assignment ?? assignmentOf(partition),
    change.isr ?? partition.isr,
  )
  const { replicas, adding, removing } = assignment
  const next = nextLeader(state, partition, { ...change, replicas, adding, isr: targetIsr })
  const { elected, eligible, lastLeader } = next
  let leader = elected.leader === partition.leader ? LEADER_UNCHANGED : elected.leader
  const isUnclean = leader !== LEADER_UNCHANGED && elected.unclean
  const isr = isUnclean || !isSame(next.isr, partition.isr) ? next.isr : null
  const recovery = isUnclean
    ? RECOVERING
    : (change.leaderRecoveryState ?? partition.leaderRecoveryState)
  const loses = (before: readonly number[], after: readonly number[]): boolean =>
    before.some((id) => !after.includes(id))
  const shrinks = isr !== null && loses(partition.isr, isr)
  const isNewEpoch =
    loses(partition.replicas, replicas) || (shrinks && bumpsLeaderEpochOnShrink(metadataVersion))
  if (leader === LEADER_UNCHANGED && isNewEpoch) leader = partition.leader
  const isMoved = !isSame(replicas, partition.replicas)
  // Such a replica has its records in a directory that is there, whatever was known of it.
  const isLive = (id: number): boolean =>
    id === elected.leader || (isr?.includes(id) === true && !partition.isr.includes(id))
  const directories = replicas.map((id) => {
    const known = change.directories?.get(id) ?? directoryIn(partition, id)
    const isStale = known === undefined || (isLive(id) && !hasDirectory(state, id, known))
    return isStale ? directoryOf(state, id) : known
  })
  const hasMoved = (id: number, i: number): boolean =>
    directories[i] !== (directoryIn(partition, id) ?? directories[i])
  const record = {
    partitionId: partition.index,
    topicId: partition.topicId,
    isr,
    leader,
    replicas: isMoved ? replicas : null,
    removingReplicas: isSame(removing, partition.removingReplicas) ? null : removing,
    addingReplicas: isSame(adding, partition.addingReplicas) ? null : adding,
    leaderRecoveryState:
      recovery === partition.leaderRecoveryState ? RECOVERY_STATE_UNCHANGED : recovery,
    directories:
      assignsDirectories(metadataVersion) && (isMoved || replicas.some(hasMoved))
        ? directories
        : null,
    eligibleLeaderReplicas: isSame(eligible, partition.eligibleLeaderReplicas) ? null : eligible,
    lastKnownElr: isSame(lastLeader, partition.lastKnownElr) ? null : lastLeader,
  }
  if (changesNothing(record)) return undefined
  return newRecord('PartitionChangeRecord', partitionRecordVersion(metadataVersion), record)
}

function changesNothing(record: ValueOf<'PartitionChangeRecord'>): boolean {
  const { leader, leaderRecoveryState, directories } = record
  const { isr, replicas, removingReplicas, addingReplicas } = record
  const { eligibleLeaderReplicas, lastKnownElr } = record
  return (
    leader === LEADER_UNCHANGED &&
    leaderRecoveryState === RECOVERY_STATE_UNCHANGED &&
    directories === null &&
    [isr, replicas, removingReplicas, addingReplicas].every((ids) => ids === null) &&
    [eligibleLeaderReplicas, lastKnownElr].every((ids) => ids === null)
  )
}

type Candidates = PartitionChange & {
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly isr: readonly number[]
}

/** Who leads, and which replicas are in sync and eligible then. */
function nextLeader(
  state: MetadataState,
  partition: PartitionImage,
  change: Candidates,
): {
  readonly elected: ReturnType<typeof electLeader>
  readonly isr: readonly number[]
  readonly eligible: readonly number[]
  readonly lastLeader: readonly number[]
} {
  const { replicas, isr: targetIsr, uncleanBroker } = change
  if (!keepsEligibleLeaders(state)) {
    const elected = electLeader(state, partition, { ...change, eligible: [], lastLeader: [] })
    const isAlone = elected.leader !== partition.leader && elected.unclean
    const isr = isAlone ? [elected.leader] : targetIsr.length > 0 ? targetIsr : partition.isr
    return { elected, isr, eligible: [], lastLeader: partition.lastKnownElr }
  }
  const eligible = eligibleAfter(partition, { replicas, isr: targetIsr, uncleanBroker })
  const { lastKnownElr: lastLeader } = partition
  const elected = electLeader(state, partition, { ...change, eligible, lastLeader })
  const { leader, unclean } = elected
  const isr = leader === NO_LEADER || targetIsr.includes(leader) ? targetIsr : [leader]
  const isEnough = isr.length >= minInsyncOf(state, partition, replicas)
  return {
    elected,
    isr,
    eligible: unclean || isEnough ? [] : eligible.filter((id) => id !== leader),
    lastLeader: lastLeaderAfter(partition, { leader, isr }),
  }
}

function electLeader(
  state: MetadataState,
  partition: PartitionImage,
  change: Candidates & {
    readonly eligible: readonly number[]
    readonly lastLeader: readonly number[]
  },
): { readonly leader: number; readonly unclean: boolean } {
  const { replicas, adding, isr, election, eligible, lastLeader } = change
  const isServing = (id: number): boolean => change.isAcceptableLeader?.(id) ?? isActive(state, id)
  const isAcceptable = (id: number): boolean =>
    isServing(id) &&
    (id === partition.leader || hasDirectory(state, id, directoryIn(partition, id)))
  const complete = isr.length > 0 ? isr : eligible
  const isValid = (id: number): boolean => complete.includes(id) && isAcceptable(id)
  const preferred = replicas[0]!
  if (election === 'preferred' && isValid(preferred)) return { leader: preferred, unclean: false }
  if (isValid(partition.leader)) return { leader: partition.leader, unclean: false }
  const clean = replicas.find(isValid)
  if (clean !== undefined) return { leader: clean, unclean: false }
  // It had every committed record when it led. What it has now nobody can tell.
  const [last] = lastLeader
  if (complete.length === 0 && lastLeader.length === 1 && replicas.includes(last!)) {
    if (isAcceptable(last!)) return { leader: last!, unclean: true }
  }
  // One that is being added was never in sync: Apache Kafka may choose it, and with it an empty
  // log, where others have nearly everything. Better an empty replica than none for ever.
  const isSettled = (id: number): boolean => isAcceptable(id) && !adding.includes(id)
  const live =
    election === 'unclean'
      ? (replicas.find(isSettled) ?? replicas.find(isAcceptable) ?? replicas.find(isServing))
      : undefined
  return live === undefined
    ? { leader: NO_LEADER, unclean: false }
    : { leader: live, unclean: true }
}

/** A broker came back after a stop that was not clean: with eligible leader replicas it is none any
 * more, and in no ISR. */
export function afterUncleanStop(
  state: MetadataState,
  broker: number,
  validators: ConfigValidators,
): MetadataRecord[] {
  if (!keepsEligibleLeaders(state)) return withoutBroker(state, broker, validators)
  return changesWhere(state, validators, {
    concerns: ({ isr, eligibleLeaderReplicas }) =>
      isr.includes(broker) || eligibleLeaderReplicas.includes(broker),
    change: (partition, election) => ({
      isr: partition.isr.filter((member) => member !== broker),
      election,
      isAcceptableLeader: (member) => member !== broker && isActive(state, member),
      uncleanBroker: broker,
    }),
  })
}

/** Changes for every partition where `broker` is in the ISR: it leaves, or cannot lead any more.
 * With `directories` only for its replicas in those. */
export function withoutBroker(
  state: MetadataState,
  broker: number,
  validators: ConfigValidators,
  directories?: readonly Uuid[],
): MetadataRecord[] {
  const isThere = (partition: PartitionImage): boolean =>
    directories?.includes(directoryIn(partition, broker) ?? ZERO_UUID) !== false
  return changesWhere(state, validators, {
    concerns: (partition) => partition.isr.includes(broker) && isThere(partition),
    change: (partition, election) => ({
      isr: partition.isr.filter((member) => member !== broker),
      election,
      isAcceptableLeader: (member) => member !== broker && isActive(state, member),
    }),
  })
}

/** Elections for leaderless partitions that `broker`, about to be unfenced, can lead. */
export function withBroker(
  state: MetadataState,
  broker: number,
  validators: ConfigValidators,
): MetadataRecord[] {
  return changesWhere(state, validators, {
    concerns: (partition) => partition.leader === NO_LEADER,
    change: (_partition, election) => ({
      election,
      isAcceptableLeader: (member) => member === broker || isActive(state, member),
    }),
  })
}

function changesWhere(
  state: MetadataState,
  validators: ConfigValidators,
  which: {
    concerns(partition: PartitionImage): boolean
    change(partition: PartitionImage, election: Election): PartitionChange
  },
): MetadataRecord[] {
  const records: MetadataRecord[] = []
  for (const topic of state.topicsById.values()) {
    let election: Election | undefined
    for (const partition of topic.partitions) {
      if (!which.concerns(partition)) continue
      election ??= electionOf(state, topic.name, validators)
      const record = partitionChange(state, partition, which.change(partition, election))
      if (record !== undefined) records.push(record)
    }
  }
  return records
}

/** Where the topic allows it, a replica that is not in sync leads rather than none. */
export function electionOf(
  state: MetadataState,
  topic: string,
  validators: ConfigValidators,
): Election {
  const overrides = configsOf(state, RESOURCE_TOPIC, topic)
  return validators.uncleanLeaderElection(overrides) ? 'unclean' : 'online'
}

export function isActive(
  state: { readonly brokers: ReadonlyMap<number, BrokerImage> },
  id: number,
): boolean {
  const broker = state.brokers.get(id)
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown
}

function isSame(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id, i) => id === b[i])
}
