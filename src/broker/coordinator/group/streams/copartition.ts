// Enforces co-partitioning. Topics that are joined need the same partition count, so repartition
// topics take their count from the other topics in the join.
import { maxOf } from '../../../../../base/arrays.ts'
import type { GroupError } from '../modern/group-error.ts'
import { type GroupStatus, STATUS, status } from './status.ts'
import { invalidTopology, type Subtopology, type Topology } from './topology.ts'

type Counts = Map<string, number>

/**
 * Updates the partition counts of the repartition topics in `counts`, and returns null if the
 * topics are co-partitioned. `countOf` returns the actual count for a topic that exists.
 */
export function copartition(
  topology: Topology,
  counts: Counts,
  countOf: (topic: string) => number,
): GroupStatus | GroupError | null {
  const repartitions = topology.subtopologies.flatMap((one) => one.repartitionSourceTopics)
  const fixed = new Set(repartitions.filter((one) => one.partitions !== 0).map(({ name }) => name))
  const internal = new Set(repartitions.map(({ name }) => name))
  for (const subtopology of topology.subtopologies) {
    for (const group of subtopology.copartitionGroups) {
      const names = namesOf(subtopology, group)
      if (names === undefined) {
        return invalidTopology(
          `A copartition group of subtopology ${subtopology.subtopologyId} refers to a ` +
            'topic that is not a source topic of that subtopology.',
        )
      }
      if (names.length === 0) continue
      const external = names.filter((name) => !internal.has(name))
      // External topics determine the count. If there are none, the repartition topics with a fixed
      // count do. As in Apache Kafka, that includes those of other copartition groups.
      const leading = external.length > 0 ? external : [...fixed]
      const sizes = new Set(leading.map(countOf))
      if (sizes.size > 1) {
        const list = leading.map((name) => `${name}: ${countOf(name)}`).sort()
        return incorrectlyPartitioned(
          `Co-partitioned topics must have the same number of partitions (${list.join(', ')}).`,
        )
      }
      const [size = maxOf(names.map(countOf))] = sizes
      for (const name of names.filter((one) => internal.has(one))) {
        if (fixed.has(name) && countOf(name) !== size) {
          return incorrectlyPartitioned(
            `Repartition topic ${name} has ${countOf(name)} partitions, but the topics that ` +
              `it is co-partitioned with have ${size}.`,
          )
        }
        counts.set(name, size)
      }
    }
  }
  return null
}

function incorrectlyPartitioned(detail: string): GroupStatus {
  return status(STATUS.INCORRECTLY_PARTITIONED_TOPICS, detail)
}

/**
 * Resolves the indexes in a copartition group to topic names. Returns undefined if an index is out
 * of range.
 */
function namesOf(
  { sourceTopics, repartitionSourceTopics }: Subtopology,
  group: Subtopology['copartitionGroups'][number],
): string[] | undefined {
  const names = [
    ...group.sourceTopics.map((at) => sourceTopics[at]),
    ...group.repartitionSourceTopics.map((at) => repartitionSourceTopics[at]?.name),
  ]
  return names.every((name) => name !== undefined) ? [...new Set(names)] : undefined
}
