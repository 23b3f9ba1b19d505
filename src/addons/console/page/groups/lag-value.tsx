// Shows a group's lag in a list. If some partitions have unknown lag, the total is marked as a
// lower bound.
import type { GroupLag } from '../../contract.ts'
import { briefCount, count, plural } from '../format.ts'

export function LagValue({ of: { lag, unknownLags, isPartial } }: { readonly of: GroupLag }) {
  if (lag === null) return <span title="Lag unknown">–</span>
  if (isPartial) return <span title="Some groups are missing">≥ {briefCount(lag)}</span>
  if (unknownLags === 0) return <span title={count(lag)}>{briefCount(lag)}</span>
  const without = `excluding ${plural(unknownLags, 'partition')} with unknown lag`
  return <span title={`${count(lag)}, ${without}`}>≥ {briefCount(lag)}</span>
}

export function HeldBadge({ of }: { readonly of: GroupLag | undefined }) {
  if (of?.isHeld !== true) return null
  return (
    <span
      class="badge warn"
      title="Consumers with isolation.level=read_committed are blocked by an open transaction"
    >
      open transaction
    </span>
  )
}
