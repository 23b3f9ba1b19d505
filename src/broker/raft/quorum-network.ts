// What a node of the metadata quorum needs of the network.
import type { Uuid } from '../../../base/uuid.ts'
import type { Link } from '../../net/link.ts'
import type { Voter } from './control-records.ts'

/** How voters reach each other. Absent where this node is the only one. */
export interface QuorumNetwork {
  readonly clusterId: string
  readonly directoryId: Uuid
  /** A new connection to a controller whose address is known. On each, requests are answered in
   * order, so what may wait there has one of its own. */
  linkTo(nodeId: number, lost?: () => void): Link
  /** The listener of controllers that nodes use among themselves. */
  readonly listener: string
  /** Nodes to ask who leads, while this one does not know: the other voters, or the bootstrap
   * servers under ids below -1. */
  readonly seeds: readonly number[]
  /** Whether that node's address is known. */
  isKnown(nodeId: number): boolean
  /** Somebody named the address of the leader. */
  learn(nodeId: number, address: { readonly host: string; readonly port: number }): void
  /** The log says who votes and where they listen: that counts from now on, not the configuration.
   * */
  follow(voters: readonly Voter[]): void
  /** controller.quorum.retry.backoff.ms */
  readonly retryBackoffMs: number
  /** controller.quorum.request.timeout.ms */
  readonly requestTimeoutMs: number
  /** controller.quorum.auto.join.enable */
  readonly joins: boolean
  /** controller.quorum.fetch.max.bytes and controller.quorum.fetch.snapshot.max.bytes. */
  readonly fetchMaxBytes: number
  readonly snapshotMaxBytes: number
  /** One line for the log. */
  note(line: string): void
}
