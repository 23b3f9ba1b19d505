// Converts the data directory of a single broker into that of a cluster's first node by moving its
// files into node1/. meta.properties moves first, so that the remaining files are never mistaken
// for a complete data directory. After a crash, the next start resumes the move.
import { CLUSTER_FILE } from '../../../storage/directory/background-files.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import { claimDataDirectory } from '../../config/data-directory.ts'
import { type ClusterPlan, dataDirectory, nodeIds } from './plan.ts'

/**
 * Moves the files. Throws StartFailure without changing anything if the broker cannot become part
 * of a cluster.
 */
export async function moveIntoNode(
  fs: FileSystem,
  directory: string,
  plan: ClusterPlan,
  begin: () => void,
): Promise<void> {
  const voters = nodeIds(plan).slice(0, plan.voters)
  if (fs.stat(join(directory, META_PROPERTIES)) !== undefined) {
    inspectDirectory(fs, directory, plan.first, { voters })
  }
  const lock = await claimDataDirectory(fs, directory)
  try {
    begin()
    const target = dataDirectory(directory, plan.first)
    fs.mkdir(target)
    const names = fs.readdir(directory).filter((name) => !FILES_TO_KEEP.test(name))
    const isFirst = (name: string): number => (name === META_PROPERTIES ? 0 : 1)
    for (const name of names.toSorted((a, b) => isFirst(a) - isFirst(b))) {
      fs.rename(join(directory, name), join(target, name))
      if (name === META_PROPERTIES) fs.syncDirectory(directory)
    }
    fs.syncDirectory(target)
    fs.syncDirectory(directory)
  } finally {
    lock.release()
  }
}

/**
 * The files that are not moved: those of the cluster itself, the lock that is held during the move,
 * and lost+found.
 */
const FILES_TO_KEEP = new RegExp(
  `^(node\\d+(\\.(log|pid|properties)(\\.tmp|.*\\.bak)?)?|${CLUSTER_FILE}(\\.tmp)?|control\\.sock|\\.gitignore|` +
    '\\.lock|\\.samsa-lock.*|lost\\+found)$',
)
