// The fault rules, hazards and stopped brokers that a set-up leaves for each of its tests.
import { runningBrokers, type StartedCluster } from '../brokers/started.ts'
import { Faults, type SavedFault } from '../faults/faults.ts'
import type { SavedHazard } from '../interceptor/interceptor.ts'

/** Each map is by ID. */
export interface Disruptions {
  readonly faults: ReadonlyMap<number, SavedFault>
  readonly hazards: ReadonlyMap<number, SavedHazard>
  readonly stoppedBrokers: ReadonlyMap<number, true>
}

export const NO_DISRUPTIONS: Disruptions = {
  faults: new Map(),
  hazards: new Map(),
  stoppedBrokers: new Map(),
}

/** `brokerIds` lists all brokers of the cluster. */
export function disruptionsOf(started: StartedCluster, brokerIds: readonly number[]): Disruptions {
  const { faults, hazards } = started.instruments.traffic
  const running = new Set(runningBrokers(started).map(({ nodeId }) => nodeId))
  return {
    faults: new Map(Faults.save(faults).map((one) => [one.fault.id, one])),
    hazards: new Map(hazards.save().map((one) => [one.id, one])),
    stoppedBrokers: new Map(brokerIds.filter((id) => !running.has(id)).map((id) => [id, true])),
  }
}

/** Adds the fault rules with their saved counts, and the hazards without events. */
export function restoreRules({ instruments }: StartedCluster, saved: Disruptions): void {
  Faults.restore(instruments.traffic.faults, [...saved.faults.values()])
  instruments.traffic.hazards.restore([...saved.hazards.values()])
}
