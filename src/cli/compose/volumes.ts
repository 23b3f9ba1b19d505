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

/** Adds the names of the new volumes to `names`. Throws StartFailure. */
export function separateData(fs: FileSystem, node: Replacement, names: Set<string>): void {
  const { volumes = [], tmpfs = [] } = node.service
  const directories = oldDirectories(node)
  warnOfLostData(node, directories)
  const old = volumes.filter(
    ({ target }) =>
      DATA_MOUNTS.some((pattern) => pattern.test(target)) ||
      directories.some(
        (one) => contains(one, target) && (contains(target, one) || DATA_FOLDER.test(target)),
      ),
  )
  const others = volumes.filter((mount) => !old.includes(mount)).map(({ target }) => target)
  const taken = [...others, ...tmpfs.map((entry) => entry.split(':')[0]!)]
  const usual = NEW_DIRECTORIES.find((one) => !taken.some((other) => contains(one, other)))
  const directory = usual === undefined || isHandedOver(node, usual) ? PRIVATE_DIRECTORY : usual
  // Compose merges mounts by their target, so a new volume displaces the old one. Then neither a
  // script in the container nor `down --volumes` can reach the old data.
  for (const target of new Set([directory, ...old.map((mount) => mount.target)])) {
    // The name does not follow a move to the private path, so an existing volume stays in use.
    const label = target === directory ? (usual ?? target) : target
    const name = `samsa-${node.name}${label.replaceAll(/\W+/g, '-')}`
    // Replicas cannot share a data directory.
    const isAnonymous = replicasOf(node.service) > 1 && target === directory
    if (isAnonymous) node.mounts.push({ type: 'volume', target })
    else node.mounts.push({ type: 'volume', source: reserveName(names, name), target })
  }
  node.dataVolume = node.mounts[0]!.source
  if (!taken.includes(BITNAMI_CONFIG)) keepBitnamiConfig(fs, node, old)
  warnOfHiddenFiles(node, old)
  node.set('log.dirs', directory)
  const forced = forcedDirectories(node)
  for (const one of forced) checkForcedDirectory(node, one)
  // A mounted server.properties may name the old metadata directory.
  if (node.get('metadata.log.dir') || (others.length > 0 && forced.length === 0)) {
    node.set('metadata.log.dir', directory)
  }
}

function reserveName(names: Set<string>, wanted: string): string {
  let name = wanted
  while (names.has(name)) name += '-new'
  names.add(name)
  return name
}

/**
 * Whether a volume at this path would pass between the old broker and Samsa. If a new container has
 * an anonymous volume, Compose gives it the volume that the previous container had at that path.
 */
function isHandedOver({ service, family }: Replacement, directory: string): boolean {
  const declared = service.build ? undefined : family.declaredVolumes
  if (declared === undefined || declared.includes(directory)) return true
  const old = service.volumes?.find(({ target }) => target === directory)
  return old !== undefined && (old.source === undefined || replicasOf(service) > 1)
}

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

function problemWith(
  { service, mounts, keptMounts }: Replacement,
  directory: string,
): string | undefined {
  const mount = mountOf([...mounts, ...keptMounts], directory)
  if (mount === undefined) {
    const isUnknown = service.volumes_from || (directory.startsWith('$') && keptMounts.length > 0)
    return isUnknown ? "which may hold the old broker's data" : undefined
  }
  if (keptMounts.includes(mount))
    return mount.source && "so Samsa would write to the old broker's data"
  return isRoot(service.user) || WRITABLE_FOLDERS.includes(mount.target)
    ? undefined
    : 'to which Samsa cannot write'
}

/** Call this when the node's mounts are complete. */
function warnOfHiddenFiles(node: Replacement, old: readonly Mount[]): void {
  const { service, keepsCommand, mounts, keptMounts } = node
  const text = [
    keepsCommand ? commandLineOf(service) : '',
    ...Object.values(service.environment ?? {}),
  ].join(' ')
  const hidden = [...new Set(text.match(USER_FILES))].filter((file) => {
    const target = mountOf([...mounts, ...keptMounts], file)?.target
    return old.some((mount) => mount.target === target)
  })
  if (hidden.length === 0) return
  node.warnings.push(
    `An empty volume takes the place of the old data, and hides ${hidden.join(', ')}. Give such files their own mount.`,
  )
}

/** Bitnami's data folder can also hold server.properties and certificates. */
function keepBitnamiConfig(fs: FileSystem, node: Replacement, old: readonly Mount[]): void {
  const folder = old.find(({ type, target }) => type === 'bind' && contains(target, BITNAMI_CONFIG))
  if (folder?.source === undefined) return
  const source = path.join(folder.source, path.posix.relative(folder.target, BITNAMI_CONFIG))
  try {
    if (fs.stat(source) === undefined) return
  } catch {
    return void node.warnings.push(`Cannot read ${source}, so Samsa does not use the files in it.`)
  }
  node.mounts.push({ type: 'bind', source, target: BITNAMI_CONFIG, read_only: true })
}
