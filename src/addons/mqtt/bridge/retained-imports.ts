// A subscription makes the MQTT broker send its retained messages. One is skipped if Kafka already
// has it or a later message, because its record would put an old value after a newer one.
import { type Destination, Destinations } from '../destinations.ts'
import { MAX_RETAINED_MESSAGES } from '../limits.ts'
import { overlap } from '../protocol/topic-filter.ts'
import type { Route } from '../routes.ts'

export interface RetainedImportsOptions {
  readonly destinations: Destinations
  /** The routes whose Kafka topics have had a record. */
  readonly used: readonly Route[]
  /**
   * The routes that have imported their retained messages, and the last run's filters, if they are
   * known.
   */
  readonly last: { readonly routes: readonly Route[]; readonly filters: string[] } | undefined
  /** Called when the retained messages of the current routes have arrived. */
  readonly completed: () => void
}

export class RetainedImports {
  readonly #options: RetainedImportsOptions
  /** Undefined if nothing is known to be in Kafka, or once the import is complete. */
  #imported: Destinations | undefined
  /** The MQTT topics that this run has written. Undefined once the import is complete. */
  #written: Set<string> | undefined = new Set()

  constructor(options: RetainedImportsOptions) {
    this.#options = options
    const { last, destinations } = options
    this.#imported = last && new Destinations(last.routes, destinations.deadLetterTopic)
  }

  /** Returns true if Kafka lacks a filter's retained messages, even if the session has had them. */
  isMissing(filter: string): boolean {
    return !this.#options.used.some((route) => overlap(route.filter, filter))
  }

  /** Returns true if the filter is new, and may repeat the retained messages of an earlier one. */
  mayRepeat(filter: string): boolean {
    return this.#imported !== undefined && !this.#options.last!.filters.includes(filter)
  }

  /** Notes a message that is written to Kafka. */
  written(mqttTopic: string): void {
    if (this.#written !== undefined && this.#written.size < MAX_RETAINED_MESSAGES)
      this.#written.add(mqttTopic)
  }

  /** Returns the destinations that lack the retained message of an MQTT topic. */
  destinationsOf(mqttTopic: string): readonly Destination[] {
    const { destinations, used } = this.#options
    if (this.#written?.has(mqttTopic) === true) return []
    const isImported = ({ topic, route }: Destination): boolean =>
      route !== undefined &&
      used.includes(route) &&
      topic !== null &&
      this.#imported?.mayReach(mqttTopic, topic) === true
    return destinations.of(mqttTopic).filter((one) => !isImported(one))
  }

  /** The session has missed messages, so the retained ones may be newer than those in Kafka. */
  sessionLost(): void {
    this.#imported = undefined
    this.#written?.clear()
  }

  complete(): void {
    this.#written = undefined
    this.#imported = undefined
    this.#options.completed()
  }
}
