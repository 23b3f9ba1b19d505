// Translates the controller's cause of a leader change into the causes that the lab explains.
import type { ChangedPartition, PartitionCause } from '../../telemetry/broker-event.ts'
import type { LeaderChangeCause } from './tables.ts'

export function causeOf(
  { before, election }: ChangedPartition,
  cause: PartitionCause | undefined,
): LeaderChangeCause | undefined {
  if (election !== undefined) return election
  if (before.leader < 0) return 'in sync'
  if (cause === 'fenced' || cause === 'restarted' || cause === 'unfit') return 'fenced'
  if (cause === undefined) return undefined
  return cause === 'shutdown' || cause === 'preferred' ? cause : 'resigned'
}
