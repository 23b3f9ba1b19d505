// Gives a broker its own volume, and takes the old broker's data out of the container.
import path from 'node:path'
import { wrapText } from '../../../base/wrap.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { DATA_MOUNTS } from './families.ts'
import { contains, WRITABLE_FOLDERS } from './image-paths.ts'
import { oldDirectories, warnOfLostData } from './old-data.ts'
import {
  commandLineOf,
  expandVariables,
  listOf,
  type Mount,
  mountOf,
  replicasOf,
} from './project.ts'
import { isRoot, type Replacement } from './replacement.ts'

/** Folders of a node or partition. Other mounts in a data folder are the user's own files. */
const DATA_FOLDER = /\/(kafka-logs[^/]*|([^/]+-)?\d+)\/?$/
/** Settings in a command that take precedence over the override's variables. */
const FORCED_DIRECTORIES =
  /(?:--override[\s=\\"']+(?:metadata\.)?log\.dirs?|\bKAFKA_\w*LOG_DIRS?)=["']?([/$][^\s"';]+)/g
/** The choices for Samsa's data directory, which are all writable. */
const NEW_DIRECTORIES = ['/data', '/var/lib/kafka/data', '/tmp/kafka-logs']
/** No other image declares a volume at this path. */
const PRIVATE_DIRECTORY = '/var/lib/samsa'
/** Scripts, certificates and JAAS files. */
const USER_FILES = /\/[\w./-]+\.(sh|jks|p12|pem|conf)\b/g
const BITNAMI_CONFIG = '/bitnami/kafka/config'

/** Keeps a `dataVolume` that is set, and adds the new volumes to `names`. Throws StartFailure. */
export function separateData(fs: FileSystem, node: Replacement, names: Set<string>): void {
  const { volumes = [], tmpfs = [] } = node.service
  const oldPaths = oldDirectories(node)
  warnOfLostData(node, oldPaths)
  const dataMounts = volumes.filter((mount) => holdsData(mount, oldPaths))
  const userMounts = volumes.filter((mount) => !dataMounts.includes(mount))
  const userPaths = [
    ...userMounts.map(({ target }) => target),
    ...tmpfs.map((entry) => entry.split(':')[0]!),
  ]

  const directory = addDataVolume(node, userPaths, names)
  // Compose merges mounts by their target, so a new volume displaces the old one. Then neither a
  // script in the container nor `down --volumes` can reach the old data.
  for (const target of new Set(dataMounts.map((mount) => mount.target))) {
    if (target === directory) continue
    node.mounts.push({ type: 'volume', source: reserveName(node, target, names), target })
  }
  if (!userPaths.includes(BITNAMI_CONFIG)) keepBitnamiConfig(fs, node, dataMounts)
  warnOfHiddenFiles(node, dataMounts)

  node.set('log.dirs', directory)
  const forced = forcedDirectories(node)
  for (const one of forced) checkForcedDirectory(node, one)
  // A mounted server.properties may name the old metadata directory.
  const mayBeSetInFile = userMounts.length > 0 && forced.length === 0
  if (node.get('metadata.log.dir') || mayBeSetInFile) node.set('metadata.log.dir', directory)
}

/** Whether the mount is a usual place for data, an old directory, or a data folder inside one. */
function holdsData({ target }: Mount, oldPaths: readonly string[]): boolean {
  if (DATA_MOUNTS.some((pattern) => pattern.test(target))) return true
  return oldPaths.some((directory) => {
    if (!contains(directory, target)) return false
    const isDirectoryItself = contains(target, directory)
    return isDirectoryItself || DATA_FOLDER.test(target)
  })
}

/** Mounts a volume for Samsa's data where the user has mounted nothing, and returns its path. */
function addDataVolume(
  node: Replacement,
  userPaths: readonly string[],
  names: Set<string>,
): string {
  const isFree = (directory: string) => !userPaths.some((taken) => contains(directory, taken))
  const preferred = NEW_DIRECTORIES.find(isFree) ?? PRIVATE_DIRECTORY
  const target = isHandedOver(node, preferred) ? PRIVATE_DIRECTORY : preferred
  if (replicasOf(node.service) > 1) {
    // Replicas cannot share a data directory, so each gets an anonymous volume.
    node.mounts.push({ type: 'volume', target })
  } else {
    // The name does not follow a move to the private path, so an existing volume stays in use.
    node.dataVolume ??= reserveName(node, preferred, names)
    node.mounts.push({ type: 'volume', source: node.dataVolume, target })
  }
  return target
}

/** Returns an unused name for the node's volume at a path, and adds it to `names`. */
function reserveName(node: Replacement, target: string, names: Set<string>): string {
  let name = `samsa-${node.name}${target.replaceAll(/\W+/g, '-')}`
  while (names.has(name)) name += '-new'
  names.add(name)
  return name
}

/**
 * Whether a volume at this path would pass between the old broker and Samsa. If a new container has
 * an anonymous volume, Compose gives it the volume that the previous container had at that path.
 */
function isHandedOver({ service, family }: Replacement, directory: string): boolean {
  // An unknown image may declare an anonymous volume at any path.
  if (service.build || family.declaredVolumes === undefined) return true
  if (family.declaredVolumes.includes(directory)) return true
  const oldMount = service.volumes?.find(({ target }) => target === directory)
  if (oldMount === undefined) return false
  const isOldAnonymous = oldMount.source === undefined
  const isNewAnonymous = replicasOf(service) > 1
  return isOldAnonymous || isNewAnonymous
}

/** Returns the directories that the user's own command passes to the broker. */
function forcedDirectories({ keepsCommand, service, variables }: Replacement): string[] {
  if (!keepsCommand) return []
  const line = expandVariables(commandLineOf(service), variables)
  return [...line.matchAll(FORCED_DIRECTORIES)].flatMap((match) => listOf(match[1]))
}

function checkForcedDirectory(node: Replacement, directory: string): void {
  const problem = problemWith(node, directory)
  if (problem === undefined) return
  const message =
    `The command of ${node.name} sets the directory ${directory}, ${problem}. Set it with ` +
    "KAFKA_LOG_DIRS or KAFKA_METADATA_LOG_DIR in the service's environment instead."
  throw new StartFailure(wrapText(message).join('\n'), EXIT_FAILURE)
}

/** Returns the clause that says why Samsa must not use a directory, or undefined if it may. */
function problemWith(node: Replacement, directory: string): string | undefined {
  const { service, mounts, keptMounts } = node
  const mount = mountOf([...mounts, ...keptMounts], directory)
  if (mount === undefined) {
    // A variable that only the container expands, or another service's mount, can lead anywhere.
    const mayExpandToMount = directory.startsWith('$') && keptMounts.length > 0
    return mayExpandToMount || service.volumes_from
      ? "which may hold the old broker's data"
      : undefined
  }
  if (keptMounts.includes(mount)) {
    const isAnonymous = mount.source === undefined
    return isAnonymous ? undefined : "so Samsa would write to the old broker's data"
  }
  const isWritable = isRoot(service.user) || WRITABLE_FOLDERS.includes(mount.target)
  return isWritable ? undefined : 'to which Samsa cannot write'
}

/** Call this when the node's mounts are complete. */
function warnOfHiddenFiles(node: Replacement, dataMounts: readonly Mount[]): void {
  const { service, keepsCommand, mounts, keptMounts } = node
  const text = [
    keepsCommand ? commandLineOf(service) : '',
    ...Object.values(service.environment ?? {}),
  ].join(' ')
  const hidden = [...new Set(text.match(USER_FILES))].filter((file) => {
    const target = mountOf([...mounts, ...keptMounts], file)?.target
    return dataMounts.some((mount) => mount.target === target)
  })
  if (hidden.length === 0) return
  node.warnings.push(
    `An empty volume takes the place of the old data, and hides ${hidden.join(', ')}. Give such files their own mount.`,
  )
}

/** Bitnami's data folder can also hold server.properties and certificates. */
function keepBitnamiConfig(fs: FileSystem, node: Replacement, dataMounts: readonly Mount[]): void {
  const folder = dataMounts.find(
    ({ type, target }) => type === 'bind' && contains(target, BITNAMI_CONFIG),
  )
  if (folder?.source === undefined) return
  const source = path.join(folder.source, path.posix.relative(folder.target, BITNAMI_CONFIG))
  try {
    if (fs.stat(source) === undefined) return
  } catch {
    node.warnings.push(`Cannot read ${source}, so Samsa does not use the files in it.`)
    return
  }
  node.mounts.push({ type: 'bind', source, target: BITNAMI_CONFIG, read_only: true })
}
