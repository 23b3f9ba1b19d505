// The average of something per second over the last samples, and how long it takes to sink back to
// a bound. Apache Kafka's figures: a client is told the same throttle time for the same load.

/** quota.window.num, quota.window.size.seconds and their like. */
export interface RateWindow {
  readonly samples: number
  readonly sampleMs: number
}

/** How long the window counts while it is not full yet. */
export type YoungWindow =
  /** As if nothing had come in the samples before the first: a burst may pass. */
  | 'whole'
  /** As long as there are samples, at least one: replication, which may have to wait at once. */
  | 'short'

interface Sample {
  startMs: number
  lastMs: number
  sum: number
}

export class WindowedRate {
  readonly #window: RateWindow
  readonly #young: YoungWindow
  /** A ring that grows to one sample more than the window has: the oldest one may overlap it. */
  readonly #ring: Sample[] = []
  #newest = 0

  constructor(window: RateWindow, young: YoungWindow = 'whole') {
    this.#window = window
    this.#young = young
  }

  /** `now` is monotonic time in milliseconds and never goes back. */
  record(value: number, now: number): void {
    const { sampleMs } = this.#window
    let sample = this.#ring[this.#newest]
    if (sample === undefined || now - sample.startMs >= sampleMs) sample = this.#next(now)
    sample.sum += value
    sample.lastMs = now
  }

  /** Per second. */
  rate(now: number): number {
    const windowMs = this.#windowMs(now)
    let sum = 0
    for (const sample of this.#ring) sum += sample.sum
    return (sum * 1000) / windowMs
  }

  /** Milliseconds without anything new until the average is `bound` again; 0 while it is not above
   * it. */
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

  /** Clears samples that saw nothing within the window, and returns the time that the others
   * cover. */
  #windowMs(now: number): number {
    const { samples, sampleMs } = this.#window
    let startMs = now
    for (const sample of this.#ring) {
      if (now - sample.lastMs >= samples * sampleMs) clear(sample, now)
      startMs = Math.min(startMs, sample.startMs)
    }
    const elapsedMs = now - startMs
    if (this.#young === 'short') return Math.max(elapsedMs, sampleMs)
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
