// Verifies the files of a partition or a whole data directory, and reports the file and byte
// position of each problem. It only reads, without locking or repairing anything, so it also works
// on a directory that a broker is using, on a copy, and on one that a broker cannot open.
import { pushAll } from '../../base/arrays.ts'
import type { FileSystem } from '../fs/fs.ts'
import { META_PROPERTIES } from '../directory/identity.ts'
import { checkDataDirectory } from './data-directory-check.ts'
import type { FileFinding } from './finding.ts'
import { type PartitionOptions, checkPartition } from './partition-check.ts'
import { parsePartitionDirectory } from '../directory/removal.ts'

export { checkDataDirectory } from './data-directory-check.ts'
export type { FileFinding, Remedy, Severity } from './finding.ts'
export { type PartitionOptions, type PartitionVerdict, checkPartition } from './partition-check.ts'

/**
 * Returns all findings for a partition directory or data directory, by file and position. A healthy
 * directory has only notes.
 */
export function verifyLog(
  fs: FileSystem,
  directory: string,
  options: PartitionOptions = {},
): FileFinding[] {
  if (!isDataDirectory(fs, directory)) {
    return [...checkPartition(fs, directory, options).findings]
  }
  const found: FileFinding[] = []
  for (const part of checkDataDirectory(fs, directory, options)) {
    pushAll(found, part.kind === 'directory' ? part.findings : part.verdict.findings)
  }
  return found
}

/** Whether this is a broker's data directory, as opposed to a single partition's. */
export function isDataDirectory(fs: FileSystem, directory: string): boolean {
  const names = fs.readdir(directory)
  if (names.includes(META_PROPERTIES)) return true
  return names.some((name) => parsePartitionDirectory(name)?.state === 'live')
}
