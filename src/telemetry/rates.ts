// Computes the rate at which counters increased between two readings.

export class Rates {
  readonly #startedAt: number
  readonly #previousSamples = new Map<string, { readonly value: number; readonly at: number }>()

  /** All times are monotonic milliseconds. */
  constructor(startedAt: number) {
    this.#startedAt = startedAt
  }

  /** Returns the counter's increase per second since its previous reading. */
  since(name: string, value: number, now: number): number {
    const before = this.#previousSamples.get(name) ?? { value: 0, at: this.#startedAt }
    this.#previousSamples.set(name, { value, at: now })
    return now <= before.at ? 0 : (1000 * (value - before.value)) / (now - before.at)
  }
}
