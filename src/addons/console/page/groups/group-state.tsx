// A badge that shows a group's state, with an explanation as its tooltip.

const STATES: Readonly<Record<string, readonly [kind: string, meaning: string]>> = {
  Stable: ['good', 'All partitions are assigned to the group’s members.'],
  Empty: ['', 'The group has no members. Its offsets are retained and can be reset.'],
  PreparingRebalance: [
    'warn',
    'A rebalance has started. The group is waiting for all members to rejoin.',
  ],
  CompletingRebalance: ['warn', 'Partitions are being assigned to the members.'],
  Assigning: ['warn', 'Partitions are being assigned to the members.'],
  Reconciling: [
    'warn',
    'Members are revoking partitions that have been assigned to other members.',
  ],
  NotReady: [
    'warn',
    'A source or internal topic of this streams group is missing or has the wrong partition count.',
  ],
  Dead: ['bad', 'The group is being deleted.'],
}

export function GroupState({ state }: { readonly state: string }) {
  const [kind, meaning] = STATES[state] ?? ['', '']
  return (
    <span class={`badge ${kind}`} title={meaning}>
      {state}
    </span>
  )
}
