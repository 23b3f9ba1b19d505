// Detects a group that keeps committing the offset at which it started, or the next one, while it
// reads on. Deliveries alone do not show this, because a correct consumer prefetches records and
// may stop before its next commit. Repeated commits alone do not either, because a timer repeats
// the position of a paused consumer. Any commit of another offset disproves it.
//
// The warning needs three such commits, while the consumer fetches at least three records further.
//
// Clients that do not resend an unchanged offset, such as Sarama, are not detected.
import { setRecent } from '../../../base/maps.ts'
import type { Warning } from '../../telemetry/finding.ts'
import type { Commit } from '../consumers/events.ts'
import type { TrackedPartition } from '../consumers/partitions.ts'
import type { Reader } from '../consumers/reader.ts'
import type { Evidence } from './evidence.ts'
import { fixFor } from './fixes.ts'

const MIN_COMMITS = 3
const MIN_OFFSETS_BEYOND = 3
/** The maximum number of (group, partition) pairs to track. */
const MAX_POSITIONS = 10_000

interface Position {
  readonly first: Commit
  readonly reader: Reader
  readonly timestamp: number
  /** The number of commits that left out records which the consumer had received. */
  commits: number
}

export class CommitNeverAdvances {
  readonly #evidence: Evidence
  /** Null once the warning is ruled out. */
  readonly #positions = new Map<string, Position | null>()

  constructor(evidence: Evidence) {
    this.#evidence = evidence
  }

  /** `readers` may belong to the group, and have received records. There is at least one. */
  committed(commit: Commit, readers: readonly Reader[]): void {
    const { group, partition, offset } = commit
    const key = keyOf(group, partition)
    const known = this.#positions.get(key)
    if (known === null) return this.#set(key, null)
    const reader = readers[0]!
    const position = known ?? {
      first: commit,
      reader,
      timestamp: this.#evidence.clock.now(),
      commits: 0,
    }
    if (reader.servedUpTo > offset) position.commits++
    // Of several connections with one client ID, the one that reads on may be in another group.
    const isSuspect =
      readers.length === 1 &&
      offset === position.first.offset &&
      offset <= reader.firstServedFrom + 1
    this.#set(key, isSuspect ? position : null)
  }

  /** Called for a commit that belongs to no known reader, such as that of a transaction. */
  committedByOther({ group, partition, offset }: Commit): void {
    const key = keyOf(group, partition)
    const known = this.#positions.get(key)
    if (known && known.first.offset !== offset) this.#set(key, null)
  }

  *warnings(): Generator<Warning> {
    for (const position of this.#positions.values()) {
      if (position === null || !hasReadPastCommit(position)) continue
      const { first, reader, timestamp } = position
      const { peer, group, offset } = first
      const { topic, index } = first.partition
      yield {
        kind: 'commit-never-advances',
        message:
          `Client ${peer.name} kept committing offset ${offset} of ${topic}-${index} for group ` +
          `${group}, although it had fetched up to offset ${reader.fetchOffset}. After a restart ` +
          'or rebalance, the group will receive these records again.',
        fix: fixFor('commit-never-advances', peer.library),
        clientId: peer.clientId,
        group,
        topic,
        partition: index,
        offset,
        timestamp,
      }
    }
  }

  clear(): void {
    this.#positions.clear()
  }

  #set(key: string, position: Position | null): void {
    setRecent(this.#positions, key, position, MAX_POSITIONS)
  }
}

function keyOf(group: string, { topic, index }: TrackedPartition): string {
  return `${topic}:${index}:${group}`
}

function hasReadPastCommit({ first, reader, commits }: Position): boolean {
  // A consumer that goes back to a record rightly commits it, and nobody receives aborted records.
  if (reader.hasRewound || reader.partition.isLastInTransaction) return false
  const from = Math.max(first.offset, reader.firstServedFrom)
  return commits >= MIN_COMMITS && reader.fetchOffset - from >= MIN_OFFSETS_BEYOND
}
