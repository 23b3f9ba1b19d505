// Gives a broker its own volume, and takes the old broker's data out of the container.
import path from 'node:path'
import { wrapped } from '../../../base/wrap.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { EXIT_FAILURE, StartFailure } from '../../config/start-failure.ts'
import { contains, DECLARED_VOLUMES, mountOf, oldDirectories, warnOfLostData } from './old-data.ts'
import { commandLineOf, expandedCommandLineOf, listOf, type Mount, replicasOf } from './project.ts'
import type { Replacement } from './replacement.ts'

/** Folders of a node or partition. Other mounts in a data folder are the user's own files. */
const DATA_FOLDER = /\/(kafka-logs[^/]*|([^/]+-)?\d+)\/?$/
/** Settings in a command that take precedence over the override's variables. */
const FORCED_DIRECTORIES =
  /(?:--override[\s=\\"']+(?:metadata\.)?log\.dirs?|\bKAFKA_\w*LOG_DIRS?)=["']?([/$][^\s"';]+)/g
const DATA_MOUNTS = [
  /^\/bitnami(\/kafka(\/data)?)?\/?$/,
  /^\/var\/lib\/(kafka|redpanda)(\/data)?\/?$/,
  /^\/(tmp\/(kraft-combined|kafka)-logs|kafka\/data)\/?$/,
]
/** A new volume at one of these paths of Samsa's image is writable for the broker. */
const WRITABLE_MOUNTS = [
  '/data',
  '/bitnami',
  '/bitnami/kafka',
  '/bitnami/kafka/data',
  '/kafka',
  '/kafka/data',
  '/kafka/kafka-logs',
  '/tmp/kafka-logs',
  '/tmp/kraft-combined-logs',
  '/var/lib/kafka',
  '/var/lib/kafka/data',
]
/** The choices for Samsa's data directory, which are all writable. */
const NEW_DIRECTORIES = ['/data', '/var/lib/kafka/data', '/tmp/kafka-logs']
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
  // Replicas cannot share a data directory, so they need anonymous volumes. For such a volume,
  // Compose reuses the volume that the old container had at the same path.
  const hasReplicas = replicasOf(node.service) > 1
  const reused = hasReplicas
    ? [...old.map(({ target }) => target), ...listOf(DECLARED_VOLUMES[node.family])]
    : []
  const taken = [...others, ...reused, ...tmpfs.map((entry) => entry.split(':')[0]!)]
  const directory = NEW_DIRECTORIES.find((one) => !taken.some((other) => contains(one, other)))
  if (directory === undefined) {
    const message = `Cannot add a volume to ${node.name}. Move its mount at /data to another path.`
    throw new StartFailure(message, EXIT_FAILURE)
  }
  // Compose merges mounts by their target, so a new volume displaces the old one. Then neither a
  // script in the container nor `down --volumes` can reach the old data.
  for (const target of new Set([directory, ...old.map((mount) => mount.target)])) {
    let source = `samsa-${node.name}${target.replaceAll(/\W+/g, '-')}`
    while (names.has(source)) source += '-new'
    names.add(source)
    const isAnonymous = hasReplicas && target === directory
    node.mounts.push({ type: 'volume', ...(!isAnonymous && { source }), target })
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

function forcedDirectories({ keepsCommand, service, environment }: Replacement): string[] {
  if (!keepsCommand) return []
  const line = expandedCommandLineOf({
    ...service,
    environment: { ...service.environment, ...environment },
  })
  return [...line.matchAll(FORCED_DIRECTORIES)].flatMap((match) => listOf(match[1]))
}

function checkForcedDirectory(node: Replacement, directory: string): void {
  const problem = problemWith(node, directory)
  if (problem === undefined) return
  const message =
    `The command of ${node.name} sets the directory ${directory}, ${problem}. Set it with ` +
    "KAFKA_LOG_DIRS or KAFKA_METADATA_LOG_DIR in the service's environment instead."
  throw new StartFailure(wrapped(message).join('\n'), EXIT_FAILURE)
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
  const isRoot = /^(0|root)(:|$)/.test(service.user ?? '')
  return isRoot || WRITABLE_MOUNTS.includes(mount.target)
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
