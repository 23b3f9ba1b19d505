// Collects what one hazard has done. A standing hazard applies to a whole `samsa run`, so its log
// is shared by several clusters and outlives their resets.
import { checkRule } from './check-rule.ts'
import type { HazardEvent, HazardKind, HazardOptions, HazardReport, HazardSkip } from './hazard.ts'
import {
  describeEvent,
  describeIdleHazard,
  describeMissingRedelivery,
  type EventData,
} from './wording.ts'

export const MAX_EVENTS = 1000
export const MAX_SKIPS = 100
const MAX_SKIPS_IN_MESSAGE = 3

/** An event that its hazard updates as the client reacts. */
export type OpenEvent = { -readonly [Field in keyof EventData]: EventData[Field] }

/** Returns false if the hazard should deliver a record twice, but it has arrived only once. */
export function tookEffect({ kind, outcome, awaitsOriginal }: EventData): boolean {
  return kind === 'redeliver' ? outcome === 'redelivered' : awaitsOriginal !== true
}

export class HazardLog {
  readonly kind: HazardKind
  readonly options: HazardOptions
  /** For 'redeliver': how many records the selected groups have received, without repetitions. */
  received = 0
  #firedCount = 0
  /** Whether an event that is no longer listed took effect. */
  #hasDroppedEffect = false
  readonly #events: OpenEvent[] = []
  /** The skips by their message. */
  readonly #skips = new Map<string, HazardSkip>()

  /** Throws StartFailure if the kind or an option is invalid. */
  constructor(kind: HazardKind, options: HazardOptions) {
    checkRule(kind, options)
    this.kind = kind
    const { spare, spareTopics, spareReaders, spareGroups } = options
    this.options = {
      ...options,
      ...(spare && { spare: [...spare] }),
      ...(spareTopics && { spareTopics: [...spareTopics] }),
      ...(spareReaders && { spareReaders: [...spareReaders] }),
      ...(spareGroups && { spareGroups: [...spareGroups] }),
    }
  }

  get fired(): number {
    return this.#firedCount
  }

  get events(): HazardEvent[] {
    return this.#events.map((event) => ({ ...event, ...describeEvent(event) }))
  }

  get skipped(): HazardSkip[] {
    return [...this.#skips.values()]
  }

  get notTried(): string | null {
    if (this.#hasDroppedEffect || this.#events.some(tookEffect)) return null
    if (this.#firedCount > 0) return describeMissingRedelivery(this.#events.at(-1)!)
    const messages = [...this.#skips.keys()].slice(0, MAX_SKIPS_IN_MESSAGE)
    return messages.length === 0 ? describeIdleHazard(this.kind, this.options) : messages.join(' ')
  }

  add(event: OpenEvent): void {
    this.#firedCount++
    if (this.#events.push(event) > MAX_EVENTS && tookEffect(this.#events.shift()!))
      this.#hasDroppedEffect = true
  }

  /**
   * Records a skip, unless one with the same message exists or MAX_SKIPS is reached. Returns a
   * function that removes the skip again if this call added it.
   */
  skip(skip: HazardSkip): () => void {
    if (this.#skips.has(skip.message) || this.#skips.size >= MAX_SKIPS) return () => undefined
    this.#skips.set(skip.message, skip)
    return () => void this.#skips.delete(skip.message)
  }

  /** Returns a snapshot. */
  report(): HazardReport {
    const { kind, options, fired, events, skipped, notTried } = this
    return { kind, options, fired, events, skipped, notTried }
  }
}
