// Reports each cause of a problem once, and again when the cause ends.

/** Beyond this many causes, the oldest one is forgotten and may be reported again. */
const MAX_CAUSES = 10_000

export class Warnings {
  readonly #report: (message: string) => void
  readonly #causes = new Set<string>()

  constructor(report: (message: string) => void) {
    this.#report = report
  }

  /** Returns true if the cause was reported and has not ended. */
  has(cause: string): boolean {
    return this.#causes.has(cause)
  }

  /** Reports the message, unless its cause was already reported and has not ended. */
  raise(cause: string, message: string): void {
    if (this.has(cause)) return
    if (this.#causes.size === MAX_CAUSES) this.#causes.delete(this.#causes.values().next().value!)
    this.#causes.add(cause)
    this.#report(message)
  }

  /** Ends a cause. Reports the message only if the cause itself was reported. */
  resolve(cause: string, message: string): void {
    if (this.#causes.delete(cause)) this.#report(message)
  }
}
