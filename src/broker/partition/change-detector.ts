// Detects whether any number in a sequence has changed since the previous round. The numbers must
// be passed in the same order each time. Each costs one comparison and no allocation, which matters
// with thousands of partitions.
import type { Partition } from './partition.ts'

/**
 * Whether any checkpointed offset has changed since the previous call. `others` is the number of
 * partitions that could not be opened.
 */
export function haveOffsetsChanged(
  detector: ChangeDetector,
  open: Iterable<Partition>,
  others: number,
): boolean {
  detector.begin()
  for (const { log, highWatermark } of open) {
    detector.observe(log.checkpointableRecoveryPoint())
    detector.observe(log.logStartOffset)
    detector.observe(highWatermark)
    detector.observe(log.cleaned.upTo)
  }
  detector.observe(others)
  return detector.end()
}

export class ChangeDetector {
  #values = new Float64Array(64)
  #count = 0
  #next = 0
  #changed = false

  begin(): void {
    this.#next = 0
    this.#changed = false
  }

  observe(value: number): void {
    if (this.#next === this.#values.length) {
      const grown = new Float64Array(this.#values.length * 2)
      grown.set(this.#values)
      this.#values = grown
    }
    if (this.#values[this.#next] !== value) this.#changed = true
    this.#values[this.#next++] = value
  }

  /** Ends the round. Returns true if any number, or the count of numbers, has changed. */
  end(): boolean {
    const moved = this.#changed || this.#next !== this.#count
    this.#count = this.#next
    return moved
  }
}
