// Runs the leader elections that are not caused by a broker joining or leaving: ElectLeaders
// (KIP-460), periodic preferred leader elections, and periodic unclean elections for leaderless
// partitions.
import { errors } from '../../../protocol/errors.ts'
import { apiError, defaultApiError, NO_ERROR, type ApiError } from './api-error.ts'
import type { PartitionImage } from './image.ts'
import type { ElectLeadersRequest, ElectLeadersResponse } from './messages.ts'
import { electionOf, NO_LEADER, partitionChange } from './partition-change.ts'
import type { MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import type { ConfigValidators } from './validators.ts'

export const PREFERRED = 0
export const UNCLEAN = 1

/** The maximum number of periodic elections per batch. The rest follow in the next pass. */
export const MAX_ELECTIONS = 1000

export function electLeaders(
  state: MetadataState,
  { topicPartitions, electionType }: ElectLeadersRequest,
): { readonly records: readonly MetadataRecord[]; readonly response: ElectLeadersResponse } {
  const records: MetadataRecord[] = []
  const elected = (topic: string, partitionId: number) => {
    const outcome = elect(state, { topic, partitionId, electionType })
    if ('record' in outcome) records.push(outcome.record)
    const { code, message } = 'error' in outcome ? outcome.error : NO_ERROR
    return { partitionId, errorCode: code, errorMessage: message }
  }
  // If the request covers all partitions, the response omits those that needed no election.
  const replicaElectionResults =
    topicPartitions === null
      ? Array.from(state.topicsByName.values(), ({ name: topic, partitions }) => ({
          topic,
          partitionResult: partitions
            .map(({ index }) => elected(topic, index))
            .filter(({ errorCode }) => errorCode !== errors.ELECTION_NOT_NEEDED),
        }))
      : topicPartitions.map(({ topic, partitions }) => ({
          topic,
          partitionResult: partitions.map((index) => elected(topic, index)),
        }))
  const response = { throttleTimeMs: 0, errorCode: errors.NONE, replicaElectionResults }
  return { records, response }
}

function elect(
  state: MetadataState,
  request: { readonly topic: string; readonly partitionId: number; readonly electionType: number },
): { readonly record: MetadataRecord } | { readonly error: ApiError } {
  const { topic: name, partitionId } = request
  const topic = state.topicsByName.get(name)
  const partition = topic?.partitions[partitionId]
  if (partition === undefined) {
    const what = topic === undefined ? `topic as ${name}` : `partition as ${name}-${partitionId}`
    return { error: apiError(errors.UNKNOWN_TOPIC_OR_PARTITION, `No such ${what}`) }
  }
  const isUnclean = request.electionType === UNCLEAN
  const isLed = isUnclean ? partition.leader !== NO_LEADER : isLedByPreferred(partition)
  if (isLed) return { error: NOT_NEEDED }
  const election = isUnclean ? 'unclean' : 'preferred'
  const record = partitionChange(state, partition, { election })
  if (record !== undefined) return { record }
  return { error: isUnclean ? NO_ELIGIBLE_LEADER : PREFERRED_UNAVAILABLE }
}

const NOT_NEEDED = defaultApiError('ELECTION_NOT_NEEDED')
const PREFERRED_UNAVAILABLE = defaultApiError('PREFERRED_LEADER_NOT_AVAILABLE')
const NO_ELIGIBLE_LEADER = defaultApiError('ELIGIBLE_LEADERS_NOT_AVAILABLE')

function isLedByPreferred({ leader, replicas }: PartitionImage): boolean {
  return leader === replicas[0]
}

/** Returns the records that move up to MAX_ELECTIONS leaderships back to the preferred replicas. */
export function balanceLeaders(state: MetadataState): MetadataRecord[] {
  return electWhere(state, (partition) => (isLedByPreferred(partition) ? undefined : 'preferred'))
}

/**
 * Returns the records that elect leaders for leaderless partitions whose topics now allow unclean
 * elections.
 */
export function electUncleanLeaders(
  state: MetadataState,
  validators: ConfigValidators,
): MetadataRecord[] {
  return electWhere(state, ({ leader }, topic) => {
    const election = leader === NO_LEADER ? electionOf(state, topic, validators) : undefined
    return election === 'unclean' ? election : undefined
  })
}

function electWhere(
  state: MetadataState,
  electionFor: (partition: PartitionImage, topic: string) => 'preferred' | 'unclean' | undefined,
): MetadataRecord[] {
  const records: MetadataRecord[] = []
  for (const { name, partitions } of state.topicsById.values()) {
    for (const partition of partitions) {
      if (records.length === MAX_ELECTIONS) return records
      const election = electionFor(partition, name)
      if (election === undefined) continue
      const record = partitionChange(state, partition, { election })
      if (record !== undefined) records.push(record)
    }
  }
  return records
}
