// Earlier releases wrote a node's directory into log.dirs unescaped. If its path contained a comma
// or a backslash, the node stored its data somewhere else. A cluster that ran that way keeps
// using those directories.
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { parseProperties } from '../../../base/properties.ts'

/** The first node of a cluster. */
export interface FirstNode {
  readonly clusterId: string
  /** The number of voters in the cluster. */
  readonly voters: number
  /** The absolute path of the directory that is meant for the node's data. */
  readonly dataDirectory: string
  readonly settingsFile: string
}

/**
 * Error codes which show that a node running as the current user cannot have stored anything at a
 * path.
 */
const UNUSABLE_PATH_CODES = ['EACCES', 'EPERM', 'ENOTDIR', 'EINVAL']

/** Whether the node's data is in the directory that its unescaped path is parsed as. */
export function isDataAtUnescapedPath(fs: FileSystem, node: FirstNode): boolean {
  const { clusterId, voters, dataDirectory, settingsFile } = node
  const line = `log.dirs=${dataDirectory}\n`
  const [first = '', ...others] = parseProperties(line)[0]!.value.split(',')
  if (first === dataDirectory) return false
  // With a comma in the path, all nodes used the directory named by the text before the comma.
  // Several voters could not share it, so they never formed a quorum.
  if (others.length > 0 && voters > 1) return false
  if (clusterIdIn(fs, first.trim()) !== clusterId) return false
  if (clusterIdIn(fs, dataDirectory) !== clusterId) return true
  // If both directories have data, the properties file shows which one was used last.
  return readFile(fs, settingsFile)?.includes(`\n${line}`) === true
}

function clusterIdIn(fs: FileSystem, directory: string): string | undefined {
  try {
    const found = readMetaProperties(fs, directory)
    return found === 'garbled' ? undefined : found?.clusterId
  } catch (error) {
    if (UNUSABLE_PATH_CODES.includes(codeOf(error))) return undefined
    throw error
  }
}
