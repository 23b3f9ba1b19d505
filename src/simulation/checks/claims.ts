// Who has which parts of a group's work. Members have what they were given until they give it up,
// or until the group has not heard of them for so long that it may give it to others.
import { partitionFor } from '../../broker/coordinator/partition-for.ts'
import type { Cluster } from '../cluster.ts'

/** The node that leads the group in the newest metadata. A former coordinator that has not heard of
 * its successor goes on answering heartbeats, as in Apache Kafka: they renew no session. */
export function coordinatorIn({ metadata }: Cluster, group: string): number | undefined {
  const partitions = metadata?.topicsByName.get('__consumer_offsets')?.partitions
  const leader = partitions?.[partitionFor(group, partitions.length)]!.leader ?? -1
  return leader < 0 ? undefined : leader
}

export class Claims {
  readonly #ownsUntil: (name: string) => number
  /** Also of members that crashed. */
  readonly #places = new Map<string, readonly string[]>()

  /** `ownsUntil`: until then the group has to respect what the member has. */
  constructor(ownsUntil: (name: string) => number) {
    this.#ownsUntil = ownsUntil
  }

  /** All that the member has from now on. Returns a complaint where another one still has a part of
   * it. */
  change(name: string, places: readonly string[], now: number): string | undefined {
    const before = this.#places.get(name) ?? []
    this.#places.set(name, places)
    for (const place of places.filter((each) => !before.includes(each))) {
      for (const [other, held] of this.#places) {
        if (other === name || !held.includes(place) || this.#ownsUntil(other) <= now) continue
        return `${name} was given ${place}, which ${other} still has`
      }
    }
    return undefined
  }
}
