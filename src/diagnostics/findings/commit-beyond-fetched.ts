// Detects a group member that commits an offset that it cannot have reached. The limit is the
// highest offset that any application has received in a response or has fetched from. It includes
// high watermarks, because clients rightly skip transaction markers, aborted records and compacted
// ranges.
//
// Commits in a transaction are checked too, but those of admin tools are not.
//
// A commit that skips offsets within the partition is not reported.
import type { TrackedPartition } from '../consumers/partitions.ts'
import type { Commit } from '../consumers/events.ts'
import type { Reader } from '../consumers/reader.ts'
import type { Evidence } from './evidence.ts'

export class CommitBeyondFetched {
  readonly #evidence: Evidence
  readonly #suspects = new WeakMap<TrackedPartition, { offset: number; withdraw: () => void }>()

  constructor(evidence: Evidence) {
    this.#evidence = evidence
  }

  onCommitRequest({ peer, group, isTransactional, partition: of, offset }: Commit): void {
    if (offset <= of.maxPosition) return
    const readers = isTransactional ? of.readers : of.attribution.readersOf({ group, peer })
    if (!readers.some((one) => one.servedFrom >= 0 && !one.peer.isTool)) return
    const { topic, index, maxPosition } = of
    const message =
      `Client ${peer.name} committed offset ${offset} of ${topic}-${index} for group ` +
      `${group}, but no consumer has advanced beyond offset ${maxPosition}. After a restart ` +
      'or a rebalance, the group will skip records or reset its offset.'
    const details = { message, group, topic, partition: index, offset }
    const withdraw = this.#evidence.report('commit-beyond-fetched', peer, details)
    if (withdraw !== undefined) this.#suspects.set(of, { offset, withdraw })
  }

  /**
   * Called when a consumer has successfully fetched from an offset beyond the records that it has
   * received. If that is the suspicious committed offset, the consumer skipped there on purpose, so
   * the finding is withdrawn. For example, kafkajs commits the target offset of a seek.
   */
  skipped({ partition, fetchOffset }: Reader): void {
    const suspect = this.#suspects.get(partition)
    if (suspect?.offset === fetchOffset) suspect.withdraw()
  }
}
