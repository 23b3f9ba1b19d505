// Who votes in the metadata quorum, and what a majority is. Who votes may change (KIP-853): each
// call gets the voters that the log names at that moment. From kraft.version 1 on a vote belongs to
// a node with its log directory.
import type { Uuid } from '../../../base/uuid.ts'

/** A node with its copy of the log. After its disk was replaced it is another replica. */
export interface Replica {
  readonly nodeId: number
  /** Of its log directory; undefined while it is unknown. */
  readonly directoryId?: Uuid | undefined
}

/** What is valid for this node, itself a replica. */
export interface QuorumRules extends Replica {
  /** Node ids. A node that is not among them is an observer: it follows and never votes. */
  readonly voters: readonly number[]
  /** From kraft.version 1 on: the directory with which each voter votes. */
  readonly directories?: ReadonlyMap<number, Uuid> | undefined
  /** The offset of the record that names the voters, where one does. */
  readonly votersOffset?: number | undefined
  /** The record at `votersOffset` took this node's vote. */
  readonly isRemoved?: boolean | undefined
  /** A controller without a vote may get one: like a voter it syncs records before it says that it
   * has them. */
  readonly mayVote?: boolean | undefined
  /** controller.quorum.election.timeout.ms */
  readonly electionTimeoutMs: number
  /** controller.quorum.election.backoff.max.ms */
  readonly electionBackoffMaxMs: number
  /** controller.quorum.fetch.timeout.ms */
  readonly fetchTimeoutMs: number
}

export function isVoter(rules: QuorumRules, { nodeId, directoryId }: Replica = rules): boolean {
  const { voters, directories } = rules
  return voters.includes(nodeId) && (directories?.get(nodeId) ?? directoryId) === directoryId
}

export function isSoleVoter(rules: QuorumRules): boolean {
  return rules.voters.length === 1 && isVoter(rules)
}

/** Whether this node may say only of synced records that it has them. */
export function answersForDisk(rules: QuorumRules): boolean {
  return rules.mayVote === true || isVoter(rules)
}

export function isMajority({ voters }: QuorumRules, ids: readonly number[]): boolean {
  return ids.filter((id) => voters.includes(id)).length > voters.length / 2
}
