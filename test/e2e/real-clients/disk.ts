// Reads partition sizes and record batch headers from a data directory, without using Samsa's own
// code. In a magic 2 batch, the attributes are at byte 21, the producer ID at byte 43 and the
// record count at byte 57.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'

export interface BatchHead {
  readonly codec: number
  readonly producerId: bigint
  readonly records: number
}

/** Returns the .log files of a topic, ordered by offset within each partition. */
function segmentFiles(dataDir: string, topic: string): string[] {
  const isPartition = new RegExp(`^${topic}-\\d+$`)
  return readdirSync(dataDir)
    .filter((name) => isPartition.test(name))
    .flatMap((name) => {
      const dir = path.join(dataDir, name)
      const files = readdirSync(dir).filter((file) => file.endsWith('.log'))
      return files.sort().map((file) => path.join(dir, file))
    })
}

/**
 * Finds the .cleaned and .swap files of unfinished compactions, and maps each path to its inode.
 * The inode distinguishes a file from a later one with the same name.
 */
export function unfinishedSwaps(dataDir: string): Map<string, number> {
  const found = new Map<string, number>()
  for (const dir of readdirSync(dataDir, { withFileTypes: true })) {
    if (!dir.isDirectory()) continue
    for (const name of readdirSync(path.join(dataDir, dir.name))) {
      const file = path.join(dataDir, dir.name, name)
      const stat = statSync(file, { throwIfNoEntry: false })
      if (/\.(cleaned|swap)$/.test(name) && stat !== undefined) found.set(file, stat.ino)
    }
  }
  return found
}

export function logBytes(dataDir: string, topic: string): number {
  return segmentFiles(dataDir, topic).reduce((sum, file) => sum + statSync(file).size, 0)
}

export function batchHeads(dataDir: string, topic: string): BatchHead[] {
  return segmentFiles(dataDir, topic).flatMap((file) => {
    const bytes = readFileSync(file)
    const heads: BatchHead[] = []
    for (let at = 0; at + 61 <= bytes.length; at += 12 + bytes.readInt32BE(at + 8)) {
      heads.push({
        codec: bytes.readInt16BE(at + 21) & 7,
        producerId: bytes.readBigInt64BE(at + 43),
        records: bytes.readInt32BE(at + 57),
      })
    }
    return heads
  })
}
