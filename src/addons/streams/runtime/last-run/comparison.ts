// The two sides of the comparison: what the last run committed, and what the topology needs now.
import type { Warnings } from '../../../../../base/warnings.ts'
import type { Client, OffsetAndMetadata } from '../../../../client/index.ts'
import type { Topology } from '../../topology.ts'
import { type CommitMetadata, type Layout, parseMetadata } from '../commit-metadata.ts'
import type { Names } from '../plan.ts'
import type { Planner } from '../planner.ts'
import { START_AGAIN } from '../state-warnings.ts'

export interface Comparison {
  readonly client: Client
  readonly topology: Topology
  readonly names: Names
  readonly planner: Planner
  readonly warnings: Warnings
  /** The offsets of the application's group, by topic and partition. */
  readonly committed: ReadonlyMap<string, ReadonlyMap<number, OffsetAndMetadata>>
  /** The layout of each input topic in this topology. */
  readonly layouts: ReadonlyMap<string, Layout>
}

export interface Commit extends CommitMetadata {
  readonly partition: number
  readonly offset: number
}

/** Returns the commits of the partitions of a topic that had records, with their metadata. */
export function commitsOf({ committed }: Comparison, topic: string): Commit[] {
  return [...(committed.get(topic) ?? [])]
    .filter(([, { offset }]) => offset > 0)
    .map(([partition, { offset, metadata }]) => ({ partition, offset, ...parseMetadata(metadata) }))
}

/** Warns once for each `cause`. `remedy` continues the advice to start again. */
export function warn({ warnings }: Comparison, cause: string, problem: string, remedy = ''): void {
  warnings.raise(cause, `${problem}. To process the input again, ${START_AGAIN}${remedy}`)
}
