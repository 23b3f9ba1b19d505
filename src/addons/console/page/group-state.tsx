// Kafka's name for the state of a group, with what it means.

const STATES: Readonly<Record<string, readonly [kind: string, meaning: string]>> = {
  Stable: ['good', 'All partitions are shared out among the members.'],
  Empty: ['', 'No members now. The offsets are kept, and can be reset.'],
  PreparingRebalance: ['warn', 'Members join or leave; nothing is read until all have answered.'],
  CompletingRebalance: ['warn', 'The partitions are being shared out.'],
  Assigning: ['warn', 'The partitions are being shared out.'],
  Reconciling: ['warn', 'Members give up partitions that others are to read.'],
  NotReady: ['warn', 'A topic that the group needs is missing.'],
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
