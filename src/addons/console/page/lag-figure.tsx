// The lag of a group in a list: a lower bound where partitions are left out of it.
import type { GroupLag } from '../contract.ts'
import { briefCount, count, plural } from './format.ts'

export function LagFigure({ of: { lag, unknownLags } }: { readonly of: GroupLag }) {
  if (lag === null) return <span title="Not known">–</span>
  if (unknownLags === 0) return <span title={count(lag)}>{briefCount(lag)}</span>
  const without = `without ${plural(unknownLags, 'partition')} where it is unknown`
  return <span title={`${count(lag)}, ${without}`}>≥ {briefCount(lag)}</span>
}

export function HeldBadge({ of }: { readonly of: GroupLag | undefined }) {
  if (of?.isHeld !== true) return null
  return (
    <span class="badge warn" title="Readers of committed records stop at an open transaction">
      open transaction
    </span>
  )
}
