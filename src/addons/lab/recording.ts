// All that was seen of one run, and one moment of it that is shown. Moving to another moment plays
// the differences between the two, forwards or back.
import type { Done } from './acts.ts'
import type { LabEvent } from './events.ts'
import { Book, type View } from './tables.ts'

export class Recording {
  readonly #book = new Book()
  readonly #events: LabEvent[] = []
  readonly #acts: Done[] = []
  /** Events up to here are shown. */
  #shown = 0
  /** Virtual time up to which everything is known. */
  end = 0

  get events(): readonly LabEvent[] {
    return this.#events
  }

  get view(): View {
    return this.#book.view
  }

  /** Index of the first event that is not shown. */
  get shown(): number {
    return this.#shown
  }

  /** Acts of the viewer, in their order. */
  get acts(): readonly Done[] {
    return this.#acts
  }

  add(events: readonly LabEvent[], end: number): void {
    for (const event of events) {
      this.#events.push(event)
      const { act, number, at } = event
      if (act !== undefined) this.#acts.push({ event: number, at, act })
    }
    this.end = Math.max(this.end, end)
  }

  /** Shows the moment after everything that happened until `time`. */
  showTime(time: number): void {
    let low = 0
    let high = this.#events.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#events[middle]!.at <= time) low = middle + 1
      else high = middle
    }
    this.showEvents(low)
  }

  showEvents(count: number): void {
    while (this.#shown < count) this.#book.play(this.#events[this.#shown++]!.changes)
    while (this.#shown > count) this.#book.takeBack(this.#events[--this.#shown]!.changes)
  }
}
