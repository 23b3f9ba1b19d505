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

export interface BrokerControls {
  readonly restartStopped: () => Promise<void>
  readonly stopBroker: (id: number) => Promise<void>
}

/** It is no `Part`, because the parts need a cluster without disruptions in every phase. */
export class Disruptor {
  readonly #started: StartedCluster
  readonly #brokers: BrokerControls
  readonly #brokerIds: readonly number[]

  /** All brokers must be running. */
  constructor(started: StartedCluster, brokers: BrokerControls) {
    this.#started = started
    this.#brokers = brokers
    this.#brokerIds = runningBrokers(started).map(({ nodeId }) => nodeId)
  }

  save(): Disruptions {
    const { faults, hazards } = this.#started.instruments.traffic
    const running = new Set(runningBrokers(this.#started).map(({ nodeId }) => nodeId))
    const stopped = this.#brokerIds.filter((id) => !running.has(id))
    return {
      faults: new Map(Faults.save(faults).map((one) => [one.fault.id, one])),
      hazards: new Map(hazards.save().map((one) => [one.id, one])),
      stoppedBrokers: new Map(stopped.map((id) => [id, true])),
    }
  }

  async end(): Promise<void> {
    const { traffic } = this.#started.instruments
    traffic.endFaults()
    traffic.faults.clear()
    await this.#brokers.restartStopped()
    await traffic.hazards.settle()
  }

  /** The fault rules get their saved counts, and the hazards have no events. */
  async restore(saved: Disruptions): Promise<void> {
    const { faults, hazards } = this.#started.instruments.traffic
    await this.stopBrokers(saved)
    Faults.restore(faults, [...saved.faults.values()])
    hazards.restore([...saved.hazards.values()])
  }

  async stopBrokers({ stoppedBrokers }: Disruptions): Promise<void> {
    for (const id of stoppedBrokers.keys()) await this.#brokers.stopBroker(id)
  }
}
