// 4-retire.sh marks the directory of a cluster that has moved to other machines. Its nodes still
// know the cluster id and the new voters, so a start would make them rejoin.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { usageFailure } from '../../config/start-failure.ts'

export function retirementMarker(directory: string): string {
  return join(directory, 'RETIRED')
}

/** Throws StartFailure if the directory is marked. */
export function rejectIfRetired(fs: FileSystem, directory: string): void {
  const marker = retirementMarker(directory)
  if (fs.stat(directory)?.kind !== 'directory' || fs.stat(marker) === undefined) return
  throw usageFailure(
    `The nodes in ${directory} were retired by 4-retire.sh after a migration. They ` +
      'must not be started, because they would rejoin the migrated cluster. Use another ' +
      '--data-dir for a new cluster. If the script was interrupted and cannot finish ' +
      `without these nodes, delete ${marker}, start the nodes, and run the script ` +
      'again.',
  )
}
