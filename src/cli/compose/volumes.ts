// Gives a broker its own volume, and takes the old broker's data out of the container.
import path from 'node:path'
import { wrapped } from '../../../base/wrap.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { EXIT_FAILURE, StartFailure } from '../../config/start-failure.ts'
import {
  commandLineOf,
  listOf,
  type Mount,
  type Project,
  replicasOf,
  settingOf,
} from './project.ts'
import type { Family } from './recognize.ts'
import type { Replacement } from './replacement.ts'

const DEFAULT_DIRECTORIES: Partial<Record<Family, string>> = {
  bitnami: '/bitnami/kafka/data',
  confluent: '/var/lib/kafka/data',
  'confluent-local': '/tmp/kraft-combined-logs',
  debezium: '/kafka/data',
  redpanda: '/var/lib/redpanda/data',
  wurstmeister: '/kafka',
}
/** The anonymous volume that an image declares covers part of a mount further up. */
const DECLARED_VOLUMES: Partial<Record<Family, string>> = {
  apache: '/var/lib/kafka/data',
  confluent: '/var/lib/kafka/data',
  debezium: '/kafka/data',
  redpanda: '/var/lib/redpanda/data',
}
/** Folders of a node or partition. Other mounts in a data folder are the user's own files. */
const DATA_FOLDER = /\/(kafka-logs[^/]*|([^/]+-)?\d+)\/?$/
/** Settings in a command that take precedence over the override's variables. */
const FORCED_DIRECTORIES =
  /(?:--override[\s=\\"']+(?:metadata\.)?log\.dirs?|\bKAFKA_\w*LOG_DIRS?)=["']?(\/[^\s"';]+)/g
const DATA_MOUNTS = [
  /^\/bitnami(\/kafka(\/data)?)?\/?$/,
  /^\/var\/lib\/(kafka|redpanda)(\/data)?\/?$/,
  /^\/(tmp\/(kraft-combined|kafka)-logs|kafka\/data)\/?$/,
]
/** A new volume at one of these paths of Samsa's image is writable for the broker. */
const WRITABLE_DIRECTORIES = ['/data', '/var/lib/kafka/data', '/tmp/kafka-logs']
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
  const directory = WRITABLE_DIRECTORIES.find((one) => !taken.some((other) => contains(one, other)))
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
  node.set('log.dirs', directory)
  const forced = forcedDirectories(node)
  for (const one of forced) rejectOldDirectory(node, one)
  // A mounted server.properties may name the old metadata directory.
  if (node.get('metadata.log.dir') || (others.length > 0 && forced.length === 0)) {
    node.set('metadata.log.dir', directory)
  }
}

/** Call this after `separateData` has run for all nodes, which may share a volume. */
export function warnOfMountedData({ services }: Project, nodes: readonly Replacement[]): void {
  for (const node of nodes) {
    const mounts = oldDirectories(node).flatMap((one) => mountOf(node.service.volumes, one) ?? [])
    for (const { type, source } of new Set(mounts)) {
      const users = services.filter((service) => {
        const kept = nodes.find((one) => one.service === service)?.keptMounts ?? service.volumes
        return source && kept?.some((mount) => mount.source === source)
      })
      if (users.length === 0) continue
      node.warnings.push(
        `The old broker's data (${source}) stays mounted in ${users.map(({ name }) => name).join(', ')}. ` +
          `Scripts there can change it${type === 'volume' ? ", and 'down --volumes' can delete it" : ''}.`,
      )
    }
  }
}

function forcedDirectories({ keepsCommand, service }: Replacement): string[] {
  if (!keepsCommand) return []
  return [...commandLineOf(service).matchAll(FORCED_DIRECTORIES)].flatMap((match) =>
    listOf(match[1]),
  )
}

function rejectOldDirectory(node: Replacement, directory: string): void {
  const mount = mountOf(node.service.volumes, directory)
  if (!mount?.source || !node.keptMounts.includes(mount)) return
  const message =
    `The command of ${node.name} sets the directory ${directory}, so Samsa would write to the ` +
    "old broker's data. Set it with KAFKA_LOG_DIRS or KAFKA_METADATA_LOG_DIR in the service's " +
    'environment instead.'
  throw new StartFailure(wrapped(message).join('\n'), EXIT_FAILURE)
}

/** Returns the innermost mount that contains the directory. */
function mountOf(mounts: readonly Mount[] | undefined, directory: string): Mount | undefined {
  return mounts
    ?.toSorted((a, b) => b.target.length - a.target.length)
    .find(({ target }) => contains(target, directory))
}

function oldDirectories({ service, family }: Replacement): string[] {
  const inCommand = /\blog\.dirs?=(\/[^\s"';]+)/.exec(commandLineOf(service))?.[1]
  // Apache's image drops its default server.properties if variables configure the broker.
  const ofApache =
    family === 'apache' && !settingOf(service, 'process.roles')
      ? '/tmp/kraft-combined-logs'
      : '/tmp/kafka-logs'
  const logs = inCommand ?? settingOf(service, 'log.dirs') ?? settingOf(service, 'log.dir')
  return [
    ...listOf(logs ?? DEFAULT_DIRECTORIES[family] ?? ofApache),
    ...listOf(settingOf(service, 'metadata.log.dir')),
  ]
}

function warnOfLostData({ service, family, warnings }: Replacement, directories: string[]): void {
  const target = DECLARED_VOLUMES[family]
  const mounts = [...(service.volumes ?? []), ...(target ? [{ type: 'volume', target }] : [])]
  const lost = directories.filter((one) => !mountOf(mounts, one)?.source)
  if (lost.length === 0) return
  warnings.push(
    `The old broker's data is in no named volume or bind mount (${lost.join(', ')}). It is lost ` +
      "when Compose recreates the container. To keep the records, run 'samsa export' first.",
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

function contains(directory: string, file: string): boolean {
  return `${file}/`.startsWith(path.posix.join(directory, '/'))
}
