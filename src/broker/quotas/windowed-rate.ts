// Measures a rate per second over a window of samples, and computes how long it takes to fall back
// to a limit. It uses Apache Kafka's formulas, so that the same load gives the same throttle time.

/**
 * The number and length of the samples, as set by keys such as quota.window.num and
 * quota.window.size.seconds.
 */
export interface RateWindow {
  readonly samples: number
  readonly sampleMs: number
}

/** How the length of the window is computed until all its samples exist. */
export type PartialWindowMode =
  /** Missing samples count as empty, which allows an initial burst. */
  | 'whole'
  /**
   * Only the elapsed time counts, but at least one sample. Replication uses this, so that it can be
   * throttled from the start.
   */
  | 'short'

interface Sample {
  startMs: number
  lastMs: number
  sum: number
}

export class WindowedRate {
  readonly #window: RateWindow
  readonly #partialWindow: PartialWindowMode
  /**
   * A ring buffer that grows to one more sample than the window has, because the oldest sample may
   * partly overlap the window.
   */
  readonly #ring: Sample[] = []
  #newest = 0

  constructor(window: RateWindow, partialWindow: PartialWindowMode = 'whole') {
    this.#window = window
    this.#partialWindow = partialWindow
  }

  /**
   * Adds a value to the current sample. `now` is monotonic time in milliseconds and must never
   * decrease.
   */
  record(value: number, now: number): void {
    const { sampleMs } = this.#window
    let sample = this.#ring[this.#newest]
    if (sample === undefined || now - sample.startMs >= sampleMs) sample = this.#next(now)
    sample.sum += value
    sample.lastMs = now
  }

  /** Returns the average rate per second. */
  rate(now: number): number {
    const windowMs = this.#windowMs(now)
    let sum = 0
    for (const sample of this.#ring) sum += sample.sum
    return (sum * 1000) / windowMs
  }

  /**
   * Returns how many idle milliseconds it takes for the rate to fall to `bound`, or 0 if it is not
   * above `bound`.
   */
  excessMs(bound: number, now: number): number {
    const rate = this.rate(now)
    if (rate <= bound) return 0
    return Math.round(((rate - bound) / bound) * this.#windowMs(now))
  }

  #next(now: number): Sample {
    const last = this.#ring[this.#newest]
    if (last !== undefined) this.#newest = (this.#newest + 1) % (this.#window.samples + 1)
    const reused = this.#ring[this.#newest]
    if (reused !== undefined) return clear(reused, now)
    const sample = { startMs: now, lastMs: now, sum: 0 }
    this.#ring.push(sample)
    return sample
  }

  /**
   * Clears the samples that have no activity within the window, and returns the time span to
   * average over.
   */
  #windowMs(now: number): number {
    const { samples, sampleMs } = this.#window
    let startMs = now
    for (const sample of this.#ring) {
      if (now - sample.lastMs >= samples * sampleMs) clear(sample, now)
      startMs = Math.min(startMs, sample.startMs)
    }
    const elapsedMs = now - startMs
    if (this.#partialWindow === 'short') return Math.max(elapsedMs, sampleMs)
    const missing = Math.max(0, samples - 1 - Math.floor(elapsedMs / sampleMs))
    return Math.max(1, elapsedMs + missing * sampleMs)
  }
}

function clear(sample: Sample, now: number): Sample {
  sample.startMs = now
  sample.lastMs = now
  sample.sum = 0
  return sample
}
