// Pure functions that compute a partition's replicas during a reassignment (KIP-455). The replica
// list holds both the old and the new replicas, marked by `removing` and `adding`, until the new
// replicas are in sync.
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

/**
 * Returns the assignment that starts a move to `target`. It replaces any reassignment in progress.
 */
export function startReassignment(
  partition: PartitionImage,
  target: readonly number[],
): Assignment {
  const { replicas, addingReplicas } = partition
  const removing = without(replicas, target).toSorted((a, b) => a - b)
  const adding = without(target, replicas).toSorted((a, b) => a - b)
  return {
    replicas: [...target, ...removing],
    // If this reassignment adds no replicas, those that an earlier one was adding stay marked, so
    // that a cancellation does not revert to them.
    adding: adding.length > 0 ? adding : addingReplicas,
    removing,
  }
}

/**
 * Returns the original replicas, for canceling a reassignment. If none of them is in sync, the
 * first becomes the only ISR member, which requires an unclean election.
 */
export function revertReassignment(partition: PartitionImage): {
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

/**
 * Returns the final assignment and ISR if the new replicas are in `isr`. Otherwise returns the
 * arguments unchanged. A move to fewer replicas waits for all that remain, so that it does not
 * shrink the ISR needlessly (KAFKA-19975).
 */
export function maybeCompleteReassignment(
  assignment: Assignment,
  isr: readonly number[],
): { readonly assignment: Assignment; readonly isr: readonly number[] } {
  const { adding, removing } = assignment
  const replicas = without(assignment.replicas, removing)
  const remaining = without(isr, removing)
  const isInProgress = adding.length + removing.length > 0
  const awaited = adding.length < removing.length ? replicas : without(adding, removing)
  const isComplete = remaining.length > 0 && awaited.every((id) => remaining.includes(id))
  if (!isInProgress || !isComplete) return { assignment, isr }
  return { assignment: { replicas, adding: [], removing: [] }, isr: remaining }
}

function without(ids: readonly number[], others: readonly number[]): readonly number[] {
  return ids.filter((id) => !others.includes(id))
}
