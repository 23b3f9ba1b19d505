// A read-only view of a simulation run, for `npm run sim -- --seed N --open`. The simulation pauses
// after each event until the next event is requested.
import type { Cluster } from '../../simulation/cluster.ts'
import type { LabEvent, SimulationSetup } from './events.ts'
import { Observer } from './observer.ts'
import { simulate } from '../../simulation/simulation.ts'
import { TableStore } from './tables.ts'

export class SimulatedRun {
  readonly #tableStore = new TableStore()
  #cluster: Cluster | undefined
  #observer: Observer | undefined
  #events = 0
  #passed = 0
  #failure: Error | undefined
  #isOver = false
  /** Resumes the simulation for one event. */
  #resume: () => void = () => undefined
  #onEventPlayed: () => void = () => undefined

  static async start(setup: SimulationSetup): Promise<SimulatedRun> {
    const run = new SimulatedRun()
    await run.#awaitNextEvent(() => {
      const played = (cluster: Cluster): Promise<void> => run.#observe(cluster, setup.nodes ?? 3)
      void simulate({ ...setup, played }).then(({ failure }) => {
        run.#failure = failure
        run.#isOver = true
        run.#onEventPlayed()
      })
    })
    return run
  }

  get now(): number {
    return Math.max(this.#passed, this.#cluster?.clock.monotonic() ?? 0)
  }

  get nextAt(): number {
    return this.#isOver ? Infinity : (this.#cluster?.clock.nextAlarm() ?? this.now)
  }

  begin(): LabEvent {
    this.#tableStore.takeChanges()
    return { number: 0, at: this.now, changes: this.#tableStore.everything() }
  }

  /** Executes the next event. Throws if the simulation has detected a failure. */
  async step(): Promise<LabEvent> {
    await this.#awaitNextEvent(this.#resume)
    if (this.#failure !== undefined) throw this.#failure
    return { number: ++this.#events, at: this.now, changes: this.#tableStore.takeChanges() }
  }

  passTo(at: number): void {
    this.#passed = Math.min(at, this.nextAt)
  }

  #awaitNextEvent(start: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.#onEventPlayed = resolve
      start()
    })
  }

  #observe(cluster: Cluster, nodes: number): Promise<void> {
    const ids = Array.from({ length: nodes }, (_, i) => i + 1)
    this.#cluster = cluster
    this.#observer ??= new Observer(cluster, this.#tableStore, ids)
    this.#observer.observe()
    return new Promise((resolve) => {
      this.#resume = resolve
      this.#onEventPlayed()
    })
  }
}
