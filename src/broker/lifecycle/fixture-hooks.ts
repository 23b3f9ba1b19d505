// Everything that a test fixture can change in a broker, apart from what any embedding application
// can: the configuration, the injected interfaces and the methods of `RunningBroker`.
// test/tidy.test.ts checks that the fixture uses no other view of the broker's components.
import type { Interceptor, InterceptorSlot } from '../handlers/dispatch/interceptor.ts'
import type { Node } from '../handlers/dispatch/node.ts'
import type { Partition } from '../partition/partition.ts'

/** These are part of `BrokerOptions`, so the components receive them at construction. */
export interface FixtureHooks {
  /** Changes requests and responses, for faults and hazards, and to rewind clients on a reset. */
  readonly interceptor?: Interceptor
  /**
   * Exempts the clients that keep running while the fixture empties the logs or advances the clock.
   * It also allows emptying replicated logs, because a fixture does that on all brokers together.
   */
  readonly survivors?: {
    /** Lets a transactional producer continue its sequence numbers, which an emptied log lacks. */
    hasProducer(producerId: number): boolean
    /** Keeps the ID of a running producer from expiring, because only the broker's time passes. */
    hasTransactionalId(transactionalId: string): boolean
    /** Overrides share.auto.offset.reset, which could skip the first records after a reset. */
    shareStartOf(groupId: string, topic: string, partition: number): number | undefined
  }
  /** The fixture restarts a node only after it has stopped, so its old session need not expire. */
  readonly ownsAllNodes?: boolean
  /** Returns the advance of the clock since the last reset, which streams applications follow. */
  readonly clockAdvanceMs?: () => number
  /** In the broker's own process, this client deletes topics despite delete.topic.enable. */
  readonly resetClientId?: string
  /**
   * Called before the broker starts. `waiting` ends parked requests, so that they neither miss a
   * new fault nor keep the effect of a removed one.
   */
  readonly onControls?: (
    controls: FixtureControls,
    waiting: WaitingRequests,
    clear: ClearLogs,
  ) => void
}

/** Like `logs.clear()`, but skips the replicas to which a reset would write the same records. */
export type ClearLogs = (kept: ReadonlySet<Partition>) => Promise<unknown>

export type WaitingRequests = Pick<InterceptorSlot, 'completeFetches' | 'endDelays'>

type Inspected = Pick<Node, 'id' | 'clock' | 'authorizer' | 'configLayers' | 'groupConfig'>

/** The components that a fixture calls directly, because no request has the same effect. */
export interface FixtureControls extends Inspected {
  /** A reset calls `restore` to undo changes of the metadata and to start new leader epochs. */
  readonly metadata: Pick<Node['metadata'], 'image' | 'isActive' | 'restore'>
  /**
   * A reset calls `restoreOffset`, because a group with members rejects commits from outside. The
   * `redeliver` hazard calls `submit` to remove a member just before its commit is handled.
   */
  readonly groups: Pick<Node['groups'], 'restoreOffset' | 'submit'>
  /** A client that needs a topic again after a reset has deleted it deserves no warning. */
  readonly notices: Pick<Node['notices'], 'forgetDeletedTopics'>
  /** Hazards append batches and markers directly before or after a client's batch. */
  readonly partitions: Pick<Node['partitions'], 'get' | 'localReplica' | 'opened'>
  /** Hazards add nothing to a client's batch that the broker is about to reject. */
  readonly wouldAppend: Node['wouldAppend']
  /** Hazards wake the waiting fetches after such an append. */
  readonly scheduler: Pick<Node['scheduler'], 'dirty'>
  /** The fixture only reads a share group's delivery state, to wait for the group. */
  readonly shares: Pick<Node['shares'], 'find'>
}
