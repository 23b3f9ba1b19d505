// Mutations that no test can catch, because they do not change behaviour. The keys are those that
// mutate.ts prints, and the values give the reason.

const BY_FILE: Record<string, Record<string, string>> = {
  'src/broker/controller/eligible-leaders.ts': {
    "enablesElr: always name === 'FeatureLevelRecord'":
      'No other record has a feature level. The condition only narrows the type.',
  },
  'src/broker/coordinator/txn/marker-channel-manager.ts': {
    'resigned: drop this.#tasks.delete(partition)':
      'The set is only read to cancel its tasks again. The call only frees memory.',
  },
  'src/broker/partition/checkpoints.ts': {
    '#startWrite: never !isWanted()':
      'The background write checks this before its first step. At worst, a later write is repeated.',
  },
  'src/broker/partition/directories.ts': {
    '#freeIfReleased: always nameOnDisk !== undefined':
      'The set of released names never has undefined. The condition only narrows the type.',
  },
  'src/broker/partition/directory-moves.ts': {
    'stop: drop this.#options.deadlines.cancel(this.#next)':
      'The next slice finds no moves and schedules nothing. The call only frees a timer.',
  },
  'src/broker/partition/log-directories.ts': {
    'release: never this.#soleDirectory !== undefined':
      'With one directory, both maps are empty. The condition only saves the lookups.',
  },
  'src/broker/partition/replica-fetcher.ts': {
    '#append: never followed === undefined':
      'A response is handled only for a followed partition. The condition only narrows the type.',
  },
  'src/broker/partition/replica-manager.ts': {
    '#openPartition: never role === undefined':
      'A partition without a role ignores the checkpoint. The condition only saves the lookup.',
  },
  'src/broker/partition/unopened.ts': {
    'take: never waiting === undefined':
      'Without the topic, the partition is undefined too. The condition only narrows the type.',
  },
  'src/broker/partition/validate.ts': {
    'validateStream: use <= in budgetBytes < limit':
      'The batch is validated again without a budget, and gets the same error.',
    "rebuild: never typeof written === 'string'":
      'Validation has just decoded the same bytes with the same limit. The condition only narrows the type.',
  },
  'src/broker/raft/raft-client.ts': {
    '#scheduleTimeout: always this.#alarm === undefined':
      'Arming again replaces the alarm with one that is computed from the same state.',
  },
  'src/broker/raft/raft-log.ts': {
    'syncedEnd: use > in syncedOffset >= end.offset':
      'The lookup below finds the epoch of the last record too.',
  },
  'src/broker/raft/server.ts': {
    '#serve: drop slice.release()':
      'A fetch waits only with an empty slice, which holds no block or file.',
    'vote: never requested === undefined':
      'A missing partition also sets the error code. The condition only narrows the type.',
  },
  'src/broker/raft/snapshot.ts': {
    'removeLeftovers: never name.endsWith(DELETED_SUFFIX)':
      'Opening the metadata log has just removed every .deleted file in its directory.',
  },
  'src/broker/raft/voter-self-updater.ts': {
    '#actionFor: never voters === undefined':
      'kraft.version 1 is written in one batch with the voters. The condition narrows the type.',
  },
  'storage/producers/producer-state.ts': {
    '#abortedOf: never earlier.writtenSize === 0':
      'A scan of an empty segment visits no batch. The condition only saves loading its index.',
    '#replay: use > in segment.baseOffset >= end': 'The scan stops at its first batch.',
    'matchesReplay: drop byMarker.delete(entry.lastOffset)':
      'An entry that matches the replay is also possible. The call only saves the lookups.',
    'firstTxnOffsetFrom: always !batch.isControl':
      "The producer's marker ends the transaction, so no record lies between that start and its end.",
    'testBatchAt: never offset < segment.baseOffset':
      "The segment's first batch starts after the offset, so the result is undefined too.",
    'firstTxnOffsetFrom: always batch.lastOffset < last':
      'The producer has no records after its last batch. The condition only ends the scan early.',
    'testBatchAt: use > in position >= segment.writtenSize':
      'A scan from the end of the segment visits no batch, so the result is undefined too.',
  },
}

export const equivalents: ReadonlyMap<string, string> = new Map(
  Object.entries(BY_FILE).flatMap(([file, reasons]) =>
    Object.entries(reasons).map(([change, reason]) => [`${file} ${change}`, reason] as const),
  ),
)
