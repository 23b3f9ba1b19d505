// Detects whether any number in a sequence has changed since the previous round. The numbers must
// be passed in the same order each time. Each costs one comparison and no allocation, which matters
// with thousands of partitions.
import type { Partition } from './partition.ts'

/**
 * Whether the offset checkpoints would change. `others` counts the partitions that are not open.
 */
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

  /** Ends the round. Returns true if any number, or the count of numbers, has changed. */
  end(): boolean {
    const moved = this.#moved || this.#next !== this.#count
    this.#count = this.#next
    return moved
  }
}
