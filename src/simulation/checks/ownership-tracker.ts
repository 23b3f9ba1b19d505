// Tracks which group member owns which partitions or tasks, to detect double ownership. A member
// owns its assignment until it releases it or its session may have expired.
import { partitionFor } from '../../broker/coordinator/partition-for.ts'
import type { Cluster } from '../cluster.ts'

/**
 * Returns the group's coordinator according to the latest metadata. As in Apache Kafka, a former
 * coordinator that does not know it was replaced keeps responding to heartbeats, but those
 * responses do not renew a session.
 */
export function coordinatorIn({ metadata }: Cluster, group: string): number | undefined {
  const partitions = metadata?.topicsByName.get('__consumer_offsets')?.partitions
  const leader = partitions?.[partitionFor(group, partitions.length)]!.leader ?? -1
  return leader < 0 ? undefined : leader
}

export class OwnershipTracker {
  readonly #ownsUntil: (name: string) => number
  /** The assignment of each member, including members that have crashed. */
  readonly #assignments = new Map<string, readonly string[]>()

  /**
   * `ownsUntil` returns the time until which the group must not reassign a member's partitions or
   * tasks.
   */
  constructor(ownsUntil: (name: string) => number) {
    this.#ownsUntil = ownsUntil
  }

  /**
   * Replaces a member's assignment. Returns an error message if another member still owns a newly
   * assigned partition or task.
   */
  change(name: string, places: readonly string[], now: number): string | undefined {
    const before = this.#assignments.get(name) ?? []
    this.#assignments.set(name, places)
    for (const place of places.filter((each) => !before.includes(each))) {
      for (const [other, held] of this.#assignments) {
        if (other === name || !held.includes(place) || this.#ownsUntil(other) <= now) continue
        return `${name} was assigned ${place}, which ${other} still owns`
      }
    }
    return undefined
  }
}
