// Whether anything has moved since the last round: numbers, told in the same order each time. What
// thousands of partitions say again and again costs a comparison each, and nothing is made for it.
import type { Partition } from './partition.ts'

/** Whether the offset checkpoints would say something new. `others`: how many are not open. */
export function haveMoved(marks: Marks, open: Iterable<Partition>, others: number): boolean {
  marks.begin()
  for (const { log, highWatermark } of open) {
    marks.note(log.checkpointableRecoveryPoint())
    marks.note(log.logStartOffset)
    marks.note(highWatermark)
    marks.note(log.cleaned.upTo)
  }
  marks.note(others)
  return marks.end()
}

export class Marks {
  #values = new Float64Array(64)
  #count = 0
  #next = 0
  #moved = false

  begin(): void {
    this.#next = 0
    this.#moved = false
  }

  note(value: number): void {
    if (this.#next === this.#values.length) {
      const grown = new Float64Array(this.#values.length * 2)
      grown.set(this.#values)
      this.#values = grown
    }
    if (this.#next >= this.#count || this.#values[this.#next] !== value) this.#moved = true
    this.#values[this.#next++] = value
  }

  /** True when a number is another than in the last round, or there are more or fewer. */
  end(): boolean {
    const moved = this.#moved || this.#next !== this.#count
    this.#count = this.#next
    return moved
  }
}
