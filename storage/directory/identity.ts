// Reads and writes the files that identify a directory: meta.properties (cluster id, node id and
// directory id), partition.metadata (a partition's topic id), and .kafka_cleanshutdown (marks a
// clean shutdown and holds its broker epoch). Except for partition.metadata, they are replaced
// atomically and synced together with their directory.
import type { Uuid } from '../../base/uuid.ts'
import { parseStoredUuid } from '../../base/uuid.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { readFile, removeFile, replaceFile, writeFile } from '../fs/whole-file.ts'

export const META_PROPERTIES = 'meta.properties'
export const PARTITION_METADATA = 'partition.metadata'
export const MIRROR_STATE = 'samsa.mirror.json'
/** Marks a directory that has seed records. */
export const SEEDED = 'samsa.seeded'
/** The name of meta.properties while `samsa reset` removes the data. */
export const ERASING = '.samsa-erasing'
/** Marks a data directory from the end of `samsa reset` until it is formatted again. */
export const ERASED = '.samsa-erased'
/** The lowest producer ID that no broker of the project has given out, in decimal. */
export const USED_PRODUCER_IDS = '.samsa-producer-ids'
/** The schema of each ID that the project's registry has given out. */
export const USED_SCHEMA_IDS = '.samsa-schema-ids'
/** The hashes and counts of the seed's records, as JSON. */
export const SEED_OUTLINE = '.samsa-seed'
export const CLEAN_SHUTDOWN = '.kafka_cleanshutdown'
/** An empty file in the directory of a partition that failed to open because it is damaged. */
export const DAMAGE_MARKER = 'samsa.damaged'

export interface MetaProperties {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: Uuid | undefined
}

/** Returns undefined if the file is missing, or 'garbled' if it is not a valid version 1 file. */
export function readMetaProperties(
  fs: FileSystem,
  directory: string,
): MetaProperties | 'garbled' | undefined {
  const bytes = readFile(fs, join(directory, META_PROPERTIES))
  if (bytes === undefined) return undefined
  const values = parseProperties(bytes.toString())
  const clusterId = values.get('cluster.id')
  const nodeId = Number(values.get('node.id') ?? values.get('broker.id') ?? Number.NaN)
  const directoryText = values.get('directory.id')
  const directoryId = directoryText === undefined ? undefined : parseStoredUuid(directoryText)
  if (values.get('version') !== '1' || clusterId === undefined || clusterId === '') return 'garbled'
  if (!Number.isSafeInteger(nodeId) || nodeId < 0) return 'garbled'
  if (directoryText !== undefined && directoryId === undefined) return 'garbled'
  return { clusterId, nodeId, directoryId }
}

/**
 * Whether file names are case-insensitive in a data directory. The check needs the directory's
 * meta.properties to exist. Names are case-insensitive by default on macOS and Windows, and on
 * their disks when Linux mounts them.
 */
export function ignoresCase(fs: FileSystem, directory: string): boolean {
  const other = META_PROPERTIES.toUpperCase()
  return fs.stat(join(directory, other)) !== undefined && !fs.readdir(directory).includes(other)
}

export function writeMetaProperties(
  fs: FileSystem,
  directory: string,
  { clusterId, nodeId, directoryId }: MetaProperties,
): void {
  const lines = ['#', `cluster.id=${clusterId}`]
  if (directoryId !== undefined) lines.push(`directory.id=${directoryId}`)
  lines.push(`node.id=${nodeId}`, 'version=1')
  replaceFile(fs, join(directory, META_PROPERTIES), `${lines.join('\n')}\n`)
}

/** Returns a partition's topic id, undefined if the file is missing, or null if it is corrupt. */
export function readPartitionMetadata(fs: FileSystem, directory: string): Uuid | null | undefined {
  const bytes = readFile(fs, join(directory, PARTITION_METADATA))
  if (bytes === undefined) return undefined
  const found = /^version: 0\ntopic_id: (\S+)\s*$/.exec(bytes.toString())
  return found === null ? null : (parseStoredUuid(found[1]!) ?? null)
}

/** Writes the file and returns its path. It is durable once it and its directory are synced. */
export function writePartitionMetadata(fs: FileSystem, directory: string, topicId: Uuid): string {
  const path = join(directory, PARTITION_METADATA)
  // Written in place, because there is no valid earlier file to protect.
  writeFile(fs, path, Buffer.from(`version: 0\ntopic_id: ${topicId}`))
  return path
}

/**
 * Returns the broker epoch in the marker, -1 if it has none, or undefined if there is no marker.
 */
export function readCleanShutdown(fs: FileSystem, directory: string): number | undefined {
  const bytes = readFile(fs, join(directory, CLEAN_SHUTDOWN))
  if (bytes === undefined) return undefined
  const found = /"brokerEpoch"\s*:\s*(-?\d+)/.exec(bytes.toString())
  return found === null ? -1 : Number(found[1])
}

export function writeCleanShutdown(fs: FileSystem, directory: string, brokerEpoch: number): void {
  const text = `{"version":0,"brokerEpoch":${brokerEpoch}}`
  replaceFile(fs, join(directory, CLEAN_SHUTDOWN), text)
}

/** Durably removes the marker, which must not reappear after a crash. Call it before any write. */
export function removeCleanShutdown(fs: FileSystem, directory: string): void {
  if (removeFile(fs, join(directory, CLEAN_SHUTDOWN))) fs.syncDirectory(directory)
}

/** Parses the subset of Java properties that these files use: comments, '=' or ':', and escapes. */
function parseProperties(text: string): Map<string, string> {
  const values = new Map<string, string>()
  for (const raw of text.split(/\r?\n/)) {
    const line = raw.trim()
    if (line === '' || line.startsWith('#') || line.startsWith('!')) continue
    const found = /^([^=:\s]+)\s*[=:]?\s*(.*)$/.exec(line)
    if (found !== null) values.set(found[1]!, found[2]!.replace(/\\(.)/g, '$1'))
  }
  return values
}
