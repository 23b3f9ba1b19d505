// Reports the progress of a long run of `samsa dead-letters` on standard error.
import { formatCount, plural } from '../../../base/number-text.ts'
import type { CommandContext } from '../shared/context.ts'

const INTERVAL_MS = 2000

export class Progress {
  /** The number of acknowledged records. */
  sentCount = 0
  plannedCount: number | undefined
  readonly #context: CommandContext
  readonly #readCounts = new Map<string, number>()
  #shownAt: number

  constructor(context: CommandContext) {
    this.#context = context
    this.#shownAt = context.clock.monotonic()
  }

  read(topic: string, count: number): void {
    const total = (this.#readCounts.get(topic) ?? 0) + count
    this.#readCounts.set(topic, total)
    if (this.#isDue()) this.#context.error(`Read ${plural(total, 'record')} of ${topic} so far\n`)
  }

  sent(count: number): void {
    this.sentCount += count
    if (this.#isDue()) this.#context.error(`Sent ${this.fraction()} so far\n`)
  }

  fraction(): string {
    return `${formatCount(this.sentCount)} of ${plural(this.plannedCount ?? 0, 'dead letter')}`
  }

  #isDue(): boolean {
    const now = this.#context.clock.monotonic()
    if (now - this.#shownAt < INTERVAL_MS) return false
    this.#shownAt = now
    return true
  }
}
