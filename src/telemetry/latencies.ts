// Keeps the most recent latencies of one API for computing percentiles. Apache Kafka's percentiles
// also cover only recent requests.

const MAX_SAMPLES = 512

export class Latencies {
  /** A ring buffer of latencies in milliseconds. */
  readonly #times = new Float32Array(MAX_SAMPLES)
  #count = 0

  add(ms: number): void {
    this.#times[this.#count++ % MAX_SAMPLES] = ms
  }

  /** Returns the latency at each quantile (0 to 1), or zeros if there are no samples. */
  at(shares: readonly number[]): number[] {
    const count = Math.min(this.#count, MAX_SAMPLES)
    const sorted = this.#times.slice(0, count).toSorted()
    return shares.map((share) => sorted[Math.min(count - 1, Math.floor(share * count))] ?? 0)
  }
}
