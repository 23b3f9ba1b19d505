// Reads and writes the quorum-state file, which stores this node's epoch, leader and vote in Apache
// Kafka's JSON format. The file is replaced atomically before anything is sent or written in a new
// epoch. A standalone node does not sync the directory right away, so a power failure may restore
// its previous file until the records of the new epoch are synced.
import { isError } from '../../../base/built-in-types.ts'
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { exchangeFile, readFile } from '../../../storage/fs/whole-file.ts'

const QUORUM_STATE = 'quorum-state'

export interface QuorumState {
  /** The leader's ID, or -1 if it is unknown. */
  readonly leaderId: number
  readonly leaderEpoch: number
  /**
   * The candidate that this node voted for in `leaderEpoch`, or -1 if it has not voted in that
   * epoch.
   */
  readonly votedId: number
  readonly votedDirectoryId: Uuid
  /**
   * True if this voter started with an empty log and has not caught up yet. Apache Kafka ignores
   * this field.
   */
  readonly isNew?: boolean
  /** The voter IDs listed in the file. Present only with kraft.version 0. */
  readonly staticVoters?: readonly number[]
}

/** Returns undefined if the file does not exist, and 'garbled' if it is invalid. */
export function readQuorumState(
  fs: FileSystem,
  directory: string,
): QuorumState | 'garbled' | undefined {
  const bytes = readFile(fs, join(directory, QUORUM_STATE))
  if (bytes === undefined) return undefined
  let json: unknown
  try {
    json = JSON.parse(bytes.toString())
  } catch (error) {
    if (isError(error, SyntaxError)) return 'garbled'
    throw error
  }
  if (typeof json !== 'object' || json === null) return 'garbled'
  const content = json as FileContent
  const { leaderId, leaderEpoch, votedId, votedDirectoryId, currentVoters } = content
  if (!Number.isSafeInteger(leaderId) || !Number.isSafeInteger(leaderEpoch)) return 'garbled'
  return {
    leaderId: leaderId!,
    leaderEpoch: leaderEpoch!,
    votedId: votedId ?? -1,
    votedDirectoryId: votedDirectoryId ?? ZERO_UUID,
    ...(content.isNew === true && { isNew: true }),
    ...(Array.isArray(currentVoters) && {
      staticVoters: currentVoters.map(({ voterId }) => voterId),
    }),
  }
}

interface FileContent extends Partial<QuorumState> {
  readonly currentVoters?: readonly { readonly voterId: number }[] | null
}

/**
 * Replaces the file. With kraft.version 0, pass `staticVoters` to list them in the file
 * (data_version 0). The replacement is durable only once the directory is synced.
 */
export function writeQuorumState(
  fs: FileSystem,
  directory: string,
  state: QuorumState,
  staticVoters: readonly number[] | undefined,
): void {
  const { leaderId, leaderEpoch, votedId, votedDirectoryId } = state
  const json =
    staticVoters === undefined
      ? { leaderId, leaderEpoch, votedId, votedDirectoryId, data_version: 1 }
      : {
          clusterId: '',
          leaderId,
          leaderEpoch,
          votedId,
          appliedOffset: 0,
          currentVoters: staticVoters.map((voterId) => ({ voterId })),
          data_version: 0,
        }
  const text = JSON.stringify(state.isNew === true ? { ...json, isNew: true } : json)
  exchangeFile(fs, join(directory, QUORUM_STATE), text)
}
