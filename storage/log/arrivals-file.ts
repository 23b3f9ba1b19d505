// Reads and writes `samsa.arrivals`, which records when the records of a partition arrived. Its
// entries describe ranges of offsets instead of files, so they stay true when compaction merges
// segments, and say nothing about records that were written after them.
import { crc32c } from '../../protocol/records/crc32c.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { readFile, writeFile } from '../fs/whole-file.ts'

export const ARRIVALS_FILE = 'samsa.arrivals'

/** The arrival times of the records from the previous entry's `endOffset` to this one's. */
export interface ArrivalEntry {
  readonly endOffset: number
  /** The leader epoch of the range's last offset, or -1. Replaced records have another epoch. */
  readonly leaderEpoch: number
  readonly firstMs: number
  readonly lastMs: number
}

const VERSION = '0'

/** Returns undefined if the file is missing, corrupt or of an unknown version. */
export function readArrivals(fs: FileSystem, directory: string): ArrivalEntry[] | undefined {
  const text = readFile(fs, join(directory, ARRIVALS_FILE))?.toString()
  if (text === undefined) return undefined
  const lines = text.split('\n').slice(2, -1)
  const entries = lines.map((line) => {
    const [endOffset = 0, leaderEpoch = 0, firstMs = 0, lastMs = 0] = line.split(' ').map(Number)
    return { endOffset, leaderEpoch, firstMs, lastMs }
  })
  return format(entries) === text ? entries : undefined
}

/** Writes the file in place and without a sync. A torn file fails its checksum. */
export function writeArrivals(
  fs: FileSystem,
  directory: string,
  entries: readonly ArrivalEntry[],
): void {
  writeFile(fs, join(directory, ARRIVALS_FILE), Buffer.from(format(entries)))
}

function format(entries: readonly ArrivalEntry[]): string {
  const body = entries
    .map((entry) => `${entry.endOffset} ${entry.leaderEpoch} ${entry.firstMs} ${entry.lastMs}\n`)
    .join('')
  const bytes = Buffer.from(body)
  return `${VERSION}\n${crc32c(bytes, 0, bytes.length)}\n${body}`
}
