// Reads the cause of a leader change from the metadata that the controller committed with it.
import type { MetadataImage, PartitionImage } from '../../broker/controller/image.ts'
import type { LeaderChangeCause } from './tables.ts'

/**
 * Returns undefined if several changes were committed together, because the state on which the
 * controller decided is then unknown.
 */
export function causeOf(
  before: PartitionImage,
  { leader, isr, partitionEpoch }: PartitionImage,
  [previous, { brokers }]: readonly [MetadataImage, MetadataImage],
): LeaderChangeCause | undefined {
  if (partitionEpoch !== before.partitionEpoch + 1) return undefined
  if (leader >= 0 && !before.isr.includes(leader)) {
    const { eligibleLeaderReplicas: eligible, lastKnownElr } = before
    if (eligible.includes(leader)) return 'eligible'
    // A broker that registers after a crash stops being eligible in this very change.
    const isGone = (id: number): boolean =>
      brokers.get(id)?.epoch !== previous.brokers.get(id)?.epoch
    return eligible.every(isGone) && lastKnownElr.includes(leader) ? 'last known' : 'unclean'
  }
  if (before.leader < 0) return 'in sync'
  if (brokers.get(before.leader)?.inControlledShutdown) return 'shutdown'
  if (brokers.get(before.leader)?.fenced) return 'fenced'
  return leader >= 0 && isr.includes(before.leader) ? 'preferred' : 'resigned'
}
