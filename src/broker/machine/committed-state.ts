// A second copy of a state machine's replicated state, to which records are applied only after they
// are committed. Reads use it while later records wait for replication. Apache Kafka keeps
// snapshots in timeline data structures for the same purpose.
import type { StateMachine, StateMachineTypes } from './machine.ts'

export class CommittedState<T extends StateMachineTypes> {
  readonly state: T['state']
  readonly #machine: StateMachine<T>
  readonly #uncommitted: { readonly record: T['record']; readonly offset: number }[] = []

  constructor(machine: StateMachine<T>) {
    this.#machine = machine
    this.state = machine.create()
  }

  /** The number of records that are not applied yet. */
  get lag(): number {
    return this.#uncommitted.length
  }

  add(record: T['record'], offset: number): void {
    this.#uncommitted.push({ record, offset })
  }

  advanceTo(highWatermark: number): void {
    let applied = 0
    for (const { record, offset } of this.#uncommitted) {
      if (offset >= highWatermark) break
      this.#machine.apply(this.state, record, offset)
      applied++
    }
    if (applied > 0) this.#uncommitted.splice(0, applied)
  }
}
