// Removes a broker's data from a log directory, and leaves all other files.
//
// meta.properties is renamed first, so that no broker opens a directory that a crash has left half
// erased. If other files remain at the end, a marker lets the next start format the directory.
import type { FileSystem } from '../fs/fs.ts'
import { isSamePath, join } from '../fs/path.ts'
import { removeFile, writeFile } from '../fs/whole-file.ts'
import {
  CLEANER_CHECKPOINT,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  RECOVERY_POINT_CHECKPOINT,
} from './checkpoint.ts'
import { CLEAN_SHUTDOWN, ERASED, ERASING, META_PROPERTIES, SEEDED } from './identity.ts'
import { parsePartitionDirectory } from './removal.ts'
import { RESERVE_FILE } from './reserve.ts'
import { TOPIC_IDS } from './topic-ids.ts'

const DIRECTORY_FILES = [
  CLEAN_SHUTDOWN,
  CLEANER_CHECKPOINT,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  META_PROPERTIES,
  RECOVERY_POINT_CHECKPOINT,
  RESERVE_FILE,
  SEEDED,
  TOPIC_IDS,
  'bootstrap.checkpoint',
]
/** See "Files in a partition directory" and "Files of the metadata log" in FORMAT.md. */
const PARTITION_FILES = [
  /^\d{20}\.(log|index|timeindex|txnindex|snapshot)$/,
  /^\d{20}-\d{10}\.checkpoint$/,
  /^(partition\.metadata|leader-epoch-checkpoint|quorum-state|samsa\.[a-z.]+)$/,
]
const TEMPORARY_SUFFIXES = /(\.(deleted|cleaned|swap|part|tmp))+$/

/** Whether a broker has formatted the directory, so that `eraseLogDirectory` has work to do. */
export function hasBrokerData(fs: FileSystem, directory: string): boolean {
  return [META_PROPERTIES, ERASING].some((name) => fs.stat(join(directory, name)) !== undefined)
}

/** The caller must hold the directory's lock. A repeated call completes an interrupted one. */
export function eraseLogDirectory(fs: FileSystem, directory: string): void {
  if (!hasBrokerData(fs, directory)) return
  const inside = (name: string): string => join(directory, name)
  if (fs.stat(inside(META_PROPERTIES)) !== undefined)
    fs.rename(inside(META_PROPERTIES), inside(ERASING))
  fs.syncDirectory(directory)
  for (const name of fs.readdir(directory)) {
    if (DIRECTORY_FILES.includes(name.replace(TEMPORARY_SUFFIXES, ''))) removeFile(fs, inside(name))
    else if (isPartition(fs, directory, name)) erasePartition(fs, inside(name))
  }
  writeFile(fs, inside(ERASED), Buffer.alloc(0))
  fs.syncDirectory(directory)
  removeFile(fs, inside(ERASING))
  fs.syncDirectory(directory)
}

/** A link is not the broker's, whatever it leads to. */
function isPartition(fs: FileSystem, directory: string, name: string): boolean {
  const path = join(directory, name)
  if (parsePartitionDirectory(name) === undefined || fs.stat(path)?.kind !== 'directory')
    return false
  return !fs.realPath || isSamePath(fs.realPath(path), join(fs.realPath(directory), name))
}

function erasePartition(fs: FileSystem, directory: string): void {
  const names = fs.readdir(directory)
  const own = names.filter((name) =>
    PARTITION_FILES.some((pattern) => pattern.test(name.replace(TEMPORARY_SUFFIXES, ''))),
  )
  for (const name of own) removeFile(fs, join(directory, name))
  if (own.length === names.length) fs.rmdir(directory)
  else fs.syncDirectory(directory)
}
