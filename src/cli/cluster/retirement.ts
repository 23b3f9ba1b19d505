// 4-retire.sh marks the directory of a cluster that has moved to other machines. Its nodes still
// know the cluster id and the new voters, so a start would make them rejoin.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { usageFailure } from '../../../base/start-failure.ts'

export function retirementMarker(directory: string): string {
  return join(directory, 'RETIRED')
}

/** Throws StartFailure if the directory is marked. */
export function rejectIfRetired(fs: FileSystem, directory: string): void {
  const marker = retirementMarker(directory)
  if (fs.stat(directory)?.kind !== 'directory' || fs.stat(marker) === undefined) return
  throw usageFailure(
    `Cannot start the nodes in ${directory}: the migration script 4-retire.sh retired them, ` +
      'and they would rejoin the migrated cluster. Use another --data-dir for a new cluster. ' +
      `If the script was interrupted and needs these nodes to finish, delete ${marker}, start ` +
      'the nodes, and run the script again.',
  )
}
