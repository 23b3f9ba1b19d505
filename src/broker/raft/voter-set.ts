// Operations on a voter set (KIP-853). Consecutive sets differ by at most one voter, so any
// majority of one overlaps any majority of the other.
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { KRAFT_VERSIONS, type Voter, type VoterEndpoint } from './control-records.ts'
import type { Replica } from './quorum-rules.ts'

export type VoterSet = readonly Voter[]

/** Creates the voter entry for a node. */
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

/** Converts the zero UUID, which requests use for an unknown directory, to undefined. */
export function directoryIdIfKnown(directoryId: Uuid | undefined): Uuid | undefined {
  return directoryId === ZERO_UUID ? undefined : directoryId
}

/** Returns the endpoint for the given listener name, which must be in upper case. */
export function endpointOn(
  endpoints: readonly VoterEndpoint[],
  listener: string,
): VoterEndpoint | undefined {
  return endpoints.find(({ name }) => name.toUpperCase() === listener)
}

/**
 * Adds or replaces a voter. The result is sorted by ID, which matches the order of Apache Kafka's
 * hash map for small IDs.
 */
export function withVoter(voters: VoterSet, voter: Voter): VoterSet {
  const others = voters.filter(({ voterId }) => voterId !== voter.voterId)
  return [...others, voter].toSorted((a, b) => a.voterId - b.voterId)
}

/** Removes a voter. Returns undefined if the replica is not a voter or is the last one. */
export function withoutVoter(voters: VoterSet, replica: Replica): VoterSet | undefined {
  const others = voters.filter((voter) => !matchesReplica(voter, replica))
  return others.length === voters.length || others.length === 0 ? undefined : others
}

/** Returns the replica's entry, or undefined if it is not a voter. */
export function voterAt(voters: VoterSet, replica: Replica): Voter | undefined {
  return voters.find((voter) => matchesReplica(voter, replica))
}

function matchesReplica(
  { voterId, voterDirectoryId }: Voter,
  { nodeId, directoryId }: Replica,
): boolean {
  return voterId === nodeId && voterDirectoryId === directoryId
}

/** Whether two entries have the same identity, endpoints and supported versions. */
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

/** Formats a replica as Apache Kafka does in its error messages. */
export function replicaText({ nodeId, directoryId = ZERO_UUID }: Replica): string {
  const directory = directoryId === ZERO_UUID ? '<undefined>' : directoryId
  return `ReplicaKey(id=${nodeId}, directoryId=${directory})`
}

export function votersText(voters: VoterSet): string {
  const entries = voters.map(({ voterId: nodeId, voterDirectoryId: directoryId }) =>
    replicaText({ nodeId, directoryId }),
  )
  return `[${entries.join(', ')}]`
}
