// Before one byte of a data directory is written, its lock included: whether this build can
// continue what lies there. What it does not implement ends the start with a sentence that names
// it, the file and what to do. Damage is not judged here: whoever opens the files finds it again.
import { ZERO_UUID } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { META_PROPERTIES, type MetaProperties } from '../../../storage/directory/identity.ts'
import { directoryFailure } from '../../config/data-directory.ts'
import { StartFailure } from '../../config/start-failure.ts'
import { identityOf, METADATA_DIRECTORY, refuseForeignFiles } from '../controller/format.ts'
import { type ExpectedQuorum, loadDirectory, type LoadedDirectory } from '../controller/load.ts'
import type { Voter } from '../raft/control-records.ts'
import { newestVoters } from '../raft/voter-history.ts'
import { partitionIn } from './other-directories.ts'

export interface Inspection {
  /** Whose directory it is; undefined for one that is not formatted yet. */
  readonly owner: MetaProperties | undefined
  /** Those that its metadata log names, or that it was formatted with; 'none' where the log is
   * empty too, 'others' where it belongs to a controller that waits to be told of them. */
  readonly voters: readonly Voter[] | 'none' | 'others' | undefined
  /** Of its metadata log, from the newest snapshot on; none where that cannot be read. */
  records(): LoadedDirectory['records']
  /** What was read already, as long as the files are the same. */
  unchanged(): LoadedDirectory | undefined
}

/** Throws StartFailure; writes nothing. `nodeId` undefined: any will do. */
export function inspectDirectory(
  fs: FileSystem,
  directory: string,
  nodeId: number | undefined,
  expected: ExpectedQuorum = {},
): Inspection {
  try {
    const before = stampOf(fs, directory)
    const found = before === undefined ? undefined : identityOf(fs, directory, nodeId)
    const loaded = before === undefined ? undefined : inspect(fs, directory, { found, expected })
    return {
      owner: found,
      voters: found === undefined ? 'none' : votersIn(loaded?.scanned),
      records: () => loaded?.records ?? [],
      unchanged: () => (stampOf(fs, directory) === before ? loaded : undefined),
    }
  } catch (error) {
    throw directoryFailure(directory, error)
  }
}

function votersIn(scanned: LoadedDirectory['scanned'] | undefined): Inspection['voters'] {
  if (scanned === undefined) return undefined
  const named = newestVoters(scanned.voters).voters
  if (named !== undefined) return named
  const { quorumState, endOffset, hasBootstrap } = scanned
  if (quorumState?.staticVoters?.length === 0) return 'others'
  if (endOffset > 0) return undefined
  // As `kafka-storage.sh format --no-initial-controllers` leaves it.
  return hasBootstrap && quorumState === undefined ? 'others' : 'none'
}

function inspect(
  fs: FileSystem,
  directory: string,
  { found, expected }: { found: MetaProperties | undefined; expected: ExpectedQuorum },
): LoadedDirectory | undefined {
  if (found === undefined) {
    refuseForeignFiles(fs, directory)
    return undefined
  }
  refuseLonelyPartitions(fs, directory)
  let loaded
  try {
    const identity = { ...found, directoryId: found.directoryId ?? ZERO_UUID }
    loaded = loadDirectory(fs, directory, identity, expected)
  } catch (error) {
    // Damaged, or in the hands of a running broker: told apart by whoever takes the lock.
    if (error instanceof StartFailure && error.cause !== undefined) return undefined
    throw error
  }
  return found.directoryId === undefined ? undefined : loaded
}

/** Changes with every write to the metadata log; undefined without a directory. */
function stampOf(fs: FileSystem, directory: string): string | undefined {
  if (fs.stat(directory) === undefined) return undefined
  const path = join(directory, METADATA_DIRECTORY)
  const names = fs.stat(path) === undefined ? [] : fs.readdir(path)
  const files = names.map((name) => [name, fs.stat(join(path, name))])
  return JSON.stringify([readFile(fs, join(directory, META_PROPERTIES))?.toString(), files])
}

/** One of several log.dirs, or metadata.log.dir was another: they would become strays here. */
function refuseLonelyPartitions(fs: FileSystem, directory: string): void {
  if (fs.stat(join(directory, METADATA_DIRECTORY)) !== undefined) return
  const partition = partitionIn(fs, directory)
  if (partition === undefined) return
  throw new StartFailure(
    `${directory} holds partitions (${partition}) but no ${METADATA_DIRECTORY}: it is one of ` +
      'several directories: name all of them in log.dirs, and metadata.log.dir if it was set; ' +
      'nothing was changed.',
  )
}
