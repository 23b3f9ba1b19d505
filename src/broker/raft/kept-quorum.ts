// What this node has told others of its epoch and vote, in `quorum-state`: it is on the disk before
// anybody hears of it, or a crash would take it back.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { makeDirectory } from '../../../storage/fs/durable-directory.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { DurableQuorum } from './quorum.ts'
import { writeQuorumState } from './quorum-state.ts'

export interface KeptQuorumOptions {
  readonly fs: FileSystem
  readonly directory: string
  /** Others hear of it. */
  readonly isShared: boolean
}

export class KeptQuorum {
  readonly #options: KeptQuorumOptions
  #kept: DurableQuorum

  constructor(options: KeptQuorumOptions, kept: DurableQuorum) {
    this.#options = options
    this.#kept = kept
  }

  has({ epoch, leaderId, votedId, votedDirectoryId, isNew }: DurableQuorum): boolean {
    const kept = this.#kept
    const isVoteSame = votedId === kept.votedId && votedDirectoryId === kept.votedDirectoryId
    return epoch === kept.epoch && leaderId === kept.leaderId && isVoteSame && isNew === kept.isNew
  }

  /** `voters`: those of the configuration, where no record names them. Throws what the disk says. */
  keep(state: DurableQuorum, voters: readonly number[] | undefined): void {
    const { fs, directory, isShared } = this.#options
    const { epoch: leaderEpoch, leaderId, votedId, votedDirectoryId = ZERO_UUID, isNew } = state
    const file = { leaderId, leaderEpoch, votedId, votedDirectoryId, isNew: isNew === true }
    makeDirectory(fs, directory)
    writeQuorumState(fs, directory, file, voters)
    // A vote that a power loss takes back could be given twice.
    if (isShared) fs.syncDirectory(directory)
    this.#kept = state
  }
}
