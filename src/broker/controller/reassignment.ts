// The replicas of a partition during a reassignment (KIP-455): both the old ones and the new ones,
// with `adding` and `removing` to tell them apart, until all that stay are in sync. Pure functions:
// they know neither requests nor brokers.
import type { PartitionImage } from './image.ts'

export interface Assignment {
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
}

export function assignmentOf(partition: PartitionImage): Assignment {
  const { replicas, addingReplicas: adding, removingReplicas: removing } = partition
  return { replicas, adding, removing }
}

export function isReassigning({ addingReplicas, removingReplicas }: PartitionImage): boolean {
  return addingReplicas.length + removingReplicas.length > 0
}

/** The first step towards `target`; another reassignment that is in progress ends with it. */
export function towards(partition: PartitionImage, target: readonly number[]): Assignment {
  const { replicas, addingReplicas } = partition
  const removing = without(replicas, target).toSorted((a, b) => a - b)
  const adding = without(target, replicas).toSorted((a, b) => a - b)
  return {
    replicas: [...target, ...removing],
    // Those that an earlier one was adding are still no replicas to return to.
    adding: adding.length > 0 ? adding : addingReplicas,
    removing,
  }
}

/** The replicas as they were before. Without any of them in sync the first one is to lead with what
 * it has, which is an unclean election. */
export function reverted(partition: PartitionImage): {
  readonly assignment: Assignment
  readonly isr: readonly number[]
  readonly isUnclean: boolean
} {
  const replicas = without(partition.replicas, partition.addingReplicas)
  const isr = without(partition.isr, partition.addingReplicas)
  const isUnclean = isr.length === 0
  const assignment = { replicas, adding: [], removing: [] }
  return { assignment, isr: isUnclean ? replicas.slice(0, 1) : isr, isUnclean }
}

/** What is left when all replicas that stay are in `isr`; otherwise everything as it is. */
export function completed(
  assignment: Assignment,
  isr: readonly number[],
): { readonly assignment: Assignment; readonly isr: readonly number[] } {
  const { adding, removing } = assignment
  const replicas = without(assignment.replicas, removing)
  const remaining = without(isr, removing)
  const isInProgress = adding.length + removing.length > 0
  const isComplete = remaining.length > 0 && replicas.every((id) => remaining.includes(id))
  if (!isInProgress || !isComplete) return { assignment, isr }
  return { assignment: { replicas, adding: [], removing: [] }, isr: remaining }
}

function without(ids: readonly number[], others: readonly number[]): readonly number[] {
  return ids.filter((id) => !others.includes(id))
}
