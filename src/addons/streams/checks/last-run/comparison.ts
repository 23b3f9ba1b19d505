// The two sides of the comparison: what the last run committed, and what the topology needs now.
import type { OffsetAndMetadata } from '../../../../client/index.ts'
import type { Topology } from '../../topology.ts'
import { type CommitMetadata, type Layout, parseMetadata } from '../../runtime/commit-metadata.ts'
import type { Names, Plan } from '../../runtime/plan.ts'

export interface Comparison {
  readonly topology: Topology
  readonly names: Names
  readonly plan: Plan
  /** The internal topics that do not exist yet. */
  readonly newTopics: ReadonlySet<string>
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

/** A difference from the last run that would make results wrong. */
export interface Change {
  readonly problem: string
  /** How to keep the state with right results. It continues "To keep the state,". */
  readonly remedy?: string
  /** Set if the option acceptChanges can let the application run with this change. */
  readonly acceptance?: { readonly name: string; readonly effect: string }
}
