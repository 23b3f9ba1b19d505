// Where a log ends on the disk of a dead node. After a power loss that is before the end that the
// node had in memory.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { batchesIn } from '../../simulation/clients/batches.ts'

/** The offset behind the last whole batch in the files of a partition; 0 without any. */
export function endOnDisk(disk: FileSystem, partition: string): number {
  const folder = `/data/${partition}`
  if (disk.stat(folder) === undefined) return 0
  const segments = disk.readdir(folder).filter((name) => name.endsWith('.log'))
  const ends = segments.map((name) => {
    return batchesIn(readFile(disk, `${folder}/${name}`) ?? null).at(-1)?.nextOffset ?? 0
  })
  return Math.max(0, ...ends)
}
