// Gives each outbound route of the bridge its own position in a partition, so that an edit of the
// routes neither skips a record nor publishes an old one:
// - A route continues where it has stopped, even after runs without it, unless another route
//   has replaced it.
// - A new route with `retain` starts at the beginning, as do all routes at the first start.
// - Any other new route takes over from the routes that it replaces, or starts at the end.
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
  /** The hashes of the routes that have a position. They read new partitions from the beginning. */
  readonly #knownHashes = new Set<string>()
  /** The offsets at which this run starts, by partition name and route hash. */
  readonly #starts = new Map<string, ReadonlyMap<string, number>>()

  constructor(routes: readonly OutwardRoute[], lastRoutes: readonly OutwardRoute[] | undefined) {
    this.#hashes = new Map(routes.map((route) => [route, hashOf(route.name)]))
    this.#lastRoutes = lastRoutes
  }

  /** Returns true if a route of the topic may have to start at its end. */
  hasNewRoute(topic: string): boolean {
    return this.#routesOf(topic).some(([route]) => this.#isNew(route))
  }

  /** Notes which routes have a position in any partition. Call it before `resume`. */
  noteCommits(commits: readonly TopicPartitionOffset[]): void {
    for (const commit of commits) {
      for (const hash of readCommit(commit)?.positions.keys() ?? []) this.#knownHashes.add(hash)
    }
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
    const replaced = this.#replacedIn(place.topic)
    const startOf = (route: OutwardRoute, hash: string): number => {
      if (committed !== undefined && saved === undefined) return committed.offset
      // What a route has published with `retain` is not repeated without that option.
      const retainingHash = hashOf(`${route.mapping} retain`)
      const own = Math.max(saved?.get(hash) ?? BEGINNING, saved?.get(retainingHash) ?? BEGINNING)
      const isKnown = this.#knownHashes.has(hash) || this.#knownHashes.has(retainingHash)
      if (isKnown || route.retain) return own
      const isAdded = this.#isNew(route) && replaced.length === 0
      return (isAdded ? end : undefined) ?? committed?.offset ?? BEGINNING
    }
    const routes = this.#routesOf(place.topic)
    const current = routes.map(([route, hash]) => [hash, startOf(route, hash)] as const)
    // Without a position, a route with `retain` would start at the beginning.
    const forgotten = replaced.flatMap(({ name, retain }) => (retain ? [] : hashOf(name)))
    const ended = new Set([...routes.map(([, hash]) => hash), ...forgotten])
    const removed = [...(saved ?? [])].filter(([hash]) => !ended.has(hash))
    const starts = new Map([...current, ...removed.slice(0, MAX_REMOVED_ROUTES)])
    this.#starts.set(formatTopicPartition(place), starts)
    return current.reduce((lowest, [, start]) => Math.min(lowest, start), Infinity)
  }

  /** Returns the offset below which a route skips the records of a partition. */
  startOf(place: TopicPartition, route: OutwardRoute): number {
    return this.#starts.get(formatTopicPartition(place))?.get(this.#hashes.get(route)!) ?? BEGINNING
  }

  /** Moves all routes to the beginning of a partition whose offsets are being reused. */
  forget(place: TopicPartition): void {
    const name = formatTopicPartition(place)
    this.#starts.set(name, new Map(Array.from(this.#starts.get(name) ?? [], ([hash]) => [hash, 0])))
  }

  /** Adds the metadata to an offset before which all current routes have published the records. */
  toCommit(place: TopicPartitionOffset, run: BridgeRun): TopicPartitionOffset {
    const positions = new Map(this.#starts.get(formatTopicPartition(place)))
    for (const [, hash] of this.#routesOf(place.topic))
      positions.set(hash, Math.max(place.offset, positions.get(hash) ?? 0))
    return { ...place, metadata: metadataOf(place.offset, positions, run) }
  }

  #isNew({ mapping }: OutwardRoute): boolean {
    return this.#lastRoutes?.every((last) => last.mapping !== mapping) === true
  }

  /** Returns the routes of a topic that are gone since the last run, if a new one takes over. */
  #replacedIn(topic: string): OutwardRoute[] {
    const routes = this.#routesOf(topic)
    const isGone = ({ kafkaTopic, mapping }: OutwardRoute): boolean =>
      kafkaTopic === topic && routes.every(([route]) => route.mapping !== mapping)
    return this.hasNewRoute(topic) ? this.#lastRoutes!.filter(isGone) : []
  }

  #routesOf(topic: string): [OutwardRoute, string][] {
    return [...this.#hashes].filter(([{ kafkaTopic }]) => kafkaTopic === topic)
  }
}
