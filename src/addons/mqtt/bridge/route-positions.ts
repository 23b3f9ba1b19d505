// Gives each outbound route of the bridge its own position in a partition, so that an edit of the
// routes neither skips a record nor publishes an old one:
// - A route continues where it has stopped, even after runs without it, unless another route
//   has replaced it.
// - A new route with `retain` starts at the beginning, as do all routes at the first start.
// - Any other new route takes over from the topic's routes of the last run, or starts at the end.
import type { TopicPartition, TopicPartitionOffset } from '../../../client/index.ts'
import { formatTopicPartition } from '../../../client/topic-partition.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import { type BridgeRun, hashOf, metadataOf, readCommit } from './commit-metadata.ts'

/** The position of a route that starts with the partition's oldest record. */
export const BEGINNING = -1
/** The positions of further removed routes are forgotten. */
const MAX_REMOVED_ROUTES = 50

export class RoutePositions {
  readonly #hashes: ReadonlyMap<OutwardRoute, string>
  /** The routes of the last run, if they are known. */
  readonly #lastRoutes: readonly OutwardRoute[] | undefined
  /** The offsets at which this run starts, by partition name and route hash. */
  readonly #starts = new Map<string, ReadonlyMap<string, number>>()

  constructor(routes: readonly OutwardRoute[], lastRoutes: readonly OutwardRoute[] | undefined) {
    this.#hashes = new Map(routes.map((route) => [route, hashOf(route.name)]))
    this.#lastRoutes = lastRoutes
  }

  /** Returns true if the last run had no route for a topic. */
  isNew(topic: string): boolean {
    return this.#lastRoutes?.some(({ kafkaTopic }) => kafkaTopic === topic) === false
  }

  /**
   * Sets the positions in a partition, and returns the lowest. `end` is its end offset, if the
   * partition existed when its topic got a new route.
   */
  resume(
    place: TopicPartition,
    committed: TopicPartitionOffset | undefined,
    end: number | undefined,
  ): number {
    const saved = committed && readCommit(committed)?.positions
    const startOf = (route: OutwardRoute): number => {
      if (committed !== undefined && saved === undefined) return committed.offset
      return route.retain ? BEGINNING : (end ?? committed?.offset ?? BEGINNING)
    }
    const current = this.#routesOf(place.topic).map(([route, hash]) => {
      // What a route has published with `retain` is not repeated without that option.
      const retaining = saved?.get(hashOf(`${route.mapping} retain`))
      const own = saved?.get(hash) ?? retaining
      return [hash, own === undefined ? startOf(route) : Math.max(own, retaining ?? 0)] as const
    })
    const ended = new Set([...current.map(([hash]) => hash), ...this.#replacedIn(place.topic)])
    const removed = [...(saved ?? [])].filter(([hash]) => !ended.has(hash))
    const starts = new Map([...current, ...removed.slice(0, MAX_REMOVED_ROUTES)])
    this.#starts.set(formatTopicPartition(place), starts)
    return current.reduce((lowest, [, start]) => Math.min(lowest, start), Infinity)
  }

  /** Returns the offset below which a route skips the records of a partition. */
  startOf(place: TopicPartition, route: OutwardRoute): number {
    return this.#starts.get(formatTopicPartition(place))?.get(this.#hashes.get(route)!) ?? BEGINNING
  }

  /** Forgets the positions in a partition whose offsets are being reused. */
  forget(place: TopicPartition): void {
    this.#starts.delete(formatTopicPartition(place))
  }

  /** Adds the metadata to an offset before which all current routes have published the records. */
  toCommit(place: TopicPartitionOffset, run: BridgeRun): TopicPartitionOffset {
    const positions = new Map(this.#starts.get(formatTopicPartition(place)))
    for (const [, hash] of this.#routesOf(place.topic))
      positions.set(hash, Math.max(place.offset, positions.get(hash) ?? 0))
    return { ...place, metadata: metadataOf(place.offset, positions, run) }
  }

  /**
   * Returns the hashes of the last run's routes for a topic, if a new route takes over from them.
   */
  #replacedIn(topic: string): string[] {
    const last = this.#lastRoutes?.filter(({ kafkaTopic }) => kafkaTopic === topic) ?? []
    const isNew = ([route]: [OutwardRoute, string]): boolean =>
      last.every(({ mapping }) => mapping !== route.mapping)
    if (!this.#routesOf(topic).some(isNew)) return []
    // Without a position, a route with `retain` would start at the beginning.
    return last.flatMap(({ name, retain }) => (retain ? [] : hashOf(name)))
  }

  #routesOf(topic: string): [OutwardRoute, string][] {
    return [...this.#hashes].filter(([{ kafkaTopic }]) => kafkaTopic === topic)
  }
}
