// Plans the reassignment of all partitions to other brokers, in the format of
// kafka-reassign-partitions.sh. It is split into steps, so that clients keep their bandwidth and
// few leaders change at a time.
import type { PartitionInfo } from './survey.ts'

export interface ReassignmentStep {
  readonly bytes: number
  readonly partitions: readonly {
    readonly topic: string
    readonly partition: number
    readonly replicas: readonly number[]
  }[]
}

const MAX_STEP_PARTITIONS = 50
/** A partition that is larger than this gets a step of its own. */
export const MAX_STEP_BYTES = 1024 * 1024 * 1024

/**
 * Splits the move of all partitions onto `brokers` into steps. Each partition keeps its replication
 * factor, which must not exceed `brokers.length`. Partitions that are already on `brokers` are
 * skipped. A partition that is already being reassigned to `brokers` keeps its target, and its step
 * waits for it.
 */
export function reassignmentSteps(
  all: readonly PartitionInfo[],
  brokers: readonly number[],
): ReassignmentStep[] {
  // Consecutive partitions get different leaders, which spreads each topic across the brokers.
  // Internal topics move last.
  const ordered = all.toSorted(
    (a, b) =>
      Number(a.isInternal) - Number(b.isInternal) ||
      a.topic.localeCompare(b.topic, 'en') ||
      a.index - b.index,
  )
  const steps: { bytes: number; partitions: ReassignmentStep['partitions'][number][] }[] = []
  for (const [place, { topic, index, replicas: before, leaving, bytes }] of ordered.entries()) {
    const isPlaced = before.every((id) => brokers.includes(id))
    if (isPlaced && leaving === undefined) continue
    const replicas = isPlaced
      ? before
      : before.map((_, i) => brokers[(place + i) % brokers.length]!)
    const last = steps.at(-1)
    const hasRoom =
      last !== undefined &&
      last.partitions.length < MAX_STEP_PARTITIONS &&
      last.bytes + bytes <= MAX_STEP_BYTES
    const step = hasRoom ? last : { bytes: 0, partitions: [] }
    if (!hasRoom) steps.push(step)
    step.bytes += bytes
    step.partitions.push({ topic, partition: index, replicas })
  }
  return steps
}
