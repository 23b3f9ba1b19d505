// Mutations that no test can catch, because they do not change behaviour. The keys are those that
// mutate.ts prints, and the values give the reason.

const BY_FILE: Record<string, Record<string, string>> = {
  'src/broker/partition/replica-manager.ts': {
    '#openPartition: never role === undefined':
      'A partition without a role ignores the checkpoint. The condition only saves the lookup.',
  },
  'src/broker/raft/server.ts': {
    'vote: never asked === undefined':
      'A missing partition also sets the error code. The condition only narrows the type.',
  },
  'storage/producers/producer-state.ts': {
    'firstLeft: always batch.lastOffset < last':
      'The producer has no records after its last batch. The condition only ends the scan early.',
    'isAt: use > in position >= segment.writtenSize':
      'A scan from the end of the segment visits no batch, so the result is undefined too.',
  },
}

export const equivalents: ReadonlyMap<string, string> = new Map(
  Object.entries(BY_FILE).flatMap(([file, reasons]) =>
    Object.entries(reasons).map(([change, reason]) => [`${file} ${change}`, reason] as const),
  ),
)
