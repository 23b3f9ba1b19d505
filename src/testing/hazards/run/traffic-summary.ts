// Records which kinds of traffic occur in the calm round of `samsa run --chaos`, so that the rounds
// of hazards that could not fire are skipped. If it is uncertain whether a kind of traffic
// occurred, it is reported as seen, so the hazard's round still runs.
import { Selection } from '../../../addons/mirror/selection.ts'
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'
import { isFollowerFetch } from '../../../diagnostics/consumers/tracker.ts'

/**
 * 'partitions' means that one client ID has read several partitions, or that there are too many
 * client IDs to track.
 */
export type TrafficKind = 'produce' | 'consume' | 'partitions' | `consume ${string}`

export interface TrafficFilter {
  /** Patterns for the client IDs to ignore. */
  readonly spare: readonly string[]
  /** Patterns for the topics whose consumers are ignored. */
  readonly spareTopics?: readonly string[]
  /** Patterns for the topics whose consumers are reported separately, as `consume PATTERN`. */
  readonly topics: readonly string[]
}

const MAX_CLIENTS = 10_000

export class TrafficSummary {
  readonly #unspared: Selection
  readonly #unsparedTopics: Selection
  readonly #topics: ReadonlyMap<string, Selection>
  readonly #seenKinds = new Set<TrafficKind>()
  /** The first partition that each client ID has fetched. */
  readonly #firstPartitions = new Map<string, string>()

  constructor({ spare, spareTopics, topics }: TrafficFilter) {
    this.#unspared = new Selection([], spare)
    this.#unsparedTopics = new Selection([], spareTopics)
    this.#topics = new Map(topics.map((pattern) => [pattern, new Selection([pattern])]))
  }

  get seen(): TrafficKind[] {
    return [...this.#seenKinds]
  }

  /** Observes a request that does not come from the fixture itself. */
  observe({ apiName, request, clientId, topicName }: ArrivedRequest): void {
    const isFetch = apiName === 'Fetch' || apiName === 'ShareFetch'
    if ((!isFetch && apiName !== 'Produce') || !this.#unspared.has(clientId ?? '')) return
    if (!isFetch) return void this.#seenKinds.add('produce')
    if (apiName === 'Fetch' && isFollowerFetch(request)) return
    for (const requested of request.topics) {
      const { topicId, partitions } = requested
      const name = ('topic' in requested && requested.topic) || (topicName(topicId) ?? topicId)
      if (!this.#unsparedTopics.has(name)) continue
      this.#seenKinds.add('consume')
      for (const [pattern, selection] of this.#topics) {
        if (selection.has(name)) this.#seenKinds.add(`consume ${pattern}`)
      }
      for (const entry of partitions) {
        this.#onFetch(
          clientId ?? '',
          `${name}-${'partition' in entry ? entry.partition : entry.partitionIndex}`,
        )
      }
    }
  }

  #onFetch(clientId: string, partition: string): void {
    if (this.#seenKinds.has('partitions')) return
    const first = this.#firstPartitions.get(clientId) ?? partition
    this.#firstPartitions.set(clientId, first)
    if (first !== partition || this.#firstPartitions.size > MAX_CLIENTS)
      this.#seenKinds.add('partitions')
  }
}
