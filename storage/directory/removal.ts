// Parses and builds the names of partition directories, and removes such directories. A directory
// is renamed immediately, so that no log opens it, and its files are unlinked in the background.
import { assert } from '../../base/assert.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join, nameOf, parentOf } from '../fs/path.ts'
import { removeFilesInOrder } from '../fs/whole-file.ts'

const MAX_NAME_LENGTH = 255

/**
 * Renames a partition's directory with the `-delete` suffix and returns the new path. `uniqueId` is
 * 32 hexadecimal digits.
 */
export function renameForRemoval(fs: FileSystem, directory: string, uniqueId: string): string {
  return renameWithMark(fs, directory, `${uniqueId}-delete`)
}

/** Renames a directory with the `-stray` suffix, so that it is not opened. Its records are kept. */
export function renameToStray(fs: FileSystem, directory: string, uniqueId: string): string {
  return renameWithMark(fs, directory, `${uniqueId}-stray`)
}

/** Returns the directory name of a future replica. */
export function futureName(topic: string, index: number, uniqueId: string): string {
  return `${topic}-${index}.${uniqueId}-future`
}

/**
 * Whether the future replica's directory name is within the file name length limit. The name cannot
 * be shortened, because it identifies the topic.
 */
export function hasFutureName(topic: string, index: number): boolean {
  return futureName(topic, index, '0'.repeat(32)).length <= MAX_NAME_LENGTH
}

function renameWithMark(fs: FileSystem, directory: string, mark: string): string {
  assert(/^[0-9a-f]{32}-/.test(mark), 'a unique id is 32 hexadecimal digits')
  const name = nameOf(directory).replace(/\.[0-9a-f]{32}-future$/, '')
  const dashAt = name.lastIndexOf('-')
  const suffix = `${name.slice(dashAt)}.${mark}`
  const target = join(
    parentOf(directory),
    name.slice(0, dashAt).slice(0, MAX_NAME_LENGTH - suffix.length) + suffix,
  )
  fs.rename(directory, target)
  return target
}

/**
 * Removes a directory and its files one by one in the background. Throws if it cannot be listed.
 */
export function removeDirectoryLater(
  fs: FileSystem,
  directory: string,
  done: (error: Error | null) => void,
): void {
  const paths = fs.readdir(directory).map((name) => join(directory, name))
  removeFilesInOrder(fs, paths, (error) => {
    if (error !== null) return done(error)
    try {
      fs.rmdir(directory)
    } catch (cause) {
      return done(cause as Error)
    }
    done(null)
  })
}

/** The parsed name of a partition directory. */
export interface PartitionDirectory {
  readonly topic: string
  readonly partition: number
  readonly state: 'live' | 'delete' | 'stray' | 'future'
}

/** Returns undefined for an invalid name, which would prevent Apache Kafka from starting. */
export function parsePartitionDirectory(name: string): PartitionDirectory | undefined {
  const marked = /^(.+)\.[0-9a-f]{32}-(delete|stray|future)$/.exec(name)
  const found = /^(.+)-(\d+)$/.exec(marked?.[1] ?? name)
  if (found === null) return undefined
  const state = (marked?.[2] ?? 'live') as PartitionDirectory['state']
  return { topic: found[1]!, partition: Number(found[2]), state }
}
