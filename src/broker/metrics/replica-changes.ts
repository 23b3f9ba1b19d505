// Counts ISR changes and unclean elections for the partitions that this node leads, and drops the
// traffic counters of deleted topics.
import type { PartitionImage } from '../controller/image.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import type { Component } from '../lifecycle/components.ts'

/** The value of leaderRecoveryState after an unclean election. */
const RECOVERING = 1

export function replicaChanges({ changes, traffic }: Telemetry, nodeId: number): Component {
  const count = (before: PartitionImage, after: PartitionImage): void => {
    if (after.leader !== nodeId) return
    if (after.isr.length < before.isr.length) changes.isrShrinks++
    if (after.isr.length > before.isr.length) changes.isrExpands++
    const isUnclean = after.leaderRecoveryState === RECOVERING
    if (isUnclean && after.leaderEpoch > before.leaderEpoch) changes.uncleanElections++
  }
  return {
    name: 'the ISR change metrics',
    published(_image, { topics }) {
      for (const { name, before, after } of topics) {
        if (after === undefined) traffic.delete(name)
        for (const partition of after?.partitions ?? []) {
          const earlier = before?.partitions[partition.index]
          if (earlier !== undefined && earlier !== partition) count(earlier, partition)
        }
      }
    },
  }
}
