// Checks the files of a partition or of a whole data directory, and says of each thing that is
// wrong in which file and at which byte. Reads only: creates, renames, locks and repairs nothing,
// so it works on a directory that a broker has open, on a copy, and on one that no broker opens.
import { pushAll } from '../../base/arrays.ts'
import type { FileSystem } from '../fs/fs.ts'
import { META_PROPERTIES } from '../directory/identity.ts'
import { checkDataDirectory } from './data-directory-check.ts'
import type { Finding } from './finding.ts'
import { type PartitionOptions, checkPartition } from './partition-check.ts'
import { parsePartitionDirectory } from '../directory/removal.ts'

export { type DirectoryOptions, type Part, checkDataDirectory } from './data-directory-check.ts'
export type { Finding, Remedy, Severity } from './finding.ts'
export { type PartitionOptions, type PartitionVerdict, checkPartition } from './partition-check.ts'

/**
 * Everything that is found in `directory`, a partition's or a data directory, by file and byte. Of
 * a sound one: nothing but notes.
 */
export function verifyLog(
  fs: FileSystem,
  directory: string,
  options: PartitionOptions = {},
): Finding[] {
  if (!isDataDirectory(fs, directory)) {
    return [...checkPartition(fs, directory, options).findings]
  }
  const found: Finding[] = []
  for (const part of checkDataDirectory(fs, directory, options)) {
    pushAll(found, part.kind === 'directory' ? part.findings : part.verdict.findings)
  }
  return found
}

/** Of a broker, with partitions in it; not one partition's. */
export function isDataDirectory(fs: FileSystem, directory: string): boolean {
  const names = fs.readdir(directory)
  if (names.includes(META_PROPERTIES)) return true
  return names.some((name) => parsePartitionDirectory(name)?.state === 'live')
}
