// Finds the log end offset on the disk of a stopped node. After a power loss, it can be lower than
// the log end offset that the node had in memory.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { batchesIn } from '../../simulation/clients/batches.ts'

/**
 * Returns the offset after the last complete batch in a partition's files, or 0 if there is none.
 */
export function endOnDisk(disk: FileSystem, partition: string): number {
  const folder = `/data/${partition}`
  if (disk.stat(folder) === undefined) return 0
  const segments = disk.readdir(folder).filter((name) => name.endsWith('.log'))
  const ends = segments.map((name) => {
    return batchesIn(readFile(disk, `${folder}/${name}`) ?? null).at(-1)?.nextOffset ?? 0
  })
  return Math.max(0, ...ends)
}
