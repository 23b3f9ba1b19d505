// Gives a broker its own volume, and takes the old broker's data out of the container.
import path from 'node:path'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { EXIT_FAILURE, StartFailure } from '../../config/start-failure.ts'
import { commandLineOf, listOf, type Mount, replicasOf } from './project.ts'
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
      directories.some((one) => contains(one, target)),
  )
  const others = volumes.filter((mount) => !old.includes(mount)).map(({ target }) => target)
  const taken = [...others, ...tmpfs.map((entry) => entry.split(':')[0]!)]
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
    // Replicas cannot share a data directory.
    node.mounts.push({ type: 'volume', ...(replicasOf(node.service) <= 1 && { source }), target })
  }
  node.dataVolume = node.mounts[0]!.source
  if (!taken.includes(BITNAMI_CONFIG)) keepBitnamiConfig(fs, node, old)
  node.set('log.dirs', directory)
  if (node.get('metadata.log.dir')) node.set('metadata.log.dir', directory)
}

function oldDirectories(node: Replacement): string[] {
  const inCommand = /\blog\.dirs?=(\/[^\s"';]+)/.exec(commandLineOf(node.service))?.[1]
  // Apache's image drops its default server.properties if variables configure the broker.
  const ofApache =
    node.family === 'apache' && !node.get('process.roles')
      ? '/tmp/kraft-combined-logs'
      : '/tmp/kafka-logs'
  const logs = inCommand ?? node.get('log.dirs') ?? node.get('log.dir')
  return [
    ...listOf(logs ?? DEFAULT_DIRECTORIES[node.family] ?? ofApache),
    ...listOf(node.get('metadata.log.dir')),
  ]
}

function warnOfLostData({ service, family, warnings }: Replacement, directories: string[]): void {
  // Confluent's image declares an anonymous volume, which covers part of a mount further up.
  const declared: Mount[] =
    family === 'confluent' ? [{ type: 'volume', target: '/var/lib/kafka/data' }] : []
  const mounts = [...(service.volumes ?? []), ...declared].sort(
    (a, b) => b.target.length - a.target.length,
  )
  const lost = directories.filter(
    (one) => !mounts.find(({ target }) => contains(target, one))?.source,
  )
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
