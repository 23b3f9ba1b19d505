// Persists this node's epoch and vote in the `quorum-state` file. They must be on disk before other
// nodes learn of them, or a crash could undo them.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { DurableQuorum } from './quorum.ts'
import { writeQuorumState } from './quorum-state.ts'

export interface QuorumStateStoreOptions {
  readonly fs: FileSystem
  readonly directory: string
  /** True if there are other nodes that rely on this state. */
  readonly isShared: boolean
}

export class QuorumStateStore {
  readonly #options: QuorumStateStoreOptions
  #stored: DurableQuorum

  constructor(options: QuorumStateStoreOptions, kept: DurableQuorum) {
    this.#options = options
    this.#stored = kept
  }

  hasStored({ epoch, leaderId, votedId, votedDirectoryId, isNew }: DurableQuorum): boolean {
    const kept = this.#stored
    const isVoteSame = votedId === kept.votedId && votedDirectoryId === kept.votedDirectoryId
    return epoch === kept.epoch && leaderId === kept.leaderId && isVoteSame && isNew === kept.isNew
  }

  /**
   * Writes the state. `voters` are the configured voters, given only if the log has no voter set.
   * Throws file system errors.
   */
  persist(state: DurableQuorum, voters: readonly number[] | undefined): void {
    const { fs, directory, isShared } = this.#options
    const { epoch: leaderEpoch, leaderId, votedId, votedDirectoryId = ZERO_UUID, isNew } = state
    const file = { leaderId, leaderEpoch, votedId, votedDirectoryId, isNew: isNew === true }
    createDirectory(fs, directory)
    writeQuorumState(fs, directory, file, voters)
    // Sync the directory, because a node that loses its vote in a power failure could vote twice.
    if (isShared) fs.syncDirectory(directory)
    this.#stored = state
  }
}
