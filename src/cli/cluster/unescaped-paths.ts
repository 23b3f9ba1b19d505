// Earlier releases wrote a node's directory into log.dirs unescaped. If its path contained a comma
// or a backslash, the node stored its data somewhere else. A cluster that ran that way keeps
// using those directories.
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { type ClusterPlan, configOf, hasOtherSettings } from './plan.ts'

/** Returns the plan with `hasUnescapedPaths` if the cluster's data is in such directories. */
export function withUnescapedPaths(
  fs: FileSystem,
  directory: string,
  plan: ClusterPlan,
): ClusterPlan {
  const former: ClusterPlan = { ...plan, hasUnescapedPaths: true }
  const isFormer = (of: ClusterPlan): boolean => !hasOtherSettings(fs, directory, of, plan.first)
  if (isFormer(plan) || !isFormer(former)) return plan
  const { logDirectories, metadataDirectory } = configOf(former, directory, plan.first)
  // Several voters shared the directory before the comma, so they never formed a quorum.
  if (logDirectories.length > 1 && plan.voters > 1) return plan
  const found = readMetaProperties(fs, metadataDirectory)
  return found !== 'garbled' && found?.clusterId === plan.clusterId ? former : plan
}
