// One set of voters and what can be made of it (KIP-853): a set differs from the one before it by
// one voter at most, so that any majority of one has a node in common with any majority of the
// other.
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { KRAFT_VERSIONS, type Voter, type VoterEndpoint } from './control-records.ts'
import type { Replica } from './quorum-rules.ts'

export type VoterSet = readonly Voter[]

/** How a node states itself. */
export function voterOf(
  nodeId: number,
  directoryId: Uuid,
  endpoints: readonly VoterEndpoint[],
  versions = KRAFT_VERSIONS,
): Voter {
  return {
    voterId: nodeId,
    voterDirectoryId: directoryId,
    endpoints: endpoints.map(({ name, host, port }) => ({ name, host, port })),
    kRaftVersionFeature: versions,
  }
}

/** Requests have a directory of zeros where the sender knows none. */
export function orUnknown(directoryId: Uuid | undefined): Uuid | undefined {
  return directoryId === ZERO_UUID ? undefined : directoryId
}

/** Where controllers reach each other, of all the listeners of one. */
export function endpointOn(
  endpoints: readonly VoterEndpoint[],
  listener: string,
): VoterEndpoint | undefined {
  return endpoints.find(({ name }) => name.toUpperCase() === listener)
}

/** Sorted by id, as Apache Kafka's hash map has small ids. */
export function withVoter(voters: VoterSet, voter: Voter): VoterSet {
  const others = voters.filter(({ voterId }) => voterId !== voter.voterId)
  return [...others, voter].toSorted((a, b) => a.voterId - b.voterId)
}

/** undefined where that replica has no vote, or the last one. */
export function withoutVoter(voters: VoterSet, replica: Replica): VoterSet | undefined {
  const others = voters.filter((voter) => !isOf(voter, replica))
  return others.length === voters.length || others.length === 0 ? undefined : others
}

/** The entry of that replica; undefined where it has no vote. */
export function voterAt(voters: VoterSet, replica: Replica): Voter | undefined {
  return voters.find((voter) => isOf(voter, replica))
}

function isOf({ voterId, voterDirectoryId }: Voter, { nodeId, directoryId }: Replica): boolean {
  return voterId === nodeId && voterDirectoryId === directoryId
}

/** Both say that the node is reached at the same places and implements the same versions. */
export function isSameVoter(one: Voter, other: Voter): boolean {
  return textOf(one) === textOf(other)
}

function textOf({ voterId, voterDirectoryId, endpoints, kRaftVersionFeature }: Voter): string {
  const { minSupportedVersion, maxSupportedVersion } = kRaftVersionFeature
  const places = endpoints.map(({ name, host, port }) => {
    return `${name.toUpperCase()} ${host === 'localhost' ? '127.0.0.1' : host} ${port}`
  })
  const versions = `${minSupportedVersion}-${maxSupportedVersion}`
  return [voterId, voterDirectoryId, versions, ...places.toSorted()].join()
}

/** As Apache Kafka names a replica in its errors. */
export function replicaText({ nodeId, directoryId = ZERO_UUID }: Replica): string {
  const directory = directoryId === ZERO_UUID ? '<undefined>' : directoryId
  return `ReplicaKey(id=${nodeId}, directoryId=${directory})`
}

export function votersText(voters: VoterSet): string {
  const each = voters.map(({ voterId: nodeId, voterDirectoryId: directoryId }) =>
    replicaText({ nodeId, directoryId }),
  )
  return `[${each.join(', ')}]`
}
