// The recorded events of a run and the state at the displayed time. Seeking applies or reverts the
// changes between two times.
import { binarySearch } from '../../../base/arrays.ts'
import type { RecordedAction } from './acts.ts'
import type { LabEvent } from './events.ts'
import { TableStore, type View } from './tables.ts'

export class Recording {
  readonly #tableStore = new TableStore()
  readonly #events: LabEvent[] = []
  readonly #actions: RecordedAction[] = []
  /** The number of events that are applied to the displayed state. */
  #appliedEvents = 0
  /** The virtual time up to which the run has been recorded. */
  end = 0

  get events(): readonly LabEvent[] {
    return this.#events
  }

  get view(): View {
    return this.#tableStore.view
  }

  /** The index of the first event that is not applied yet. */
  get shown(): number {
    return this.#appliedEvents
  }

  /** The user's actions, in order. */
  get acts(): readonly RecordedAction[] {
    return this.#actions
  }

  add(events: readonly LabEvent[], end: number): void {
    for (const event of events) {
      this.#events.push(event)
      const { act, number, at } = event
      if (act !== undefined) this.#actions.push({ event: number, at, act })
    }
    this.end = Math.max(this.end, end)
  }

  /** Shows the state after all events up to and including `time`. */
  showTime(time: number): void {
    this.showEvents(binarySearch(this.#events.length, (i) => this.#events[i]!.at <= time))
  }

  showEvents(count: number): void {
    while (this.#appliedEvents < count)
      this.#tableStore.play(this.#events[this.#appliedEvents++]!.changes)
    while (this.#appliedEvents > count)
      this.#tableStore.revert(this.#events[--this.#appliedEvents]!.changes)
  }
}
