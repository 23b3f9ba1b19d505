// Moves all partitions to other brokers, in steps: clients keep their bandwidth, and few leaders
// change at a time. Gives the content of kafka-reassign-partitions.sh's files.
import type { PartitionFacts } from './survey.ts'

export interface ReassignmentStep {
  readonly bytes: number
  readonly partitions: readonly {
    readonly topic: string
    readonly partition: number
    readonly replicas: readonly number[]
  }[]
}

export const MOST_STEP_PARTITIONS = 50
/** A larger partition has a step of its own. */
export const MOST_STEP_BYTES = 1024 * 1024 * 1024

/** Each partition keeps its number of replicas. Those that are on `brokers` already stay, and
 * those on their way there keep their goal, for which their step waits. No partition may have more
 * replicas than there are brokers. */
export function reassignmentSteps(
  all: readonly PartitionFacts[],
  brokers: readonly number[],
): ReassignmentStep[] {
  // Neighbours get different leaders, so the partitions of a topic spread. Coordinators move last.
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
      last.partitions.length < MOST_STEP_PARTITIONS &&
      last.bytes + bytes <= MOST_STEP_BYTES
    const step = hasRoom ? last : { bytes: 0, partitions: [] }
    if (!hasRoom) steps.push(step)
    step.bytes += bytes
    step.partitions.push({ topic, partition: index, replicas })
  }
  return steps
}
