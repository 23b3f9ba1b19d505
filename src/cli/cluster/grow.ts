// From one node to a cluster: the data directory of a node that was alone becomes that of the first
// node. Its files move into node1/, meta.properties first, so that nothing takes the rest for a
// whole data directory; a start after a crash goes on with it.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { inspectDirectory } from '../../broker/assembly/inspect-directory.ts'
import { claimDataDirectory } from '../../config/data-directory.ts'
import { CLUSTER_FILE, type ClusterPlan, dataDirectory, nodeIds } from './plan.ts'

/** Throws StartFailure, and leaves everything as it is, where this node cannot get others. */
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
    const names = fs.readdir(directory).filter((name) => !STAYING.test(name))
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

/** Of the cluster, or of the lock that is held while files move. */
const STAYING = new RegExp(
  `^(node\\d+(\\.(log|pid|properties)(\\.tmp)?)?|${CLUSTER_FILE}(\\.tmp)?|control\\.sock|\\.gitignore|` +
    '\\.lock|\\.samsa-lock.*|lost\\+found)$',
)
