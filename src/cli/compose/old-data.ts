// Finds the old broker's data, and warns if it can be lost or changed.
import path from 'node:path'
import { expandedCommandLineOf, listOf, type Mount, type Project, settingOf } from './project.ts'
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
export const DECLARED_VOLUMES: Partial<Record<Family, string>> = {
  apache: '/var/lib/kafka/data',
  confluent: '/var/lib/kafka/data',
  debezium: '/kafka/data',
  redpanda: '/var/lib/redpanda/data',
}

/** Returns the innermost mount that contains the directory. */
export function mountOf(
  mounts: readonly Mount[] | undefined,
  directory: string,
): Mount | undefined {
  return mounts
    ?.toSorted((a, b) => b.target.length - a.target.length)
    .find(({ target }) => contains(target, directory))
}

export function oldDirectories({ service, family }: Replacement): string[] {
  // In a sed expression, the last value is the new one.
  const inCommand = expandedCommandLineOf(service)
    .match(/(?<=\blog\.dirs?=["']?)\/[^\s"';|#]+/g)
    ?.at(-1)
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

export function warnOfLostData(
  { service, family, warnings }: Replacement,
  directories: string[],
): void {
  const target = DECLARED_VOLUMES[family]
  const mounts = [...(service.volumes ?? []), ...(target ? [{ type: 'volume', target }] : [])]
  const lost = directories.filter((one) => !mountOf(mounts, one)?.source)
  if (lost.length === 0) return
  warnings.push(
    `The old broker's data is in no named volume or bind mount (${lost.join(', ')}). It is lost ` +
      "when Compose recreates the container. To keep the records, run 'samsa export' first.",
  )
}

/** Call this after `separateData` has run for all nodes, which may share a volume. */
export function warnOfMountedData({ services }: Project, nodes: readonly Replacement[]): void {
  for (const node of nodes) {
    const mounts = oldDirectories(node).flatMap((one) => mountOf(node.service.volumes, one) ?? [])
    for (const { type, source } of new Set(mounts)) {
      const users = services.filter((service) => {
        const kept = nodes.find((one) => one.service === service)?.keptMounts ?? service.volumes
        return source && kept?.some((mount) => exposes(mount, source))
      })
      if (users.length === 0) continue
      node.warnings.push(
        `The old broker's data (${source}) stays mounted in ${users.map(({ name }) => name).join(', ')}. ` +
          `Scripts there can change it${type === 'volume' ? ", and 'down --volumes' can delete it" : ''}.`,
      )
    }
  }
}

/** The override protects the volumes that it displaces only in commands that read it. */
export function warnOfDownWithoutOverride(replacements: readonly Replacement[]): void {
  for (const { service, keptMounts, warnings } of replacements) {
    const names = (service.volumes ?? [])
      .filter((mount) => mount.type === 'volume' && !keptMounts.includes(mount))
      .flatMap(({ source }) => source ?? [])
    if (names.length === 0) continue
    warnings.push(
      "Pass the -f options of the start command to every Compose command. Without them, 'down " +
        `--volumes' deletes the old broker's data (${names.join(', ')}).`,
    )
  }
}

/** Whether the mount is that volume or folder of the host, or a writable parent folder. */
function exposes({ type, source, read_only }: Mount, data: string): boolean {
  return (
    source === data ||
    (type === 'bind' && !read_only && path.normalize(data).startsWith(path.join(source!, path.sep)))
  )
}

export function contains(directory: string, file: string): boolean {
  return `${file}/`.startsWith(path.posix.join(directory, '/'))
}
