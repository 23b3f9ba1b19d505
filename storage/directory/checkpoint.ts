// Reads and writes the text format of checkpoint files: a version line "0", a line with the number
// of entries, and one line per entry. A corrupt file is reported as 'garbled' and never partly
// used.
import type { FileSystem } from '../fs/fs.ts'
import { readFile, replaceFile } from '../fs/whole-file.ts'

export const RECOVERY_POINT_CHECKPOINT = 'recovery-point-offset-checkpoint'
export const HIGH_WATERMARK_CHECKPOINT = 'replication-offset-checkpoint'
/** Records the offset up to which each compacted log is clean. */
export const CLEANER_CHECKPOINT = 'cleaner-offset-checkpoint'
export const LOG_START_OFFSET_CHECKPOINT = 'log-start-offset-checkpoint'

export interface PartitionOffset {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** Reads "topic partition offset" entries. Returns an empty list if the file does not exist. */
export function readOffsetCheckpoint(
  fs: FileSystem,
  path: string,
): readonly PartitionOffset[] | 'garbled' {
  const bytes = readFile(fs, path)
  if (bytes === undefined) return []
  const lines = parseCheckpoint(bytes.toString())
  if (lines === undefined) return 'garbled'
  const entries: PartitionOffset[] = []
  for (const [topic, partitionText, offsetText, ...rest] of lines) {
    const partition = Number(partitionText)
    const offset = Number(offsetText)
    const sound = Number.isSafeInteger(partition) && Number.isSafeInteger(offset) && offset >= 0
    if (topic === undefined || !sound || rest.length > 0) return 'garbled'
    entries.push({ topic, partition, offset })
  }
  return entries
}

export function writeOffsetCheckpoint(
  fs: FileSystem,
  path: string,
  entries: Iterable<PartitionOffset>,
): void {
  const lines: string[] = []
  for (const { topic, partition, offset } of entries) lines.push(`${topic} ${partition} ${offset}`)
  replaceFile(fs, path, formatCheckpoint(lines))
}

export function formatCheckpoint(lines: readonly string[]): string {
  return lines.length === 0 ? '0\n0\n' : `0\n${lines.length}\n${lines.join('\n')}\n`
}

/** Returns the fields of each entry, or undefined if the version or the entry count is wrong. */
export function parseCheckpoint(text: string): string[][] | undefined {
  const lines = text.split('\n')
  if (lines.at(-1) === '') lines.pop()
  const [version, count, ...entries] = lines
  if (version !== '0' || count === undefined || !/^\d+$/.test(count)) return undefined
  if (Number(count) !== entries.length) return undefined
  return entries.map((entry) => entry.trim().split(/\s+/))
}
