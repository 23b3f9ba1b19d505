// The interface through which each kind of state takes part in a reset. parts.ts lists the parts.
import type { ClusterSettings } from '../../broker/controller/restore.ts'
import type { Client } from '../../client/client.ts'
import type { StartedCluster } from '../brokers/started.ts'
import type { SavedLogs } from './saved-logs.ts'
import type { SavedState } from './saved-state.ts'
import type { Step } from './scopes.ts'

/** A part implements only the methods that it needs. */
export interface Part<Entry = unknown> {
  /**
   * Copies the state, after a set-up or for `saveState()`, while the clients' requests wait. A key
   * names what its entry describes, so that the changes of two set-ups can be merged. An entry with
   * a `topic`, a `partition` and an `offset` follows that partition's records.
   */
  save?(): Entries<Entry> | Promise<Entries<Entry>>
  /** Undoes the changes that would keep the application from finishing its work. */
  settle?(target: Target): void | Promise<void>
  /** The clients' requests have begun to wait, and no part has restored anything yet. */
  freeze?(target: Target, saved?: Entries<Entry>): void | Promise<void>
  /** Returns to the result of `save`, or without one to the state of a new cluster. */
  restore?(target: Target, saved?: Entries<Entry>): void | Promise<void>
  /** All parts are restored, and the waiting requests are about to continue. */
  resume?(target: Target): void | Promise<void>
}

export type Entries<Entry> = ReadonlyMap<string, Entry>

/** The state to which one reset returns. */
export interface Target {
  /** Without it, the reset returns to the declared topics and the seed. */
  readonly state: SavedState | undefined
  readonly logs: SavedLogs
  readonly settings: ClusterSettings | undefined
  /** The test or set-up that follows. */
  readonly step: Step
  /** Whether a set-up, and not a test, precedes the reset. */
  readonly endsSetUp: boolean
}

export interface Cluster {
  readonly started: StartedCluster
  /** Returns the fixture's own client, whose requests never wait. An outage replaces it. */
  readonly client: () => Client
}
